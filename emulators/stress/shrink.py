"""Shrinking of a failing run, by delta debugging as in `explore`: it leaves out what it can.

Where delays have no bound and safety is violated, the run becomes moves of devices with their own
clocks, and moves are left out. Any other run keeps its one clock and its latencies, since they may
carry meaning, and only faults are left out. So each variant is possible wherever the run was.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from itertools import takewhile
from typing import Any, NamedTuple

from emulators.events.model import Observer, RawEvent
from emulators.explore.counterexample.delta_debugging import (
    minimize,
    regrouped_variants,
    shorter_variants,
)
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import Scheduler, Task
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig
from emulators.runs.edge_cases import without_edge_case
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import Attack, MessageName
from emulators.scenarios.network import Network
from emulators.simulation.timing.own_clocks import StepTiming
from emulators.stand_ins.loader import ProgramCode
from emulators.stress.channels import UNLIMITED_TIME
from emulators.stress.move_reductions import (
    drop_beginning,
    drop_heartbeats,
    drop_message_groups,
    drop_small_parts,
    drop_switches,
    drop_waits,
    keep_causal_past,
)
from emulators.stress.moves import Move, MovePlayer, MoveRecorder, cue_calls_of
from emulators.stress.replayable_draws import DrawsByKind, ReplayableDraws
from emulators.stress.size import RunSize
from emulators.stress.trial import NO_FAILURE_PROPERTY, Defect, Trial

DEFAULT_SHRINK_EFFORT = 80_000
"""Steps of the scheduler that shrinking one run may cost: about ten seconds."""
_OF_SETUP = 40
"""What it costs to load a program and construct its devices, in such steps."""
_TABLES = ("crashes", "partitions", "pauses")
_START = Move(-1, "wake", -1, 0, {})
"""Stands for the construction of the devices, which `minimize` never leaves out."""
FailurePredicate = Callable[[RunConfig], bool]
"""Says whether a run that has the flaw also fails as somebody else wants it to."""


class FailingRun(NamedTuple):
    """A run with a flaw. Its `config` repeats it, and ends at a flaw of safety."""

    config: RunConfig
    defect: Defect
    size: RunSize


class _Cause(NamedTuple):
    """Something that may be left out of a run with one clock; `table` says where it stands."""

    device: int
    table: str
    item: Any


class _Outcome(NamedTuple):
    """A failing run, with what is needed to vary it."""

    run: FailingRun
    drawn: Mapping[Hashable, DrawsByKind]
    moves: list[Move]
    unlucky: list[MessageName]


class _CuedClients(Observer):
    """Observer that stops a variant in which the operations of one client `overlap`.

    A cue may come too soon once something else is left out. No program is written for that.
    """

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._callers: dict[int, Task | None] = {}
        self.overlap = False

    def on_invoke(self, event: RawEvent) -> None:
        earlier, task = self._callers.get(event[2]), self._scheduler.current_task()
        if earlier is not None and earlier is not task and earlier.alive:
            self.overlap = True
            self._scheduler.stop("interrupted")
        self._callers[event[2]] = task

    def on_respond(self, event: RawEvent) -> None:
        self._callers.pop(event[2], None)


class Shrinker:
    """Shrinks runs that are possible in a `model`; `effort` is what each may cost.

    `go_on` is asked before each variant, and `confirms` about each that has the flaw.
    """

    def __init__(
        self,
        model: FailureModel,
        program: ProgramCode,
        effort: int = DEFAULT_SHRINK_EFFORT,
        go_on: Callable[[], bool] = lambda: True,
        confirms: FailurePredicate | None = None,
    ) -> None:
        self._go_on, self._confirms = go_on, confirms
        self._model, self._program, self._effort = model, program, effort
        self._left = 0
        self._kind: tuple[str, ...] | None = None

    def reproduce(self, config: RunConfig) -> FailingRun | None:
        """Do a run, and return it if it has a flaw."""
        self._kind = None
        outcome = self._run(
            config, ReplayableDraws(config.decision_source(Seeded(config.seed or 0)))
        )
        return outcome and outcome.run

    def shrink(self, failing: FailingRun) -> FailingRun:
        """Return the shortest variant of a run that was found to fail in the same way."""
        self._kind, self._left, checks = (
            failing.defect.signature,
            self._effort,
            failing.config.checks,
        )
        config = replace(failing.config, checks=checks_that_detect(checks, failing.defect))
        if failing.defect.is_costly or config.plan is not None or config.real_run is not None:
            return failing
        start = self._with_fewer_corners(failing._replace(config=config))
        found = self._with_less(start)
        best = found.run if found else start
        if best.config is config or (
            failing.size.is_smaller_than(best.size) and not best.size.is_smaller_than(failing.size)
        ):
            return failing
        return best._replace(config=replace(best.config, checks=checks))

    shortened = shrink  # its name in earlier releases

    def _with_fewer_corners(self, run: FailingRun) -> FailingRun:
        """Return a run without those corners of its workload that its flaw does not need."""
        for name in run.config.mix:
            variant = without_edge_case(run.config, name)
            found = self._first(variant) if variant is not run.config and self._go_on() else None
            if found is not None and found.run.size.weight <= run.size.weight:
                run = found.run
        return run

    def _with_less(self, run: FailingRun) -> _Outcome | None:
        """Leave moves out of a run where its model allows that, and else faults and cues."""
        best, config = None, run.config
        if run.defect.is_safety and self._model.is_asynchronous and _is_without_rounds(config):
            if config.attack and config.attack.cues:  # with one clock, others take a cue's place
                self._left = self._effort // 3
                best = self._with_fewer_faults(config)
                self._left += 2 * self._effort // 3
            best = self._with_fewer_moves(best.run.config if best else config) or best
        has_causes = run.size.faults.total() or _causes(_Outcome(run, {}, [], []))[1:]
        if best is None and has_causes and not config.has_own_clocks and self._left > 0:
            best = self._with_fewer_faults(config)
        return best

    # -- one run

    def _run(
        self,
        config: RunConfig,
        draws: ReplayableDraws,
        player: MovePlayer | None = None,
        moves: bool = False,
    ) -> _Outcome | None:
        """Do a run; return it if it has the flaw. With `moves` it is written down."""
        if config.attack is None and config.plan is None and config.real_run is None:
            config = replace(config, attack=Attack())
        cues = player.cues if player else cue_calls_of(config.attack)
        transcript = MoveRecorder(draws, cues)
        trial = _trial(config, self._program, draws, transcript if moves else None, player)
        clients = _CuedClients(trial.scheduler)
        if self._kind is not None and cues:
            trial.emulator.observe(clients)
        flaw, run = trial.run(), trial.emulator
        self._left -= trial_cost(trial)
        if flaw is None or self._kind not in (None, flaw.signature) or clients.overlap:
            return None
        if moves:
            transcript.close(trial.last_device)
            transcript.mark_offending(flaw.violation.events)
        repeated = replace(trial.config, decisions=tuple(draws.sequence))
        if run.stopped_by == "moves" and repeated.attack and not repeated.has_own_clocks:
            repeated = replace(repeated, attack=repeated.attack._replace(end=trial.scheduler.now))
        if self._confirms is not None and not (moves and player is None):
            self._left -= trial_cost(trial)
            if not self._confirms(repeated):
                return None
        names = run.attack_injector.message_names if run.attack_injector else {}
        unlucky = [
            names[serial] for serial in trial.size_observer.faulty_serials if serial in names
        ]
        failing = FailingRun(repeated, flaw, trial.size)
        return _Outcome(failing, draws.by_owner, transcript.moves, [*dict.fromkeys(unlucky)])

    def _first(self, config: RunConfig, moves: bool = False) -> _Outcome | None:
        return self._run(
            config, ReplayableDraws(config.decision_source(Seeded(config.seed or 0))), None, moves
        )

    def _affordable(self, change: Callable[[Any], Iterator[Any]]) -> Callable[[Any], Iterator[Any]]:
        return lambda best: takewhile(
            lambda variant: self._left > 0 and self._go_on(), change(best)
        )

    # -- with a clock for each device

    def _with_fewer_moves(self, config: RunConfig) -> _Outcome | None:
        original = self._first(config, moves=True)
        if original is None:
            return None
        model = _allowing(self._model, original.run.size)
        given = {owner: drawn for owner, drawn in original.drawn.items() if _is_before_run(owner)}
        longest = 2 * max((move.wait for move in original.moves), default=0)
        config = _on_own_clocks(config)
        best: _Outcome | None = None

        def replay(moves: list[Move], loose: bool) -> tuple[tuple[int, ...], list[Move]] | None:
            nonlocal best
            draws = ReplayableDraws.replaying(given, config.seed or 0)
            found = self._run(
                config, draws, MovePlayer(moves[1:], model, draws, longest, loose), True
            )
            if found is None or not found.run.defect.is_safety:
                return None
            if best is None or _length(found) <= _length(best):
                best = found
            return _length(found), [_START, *found.moves]

        for loose in (True, False):
            has_time = self._left > 0 and self._go_on()
            first = replay([_START, *(best or original).moves], loose) if has_time else None
            if first is not None:
                at_once = (keep_causal_past, drop_switches, drop_heartbeats, drop_waits)
                in_parts = (drop_beginning, drop_message_groups, shorter_variants, keep_causal_past)
                changes = (*at_once, *in_parts, drop_small_parts, shorter_variants)
                late = () if loose else (regrouped_variants,)
                affordable = map(self._affordable, (*changes, *late))
                minimize(first, partial(replay, loose=loose), affordable, self._effort)
        return best

    # -- with one clock

    def _with_fewer_faults(self, config: RunConfig) -> _Outcome | None:
        first = self._first(config)
        if first is None:
            return None
        best = first

        def replay(causes: list[_Cause]) -> tuple[tuple[int, ...], list[_Cause]] | None:
            nonlocal best
            spared = {*best.unlucky} - {cause.item for cause in causes if cause.table == "luck"}
            given = {owner: drawn for owner, drawn in best.drawn.items() if owner not in spared}
            variant = _with_causes(best.run.config, causes)
            found = self._run(variant, ReplayableDraws.replaying(given, config.seed or 0))
            if found is None or _burden(found) > _burden(best):
                return None
            best = found
            return _burden(found), _causes(found)

        changes = map(self._affordable, (lambda causes: iter([causes[:1]]), shorter_variants))
        minimize((_burden(best), _causes(best)), replay, changes, self._effort)
        return best


def trial_cost(trial: Trial) -> int:
    """Return what a trial has cost, in steps of the scheduler; a message counts as one."""
    return _OF_SETUP + trial.scheduler.steps + trial.emulator.sent


def restrict_to_causal_past(
    model: FailureModel, config: RunConfig, violation: Violation
) -> RunConfig | None:
    """Return a run of only those moves that lead to a violation; None if it has rounds.

    No device can tell it from the beginning of the given run, whatever bounds the `model` has.
    """
    if not _is_without_rounds(config):
        return None
    program, draws = (
        ProgramCode(),
        ReplayableDraws(config.decision_source(Seeded(config.seed or 0))),
    )
    transcript = MoveRecorder(draws, cue_calls_of(config.attack))
    whole = _trial(replace(config, attack=config.attack or Attack()), program, draws, transcript)
    whole.run()
    transcript.close(violation.changed)
    transcript.mark_offending(violation.events)
    last = max((move.number for move in transcript.moves if move.shows_violation), default=-1)
    ((_, *moves),) = keep_causal_past([_START, *transcript.moves[: last + 1]])
    given = {owner: drawn for owner, drawn in draws.by_owner.items() if _is_before_run(owner)}
    draws = ReplayableDraws.replaying(given, config.seed or 0)
    player = MovePlayer(moves, _allowing(model, whole.size), draws, 0, loose=False)
    part = _trial(_on_own_clocks(config), program, draws, None, player)
    part.run()
    return replace(part.config, decisions=tuple(draws.sequence))


def _trial(
    config: RunConfig,
    program: ProgramCode,
    draws: ReplayableDraws,
    transcript: MoveRecorder | None,
    player: MovePlayer | None = None,
) -> Trial:
    """Return a trial that is about to begin; a `transcript` writes it down, a `player` moves it."""
    trial = Trial(config, program, draws, observers=[*filter(None, [player, transcript])])
    draws.scheduler = trial.scheduler
    run = draws.run = trial.build().emulator
    if transcript is not None:
        transcript.watch(run)
    if player is not None and isinstance(run.timing, StepTiming):
        run.timing.steps = player.steps(run)
    return trial


def _on_own_clocks(config: RunConfig) -> RunConfig:
    """Return a configuration in which nothing happens but the steps that it will be given."""
    return replace(
        config,
        type="async",
        actions=(),
        steps=None,
        decisions=(),
        attack=Attack(steps=()),
        max_time=UNLIMITED_TIME,
        max_rounds=None,
        network=_without_faults(config.network),
    )


def checks_that_detect(checks: tuple[str, ...], flaw: Defect) -> tuple[str, ...]:
    """Return those of some checks that find a flaw; all of them for a failure."""
    own = tuple(text for text in checks if flaw.signature[0] in (text, text.partition("=")[0]))
    return checks if flaw.signature[0] == NO_FAILURE_PROPERTY and not flaw.is_safety else own


def _is_without_rounds(config: RunConfig) -> bool:
    swaps = any(action.kind == "swap" for action in config.actions)
    return config.type == "async" or (
        config.type == "stepping" and not config.synchronous and not swaps
    )


def _allowing(model: FailureModel, size: RunSize) -> FailureModel:
    """Return a model in which the faults that a run has had are allowed, too."""
    had = {*size.faults, *(["loss"] if size.faults["partition"] else [])}
    return replace(
        model, faults=model.faults | had, most_crashes=max(model.most_crashes, size.faults["crash"])
    )


def _is_before_run(owner: Hashable) -> bool:
    return owner is None or type(owner) is tuple


def _without_faults(network: Network | None) -> Network | None:
    if network is None:
        return None
    kept = replace(network, loss=0.0, duplicate=0.0, crashes=(), partitions=(), pauses=())
    return replace(kept, explicit_keys=network.explicit_keys)


def _length(outcome: _Outcome) -> tuple[int, ...]:
    return outcome.run.size.total, len(outcome.moves)


def _burden(outcome: _Outcome) -> tuple[int, ...]:
    return (outcome.run.size.weight,)


def _causes(outcome: _Outcome) -> list[_Cause]:
    """Return what may be left out of a run, after a first item that stands for all the rest."""
    config = outcome.run.config
    faults = config.attack.faults if config.attack else ()
    planned = {fault.message for fault in faults}
    network = config.network or Network()
    return [
        _Cause(-1, "", None),
        *(_Cause(0, table, item) for table in _TABLES for item in getattr(network, table)),
        *(_Cause(1, "faults", at) for at, fault in enumerate(faults) if fault.kind != "restart"),
        *(_Cause(2, "luck", name) for name in outcome.unlucky if name not in planned),
        *(_Cause(3, "actions", action) for action in config.actions),
        *(_Cause(4, "cues", cue) for cue in (config.attack.cues if config.attack else ())),
    ]


def _with_causes(config: RunConfig, causes: list[_Cause]) -> RunConfig:
    def left(table: str) -> tuple[Any, ...]:
        return tuple(cause.item for cause in causes if cause.table == table)

    attack, network = config.attack or Attack(), config.network
    kept = {*left("faults")}
    faults = [
        fault for at, fault in enumerate(attack.faults) if at in kept or fault.kind == "restart"
    ]
    if network is not None:
        network = replace(network, **{table: left(table) for table in _TABLES})  # type: ignore[arg-type]
    end = attack.end if attack.stays_open else None
    attack = attack._replace(faults=tuple(faults), cues=left("cues"), end=end)
    return replace(config, network=network, attack=attack, actions=left("actions"), decisions=())
