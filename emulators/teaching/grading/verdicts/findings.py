"""What a search for the faulty line has found, and how a report says it. No edit gets this far."""

from __future__ import annotations

import textwrap
from dataclasses import dataclass
from typing import Any, Literal

from msgspec import structs

from emulators.views.explanation.answer import Why

SearchStatus = Literal["finished", "out of time", "stopped", "error", "nothing fails"]
_NOT_FOUND = "No line was found"


@dataclass(frozen=True)
class LocatedLine:
    """A line in which one small change makes the cases pass, and further runs too."""

    file: str
    line: int
    code: str
    algorithm: str
    """The class that has been tried in further runs."""
    scope: str = "all cases"
    """A phrase for the cases that pass with the change."""
    survives_adversary: bool = False
    """Whether these runs include some against the lecture's adversary, besides fresh seeds."""
    repaired_cases: frozenset[str] = frozenset()
    """The names of the cases that pass only with the change."""
    unimplemented_count: int = 0
    """The number of cases that are not implemented yet, even with the change."""
    adds_statement: bool = False
    """Whether the change is a new statement after the line, which itself stays as it is."""

    @property
    def sentence(self) -> str:
        """The text that tells the student what the experiment has shown."""
        change = "one more statement after" if self.adds_statement else "one small change to"
        runs = "with other seeds"
        if self.survives_adversary:
            runs += " and against an adversary"
        return (
            f"With {change} line {self.line}, and nothing else, {self.scope} pass, and runs of "
            f"{self.algorithm} {runs} find no failure. "
            "Look there first, although the mistake may be elsewhere."
        )

    @property
    def unimplemented_note(self) -> str:
        """A note on the unimplemented cases, which `sentence` does not cover, or else ""."""
        if not self.unimplemented_count:
            return ""
        cases = "case that is" if self.unimplemented_count == 1 else "cases that are"
        return f"This does not count {self.unimplemented_count} {cases} not implemented yet."

    @property
    def listing(self) -> str:
        """The line of code, with a marker and its number in front."""
        return f"> {self.line:>4}  {self.code}"


@dataclass(frozen=True)
class Findings:
    """The result of a search for the faulty line."""

    located: tuple[LocatedLine, ...] = ()
    status: SearchStatus = "finished"
    edit_count: int = 0
    """The number of edits that were worth a trial."""
    tried_edit_count: int = 0
    tried_line_count: int = 0
    """The number of different lines that the tried edits were in."""

    @property
    def no_result_text(self) -> str:
        """The text that tells the student why no line was located."""
        if self.status == "nothing fails":
            return "No case has failed, so there is no line to look for."
        if self.status == "error":
            return f"{_NOT_FOUND}: the search ran into a bug in the framework; please report it."

        tried_count = self.tried_edit_count
        lines = f"{self.tried_line_count} of your lines"
        if self.status == "finished" and tried_count == 0:
            return f"{_NOT_FOUND}: no failing run reaches a line of yours that can be changed."
        if self.status == "finished":
            return (
                f"{_NOT_FOUND}: no small change to {lines} was shown to repair the program "
                f"({tried_count} tried). Code may be missing, or there may be more than one "
                "mistake."
            )

        reason = "the time ran out" if self.status == "out of time" else "the search was stopped"
        if tried_count == 0:
            return f"{_NOT_FOUND}: {reason} before a change was tried."
        if tried_count == self.edit_count:
            return (
                f"{_NOT_FOUND}: {tried_count} small changes to {lines} were tried, but {reason} "
                "before the slowest of them were decided."
            )
        return (
            f"{_NOT_FOUND}: {reason} after {tried_count} of {self.edit_count} small changes, "
            f"to {lines}."
        )

    def format_paragraphs(self, width: int) -> list[list[str]]:
        """Return a paragraph for each located line, or a single one that says why there is none.

        A paragraph is a list of lines of text.
        """
        if not self.located:
            return [textwrap.wrap(self.no_result_text, width)]
        paragraphs = []
        for located_line in self.located:
            paragraph = [*textwrap.wrap(located_line.sentence, width), located_line.listing]
            if located_line.unimplemented_note:
                paragraph.append(located_line.unimplemented_note)
            paragraphs.append(paragraph)
        return paragraphs

    def as_dict(self) -> dict[str, Any]:
        """Return the entries that the findings add to a JSON report."""
        entries = []
        for located_line in self.located:
            entry = {"file": located_line.file, "line": located_line.line}
            if located_line.adds_statement:
                entry["after"] = True
            entries.append(entry)
        return {
            "located": entries,
            "locating": {
                "ended": self.status,
                "changes": self.edit_count,
                "tried": self.tried_edit_count,
            },
        }


def mark_line(why: Why, file: str, line: int) -> Why:
    """Return a copy of an explanation in which a line of the program is marked, if it is shown."""
    lines = list(why.lines)
    for index, shown_line in enumerate(lines):
        if shown_line.file == file and shown_line.line == line:
            lines[index] = structs.replace(shown_line, is_marked=True)
    return structs.replace(why, lines=tuple(lines))
