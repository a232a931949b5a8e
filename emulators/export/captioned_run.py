"""Captioned run of a lecture: a right run that is stored without its program, and plays anywhere.

The stored file has only what has happened. Captions come from watch.toml, and all that follows from
events and marks is worked out when it is opened.
"""

from __future__ import annotations

import json
import zlib
from collections.abc import Sequence
from pathlib import Path
from typing import Any, TypeVar

from msgspec.structs import replace

from emulators.base.input_limits import MAX_TEXT_BYTES, check_limit, read_bytes
from emulators.base.outcomes import BAD
from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import command
from emulators.course.catalog import current_course
from emulators.course.declaration import Lecture
from emulators.export import stored_story
from emulators.export.run_data import MOST_SEEN, RunRecorder
from emulators.export.watch_file import WatchFile, read_watch_file
from emulators.runs.default_checks import with_default_checks
from emulators.runs.run import RunConfig, prepared
from emulators.runs.stepping.bookmarks import normalize_caption
from emulators.runs.verdict import untouched_parts, verdict_of
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.description import DeviceView, Step
from emulators.visualization.story import Caption, Story

FORMAT = 1
_STORED = {
    Step: (
        *("number", "rows", "event", "actor", "sentence", "detail", "above", "devices", "network"),
        *("lights", "changes_mark", "is_inner", "broadcast", "blocks", "tone", "is_end", "score"),
        *("batch", "time", "timers", "key_moment"),
    ),
    DeviceView: (
        *("index", "label", "name", "flags", "condition", "marks", "related", "text", "color"),
        "shape",
    ),
}
"""The fields that are stored. The others tell of the program, or follow from these."""
_Value = TypeVar("_Value", Step, DeviceView)


def captioned_run(lecture: Lecture) -> Story | None:
    """Return the captioned run of a lecture, or None if it has none. Raises `UsageError`."""
    files = current_course().captioned_run_paths(lecture.number)
    if files is None or not files[0].is_file():
        return None
    path, stored = files
    watched = read_watch_file(path)
    again = command("watch", "--lecture", str(lecture.number), "--record")
    if not stored.is_file():
        raise UsageError(f"the run of {path} has not been recorded yet: {again}")
    run, story = _read(stored)
    if run != _run_of(watched):
        raise UsageError(f"{path} describes a different run from the recorded one: {again}")
    return replace(story, captions=_captions(watched, story.steps, path))


def recording_of(config: RunConfig, watched: WatchFile, path: Path) -> bytes:
    """Return the file to store for the run of the watch.toml at `path`.

    Raises `UsageError` if the run is not right, or does not fit the captions.
    """
    story = _right_run(with_default_checks(config))
    end = story.steps[-1].number
    last = end if watched.last is None else watched.last
    if last > end:
        raise UsageError(f"{path}: last is {last}, but the run ends with step {end}")
    if last > MOST_SEEN:
        raise UsageError(
            f"{path}: {last:,} steps are too many to watch; set last to end the run earlier"
        )
    steps = tuple(map(_without_program, story.steps[: last + 1]))
    _captions(watched, steps, path)
    content = {"run": _run_of(watched), "story": stored_story.stored(story, steps)}
    recording = _encoded({"format": FORMAT, "checksum": zlib.crc32(_encoded(content)), **content})
    check_limit(len(recording), MAX_TEXT_BYTES, f"bytes in the run of {path}")
    return recording + b"\n"


def _right_run(config: RunConfig) -> Story:
    recorder = RunRecorder()
    recorder.name_no_attributes()
    with suppress_output(), prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, config.declared_lecture.picture)
        result = run.go()
        if result.ended == "interrupted":
            raise KeyboardInterrupt
        verdict = verdict_of(result)
        if verdict.tone == BAD or result.todos or untouched_parts(config):
            raise UsageError(
                f"only a correct run can be recorded, and this one is not. {verdict.headline}"
            )
        return recorder.story(result, verdict)


def _without_program(step: Step) -> Step:
    devices = tuple(map(_stored, step.devices))
    return _stored(replace(step, devices=devices, above=() if step.is_rule else step.above))


def _stored(value: _Value) -> _Value:
    return type(value)(**{name: getattr(value, name) for name in _STORED[type(value)]})


def _run_of(watched: WatchFile) -> list[Any]:
    return [watched.arguments, watched.last, *["operation_steps"] * watched.operation_steps]


def _encoded(content: dict[str, Any]) -> bytes:
    return json.dumps(content, separators=(",", ":")).encode()


def _read(stored: Path) -> tuple[list[Any], Story]:
    """Return which run a stored file has, and its story."""
    recording = read_bytes(stored, "captioned run")
    try:
        content = json.loads(recording)
        if content.pop("format") > FORMAT:
            raise UsageError(f"{stored} is from a newer release: update the framework to watch it")
        if content.pop("checksum") == zlib.crc32(_encoded(content)):
            return content["run"], stored_story.restored(content["story"])
    except stored_story.DAMAGE:
        pass
    raise UsageError(f"{stored} is damaged: copy it again, or record it again")


def _captions(watched: WatchFile, steps: Sequence[Step], path: Path) -> tuple[Caption, ...]:
    captions = sorted(watched.caption, key=lambda caption: caption.step)
    if captions and captions[-1].step > (end := steps[-1].number):
        step = captions[-1].step
        raise UsageError(f"{path}: a caption is at step {step}, but the run ends with step {end}")
    return tuple(
        Caption(caption.step, normalize_caption(caption.text), normalize_caption(caption.answer))
        for caption in captions
    )
