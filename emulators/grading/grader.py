"""Grader: tests a submission by all cases of a lecture, and adds up the points."""

from __future__ import annotations

import contextlib
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.base.cannot_tell import CannotTell
from emulators.base.device_names import with_names
from emulators.base.errors import Unresponsive, location_of_error
from emulators.base.outcomes import NOTHING_TO_CHECK
from emulators.base.phrases import mentions_devices
from emulators.base.source_locations import SourceLocation
from emulators.base.usage_error import UsageError
from emulators.course.catalog import current_course
from emulators.course.earlier_templates import earlier_templates
from emulators.course.template_detection import has_original_template
from emulators.course.unchanged_classes import has_provided_mistake, is_unchanged_class
from emulators.grading.classes.given_classes import BriefTest, unchanged_classes
from emulators.grading.classes.stand_ins import with_stand_ins
from emulators.grading.error_verdicts import (
    could_not_tell,
    is_theirs,
    suite_paths,
    verdict_of_error,
    verdict_of_pytest_call,
)
from emulators.grading.outcome import (
    CouldNotRun,
    Failed,
    FailureKind,
    NotAsked,
    NothingToCheck,
    NotPassed,
    Outcome,
)
from emulators.grading.provided_changes import note_on_changes, with_misfits
from emulators.grading.pytest_marks import pytest_outcomes
from emulators.grading.retests import with_provided_harness, with_separate_memory
from emulators.grading.runs import SENTENCES_OF_ANY_RUN
from emulators.grading.submission import Submission
from emulators.grading.suites import Case, Fits, suite
from emulators.grading.verdict import Verdict
from emulators.runs.many_runs import optimized_for_many_runs
from emulators.runs.shared_memory.detection import watch_shared_variables
from emulators.simulation.watchdog import SuiteWatchdog
from emulators.stand_ins.debuggers import skipping_debuggers

if TYPE_CHECKING:
    from emulators.grading.locating.findings import Findings


@dataclass(frozen=True)
class Report:
    """Report on one submission: the verdicts of all cases, in the order of the suite.

    `template` is the one that the file was taken to rest on, where the lecture has two. With
    `require_all`, what is not implemented yet counts as a failure, unless it is a bonus.
    """

    submission: Submission
    verdicts: tuple[Verdict, ...]
    template: str = ""
    require_all: bool = False
    note: str = ""
    """Which provided code the submission has changed, if any."""
    findings: Findings | None = None
    """The result of ``--locate``, if that was asked for."""

    @property
    def points(self) -> float:
        """The points of the submission, with bonus points."""
        return sum(verdict.points for verdict in self.verdicts)

    @property
    def most(self) -> float:
        """The maximum of points without bonus."""
        return sum(one.case.points for one in self.verdicts if not one.case.bonus)

    @property
    def most_bonus(self) -> float:
        """The maximum of bonus points."""
        return sum(one.case.points for one in self.verdicts if one.case.bonus)

    @property
    def counts(self) -> Counter[Outcome]:
        """The number of cases with each outcome."""
        return Counter(verdict.outcome for verdict in self.verdicts)

    @property
    def notes(self) -> list[str]:
        """The notes of all verdicts, each only once."""
        return list(dict.fromkeys(note for verdict in self.verdicts for note in verdict.notes))

    @property
    def status(self) -> int:
        """The exit status: 1 when a case failed or could not run."""
        return int(any(verdict.fails(self.require_all) for verdict in self.verdicts))


_BRIEFLY = "unchanged, so tested briefly"
_UNTESTED = (Outcome.NOT_YET_IMPLEMENTED, Outcome.COULD_NOT_RUN, Outcome.NOT_ASKED)
_ONLY_A_RULE = (
    "The guarantees that this case checks held in all its runs, so it keeps three quarters of "
    "its points."
)


