"""The `watch` command: plays or exports a saved run, or the captioned run of a lecture.

An instructor describes a lecture's run in watch.toml and stores it with ``--record``. Students can
then watch it without having a solution.
"""

from __future__ import annotations

import argparse
import shutil
import sys
import textwrap
from dataclasses import replace
from pathlib import Path

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.result import EXIT_FAILURE, CommandResult
from emulators.commands.run_request import RunRequest
from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import RunOptions
from emulators.engine.options.values import output_path, whole_number
from emulators.engine.options.values import path as input_path
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.support.base.files import write_atomically
from emulators.support.base.outcomes import OPEN
from emulators.support.base.usage_error import UsageError, reporting_write_errors, warn
from emulators.support.bootstrap.file_locations import command
from emulators.support.bootstrap.progress import Progress
from emulators.support.bootstrap.status_line import hide_status_line
from emulators.ui.cli.options import run_options
from emulators.ui.cli.options.flags import add_program_options
from emulators.ui.cli.options.parsed_options import (
    build_request,
    print_unless_quiet,
    warn_of_ignored,
)
from emulators.ui.cli.options.parser import CommandParser, build_simple_parser
from emulators.ui.cli.slide_export import export_slides
from emulators.ui.cli.stepping.step_text import (
    CHANGE_MARKER,
    format_device_lines,
    format_headline,
    format_sentence,
)
from emulators.ui.cli.terminal.display_check import can_open_window
from emulators.views.export.captioned_run import load_captioned_run, record_captioned_run
from emulators.views.export.formats import SLIDE_FORMATS, check_path
from emulators.views.export.html_page import render_page
from emulators.views.export.run_data import story_to_data
from emulators.views.export.saved_run import load_story
from emulators.views.export.watch_file import WatchFile, read_watch_file
from emulators.views.visualization.story import Story

_RESERVED_OPTIONS = ("lecture", "algorithm", "devices", "type", "seed", "exercises", "file")
"""The run options that the `options` list in watch.toml must not contain. They have their own keys
there, or follow from the lecture."""
_MAX_CAPTION_WIDTH = 100


class WatchResult(CommandResult):
    """The result for a host that plays the story itself, which it finds in `captioned`."""

    def __init__(self, story: Story) -> None:
        super().__init__(f"{story.title}: {story.about}", OPEN)
        self.captioned = story


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `watch`."""
    parser = build_simple_parser(
        "watch",
        "Plays a correct run of a lecture's algorithm, with captions. It does not need a solution "
        "and does not reveal one. If you pass a file, it plays the run saved in that file, from "
        "bookmark to bookmark.",
        "0 success; 1 the saved run that was played has gone wrong",
    )
    parser.main_flags = "--lecture --gui --html --to"
    parser.add_argument(
        "recording",
        nargs="?",
        type=input_path,
        metavar="FILE",
        help="a saved run to play instead of a lecture's run",
    )
    parser.add_argument(
        "--lecture", type=whole_number, metavar="N", help="play the run for this lecture"
    )
    parser.add_argument(
        "--gui",
        action=argparse.BooleanOptionalAction,
        help=(
            "play the run in a window, or in the terminal (default: a window if there is a display)"
        ),
    )
    parser.add_argument(
        "--html",
        type=output_path,
        metavar="FILE",
        help="write an HTML replay instead of playing the run",
    )
    parser.add_argument(
        "--to",
        type=output_path,
        metavar="FILE",
        help=(
            "write slides (.pdf) or an animation (.gif), with one slide or frame for each caption "
            "or bookmark"
        ),
    )
    parser.add_argument(
        "--record",
        action="store_true",
        help=(
            "for instructors: record and store the run that the lecture's watch.toml describes; "
            "the reference solution is used by default"
        ),
    )
    add_program_options(parser, "use this file instead of the lecture's exercise file")
    return parser


def execute(options: argparse.Namespace) -> WatchResult | int:
    """Play, export or record a lecture's captioned run, or play or export a saved run.

    Return the exit status. A host that cannot open a window, such as the web site, gets the story
    instead, and plays it itself.
    """
    if options.html:
        check_path(options.html, ".html")
    if options.to:
        check_path(options.to, ".html", *SLIDE_FORMATS)

    if options.recording is None:
        story = _load_lecture_story(options)
    elif options.lecture is not None or options.record:
        flag = "--record" if options.record else "--lecture"
        raise UsageError(
            f"{flag} is for a lecture's run: leave out either that option or {options.recording}"
        )
    else:
        with Progress("Opening the run"):
            story = load_story(options.recording, options.exercises)

    targets = [target for target in (options.html, options.to) if target]
    if targets:
        for target in targets:
            _export_story(story, target, options)
        return 0
    if options.host.is_confined:
        return WatchResult(story)
    if options.record and options.gui is None:  # --record only plays with --gui or --no-gui
        return 0

    with hide_status_line():
        # `gui` is None if the user has passed neither --gui nor --no-gui.
        if options.gui is not False and can_open_window(bool(options.gui), doing="watching"):
            from emulators.ui.window.app import play_story

            return play_story(story)
        _play_in_terminal(story)
    return EXIT_FAILURE if story.steps[-1].has_failed else 0


def _load_lecture_story(options: argparse.Namespace) -> Story:
    """Return the captioned run of ``--lecture``. With ``--record``, record it anew first."""
    if options.lecture is None:
        raise UsageError(f"give --lecture or the file of a saved run; {_describe_available_runs()}")
    lecture = current_course().lecture(options.lecture)
    if options.record:
        _record_lecture_run(lecture, options)
    else:
        warn_of_ignored(options, ("exercises",), "without --record: no program runs")
    story = load_captioned_run(lecture)
    if story is None:
        raise UsageError(f"{lecture} has no captioned run; {_describe_available_runs()}")
    return story


def _describe_available_runs() -> str:
    course = current_course()
    numbers = [str(number) for number in course if course.has_captioned_run(number)]
    if not numbers:
        return "no lecture of this course has a watch.toml (docs/how-to/courses.md)"
    example = command("watch", "--lecture", numbers[0])
    return f"there is a run to watch for {', '.join(numbers)}, as in: {example}"


def _export_story(story: Story, target: Path, options: argparse.Namespace) -> None:
    """Write a story as slides or as an HTML replay, depending on the suffix of `target`."""
    warning = ""
    if target.suffix.lower() in SLIDE_FORMATS:
        warning = export_slides(story, target)
    else:
        _write_file(target, render_page(story_to_data(story)).encode())
    print_unless_quiet(options, f"Written: {target}")
    if warning:
        warn(warning)


def _write_file(path: Path, content: bytes) -> None:
    with reporting_write_errors(path):
        write_atomically(path, content)


# -- recording


def _record_lecture_run(lecture: Lecture, options: argparse.Namespace) -> None:
    """Perform the run that a lecture's watch.toml describes, and store it with its captions."""
    paths = current_course().captioned_run_paths(lecture.number)
    if paths is None:
        raise UsageError(f"{lecture} needs a declaration, with its watch.toml next to it")
    watch_path, run_path = paths
    watch_file = read_watch_file(watch_path)
    config = build_watch_config(lecture, watch_file, watch_path, options.exercises)
    _write_file(run_path, record_captioned_run(config, watch_file, watch_path))
    print_unless_quiet(options, f"Written: {run_path}, with a run of {exercise_file(config)}")


