"""A distributed monitor for real programs: shared state that one process at a time may change.

    from emulators.monitor import DistributedMonitor

Start reading at the top. Each module uses only those below it:

distributed_monitor         DistributedMonitor, in which threads wait and tasks run
zeromq_sockets              sends and receives frames, and notices when a process dies
suzuki_kasami               the algorithm as a state machine: events go in, actions come out
lost_token_recovery         detects a lost token, and regenerates it exactly once
membership                  which of the other processes are alive
pending_commits             changes that wait for a majority to have a copy
protocol_actions            the tickets, actions and timeouts of the state machine
mutual_exclusion_messages   the wire format of requests, tokens and our own control frames

The simulator runs `suzuki_kasami` unchanged. docs/how-to/monitor.md shows how to use the library.

A restarted process has forgotten its copies and promises, so the monitor survives one such failure
at a time. The wire format's 32-bit numbers allow the token to be regenerated a few hundred times.
After that, all processes must be restarted.
"""

from emulators.monitor.distributed_monitor import DistributedMonitor as DistributedMonitor
from emulators.monitor.zeromq_sockets import MonitorClosed as MonitorClosed
from emulators.monitor.zeromq_sockets import MonitorError as MonitorError
from emulators.monitor.zeromq_sockets import UpdateLost as UpdateLost
from emulators.monitor.zeromq_sockets import import_zmq as import_zmq

__roles__ = ("acts_as_program",)