class Judging:
    """Tests one submission by the cases of a suite, each case only once.

    `judge` makes a verdict on one case, in place of `judged`. Unless it is `full`, a case about
    given code is tested briefly where its class is `unchanged` and no number of seeds is asked for.
    `known` has the verdicts so far, by the names of their cases.
    """

    def __init__(
        self,
        cases: Iterable[Case],
        submission: Submission,
        judge: Callable[[Case, Submission], Verdict] | None = None,
        full: bool = True,
    ) -> None:
        self._judge = judge or judged
        self.cases = {case.name: case for case in cases}
        self.submission = submission
        self.known: dict[str, Verdict] = {}
        self._ahead: dict[str, Verdict] = {}
        self.unchanged = [] if full or submission.seeds else self._find_unchanged()
        with contextlib.suppress(NotPassed):  # each case says why the file cannot be read
            self._find_stand_ins()

    @property
    def template(self) -> str:
        """The name of the template that the file rests on; empty if the lecture has only ours."""
        try:
            return (
                self.submission.template_name
                if has_original_template(self.submission.lecture)
                else ""
            )
        except NotPassed:
            return ""

    @property
    def note(self) -> str:
        """A sentence about the provided code that the submission has changed, or an empty text."""
        note = note_on_changes(self.submission, self.cases.values())
        return with_misfits(note, self.known.values())

    def _find_unchanged(self) -> list[str]:
        """Return the given classes that are unchanged. That loads the file, so it is a case."""
        given = [case for case in self.cases.values() if case.given and self.is_asked_for(case)]
        names = dict.fromkeys(case.algorithm for case in given)
        found: list[str] = []

        def compare(submission: Submission) -> None:
            found[:] = unchanged_classes(submission, names)

        for case in given[:1]:
            self._judge(replace(case, name="", judge=compare), self.submission)
        return found

    def _find_stand_ins(self) -> None:
        cases = list(self.cases.values())
        fitting = [(case, case.fits) for case in cases if case.fits is not None]
        trial = (lambda name, kind: 0.0) if fitting or self.submission.names else self._share
        self.submission = with_stand_ins(self.submission, cases, trial)
        for case, fits in fitting:
            published = dict.fromkeys(case.algorithm for case in cases)
            tried = partial(self._tried, case, fits)
            self.submission = self.submission.with_best_fits(published, tried)

    def _share(self, published: str, kind: str) -> float:
        """Return the share of an algorithm's points that a class earns in a few runs.

        A class that fails the first and simplest case is not tried further.
        """
        trial = replace(self.submission, found=((published, kind),), seeds=2, in_turns=True)
        trial = replace(trial, evidence=False, out=None, until_failure=True)
        cases = [case for case in self.cases.values() if case.algorithm == published]
        cases = [case for case in cases if case.points]
        lost: set[str] = set()
        earned = 0.0
        for case in cases:
            points = 0 if lost.intersection(case.needs) else self._judge(case, trial).points
            if not points:
                if case is cases[0]:
                    return 0
                lost.add(case.name)
            earned += points
        return earned and earned / sum(case.points for case in cases)

    def _tried(self, case: Case, fits: Fits, name: str) -> dict[str, int]:
        """Return what `fits` says of a class. It runs student code, so it is judged as a case."""
        marks: dict[str, int] = {}
        trial = replace(case, algorithm=name, judge=lambda own: marks.update(fits(own)))
        lecture, folder = self.submission.lecture, self.submission.folder
        rests_on = self.submission.rests_on
        self._judge(trial, Submission(lecture, folder, evidence=False, rests_on=rests_on))
        return marks

    def verdicts(self) -> Iterator[Verdict]:
        """Return the verdicts of all cases, in the order of the suite.

        Where the submission uses names of its own, only cases about these are asked for; and what
        was given and is not in the file any more is nobody's mistake.
        """
        return map(self.verdict, filter(self.is_asked_for, self.cases.values()))

    def is_asked_for(self, case: Case) -> bool:
        """Return whether a case belongs to the algorithms that shall be graded."""
        names = dict(self.submission.names)
        if names:
            return case.algorithm in names
        return not case.given or self._is_theirs(case.algorithm)

    def _is_theirs(self, algorithm: str) -> bool:
        """Return whether the submission has changed a given class, and may be blamed for it."""
        try:
            file, there = self.submission.file, self.submission.has(algorithm)
            return there and not (
                is_unchanged_class(file, algorithm) or has_provided_mistake(file, algorithm)
            )
        except NotPassed:
            return True  # the verdict says why it is not known

    def first_step(self, case: Case) -> Case:
        """Return the case that has to be tested next on the way to a verdict on `case`."""
        for name in case.needs:
            if name not in self.known:
                return self.first_step(self.cases[name])
            if self.known[name].blocks(case):
                break
        return case

    def verdict(self, case: Case) -> Verdict:
        """Return the verdict on a case, after testing the cases that it depends on."""
        if case.name not in self.known:
            while (earlier := self.first_step(case)) is not case:
                self.verdict(earlier)
            began = time.perf_counter()
            verdict = self._decide(case)
            seconds = time.perf_counter() - began
            self.known[case.name] = replace(verdict, seconds=seconds)
        return self.known[case.name]

    def is_tested(self, case: Case) -> bool:
        """Return whether a case needs no more test: its verdict is known, or kept from `ahead`."""
        return case.name in self.known or case.name in self._ahead

    def ahead(self, case: Case) -> Verdict:
        """Test a case before those that it needs, and keep what that says of the program.

        If they pass, it will be its `verdict`. One that could not run is tested again after them.
        """
        verdict = self._tested(case)
        if verdict.outcome in (Outcome.PASSED, Outcome.FAILED, Outcome.NOT_YET_IMPLEMENTED):
            self._ahead[case.name] = verdict
        return verdict

    def _tested(self, case: Case) -> Verdict:
        """Test a case. Whatever does not pass a brief test gets the verdict of a full one."""
        if case.name in self._ahead:
            return self._ahead[case.name]
        if case.given and case.algorithm in self.unchanged:
            verdict = self._judge(case, BriefTest.of(self.submission, self.unchanged))
            if verdict.outcome is Outcome.PASSED:
                return replace(verdict, looked_at=f"{_BRIEFLY}: {verdict.looked_at}".strip(": "))
        return self._judge(case, self.submission)

    def _decide(self, case: Case) -> Verdict:
        """Return the verdict on a case, in the light of the cases that it builds on."""
        for name in case.needs:
            earlier = self.known[name]
            if earlier.blocks(case):
                return _blocked_by(earlier, case)
        lost = [earlier for earlier in self.verdicts_before(case) if not earlier.earns]
        failures = [earlier for earlier in lost if earlier.outcome is Outcome.FAILED]
        harmful = [failure for failure in failures if not failure.only_rule]
        reported = [failure for failure in harmful if self.is_asked_for(failure.case)]
        cause = min(reported or harmful, key=lambda failure: failure.failure_kind, default=None)
        verdict = self._tested_after_failure(case) if cause else self._tested(case)
        # If the report leaves out the earlier case, this failure needs an explanation of its own.
        is_first_shown = (
            not reported and verdict.outcome is Outcome.FAILED and self.is_asked_for(case)
        )
        if cause and (is_first_shown or _says_more(verdict, cause)):
            return self._with_evidence(verdict)
        if verdict.only_rule and failures:
            cause = cause or failures[0]
        if verdict.outcome is Outcome.FAILED and cause:
            return replace(verdict, blocker=cause.blocker or cause.case.name)
        if verdict.outcome in (Outcome.COULD_NOT_RUN, Outcome.NOT_ASKED):
            # A case that was not asked has checked nothing, so it cannot make up for a failure.
            for earlier in lost:
                is_direct = earlier.case.name in case.needs
                if not earlier.only_rule and (
                    is_direct or verdict.outcome is Outcome.COULD_NOT_RUN
                ):
                    return _blocked_by(earlier, case)
        return verdict

    def verdicts_before(self, case: Case) -> list[Verdict]:
        """Return the known verdicts on all cases that a case builds on, directly or not."""
        names = set(case.needs)
        for earlier in reversed(self.cases.values()):
            if earlier.name in names:
                names.update(earlier.needs)
        return [self.known[name] for name in self.cases if name in names and name in self.known]

    def _tested_after_failure(self, case: Case) -> Verdict:
        """Test a case whose failure would only be counted, so that it needs no evidence."""
        ahead = self._ahead.get(case.name)
        if ahead is not None and ahead.outcome is not Outcome.FAILED:
            return ahead
        return self._judge(case, replace(self.submission, evidence=False, until_failure=True))

    def _with_evidence(self, brief: Verdict) -> Verdict:
        """Test a case again that has failed without evidence. Its points stay as they are."""
        if not self.submission.evidence:
            return brief
        full = self._tested(brief.case)
        return full if (full.outcome, full.points) == (brief.outcome, brief.points) else brief


