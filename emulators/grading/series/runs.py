"""Runs of a submission with many seeds, and the checks that a case makes on them."""

from __future__ import annotations

import gc
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import chain, groupby
from pathlib import Path
from typing import NamedTuple

from emulators.base.cannot_tell import CannotTell
from emulators.base.errors import Failure, UsageError
from emulators.base.source_locations import SourceLocation, display_path
from emulators.course.catalog import current_course
from emulators.course.provided_templates import provided_template_path
from emulators.course.unfinished import UNTOUCHED, format_with_location, unfinished_parts_with_lines
from emulators.grading.cases.current_case import CurrentCase
from emulators.grading.classes.reached_code import trace_called_functions
from emulators.grading.execution.graded_run import FAILS, Answer, GradedRun, Judgement
from emulators.grading.execution.resource_limits import REASONABLE_EFFORT, too_slow
from emulators.grading.execution.run_execution import Repair, graded_run
from emulators.grading.failures.closeness import (
    FurtherRuns,
    TriedRun,
    describe_closeness,
    fails_only_with_scenario,
    fails_reliably,
    setup_of,
)
from emulators.grading.failures.evidence import build_evidence, describe_run, tracing
from emulators.grading.failures.failure_order import (
    kind_of_run,
    order_in_run,
    with_wrong_address_first,
)
from emulators.grading.failures.run_hints import hint_for
from emulators.grading.failures.short_runs import Shrink, prospect, shortened
from emulators.grading.outcome import (
    CouldNotRun,
    Evidence,
    Failed,
    FailureKind,
    NothingToCheck,
    NotPassed,
    NotYetImplemented,
)
from emulators.grading.series.coverage import Coverage
from emulators.grading.series.long_runs import CUT_SHORT, LongRuns
from emulators.grading.series.rules import list_violation_names
from emulators.grading.series.run_limits import Budget, build_limit_options
from emulators.grading.stories.situations import Situations
from emulators.grading.stories.story_runner import StoryRunner
from emulators.properties.mistakes import PropertyMistake
from emulators.properties.violation import Violation
from emulators.runs.config import exercise_file
from emulators.runs.load_errors import UnknownAlgorithm
from emulators.runs.many_runs import collect_garbage_between_runs
from emulators.runs.run import RunConfig
from emulators.simulation.faults.adversary import Adversary
from emulators.simulation.suite_time import program_time

NO_FAILURE, _SOME_MESSAGES = "The run ends without a failure.", "The devices send messages."
GENERAL_EXPECTATIONS = (NO_FAILURE, _SOME_MESSAGES, REASONABLE_EFFORT)
"""What is expected whatever the case is about; its hint does not explain these."""
_FIRST_FAILURE = "the first run that fails"
_DEADLOCK = "all devices wait forever"
_FLOOD = 10_000
"""So many messages of a run that was stopped for their number: more such runs show no more."""
_OF_FAILED = 5_000
"""Work of runs that have failed, after which no shorter one is looked for among the rest."""


