"""Shrinks a failing run by delta debugging: it removes parts for as long as the run still fails.

The search itself is `minimize`, which the model checker uses too. What is removed depends on the
run, because every variant must still be possible in the failure model:

- If safety is violated and delays have no bound, the run is rewritten as `moves` of devices with
  their own clocks, and moves are removed. That also gets rid of heartbeats and waiting.
- Any other run keeps its shared clock and its latencies, since they may matter. Only its `causes`
  are removed: faults, user actions and cues.

A variant is never trusted. It is performed, and what really happened in it becomes the new best
run. The budget is counted in scheduler steps, so the result is the same on every machine.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.scenarios.attack import Attack, MessageName
from emulators.engine.simulation.timing.own_clocks import StepTiming
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.corner_cases import without_corner_case
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.explore.counterexample.delta_debugging import (
    Pass,
    drop_items,
    minimize,
    regroup_by_device,
)
from emulators.search.stress.causes import (
    PLACEHOLDER_CAUSE,
    Cause,
    drop_all_causes,
    items_from,
    keep_only_causes,
    list_causes,
)
from emulators.search.stress.channels import UNLIMITED_TIME
from emulators.search.stress.move_reductions import (
    drop_heartbeats,
    drop_message_groups,
    drop_single_faults,
    drop_switches,
    drop_waits,
    keep_causal_past,
)
from emulators.search.stress.moves import CONSTRUCTION, Move, MovePlayer, MoveRecorder, cue_calls_of
from emulators.search.stress.replayable_draws import DrawsByKind, ReplayableDraws
from emulators.search.stress.size import RunSize
from emulators.search.stress.trial import NO_FAILURE_PROPERTY, Defect, Trial
from emulators.support.base.usage_error import UsageError

DEFAULT_SHRINK_EFFORT = 80_000
"""How many steps of the scheduler the shrinking of one run may cost: about ten seconds."""
_SETUP_COST = 40
"""The cost, in such steps, of loading a program and constructing its devices."""
FailurePredicate = Callable[[RunConfig], bool]
"""An additional test that a variant must pass to count as failing, such as a suite's own check."""
_LOOSE_PASSES: list[Pass[Move]] = [
    keep_causal_past,
    drop_switches,
    drop_heartbeats,
    drop_waits,
    drop_message_groups,
    drop_items,
    keep_causal_past,
    drop_single_faults,
    drop_items,
]
"""The passes over a list of moves, those that remove the most per variant first."""
_EXACT_PASSES = [*_LOOSE_PASSES, regroup_by_device]
"""If moves are replayed exactly, a last pass regroups them by device, which is easier to read."""


class FailingRun(NamedTuple):
    """A run with a defect. Its `config` repeats the run, and ends at a violation of safety."""

    config: RunConfig
    defect: Defect
    size: RunSize


# `minimize` never removes the first item of a list, so moves begin with a placeholder.
_PLACEHOLDER_MOVE = Move(CONSTRUCTION, "wake", device=-1, wait=0, draws={})


class _Reproduction(NamedTuple):
    """A failing run that has just been performed, with what is needed to derive variants."""

    run: FailingRun
    draws: Mapping[Hashable, DrawsByKind]
    """Its random draws by owner, except those that belong to `moves`."""
    moves: list[Move]
    """Its moves, if they were recorded."""
    faulty_messages: list[MessageName]
    """The messages that were lost, duplicated or changed."""

    @property
    def size_in_moves(self) -> tuple[int, ...]:
        """The key that is minimized when moves are removed: messages and faults, then moves."""
        return (self.run.size.total, len(self.moves))

    @property
    def size_in_causes(self) -> tuple[int, ...]:
        """The key that is minimized when causes are removed: the run's weight, as a tuple."""
        return (self.run.size.weight,)


class _OverlapDetector(Observer):
    """An observer that stops a variant if one client has two operations in progress.

    Once something is removed, a cue may come before the client's previous operation has finished.
    No program is written for that, so such a variant must not count as failing.
    """

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._calling_tasks: dict[int, Task | None] = {}
        self.has_overlap = False

    def on_invoke(self, event: RawEvent) -> None:
        """Stop the run if another thread of this client is still in an operation."""
        _, _, client, _ = event
        earlier_task = self._calling_tasks.get(client)
        task = self._scheduler.current_task()
        if earlier_task is not None and earlier_task is not task and earlier_task.alive:
            self.has_overlap = True
            self._scheduler.stop("interrupted")
        self._calling_tasks[client] = task

    def on_respond(self, event: RawEvent) -> None:
        """Record that the client's operation has finished."""
        _, _, client, _ = event
        self._calling_tasks.pop(client, None)


