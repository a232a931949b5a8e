"""Saved run: one recording that a person can step through again, and that `watch` plays.

With bookmarks it also has its story, so it plays where the program is missing or has changed.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import zlib
from collections.abc import Iterable
from pathlib import Path

import msgspec
from msgspec.structs import replace

from emulators.base.files import temporary_folder
from emulators.base.input_limits import MAX_LINE_BYTES
from emulators.base.usage_error import UsageError, warn
from emulators.export.repeated_run import repeated, replayed
from emulators.export.run_data import MOST_SEEN, about_run
from emulators.export.stored_story import DAMAGE, restored, stored
from emulators.runs.config import RunConfig
from emulators.runs.hidden_code import runs_reference_solution
from emulators.runs.prepared_run import Result, open_recording_for_writing, prepared
from emulators.runs.stepping.bookmark_file import (
    BookmarkedRecording,
    add_bookmarks_to_header,
    read_bookmarks,
)
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.runs.stepping.run_in_steps import config_of_branch, open_recording, save_recording
from emulators.runs.stepping.stepper import Stepper
from emulators.stand_ins.output_capture import capture_output, suppress_output
from emulators.visualization.description import Step
from emulators.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.visualization.story import Caption, Story, story_from


def save_run(config: RunConfig, stepper: Stepper, path: str | os.PathLike[str]) -> None:
    """Write the current branch of a stepper as a recording, with the bookmarks of all branches.

    Without bookmarks, the recording ends at the current step. With bookmarks, it ends at the
    furthest step that was reached. Raises `UsageError` if the file cannot be written.
    """
    path, bookmarks = Path(path), stepper.bookmarks
    if not bookmarks:
        save_recording(config, stepper, path)
        return
    story = story_of_branch(config, stepper)
    steps = [*map(_without_code, story.steps)]
    content = zlib.compress(msgspec.json.encode(stored(story, steps)))
    try:
        with temporary_folder() as folder:
            plain = folder / "run.jsonl"
            with (
                capture_output(),
                prepared(
                    _whole(config, stepper),
                    quiet=True,
                    record=plain,
                    program=stepper.branch.program,
                ) as run,
            ):
                run.run_and_record()
            with plain.open("rb") as source, open_recording_for_writing(path) as target:
                header = add_bookmarks_to_header(
                    source.readline(), stepper.branch, bookmarks, content
                )
                target.file.write(header)
                shutil.copyfileobj(source, target.file)
                target.commit()
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
    bookmarks.mark_saved()


def left_out_of_watch(stepper: Stepper) -> str:
    """Return in words that `watch` would not play some bookmarks, or an empty text."""
    count = len(stepper.bookmarks) - len(stepper.bookmarks.on_branch(stepper.branch))
    which = "1 bookmark is" if count == 1 else f"{count} bookmarks are"
    return f"{which} on other branches: kept in the file, but not played by watch" * (count > 0)


def _whole(config: RunConfig, stepper: Stepper) -> RunConfig:
    """Return the configuration that repeats the present branch to its furthest step."""
    with suppress_output():
        emulator = stepper.new_emulator()
        try:
            emulator.advance(stepper.furthest_position)
            return config_of_branch(config, stepper, emulator)
        finally:
            emulator.close()


def _without_code(step: Step) -> Step:
    devices = (replace(view, state=(), changed=(), place=None) for view in step.devices)
    return replace(step, devices=tuple(devices), refusals=())


def story_of_branch(config: RunConfig, stepper: Stepper) -> Story:
    """Return the story of the present branch so far, with its bookmarks as captions.

    That of a long run ends with its last bookmark.
    """
    bookmarks = stepper.bookmarks.on_branch(stepper.branch)
    marked = [bookmark.step for bookmark in bookmarks]
    last = min(stepper.furthest_position, max([MOST_SEEN, *marked]))
    ahead = last + MAX_BATCH_STEPS + 1  # a step shows what its device does next
    further = dataclasses.replace(config_of_branch(config, stepper), steps=ahead)
    with repeated(further, None, True, wanted=marked, program=stepper.branch.program) as (
        recorder,
        result,
    ):
        whole = recorder.story(result, about=_about(result))
    return _captioned(_up_to(whole, last), bookmarks)


def _up_to(whole: Story, last: int) -> Story:
    steps = tuple(step for step in whole.steps if step.number <= last)
    story = story_from(whole.title, whole.about, steps, whole.rows[: steps[-1].rows])
    return replace(story, sources=whole.sources)


def story_of_file(path: Path, exercises: Path | None = None, checks: tuple[str, ...] = ()) -> Story:
    """Return the story of a recording, with its bookmarks as captions. Raises `UsageError`.

    The program runs only if the file has no story, or a program or properties are named.
    The story of a reference solution comes without its code.
    """
    saved = read_bookmarks(path)
    bookmarks = [bookmark for bookmark in saved.bookmarks if bookmark.is_on(saved)]
    if saved.story and exercises is None and not checks:
        story = _story_in(saved, path)
    else:
        marked = [bookmark.step for bookmark in bookmarks]
        with replayed(path, exercises, checks, wanted=marked) as (recorder, result):
            story = recorder.story(result, about=_about(result))
        if result.departure:
            raise UsageError(
                f"the program does not reproduce the run in {path}: name the recorded one with "
                "--exercises DIR or --file FILE"
            )
        if result.config.steps is not None:  # its last step shows what happens after the cut
            config, stepper = open_recording(
                path, result.config.exercises, checks=result.config.checks, operations=True
            )
            with contextlib.closing(stepper):
                story = story_of_branch(config, stepper)
        if runs_reference_solution(result.config):
            story = replace(story, sources=())
    end = story.steps[-1].number
    for step in (bookmark.step for bookmark in bookmarks if bookmark.step > end):
        warn(f"{path}: the bookmark at step {step} is left out: the run ends with step {end}")
    return _captioned(replace(story, start=story.steps[0].number), bookmarks)


def _about(result: Result) -> str:
    """Return which run this is; that somebody has stepped through it is no kind of network."""
    config = result.config
    if config.type == "stepping":
        config = dataclasses.replace(config, type="sync" if config.synchronous else "async")
    return about_run(config, result.seed)


def _story_in(saved: BookmarkedRecording, path: Path) -> Story:
    try:
        unpacker = zlib.decompressobj()
        content = unpacker.decompress(saved.story, MAX_LINE_BYTES)
        if unpacker.eof:
            return restored(msgspec.json.decode(content))
    except (zlib.error, msgspec.MsgspecError, *DAMAGE):
        pass
    raise UsageError(
        f"{path}, line 1 is damaged: copy the file again, or open it with --replay and "
        "--type stepping, and save it again"
    )


def _captioned(story: Story, bookmarks: Iterable[Bookmark]) -> Story:
    end = story.steps[-1].number
    return replace(story, captions=captions_of(mark for mark in bookmarks if mark.step <= end))


def captions_of(bookmarks: Iterable[Bookmark]) -> tuple[Caption, ...]:
    """Return the bookmarks of one branch as captions, in the order of their steps."""
    captions = (Caption(bookmark.step, bookmark.text, bookmark.answer) for bookmark in bookmarks)
    return tuple(sorted(captions, key=lambda caption: caption.step))
