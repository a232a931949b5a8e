"""Saves a stepped run as a recording that can be stepped through again, or played by `watch`.

A recording with bookmarks also contains its story, so that it still plays if the program is missing
or has changed.
"""

from __future__ import annotations

import dataclasses
import os
import shutil
import zlib
from collections.abc import Iterable, Sequence
from contextlib import closing, suppress
from pathlib import Path

import msgspec
from msgspec.structs import replace

from emulators.engine.events.recording_reader import Recorded
from emulators.engine.stand_ins.output_capture import capture_output, suppress_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.prepared_run import Result, open_recording_for_writing, prepared
from emulators.execution.runs.replay import describe_possible_cause
from emulators.execution.runs.run_in_steps import config_of_branch, open_recording, save_recording
from emulators.execution.runs.stepping.bookmark_file import (
    BookmarkedRecording,
    add_bookmarks_to_header,
    read_bookmarks,
)
from emulators.execution.runs.stepping.bookmarks import Bookmark
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.files import temporary_folder
from emulators.support.base.input_limits import MAX_LINE_BYTES
from emulators.support.base.usage_error import UsageError, reporting_write_errors, warn
from emulators.support.base.user_paths import anchor_path
from emulators.views.export.repeated_run import (
    create_recorder,
    replay_with_recorder,
    run_with_recorder,
)
from emulators.views.export.run_data import MAX_DETAILED_STEPS, describe_run_setup
from emulators.views.export.stored_story import DAMAGE_ERRORS, pack_story, unpack_story
from emulators.views.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.views.visualization.story import Caption, Story, assemble_story

# -- saving


def save_run(config: RunConfig, stepper: Stepper, path: str | os.PathLike[str]) -> None:
    """Write the current branch of a stepper as a recording, with the bookmarks of all branches.

    Without bookmarks, the recording ends at the current step. With bookmarks, it ends at the
    furthest step that was reached. Raises `UsageError` if the file cannot be written.
    """
    path = anchor_path(path)
    if not stepper.bookmarks:
        save_recording(config, stepper, path)
        return
    compressed_story = _compress_story(build_branch_story(config, stepper))
    with reporting_write_errors(path), temporary_folder() as folder:
        plain_recording = folder / "run.jsonl"
        _record_whole_branch(config, stepper, plain_recording)
        _copy_with_bookmarks(plain_recording, path, stepper, compressed_story)
    stepper.bookmarks.mark_saved()


def _compress_story(story: Story) -> bytes:
    """Return a story as compressed JSON, without anything that would reveal the program."""
    steps = []
    for step in story.steps:
        devices = tuple(replace(view, state=(), changed=(), place=None) for view in step.devices)
        steps.append(replace(step, devices=devices, refusals=()))
    return zlib.compress(msgspec.json.encode(pack_story(story, steps)))


def _record_whole_branch(config: RunConfig, stepper: Stepper, path: Path) -> None:
    """Repeat the current branch up to its furthest step, and write its recording."""
    with capture_output():
        with suppress_output(), closing(stepper.new_emulator()) as emulator:
            emulator.advance(stepper.furthest_position)
            branch_config = config_of_branch(config, stepper, emulator)
        program = stepper.branch.program
        with prepared(branch_config, quiet=True, record=path, program=program) as run:
            run.run_and_record()


def _copy_with_bookmarks(
    source_path: Path, target_path: Path, stepper: Stepper, compressed_story: bytes
) -> None:
    # A bookmark that was saved earlier and is gone now was edited or removed on purpose.
    known_bookmarks = stepper.bookmarks.saved.union(stepper.bookmarks)
    with (
        source_path.open("rb") as source,
        open_recording_for_writing(target_path, known_bookmarks) as target,
    ):
        plain_header = source.readline()
        header = add_bookmarks_to_header(
            plain_header,
            stepper.branch,
            stepper.bookmarks,
            compressed_story,
            stepper.emulator.old_rules,
        )
        target.file.write(header)
        shutil.copyfileobj(source, target.file)
        target.commit()


def describe_unplayed_bookmarks(stepper: Stepper) -> str:
    """Return a note that `watch` will not play the bookmarks on other branches, or "" if none."""
    count = len(stepper.bookmarks) - len(stepper.bookmarks.on_branch(stepper.branch))
    if count == 0:
        return ""
    subject = "1 bookmark is" if count == 1 else f"{count} bookmarks are"
    return f"{subject} on other branches: kept in the file, but not played by watch"


# -- loading