class Shrinker:
    """Shrinks failing runs, and keeps them within a failure `model`.

    `effort` is the budget for each run, in steps of the scheduler. `go_on` is called before each
    variant, and can end the shrinking by returning False. If `confirms` is given, a variant with
    the right defect must also pass that test.
    """

    def __init__(
        self,
        model: FailureModel,
        program: ProgramCode,
        effort: int = DEFAULT_SHRINK_EFFORT,
        go_on: Callable[[], bool] = lambda: True,
        confirms: FailurePredicate | None = None,
    ) -> None:
        self._model = model
        self._program = program
        self._effort = effort
        self._should_continue = go_on
        self._confirms = confirms
        self._budget = 0
        """The effort that is left for the run which is being shrunk."""
        self._signature: tuple[str, ...] | None = None
        """Identifies the defect that every variant must have. With None, any defect will do."""

    def reproduce(self, config: RunConfig) -> FailingRun | None:
        """Perform a run, and return it if it has any defect, or else None."""
        self._signature = None
        result = self._try_config(config)
        return None if result is None else result.run

    def shrink(self, failing: FailingRun) -> FailingRun:
        """Return the smallest variant found that fails in the same way, or else the run itself."""
        self._signature = failing.defect.signature
        self._budget = self._effort
        all_checks = failing.config.checks
        config = replace(failing.config, checks=checks_that_detect(all_checks, failing.defect))
        if failing.defect.is_costly or _is_untimed_or_real(config):
            return failing

        best = self._remove_corner_cases(failing._replace(config=config))
        reproduction = self._remove_moves_or_causes(best)
        if reproduction is not None:
            best = reproduction.run
        is_unchanged = best.config is config
        # Sizes are compared by two measures, so a run can have both grown and shrunk.
        has_grown = failing.size.is_smaller_than(best.size)
        has_shrunk = best.size.is_smaller_than(failing.size)
        if is_unchanged or (has_grown and not has_shrunk):
            return failing
        return best._replace(config=replace(best.config, checks=all_checks))

    def _remove_corner_cases(self, run: FailingRun) -> FailingRun:
        for name in run.config.mix:
            variant = without_corner_case(run.config, name)
            if variant is run.config or not self._should_continue():
                continue
            result = self._try_config(variant)
            if result is not None and result.run.size.weight <= run.size.weight:
                run = result.run
        return run

    def _remove_moves_or_causes(self, run: FailingRun) -> _Reproduction | None:
        """Shrink a run by removing moves if possible, and otherwise by removing causes.

        Moves are the single steps of devices, and can be removed only if each device may have its
        own clock. Causes are faults, user actions and cues. The result is None if neither worked.
        """
        config = run.config
        allows_own_clocks = self._model.is_asynchronous and _has_no_rounds(config)
        if run.defect.is_safety and allows_own_clocks:
            best = self._remove_cues_and_moves(config)
            if best is not None:
                return best
        has_faults = run.size.faults.total() > 0
        # The list of causes always has a placeholder, even if there is no real cause.
        has_causes = has_faults or list_causes(config, faulty_messages=[]) != [PLACEHOLDER_CAUSE]
        can_remove_causes = has_causes and not config.has_own_clocks
        if can_remove_causes and self._budget > 0:
            return self._remove_causes(config)
        return None

    def _remove_cues_and_moves(self, config: RunConfig) -> _Reproduction | None:
        """Remove cues from a run, if it has any, and then moves.

        A cue is a scheduled call of a device's method, and a move is one step of a device. Cues get
        a third of the effort. They are removed while the clock is still shared, because other cues
        can then take the place of a missing one. The result is None if the run does not fail again.
        """
        if config.attack is None or not config.attack.cues:
            return self._remove_moves(config)
        self._budget = self._effort // 3
        with_fewer_cues = self._remove_causes(config)
        self._budget += 2 * self._effort // 3
        if with_fewer_cues is None:
            return self._remove_moves(config)
        return self._remove_moves(with_fewer_cues.run.config) or with_fewer_cues

    # -- performing one variant

    def _try_config(self, config: RunConfig, record_moves: bool = False) -> _Reproduction | None:
        """Perform a run with the random decisions that its configuration specifies.

        The result is None unless the run has the defect that is being shrunk. With `record_moves`,
        the result includes the steps that happened.
        """
        draws = ReplayableDraws(config.decision_source(Seeded(config.seed or 0)))
        return self._try_variant(config, draws, record_moves=record_moves)

    def _try_variant(
        self,
        config: RunConfig,
        draws: ReplayableDraws,
        player: MovePlayer | None = None,
        record_moves: bool = False,
    ) -> _Reproduction | None:
        """Perform a run, charge it to the budget, and return it if it has the defect being shrunk.

        The result is None if the run does not fail, fails in another way, has overlapping
        operations of one client, or is rejected by `_confirms`. A `player` supplies the steps of a
        run in which each device has its own clock. With `record_moves`, the result has the steps
        that happened.
        """
        if config.attack is None and not _is_untimed_or_real(config):
            config = replace(config, attack=Attack())  # its injector gives the messages names
        cues = cue_calls_of(config.attack) if player is None else player.cues
        recorder = MoveRecorder(draws, cues) if record_moves else None
        trial = _build_trial(config, self._program, draws, recorder, player, self._model.max_bytes)
        overlap_detector = _OverlapDetector(trial.scheduler)
        if self._signature is not None and cues:
            trial.emulator.observe(overlap_detector)

        try:
            defect = trial.run()
        except UsageError:
            if self._signature is None or not config.actions:
                raise
            defect = None  # An action of the user is not possible in this variant.
        self._budget -= trial_cost(trial)
        if defect is not None and defect.is_costly:
            self._budget = 0  # Its steps do not show what it has cost, and others may cost as much.
        if defect is None or overlap_detector.has_overlap:
            return None
        if self._signature is not None and defect.signature != self._signature:
            return None

        moves = []
        if recorder is not None:
            recorder.close(trial.last_device)
            recorder.mark_offending(defect.violation.events)
            moves = recorder.moves
        # A takeover cancels the attack, so the trial no longer knows the one that it began with.
        replay_config = _replay_config(trial, draws) if config.takeover is None else config
        only_records_original = record_moves and player is None
        if self._confirms is not None and not only_records_original:
            self._budget -= trial_cost(trial)  # `_confirms` performs the run once more
            if not self._confirms(replay_config):
                return None
        failing_run = FailingRun(replay_config, defect, trial.size)
        return _Reproduction(failing_run, draws.by_owner, moves, _faulty_messages(trial))

    def _may_continue(self) -> bool:
        return self._budget > 0 and self._should_continue()

    # -- with a clock for each device

    def _remove_moves(self, config: RunConfig) -> _Reproduction | None:
        """Rewrite a run as moves and minimize them. Return None if it then no longer fails.

        The first passes are loose: they replace missing messages with similar ones, so that large
        removals succeed more often. The later passes replay the moves exactly.
        """
        original = self._try_config(config, record_moves=True)
        if original is None:
            return None
        model = _allow_faults_of(self._model, original.run.size)
        # The draws of constructors and those of no owner belong to no move. A constructor's key is
        # a plain tuple. A `MessageName` is a tuple too, hence the exact type.
        setup_draws: dict[Hashable, DrawsByKind] = {
            owner: draws
            for owner, draws in original.draws.items()
            if owner is None or type(owner) is tuple
        }
        longest_wait = 2 * max((move.wait for move in original.moves), default=0)
        step_config = _with_own_clocks(config)
        best: _Reproduction | None = None

        def replay(moves: list[Move], loose: bool) -> tuple[tuple[int, ...], list[Move]] | None:
            """Play some moves, and update `best` if the run still violates safety and is no larger.

            Return the run's size and the moves that really happened, or None if it does not violate
            safety.
            """
            nonlocal best
            draws = ReplayableDraws.replaying(setup_draws, config.seed or 0)
            real_moves = moves[1:]  # the first is a placeholder that `minimize` never removes
            player = MovePlayer(real_moves, model, draws, longest_wait, loose=loose)
            result = self._try_variant(step_config, draws, player, record_moves=True)
            if result is None or not result.run.defect.is_safety:
                return None
            if best is None or result.size_in_moves <= best.size_in_moves:
                best = result
            return result.size_in_moves, [_PLACEHOLDER_MOVE, *result.moves]

        for loose, passes in ((True, _LOOSE_PASSES), (False, _EXACT_PASSES)):
            if not self._may_continue():
                continue
            moves_so_far = original.moves if best is None else best.moves
            start = replay([_PLACEHOLDER_MOVE, *moves_so_far], loose=loose)
            if start is not None:
                replay_moves = partial(replay, loose=loose)
                minimize(start, replay_moves, passes, self._effort, self._may_continue)
        return best

    # -- with a shared clock

    def _remove_causes(self, config: RunConfig) -> _Reproduction | None:
        """Minimize the faults, actions and cues of a run. Return None if it does not fail again."""
        original = self._try_config(config)
        if original is None:
            return None
        best = original

        def replay(causes: list[Cause]) -> tuple[tuple[int, ...], list[Cause]] | None:
            """Run with only some causes, and update `best` if the run still fails and is no larger.

            Return the size and the causes of the new best run, or None if it was not updated.
            """
            nonlocal best
            # A message that loses its recorded draws gets harmless ones, and so has no fault.
            spared_messages = set(best.faulty_messages) - set(items_from(causes, "draws"))
            kept_draws = {
                owner: draws for owner, draws in best.draws.items() if owner not in spared_messages
            }
            variant = keep_only_causes(best.run.config, causes)
            result = self._try_variant(
                variant, ReplayableDraws.replaying(kept_draws, config.seed or 0)
            )
            if result is None or result.size_in_causes > best.size_in_causes:
                return None
            best = result
            return best.size_in_causes, list_causes(best.run.config, best.faulty_messages)

        start = (best.size_in_causes, list_causes(best.run.config, best.faulty_messages))
        minimize(start, replay, [drop_all_causes, drop_items], self._effort, self._may_continue)
        return best


