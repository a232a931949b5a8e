"""Sample runs: small ones that show a student's program at work where no case has failed."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from emulators.base.outcomes import BAD, GOOD
from emulators.checklists.results import Run
from emulators.export.run_data import RunRecorder
from emulators.grading.cases.current_case import CurrentCase
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.submission import Submission
from emulators.runs.config import RunConfig
from emulators.runs.default_checks import with_default_checks
from emulators.runs.program import default_device_count
from emulators.website.failed_runs import watched
from emulators.website.site_page import site_page

_SMALL = range(3, 6)
"""Numbers of devices that a picture shows best."""
_MOST_EVENTS = 150
"""Of a page: each takes a look at the devices."""
_MOST_MESSAGES = 1_000
"""Of a run that is repeated for its picture."""
_OF_UNFINISHED = 30
"""Messages after which the run of an unfinished program is stopped."""
_PASSED = "the program passed the checks"


class _Sample(NamedTuple):
    """A run that has passed. That of the lowest `rank` is the best to look at."""

    rank: tuple[int, ...]
    config: RunConfig


class SampleRuns:
    """Keeps the best run to look at of each case, and makes the page of one."""

    def __init__(self) -> None:
        self._best: dict[str, _Sample] = {}
        self._last: tuple[Sequence[RunConfig], Run | None] | None = None

    def add(self, case: CurrentCase, run: GradedRun) -> None:
        """Take note of a run that a case has judged."""
        config, sent = run.config, run.statistics.sent
        if run.violations or run.failures or not 0 < sent <= _MOST_MESSAGES:
            return
        is_troubled = config.network is not None or bool(config.attack and not run.story)
        rank = (config.devices not in _SMALL, len(run.trace) > _MOST_EVENTS, is_troubled, sent)
        if case.name not in self._best or rank < self._best[case.name].rank:
            self._best[case.name] = _Sample(rank, config)

    def that_passed(self, cases: Sequence[CurrentCase], submission: Submission) -> Run | None:
        """Return a run of the first algorithm that some passed cases ask a student to write."""
        first = min(cases, key=lambda case: case.given)
        name = submission.name_of(first.algorithm)
        samples = (self._best[case.name] for case in cases if case.name in self._best)
        own = [sample for sample in samples if sample.config.algorithm == name]
        best = [min(own, key=lambda sample: sample.rank).config] if own else []
        with suppress(Exception):  # a picture is not worth a verdict
            # A case may stop a run before its promises are kept, or not ask for them at all.
            configs = [*best, _plain(first, submission, _MOST_MESSAGES)]
            return self._shown(*map(with_default_checks, configs), configs[0])
        return None

    def as_it_is(self, case: CurrentCase, submission: Submission) -> Run | None:
        """Return a run of the unfinished class of a case, if that sends anything."""
        with suppress(Exception):  # there may be no such class
            return self._shown(_plain(case, submission, _OF_UNFINISHED), may_fail=True)
        return None

    def _shown(self, *configs: RunConfig, may_fail: bool = False) -> Run | None:
        """Return the first of some runs that can be shown."""
        if self._last is None or self._last[0] != configs:
            runs = (_shown(config, may_fail) for config in configs)
            self._last = configs, next(filter(None, runs), None)
        return self._last[1]


def _plain(case: CurrentCase, submission: Submission, messages: int) -> RunConfig:
    """Return a run of the class of a case in a network without trouble."""
    published = RunConfig(submission.lecture, case.algorithm, exercises=submission.folder)
    kind = "sync" if published.declared_algorithm.in_rounds else "async"
    size = default_device_count(published)
    runs = submission.runs(
        case.algorithm, types=[kind], devices=[size], seeds=1, max_messages=messages
    )
    return runs.configs[0]


def _shown(config: RunConfig, may_fail: bool) -> Run | None:
    """Do a run, and return its page; none if nothing is sent, or if it fails and may not."""
    recorder = RunRecorder(most=_MOST_EVENTS, explains=True)
    try:
        run, handle = watched(config, recorder)
    except Exception:  # of a promise that does not fit the program
        return None
    if run.hangs or not run.statistics.sent:
        return None
    story = recorder.build_story_with_violation(None)
    *steps, end = story.steps
    if not may_fail and end.tone == BAD:
        return None
    if not may_fail and not end.lights:  # only the cases have judged the program
        story = replace(story, steps=(*steps, replace(end, tone=GOOD, detail=_PASSED)))
    return Run(site_page(story), None, handle)
