"""For a lecture's command that has a function ``main(arguments)`` and reads its own options."""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.cli.options.parser import add_spelled, request_from
from emulators.commands.configuration import build_run_config
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import RECORD_FLAGS
from emulators.options.values import output_path

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.base.source_locations import SourceLocation
    from emulators.cli.options.parser import Options
    from emulators.events.recording_reader import Recorded
    from emulators.runs.config import RunConfig


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class _AnyRequest(ProgramRequest):
    command = "run"


def config_from(
    options: argparse.Namespace, recorded: Recorded | None, called: str = ""
) -> RunConfig:
    """Return the configuration of a run, from the options that a parser has read."""
    return build_run_config(request_from(options, _AnyRequest), recorded)


def run(options: argparse.Namespace) -> int:
    """Run an algorithm with the options that were typed; return the exit status."""
    from emulators.cli.handlers.run import show
    from emulators.cli.main import status_of

    return status_of(show(options))


def add_record(group: Options, what: str, metavar: str = "FILE", **more: Any) -> None:
    """Add ``--record``: where runs are written."""
    add_spelled(group, *RECORD_FLAGS.split(), type=output_path, metavar=metavar, help=what, **more)


def add_budget(group: Options, what: str, **more: Any) -> None:
    """Add ``--budget``: the real time that something may take."""
    add_spelled(group, "--budget", "--time", metavar="SECONDS", help=what, **more)


class TableRow(NamedTuple):
    """A row of a table, with the words of the command that shows a run of it."""

    cells: Sequence[str]
    tone: str
    command: Sequence[str] = ()


# The site shows what such a command prints. A `LectureCommand` also gives it a verdict and a table.


def hand_over_verdict(
    text: str, tone: str, hint: str = "", place: SourceLocation | None = None
) -> None:
    """Do nothing."""


def hand_over_score(text: str, tone: str) -> None:
    """Do nothing."""


def hand_over_table(columns: Sequence[str], rows: Iterable[TableRow]) -> None:
    """Do nothing."""


def hand_over_run(
    recording: Path | None, exercises: Path | None = None, checks: Sequence[str] = ()
) -> None:
    """Do nothing."""


def has_caller() -> bool:
    """Return False, so that the command prints all that it has found."""
    return False
