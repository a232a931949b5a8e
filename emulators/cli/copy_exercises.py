"""Command `new` of an installed framework: copies the exercise files into a folder."""

from __future__ import annotations

import argparse
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from emulators.cli.run_options import Parser, path
from emulators.network.scenario import SCENARIOS
from emulators.start.file_locations import INSTALLED, ORIGINALS, PROGRAM, command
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
    folder: Path = parser().parse_args(arguments).folder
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
            shutil.copyfile(source, target)
            copied += 1
    except OSError as error:
        raise UsageError(f"new: cannot write {error.filename}: {error.strerror}") from None
    print(f"{copied} new files in {folder.resolve()}; {kept} were there and stay as they are")
    print("  docs        the texts of the lectures, with tasks and hints")
    print("  exercises   the files of the lectures, to work in")
    print("  ex9data     the books of lecture 9")
    print("  networks    examples of hostile networks, for --network")
    there = "" if folder.resolve() == Path.cwd() else f"cd {folder}, then "
    print(f"Begin with: {there}{command()} --lecture 0 --algorithm PingPong --type async")
    return 0


def _files_to_copy() -> Iterator[tuple[Path, Path]]:
    """Return each file that a student gets, with its path in the new folder."""
    home = Path(ORIGINALS)
    for pattern in _FILES:
        for file in sorted(home.glob(pattern)):
            if file.is_file():
                yield file, file.relative_to(home)
    for file in sorted(SCENARIOS.glob("*.toml")):
        yield file, Path("networks", file.name)


def parser() -> argparse.ArgumentParser:
    """Return the parser for the command-line options of `new`."""
    made = Parser(
        prog=f"{PROGRAM} new",
        allow_abbrev=False,
        description="Copies lectures, exercises, books and examples of networks into a folder. "
        "No file that exists is changed.",
    )
    made.add_argument(
        "folder",
        nargs="?",
        type=path,
        default=path("."),
        metavar="DIR",
        help="the folder (default: the current one)",
    )
    return made
