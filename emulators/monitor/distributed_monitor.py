"""DistributedMonitor: shared state that one process at a time may change, for real programs.

A task runs in the thread that calls `execute`. Each monitor also has a background thread, which
answers requests, retransmits lost frames, and detects dead processes. One lock guards the protocol
state that the threads share.
"""

from __future__ import annotations

import logging
import secrets
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from math import inf
from queue import SimpleQueue
from time import monotonic
from types import TracebackType
from typing import Protocol

from emulators.monitor.protocol_actions import (
    DoneAction,
    EnterAction,
    Note,
    ProtocolAction,
    Send,
    Ticket,
    Timing,
)
from emulators.monitor.suzuki_kasami import Protocol as Algorithm
from emulators.monitor.zeromq_sockets import (
    MAX_FRAME_BYTES,
    FrameArrived,
    MonitorClosed,
    MonitorError,
    MonitorKeys,
    MonitorSockets,
    UpdateLost,
    import_zmq,
    is_loopback,
    parse_address,
    resolve_host,
)

log = logging.getLogger("emulators.monitor")

_TICK_SECONDS = 0.1
"""The longest that the background thread sleeps, in seconds, and so how late a timeout can be."""

_HEARTBEATS_PER_DETECTION = 4
"""How many heartbeats in a row must be missing before a process counts as silent."""

_MAX_RETRANSMIT_INTERVAL = 0.25
"""The most seconds that pass before an unanswered frame is sent again."""

_INCARNATION_BITS = 31
"""The size of the random number by which the others notice that a process has restarted."""

_ABSENCE_WARNING_DELAY = 2.0
"""The seconds after which the monitor logs which processes it is still waiting for."""


class SerializableState(Protocol):
    """Interface of the shared state: it can be converted to bytes and back."""

    def serialize(self) -> bytes:
        """Convert the state to bytes."""

    def deserialize(self, data: bytes) -> object:
        """Set the state from bytes that `serialize` has returned."""


_Mailbox = SimpleQueue["EnterAction | DoneAction | MonitorError"]
"""The queue on which a thread waits for the protocol's answers to its ticket."""