@dataclass
class Runs:
    """The runs that `Submission.runs` returns, smallest first.

    Nothing runs until you call `satisfy` or iterate. Iterating yields each finished `GradedRun`, so
    that you can compare several runs. The iteration raises `Failed` for a run in which a device
    fails.

    `first + second` joins two series into one, so that a check needs something to judge in only one
    of them. Neither may have a story or an adversary.
    """

    configs: list[RunConfig]
    """The configuration of each run."""
    recording: Path | None = None
    """The file for the shortest run that fails."""
    case: CurrentCase | None = None
    shown: bool = True
    """Whether that run is shown as evidence."""
    judged_apart: str = ""
    """A function whose failure does not count, because a check says more precisely what is wrong.
    """
    always: tuple[Judgement, ...] = ()
    """Checks that apply to every run, after the others."""
    repair: Repair | None = None
    """Runs with a repair have no recording, because no command could replay them."""
    coverage: Coverage = field(default_factory=Coverage)
    adversary: Callable[[RunConfig], Adversary] | None = None
    """Creates the adversary of a run."""
    pages: bool = True
    """Whether the evidence can be played as an HTML replay."""
    evidence_builder: Callable[[GradedRun, str], Evidence] | None = None
    until_failure: bool = False
    smaller: Sequence[Callable[[], Runs]] = ()
    """Functions that return runs which may be shown instead of a long one."""
    may_be_silent: bool = False
    """Whether the case passes even if no run sends a message, because a search follows."""

    def __len__(self) -> int:
        return len(self.configs)

    def __add__(self, other: Runs) -> Runs:
        if self.adversary is not None or other.adversary is not None:
            raise ValueError("runs with a story or an adversary cannot be joined")
        return replace(self, configs=self.configs + other.configs)

    def with_limits(self, limits: Budget) -> Runs:
        """Return the same runs with other limits. Those that `limits` omits stay as they are."""
        configs = [
            replace(config, **build_limit_options(limits, config.devices))
            for config in self.configs
        ]
        return replace(self, configs=configs)

    def with_checks(self, *judgements: Judgement) -> Runs:
        """Return the same runs with checks that apply to each of them, after all other checks.

        Such a check may also just collect the runs, or clean up after them.
        """
        return replace(self, always=(*self.always, *judgements))

    def satisfy(
        self,
        *judgements: Judgement,
        each: bool = False,
        rules: Sequence[Judgement] = (),
        fallback: Sequence[Judgement] = (),
    ) -> None:
        """Perform the runs, and raise `Failed` if one of them fails a check. Each check is a
        `Judgement`.

        A run always fails if a device raises an exception, loops endlessly, or enters an occupied
        critical section. The case also fails if no run sends a message, unless it tests provided
        code. A run whose devices never terminate, or are all waiting, is accepted unless you check
        `"termination"`. The outcome is *not implemented yet* instead if a failing run has called
        `todo`, raised `NotImplementedError`, or called a method that the student has to write and
        has left empty.

        After a failure, the remaining runs with the same number of devices are still performed,
        unless they are long. The shortest failing run is reported, with its explanation and the
        command that replays it. A run with an exception is preferred, and one that merely does not
        end comes last. A few runs of other sizes show whether the size matters.
        A long run is shrunk first, which works best if the run violates a promised property.

        If no check has anything to check in any run, the outcome is *not tested*. With
        `each=True`, that is the outcome even if just one of the checks never has anything to check.

        `rules` are checks of how the lecture's text does something, which a correct variant of the
        algorithm might break. If one of them fails, the runs are repeated without them, and the
        case goes on. If nothing else fails, it keeps three quarters of its points. The other
        checks of the case must therefore be enough to fail a program that skips the algorithm.
        `fallback` lists weaker checks that replace the rules once the case has seen a broken one,
        such as the invariant that a rule protects. They count as guarantees.
        """
        satisfy = partial(self._satisfy, each=each)
        self.coverage.rules.check(satisfy, judgements, rules, self.configs[0], fallback)

    def passes(
        self, *judgements: Judgement, each: bool = False, until_failure: bool = False
    ) -> bool:
        """Check the runs as `satisfy` does, but return False instead of raising `Failed`.

        No run is shrunk or recorded. With `until_failure`, the first run that fails is the last.
        """
        probe = replace(self, shown=False, until_failure=until_failure or self.until_failure)
        try:
            probe.satisfy(*judgements, each=each)
        except Failed:
            return False
        return True

    def first_run(self) -> GradedRun:
        """Perform only the first run, and return it. Raises `Failed` if a device fails in it."""
        return next(iter(self))

    def pilot(self) -> GradedRun | None:
        """Perform the first run to see how the program behaves, before you choose further runs.

        Returns None if a device fails in it. Leave it to the further runs to report that.
        """
        try:
            return replace(self, shown=False).first_run()
        except Failed:
            return None

    def floods(self, check: Callable[[GradedRun], Answer] | None = None) -> bool:
        """Return whether the `pilot` run shows a program for which full-length runs are too costly.

        By default, that is so if the run does not end by itself. If correct programs need not end,
        pass a `check` that only a flood fails. A run in which a device fails is not a flood.
        """
        run = self.pilot()
        if run is None:
            return False
        if check is None:
            return run.ended != "done"
        return bool(check(run))

    def observe(self, *judgements: Judgement) -> GradedRun:
        """Perform the first run outside the case, and return it whatever goes wrong in it.

        Look at `run.failures` for failed devices, and at `run.violations` for failed checks. The
        report does not count the run. Raises `UsageError` if the file cannot be loaded.
        """
        config = self.configs[0]
        adversary = None if self.adversary is None else self.adversary(config)
        checks = (*judgements, *self.always)
        return graded_run(config, checks, repair=self.repair, adversary=adversary)

    def satisfy_only(self, judgement: Judgement, context: str = _FIRST_FAILURE) -> None:
        """`observe` the first run, and raise `Failed` only if it fails this one check.

        Use it to expose a shortcut in a run that even a correct program need not survive, so that
        exceptions in the devices must not count. `context` tells the student what is special about
        the run.
        """
        run = self.observe(judgement)
        names = list_violation_names(judgement, run.config)
        for violation in run.violations:
            if violation.property in names:
                raise self.blame(run, context, violation)

    def _satisfy(self, judgements: Sequence[Judgement], each: bool) -> None:
        for config in self.configs[:1]:  # an unknown name is the suite's mistake
            config.chosen_properties(name for name in judgements if isinstance(name, str))
        by_size = groupby(self.configs, key=lambda config: config.devices)
        situations = Situations()
        further = ([config] for config in situations.further_runs(self.configs))
        is_given = self.case is not None and self.case.given
        silent = self.case is not None and not is_given and not self.may_be_silent
        # Given code may be stuck by design in some runs: what its case has judged before counts.
        judged = self.coverage.judged & {*map(_name_of, judgements)} if is_given else set()
        unjudged: dict[str, str] = {}
        long_runs = LongRuns(len(self))
        tried: list[TriedRun] = []
        for configs in chain((list(same_size) for _, same_size in by_size), further):
            shortest = None
            for run in self._done(configs, judgements, long_runs):
                tried.append(TriedRun.of(run, self._has_scenario))
                situations.add(run.reached)
                judged.update(run.judged)
                unjudged |= run.unjudged
                silent = silent and not run.statistics.sent
                if run.violations:
                    shortest = run if shortest is None else min(shortest, run, key=self._rank)
                    if self.until_failure:
                        break
            if shortest is not None:
                is_silent = silent and shortest.violations[0].property not in (FAILS, "effort")
                why = _silence(shortest) if is_silent else None
                raise self._blame_among(tried, shortest, judgements, why)
        if silent:
            run.violations.append(_silence(run))
            if missing := _missing(run, [], self.case, self.repair):
                raise _not_yet(missing)
            has_failure = run.violations[0].property == FAILS
            context = "no run sends a message" if has_failure else "nor in any other run"
            raise self.blame(run, context, share=(len(self), len(self)))
        idle = [reason for name, reason in unjudged.items() if name not in judged]
        if idle and (each or not judged):
            raise NothingToCheck(idle[0])
        self._passed_earlier(judgements).extend(tried)

    def _rank(self, run: GradedRun) -> tuple[FailureKind, int]:
        """Return a key by which to choose the failing run that is blamed: the lower, the better.

        The kind counts even if no run is shown, because a case may award points by what has failed.
        """
        return kind_of_run(run), prospect(run) if self.shown else run.length

    @property
    def _has_scenario(self) -> bool:
        return self.adversary is not None or self.configs[0].network is not None

    @property
    def _needs_evidence(self) -> bool:
        """Whether a failure is reported with its run. After a broken rule, that run is shown."""
        return self.shown and self.coverage.rules.broken is None

    def _passed_earlier(self, judgements: Sequence[Judgement]) -> list[TriedRun]:
        """Return the list of the case's passed runs that can be compared with these."""
        setups = [setup_of(config) for config in self.configs[:1]]
        return self.coverage.runs_with((setups, tuple(judgements)))

    def _blame_among(
        self,
        tried: list[TriedRun],
        run: GradedRun,
        judgements: Sequence[Judgement],
        violation: Violation | None,
    ) -> Failed:
        """Return the failure of a run, which says in which runs the program fails and passes."""
        if not run.story:  # each story checks something else
            tried = self._passed_earlier(judgements) + tried
            if self._needs_evidence:
                tried += self._further_runs(tried, run, judgements)
        shown, how = (run, "") if violation else self._shortened(run)
        if shown.config.devices != run.config.devices:
            tried.append(TriedRun.of(shown, self._has_scenario))
        share = sum(other.has_failed for other in tried), len(tried)
        context = describe_closeness(tried) + how
        failure = self.blame(shown, context, violation, shortens=False, share=share)
        # A case's hint is about what is special in that case. Here, that is known to be the reason.
        is_due_to_scenario = self.adversary is None and fails_only_with_scenario(tried)
        if self.case and is_due_to_scenario and failure.failure_kind is not FailureKind.ERROR:
            failure.hint = failure.hint or self.case.hint
        return failure

    def _further_runs(
        self, tried: Sequence[TriedRun], failed: GradedRun, judgements: Sequence[Judgement]
    ) -> list[TriedRun]:
        """Find out whether a failure depends on the network, or on the number of devices."""
        checks = (*judgements, *self.always)
        further = FurtherRuns(failed, partial(self.run_with_adversary, judgements=checks))
        size = failed.config.devices
        alike = [config for config in self.configs if config.type == failed.config.type]
        same_size = [config for config in alike if config.devices == size]
        if not same_size:
            return []
        runs = []
        if self._has_scenario and self.adversary is None:
            runs += further.without_scenario(replace(same_size[0], network=None))
        if fails_reliably(tried):
            # Checks that a case applies to several sizes are not written for a certain one.
            has_sizes = len({config.devices for config in self.configs}) > 1
            is_resizable = has_sizes and not (self._has_scenario or same_size[0].decisions)
            untried = [config for config in alike if config.devices > size]
            resizable = same_size[0] if is_resizable else None
            runs += further.with_other_sizes(untried, self._has_scenario, resizable)
        return runs

    def __iter__(self) -> Iterator[GradedRun]:
        """Do the runs one after another, and raise `Failed` for one that fails."""
        for run in self._done(self.configs, ()):
            if run.violations:
                raise self.blame(run)
            yield run

    def blame(
        self,
        run: GradedRun,
        context: str = _FIRST_FAILURE,
        violation: Violation | None = None,
        shortens: bool = True,
        share: tuple[int, int] | None = None,
        shrink: Shrink | None = None,
    ) -> Failed:
        """Return a `Failed` with one of the runs as its evidence.

        Write `raise runs.blame(run, violation=run.wrong("..."))`. Prefer this to a bare `Failed`,
        which has no run to explain. `context` says how the run was chosen.

        If you do not pass a `violation`, the run's own violation is reported, and the run is shrunk
        unless `shortens` is false. `share` is a pair: the number of failed runs, and the total
        number of runs. `shrink` replaces the default shrinking procedure.
        """
        if violation is not None:
            run.violations.insert(0, violation)
        elif shortens:
            run, how = self._shortened(run, shrink)
            context += how
        guilty = run.violations[0] = with_wrong_address_first(run)
        warned = [
            f"the run also warned: {warning.problem} ({warning.place}): {warning.hint}"
            if warning.place
            else f"the run also warned: {warning.problem}: {warning.hint}"
            for warning in run.warnings[:1]
        ]
        shown = None
        if self._needs_evidence:
            usually = partial(build_evidence, recording=self.recording, page=self.pages)
            plain = Evidence(f"{describe_run(run.config)}; {context}")
            shown = plain if self.repair else (self.evidence_builder or usually)(run, context)
            shown = replace(shown, share=share, trace=tracing(run, self.repair))
        elif self.shown:  # The report has one line on this run, which needs its devices' names.
            shown = Evidence(describe_run(run.config), trace=tracing(run, self.repair))
        errors = (event[3] for event in guilty.events if event[0] == "fail")
        error = next(errors, None) if guilty.property == FAILS else None
        failure = Failed(
            guilty.reason,
            guilty.sentence,
            "; ".join(filter(None, [hint_for(run), *warned])),
            shown,
            gist=_gist_of(error) if error else "",
            place=error.place if error else None,
            check=guilty.property,
        )
        failure.failure_kind = kind_of_run(run)
        return failure

    def _shortened(self, run: GradedRun, shrink: Shrink | None = None) -> tuple[GradedRun, str]:
        if self._needs_evidence and not self.repair:
            return shortened(run, self, shrink)
        return run, ""

    # -- one run

    def run_without_adversary(
        self, config: RunConfig, judgements: Sequence[Judgement]
    ) -> GradedRun:
        """Do one run that needs no adversary, and return it with its violations."""
        return _run(config, judgements, self.case, self.judged_apart, self.repair)

    def iter_smaller_runs(
        self, judgements: Sequence[Judgement]
    ) -> Iterator[tuple[GradedRun, Runs]]:
        """Do those smaller runs that the program allows; return each with the runs of its kind."""
        for make in self.smaller:
            with suppress(NotPassed, CannotTell):
                made = make()
                runs = replace(self, configs=made.configs, adversary=made.adversary)
                for config in runs.configs:
                    yield runs.run_with_adversary(config, judgements), runs

    def _done(
        self,
        configs: Sequence[RunConfig],
        judgements: Sequence[Judgement],
        long_runs: LongRuns | None = None,
    ) -> Iterator[GradedRun]:
        """Do some runs, as long as more of them may show more; `long_runs` cuts them short."""
        began = program_time()
        floods = of_failed = 0
        asked = (*judgements, *self.always)
        for number, config in enumerate(configs, start=1):
            short = self._cut_short(config, asked, long_runs)
            run = short or self.run_with_adversary(config, asked)
            if long_runs is not None and (short is None or not run.stopped_by):
                long_runs.note(config, run.stopped_by, run.statistics.sent, run.statistics.time)
            self.coverage.add(run)
            slow = too_slow(number, began)
            run.violations += [slow] if slow is not None else []
            yield run
            floods += run.statistics.sent >= _FLOOD and run.stopped_by == "messages"
            of_failed += run.work if run.violations else 0
            if run.hangs or slow is not None or floods > 2 or of_failed > _OF_FAILED:
                return

    def run_with_adversary(self, config: RunConfig, judgements: Sequence[Judgement]) -> GradedRun:
        """Perform one run, with a new adversary if these runs have one."""
        adversary = self.adversary and self.adversary(config)
        return _run(config, judgements, self.case, self.judged_apart, self.repair, adversary)

    def retold(self, run: GradedRun, deadline: int) -> GradedRun:
        """Tell the story of a run again; at the `deadline` it gives up on what it expects."""
        config = replace(run.config, attack=None, checks=())
        runner = self.adversary and self.adversary(config)
        assert isinstance(runner, StoryRunner)
        runner.deadlines[run.expects_since] = deadline
        return _run(config, run.judgements, self.case, self.judged_apart, self.repair, runner)

    def _cut_short(
        self, config: RunConfig, judgements: Sequence[Judgement], long_runs: LongRuns | None
    ) -> GradedRun | None:
        """Do the beginning of a run where that is due; return it unless the rest is needed."""
        if long_runs is None or not long_runs.cuts:
            return None
        short = long_runs.cut(config)
        if short.limits == config.limits:
            return None
        try:
            run = self.run_with_adversary(short, judgements)
        except (NotPassed, CannotTell, PropertyMistake):  # a story may need the whole limit
            return None
        if run.hangs:
            return run
        if run.violations or run.unjudged.keys() - self.coverage.judged:
            long_runs.note_futile_cut(config)
            return None
        if getattr(short.limits, run.stopped_by, 0) != getattr(config.limits, run.stopped_by, 0):
            self.coverage.note(CUT_SHORT)
        return run


