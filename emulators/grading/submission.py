"""`Submission`: one student's exercise file for one lecture, as a test case sees it.

`run_matrix` works out which runs a case gets, and `classes.matching` decides which of the student's
classes implements which algorithm.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field, replace
from functools import partial, wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar, cast

from emulators.base.errors import UsageError
from emulators.course.catalog import current_course, default_exercises_folder
from emulators.course.earlier_templates import ORIGINAL
from emulators.course.property_registry import promised
from emulators.course.template_detection import detect_template
from emulators.course.unchanged_classes import find_duplicated_class, is_unchanged_class
from emulators.course.unfinished import UNTOUCHED, has_unfinished_parts, open_parts
from emulators.grading.cases.current_case import CurrentCase
from emulators.grading.classes.matching import match_best_classes, select_student_classes
from emulators.grading.classes.stand_ins import assign_stand_ins
from emulators.grading.execution.graded_run import GradedRun, Judgement
from emulators.grading.execution.run_execution import graded_run
from emulators.grading.failures.recording_names import build_recording_name
from emulators.grading.outcome import CouldNotRun, Evidence, Failed, NotPassed, NotYetImplemented
from emulators.grading.series.coverage import Coverage
from emulators.grading.series.run_limits import Budget, build_limit_options, build_limited_models
from emulators.grading.series.run_matrix import Hostile, combinations, network_for, with_drawn_mixes
from emulators.grading.series.runs import Runs, missing_class, template_of
from emulators.grading.series.stress_runs import Stress
from emulators.grading.stories.stage import Stage
from emulators.grading.stories.story_runner import LONGEST_STORY, StoryRunner
from emulators.inspection.class_source import source_with_dependencies
from emulators.inspection.device_classes import find_algorithms
from emulators.runs.config import exercise_file
from emulators.runs.corner_cases import resolve_mix
from emulators.runs.load_errors import UnknownAlgorithm
from emulators.runs.program import constant_of
from emulators.runs.run import RunConfig, validate_config
from emulators.runs.validation import validate_options
from emulators.scenarios.schedule_options import Bounds
from emulators.simulation.faults.adversary import Adversary

if TYPE_CHECKING:  # few suites need the model checker, which takes a while to import
    from emulators.explore.fault_model import Faults
    from emulators.explore.monitors.conditions import Predicate
    from emulators.grading.series.schedules import Goal, Schedules

BOTH = ("sync", "async")
_BRIEF: dict[str, Any] = {"max_time": 10, "max_messages": 1_000}

_Method = TypeVar("_Method", bound=Callable[..., Any])


def _uses_defaults(method: _Method) -> _Method:
    """Decorate a method so that `Submission.defaults` fills in the keywords that a call omits."""

    @wraps(method)
    def call_with_defaults(submission: Submission, *arguments: Any, **options: Any) -> Any:
        return method(submission, *arguments, **{**submission.defaults, **options})

    return cast("_Method", call_with_defaults)


@dataclass(frozen=True)
class Submission:
    """One student's work for a lecture, as passed to a test case.

    `runs`, `stress` and `schedules` describe what to try, and calling `satisfy` on their result
    does the checking. All three use the algorithm of the case, unless you name another. They raise
    `NotYetImplemented` if the file has no such class, and `CouldNotRun` if it cannot be loaded.
    """

    lecture: int
    folder: Path = field(default_factory=default_exercises_folder)
    """The folder with the student's exercise files, or the file itself."""
    names: tuple[tuple[str, str], ...] = ()
    """The student's own names for published classes, as the user has given them."""
    stand_ins: tuple[tuple[str, str], ...] = ()
    """The classes that were found to stand for published ones."""
    ungraded_classes: tuple[str, ...] = ()
    """The student's remaining classes, if published ones are missing."""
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
    rests_on: str = ""
    """The template of the file, `"ours"` or `"original"`. By default, it is detected."""
    coverage: Coverage = field(default_factory=Coverage, compare=False, repr=False)
    pages: bool = True
    """Whether the evidence has the data of a page that plays its run."""
    on_run: Callable[[CurrentCase, GradedRun], object] | None = field(default=None, compare=False)
    """Is told the runs that a case has judged, but for those of a search."""
    evidence_builder: Callable[[GradedRun, str], Evidence] | None = field(
        default=None, compare=False
    )
    """Makes the evidence of a failed run and its context, in place of `evidence.evidence`."""
    sound_cases: Collection[str] | None = field(default=None, compare=False)
    """The cases that the reference solution passes, where that cannot be tried when it matters."""
    until_failure: bool = False
    """Whether the first run that fails ends a case, because only its points matter."""
    traces: bool = True
    """Whether a failed run is traced with its verdict; else that is left to `Evidence.trace`."""
    run_options: Mapping[str, Any] = field(default_factory=dict, compare=False)
    """Fields of `RunConfig` that replace those of every run, when a case is tested again."""
    defaults: Mapping[str, Any] = field(default_factory=dict, compare=False)
    """The keyword arguments of `runs` that apply if a call omits them."""

    @property
    def is_original(self) -> bool:
        """Whether the file is based on the template of the original course."""
        return self.template_name == ORIGINAL

    @property
    def template_name(self) -> str:
        """What the file is judged as resting on: ``ours`` or ``original``."""
        return self.rests_on or detect_template(self.lecture, self.file)

    def with_class_names(self, names: dict[str, str]) -> Submission:
        """Return the submission with other class names for the published algorithms."""
        return replace(self, names=tuple(names.items()))

    def list_missing_algorithms(self, published: Iterable[str]) -> list[str]:
        """Return the published algorithms for which the file has no finished class."""
        there = self.list_classes()
        return [name for name in published if self._is_missing(name, there)]

    def list_student_classes(self) -> list[str]:
        """Return the device classes that the student has written and given names of their own."""
        named = dict(self.names).values()
        unnamed = [name for name in self.list_classes() if name not in named]
        return select_student_classes(unnamed, self.file, self.template)

    def with_best_fits(
        self, published: Iterable[str], tried: Callable[[str], dict[str, int]]
    ) -> Submission:
        """Find for each missing algorithm the class that does its task best, whatever its name.

        `tried` returns the marks of a class. Among equals, the one whose name fits is taken.
        """
        try:
            classes = self.list_classes()
        except CouldNotRun:
            return self
        missing = [name for name in published if self._is_missing(name, classes)]
        if not missing or self.names:
            return self
        scores = {
            name: tried(name) for name in classes if not has_unfinished_parts(self.file, name)
        }
        matches = match_best_classes(missing, scores, dict(self.stand_ins))
        candidates = (*self.ungraded_classes, *dict(self.stand_ins).values())
        unmatched = [name for name in candidates if name not in matches.values()]
        return self.with_stand_ins(matches, unmatched)

    def with_stand_ins(self, found: Mapping[str, str], others: Sequence[str]) -> Submission:
        """Return the submission with classes that stand for published ones, and those left over."""
        return replace(self, stand_ins=tuple(found.items()), ungraded_classes=tuple(others))

    def or_improved(self, given: str, *proof: Judgement, **options: Any) -> Submission:
        """Return a submission in which the class `given` stands in for a missing class.

        This is for a student who has improved the provided class itself instead of a copy. It
        applies only if that class has been changed, and if the runs with these `options` satisfy
        the checks in `proof`. Otherwise the submission is returned unchanged.
        """
        try:
            there = self.list_classes()
            own = self.name_of(given)
            if not self._is_missing(self.algorithm, there) or self.algorithm in dict(
                self.stand_ins
            ):
                return self
            if own not in there or self.is_as_given(given):
                return self
            other = replace(self, stand_ins=(*self.stand_ins, (self.algorithm, own)))
            if proof:
                replace(other, evidence=False).runs(**options).satisfy(*proof)
        except NotPassed:
            return self
        return other

    @contextmanager
    def trying_improved(self, given: str) -> Iterator[Submission]:
        """Return a context manager that yields `or_improved(given)`, for an optional task.

        A student may have changed the class `given` for another task. So if that class stands in,
        and fails in the block or cannot be tested, the outcome is only *not implemented yet*.
        """
        candidate = self.or_improved(given)
        try:
            yield candidate
        except (Failed, CouldNotRun) as failure:
            if candidate is self:
                raise
            raise NotYetImplemented(
                f"{self.file.name} has no class {self.algorithm}; "
                f"with {given} in its place, {failure.happened}"
            ) from None

    def constant(self, name: str, usual: int) -> int:
        """Return an integer constant of the program, or `usual` if the program has no such
        constant.
        """
        value = self._constant(name)
        return value if isinstance(value, int) else usual

    def has_constant(self, name: str) -> bool:
        """Return whether the program can be loaded, and has this constant with a value other than
        None.
        """
        return self._constant(name) is not None

    def known_settings(self, **settings: Any) -> dict[str, Any]:
        """Return those of the settings for which the program has a constant.

        Use it for constants that students may remove, as in
        `runs(settings=submission.known_settings(PAUSE=0))`.
        """
        return {name: value for name, value in settings.items() if self.has_constant(name)}

    def _constant(self, name: str) -> object:
        config = RunConfig(self.lecture, "", exercises=self.folder, **self.run_options)
        return constant_of(config, name)

    @property
    def promises(self) -> tuple[str, ...]:
        """The names of the properties that the algorithm of the case promises."""
        return promised(self.lecture, self.algorithm)

    def aside(self) -> Submission:
        """Return a copy of the submission for exploratory runs, which reports do not count."""
        return replace(self, coverage=Coverage())

    def with_defaults(self, **options: Any) -> Submission:
        """Return a copy of the submission with defaults for any keyword arguments of `runs`, as in
        `submission.with_defaults(types=("async",), limits=LONG)`.

        An argument of a call replaces its default as a whole. `stress` uses only the default for
        `limits`, and `schedules` uses none.
        """
        return replace(self, defaults={**self.defaults, **options})

    def with_seeds(self, seeds: int | None) -> Submission:
        """Return a copy of the submission whose runs have this many seeds, even under `--seeds`.

        With None, each call of `runs` gets exactly the `seeds` that it asks for.
        """
        return replace(self, seeds=seeds, in_turns=False)

    def quietly(self) -> Submission:
        """Return a copy of the submission whose failing runs are not shrunk, recorded or explained.

        This saves time if the case catches the failure instead of reporting it.
        """
        return replace(self, evidence=False)

    def passes(self, test: Callable[[Submission], object], *, until_failure: bool = False) -> bool:
        """Call `test` with the submission, and return False instead of raising `Failed`.

        `test` is an earlier case, or any other function that checks a submission. Use it so that
        one mistake does not cost points twice. `until_failure` works as it does for `Runs.passes`.
        """
        probe = replace(self.quietly(), until_failure=until_failure or self.until_failure)
        try:
            test(probe)
        except Failed:
            return False
        return True

    def only_a_rule(self) -> AbstractContextManager[None]:
        """Return a context manager for a part of a case that checks nothing but a rule of the text.

        Use it for a story, or for a check that raises `Failed` itself. A failure in the block
        counts like one of the `rules` of `Runs.satisfy`, and the case goes on after the block. An
        exception or an endless loop in a device still fails the case.
        """
        return self.coverage.rules.in_block()

    @property
    def has_broken_a_rule(self) -> bool:
        """Whether a rule has failed in this case so far.

        A rule often exposes a bug that rarely does harm. Once it is broken, a case may therefore
        want more runs before it accepts that the guarantees hold.
        """
        return self.coverage.rules.broken is not None

    def needs_devices(self, usual: int, few: int) -> bool:
        """Return whether the class names a device that is among `usual` but not among `few`."""

        def breaks(size: int) -> bool:
            plain = replace(self, seeds=1, first=1, defaults={})
            (config,) = plain.runs(types=("async",), devices=(size,), **_BRIEF).configs
            try:
                run = graded_run(config)
            except UsageError:  # the case says so
                return False
            lacks = any(one.problem.startswith(("KeyError", "IndexError")) for one in run.failures)
            return lacks or any(run.trace.of("undeliverable"))

        return breaks(few) and not breaks(usual)

    @property
    def stand_in_note(self) -> str:
        """Text that says which classes of the student were graded as which algorithm."""
        taken = [f"{own} is graded as {name}" for name, own in self.stand_ins]
        left = (
            [f"not graded: {', '.join(self.ungraded_classes)}"]
            if self.ungraded_classes and not self.names
            else []
        )
        return "; ".join(taken + left)

    def _is_missing(self, name: str, classes: list[str]) -> bool:
        if name in dict(self.names):
            return False
        return name not in classes or has_unfinished_parts(self.file, name)

    def for_case(self, case: CurrentCase) -> Submission:
        """Return a copy of the submission for one case."""
        coverage = Coverage(self.on_run and partial(self.on_run, case))
        return replace(self, case=case, algorithm=case.algorithm, coverage=coverage)

    @_uses_defaults
    def runs(
        self,
        algorithm: str = "",
        *,
        types: Sequence[str] = BOTH,
        devices: Iterable[int] = (2, 3, 5),
        seeds: int = 10,
        limits: Budget | None = None,
        network: Hostile | None = None,
        decisions: Callable[[int, int], Iterable[float]] | None = None,
        judged_apart: str = "",
        adversary: Callable[[], Adversary] | None = None,
        story: Callable[[Stage], object] | None = None,
        mix: Sequence[str] | None = None,
        smaller: Sequence[Mapping[str, Any]] = (),
        **options: Any,
    ) -> Runs:
        """Return `Runs` for every combination of network type, number of devices, and seed from 1
        to `seeds`.

        - `limits`: where each run is stopped, as in `Limits(time=100, messages=20_000)`, or a
          function of the number of devices that returns such limits. `max_rounds`, `max_time` and
          `max_messages` replace one limit each.
        - `network`: a scenario as a dictionary, or a function of the number of devices and the seed
          that returns one. For a named scenario, use `Network.load(name).plain()`.
        - `decisions`: a function of the number of devices and the seed that returns the first
          random numbers of the run, for example to choose what the devices propose.
        - `judged_apart`: the name of a function in the exercise file whose failure does not count,
          because a property checks the same thing more precisely.
        - `adversary`: a subclass of `Adversary`. Each run gets a new instance.
        - `story`: a function that directs each run through a `Stage`. A run cannot have both a
          story and an adversary.
        - `mix`: the corner cases of all runs, as in `("equal_values",)`, or `()` for none. By
          default, each run except the first draws its own mix, unless you pass `story` or
          `decisions`.
        - `smaller`: smaller runs to show instead of a long failing one, as in
          `[{"devices": (6,), "settings": {"RECORDS": 1}}]`. Each item replaces some of these
          arguments, and adds to `settings`. These runs have no mix, and are tried only after a run
          with more than 40 messages has failed. One of them is shown if it fails the same check.
          They never change the points, but every correct program has to pass them.
        - `options`: other fields of `RunConfig`, such as `settings`, `fifo`, `latency`, `load` and
          `max_rounds`.
        """
        name = self.name_of(algorithm or self.algorithm)
        template = self.template_name
        sizes = sorted(devices)
        asked: dict[str, Any] = {"types": types, "devices": sizes, "seeds": seeds}
        asked |= {
            "limits": limits,
            "network": network,
            "decisions": decisions,
            "adversary": adversary,
            "story": story,
        }
        makers = [partial(self._smaller, algorithm, asked | options, form) for form in smaller]
        if story is not None:
            if adversary is not None:
                raise ValueError("a run has a story or an adversary, not both")
            adversary = partial(StoryRunner, story, Stage)
            # Unless the case says how long a run may take, the story has all the time it can use.
            limit_names = options.keys() | build_limit_options(limits, max(sizes, default=0)).keys()
            if limit_names.isdisjoint({"max_rounds", "max_time"}):
                options = {"max_time": LONGEST_STORY, **options}
        seed_range = range(self.first, self.first + (self.seeds or seeds))
        configs = [
            RunConfig(
                self.lecture,
                name,
                kind,
                size,
                seed,
                self.folder,
                network=network_for(network, size, seed),
                decisions=tuple(decisions(size, seed)) if decisions else (),
                stands_for=self._stands_for(algorithm),
                template=template,
                **{**build_limit_options(limits, size), **options, **self.run_options},
            )
            for size, seed, kind in combinations(sizes, seed_range, types, self.in_turns)
        ]
        if not configs:
            raise ValueError("there is no run: devices, seeds or types is empty")
        for config in {(config.type, config.devices): config for config in configs}.values():
            validate_options(config)
        self._check(configs[0])
        if mix:
            configs = [resolve_mix(replace(config, mix=tuple(mix))) for config in configs]
        elif mix is None and story is None and decisions is None:
            configs = with_drawn_mixes(configs, self.case.name if self.case else "")
        runs = Runs(configs, self._recording(), self.case, self.evidence, judged_apart)
        attacker = None if adversary is None else lambda config: adversary()
        runs = replace(runs, pages=self.pages, evidence_builder=self.evidence_builder)
        runs = replace(runs, until_failure=self.until_failure, smaller=makers)
        return replace(runs, coverage=self.coverage, adversary=attacker)

    def _smaller(self, algorithm: str, asked: Mapping[str, Any], form: Mapping[str, Any]) -> Runs:
        """Return the runs that were `asked` for in a smaller `form`, the same on any seeds."""
        settings = {**asked.get("settings", {}), **form.get("settings", {})}
        usual = replace(self, seeds=None, first=1, in_turns=False)
        return usual.runs(algorithm, **{**asked, "mix": (), **form, "settings": settings})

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
        """Return runs against the adversary of the `stress` command. The runs are the same each
        time.

        The adversary injects the faults listed in the algorithm's `survives`, within the bounds in
        its `assumes`. To override the declaration, pass `faults`, `victims`, `devices`, `types` or
        any field of `Assumptions`. `settings`, `network`, `smaller`, `judged_apart` and `limits`
        work as they do for `runs`, with two exceptions: `network` cannot be a function, and the
        limit on time applies only to asynchronous runs, and that on rounds only to the others.

        Call `satisfy` on the result, as you would on `Runs`. A failing run is shrunk. If any check
        is not the name of a property, each run has one shared clock and no early timeouts, recovers
        from its faults, and continues to its end.
        """
        settings = dict(settings or {})
        if "limits" in self.defaults:
            bounds.setdefault("limits", self.defaults["limits"])
        plain = replace(self, defaults={}).runs(
            algorithm,
            devices=(2,),
            seeds=1,
            settings=settings,
            mix=(),
            smaller=smaller,
            judged_apart=judged_apart,
        )
        config = replace(plain.configs[0], network=network_for(network, 0, 0))
        try:
            models = build_limited_models(config, **bounds)
        except UnknownAlgorithm:  # a star import could have brought it
            raise missing_class(self.file, config.algorithm) from None
        except UsageError as error:
            raise CouldNotRun(str(error)) from None
        return Stress(models, self.first - 1, self.seeds or runs, replace(plain, configs=[]))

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
        **asked: Any,
    ) -> Schedules:
        """Return a search through all possible message orders. This is practical for only a few
        devices, or for a few steps after a story.

        Call `satisfy` on the result with the names of properties. The search also checks that no
        device fails. Check only what must hold under arbitrary delays.

        - `type` and `devices`: one type of network, and one number of devices.
        - `story`: a function that directs a run, as for `runs`. It is told with one seed, and the
          search starts where it ends. Messages that it holds back are then in transit. Its crashes,
          partitions and `lose` rules stay in force, but not those of `set_latency` and `set_loss`.
          If it misses a situation of `Stage.reach`, nothing is searched.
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

        A submission fails only if a violating run is found, or if a complete search does not reach
        a goal. If the search runs out of states or is inconclusive, the case passes with a note
        that says so. A goal is also left open if a device reads the clock, sleeps in a round, or
        makes a random draw with outcomes that were not tried. Nor can a search tell whether a goal
        is reached only because devices share memory. You should therefore check ordinary runs
        first.

        A goal does fail if it lies beyond `prunes`. Before it fails under a limit on `timers`, 40
        random runs without that limit may still reach it. A goal needs only some schedule, so with
        `Faults(losses=1)` it does not prove recovery from a loss; let the story lose the message.

        If a text names an attribute or a device that exists in no state of a complete search, that
        counts like an exception in the case: it is a suite error, unless the program lacks
        something that the reference solution has. Any other invariant that could never be
        evaluated gets a note.

        An unknown keyword is a suite error. Those that earlier releases passed on to the search,
        such as `seconds`, still work.
        """
        from emulators.explore.fault_model import Faults
        from emulators.grading.series.schedules import (
            Schedules,
            check_search_options,
            named_conditions,
        )

        decisions = tuple(decisions)
        if story is None and decisions:
            raise ValueError("schedules takes decisions only together with a story")
        if story_type and (story is None or story_type not in ("sync", type)):
            raise ValueError('schedules takes story_type="sync" only, and only with a story')
        if story is not None and byzantine:
            raise ValueError("with a story, name the Byzantine devices in its network")
        runs = replace(self, seeds=None, in_turns=False, defaults={}).runs(
            algorithm,
            types=(story_type or type,),
            devices=(devices,),
            seeds=1,
            network=network,
            decisions=lambda size, seed: decisions,
            story=story,
            settings=dict(settings or {}),
            fifo=fifo,
        )
        config = replace(runs.configs[0], type=type, seed=1)
        options = {
            **asked,
            "strategy": "auto" if moves else "bfs",
            "states": states,
            "moves": moves,
            "invariants": tuple(named_conditions(invariants, "invariants")),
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
        options.pop("progress", None)  # Earlier releases accepted it, but nobody watches a grader.
        goal_list = named_conditions(goals, "goals")
        check_search_options(config, options, goal_list, has_story=story is not None)
        return Schedules(
            config,
            self._recording(),
            self.case,
            options,
            self.coverage,
            goals=goal_list,
            story=None if story is None else runs,
            byzantine=byzantine,
        )

    def _stands_for(self, algorithm: str) -> str:
        """Return the published name of a class that the student has called differently."""
        published = algorithm or self.algorithm
        return "" if self.name_of(published) == published else published

    def has(self, algorithm: str) -> bool:
        """Return whether the exercise file has a class for an algorithm."""
        return self.name_of(algorithm) in self.list_classes()

    def is_as_given(self, algorithm: str) -> bool:
        """Return whether the class for an algorithm is unchanged from the template."""
        return is_unchanged_class(self.file, self.name_of(algorithm), self.template)

    def is_user_defined_solution(self) -> bool:
        """Return whether the author of a lecture checks its solution, and so its template."""
        course = current_course()
        solution = course.solution_path(self.lecture).resolve()
        is_solution = self.folder.resolve() in (solution, solution.parent)
        return is_solution and course.is_user_defined(self.lecture)

    def is_unfinished(self) -> bool:
        """Return whether the class of the case has a method that is empty or calls `todo`."""
        name = self.name_of(self.algorithm)
        return has_unfinished_parts(self.file, name) or bool(
            open_parts(self.file, name, self.template)
        )

    def require_work(self, untouched: int = 0) -> None:
        """End the case as *not implemented yet* if more than `untouched` of the methods that the
        student has to write are unchanged from the template.
        """
        parts = open_parts(self.file, self.name_of(self.algorithm))
        if sum(UNTOUCHED in part for part in parts) > untouched:
            raise NotYetImplemented("; ".join(parts))

    def name_of(self, algorithm: str) -> str:
        """Return the student's name for a published class."""
        return {**dict(self.stand_ins), **dict(self.names)}.get(algorithm, algorithm)

    def list_classes(self) -> list[str]:
        """Return the device classes in the exercise file. Raises `CouldNotRun`."""
        try:
            return find_algorithms(self.file)
        except SyntaxError as error:
            raise CouldNotRun(f"{self.file.name}, line {error.lineno}: {error.msg}") from None
        except OSError as error:
            raise CouldNotRun(f"{self.file.name} cannot be read: {error.strerror}") from None

    @property
    def file(self) -> Path:
        """The path of the exercise file. Raises `CouldNotRun` if there is none."""
        try:
            return exercise_file(RunConfig(self.lecture, "", exercises=self.folder))
        except UsageError as error:
            raise CouldNotRun(str(error)) from None

    @property
    def template(self) -> Path:
        """The path of the exercise file as the course has it."""
        return template_of(self.lecture, self.file)

    def _check(self, config: RunConfig) -> None:
        name = config.algorithm
        known = self.list_classes()
        try:
            validate_config(config)
        except UsageError as error:
            if name in known:
                raise CouldNotRun(str(error)) from None
            raise missing_class(self.file, name, self.ungraded_classes) from None
        if base := find_duplicated_class(self.file, name, self.template):
            raise NotYetImplemented(f"{name} adds nothing to {base}, which is given")

    def _recording(self) -> Path | None:
        if self.out is None or self.case is None:
            return None
        return self.out / build_recording_name(self.lecture, self.case.name)

    # -- only for suites of earlier releases: no verdict should rest on source text

    @property
    def text(self) -> str:
        """The text of the exercise file."""
        return self.file.read_text(encoding="utf-8", errors="replace")

    def source(self, algorithm: str = "", only_bases: bool = False) -> str:
        """Return the text of the judged class, or of another, with all that it uses or extends."""
        return source_with_dependencies(
            self.file, self.name_of(algorithm or self.algorithm), only_bases
        )

    def with_own_names(self, cases: Iterable[CurrentCase]) -> Submission:
        """Return the submission with the only class that is left in the place of the first task."""
        try:
            return assign_stand_ins(self, list(cases), lambda name, kind: 0)
        except CouldNotRun:
            return self

    @contextmanager
    def or_built_into(self, given: str, words: str) -> Iterator[Submission]:
        """Yield the submission with `given` in place of a missing class, if it has such `words`."""
        has_words = re.search(words, self.source(given), re.IGNORECASE)
        other = self.or_improved(given) if has_words else self
        try:
            yield other
        except Failed as failed:
            if other is self:
                raise
            raise NotYetImplemented(
                f"{self.file.name} has no class {self.algorithm}; "
                f"with {given} in its place, {failed.happened}"
            ) from None
