"""Commands for the page: each is done as on the command line, and answered with data."""

from __future__ import annotations

import argparse
import tempfile
from pathlib import Path

from emulators.base.usage_error import UsageError, warn
from emulators.browser.guilty_line import guilty_line
from emulators.browser.handles import MOST_SHOWN, handle_of
from emulators.browser.messages import Command, Outcome, Row, Run, Table
from emulators.browser.site_caller import SiteCaller
from emulators.browser.verdicts import not_written, refusal, verdict_from
from emulators.browser.wording import sentences
from emulators.check.judgement import BAD, GOOD, OPEN
from emulators.cli.caller import Caller, Ending, RecordedRun
from emulators.cli.main import main
from emulators.page.html_page import page_of
from emulators.page.repeated_run import replayed
from emulators.runs.advice import advice_on
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.program import UnknownAlgorithm
from emulators.runs.verdict import verdict_of
from emulators.start.progress import Progress

_MOST_OF_PLAIN_RUN = 2_000
"""Events in the picture of a run that has neither a failure nor a score to explain."""


def do(request: Command) -> Outcome:
    """Do a command, which prints what it always does; return its verdict, run and table."""
    with tempfile.TemporaryDirectory() as folder:
        site = SiteCaller(Path(folder))
        with site.listening():
            status = _status_of(request.words)
        if isinstance(site.refusal, UnknownAlgorithm) and (asked := _asked_for(site.options)):
            return Outcome(not_written(asked))
        if site.refusal is not None:
            return Outcome(refusal(site.refusal))
        ending, run = _with_run(site)
    ending = ending or _without_verdict(status)
    hint = sentences(ending.hint, *site.remarks)
    return Outcome(verdict_from(ending._replace(hint=hint), site.score), run, _table(site))


def _status_of(words: list[str]) -> int:
    try:
        return main(words)
    except SystemExit as end:  # as after --help
        if isinstance(end.code, str):
            print(end.code)
        return int(bool(end.code))


def _asked_for(options: argparse.Namespace) -> RunConfig | None:
    """Return the class that some options name, if that is in the student's program of a lecture."""
    lecture, algorithm, exercises = map(vars(options).get, ("lecture", "algorithm", "exercises"))
    is_own = lecture is not None and exercises is None
    return RunConfig(options.lecture, algorithm) if is_own and algorithm else None


def _without_verdict(status: int) -> Ending:
    if status:
        return Ending("The command has not succeeded: the log says why", BAD)
    return Ending("The answer is in the log", OPEN)


def _with_run(site: Caller) -> tuple[Ending | None, Run | None]:
    """Return how a command has ended, and the run that it has handed over."""
    ending, run = site.verdict, site.run
    if run is None:
        return ending, None
    if not isinstance(run, RecordedRun):
        return ending or Ending(f"{run.title}: {run.about}", OPEN), Run(page_of(run))
    try:
        with Progress("Drawing the run"):
            is_notable = ending is None or ending.tone == BAD or site.score is not None
            return _replayed(run, ending, MOST_SHOWN if is_notable else _MOST_OF_PLAIN_RUN)
    except UsageError as error:
        warn(f"the run cannot be shown: {error}")
        return ending, None


def _replayed(run: RecordedRun, ending: Ending | None, most: int) -> tuple[Ending, Run]:
    """Return the page of a recording. Its replay tells what an `ending` leaves open."""
    recording, exercises, checks = run
    repeated = replayed(recording, exercises, tuple(checks), most=most, only_exercise=True)
    with repeated as (recorder, result):
        verdict = verdict_of(result)
        story = recorder.story(result, verdict)
    ending = ending or Ending(str(verdict), verdict.tone)
    if result.departure:
        warn(f"the picture ends early: {result.departure}")
        return ending, Run(page_of(story))
    if ending.tone != GOOD:
        hint, place = advice_on(result.emulator)
        place = place or guilty_line(story, recorder, exercise_file(result.config))
        ending = ending._replace(hint=ending.hint or hint, place=ending.place or place)
    return ending, Run(page_of(story), None, handle_of(recording, checks, exercises))


def _table(site: Caller) -> Table | None:
    if site.table is None:
        return None
    columns, rows = site.table
    return Table((*columns,), tuple(Row((*row.cells,), row.tone, (*row.command,)) for row in rows))
