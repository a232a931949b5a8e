"""Commands for the page: each is done as on the command line, and answered with data."""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from emulators.base.outcomes import BAD, GOOD, OPEN
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import PROGRAM_NAME
from emulators.bootstrap.progress import Progress
from emulators.checklists.results import Run
from emulators.checklists.verdicts import Ending, ending_of, not_written, refusal, verdict_from
from emulators.checklists.wording import sentences
from emulators.cli.main import perform
from emulators.commands.configuration import config_for
from emulators.commands.request import ProgramRequest, Request
from emulators.commands.result import CommandResult, RecordedRun
from emulators.commands.run_request import RunRequest
from emulators.explanation.answer import Why
from emulators.export.html_page import render_story_page
from emulators.export.repeated_run import replay_with_recorder
from emulators.runs.advice import find_hint_and_location
from emulators.runs.config import RunConfig
from emulators.runs.load_errors import UnknownAlgorithm
from emulators.runs.verdict import verdict_of
from emulators.website.handles import MOST_SHOWN, handle_of, live_handle
from emulators.website.messages import Command, CommandNews, Options, Outcome, Row, Table, Tell
from emulators.website.site_host import SiteHost
from emulators.website.site_page import site_page

_MOST_OF_PLAIN_RUN = 2_000
"""Events in the picture of a run that has neither a failure nor a score to explain."""


def do(request: Command | Options, tell: Tell = lambda news: None) -> Outcome:
    """Do a command, which prints what it always does; return its verdict, run and table."""
    with tempfile.TemporaryDirectory() as folder:
        site = SiteHost(Path(folder), tell)
        try:
            result = _result_of(request, site, tell)
            if site.live is not None:
                from emulators.website.interactive_runs import open_live_run

                return open_live_run(live_handle(config_for(site.live)), tell)
        except UsageError as error:
            print(f"{PROGRAM_NAME}: {error}", file=sys.stderr)
            asked = isinstance(error, UnknownAlgorithm) and _asked_for(site.options)
            return Outcome(not_written(asked) if asked else refusal(error))
        if isinstance(result, int):
            return Outcome(verdict_from(_without_verdict(result)))
        ending, run = _with_run(result)
    ending = ending._replace(hint=sentences(ending.hint, *site.remarks))
    return Outcome(verdict_from(ending, result.score), run, _table(result))


def _result_of(request: Command | Options, site: SiteHost, tell: Tell) -> CommandResult | int:
    try:
        if isinstance(request, Command):
            return perform(request.words, site, {})
        asked = _request_class(request.command)(**request.options | {"named": (*request.options,)})
        flags = ["--live"] * request.live
        tell(CommandNews([*asked.words(), *flags]))
        return perform([asked.command, *flags], site, asked.plain())
    except KeyboardInterrupt:
        print("Interrupted", file=sys.stderr)
        return 130
    except SystemExit as end:  # as after --help
        if isinstance(end.code, str):
            print(end.code)
        return int(bool(end.code))


def _request_class(command: str) -> type[ProgramRequest]:
    """Return the class of the requests of a command, which is imported only when it is needed."""
    if command == "explore":
        from emulators.commands.explore import ExploreRequest

        return ExploreRequest
    if command == "stress":
        from emulators.commands.stress_request import StressRequest

        return StressRequest
    return RunRequest


def _asked_for(options: argparse.Namespace) -> RunConfig | None:
    """Return the class that some options name, if that is in the student's program of a lecture."""
    lecture, algorithm, exercises = map(vars(options).get, ("lecture", "algorithm", "exercises"))
    is_own = lecture is not None and exercises is None
    return RunConfig(options.lecture, algorithm) if is_own and algorithm else None


def _without_verdict(status: int) -> Ending:
    if status:
        return Ending("The command failed: see the log for details", BAD)
    return Ending("The answer is in the log", OPEN)


def _with_run(result: CommandResult) -> tuple[Ending, Run | None]:
    """Return how a command has ended, and the run that shows it."""
    ending, run = ending_of(result), result.recorded
    if scope := getattr(result, "scope", "") * (not result.status):
        ending = ending._replace(text=f"{ending.text} Tried: {scope}.")
    if story := getattr(result, "captioned", None):
        return ending, Run(render_story_page(story))
    if run is None or result.table is not None:  # a row leads to its run
        return ending, None
    try:
        with Progress("Drawing the run"):
            is_notable = ending.tone == BAD or result.score is not None
            most = MOST_SHOWN if is_notable else _MOST_OF_PLAIN_RUN
            return _replayed(run, ending, most, result.why)
    except UsageError as error:
        warn(f"the run cannot be shown: {error}")
        return ending, None


def _replayed(run: RecordedRun, ending: Ending, most: int, why: Why | None) -> tuple[Ending, Run]:
    """Return the page of a recording. Its replay tells what an `ending` leaves open."""
    recording, exercises, checks = run
    repeated = replay_with_recorder(
        recording, exercises, tuple(checks), most=most, only_exercise=True
    )
    with repeated as (recorder, result):
        verdict = verdict_of(result)
        story = recorder.build_story(result, verdict)
    if result.departure:
        warn(f"the picture ends early: {result.departure}")
        return ending, Run(render_story_page(story))
    if ending.tone != GOOD:
        hint, place = find_hint_and_location(result.emulator)
        ending = ending._replace(hint=ending.hint or hint, place=ending.place or place)
    return ending, Run(site_page(story, why), None, handle_of(recording, checks, exercises))


def _table(result: CommandResult) -> Table | None:
    if result.table is None:
        return None
    columns, rows = result.table
    return Table(
        (*columns,), tuple(Row((*cells,), tone, _options(run)) for cells, tone, run in rows)
    )


def _options(request: Request | None) -> Options | None:
    return None if request is None else Options("run", request.plain())