class DistributedMonitor[S: SerializableState]:
    """A monitor whose shared state several processes use, one at a time.

    `addresses` lists all processes as ``host:port``, in the same order everywhere, and `index` is
    the position of this one. The monitor begins as soon as all the others have answered, and after
    `start_delay` seconds at the latest. The other options are:

    - `finish_timeout`: how many seconds `die` waits for another process to take the token.
    - `detection`: the seconds of silence after which a process is no longer waited for, provided
      that a majority agrees.
    - `presume_dead`: the seconds of silence after which a process counts as dead, whatever the
      others say. None means never.
    - `secret_key`, `public_keys`: CURVE keys from ``zmq.curve_keypair()``, with one public key for
      each process. Without keys, only loopback addresses are accepted, unless `insecure` is true.

    Raises `MonitorError` if an argument is wrong, an address cannot be used, or pyzmq is missing.

    Threads may share a monitor. If half of the processes stop responding, the others wait. If all
    processes with a copy of the state die at once, the latest changes are lost.
    """

    def __init__(
        self,
        state_type: Callable[[], S],
        index: int,
        addresses: Sequence[str],
        start_delay: float = 5.0,
        finish_timeout: float = 2.0,
        *,
        detection: float = 2.0,
        presume_dead: float | None = None,
        secret_key: bytes | None = None,
        public_keys: Sequence[bytes] | None = None,
        insecure: bool = False,
    ) -> None:
        import_zmq()  # a missing pyzmq is reported before any other problem
        keys = _make_keys(secret_key, public_keys, len(addresses))
        _check_addresses(index, addresses, allow_remote=keys is not None or insecure)
        self.index = index
        self.addresses = tuple(addresses)
        self._finish_timeout = finish_timeout
        self._state = state_type()
        initial_bytes = _serialize(self._state)
        # The bytes that `_state` currently represents, or None if it may be half changed.
        self._state_bytes: bytes | None = initial_bytes
        self._lock = threading.Lock()
        self._mailboxes: dict[Ticket, _Mailbox] = {}
        self._closed = False  # no new tasks are accepted
        self._stopping = False  # the background thread should end
        self._subscribers_checked_at = 0.0
        self._absence_warning_at = monotonic() + _ABSENCE_WARNING_DELAY
        self._finished = threading.Event()  # `die` need not wait any longer
        self._thread_state = threading.local()
        self._sockets = MonitorSockets(index, addresses, keys)
        heartbeat_interval = detection / _HEARTBEATS_PER_DETECTION
        self._algorithm = Algorithm(
            index,
            len(addresses),
            initial_bytes,
            monotonic(),
            incarnation=secrets.randbits(_INCARNATION_BITS),
            timing=Timing(
                start=start_delay,
                heartbeat=heartbeat_interval,
                detection=detection,
                retransmit=min(_MAX_RETRANSMIT_INTERVAL, heartbeat_interval),
                presume=presume_dead,
            ),
            deaf=True,  # a frame that is published before a process has subscribed is lost to it
        )
        self._thread = threading.Thread(target=self._serve, name=f"monitor {index}", daemon=True)
        self._thread.start()

    # -- the public interface

    def execute[R](self, predicate: Callable[[S], bool] | None, task: Callable[[S], R]) -> R:
        """Wait until the predicate is true, then run ``task(state)`` with exclusive access.

        A predicate of None is always true. The task's result is returned once a majority of the
        living processes has a copy of its changes. If the predicate or the task raises an
        exception, the state stays as it was, and the token is released.

        Raises `UpdateLost` if the others have continued without this process, and `MonitorClosed`
        after `die`.
        """
        with self.when(predicate) as state:
            return task(state)

    @contextmanager
    def when(self, predicate: Callable[[S], bool] | None = None) -> Iterator[S]:
        """Give a `with` statement exclusive access to the state, once the predicate is true.

        This is like `execute`, with the body of the statement as the task.
        """
        if getattr(self._thread_state, "is_in_task", False):
            raise MonitorError("a task must not wait for the monitor that is executing it")
        ticket, mailbox = self._request_access()
        try:
            state = self._wait_for_access(ticket, mailbox, predicate)
            self._thread_state.is_in_task = True
            try:
                yield state
                new_bytes = _serialize(state)
            finally:
                self._thread_state.is_in_task = False
        except BaseException:
            self._state_bytes = None  # the state may be half changed
            self._call_algorithm(lambda: self._algorithm.withdraw(ticket, monotonic()))
            self._mailboxes.pop(ticket, None)
            raise
        self._commit(ticket, mailbox, new_bytes)

    def die(self) -> None:
        """Leave the group: pass on the token, say goodbye, and close the sockets.

        This waits at most `finish_timeout` seconds for another process to take the token. Calling
        it again does nothing.
        """
        with self._lock:
            if self._closed:
                return
            self._closed = True
            error = MonitorClosed("the monitor was closed before the task was done")
            for ticket in self._algorithm.waiting_tickets():
                self._mailboxes[ticket].put(error)
                self._algorithm.withdraw(ticket, monotonic())
        self._call_algorithm(lambda: self._algorithm.leave(monotonic()))
        self._finished.wait(self._finish_timeout)
        self._call_algorithm(self._algorithm.goodbye)
        with self._lock:
            self._stopping = True
        self._sockets.wake()
        self._thread.join()
        self._fail_waiting_threads(error)

    def __enter__(self) -> DistributedMonitor[S]:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        """Leave the group and close the sockets, as `die` does."""
        self.die()

    # -- in the calling thread

    def _request_access(self) -> tuple[Ticket, _Mailbox]:
        """Ask for exclusive access. Return the ticket, and the queue for the answers to it."""
        mailbox: _Mailbox = SimpleQueue()
        with self._lock:
            if self._closed:
                raise MonitorClosed("the monitor is closed")
            ticket = self._algorithm.want(monotonic())
            self._mailboxes[ticket] = mailbox
            self._perform_actions()
        return ticket, mailbox

    def _wait_for_access(
        self, ticket: Ticket, mailbox: _Mailbox, predicate: Callable[[S], bool] | None
    ) -> S:
        """Wait until the ticket has exclusive access and the predicate holds. Return the state.

        Each time the protocol grants access, the local state object is brought up to date and the
        predicate is tested. If the predicate is false, access is given up and the wait starts over.
        Raises `MonitorError` if the monitor is closed or fails in the meantime.
        """
        while True:
            answer = mailbox.get()
            if isinstance(answer, MonitorError):
                raise answer
            assert isinstance(answer, EnterAction)
            if self._state_bytes != answer.state:
                self._state_bytes = None  # in case `deserialize` fails halfway
                self._state.deserialize(answer.state)
                self._state_bytes = answer.state
            if predicate is None or predicate(self._state):
                return self._state
            self._call_algorithm(lambda: self._algorithm.refused(ticket, monotonic()))

    def _commit(self, ticket: Ticket, mailbox: _Mailbox, new_bytes: bytes) -> None:
        """End exclusive access with a new state, and wait until a majority has a copy of it.

        Raises `UpdateLost` if the other processes have continued without the change, and
        `MonitorError` if the monitor is closed or fails in the meantime.
        """
        self._state_bytes = new_bytes
        self._call_algorithm(lambda: self._algorithm.executed(ticket, new_bytes, monotonic()))
        answer = mailbox.get()
        self._mailboxes.pop(ticket, None)
        if isinstance(answer, MonitorError):
            raise answer
        if isinstance(answer, DoneAction) and answer.lost:
            raise UpdateLost(
                "the other processes presumed this one dead, so the task's changes were undone"
            )

    def _call_algorithm(self, call: Callable[[], object]) -> None:
        """Make a call to the protocol under the lock, and perform the actions that result."""
        with self._lock:
            call()
            self._perform_actions()

    # -- in the background thread

    def _serve(self) -> None:
        """Run the background thread. If it fails, close the monitor and fail all waiting tasks."""
        try:
            while not self._stopping:
                self._handle_next_events()
        except Exception as error:
            log.exception("the monitor cannot continue")
            with self._lock:
                self._closed = True
                self._fail_waiting_threads(MonitorError(f"the monitor cannot continue: {error}"))
        finally:
            self._sockets.close()
            self._finished.set()

    def _handle_next_events(self) -> None:
        """Wait for network events or the next timeout, and pass them to the protocol."""
        with self._lock:
            timeout = self._algorithm.deadline() - monotonic()
        events = self._sockets.poll(min(timeout, _TICK_SECONDS))
        with self._lock:
            for event in events:
                if isinstance(event, FrameArrived):
                    self._algorithm.receive(event.frame, monotonic(), event.sender)
                else:
                    self._algorithm.on_process_died(event.index, monotonic())
            self._run_periodic_work(monotonic())
            self._perform_actions()

    def _run_periodic_work(self, now: float) -> None:
        """Warn about absent processes, look for new subscribers, and run timeouts, when due."""
        if now >= self._absence_warning_at:
            self._absence_warning_at = inf  # warn only once
            for index in self._algorithm.peers:
                if self._algorithm.peers[index].last_heard is None:
                    log.warning("waiting for process %d at %s", index, self.addresses[index])
        if now >= self._subscribers_checked_at + _TICK_SECONDS:
            self._subscribers_checked_at = now
            for index in self._sockets.new_subscribers():
                self._algorithm.on_subscribed(index, now)
        if now >= self._algorithm.deadline():
            self._algorithm.tick(now)

    # -- in any thread

    def _fail_waiting_threads(self, error: MonitorError) -> None:
        """Make every thread that waits for this monitor raise `error`."""
        for mailbox in list(self._mailboxes.values()):
            mailbox.put(error)

    def _perform_actions(self) -> None:
        """Perform all the actions that the protocol has queued. The caller must hold the lock."""
        while actions := self._algorithm.take():
            for action in actions:
                self._perform_action(action)
        if self._algorithm.finished:
            self._finished.set()

    def _perform_action(self, action: ProtocolAction) -> None:
        """Send a frame, log a note, or pass an answer to the thread that waits for it."""
        if self._stopping:
            return
        if isinstance(action, Send):
            self._sockets.publish(action.frame)
        elif isinstance(action, Note):
            log.log(logging.WARNING if action.warning else logging.INFO, "%s", action.text)
        elif action.ticket in self._mailboxes:  # a thread that has given up has no mailbox
            self._mailboxes[action.ticket].put(action)


