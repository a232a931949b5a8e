"""The simulation of a distributed system: devices, channels, timing and injected faults.

Start with `simulation`, whose `Simulation` puts a run together from its parts. Then read `port`,
which is the path of a message, and `timing.interface`, which decides when a message arrives.

- `internal_options` is what the commands pass to a simulation, beside its published keywords.
- `transport` counts the messages and knows which are in transit.
- `device_lifecycle` constructs, crashes and restarts the devices.
- `observers` and `property_checkers` pass the events on, and `diagnostics` collects the failures.
- `deadlock`, `servers` and `watchdog` end a run that would not end by itself. The watchdog
  looks at the run with `call_stacks`, and stops it with `thread_interrupts` or else `alarm`.
  `program_state` reads the state that proves a deadlock, without its `unread_counters`.
  `old_snapshots` did that up to 2.0.
- `busy_waits` keeps a loop that only reads the clock from making a run slow.
- `stepping_emulator` is a simulation that stops after each step, helped by `message_picker`.
- `mix` and `provided_code_api` are what the provided code of a lecture may call.
- The subpackages hold the timing models (`timing`), the injected faults (`faults`), the runs that
  wait for a user (`live`), and the hints that come with an error (`hints`).

The parts that `Simulation` creates do not import it. Each is either given just the objects that it
uses, or declares what it needs of its run as a protocol.
"""

__roles__ = ("runs_devices", "suspends_devices", "holds_run")
