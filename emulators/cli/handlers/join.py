"""The command `join`: makes one recording of those of several machines."""

from __future__ import annotations

from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import command
from emulators.cli.options.parser import build_simple_parser, print_unless_quiet
from emulators.events.recorder import write_recording
from emulators.processes.history import GlobalHistory
from emulators.processes.history_files import CORRUPTION_ERRORS, join_history_parts
from emulators.runs.prepared_run import open_recording_for_writing


def main(arguments: list[str]) -> int:
    """Merge the recordings of several machines into one; return the exit status."""
    parser = build_simple_parser(
        "join",
        "Merges the partial recordings of a run on several machines into one recording that can "
        "be replayed.",
    )
    parser.add_argument("file", type=Path, metavar="FILE", help="the recording to write")
    parser.add_argument(
        "parts",
        type=Path,
        nargs="+",
        metavar="PART",
        help="the partial recordings, one for each device",
    )
    options = parser.read(arguments)
    if options.file in options.parts:
        raise UsageError(f"join: {options.file} is a part; name the recording to write first")
    header, ended, histories = join_history_parts(options.parts)
    try:
        merged = GlobalHistory(histories, header.devices, [])
    except CORRUPTION_ERRORS:
        raise UsageError("join: a part is damaged: record the run again") from None
    header.options |= {
        "lives": [life.as_list() for life in merged.incarnations],
        "end": merged.end_time,
    }
    with open_recording_for_writing(options.file) as target:
        write_recording(target.file, header, merged.recording_lines(ended))
        target.commit()
    if problem := merged.find_inconsistency():
        raise UsageError(f"join: the parts do not fit together: {problem}")
    print_unless_quiet(
        options,
        f"{options.file}: {len(merged.entries)} decisions and events of {header.devices} devices",
    )
    print_unless_quiet(options, f"Run it again: {command('--replay', options.file)}")
    return 0
