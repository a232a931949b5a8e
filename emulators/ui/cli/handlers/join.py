"""The `join` command: merges the partial recordings of several machines into one."""

from __future__ import annotations

from emulators.engine.events.header_schema import StopReason
from emulators.engine.events.recorder import write_recording
from emulators.engine.options import values
from emulators.execution.processes.history_files import join_history_parts
from emulators.execution.runs.prepared_run import open_recording_for_writing
from emulators.support.base.output_checks import is_same_file
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import command
from emulators.ui.cli.options.parsed_options import print_unless_quiet
from emulators.ui.cli.options.parser import build_simple_parser

_STOP_REASONS: dict[str, StopReason] = {"done": "ended", "interrupted": "interrupted"}


def main(arguments: list[str]) -> int:
    """Merge the recordings of several machines into one, and return the exit status."""
    parser = build_simple_parser(
        "join",
        "Merges the partial recordings of a run on several machines into one recording that can "
        "be replayed.",
    )
    parser.add_argument("file", type=values.path, metavar="FILE", help="the recording to write")
    parser.add_argument(
        "parts",
        type=values.path,
        nargs="+",
        metavar="PART",
        help="the partial recordings, one for each device",
    )
    options = parser.read(arguments)

    if any(is_same_file(options.file, part) for part in options.parts):
        raise UsageError(f"join: {options.file} is a part; name the recording to write first")
    header, run_end, history = join_history_parts(options.parts)
    if problem := history.find_inconsistency():
        raise UsageError(f"join: the parts do not fit together: {problem}")
    header.options |= history.header_options(_STOP_REASONS.get(run_end, "limit"))
    with open_recording_for_writing(options.file) as target:
        write_recording(target.file, header, history.recording_lines(run_end))
        target.commit()
    print_unless_quiet(
        options,
        f"{options.file}: {len(history.entries)} decisions and events of {header.devices} devices",
        f"Run it again: {command('--replay', options.file)}",
    )
    return 0
