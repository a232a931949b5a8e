"""What a search for the faulty line has found, and how a report says it. No edit gets this far."""

from __future__ import annotations

import textwrap
from dataclasses import dataclass
from typing import Any, Literal

from msgspec import structs

from emulators.explanation.answer import Why

Ending = Literal["finished", "out of time", "stopped", "error", "nothing fails"]
_NOT_FOUND = "No line was found"


@dataclass(frozen=True)
class LocatedLine:
    """A line in which one small change makes the cases pass.

    `scope` says which cases those are. `repaired` names the ones that do not pass without the
    change, and `unimplemented` counts those that are not implemented yet, with or without it.
    """

    file: str
    line: int
    code: str
    scope: str = "all cases"
    repaired: frozenset[str] = frozenset()
    unimplemented: int = 0

    @property
    def sentence(self) -> str:
        """What the experiment has shown, and what to make of it."""
        return (
            f"With one small change to line {self.line}, and nothing else, {self.scope} pass. "
            "Look there first, although the mistake may be elsewhere."
        )

    @property
    def remark(self) -> str:
        """The cases that the sentence does not cover, or an empty string."""
        if not self.unimplemented:
            return ""
        cases = "case that is" if self.unimplemented == 1 else "cases that are"
        return f"This does not count {self.unimplemented} {cases} not implemented yet."

    @property
    def listing(self) -> str:
        """The line with its marker and its number."""
        return f"> {self.line:>4}  {self.code}"


@dataclass(frozen=True)
class Findings:
    """The result of a search, which has `tried` so many of its `edits`, in so many lines."""

    located: tuple[LocatedLine, ...] = ()
    ending: Ending = "finished"
    edits: int = 0
    tried: int = 0
    tried_lines: int = 0

    @property
    def no_result_text(self) -> str:
        """What to say if no line is located."""
        if self.ending == "nothing fails":
            return "No case has failed, so there is no line to look for."
        if self.ending == "error":
            return f"{_NOT_FOUND}: the search ran into a bug in the framework; please report it."
        if self.ending == "finished" and not self.tried:
            return f"{_NOT_FOUND}: no failing run reaches a line of yours that can be changed."
        lines = f"{self.tried_lines} of your lines"
        if self.ending == "finished":
            return (
                f"{_NOT_FOUND}: no small change to {lines} makes all cases pass ({self.tried} "
                "tried). Code may be missing, or there may be more than one mistake."
            )
        reason = "the time ran out" if self.ending == "out of time" else "the search was stopped"
        if not self.tried:
            return f"{_NOT_FOUND}: {reason} before a change was tried."
        if self.tried == self.edits:
            return (
                f"{_NOT_FOUND}: {self.tried} small changes to {lines} were tried, but {reason} "
                "before the slowest of them were decided."
            )
        return (
            f"{_NOT_FOUND}: {reason} after {self.tried} of {self.edits} small changes, to {lines}."
        )

    def format_paragraphs(self, width: int) -> list[list[str]]:
        """Return the lines of a report: a paragraph for each find, or one that says why not."""
        if not self.located:
            return [textwrap.wrap(self.no_result_text, width)]
        paragraphs = []
        for found in self.located:
            remarks = [found.remark] if found.remark else []
            paragraphs.append([found.sentence, found.listing, *remarks])
        return paragraphs

    def as_dict(self) -> dict[str, Any]:
        """Return the keys that a report has in JSON."""
        return {
            "located": [{"file": found.file, "line": found.line} for found in self.located],
            "locating": {"ended": self.ending, "changes": self.edits, "tried": self.tried},
        }


def mark_line(why: Why, file: str, line: int) -> Why:
    """Return an explanation in which a located line is marked, wherever it is shown."""
    lines = list(why.lines)
    for index, shown in enumerate(lines):
        if (shown.file, shown.line) == (file, line):
            lines[index] = structs.replace(shown, is_marked=True)
    return structs.replace(why, lines=tuple(lines))