def trial_cost(trial: Trial) -> int:
    """Return what a trial has cost, in steps of the scheduler. A message counts as one step."""
    return _SETUP_COST + trial.scheduler.steps + trial.emulator.sent


def checks_that_detect(checks: tuple[str, ...], flaw: Defect) -> tuple[str, ...]:
    """Return those of the `checks` that are needed to detect the defect `flaw` again.

    That is the violated property, or none for an exception. A deadlock keeps all checks.
    """
    property_name = flaw.signature[0]
    if property_name == NO_FAILURE_PROPERTY and not flaw.is_safety:
        return checks
    # A check may have an argument, as in ``name=3``.
    return tuple(check for check in checks if property_name in (check, check.partition("=")[0]))


# -- setting up a trial, and reading its results


def _build_trial(
    config: RunConfig,
    program: ProgramCode,
    draws: ReplayableDraws,
    recorder: MoveRecorder | None,
    player: MovePlayer | None,
    max_bytes: int | None,
) -> Trial:
    """Return a trial that is ready to run, connected to its draws, recorder and player."""
    observers = [observer for observer in (player, recorder) if observer is not None]
    trial = Trial(config, program, draws, observers=observers, max_bytes=max_bytes)
    draws.scheduler = trial.scheduler
    run = trial.build().emulator
    draws.run = run
    if recorder is not None:
        recorder.watch(run)
    if player is not None and isinstance(run.timing, StepTiming):
        run.timing.steps = player.steps(run)
    return trial