def _run(
    config: RunConfig,
    judgements: Sequence[Judgement],
    case: CurrentCase | None = None,
    judged_apart: str = "",
    repair: Repair | None = None,
    adversary: Adversary | None = None,
) -> GradedRun:
    collect_garbage_between_runs()
    try:
        run = graded_run(config, judgements, repair=repair, adversary=adversary)
    except UnknownAlgorithm:  # a star import could have brought it
        raise missing_class(exercise_file(config), config.algorithm) from None
    except PropertyMistake:
        raise
    except UsageError as error:
        raise CouldNotRun(str(error)) from None
    if run.statistics.sent >= _FLOOD:
        gc.collect()  # what such a run leaves has become old meanwhile
    failures = [one for one in run.failures if _counts(one, run, judged_apart)]
    if run.violations or run.hangs or not (case and case.parts):
        about = failures
    else:  # all that is asked for holds: what fails elsewhere is the matter of another case
        about = [one for one in failures if _is_in(one, case.parts)]
    run.violations += [_as_violation(failure, run) for failure in about]
    run.violations.sort(key=order_in_run)
    missing = _missing(run, failures, case, repair)
    if missing:
        raise _not_yet(missing)
    if run.doubt is not None and not run.violations:
        raise run.doubt
    return run


def _name_of(judgement: Judgement) -> str:
    return judgement if isinstance(judgement, str) else getattr(judgement, "name", "")