def _says_more(later: Verdict, earlier: Verdict) -> bool:
    """Return whether a failure is nearer to the bug than that of an earlier case of its task."""
    return (
        later.outcome is Outcome.FAILED
        and later.case.task == earlier.case.task
        and later.failure_kind < earlier.failure_kind
    )


def _blocked_by(earlier: Verdict, case: Case) -> Verdict:
    """Return the verdict on a case that has nothing to check because of an earlier one."""
    blocker = earlier.blocker or earlier.case.name
    if earlier.outcome in _UNTESTED:  # the cause, not its consequence
        return Verdict(case, earlier.outcome, earlier.happened, blocker=blocker)
    reason = f"“{earlier.case.sentence}” has to pass first"
    return Verdict(case, Outcome.COULD_NOT_RUN, reason, blocker=blocker)


def prepare_data(lecture: int) -> None:
    """Let a lecture make the data for its runs; where it cannot, the cases say what that means."""
    with contextlib.suppress(UsageError, OSError):
        current_course().prepare(lecture, {})


def judged(case: Case, submission: Submission) -> Verdict:
    """Test one case, whatever the result of the cases that it depends on."""
    test = partial(_test_without_sharing, case)
    with skipping_debuggers() as skipped:
        verdict = with_provided_harness(test(submission), submission, test)
    if skipped:
        verdict = replace(verdict, notes=(*verdict.notes, *map(_debugger_note, skipped)))
    evidence = verdict.evidence
    if evidence and evidence.trace and submission.evidence and submission.traces:
        verdict = replace(verdict, evidence=evidence.with_why(evidence.trace()))
    return verdict


