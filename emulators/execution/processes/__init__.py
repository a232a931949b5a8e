"""Runs each device in a real operating-system process, and replays such runs in the simulator.

Start with `supervisor`, which starts and watches the processes, and `real_timing`, which runs the
device inside each of them. `real_time_scheduler` explains why a real run can be replayed.

Supervising      supervisor, supervised_process, pipe_messages
Running          real_timing, real_time_scheduler, process_timing, separate_memory
Sending          codec, transport, unix_sockets, zeromq
Many machines    hosts, rendezvous
Recording        history, history_files, replay_in_simulator
Any process      child_process, process_tree (other packages use these for their own workers)

A replay needs a total order of events. With n devices, device i therefore acts only at times, in
microseconds, that equal i modulo n. A receiver whose clock is behind the sender's advances it, like
a Lamport clock. Sorting the events by time then respects causality, but the times may run ahead of
real time during a flood of messages.

Pickle could execute arbitrary code, and JSON lacks tuples, sets and objects, so the codec uses
MessagePack. ZeroMQ's PUB and SUB would lose what is sent before a subscription arrives, and ROUTER
drops what it cannot deliver, so the transport uses PUSH and PULL.

Limits:

- A device receives nothing while it computes.
- No process sees the whole system, so only the replay finds a violation of mutual exclusion, or a
  deadlock of devices that poll. Such devices run until the time limit.
- There are no partitions, because they would have to start everywhere at once.
- `stable` attributes go to the supervisor before a message is sent, so a large log is slow.
"""

__roles__ = ("holds_run",)