def _silence(run: GradedRun) -> Violation:
    """Return what is wrong with a run in which no device sends a message.

    If a device has failed, that comes first, since it may be the one that was to begin.
    """
    for failure in run.failures:
        if failure.fatal and failure.device is not None and _counts(failure, run, ""):
            return _as_violation(failure, run)
    hint = "the only way from one device to another is self.medium.send(message)"
    if any(one.problem.startswith(_DEADLOCK) for one in run.failures):
        hint = (
            "all devices wait for a message before any has been sent: which device should send "
            "first?"
        )
    return Violation("messages", _SOME_MESSAGES, "no device sends a message", hint=hint)


def template_of(lecture: int, file: Path) -> Path:
    """Return the path of the template from which a student's file was made."""
    course = current_course()
    return (
        provided_template_path(lecture, file)
        if lecture in course
        else course.exercises_folder / file.name
    )


def missing_class(file: Path, name: str, others: Sequence[str] = ()) -> NotYetImplemented:
    """Return the exception for a class that the exercise file does not have."""
    gist = f"write the class {name}: {file.name} does not have it yet"
    return NotYetImplemented(no_class(file, name, others), gist=gist)


def no_class(file: Path, name: str, others: Sequence[str] = ()) -> str:
    """Return in words that the exercise file does not have a class."""
    if file.is_file() and not file.read_bytes().strip():
        return f"{file.name} is empty: was it saved?"
    there = f"; there {'are' if len(others) > 1 else 'is'} {', '.join(others)}" if others else ""
    another = others[0] if len(others) == 1 else "NAME"
    return (
        f"{file.name} has no class {name}{there}. "
        f"Called yours differently? --algorithm {name}={another}"
    )


