"""Support for lecture commands in the style of earlier releases.

Such a command is a function ``main(arguments)`` that parses its own options with `argparse`. New
commands extend `LectureCommand` instead.
"""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.cli.options.flags import add_option_with_aliases
from emulators.cli.options.parsed_options import build_request
from emulators.commands.configuration import build_run_config
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import RECORD_FLAGS
from emulators.options.values import output_path

if TYPE_CHECKING:
    from emulators.base.source_locations import SourceLocation
    from emulators.cli.options.flags import OptionGroup
    from emulators.events.recording_reader import Recorded
    from emulators.runs.config import RunConfig


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class _ParsedRunOptions(ProgramRequest):
    """A request that has only the options which all commands share with `run`."""

    command = "run"


def config_from(
    options: argparse.Namespace, recorded: Recorded | None, called: str = ""
) -> RunConfig:
    """Return the configuration of a run from parsed options. `called` is ignored."""
    return build_run_config(build_request(options, _ParsedRunOptions), recorded)


def run(options: argparse.Namespace) -> int:
    """Run an algorithm with the parsed options, and return the exit status."""
    from emulators.cli.handlers.run import execute
    from emulators.cli.main import get_exit_status

    return get_exit_status(execute(options))


def add_record(group: OptionGroup, what: str, metavar: str = "FILE", **more: Any) -> None:
    """Add ``--record`` with the help text `what`. Other keywords go to `add_argument`."""
    add_option_with_aliases(
        group, *RECORD_FLAGS.split(), type=output_path, metavar=metavar, help=what, **more
    )


def add_budget(group: OptionGroup, what: str, **more: Any) -> None:
    """Add the time limit ``--budget`` with the help text `what`, as `add_record` does."""
    add_option_with_aliases(group, "--budget", "--time", metavar="SECONDS", help=what, **more)


class TableRow(NamedTuple):
    """A row of a table, with the arguments of a command that demonstrates its result."""

    cells: Sequence[str]
    tone: str
    command: Sequence[str] = ()


# These functions used to pass results to the website, which now shows what such a command prints.


def hand_over_verdict(
    text: str, tone: str, hint: str = "", place: SourceLocation | None = None
) -> None:
    """Ignore the verdict. This function exists only so that older commands still run."""


def hand_over_table(columns: Sequence[str], rows: Iterable[TableRow]) -> None:
    """Ignore the table. This function exists only so that older commands still run."""