def load_story(path: Path, exercises: Path | None = None, checks: tuple[str, ...] = ()) -> Story:
    """Return the story of a recording, with its bookmarks as captions. Raises `UsageError`.

    The program only runs if the file contains no story, or if `exercises` or `checks` are given.
    """
    recording = read_bookmarks(path)
    bookmarks = [bookmark for bookmark in recording.bookmarks if bookmark.is_on(recording)]
    if recording.story and exercises is None and not checks:
        story = _decompress_story(recording, path)
    else:
        bookmarked_steps = [bookmark.step for bookmark in bookmarks]
        story = _replay_story(path, exercises, checks, bookmarked_steps)

    end = story.steps[-1].number
    for bookmark in bookmarks:
        if bookmark.step > end:
            warn(
                f"{path}: the bookmark at step {bookmark.step} is left out: "
                f"the run ends with step {end}"
            )
    story = replace(story, start=story.steps[0].number)
    return _add_captions(story, bookmarks)


def _decompress_story(recording: BookmarkedRecording, path: Path) -> Story:
    with suppress(zlib.error, msgspec.MsgspecError, *DAMAGE_ERRORS):
        decompressor = zlib.decompressobj()
        # The limit keeps a small file from expanding until it fills the memory.
        content = decompressor.decompress(recording.story, MAX_LINE_BYTES)
        if decompressor.eof:
            return unpack_story(msgspec.json.decode(content))
    raise UsageError(
        f"{path}, line 1 is damaged: copy the file again, or open it with --replay and "
        "--type stepping, and save it again"
    )


def _replay_story(
    path: Path, exercises: Path | None, checks: tuple[str, ...], inspected_steps: Sequence[int]
) -> Story:
    """Replay a recording and return its story. The code of a reference solution is left out.

    Raises `UsageError` if the program does not reproduce the recorded run.
    """
    replay = replay_with_recorder(path, exercises, checks, inspected_steps=inspected_steps)
    with replay as (recorder, result):
        story = recorder.build_story(result, about=_describe_setup(result))
    if result.departure:
        problem = f"the program does not reproduce the run in {path}"
        with closing(Recorded(path)) as recorded:
            if possible_cause := describe_possible_cause(result.config, recorded):
                problem += f" (a possible cause: {possible_cause})"
        raise UsageError(f"{problem}: name the recorded one with --exercises DIR or --file FILE")

    is_cut_short = result.config.steps is not None
    if is_cut_short:
        # The last step shows what its device does next, which only a stepper can find out.
        config, stepper = open_recording(
            path, result.config.exercises, checks=result.config.checks, operations=True
        )
        with closing(stepper):
            story = build_branch_story(config, stepper)
    if runs_reference_solution(result.config):
        story = replace(story, sources=())
    return story


# -- the story of a branch


def build_branch_story(config: RunConfig, stepper: Stepper) -> Story:
    """Return the story of the current branch so far, with its bookmarks as captions.

    The story of a long run ends with its last bookmark.
    """
    bookmarks = stepper.bookmarks.on_branch(stepper.branch)
    bookmarked_steps = [bookmark.step for bookmark in bookmarks]
    step_limit = max([MAX_DETAILED_STEPS, *bookmarked_steps])
    last_step = min(stepper.furthest_position, step_limit)

    # A step shows what its device does next, so the run has to go on beyond the last one.
    steps_to_run = last_step + MAX_BATCH_STEPS + 1
    longer_config = dataclasses.replace(config_of_branch(config, stepper), steps=steps_to_run)
    recorder = create_recorder(longer_config)
    with run_with_recorder(
        longer_config, recorder, inspected_steps=bookmarked_steps, program=stepper.branch.program
    ) as result:
        longer_story = recorder.build_story(result, about=_describe_setup(result))
    return _add_captions(_truncate_story(longer_story, last_step), bookmarks)


def _truncate_story(story: Story, last_step: int) -> Story:
    steps = tuple(step for step in story.steps if step.number <= last_step)
    row_count = steps[-1].rows
    shorter_story = assemble_story(story.title, story.about, steps, story.rows[:row_count])
    return replace(shorter_story, sources=story.sources)


def _describe_setup(result: Result) -> str:
    """Describe the setup of a run, with the actual type of its network in place of "stepping"."""
    config = result.config
    if config.type == "stepping":
        network_type = "sync" if config.synchronous else "async"
        config = dataclasses.replace(config, type=network_type)
    return describe_run_setup(config, result.seed)


def _add_captions(story: Story, bookmarks: Iterable[Bookmark]) -> Story:
    end = story.steps[-1].number
    reached_bookmarks = [bookmark for bookmark in bookmarks if bookmark.step <= end]
    return replace(story, captions=bookmarks_to_captions(reached_bookmarks))


def bookmarks_to_captions(bookmarks: Iterable[Bookmark]) -> tuple[Caption, ...]:
    """Return the bookmarks of one branch as captions, in the order of their steps."""
    captions = [Caption(bookmark.step, bookmark.text, bookmark.answer) for bookmark in bookmarks]
    return tuple(sorted(captions, key=lambda caption: caption.step))
