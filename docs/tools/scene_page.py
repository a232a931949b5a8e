"""Reads the scenes in docs/lectures/scenes.md, so that they can be played as they are written.

The page is ordinary prose for instructors. A few fixed phrases in it are *cues*: something to do in
the window, or something that the class sees there.

| phrase | cue |
| --- | --- |
| choose *Submit X* at server 0 | `Choose` |
| press Space, press C twice, press Shift+Space 3 times | `Press` |
| run until `leader`, run until `Vote` twice | `RunUntil` |
| type the action `lose Reply` | `TypeAction` |
| cut off `0 1` | `CutOff` |
| the headline says “Blocked…” | `Headline` |
| *log* shows `X`, `X` and `Y` | `Annotation` |
| a block quotation | `KeyMoment` |

Italics, code and quotations outside of a cue are an error, because nothing would check them.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

PAGE = Path(__file__).resolve().parents[1] / "lectures" / "scenes.md"


@dataclass(frozen=True)
class Choose:
    """Open the menu of the device with this name, and click an item."""

    item: str
    device: str


@dataclass(frozen=True)
class Press:
    """Press a key, such as ``Shift+Space``."""

    key: str
    times: int = 1


@dataclass(frozen=True)
class RunUntil:
    """Press U, type a condition, and press Enter."""

    condition: str
    times: int = 1


@dataclass(frozen=True)
class TypeAction:
    """Press Ctrl+T, type an action, and press Enter."""

    action: str


@dataclass(frozen=True)
class CutOff:
    """Press P, type the devices on one side of a partition, and press Enter."""

    devices: str


@dataclass(frozen=True)
class Headline:
    """The headline has this text, in which ``…`` stands for anything."""

    text: str


@dataclass(frozen=True)
class Annotation:
    """The devices whose annotation of this name has a value show these values, in order."""

    name: str
    values: tuple[str, ...]


@dataclass(frozen=True)
class KeyMoment:
    """The step is a key moment, and has this sentence as its headline."""

    sentence: str


Cue = Choose | Press | RunUntil | TypeAction | CutOff | Headline | Annotation | KeyMoment


@dataclass(frozen=True)
class Scene:
    """The scene of one lecture: the `arguments` of its command, and its cues in order."""

    lecture: int
    arguments: tuple[str, ...]
    cues: tuple[Cue, ...]


def _parse_repetitions(match: re.Match[str]) -> int:
    """Return how often to do something, from a match that ends with `_REPETITIONS`."""
    if match["twice"]:
        return 2
    if match["times"]:
        return int(match["times"])
    return 1


def _parse_choice(match: re.Match[str]) -> Choose:
    return Choose(match["item"], match["device"].removeprefix("the "))


def _parse_key_press(match: re.Match[str]) -> Press:
    return Press(match["key"], _parse_repetitions(match))


def _parse_run_until(match: re.Match[str]) -> RunUntil:
    return RunUntil(match["condition"], _parse_repetitions(match))


def _parse_annotation(match: re.Match[str]) -> Annotation:
    values = re.findall(r"`([^`]+)`", match["values"])
    return Annotation(match["name"], tuple(values))


_REPETITIONS = r"(?:(?P<twice> twice)| (?P<times>\d+) times)?"
_CUE_PARSERS: dict[str, Callable[[re.Match[str]], Cue]] = {
    r"[Cc]hoose \*(?P<item>[^*]+)\* at (?P<device>(?:[a-z]+ )+?\d+|the [a-z]+)": _parse_choice,
    r"[Pp]ress (?P<key>[A-Z][\w+]*)" + _REPETITIONS: _parse_key_press,
    r"[Rr]un until `(?P<condition>[^`]+)`" + _REPETITIONS: _parse_run_until,
    r"[Tt]ype the action `(?P<action>[^`]+)`": lambda match: TypeAction(match["action"]),
    r"[Cc]ut off `(?P<devices>[^`]+)`": lambda match: CutOff(match["devices"]),
    r"[Tt]he headline says “(?P<text>[^”]+)”": lambda match: Headline(match["text"]),
    r"\*(?P<name>[^*]+)\* shows (?P<values>`[^`]+`(?:(?:, | and )`[^`]+`)*)": _parse_annotation,
}
_SECTION = re.compile(r"^## Lecture (\d+).*\n((?:(?!## ).*\n)*)", re.MULTILINE)
_COMMAND = re.compile(r"```\npython3 exercise_runner.py (?P<arguments>.*)\n```\n")
_BOLD = re.compile(r"\*\*[^*]+\*\*")
_MARKUP = re.compile(r"[*`“]")


def read_scenes() -> list[Scene]:
    """Return the scenes of the page. Raises `ValueError` for text that cannot be played."""
    scenes = []
    for number, body in _SECTION.findall(PAGE.read_text(encoding="utf-8")):
        command = _COMMAND.search(body)
        if command is None:
            raise ValueError(f"the scene of lecture {number} has no command")
        arguments = shlex.split(command["arguments"])
        cues = []
        for paragraph in body[command.end() :].split("\n\n"):
            cues.extend(read_cues(paragraph))
        scenes.append(Scene(int(number), tuple(arguments), tuple(cues)))
    return scenes


def read_cues(paragraph: str) -> list[Cue]:
    """Return the cues in a paragraph. Raises `ValueError` for markup that is part of no cue."""
    if paragraph.startswith(">"):
        lines = [line.removeprefix(">").strip() for line in paragraph.splitlines()]
        return [KeyMoment(" ".join(lines))]

    text = _BOLD.sub("", " ".join(paragraph.split()))
    cues_by_position = {}
    remaining_text = text
    for pattern, parse_cue in _CUE_PARSERS.items():
        for match in re.finditer(pattern, text):
            cues_by_position[match.start()] = parse_cue(match)
        remaining_text = re.sub(pattern, "", remaining_text)
    if markup := _MARKUP.search(remaining_text):
        raise ValueError(f"no cue covers {remaining_text[markup.start() :]!r}")
    return [cues_by_position[position] for position in sorted(cues_by_position)]