def _test_without_sharing(case: Case, submission: Submission) -> Verdict:
    test = partial(_test_once, case)
    with watch_shared_variables(submission.lecture) as shared:
        verdict = test(submission)
    return with_separate_memory(verdict, shared, submission, test)


def _test_once(case: Case, submission: Submission) -> Verdict:
    submission = submission.judged_by(case)
    verdict = _verdict(case, submission)
    if verdict.outcome is Outcome.PASSED:
        sentence = verdict.case.sentence.strip().rstrip(".")
        notes = [f"“{sentence}” passed, but {caveat}" for caveat in submission.coverage.caveats]
        verdict = replace(verdict, notes=tuple(notes))
    has_runs = verdict.outcome in (Outcome.PASSED, Outcome.FAILED)
    return replace(verdict, looked_at=str(submission.coverage)) if has_runs else verdict


def _debugger_note(place: SourceLocation) -> str:
    return f"the call to a debugger in {Path(place.file).name}, line {place.line} was skipped"


def _as_asked(case: Case, submission: Submission) -> Case:
    """Return a case as the course of the file's template has it. Raises `NotAsked`."""
    earlier = earlier_templates(submission.lecture)
    if (earlier.not_asked or earlier.sentences) and submission.is_original:
        if case.name in earlier.not_asked:
            raise NotAsked(earlier.not_asked[case.name])
        return replace(case, sentence=earlier.sentences.get(case.name, case.sentence))
    return case