def _replay_config(trial: Trial, draws: ReplayableDraws) -> RunConfig:
    """Return a configuration that repeats a finished trial, and stops where the trial stopped."""
    config = replace(trial.config, decisions=tuple(draws.sequence))
    was_cut_off = trial.emulator.stopped_by in ("moves", "interrupted")
    needs_end_time = was_cut_off and not config.has_own_clocks
    if needs_end_time and config.attack is not None:
        config = replace(config, attack=config.attack._replace(end=trial.scheduler.now))
    return config


def _faulty_messages(trial: Trial) -> list[MessageName]:
    """Return the names of a trial's lost, duplicated and changed messages, each once."""
    injector = trial.emulator.attack_injector
    if injector is None:
        return []
    names = injector.message_names
    faulty_names = [
        names[serial] for serial in trial.size_observer.faulty_serials if serial in names
    ]
    return list(dict.fromkeys(faulty_names))


# -- runs as moves


def _is_untimed_or_real(config: RunConfig) -> bool:
    """Return whether a run is directed by something other than the simulation's clock.

    Such a run follows a plan from the model checker, or replays a run of real processes.
    """
    return config.latest_plan is not None or config.real_run is not None


def _has_no_rounds(config: RunConfig) -> bool:
    """Return whether a run is asynchronous throughout, so that it can be rewritten as moves."""
    if config.type == "stepping":
        swaps_network = any(action.kind == "swap" for action in config.actions)
        return not config.synchronous and not swaps_network
    return config.type == "async"


def _with_own_clocks(config: RunConfig) -> RunConfig:
    """Return a configuration in which nothing happens except the steps that it will be given."""
    network = config.network
    if network is not None:  # The moves already have the effects of its faults.
        reliable = replace(network, loss=0.0, duplicate=0.0, crashes=(), partitions=(), pauses=())
        network = replace(reliable, explicit_keys=network.explicit_keys)
    return replace(
        config,
        type="async",
        actions=(),
        steps=None,
        decisions=(),
        attack=Attack(steps=()),
        max_time=UNLIMITED_TIME,
        max_rounds=None,
        network=network,
    )


def _allow_faults_of(model: FailureModel, size: RunSize) -> FailureModel:
    """Return a model that also allows the faults that a run of this size has had."""
    faults = model.faults.union(size.faults)
    if size.faults["partition"]:
        faults |= {"loss"}  # as moves, a partition is just messages that never arrive
    return replace(model, faults=faults, most_crashes=max(model.most_crashes, size.faults["crash"]))
