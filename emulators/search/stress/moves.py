"""Represents a run as a list of moves, any of which can be left out.

A move is one step of one device. `MoveRecorder` turns any asynchronous run into moves, and
`MovePlayer` turns moves into the steps of a run in which each device has its own clock.

Removing a move must disturb the others as little as possible. Each move therefore carries its own
random draws, and identifies its message by the move that sent it, because serial numbers would
shift. A message that a Byzantine device has changed becomes a `ForgedMessage`, so the steps of that
device can be left out too.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.events.causality import CLOCKED_KINDS
from emulators.engine.events.envelopes import ForgedEnvelope, RawEnvelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.engine.scenarios.attack import Attack, AttackStep, Cue, CueArguments, ForgedMessage
from emulators.engine.simulation.faults.cues import describe_cue
from emulators.engine.simulation.faults.message_forger import MessageForger
from emulators.engine.simulation.faults.thread_switches import ThreadSwitches
from emulators.engine.simulation.timing.own_clocks import can_receive
from emulators.execution.properties.property import frozen
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.channels import (
    CLOCK_READ_TICKS,
    MAX_CLOCK_READS,
    ChannelTracker,
    destination_of,
    fields_of,
    sender_of,
    serial_of,
)
from emulators.search.stress.device_changes import message_kind
from emulators.search.stress.replayable_draws import DrawsByKind, ReplayableDraws

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

CueCall = tuple[str, CueArguments]
"""The name of the method that a cue calls, and its arguments."""
CONSTRUCTION = -1
"""The move number that stands for the construction of the devices, before the first move."""


class MessageOrigin(NamedTuple):
    """Identifies a message in a way that survives the removal of other moves."""

    sender: int
    destination: int
    kind: Hashable
    """The result of `message_kind`."""
    sending_move: int
    """The number of the move that sent the message."""
    occurrence: int
    """Counts, from 1, the messages of this kind that the move sent to this destination."""

    @property
    def channel_and_kind(self) -> Hashable:
        """A key that is equal for all messages of the same kind on the same channel."""
        return self.sender, self.destination, self.kind


class Move(NamedTuple):
    """One step of a device. It is like an `AttackStep`, but has at most one message."""

    number: int
    """The position of the move in the run in which it was recorded."""
    kind: Any
    """The same as `AttackStep.kind`."""
    device: int
    wait: int
    """The ticks that have passed on the device's clock since its previous move."""
    draws: DrawsByKind
    """The random draws that the device makes during the move."""
    message: MessageOrigin | None = None
    """The message that the device receives."""
    arrives_with_previous: bool = False
    """Whether the message arrives together with that of the previous move."""
    crash_after_sends: int = 0
    """The device crashes right after this many sends. With 0, it does not crash."""
    invention: ForgedMessage | None = None
    """Takes the place of `message` if a Byzantine device has changed or forged that."""
    switches: tuple[tuple[int, int], ...] = ()
    """The thread switches, as in `AttackStep.switches`."""
    call: CueCall = ("", ())
    """What the move calls if it is a cue."""
    shows_violation: bool = False
    """Whether the move has an event that proves the violation of its run."""
    repeats_message: bool = False
    """Whether the message has the same content as the last one of its kind on its channel."""


def cue_calls_of(attack: Attack | None) -> dict[str, CueCall]:
    """Return the method call of each cue in an attack, keyed by the line that the cue logs.

    A cue is a scheduled call of a device's method. The result is empty without an attack.
    """
    if attack is None:
        return {}
    candidates: list[Cue | AttackStep] = list(attack.cues)
    if attack.steps is not None:
        candidates.extend(attack.steps)
    return {
        describe_cue(cue.method, cue.arguments): (cue.method, cue.arguments)
        for cue in candidates
        if cue.method
    }


def _assign_origin(
    envelope: RawEnvelope, sending_move: int, occurrences: Counter[Hashable]
) -> MessageOrigin:
    """Count a new message in its run's `occurrences`, and return its origin. Call this once."""
    key = (sender_of(envelope), int(destination_of(envelope)), message_kind(envelope), sending_move)
    occurrences[key] += 1
    return MessageOrigin(*key, occurrence=occurrences[key])


