"""Command `watch`: plays or exports a saved run, or the captioned run of a lecture."""

from __future__ import annotations

import argparse
import shutil
import sys
import textwrap
from dataclasses import replace
from pathlib import Path

from emulators.base.files import write_atomically
from emulators.base.outcomes import OPEN
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import command
from emulators.bootstrap.progress import Progress
from emulators.bootstrap.status_line import hide_status_line
from emulators.cli.options import run_options
from emulators.cli.options.parser import (
    CommandParser,
    add_program_options,
    build_request,
    build_simple_parser,
    print_unless_quiet,
    warn_of_ignored,
)
from emulators.cli.slide_export import export_slides
from emulators.cli.stepping.step_text import (
    CHANGE_MARKER,
    format_device_lines,
    format_headline,
    format_sentence,
)
from emulators.cli.terminal.display_check import can_open_window
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.result import CommandResult
from emulators.commands.run_request import RunRequest
from emulators.course.catalog import current_course
from emulators.course.declaration import Lecture
from emulators.export.captioned_run import load_captioned_run, record_captioned_run
from emulators.export.formats import SLIDE_FORMATS, check_path
from emulators.export.html_page import render_page
from emulators.export.run_data import story_to_data
from emulators.export.saved_run import load_story
from emulators.export.watch_file import WatchFile, read_watch_file
from emulators.options.declaration import options_of
from emulators.options.run_options import RunOptions
from emulators.options.values import output_path, whole_number
from emulators.options.values import path as input_path
from emulators.runs.config import RunConfig, exercise_file
from emulators.visualization.story import Story

_OWN_KEYS = ("lecture", "algorithm", "devices", "type", "seed", "exercises", "file")
"""The options of a run that watch.toml has keys for, or that follow from its lecture."""
_WIDEST = 100


class Watched(CommandResult):
    """The captioned run of a lecture, for a host that plays it itself."""

    def __init__(self, story: Story) -> None:
        super().__init__(f"{story.title}: {story.about}", OPEN)
        self.captioned = story


def show(options: argparse.Namespace) -> Watched | int:
    """Play, write or record the captioned run of a lecture, or a saved run."""
    if options.html:
        check_path(options.html, ".html")
    if options.to:
        check_path(options.to, ".html", *SLIDE_FORMATS)
    story = _of_lecture(options) if options.recording is None else _of_file(options)
    if options.html or options.to:
        for target in filter(None, (options.html, options.to)):
            _export(story, target, options)
    elif options.host.is_confined:
        return Watched(story)
    elif not options.record or options.gui is not None:
        with hide_status_line():
            return _play(story, options.gui)
    return 0


def _of_lecture(options: argparse.Namespace) -> Story:
    if options.lecture is None:
        raise UsageError(f"give --lecture or the file of a saved run; {_which_have_one()}")
    lecture = current_course().lecture(options.lecture)
    if options.record:
        _record(lecture, options)
    else:
        warn_of_ignored(options, ("exercises",), "without --record: no program runs")
    story = load_captioned_run(lecture)
    if story is None:
        raise UsageError(f"{lecture} has no captioned run; {_which_have_one()}")
    return story


def _of_file(options: argparse.Namespace) -> Story:
    if options.lecture is not None or options.record:
        flag = "--record" if options.record else "--lecture"
        raise UsageError(
            f"{flag} is for a lecture's run: leave out either that option or {options.recording}"
        )
    with Progress("Opening the run"):
        return load_story(options.recording, options.exercises)


def _export(story: Story, target: Path, options: argparse.Namespace) -> None:
    warning = ""
    if target.suffix.lower() in SLIDE_FORMATS:
        warning = export_slides(story, target)
    else:
        _write(target, render_page(story_to_data(story)).encode())
    print_unless_quiet(options, f"Written: {target}")
    if warning:
        warn(warning)


def _which_have_one() -> str:
    numbers = [*map(str, filter(current_course().has_captioned_run, current_course()))]
    if not numbers:
        return "no lecture of this course has a watch.toml (docs/reference/formats.md)"
    example = command("watch", "--lecture", numbers[0])
    return f"there is a run to watch for {', '.join(numbers)}, as in: {example}"


def _write(path: Path, content: bytes) -> None:
    try:
        write_atomically(path, content)
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None


# -- recording


