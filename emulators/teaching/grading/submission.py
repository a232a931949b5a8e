"""`Submission`: one student's exercise file for one lecture, as a test case sees it.

This is the entry point of every suite, so most of the file is its reference documentation. The
base class `StudentProgram` reads the file, and the package `series` does the checking.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial, wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from emulators.engine.scenarios.schedule_options import Bounds
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.course.property_registry import promised
from emulators.execution.course.roles import MissingVictims
from emulators.execution.course.templates.stubs import Stub, find_stubs, has_template_todo
from emulators.execution.properties.mistakes import mistake_in_frame
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.load_errors import UnknownAlgorithm
from emulators.execution.runs.program import constant_of
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.dropped_results import (
    UNUSED_ANSWER,
    UNUSED_COPY,
    UNUSED_RUNS,
    require_use,
)
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement
from emulators.teaching.grading.execution.unfinished_parts import build_missing_class_error
from emulators.teaching.grading.failures.replay_commands import build_recording_name
from emulators.teaching.grading.outcome import (
    CouldNotRun,
    Evidence,
    Failed,
    NotPassed,
    NotYetImplemented,
)
from emulators.teaching.grading.series.coverage import Coverage
from emulators.teaching.grading.series.each_message import AtEachMessage, MessageFault, TargetFinder
from emulators.teaching.grading.series.run_limits import (
    Budget,
    build_limited_models,
    has_duration_limit,
)
from emulators.teaching.grading.series.run_matrix import (
    DecisionSource,
    ScenarioSource,
    apply_mix,
    apply_random_mixes,
    build_configs,
    build_network,
    iter_combinations,
)
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.series.stress_runs import Stress
from emulators.teaching.grading.stories.stage import Stage
from emulators.teaching.grading.stories.story_runner import MAX_STORY_SECONDS, StoryRunner
from emulators.teaching.grading.student_program import StudentProgram

if TYPE_CHECKING:  # Few suites need the model checker, which takes a while to import.
    from emulators.search.explore.fault_model import Faults
    from emulators.search.explore.monitors.conditions import Predicate
    from emulators.teaching.grading.series.schedules import Schedules
    from emulators.teaching.grading.series.search_arguments import Goal

BOTH_TYPES = ("sync", "async")


def _apply_defaults[Method: Callable[..., Any]](method: Method) -> Method:
    """Decorate `runs` so that `Submission.defaults` fills in the keywords that a call omits."""

    @wraps(method)
    def call_with_defaults(submission: Submission, *arguments: Any, **options: Any) -> Any:
        if submission.case is not None:
            require_use(UNUSED_RUNS)
        all_options = {**submission.defaults, **options}
        return method(submission, *arguments, **all_options)

    return cast("Method", call_with_defaults)


@dataclass(frozen=True)
class Submission(StudentProgram):
    """One student's work for a lecture, as it is passed to a test case.

    A case describes what to try with `runs`, `at_each_message`, `stress` or `schedules`, and calls
    `satisfy` on the result, as in `submission.runs(devices=(3, 5)).satisfy("termination")`.

    All four use the algorithm of the case, unless you pass the published name of another. They
    raise `NotYetImplemented` if the file has no such class, and `CouldNotRun` if it cannot be read.

    A submission never changes. Methods such as `with_defaults` return a copy.
    """

    seeds: int | None = None
    """Replaces the number of seeds in every case."""
    first: int = 1
    """The first seed."""
    in_turns: bool = False
    """Whether each seed gives only one run, with the next number of devices or type of network."""
    out: Path | None = None
    """The folder for recordings of failing runs. Without one, nothing is written."""
    evidence: bool = True
    """Whether a failure comes with evidence. Reporting only a sentence takes half the time."""
    algorithm: str = ""
    """The published name of the class that the current case checks."""
    case: CurrentCase | None = None
    coverage: Coverage = field(default_factory=Coverage, compare=False, repr=False)
    """What the current case has checked so far. Copies of the submission share it."""
    pages: bool = True
    """Whether the evidence has the data for playing its run in an HTML page."""
    on_run: Callable[[CurrentCase, GradedRun], object] | None = field(default=None, compare=False)
    """A function that is called with each ordinary run that a case has checked."""
    evidence_builder: Callable[[GradedRun, str], Evidence] | None = field(
        default=None, compare=False
    )
    """A function that replaces `build_evidence`. It takes the failed run and the context."""
    sound_cases: Collection[str] | None = field(default=None, compare=False)
    """The cases that the reference solution passes. If this is None, it is tested when needed."""
    until_failure: bool = False
    """Whether the first run that fails ends a case, because only its points matter."""
    traces: bool = True
    """Whether a failed run is traced at once. Otherwise the caller uses `Evidence.trace` later."""
    run_options: Mapping[str, Any] = field(default_factory=dict, compare=False)
    """Fields of `RunConfig` that replace those of every run, when a case is tested again."""
    defaults: Mapping[str, Any] = field(default_factory=dict, compare=False)
    """The keyword arguments of `runs` that apply if a call omits them."""
    endless_pilots: list[GradedRun] | None = field(default=None, compare=False, repr=False)
    """The pilot runs that have used up their limits, which later cases need not repeat."""

    # -- trying the program

    @_apply_defaults
    def runs(
        self,
        algorithm: str = "",
        *,
        types: Sequence[str] = BOTH_TYPES,
        devices: Iterable[int] = (2, 3, 5),
        seeds: int = 10,
        limits: Budget | None = None,
        network: ScenarioSource | None = None,
        decisions: DecisionSource | None = None,
        judged_apart: str = "",
        adversary: Callable[[], Adversary] | None = None,
        story: Callable[[Stage], object] | None = None,
        mix: Sequence[str] | None = None,
        smaller: Sequence[Mapping[str, Any]] = (),
        **options: Any,
    ) -> Runs:
        """Return `Runs` with one run for every combination of network type, number of devices and
        seed. Call `satisfy` on the result.

        - `types`: the types of network, `"sync"`, `"async"` or both.
        - `devices`: the numbers of devices. The smallest is tried first.
        - `seeds`: the number of seeds, which count from 1. `grade --seeds` overrides it.
        - `limits`: where each run is stopped, as in `Limits(time=100, messages=20_000)`, or a
          function of the number of devices that returns such limits. `max_rounds`, `max_time` and
          `max_messages` replace one limit each. The default is the lecture's limits.
        - `network`: a scenario as a dictionary, or a function of the number of devices and the seed
          that returns one. For a named scenario, use `Network.load(name).plain()`.
        - `decisions`: a function of the number of devices and the seed that returns the first
          random numbers of the run, for example to choose what the devices propose.
        - `judged_apart`: the name of a function in the exercise file whose exceptions do not count,
          because a property checks the same thing more precisely.
        - `adversary`: a subclass of `Adversary`, or a function without arguments that returns an
          adversary. Each run gets a new instance.
        - `story`: a function that directs each run through a `Stage`. A run cannot have both a
          story and an adversary.
        - `mix`: the edge cases of all runs, as in `("equal_values",)`, or `()` for none. By
          default, each run except the first draws its own mix, unless you pass `story` or
          `decisions`.
        - `smaller`: smaller runs to show instead of a long failing one, as in
          `[{"devices": (6,), "settings": {"RECORDS": 1}}]`. Each item replaces some of these
          arguments, and adds to `settings`. These runs have no mix, and are tried only after a run
          with more than 40 messages has failed. One of them is shown if it fails the same check.
          They never change the points, but every correct program has to pass them.
        - `options`: other fields of `RunConfig`. The most useful are `settings`, which overrides
          constants of the exercise file, and `fifo`, `latency` and `load`. `latency` is in seconds,
          and only for the `"async"` runs. For a latency in rounds, pass a `network`.
        """
        self.coverage.activity.has_described = True
        sizes = sorted(devices)
        if "latency" in options and set(types) == {"sync"}:
            raise UsageError(
                'a case\'s latency= is only for async; in sync, pass network={"latency": "2r:4r"}'
            )

        # The smaller runs are built only after a failure, by another call with these arguments.
        arguments = {
            "types": types,
            "devices": sizes,
            "seeds": seeds,
            "limits": limits,
            "network": network,
            "decisions": decisions,
            "adversary": adversary,
            "story": story,
            **options,
        }
        smaller_runs = [
            partial(self._build_smaller_runs, algorithm, arguments, changes) for changes in smaller
        ]

        # A story is played by an adversary, and needs a limit in case it never ends.
        if story is not None:
            if adversary is not None:
                raise ValueError("a run has a story or an adversary, not both")
            adversary = partial(StoryRunner, story, Stage)
            if not has_duration_limit(limits, options, devices=max(sizes, default=0)):
                options["max_time"] = MAX_STORY_SECONDS

        seed_range = range(self.first, self.first + (self.seeds or seeds))
        configs = build_configs(
            self,
            algorithm or self.algorithm,
            iter_combinations(sizes, seed_range, types, self.in_turns),
            limits=limits,
            network=network,
            decisions=decisions,
            options={**options, **self.run_options},
        )
        if mix:
            configs = apply_mix(configs, mix)
        elif mix is None and story is None and decisions is None:
            configs = apply_random_mixes(configs, case_name=self.case.name if self.case else "")

        return Runs(
            configs,
            recording=self._recording_path,
            case=self.case,
            shown=self.evidence,
            judged_apart=judged_apart,
            coverage=self.coverage,
            adversary=None if adversary is None else lambda config: adversary(),
            pages=self.pages and self.evidence_builder is None,
            evidence_builder=self.evidence_builder,
            until_failure=self.until_failure,
            smaller=smaller_runs,
            story=story,
            endless_pilots=self.endless_pilots,
        )

    def _build_smaller_runs(
        self, algorithm: str, arguments: Mapping[str, Any], changes: Mapping[str, Any]
    ) -> Runs:
        """Call `runs` with the `arguments` of an earlier call, changed by one item of `smaller`.

        The suite vouches only for the seeds that it names, so those of the user do not apply.
        """
        settings = {**arguments.get("settings", {}), **changes.get("settings", {})}
        smaller_arguments = {**arguments, "mix": (), **changes, "settings": settings}
        with_suite_seeds = replace(self, seeds=None, first=1, in_turns=False)
        return with_suite_seeds.runs(algorithm, **smaller_arguments)

    def at_each_message(
        self,
        faults: Sequence[MessageFault],
        *,
        then: Sequence[MessageFault] = (),
        targets: TargetFinder | None = None,
        **options: Any,
    ) -> AtEachMessage:
        """Return a run without faults, and its repetitions with each fault at each of its messages.
        Call `satisfy` on the result. It reports the first run that fails. Without any checks, it
        checks what the algorithm promises, even if there is a story.

        - `faults`: functions `fault(adversary, send)`, which are called like `on_send` of an
          `Adversary`. Examples are `Adversary.lose` and
          `lambda adversary, send: adversary.crash(send.device, restart_after=1)`.
        - `then`: second faults. Each faulty run is repeated with each of them at each later
          message.
        - `targets`: a function of a run's `Trace` that returns the send events at which to try the
          faults. The default is all of them. Only the first 60 are used.
        - `options`: the arguments of `runs`. There is one seed unless you pass `seeds`, even under
          `--seeds`. A `story` is told in each run, so it has to allow for the faults. If you pass
          an `adversary`, the faults receive that one.
        """
        if self.case is not None:
            require_use(UNUSED_RUNS)
        if not faults:
            raise ValueError("at_each_message needs at least one fault")
        runs = self.with_seeds(options.get("seeds", 1)).runs(**options)
        return AtEachMessage(runs, [faults, then], targets)

    def stress(
        self,
        algorithm: str = "",
        *,
        runs: int = 40,
        settings: Mapping[str, Any] | None = None,
        network: Mapping[str, Any] | None = None,
        smaller: Sequence[Mapping[str, Any]] = (),
        judged_apart: str = "",
        **bounds: Any,
    ) -> Stress:
        """Return runs against the adversary of the `stress` command. Call `satisfy` on the result,
        as you would on `Runs`. Without any checks, it checks what the algorithm promises.

        The adversary injects the faults listed in the algorithm's `survives`, within the bounds in
        its `assumes`. It attacks in the same way each time, and a failing run is shrunk.

        - `runs`: the number of runs. `grade --seeds` overrides it.
        - `settings`, `smaller` and `judged_apart` work as they do for `runs`. So does `network`,
          except that it cannot be a function.
        - `limits` works as it does for `runs`, except that the limit on time applies only to
          asynchronous runs, and that on rounds only to the others.
        - `faults`, `victims`, `devices`, `types` and the fields of `Assumptions` override the
          algorithm's declaration.

        If any check is not the name of a property, the adversary is milder: each run has one shared
        clock and no early timeouts, recovers from its faults, and continues to its end.
        """
        if self.case is not None:
            require_use(UNUSED_RUNS)
        if "limits" in self.defaults:
            bounds.setdefault("limits", self.defaults["limits"])
        # These runs are never performed. They supply the configuration and the way to report.
        prototype = replace(self, defaults={}).runs(
            algorithm,
            devices=(2,),
            seeds=1,
            settings=dict(settings or {}),
            mix=(),
            smaller=smaller,
            judged_apart=judged_apart,
        )
        config = replace(prototype.configs[0], network=build_network(network, devices=0, seed=0))
        try:
            models = build_limited_models(config, **bounds)
        except UnknownAlgorithm:  # With a star import in the file, only loading it can show this.
            raise build_missing_class_error(self.file, config.algorithm) from None
        except MissingVictims as error:
            slip = mistake_in_frame(str(error), sys._getframe(1))
            self.coverage.activity.possible_slips.append(slip)
            raise CouldNotRun(str(error)) from None
        except UsageError as error:
            raise CouldNotRun(str(error)) from None
        return Stress(
            models,
            first=self.first - 1,
            runs=self.seeds or runs,
            plain=replace(prototype, configs=[]),
        )

    def schedules(
        self,
        algorithm: str = "",
        *,
        type: str = "async",  # noqa: A002
        devices: int = 2,
        states: int = 5_000,
        moves: int = 0,
        settings: Mapping[str, Any] | None = None,
        story: Callable[[Stage], object] | None = None,
        story_type: str = "",
        goals: Sequence[Goal] | Mapping[str, Predicate] = (),
        invariants: Sequence[Goal] | Mapping[str, Predicate] = (),
        prunes: Sequence[Goal] = (),
        stages: Sequence[Goal] = (),
        faults: Faults | None = None,
        victims: Sequence[int] = (),
        byzantine: Sequence[int] = (),
        symmetric: Sequence[int] = (),
        bounds: Bounds | None = None,
        depth: int | None = None,
        timeouts: bool = False,
        timers: int | None = None,
        network: Mapping[str, Any] | None = None,
        fifo: bool = False,
        decisions: Iterable[float] = (),
    ) -> Schedules:
        """Return a search through all possible message orders. This is practical for only a few
        devices, or for a few moves after a story.

        Call `satisfy` on the result with the names of properties, and optionally with `rules`. The
        search also checks that no device fails. Check only what must hold under arbitrary delays.

        - `type` and `devices`: one type of network, and one number of devices.
        - `story`: a function that directs a run, as for `runs`. It is told with one seed, and the
          search starts where it ends. Messages that it holds back are then in transit. Its crashes,
          partitions and `lose` rules stay in force, but not those of `set_latency` and `set_loss`.
          If it misses a situation of `Stage.reach`, nothing is searched, and a case with `goals` is
          *not tested*.
        - `story_type`: `"sync"` tells the story in rounds, although the search is asynchronous. No
          delays are drawn in rounds, so all `decisions` then go to the program.
        - `goals`: conditions that some schedule has to reach, not necessarily the same schedule.
          Each is a text as after `--goal`, or a function of the list `devices`. That list leaves
          out devices that are down, so `devices[3]` need not be device 3; in a text, `device[3]`
          goes by index. The report quotes the first line of a function's docstring, or its key in
          a dictionary such as `{"a leader is elected": has_leader}`.
        - `invariants`: conditions that must be true in every state of the search, in the same
          forms.
        - `states`: the search stops after so many, so the verdict is the same on every machine.
          After a story, it also stops after a number of device steps in proportion to `states`.
          Each goal gets a few random runs, and then a search of this size.
        - `moves`: adds random runs with that many moves in total, for programs such as Paxos in
          which a breadth-first search does not get far. With `states=0`, there are only these runs.
        - `faults`: the faults to try, as in `Faults(losses=1)`. Only the `victims` crash or
          restart, if you name any.
        - `bounds`: limits the random choices, as in `Bounds(work=1)`.
        - `timers`: how often the timers and timeouts of each device may expire. This makes the
          search of a program with heartbeats or retries finite. With 0, a device also cannot count
          the rounds in which it receives nothing.
        - `timeouts`, `depth`, `prunes`, `stages`, `symmetric` and `byzantine` work like the options
          of `explore` with these names.
        - `settings` and `fifo` work as they do for `runs`.
        - `network`: a scenario as a dictionary. The search treats its rates as `explore` does, so a
          loss rate allows one loss unless `faults` allows more.
        - `decisions`: the first random numbers of the story's run.

        As with `runs`, a `todo` means *not implemented yet*, and a silent program fails.
        Any other fails only if a violating run is found, or if a complete search does not reach
        a goal. A search cannot tell whether a goal is reached only because devices share memory, so
        check ordinary runs first.

        If the search runs out of states without `moves`, or cannot tell for another reason, up to
        100 random schedules are checked in its place. Ten ordinary runs follow, unless one of the
        schedules has met a prune. They may have more timeouts or faults than the search, so under
        `timers` or a `network`, they check only the properties that are still undecided. After a
        story, they are made only if nothing else could be checked. Runs check `deadlock` in place
        of `can_finish`, and a promised `termination` in place of `livelock`. If all this has
        nothing to check, and neither has the rest of the case, the outcome is *not tested*. So it
        is if none of the schedules reaches a goal.

        A goal does fail if it lies beyond `prunes`. Before it fails under a limit on `timers`, 40
        random runs without that limit may still reach it. A goal needs only some schedule, so with
        `Faults(losses=1)` it does not prove recovery from a loss; let the story lose the message.

        If a text names a device, or an attribute at any depth, that exists in no state of a
        complete search, that counts like an exception in the case, even under a limit on `timers`.
        In an incomplete search, so does an attribute that the device's code never mentions.
        It is a suite error, unless the program lacks something that the reference solution has.
        Two things are excused, because they may just not have come about: a missing item, as in
        `log[5]`, and an attribute of a placeholder, as in `token.holder` while `token` is always
        None. A goal is then simply not reached, and an invariant gets a note.
        """
        from emulators.search.explore.fault_model import Faults
        from emulators.teaching.grading.series import search_arguments
        from emulators.teaching.grading.series.schedules import Schedules

        if self.case is not None:
            require_use(UNUSED_RUNS)
        has_story = story is not None
        first_decisions = tuple(decisions)
        search_arguments.check_story_arguments(
            has_story, story_type, type, first_decisions, byzantine
        )
        # Without a story, this run is never performed, and only supplies the configuration.
        story_runs = replace(self, seeds=None, in_turns=False, defaults={}).runs(
            algorithm,
            types=(story_type or type,),
            devices=(devices,),
            seeds=1,
            network=network,
            decisions=lambda size, seed: first_decisions,
            story=story,
            settings=dict(settings or {}),
            fifo=fifo,
        )
        config = replace(story_runs.configs[0], type=type, seed=1)

        options = {
            "strategy": "auto" if moves else "bfs",
            "states": states,
            "moves": moves,
            "invariants": tuple(search_arguments.name_conditions(invariants, "invariants")),
            "prunes": tuple(prunes),
            "stages": tuple(stages),
            "faults": faults or Faults(),
            "victims": tuple(victims),
            "symmetric": tuple(symmetric),
            "bounds": bounds or Bounds(),
            "depth": depth,
            "timeouts": timeouts,
            "timers": timers,
        }
        named_goals = search_arguments.name_conditions(goals, "goals")
        search_arguments.check_search_options(config, options, named_goals, has_story)
        return Schedules(
            config,
            recording=self._recording_path,
            case=self.case,
            options=options,
            coverage=self.coverage,
            goals=named_goals,
            story=story_runs if has_story else None,
            byzantine=byzantine,
            pages=story_runs.pages and self.evidence,
        )

    @property
    def _recording_path(self) -> Path | None:
        if self.out is None or self.case is None:
            return None
        return self.out / build_recording_name(self.lecture, self.case.name)

    # -- copies that run differently

    def for_case(self, case: CurrentCase) -> Submission:
        """Return the copy of the submission that a case receives, with nothing checked yet."""
        on_run = None if self.on_run is None else partial(self.on_run, case)
        return replace(self, case=case, algorithm=case.algorithm, coverage=Coverage(on_run))

    def with_defaults(self, **options: Any) -> Submission:
        """Return a copy of the submission with defaults for any keyword arguments of `runs`, as in
        `submission.with_defaults(types=("async",), limits=LONG)`.

        An argument of a call replaces its default as a whole. `stress` uses only the default for
        `limits`, and `schedules` uses none.
        """
        require_use(UNUSED_COPY)
        return replace(self, defaults={**self.defaults, **options})

    def with_seeds(self, seeds: int | None) -> Submission:
        """Return a copy of the submission whose runs have this many seeds, even under `--seeds`.

        With None, each call of `runs` gets exactly the `seeds` that it asks for.
        """
        require_use(UNUSED_COPY)
        return replace(self, seeds=seeds, in_turns=False)

    def quietly(self) -> Submission:
        """Return a copy of the submission whose failing runs are not shrunk, recorded or explained.

        This saves time if the case catches the failure instead of reporting it.
        """
        return replace(self, evidence=False)

    def aside(self) -> Submission:
        """Return a copy of the submission whose runs do not appear in the report of the case.

        Use it for runs that only find out what kind of program this is. A rule that is broken in
        them does not count either.
        """
        return replace(self, coverage=Coverage(activity=self.coverage.activity))

    def passes(self, test: Callable[[Submission], object], *, until_failure: bool = False) -> bool:
        """Call `test` with the submission, and return False instead of raising `Failed`.

        `test` is an earlier case, or any other function that checks a submission. Use it so that
        one mistake does not cost points twice. `until_failure` works as it does for `Runs.passes`.
        """
        activity = self.coverage.activity
        probe = replace(self.quietly(), until_failure=until_failure or self.until_failure)
        try:
            with activity.blaming_assertions(may_fail=True):
                test(probe)
        except Failed:
            require_use(UNUSED_ANSWER)
            return False
        finally:
            activity.has_asked_passes = True
        return True

    # -- rules of the lecture's text

    @contextmanager
    def only_a_rule(self, *, because: str | None = None) -> Iterator[None]:
        """Return a context manager for a part of a case that checks nothing but a rule of the text.

        Use it for a story, or for a loop over runs with an `assert`. A failure in the block
        counts like one of the `rules` of `Runs.satisfy`, and the case goes on after the block. An
        exception or an endless loop in a device still fails the case. If the block excuses a broken
        guarantee, give the reason in `because`. It completes the report's sentence "The case keeps
        three quarters of its points, because …".
        """
        with (
            self.coverage.rules.treat_failure_as_rule(because),
            self.coverage.activity.blaming_assertions(),
        ):
            yield

    @property
    def has_broken_a_rule(self) -> bool:
        """Whether a rule has failed in this case so far.

        A rule often exposes a bug that rarely does harm. Once it is broken, a case may therefore
        want more runs before it accepts that the guarantees hold.
        """
        return self.coverage.rules.broken is not None

    # -- asking about the program

    @property
    def file(self) -> Path:
        """The path of the exercise file. Raises `CouldNotRun` if there is none."""
        self.coverage.activity.has_read_program = True
        return super().file

    @property
    def promises(self) -> tuple[str, ...]:
        """The names of the properties that the algorithm of the case promises."""
        return promised(self.lecture, self.algorithm)

    def constant(self, name: str, usual: int) -> int:
        """Return the value of an integer constant of the program, such as a number of retries.

        Returns `usual` if the constant is missing or is not an integer, or if the program cannot be
        loaded.
        """
        value = self._read_constant(name)
        return value if isinstance(value, int) else usual

    def has_constant(self, name: str) -> bool:
        """Return whether the program can be loaded, and has this constant with a value other than
        None.
        """
        return self._read_constant(name) is not None

    def known_settings(self, **settings: Any) -> dict[str, Any]:
        """Return those of the settings for which the program has a constant.

        Use it for constants that students may remove, as in
        `runs(settings=submission.known_settings(PAUSE=0))`.
        """
        return {name: value for name, value in settings.items() if self.has_constant(name)}

    def _read_constant(self, name: str) -> object:
        self.coverage.activity.has_read_program = True
        config = RunConfig(self.lecture, algorithm="", exercises=self.folder, **self.run_options)
        return constant_of(config, name)

    def is_unfinished(self) -> bool:
        """Return whether the class of the case uses an unwritten method of the template."""
        return bool(self._find_stubs()) or has_template_todo(
            self.file, self.name_of(self.algorithm), self.template
        )

    def require_work(self, untouched: int = 0) -> None:
        """End the case as *not implemented yet* if the student has done too little.

        This happens if more than `untouched` of the methods that the student has to write are still
        as in the template. Use it in a case that the template itself would pass.
        """
        stubs = self._find_stubs()
        if len(stubs) > untouched:
            raise NotYetImplemented("; ".join(map(str, stubs)))

    def _find_stubs(self) -> list[Stub]:
        return find_stubs(self.lecture, self.file, self.name_of(self.algorithm), self.rests_on)

    def needs_devices(self, usual: int, few: int) -> bool:
        """Return whether the program has a number of devices built in.

        Such a program addresses a missing device among `few` devices, but not among `usual` ones.
        """
        return self._addresses_missing_device(few) and not self._addresses_missing_device(usual)

    def _addresses_missing_device(self, devices: int) -> bool:
        """Return whether a short run sends to a device that does not exist, or looks one up."""
        probe = replace(self, seeds=1, first=1, defaults={})
        runs = probe.runs(types=("async",), devices=(devices,), max_time=10, max_messages=1_000)
        try:
            run = runs.observe()
        except UsageError:  # The real runs of the case will report it.
            return False
        if any(failure.error_name in ("KeyError", "IndexError") for failure in run.failures):
            return True
        return any(run.trace.of("undeliverable"))

    # -- a provided class that the student has improved in place

    def or_improved(self, given: str, *proof: Judgement, **options: Any) -> Submission:
        """Return a submission in which the provided class `given` stands in for the case's class.

        This is for a student who has improved the provided class itself instead of a copy. It
        applies only if the class of the case is missing, if `given` has been changed, and if
        `runs(**options)` of it satisfy the checks in `proof`. Otherwise the submission is returned
        unchanged.
        """
        try:
            is_missing = bool(self.list_missing_algorithms([self.algorithm]))
            if not is_missing or self.algorithm in dict(self.stand_ins):
                return self
            if not self.has(given) or self.is_as_given(given) or self._has_own_class(options):
                return self
            stand_in = (self.algorithm, self.name_of(given))
            candidate = replace(self, stand_ins=(*self.stand_ins, stand_in))
            if proof:
                candidate.quietly().runs(**options).satisfy(*proof)
        except NotPassed:
            return self
        return candidate

    def _has_own_class(self, options: Mapping[str, Any]) -> bool:
        """Return whether the student has changed the case's class, and it sends or raises."""
        if not self.has(self.algorithm) or self.is_as_given(self.algorithm):
            return False
        try:
            run = self.aside().quietly().with_seeds(1).runs(**options).first_run()
        except NotPassed as error:  # An exception may only mean that these runs do not suit it.
            return error.error_name is not None
        return run.statistics.sent > 0

    @contextmanager
    def trying_improved(self, given: str) -> Iterator[Submission]:
        """Return a context manager that yields `or_improved(given)`, for an optional task.

        A student may have changed the class `given` for another task. So if that class stands in,
        and fails in the block or cannot be tested, the outcome is only *not implemented yet*.
        """
        candidate = self.or_improved(given)
        try:
            with self.coverage.activity.blaming_assertions():
                yield candidate
        except (Failed, CouldNotRun) as failure:
            if candidate is self:
                raise
            raise self._excuse_stand_in(given, failure) from None

    def _excuse_stand_in(self, given: str, failure: NotPassed) -> NotYetImplemented:
        """Return the outcome for a provided class that has failed in place of the case's class."""
        return NotYetImplemented(
            f"{self.file.name} has no class {self.algorithm}; "
            f"with {given} in its place, {failure.happened}"
        )
