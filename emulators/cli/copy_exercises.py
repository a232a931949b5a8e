"""Command `new` of an installed framework: copies the exercise files into a folder."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

from emulators.cli.option_types import natural_number, path
from emulators.cli.parser import Parser, confirm, simple_parser
from emulators.files import write_whole
from emulators.network.scenario import scenario_files
from emulators.start.file_locations import INSTALLED, ORIGINALS, command
from emulators.usage_error import UsageError

_FILES = (
    "exercises/*",
    "ex9data/*",
    "exercise_runner*.py",
    "docs/device.md",
    "docs/lectures/[0-9R]*.md",
    "docs/lectures/pictures/*.svg",
)


def main(arguments: list[str]) -> int:
    """Run the command `new`: copy missing exercise files; existing ones remain unchanged."""
    options = parser().read(arguments)
    if options.lecture is not None:
        from emulators.cli.new_lecture import write_lecture

        return write_lecture(options, options.folder or "")
    folder = path(options.folder or ".")
    if not INSTALLED:
        raise UsageError(f"new: the exercises are in {ORIGINALS} already")
    copied = kept = 0
    try:
        for source, name in _files_to_copy():
            target = folder / name
            if os.path.lexists(target):
                kept += 1
                continue
            target.parent.mkdir(parents=True, exist_ok=True)
            write_whole(target, source.read_bytes())
            copied += 1
    except OSError as error:
        raise UsageError(
            f"new: cannot write {error.filename or folder}: {error.strerror}"
        ) from None
    confirm(
        options, f"{copied} new files in {folder.resolve()}; {kept} were there and stay as they are"
    )
    confirm(options, "  docs        the texts of the lectures, with tasks and hints")
    confirm(options, "  exercises   the files of the lectures, to work in")
    confirm(options, "  ex9data     the books of lecture 9")
    confirm(options, "  networks    examples of hostile networks, for --network")
    there = "" if folder.resolve() == Path.cwd() else f"cd {folder}, then "
    confirm(
        options, f"Begin with: {there}{command()} --lecture 0 --algorithm PingPong --type async"
    )
    return 0


def _files_to_copy() -> Iterator[tuple[Path, Path]]:
    """Return each file that a student gets, with its path in the new folder."""
    home = Path(ORIGINALS)
    for pattern in _FILES:
        for file in sorted(home.glob(pattern)):
            if file.is_file():
                yield file, file.relative_to(home)
    for file in scenario_files().values():
        yield file, Path("networks", file.name)


def parser() -> Parser:
    """Return the parser for the command-line options of `new`."""
    made = simple_parser(
        "new",
        "Copies lectures, exercises, books and examples of networks into a folder. "
        "No file that exists is changed.",
    )
    made.add_argument(
        "folder",
        nargs="?",
        metavar="DIR",
        help="the folder (default: the current one); with --lecture, the title",
    )
    lecture = "for instructors: write a small lecture with this number, to make your own of it"
    made.add_argument("--lecture", type=natural_number, metavar="N", help=lecture)
    return made
