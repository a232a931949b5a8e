"""Moves: a run as a list of steps from which any can be left out.

`MoveRecorder` turns any asynchronous run into moves, and `MovePlayer` turns moves into the steps of a run
in which each device has a clock of its own. A move owns its random draws, and names its message by
the move that has sent it, so both stay the same when other moves go.

Each message that a liar has changed becomes an `ForgedMessage`, so the liar's own steps can be left
out.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.events.envelopes import ForgedEnvelope, RawEnvelope
from emulators.events.model import Observer, RawEvent
from emulators.kernel.drifting_clock import DriftingClock
from emulators.properties.property import frozen
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import Attack, AttackStep, Cue, CueArguments, ForgedMessage
from emulators.simulation.faults.cues import describe_cue
from emulators.simulation.faults.message_forger import MessageForger
from emulators.simulation.faults.thread_switches import ThreadSwitches
from emulators.simulation.timing.own_clocks import can_receive
from emulators.stress.channels import CLOCK_READ_TICKS, ChannelTracker
from emulators.stress.device_changes import message_kind
from emulators.stress.replayable_draws import DrawsByKind, ReplayableDraws

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

CueCall = tuple[str, CueArguments]
"""The method that a cue calls, and its arguments."""
_OF_DEVICE = frozenset(
    {
        "send",
        "undeliverable",
        "ask",
        "enter",
        "leave",
        "cut",
        "log",
        "invoke",
        "respond",
        "refuse",
        "end",
        "fail",
    }
)


class MessageOrigin(NamedTuple):
    """Name of a message: its channel and kind, the move that has sent it, and as which of those."""

    sender: int
    destination: int
    kind: Hashable
    sending_move: int
    occurrence: int


class Move(NamedTuple):
    """A `AttackStep` with its `occurrence`, its draws, and at most one message.

    One that is `joined` has a message that arrives together with that of the move before.
    In place of a message that a liar has changed or made up, it has an `invention`.
    One that `shows_violation` has an event that shows the violation of its run. One that
    `repeats_message` has a message that says what the last one of its kind on its channel has said.
    """

    number: int
    kind: Any
    device: int
    wait: int
    draws: DrawsByKind
    message: MessageOrigin | None = None
    arrives_with_previous: bool = False
    crash_after_sends: int = 0
    invention: ForgedMessage | None = None
    switches: tuple[tuple[int, int], ...] = ()
    call: CueCall = ("", ())
    shows_violation: bool = False
    repeats_message: bool = False


def cue_calls_of(attack: Attack | None) -> dict[str, CueCall]:
    """Return what the cues of an attack call, by the line that the run logs for each."""
    cues: list[Cue | AttackStep] = [*attack.cues, *(attack.steps or ())] if attack else []
    calls = ((cue.method, cue.arguments) for cue in cues if cue.method)
    return {describe_cue(*call): call for call in calls}


class _Origins:
    """Names the messages of a run."""

    def __init__(self) -> None:
        self._counts: Counter[Hashable] = Counter()

    def of(self, envelope: RawEnvelope, move: int) -> MessageOrigin:
        key = envelope[2], int(envelope[3]), message_kind(envelope), move
        self._counts[key] += 1
        return MessageOrigin(*key, self._counts[key])


class MoveRecorder(Observer):
    """Observer that writes down a run as `moves`; it takes the draws of each from `draws`."""

    def __init__(self, draws: ReplayableDraws, cues: Mapping[str, CueCall] | None = None) -> None:
        self.moves: list[Move] = []
        self._cues = cues or {}
        self._beginnings: list[int] = []
        self._contents: dict[Hashable, Hashable] = {}
        self._draws, self._origins = draws, _Origins()
        self._names: dict[int, MessageOrigin] = {}
        self._clocks: dict[int, int] = defaultdict(int)
        self._latest: dict[int, int] = {}
        self._sends: Counter[int] = Counter()
        self._last = ""
        self._lies: dict[int, ForgedMessage] = {}
        self._points: Counter[int] = Counter()  # switch points of each device, in its moves so far
        self._first_points: dict[int, int] = {}
        self._run: Simulation | None = None

    def watch(self, run: Simulation) -> None:
        """Set the run, once its devices are constructed."""
        self._run = run
        injector = run.fault_injector
        self._delays_self = injector is None or injector.network.delay_self
        run.scheduler.after_step.append(self._after_step)
        self._liars, self._switches = run.liars, ThreadSwitches.of(run)
        self._switches.on_planned.append(self._switched)

    def _switched(self, device: int, point: int, lasts: int) -> None:
        self._act(device)
        place, switch = self._latest[device], (point - self._first_points[device], lasts)
        self._change(place, switches=(*self.moves[place].switches, switch))

    def _after_step(self, item: Any) -> None:
        """Give a device's draws to its move, if that is at this very time."""
        device = getattr(getattr(item, "owner", None), "index", None)
        if device is None:
            return
        if device not in self._latest:
            self._begin("wake", device)
        elif self._time(device) == self._clocks[device]:
            self._draws.move_to(self.moves[self._latest[device]].draws, device)
        if self._switches.points_passed and self._time(device) == self._clocks[device]:
            self._points[device] = self._switches.points_passed[device]
        self._last = ""

    def _time(self, device: int) -> int:
        """Return the time on the clock of a device, which an early timeout has put forward."""
        assert self._run is not None
        scheduler = self._run.scheduler
        if not scheduler.clocks:
            return scheduler.local_time()
        return scheduler.clocks.get(self._run.ports[device], DriftingClock()).reading(scheduler.now)

    def _begin(self, kind: str, device: int, message: MessageOrigin | None = None) -> None:
        assert self._run is not None
        now, moves = self._time(device), self.moves
        self._beginnings.append(self._run.scheduler.now)
        wait, self._clocks[device] = now - self._clocks[device], now
        is_joined = bool(message) and self._last == "receive" and moves[-1].device == device
        self._latest[device], self._sends[device] = len(moves), 0
        self._first_points[device] = self._points[device]
        moves.append(Move(len(moves), kind, device, wait, {}, message, is_joined and not wait))
        self._draws.move_to(moves[-1].draws, device)

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the last move, or begin a new one with it."""
        kind, _, _, subject = event
        if self._run is None:  # in a constructor
            if kind == "send":
                self._names[subject[1]] = self._origins.of(subject, -1)
            return
        if self._liars and self._is_lie(event):
            self._last = kind if kind == "receive" else self._last
        elif kind == "duplicate":
            self._names[subject[1]] = self._names[subject.original]
        else:
            self._add(event)

    def _add(self, event: RawEvent) -> None:
        assert self._run is not None
        kind, _, device, subject = event
        if kind == "receive" and (subject[2] != device or self._delays_self):
            self._begin(kind, device, origin := self._names[subject[1]])
            content = frozen(subject[5])
            if self._contents.get(origin[:3]) == content:
                self._change(-1, repeats_message=True)
            self._contents[origin[:3]] = content
        elif kind == "crash" and self._run.lifecycle.is_crashing_mid_step:
            self._change(self._latest[device], crash_after_sends=self._sends[device])
        elif kind in ("crash", "restart"):
            self._begin(kind, device)
        elif kind == "log" and subject in self._cues and self._run.scheduler.current_task() is None:
            self._begin("cue", device)
            self._change(-1, call=self._cues[subject])
        elif device is not None and (kind in _OF_DEVICE or kind == "receive"):
            self._act(device)
            if kind == "send":
                self._sends[device] += 1
                self._names[subject[1]] = self._origins.of(subject, self._latest[device])
        else:
            return
        self._last = kind

    def _is_lie(self, event: RawEvent) -> bool:
        """Return whether an event is about a changed or a made-up message, and note it if so."""
        kind, _, device, subject = event
        if type(subject) is ForgedEnvelope and kind in ("send", "corrupt"):
            self._lies[subject[1]] = subject.invention
        elif kind == "corrupt" and subject[2] in self._liars:
            self._lies[subject[1]] = MessageForger.of(self._run).forged_message_of(subject)
        elif kind == "duplicate" and subject.original in self._lies:
            self._lies[subject[1]] = self._lies[subject.original]
        elif kind == "receive" and subject[1] in self._lies:
            self._begin(kind, device)
            self._change(-1, invention=self._lies[subject[1]])
        else:
            return False
        return True

    def _act(self, device: int) -> None:
        """Begin a move, unless the device has one at this very time: all its tasks run in it."""
        if device not in self._latest or self._time(device) != self._clocks[device]:
            self._begin("wake", device)

    def _change(self, place: int, **fields: Any) -> None:
        self.moves[place] = self.moves[place]._replace(**fields)

    def close(self, device: int | None) -> None:
        """End with the device that has run last: it may have changed without any event."""
        if device is not None and self._time(device) > self._clocks[device]:
            self._begin("wake", device)
        if device in self._latest:
            self._change(self._latest[device], shows_violation=True)

    def mark_offending(self, guilty: Iterable[RawEvent]) -> None:
        """Note the moves in which some events have happened."""
        for _, time, device, _ in guilty:
            begun = range(bisect_right(self._beginnings, time))
            place = next((at for at in reversed(begun) if self.moves[at].device == device), None)
            if place is not None:
                self._change(place, shows_violation=True)


class MovePlayer(Observer):
    """Observer that turns `moves` into steps, and leaves out those that the model does not allow.

    If it is `loose`, a message that was not sent is replaced by the latest one of its kind, and a
    device is waited for as long as `longest_wait`. `cues` are as `cue_calls_of` has them.
    """

    def __init__(
        self,
        moves: Sequence[Move],
        model: FailureModel,
        draws: ReplayableDraws,
        longest_wait: int,
        loose: bool,
    ) -> None:
        self._moves, self._draws = moves, draws
        self._longest_wait, self._loose = longest_wait, loose
        self._channels, self._origins = ChannelTracker(model), _Origins()
        self._sent: dict[MessageOrigin, RawEnvelope] = {}
        self._alike: dict[Hashable, list[RawEnvelope]] = defaultdict(list)
        self._move = -1
        self.cues = {describe_cue(*move.call): move.call for move in moves if move.kind == "cue"}

    def on_send(self, event: RawEvent) -> None:
        """Name a new message."""
        if type(event[3]) is ForgedEnvelope:
            return
        origin = self._origins.of(event[3], self._move)
        self._sent[origin] = event[3]
        self._alike[origin[:3]].append(event[3])
        self._channels.record_send(event[3])

    def steps(self, run: Simulation) -> Iterator[AttackStep]:
        """Return the steps, each after the one before has been taken."""
        channels, moves, at = self._channels, self._moves, 0
        channels.watch(run)
        while at < len(moves):
            together = [moves[at]]
            while (at := at + 1) < len(moves) and _is_joined(moves[at], together[-1]):
                together.append(moves[at])
            first, last = together[0], together[-1]
            if first.kind == "receive" and not can_receive(run.ports[first.device], run.scheduler):
                continue
            serials = [serial for move in together if (serial := self._arriving(move))]
            may_crash = channels.may_crash(first.device)
            if (first.kind == "receive" and not (serials or first.invention)) or (
                first.kind == "crash" and not may_crash
            ):
                continue
            is_moment = first.wait <= 10 * CLOCK_READ_TICKS and not first.wait % CLOCK_READ_TICKS
            is_patient = self._loose and first.kind == "wake" and not is_moment
            wait = max(first.wait, self._longest_wait) if is_patient else first.wait
            self._move = last.number
            self._draws.queue_draws(first.device, [move.draws for move in together])
            step = (
                first.kind,
                first.device,
                wait,
                tuple(serials),
                last.crash_after_sends * may_crash,
            )
            switches = tuple(switch for move in together for switch in move.switches)
            yield AttackStep(*step, first.invention, switches, *first.call)

    def _arriving(self, move: Move) -> int:
        """Return the number of the message of a move; 0 if it has none, or that cannot arrive."""
        if move.message is None:
            return 0
        channels, envelope = self._channels, self._sent.get(move.message)
        if envelope is None and self._loose:
            envelope = next(iter(self._alike[move.message[:3]][-1:]), None)
        if envelope is None or not channels.may_arrive(envelope):
            return 0
        return channels.record_arrival(envelope[1])[1]


def _is_joined(move: Move, before: Move) -> bool:
    return move.arrives_with_previous and before.kind == "receive" and before.device == move.device
