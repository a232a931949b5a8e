"""Runs each device in a real operating-system process, and replays such runs in the simulator.

Start with `supervisor`, which starts and watches the processes, and `real_timing`, which runs the
device inside each of them. docs/design/real-processes.md explains why a real run can be replayed.

Supervising      supervisor, supervised_process, pipe_messages
Running          real_timing, real_time_scheduler, process_timing, separate_memory
Sending          codec, transport, unix_sockets, zeromq
Many machines    hosts, rendezvous
Recording        history, history_files, replay_in_simulator
Any process      child_process, process_tree (other packages use these for their own workers)
"""
