"""The labels that messages had up to release 1.4, which the rules in its recordings quote."""

from functools import cache
from pathlib import Path

from emulators.support.base.input_limits import read_toml

_lecture_package = ""


def accept_former_labels(lecture_package: str) -> None:
    """From now on, let selectors use the former labels of this lecture, and of no other."""
    global _lecture_package
    _lecture_package = lecture_package


def former_label(label: str) -> str:
    """Return what release 1.4 showed for the message that has this label today."""
    first_word, _, rest = label.replace(",", " ").partition(" ")
    template = _read_table().get(_lecture_package, {}).get(first_word)
    return label if template is None else template.format(rest)


@cache
def _read_table() -> dict[str, dict[str, str]]:
    return read_toml(Path(__file__).with_suffix(".toml"), "table of labels")
