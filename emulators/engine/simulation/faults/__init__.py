"""Fault injection: everything that disturbs a run on purpose.

Faults come from three sources:

- A scenario describes them in advance. `fault_injector` applies it, and also has the mechanisms
  that the other two sources use: channels, partitions, crashes and pauses. Start reading there.
- An `adversary` watches the run and reacts to it, as stories and `stress` do. It hands its faults
  to the `attack_injector`, which records them so that the run can be replayed without it.
- The user causes them between two steps of a run, through `interventions`.

The other modules each implement one kind of disturbance: `held_messages`, `waiting_copies`,
`early_timeouts`, `thread_switches`, `message_forger`, and `cues`, which make a device call one of
its methods. What each kind of fault must do is its `contract` in `scenarios.fault_kinds`.
"""