def _verdict(case: Case, submission: Submission) -> Verdict:
    try:
        case = _as_asked(case, submission)
        with optimized_for_many_runs(), SuiteWatchdog(suite_paths(case)):
            case.judge(submission)
    except NotPassed as ending:
        broken_rule = submission.coverage.rules.broken
        if broken_rule is not None and isinstance(ending, (Failed, CouldNotRun)):
            return _verdict_of_harmful_rule(case, broken_rule, ending, submission)
        return _verdict_of(case, ending)
    except CannotTell as doubt:
        return could_not_tell(case, doubt)
    except Unresponsive as error:  # a second time, while the first one is reported
        place = location_of_error(error) if is_theirs(submission, error) else None
        words = f"{error}" + (f", at {place}" if place else "")
        verdict = Verdict(case, Outcome.FAILED, words, case.sentence, gist=str(error), place=place)
        return replace(verdict, failure_kind=FailureKind.ERROR)
    except pytest_outcomes() as error:
        return verdict_of_pytest_call(case, submission, error)
    except Exception as error:
        verdict = verdict_of_error(case, submission, error, partial(_is_sound, case, submission))
        return replace(verdict, failure_kind=FailureKind.ERROR) if verdict.place else verdict
    if broken_rule := submission.coverage.rules.broken:
        return _verdict_of_harmless_rule(case, broken_rule)
    return Verdict(case, Outcome.PASSED)


def _verdict_of(case: Case, ending: NotPassed) -> Verdict:
    happened = ending.happened
    if isinstance(ending, NothingToCheck):
        happened = f"{NOTHING_TO_CHECK}: {ending.reason}"
    return Verdict(
        case,
        ending.outcome,
        happened,
        ending.expected or case.sentence,
        ending.hint or (case.hint if _fits_hint(ending) else ""),
        ending.evidence,
        ending.details,
        gist=ending.gist,
        place=ending.place,
        failure_kind=ending.failure_kind,
    )


def _verdict_of_harmless_rule(case: Case, broken_rule: Failed) -> Verdict:
    verdict = _verdict_of(case, broken_rule)
    return replace(
        verdict,
        happened=f"only a rule of the text is broken: {verdict.happened}",
        details=(*verdict.details, _ONLY_A_RULE),
        only_rule=True,
    )


def _verdict_of_harmful_rule(
    case: Case, broken_rule: Failed, ending: NotPassed, submission: Submission
) -> Verdict:
    """Lead with the broken rule, which is nearer to the bug than its consequence is."""
    verdict = _verdict_of(case, broken_rule)
    reason = ending.happened.partition("\n")[0]
    if isinstance(ending, Failed) and reason == broken_rule.happened.partition("\n")[0]:
        return replace(verdict, details=(*verdict.details, "This also breaks a guarantee."))
    trace = ending.evidence.trace if ending.evidence else None
    if trace and submission.evidence and submission.traces and mentions_devices(reason):
        # This may be another run than that of the rule, and its devices may have other names.
        reason = with_names(reason, trace().device_names)
    if isinstance(ending, Failed):
        consequence = f"A guarantee is broken too: {reason}"
    else:
        consequence = f"The guarantees could not be checked: {reason}"
    return replace(verdict, details=(*verdict.details, consequence))


def _fits_hint(verdict: NotPassed) -> bool:
    """Return whether the hint of a case is about what happened: a run speaks for itself."""
    is_unjudged = verdict.outcome in (Outcome.COULD_NOT_RUN, Outcome.NOT_ASKED)
    return not (is_unjudged or verdict.evidence or verdict.expected in SENTENCES_OF_ANY_RUN)


def _is_sound(case: Case, submission: Submission) -> bool:
    """Return whether a case is known to work: the reference solution passes it.

    A handout has no solutions. Its suites were tried before they were handed out.
    """
    if submission.until_failure:  # the case earns no points, whoever is at fault
        return True
    if submission.sound_cases is not None:
        return case.name in submission.sound_cases
    course, lecture = current_course(), submission.lecture
    if lecture not in course or not course.suite_path(lecture).is_file():
        return False
    same = [known for known in suite(lecture) if known.name == case.name]
    if not same or not (solution := course.solution_path(lecture)).is_file():
        return bool(same) and course.has_provided_suite(lecture)
    runs = {name: getattr(submission, name) for name in ("seeds", "first", "in_turns")}
    reference = Submission(lecture, solution.parent, evidence=False, sound_cases=(), **runs)
    return judged(same[0], reference).outcome is Outcome.PASSED