def _serialize(state: SerializableState) -> bytes:
    """Serialize the shared state. Raise `MonitorError` unless it gives bytes that fit a frame."""
    data: object = state.serialize()
    if not isinstance(data, bytes):
        raise MonitorError(f"serialize() has to return bytes, not {type(data).__name__}")
    max_bytes = MAX_FRAME_BYTES // 2  # leaves ample space for the other fields of a frame
    if len(data) > max_bytes:
        raise MonitorError(f"a state of {len(data)} bytes; the limit is {max_bytes}")
    return data


def _make_keys(
    secret_key: bytes | None, public_keys: Sequence[bytes] | None, process_count: int
) -> MonitorKeys | None:
    """Check and combine the keys that a monitor was given. Return None if there are none."""
    if secret_key is None and public_keys is None:
        return None
    if secret_key is None or public_keys is None:
        raise MonitorError("secret_key and public_keys go together: give both or neither")
    if len(public_keys) != process_count:
        raise MonitorError(f"{len(public_keys)} public keys for {process_count} addresses")
    return MonitorKeys(secret_key, list(public_keys))


def _check_addresses(index: int, addresses: Sequence[str], allow_remote: bool) -> None:
    """Raise `MonitorError` unless the addresses are valid and distinct, and include `index`.

    Without `allow_remote`, they must also all be on this computer.
    """
    if not 0 <= index < len(addresses):
        raise MonitorError(f"index {index} of {len(addresses)} addresses; the first one is 0")
    endpoints = [parse_address(address) for address in addresses]
    distinct_endpoints = {(resolve_host(host), port) for host, port in endpoints}
    if len(distinct_endpoints) < len(addresses):
        raise MonitorError("two processes have the same address")
    if allow_remote:
        return
    for address, (host, _) in zip(addresses, endpoints, strict=True):
        if not is_loopback(host):
            raise MonitorError(
                f"{address} is not on this computer: give secret_key and public_keys, or "
                "insecure=True if everyone on the network may read and change the state"
            )