class MoveRecorder(Observer):
    """An observer that records a run as a list of `moves`.

    It takes the draws of each move out of `draws`. `cues` is the result of `cue_calls_of`.
    """

    def __init__(self, draws: ReplayableDraws, cues: Mapping[str, CueCall] | None = None) -> None:
        self.moves: list[Move] = []
        self._draws = draws
        self._cues = cues or {}
        self._run: Simulation | None = None
        self._start_times: list[int] = []  # of each move, on the scheduler's clock
        self._last_event_kind = ""  # empty until the current step of the scheduler has an event

        self._occurrences: Counter[Hashable] = Counter()
        self._origin_by_serial: dict[int, MessageOrigin] = {}
        self._forgery_by_serial: dict[int, ForgedMessage] = {}
        self._last_content: dict[Hashable, Hashable] = {}  # by channel and kind

        # For each device: its latest move, when that began on its clock, and the sends in it.
        self._latest_move: dict[int, int] = {}
        self._move_time: dict[int, int] = defaultdict(int)
        self._sends_in_move: Counter[int] = Counter()
        # A switch point is where a thread could let another one run. For each device: how many
        # it has passed in all its moves, and how many before its latest one.
        self._points_passed: Counter[int] = Counter()
        self._points_before_move: dict[int, int] = {}

    def watch(self, run: Simulation) -> None:
        """Attach the recorder to a run whose devices are constructed."""
        self._run = run
        injector = run.fault_injector
        self._delays_self_messages = injector is None or injector.network.delay_self
        run.scheduler.after_step.append(self._after_step)
        self._byzantine_devices = run.liars
        self._switches = ThreadSwitches.of(run)
        self._switches.on_planned.append(self._record_switch)

    def _record_switch(self, device: int, point: int, duration: int) -> None:
        """Add a thread switch to the device's current move.

        `point` counts the places where the device's threads could have switched since the start of
        the run. The move stores that count from its own start.
        """
        self._ensure_move(device)
        index = self._latest_move[device]
        switch = (point - self._points_before_move[device], duration)
        self._update_move(index, switches=(*self.moves[index].switches, switch))

    def _after_step(self, resumed: Any) -> None:
        """Add a scheduler step's random draws and thread switch points to its device's latest move.

        `resumed` is what the scheduler has just run. If the device's clock has advanced since its
        latest move, the draws and points are left for its next move.
        """
        owner = getattr(resumed, "owner", None)
        device = getattr(owner, "index", None)
        if device is None:  # the step belongs to no device
            return
        if device not in self._latest_move:
            self._begin_move("wake", device)
        if self._local_time(device) == self._move_time[device]:
            self._draws.move_to(self.moves[self._latest_move[device]].draws, device)
            if self._switches.points_passed:
                self._points_passed[device] = self._switches.points_passed[device]
        self._last_event_kind = ""

    def _local_time(self, device: int) -> int:
        """Return the time on a device's clock, which an early timeout may have put forward."""
        assert self._run is not None
        scheduler = self._run.scheduler
        if not scheduler.clocks:
            return scheduler.local_time()
        clock = scheduler.clocks.get(self._run.ports[device], DriftingClock())
        return clock.reading(scheduler.now)

    def _begin_move(self, kind: str, device: int, message: MessageOrigin | None = None) -> None:
        """Append a new move of a device, with the draws that it has made since its last move."""
        assert self._run is not None
        now = self._local_time(device)
        wait = now - self._move_time[device]
        arrives_with_previous = (
            message is not None
            and wait == 0
            and self._last_event_kind == "receive"
            and self.moves[-1].device == device
        )
        move = Move(
            number=len(self.moves),
            kind=kind,
            device=device,
            wait=wait,
            draws={},
            message=message,
            arrives_with_previous=arrives_with_previous,
        )
        self._draws.move_to(move.draws, device)
        self.moves.append(move)
        self._start_times.append(self._run.scheduler.now)
        self._latest_move[device] = move.number
        self._move_time[device] = now
        self._sends_in_move[device] = 0
        self._points_before_move[device] = self._points_passed[device]

    def _ensure_move(self, device: int) -> None:
        """Begin a ``wake`` move, unless the device's latest move began at its current time.

        All that the threads of a device do at one time thus belongs to a single move.
        """
        if device not in self._latest_move or self._local_time(device) != self._move_time[device]:
            self._begin_move("wake", device)

    def _update_move(self, index: int, **fields: Any) -> None:
        self.moves[index] = self.moves[index]._replace(**fields)

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the current move of its device, or begin a new move with it."""
        kind, _, _, subject = event
        if self._run is None:  # the devices are still being constructed
            if kind == "send":
                origin = _assign_origin(subject, CONSTRUCTION, self._occurrences)
                self._origin_by_serial[serial_of(subject)] = origin
            return
        if self._byzantine_devices and self._record_forgery(event):
            return
        if kind == "duplicate":
            self._origin_by_serial[subject.serial] = self._origin_by_serial[subject.original]
        else:
            self._record_event(event)

    def _record_event(self, event: RawEvent) -> None:
        """Begin a new move with an event, or add the event to its device's latest move.

        The event must not involve a forged message. Events of the network are ignored.
        """
        assert self._run is not None
        kind, _, device, subject = event
        if kind == "receive" and (sender_of(subject) != device or self._delays_self_messages):
            self._record_receipt(device, subject)
        elif kind == "crash" and self._run.lifecycle.is_crashing_mid_step:
            sends = self._sends_in_move[device]
            self._update_move(self._latest_move[device], crash_after_sends=sends)
        elif kind in ("crash", "restart"):
            self._begin_move(kind, device)
        elif kind == "log" and subject in self._cues and self._run.scheduler.current_task() is None:
            # A cue announces itself with a log line that no task of the program has written.
            self._begin_move("cue", device)
            self._update_move(-1, call=self._cues[subject])
        elif device is not None and kind in CLOCKED_KINDS:
            # This includes a message that a device gets from itself without any delay.
            self._ensure_move(device)
            if kind == "send":
                self._sends_in_move[device] += 1
                origin = _assign_origin(subject, self._latest_move[device], self._occurrences)
                self._origin_by_serial[serial_of(subject)] = origin
        else:
            return
        self._last_event_kind = kind

    def _record_receipt(self, device: int, envelope: RawEnvelope) -> None:
        """Begin a move in which a device receives a message.

        The move is marked as a repetition if the previous message of the same kind on the same
        channel had the same content.
        """
        origin = self._origin_by_serial[serial_of(envelope)]
        self._begin_move("receive", device, origin)
        content = frozen(fields_of(envelope))
        if self._last_content.get(origin.channel_and_kind) == content:
            self._update_move(-1, repeats_message=True)
        self._last_content[origin.channel_and_kind] = content

    def _record_forgery(self, event: RawEvent) -> bool:
        """Record an event if it is about a changed or forged message, and return whether it is.

        The content of such a message is stored when it is sent, changed or duplicated. Its receipt
        begins a move that carries this content as its `invention`.
        """
        kind, _, device, subject = event
        forgeries = self._forgery_by_serial
        if type(subject) is ForgedEnvelope and kind in ("send", "corrupt"):
            forgeries[subject.serial] = subject.invention
        elif kind == "corrupt" and sender_of(subject) in self._byzantine_devices:
            forgeries[serial_of(subject)] = MessageForger.of(self._run).forged_message_of(subject)
        elif kind == "duplicate" and subject.original in forgeries:
            forgeries[subject.serial] = forgeries[subject.original]
        elif kind == "receive" and serial_of(subject) in forgeries:
            self._begin_move(kind, device)
            self._update_move(-1, invention=forgeries[serial_of(subject)])
            self._last_event_kind = kind
        else:
            return False
        return True

    def close(self, device: int | None) -> None:
        """Finish the recording, and mark the last move of `device` as showing the violation.

        Pass the device that ran last. It may have changed its state without causing any event, in
        which case it gets one more move.
        """
        if device is None:
            return
        if self._local_time(device) > self._move_time[device]:
            self._begin_move("wake", device)
        if device in self._latest_move:
            self._update_move(self._latest_move[device], shows_violation=True)

    def mark_offending(self, events: Iterable[RawEvent]) -> None:
        """Mark the moves in which these events happened as showing the violation."""
        for _, time, device, _ in events:
            moves_started = bisect_right(self._start_times, time)
            for index in reversed(range(moves_started)):
                if self.moves[index].device == device:
                    self._update_move(index, shows_violation=True)
                    break


class MovePlayer(Observer):
    """An observer that turns `moves` into steps, and skips those that have become impossible.

    A move is impossible if its message was never sent, or if the model forbids it. A `loose` player
    tries harder to keep the run going: it replaces a missing message with the latest one of the
    same kind, and waits up to `longest_wait` ticks for a device to time out. The random draws of
    each move are queued in `draws`.
    """

    def __init__(
        self,
        moves: Sequence[Move],
        model: FailureModel,
        draws: ReplayableDraws,
        longest_wait: int,
        loose: bool,
    ) -> None:
        self._moves = moves
        self._draws = draws
        self._longest_wait = longest_wait
        self._is_loose = loose
        self._channels = ChannelTracker(model)
        self._occurrences: Counter[Hashable] = Counter()
        self._envelope_by_origin: dict[MessageOrigin, RawEnvelope] = {}
        self._latest_of_kind: dict[Hashable, RawEnvelope] = {}
        """The latest message of each kind on each channel, as a substitute for a missing one."""
        self._current_move = CONSTRUCTION
        self.cues = {describe_cue(*move.call): move.call for move in moves if move.kind == "cue"}
        """The calls of the cues among the moves, in the form that `cue_calls_of` returns."""

    def on_send(self, event: RawEvent) -> None:
        """Store a new message under its origin, so that a later move can ask for it."""
        _, _, _, envelope = event
        if type(envelope) is ForgedEnvelope:
            return
        origin = _assign_origin(envelope, self._current_move, self._occurrences)
        self._envelope_by_origin[origin] = envelope
        self._latest_of_kind[origin.channel_and_kind] = envelope
        self._channels.record_send(envelope)

    def steps(self, run: Simulation) -> Iterator[AttackStep]:
        """Yield the steps of the run. Each must be taken before the next one is requested."""
        self._channels.watch(run)
        for group in _group_joint_arrivals(self._moves):
            step = self._prepare_step(group, run)
            if step is not None:
                yield step

    def _prepare_step(self, group: list[Move], run: Simulation) -> AttackStep | None:
        """Return the step for a group of moves, or None if that step has become impossible.

        The group is one move, or several whose messages arrive together. This also records the
        arrival of those messages, and queues the random draws of the moves.
        """
        first_move = group[0]
        last_move = group[-1]
        if first_move.kind == "receive" and not can_receive(
            run.ports[first_move.device], run.scheduler
        ):
            return None
        serials = []
        for move in group:
            envelope = self._find_message(move)
            if envelope is not None and self._channels.may_arrive(envelope):
                self._channels.record_arrival(serial_of(envelope))
                serials.append(serial_of(envelope))
        is_forged = first_move.invention is not None
        has_message = bool(serials) or is_forged
        if first_move.kind == "receive" and not has_message:
            return None
        may_crash = self._channels.may_crash(first_move.device)
        if first_move.kind == "crash" and not may_crash:
            return None

        self._current_move = last_move.number
        self._draws.queue_draws(first_move.device, [move.draws for move in group])
        method, arguments = first_move.call
        return AttackStep(
            kind=first_move.kind,
            device=first_move.device,
            wait=self._wait_before(first_move),
            messages=tuple(serials),
            sends=last_move.crash_after_sends if may_crash else 0,
            invention=first_move.invention,
            switches=tuple(switch for move in group for switch in move.switches),
            method=method,
            arguments=arguments,
        )

    def _find_message(self, move: Move) -> RawEnvelope | None:
        """Return the message that a move receives, or None if there is no such message.

        If the recorded message was not sent in this run, a loose player substitutes the latest one
        of the same kind on the same channel.
        """
        if move.message is None:
            return None
        envelope = self._envelope_by_origin.get(move.message)
        if envelope is None and self._is_loose:
            return self._latest_of_kind.get(move.message.channel_and_kind)
        return envelope

    def _wait_before(self, move: Move) -> int:
        """Return the ticks to wait before a move.

        A loose player departs from the recording to keep the run going: it waits long enough for a
        timeout to fire. A wait that consists of just a few clock readings is not a timeout.
        """
        only_reads_clock = (
            move.wait <= MAX_CLOCK_READS * CLOCK_READ_TICKS and move.wait % CLOCK_READ_TICKS == 0
        )
        if self._is_loose and move.kind == "wake" and not only_reads_clock:
            return max(move.wait, self._longest_wait)
        return move.wait


def _group_joint_arrivals(moves: Iterable[Move]) -> list[list[Move]]:
    """Group the moves whose messages reach a device together. Any other move stands alone."""
    groups: list[list[Move]] = []
    receiver = None  # the device of the previous move, if that was a receipt
    for move in moves:
        # The move that originally came before may have been removed, so the flag is not enough.
        if move.arrives_with_previous and move.device == receiver:
            groups[-1].append(move)
        else:
            groups.append([move])
        receiver = move.device if move.kind == "receive" else None
    return groups