def _record(lecture: Lecture, options: argparse.Namespace) -> None:
    files = current_course().captioned_run_paths(lecture.number)
    if files is None:
        raise UsageError(f"{lecture} needs a declaration, with its watch.toml next to it")
    path, stored = files
    watched = read_watch_file(path)
    config = build_watch_config(lecture, watched, path, options.exercises)
    _write(stored, record_captioned_run(config, watched, path))
    print_unless_quiet(options, f"Written: {stored}, with a run of {exercise_file(config)}")


def build_watch_config(
    lecture: Lecture, watched: WatchFile, path: Path, exercises: Path | None = None
) -> RunConfig:
    """Return the run of the watch.toml at `path`; by default that of the lecture's solution."""
    course = current_course()
    flags = [known.flag for name, known in options_of(RunOptions).items() if name not in _OWN_KEYS]
    for word in watched.options:
        if word.startswith("-") and word.partition("=")[0] not in flags:
            known = ", ".join(flags)
            raise UsageError(f"{path}: options cannot contain {word!r}; choose from {known}")
    solution = course.solution_path(lecture.number)
    given = {name: getattr(watched, name) for name in _OWN_KEYS if hasattr(watched, name)}
    try:
        options = run_options.build_parser().read(
            watched.options, {"lecture": lecture.number, **given}
        )
        options.exercises = exercises or (solution.parent if solution.is_file() else None)
        config = build_run_config(build_request(options, RunRequest))
    except UsageError as error:
        raise UsageError(f"{path}: {error}") from None
    prepare_data(config)
    return replace(config, operation_steps=watched.operation_steps)


# -- playing


def _play(story: Story, gui: bool | None) -> int:
    if gui is not False and can_open_window(bool(gui), "watching"):
        from emulators.window.app import play_story

        return play_story(story)
    _print(story)
    return 0


def _print(story: Story) -> None:
    """Print the captions with their steps. A person at a terminal goes on with Enter."""
    is_asked = sys.stdin is not None and sys.stdin.isatty() and sys.stdout.isatty()
    print(f"{story.title}: {story.about}\n{CHANGE_MARKER} marks what a step changed")
    for number, caption in enumerate(story.captions, 1):
        step = story.steps[caption.step]
        print(f"\n{format_headline(step, together=not step.is_inner)}")
        if step.above:
            print(f"  ({format_sentence(step.above)})")
        for line in format_device_lines(step, step.devices):
            print(line)
        count = f"{number}/{len(story.captions)}"
        if caption.answer:
            _say(f"{count} Guess first: {caption.text}")
            is_asked = is_asked and _waited("Enter shows the answer ")
            _say(f"Answer: {caption.answer}")
        else:
            _say(f"{count} {caption.text}")
        if number < len(story.captions):
            is_asked = is_asked and _waited("Enter continues ")
    end = story.steps[-1]
    if all(caption.step != end.number for caption in story.captions):
        print(f"\n{format_headline(end)}", *format_device_lines(end, end.devices), sep="\n")


def _say(text: str) -> None:
    print(textwrap.fill(text, min(shutil.get_terminal_size().columns, _WIDEST)))


def _waited(prompt: str) -> bool:
    """Wait for a line; return False if none will come."""
    print(prompt, end="", flush=True)
    return bool(sys.stdin.readline())


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `watch`."""
    made = build_simple_parser(
        "watch",
        "Plays a correct run of a lecture's algorithm, with captions. It does not need a solution "
        "and does not reveal one. If you pass a file, it plays the run saved in that file, from "
        "bookmark to bookmark.",
    )
    add = made.add_argument
    add(
        "recording",
        nargs="?",
        type=input_path,
        metavar="FILE",
        help="a saved run to play instead of a lecture's run",
    )
    add("--lecture", type=whole_number, metavar="N", help="play the run for this lecture")
    add(
        "--gui",
        action=argparse.BooleanOptionalAction,
        help=(
            "play the run in a window, or in the terminal (default: a window if there is a display)"
        ),
    )
    add(
        "--html",
        type=output_path,
        metavar="FILE",
        help="write an HTML replay instead of playing the run",
    )
    add(
        "--to",
        type=output_path,
        metavar="FILE",
        help=(
            "write slides (.pdf) or an animation (.gif), with one slide or frame for each caption "
            "or bookmark"
        ),
    )
    record = (
        "for instructors: record and store the run that the lecture's watch.toml describes; the "
        "reference solution is used by default"
    )
    add("--record", action="store_true", help=record)
    add_program_options(made)
    return made
