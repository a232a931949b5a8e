"""Runs a command for the page, as the command line would, and returns its result as data."""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from emulators.commands.configuration import build_run_config
from emulators.commands.request import ProgramRequest
from emulators.commands.result import CommandResult, RecordedRun
from emulators.commands.run_request import RunRequest
from emulators.execution.runs.advice import find_hint_and_location
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.load_errors import UnknownAlgorithm
from emulators.execution.runs.verdict import verdict_of
from emulators.support.base.outcomes import BAD, GOOD, OPEN
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.file_locations import PROGRAM_NAME
from emulators.support.bootstrap.progress import Progress
from emulators.ui.checklists.results import Run, Verdict
from emulators.ui.checklists.verdicts import (
    CommandSummary,
    build_error_verdict,
    build_missing_class_verdict,
    build_verdict,
    summarize_command,
)
from emulators.ui.checklists.wording import to_sentences
from emulators.ui.cli.main import dispatch_command
from emulators.ui.website.handles import MAX_SHOWN_EVENTS, make_handle, make_live_handle
from emulators.ui.website.messages import (
    Command,
    CommandUpdate,
    Options,
    Outcome,
    Row,
    Table,
    UpdateCallback,
    ignore_update,
)
from emulators.ui.website.player_data import encode_story, encode_story_with_menus
from emulators.ui.website.site_host import SiteHost
from emulators.views.explanation.answer import Why
from emulators.views.export.repeated_run import replay_with_recorder

_MAX_EVENTS_OF_PLAIN_RUN = 2_000
"""The limit for the picture of a run that has neither a failure nor a score to explain."""


def run_command(request: Command | Options, tell: UpdateCallback = ignore_update) -> Outcome:
    """Run a command, which prints its usual output. Return its verdict, its run and its table."""
    with tempfile.TemporaryDirectory() as folder:
        host = SiteHost(Path(folder), tell)
        try:
            result = _perform(request, host, tell)
            if host.live_request is not None:
                from emulators.ui.website.interactive_runs import open_live_run

                config = build_run_config(host.live_request)
                return open_live_run(make_live_handle(config), tell)
        except UsageError as error:
            print(f"{PROGRAM_NAME}: {error}", file=sys.stderr)
            return Outcome(_explain_usage_error(error, host.options))
        if result == 0:
            return Outcome(Verdict("The answer is in the log", OPEN))
        if isinstance(result, int):
            return Outcome(Verdict("The command failed: see the log for details", BAD))
        ending, run = _attach_run(result)  # The recording of the run is in the temporary folder.
    ending = ending._replace(hint=to_sentences(ending.hint, *host.file_notes))
    return Outcome(build_verdict(ending, result.score), run, _convert_table(result))


# -- performing the command


def _perform(
    request: Command | Options, host: SiteHost, tell: UpdateCallback
) -> CommandResult | int:
    """Run a command, and return its result, or only its exit status if it has none."""
    try:
        if isinstance(request, Command):
            return dispatch_command(request.words, host, options={})
        return _perform_with_options(request, host, tell)
    except KeyboardInterrupt:
        print("Interrupted", file=sys.stderr)
        return 130  # as in a shell
    except SystemExit as system_exit:  # This is how ``--help`` ends, for example.
        if isinstance(system_exit.code, str):
            print(system_exit.code)
        return 1 if system_exit.code else 0


def _perform_with_options(
    request: Options, host: SiteHost, tell: UpdateCallback
) -> CommandResult | int:
    """Run a command with the options of a form. First tell the page how that would be typed."""
    request_class = _import_request_class(request.command)
    # The field `named` lists the options that count as set, even if they have their default value.
    options = request.options | {"named": tuple(request.options)}
    command_request = request_class(**options)
    flags = ["--live"] if request.live else []
    tell(CommandUpdate([*command_request.to_arguments(), *flags]))
    return dispatch_command([command_request.command, *flags], host, command_request.to_json())


def _import_request_class(command: str) -> type[ProgramRequest]:
    """Return the request class of a command. The searches are slow to import, so that is lazy."""
    if command == "explore":
        from emulators.commands.explore_request import ExploreRequest

        return ExploreRequest
    if command == "stress":
        from emulators.commands.stress_request import StressRequest

        return StressRequest
    return RunRequest


# -- turning its result into data for the page


def _explain_usage_error(error: UsageError, options: argparse.Namespace) -> Verdict:
    """Return the verdict on a command that could not be carried out.

    If the student's own program lacks the class, that is work to do rather than an error.
    """
    lecture = getattr(options, "lecture", None)
    is_students_program = lecture is not None and getattr(options, "exercises", None) is None
    if isinstance(error, UnknownAlgorithm) and is_students_program and error.algorithm:
        # A sweep's options have lists of lectures and algorithms, so only the error knows which.
        return build_missing_class_verdict(RunConfig(error.lecture, error.algorithm))
    return build_error_verdict(error)


def _attach_run(result: CommandResult) -> tuple[CommandSummary, Run | None]:
    """Return how a command has ended, and the run that shows it, if there is one."""
    ending = summarize_command(result)
    scope = getattr(result, "scope", "")  # Only the result of a search says what it has tried.
    if scope and result.status == 0:
        ending = ending._replace(text=f"{ending.text} Tried: {scope}.")

    captioned_story = getattr(result, "captioned", None)  # Only the result of `watch` has one.
    if captioned_story is not None:
        return ending, Run(encode_story(captioned_story))
    recorded_run = result.recorded
    if recorded_run is None or result.table is not None:  # In a table, each row leads to its run.
        return ending, None

    is_notable = ending.tone == BAD or result.score is not None
    max_events = MAX_SHOWN_EVENTS if is_notable else _MAX_EVENTS_OF_PLAIN_RUN
    try:
        with Progress("Drawing the run"):
            return _replay(recorded_run, ending, max_events, result.why)
    except UsageError as error:
        warn(f"the run cannot be shown: {error}")
        return ending, None


def _replay(
    recorded_run: RecordedRun, ending: CommandSummary, max_events: int, why: Why | None
) -> tuple[CommandSummary, Run]:
    """Replay a recording, and return the summary of the command and the page of the run.

    The summary is `ending`. Unless the command has passed, a missing hint or source location in it
    is filled in from the replay.
    """
    recording, exercises, checks = recorded_run
    replay = replay_with_recorder(
        recording, exercises, tuple(checks), most=max_events, only_exercise=True
    )
    with replay as (recorder, result):
        story = recorder.build_story(result, verdict_of(result))
    if result.departure:  # The run cannot be repeated, so the student cannot act in it either.
        warn(f"the picture ends early: {result.departure}")
        return ending, Run(encode_story(story))
    if ending.tone != GOOD:
        hint, location = find_hint_and_location(result.emulator)
        ending = ending._replace(hint=ending.hint or hint, place=ending.place or location)
    data = encode_story_with_menus(story, why)
    return ending, Run(data, handle=make_handle(recording, checks, exercises))


def _convert_table(result: CommandResult) -> Table | None:
    if result.table is None:
        return None
    rows = []
    for cells, tone, run_request in result.table.rows:
        options = None if run_request is None else Options("run", run_request.to_json())
        rows.append(Row(tuple(cells), tone, options))
    return Table(tuple(result.table.columns), tuple(rows))
