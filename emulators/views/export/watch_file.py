"""Reads a lecture's watch.toml, which says which run students are shown, and gives its captions."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Annotated, Literal

import msgspec
from msgspec import Meta, Struct

from emulators.support.base.input_limits import read_toml
from emulators.support.base.usage_error import UsageError, closest_match

_Positive = Annotated[int, Meta(ge=1)]
_NonNegative = Annotated[int, Meta(ge=0)]


class _CaptionEntry(Struct, forbid_unknown_fields=True):
    step: _NonNegative
    text: str
    answer: str = ""


class WatchFile(Struct, forbid_unknown_fields=True):
    """The content of a watch.toml. The names of the fields are the keys in the file."""

    algorithm: str
    devices: _Positive
    type: Literal["sync", "async"]
    seed: _NonNegative
    options: tuple[str, ...] = ()
    """Further command-line arguments for the run."""
    last: _Positive | None = None
    """The step at which the run is cut off, if it is not shown to its end."""
    caption: tuple[_CaptionEntry, ...] = ()
    operation_steps: bool = False
    """Whether the numbers of steps count the operations of clients too, as stepping does."""

    @property
    def arguments(self) -> list[str]:
        """The command-line arguments of the run, except the lecture. They identify a stored run."""
        return [
            f"--algorithm={self.algorithm}",
            f"--devices={self.devices}",
            f"--type={self.type}",
            f"--seed={self.seed}",
            *self.options,
        ]


def read_watch_file(path: Path) -> WatchFile:
    """Read and validate a watch.toml. Raises `UsageError`."""
    values = read_toml(path, "description of the captioned run")
    _check_keys(values, path)
    try:
        watch_file = msgspec.convert(values, WatchFile)
    except msgspec.ValidationError as error:
        # Make msgspec's message a clause on one line, without the ``$.`` before a key.
        message = " ".join(str(error).replace("`$.", "`").split())
        raise UsageError(f"{path}: {message[:1].lower()}{message[1:]}") from None
    _check_captions(watch_file.caption, path)
    return watch_file


def _check_keys(keys: Iterable[str], path: Path) -> None:
    known_keys = WatchFile.__struct_fields__
    for key in keys:
        if key in known_keys:
            continue
        if similar_key := closest_match(key, known_keys):
            hint = f"did you mean {similar_key}?"
        else:
            hint = f"the keys are {', '.join(known_keys)}"
        raise UsageError(f"{path}: there is no key {key!r}; {hint}")


def _check_captions(captions: Iterable[_CaptionEntry], path: Path) -> None:
    seen_steps: set[int] = set()
    for caption in captions:
        if caption.step in seen_steps:
            raise UsageError(f"{path}: step {caption.step} has two captions; merge them into one")
        if not caption.text.strip():
            raise UsageError(f"{path}: the caption of step {caption.step} has no text")
        seen_steps.add(caption.step)
