"""Records and loads the captioned run of a lecture: a correct run that plays without its program.

The stored file has only what happened. The captions come from the lecture's watch.toml, and
everything that follows from the events and marks is worked out when the file is loaded.
"""

from __future__ import annotations

import contextlib
import json
import zlib
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig, prepared
from emulators.execution.runs.stepping.bookmarks import normalize_caption
from emulators.execution.runs.verdict import unfinished_parts, verdict_of
from emulators.support.base.input_limits import MAX_TEXT_BYTES, check_limit, read_bytes
from emulators.support.base.outcomes import BAD
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import command
from emulators.views.export.run_data import MAX_DETAILED_STEPS, RunRecorder
from emulators.views.export.stored_story import DAMAGE_ERRORS, pack_story, unpack_story
from emulators.views.export.watch_file import WatchFile, read_watch_file
from emulators.views.visualization.description import Step
from emulators.views.visualization.story import Caption, Story

FORMAT_VERSION = 1

# The fields that are not listed here would reveal the program, or follow from the listed ones.
_STORED_STEP_FIELDS = (
    "number",
    "rows",
    "event",
    "actor",
    "sentence",
    "detail",
    "above",
    "devices",
    "network",
    "lights",
    "changes_mark",
    "is_inner",
    "broadcast",
    "blocks",
    "tone",
    "is_end",
    "score",
    "batch",
    "time",
    "timers",
    "key_moment",
    "caveat",
)
_STORED_DEVICE_FIELDS = (
    "index",
    "label",
    "name",
    "flags",
    "condition",
    "marks",
    "related",
    "text",
    "color",
    "shape",
)


# -- loading


def load_captioned_run(lecture: Lecture) -> Story | None:
    """Return the captioned run of a lecture, or None if it has no watch.toml.

    Raises `UsageError` if the stored run is missing, damaged or out of date.
    """
    paths = current_course().captioned_run_paths(lecture.number)
    if paths is None:
        return None
    watch_path, stored_path = paths
    if not watch_path.is_file():
        return None

    watch_file = read_watch_file(watch_path)
    record_command = command("watch", "--lecture", str(lecture.number), "--record")
    if not stored_path.is_file():
        raise UsageError(f"the run of {watch_path} has not been recorded yet: {record_command}")
    run_key, story = _read_stored_run(stored_path)
    if run_key != _build_run_key(watch_file):
        raise UsageError(
            f"{watch_path} describes a different run from the recorded one: {record_command}"
        )
    _check_caption_steps(watch_file, story.steps, watch_path)
    captions = tuple(
        Caption(entry.step, normalize_caption(entry.text), normalize_caption(entry.answer))
        for entry in sorted(watch_file.caption, key=lambda entry: entry.step)
    )
    return replace(story, captions=captions)


def _read_stored_run(path: Path) -> tuple[list[Any], Story]:
    """Return the key of the run in a stored file, and its story. Raises `UsageError`."""
    file_content = read_bytes(path, "captioned run")
    with contextlib.suppress(*DAMAGE_ERRORS):
        content = json.loads(file_content)
        if content.pop("format") > FORMAT_VERSION:
            raise UsageError(f"{path} is from a newer release: update the framework to watch it")
        stored_checksum = content.pop("checksum")
        if stored_checksum == _compute_checksum(content):
            return content["run"], unpack_story(content["story"])
    raise UsageError(f"{path} is damaged: copy it again, or record it again")


# -- recording


def record_captioned_run(config: RunConfig, watched: WatchFile, path: Path) -> bytes:
    """Perform the run that a watch.toml describes, and return the content of the file to store.

    `watched` is the content of the watch.toml, and `path` its location. Raises `UsageError` if the
    run is not correct, or does not fit the captions.
    """
    story = _narrate_correct_run(with_default_checks(config))
    last_step = _choose_last_step(watched, story, path)
    steps = [_strip_program_details(step) for step in story.steps[: last_step + 1]]
    _check_caption_steps(watched, steps, path)

    content = {"run": _build_run_key(watched), "story": pack_story(story, steps)}
    header = {"format": FORMAT_VERSION, "checksum": _compute_checksum(content)}
    file_content = _encode_compactly(header | content)
    check_limit(len(file_content), MAX_TEXT_BYTES, f"bytes in the run of {path}")
    return file_content + b"\n"


def _narrate_correct_run(config: RunConfig) -> Story:
    """Perform a run and return its story. Raises `UsageError` if it fails or is incomplete."""
    recorder = RunRecorder()
    recorder.hide_attribute_names()
    with suppress_output(), prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, config.declared_lecture.picture)
        result = run.go()
        if result.outcome == "interrupted":
            raise KeyboardInterrupt
        verdict = verdict_of(result)
        if verdict.tone == BAD or unfinished_parts(result):
            raise UsageError(
                f"only a correct run can be recorded, and this one is not. {verdict.headline}"
            )
        return recorder.build_story(result, verdict)


def _choose_last_step(watch_file: WatchFile, story: Story, path: Path) -> int:
    end = story.steps[-1].number
    last = end if watch_file.last is None else watch_file.last
    if last > end:
        raise UsageError(f"{path}: last is {last}, but the run ends with step {end}")
    if last > MAX_DETAILED_STEPS:
        raise UsageError(
            f"{path}: {last:,} steps are too many to watch; set last to end the run earlier"
        )
    return last


def _strip_program_details(step: Step) -> Step:
    """Return a step without anything that would reveal the solution, such as state and code."""
    devices = tuple(_copy_fields(view, _STORED_DEVICE_FIELDS) for view in step.devices)
    return _copy_fields(replace(step, devices=devices), _STORED_STEP_FIELDS)


def _copy_fields[StructT: Struct](value: StructT, field_names: Iterable[str]) -> StructT:
    """Return a copy of a struct in which all but the named fields have their defaults."""
    fields = {name: getattr(value, name) for name in field_names}
    return type(value)(**fields)


# -- what loading and recording share


def _build_run_key(watch_file: WatchFile) -> list[Any]:
    """Return the JSON value that identifies the run of a watch.toml, whatever its captions are."""
    run_key: list[Any] = [watch_file.arguments, watch_file.last]
    if watch_file.operation_steps:
        run_key.append("operation_steps")
    return run_key


def _check_caption_steps(watch_file: WatchFile, steps: Sequence[Step], path: Path) -> None:
    if not watch_file.caption:
        return
    last_caption_step = max(caption.step for caption in watch_file.caption)
    end = steps[-1].number
    if last_caption_step > end:
        raise UsageError(
            f"{path}: a caption is at step {last_caption_step}, but the run ends with step {end}"
        )


def _compute_checksum(content: dict[str, Any]) -> int:
    return zlib.crc32(_encode_compactly(content))


def _encode_compactly(content: dict[str, Any]) -> bytes:
    return json.dumps(content, separators=(",", ":")).encode()