class _OpenPart(NamedTuple):
    """A part of an exercise that is not implemented yet. Its `text` has its `gist` and `place`."""

    text: str
    gist: str
    place: SourceLocation | None

    @classmethod
    def at(cls, gist: str, file: str | Path, line: int) -> _OpenPart:
        """Return the part in a line of a file."""
        place = SourceLocation(display_path(str(file)), line, "the file")
        return cls(format_with_location(gist, Path(file), line), gist, place)


def _not_yet(parts: Sequence[_OpenPart]) -> NotYetImplemented:
    """Return the exception for some open parts; it points at the first."""
    text = "; ".join(part.text for part in parts)
    return NotYetImplemented(text, gist=parts[0].gist, place=parts[0].place)


def is_todo_of_case(text: str, case: CurrentCase | None) -> bool:
    """Return whether the text of a `todo` names one of the parts of a case, if that has any."""
    if case is None or not case.parts:
        return True
    method, _, _ = text.partition(":")
    return any(part in method for part in case.parts)


def _missing(
    run: GradedRun, failures: list[Failure], case: CurrentCase | None, repair: Repair | None
) -> list[_OpenPart]:
    """Return the parts of the exercise that are not implemented yet, if the case needs them.

    An empty method explains a failure only if the run has called it.
    """
    parts = case.parts if case else ()
    todos = [
        todo
        for todo in (_OpenPart.at(*event.subject) for event in run.trace.of("todo"))
        if is_todo_of_case(todo.text, case)
    ]
    raised = dict.fromkeys(
        _OpenPart(f"{one.problem} ({one.place})", one.problem, one.place)
        for one in failures
        if one.problem.startswith("NotImplementedError")
    )
    given = case is not None and case.given  # what is empty there is meant to be
    if todos or raised or given or not run.violations:
        return todos or list(raised)
    path = exercise_file(run.config)
    template = template_of(run.config.lecture, path)

    def needed(reached: set[int] | None = None) -> list[_OpenPart]:
        return [
            _OpenPart.at(text, path, line)
            for text, line in unfinished_parts_with_lines(
                path, run.config.algorithm, template, reached
            )
            if not parts or UNTOUCHED in text or any(part in text.split()[0] for part in parts)
        ]

    found = needed()
    return found if found and needed(trace_called_functions(run.config, repair)) else []


def _is_in(failure: Failure, parts: Sequence[str]) -> bool:
    """Return whether a device failed in one of these methods, or at an unknown place."""
    place = failure.place
    return place is None or any(part.endswith(f".{place.function}") for part in parts)


def _counts(failure: Failure, run: GradedRun, judged_apart: str) -> bool:
    """Return whether a failure of a device makes the run fail; waiting for ever does not.

    Who waits for more to serve is right to do so, and where nobody looks at what is printed in the
    end, `print_result` may fail.
    """
    if failure.when.startswith("in print_result") and not run.prints_matter:
        return False
    if judged_apart and failure.raised_in == judged_apart:
        return False
    return (failure.fatal or not failure.tolerated) and not failure.problem.startswith(_DEADLOCK)


def _gist_of(failure: Failure) -> str:
    who = "the run" if failure.device is None else f"device {failure.device}"
    return failure.summary or f"{who} fails: {failure.problem}"


def _as_violation(failure: Failure, run: GradedRun) -> Violation:
    events = tuple(event for event in run.trace.of("fail") if event.subject is failure)
    place = f", at {failure.place}" if failure.place else ""
    return Violation(
        FAILS,
        NO_FAILURE,
        f"{failure.headline}{place}",
        events,
        failure.hint,
    )
