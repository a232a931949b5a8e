"""The file watch.toml of a lecture: which run is shown to students, and its captions."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Literal

import msgspec
from msgspec import Meta, Struct

from emulators.base.input_limits import read_toml
from emulators.base.usage_error import UsageError, closest_match

_Positive = Annotated[int, Meta(ge=1)]


class _Caption(Struct, forbid_unknown_fields=True):
    step: Annotated[int, Meta(ge=0)]
    text: str
    answer: str = ""


class WatchFile(Struct, forbid_unknown_fields=True):
    """What watch.toml says. `options` are further words of a run; it is cut at the step `last`.

    With `operation_steps` its numbers count the operations of clients too, as stepping does.
    """

    algorithm: str
    devices: _Positive
    type: Literal["sync", "async"]
    seed: Annotated[int, Meta(ge=0)]
    options: tuple[str, ...] = ()
    last: _Positive | None = None
    caption: tuple[_Caption, ...] = ()
    operation_steps: bool = False

    @property
    def arguments(self) -> list[str]:
        """The run as somebody would type it, but for the lecture. A stored run is known by it."""
        names = ("algorithm", "devices", "type", "seed")
        return [*(f"--{name}={getattr(self, name)}" for name in names), *self.options]


def read_watch_file(path: Path) -> WatchFile:
    """Return what a watch.toml says. Raises `UsageError`."""
    values = read_toml(path, "description of the captioned run")
    for key in values:
        if key not in (known := WatchFile.__struct_fields__):
            meant = closest_match(key, known)
            hint = f"did you mean {meant}?" if meant else f"the keys are {', '.join(known)}"
            raise UsageError(f"{path}: there is no key {key!r}; {hint}")
    try:
        watched = msgspec.convert(values, WatchFile)
    except msgspec.ValidationError as error:
        words = " ".join(str(error).replace("`$.", "`").split())
        raise UsageError(f"{path}: {words[:1].lower()}{words[1:]}") from None
    steps: set[int] = set()
    for caption in watched.caption:
        if caption.step in steps:
            raise UsageError(f"{path}: step {caption.step} has two captions; merge them into one")
        if not caption.text.strip():
            raise UsageError(f"{path}: the caption of step {caption.step} has no text")
        steps.add(caption.step)
    return watched