def build_watch_config(
    lecture: Lecture, watched: WatchFile, path: Path, exercises: Path | None = None
) -> RunConfig:
    """Return the configuration of the run that a lecture's watch.toml describes.

    `watched` is the parsed file, and `path` is its path, for error messages. The program is taken
    from `exercises`, or else from the lecture's reference solution if there is one.
    """
    allowed_flags = [
        option.flag
        for name, option in options_of(RunOptions).items()
        if name not in _RESERVED_OPTIONS
    ]
    for argument in watched.options:
        flag, _, _ = argument.partition("=")
        if flag.startswith("-") and flag not in allowed_flags:
            choices = ", ".join(allowed_flags)
            raise UsageError(f"{path}: options cannot contain {argument!r}; choose from {choices}")

    solution = current_course().solution_path(lecture.number)
    if exercises is None and solution.is_file():
        exercises = solution.parent
    # A watch.toml sets the reserved options with keys of their own, and not in its `options`.
    preset_options = {"lecture": lecture.number}
    for name in _RESERVED_OPTIONS:
        if hasattr(watched, name):
            preset_options[name] = getattr(watched, name)
    try:
        options = run_options.build_parser().read(watched.options, preset_options)
        options.exercises = exercises
        config = build_run_config(build_request(options, RunRequest))
    except UsageError as error:
        raise UsageError(f"{path}: {error}") from None
    prepare_data(config)
    return replace(config, operation_steps=watched.operation_steps)


# -- playing


def _play_in_terminal(story: Story) -> None:
    """Print each caption with its step, and then the last step. At a terminal, wait for Enter."""
    pager = _Pager()
    print(f"{story.title}: {story.about}\n{CHANGE_MARKER} marks what a step changed")
    for number, caption in enumerate(story.captions, start=1):
        step = story.steps[caption.step]
        print(f"\n{format_headline(step, together=not step.is_inner)}")
        if step.above:
            print(f"  ({format_sentence(step.above)})")
        for line in format_device_lines(step, step.devices):
            print(line)
        position = f"{number}/{len(story.captions)}"
        if caption.answer:
            _print_wrapped(f"{position} Guess first: {caption.text}")
            pager.wait_for_enter("Enter shows the answer ")
            _print_wrapped(f"Answer: {caption.answer}")
        else:
            _print_wrapped(f"{position} {caption.text}")
        if number < len(story.captions):
            pager.wait_for_enter("Enter continues ")

    last_step = story.steps[-1]
    if all(caption.step != last_step.number for caption in story.captions):
        print(f"\n{format_headline(last_step)}")
        for line in format_device_lines(last_step, last_step.devices):
            print(line)


def _print_wrapped(text: str) -> None:
    width = min(shutil.get_terminal_size().columns, _MAX_CAPTION_WIDTH)
    print(textwrap.fill(text, width))


class _Pager:
    """Pauses the output for a user at a terminal, until their input ends."""

    def __init__(self) -> None:
        self._is_interactive = sys.stdin is not None and sys.stdin.isatty() and sys.stdout.isatty()

    def wait_for_enter(self, prompt: str) -> None:
        """Print a prompt and wait for a line, unless there is nobody to type one."""
        if not self._is_interactive:
            return
        print(prompt, end="", flush=True)
        if not sys.stdin.readline():  # the end of the input, as after Ctrl-D
            self._is_interactive = False
