"""The layout of a sheet: which columns identify a student, and which can take a grade.

`moodle` and `systems` build a `SheetLayout` from the columns of a table.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from statistics import mode

from emulators.teaching.classroom.sheets.names import fold_text
from emulators.teaching.classroom.sheets.table import parse_number
from emulators.teaching.grading.grades import System


@dataclass(frozen=True)
class SheetColumn:
    """A column of a table."""

    index: int
    header: str
    cells: Mapping[int, str] = field(compare=False)
    """The cells below the header, by the index of their row in the table."""

    @property
    def values(self) -> list[str]:
        """The cells that are not empty."""
        return [cell for cell in self.cells.values() if cell]

    @property
    def most_common_value(self) -> str:
        """The most frequent of the values, or an empty string if there are none."""
        return mode(self.values or [""])

    def is_mostly(self, holds: Callable[[str], object]) -> bool:
        """Return whether the predicate `holds` is true for more than half of the values."""
        values = self.values
        match_count = sum(1 for value in values if holds(value))
        return match_count > len(values) / 2

    def select_rows(self, places: Iterable[int]) -> SheetColumn:
        """Return a copy of the column that has only the rows whose indices are in `places`."""
        cells = {row_index: self.cells[row_index] for row_index in places}
        return SheetColumn(self.index, self.header, cells)

    def is_distinctive(self) -> bool:
        """Return whether over two thirds of the values differ, as names do and groups do not."""
        values = self.values
        return 3 * len(set(values)) > 2 * len(values)


def find_columns(columns: Iterable[SheetColumn], *headers: str) -> list[SheetColumn]:
    """Return the columns that have one of the headers, which must be given in lower case."""
    return [column for column in columns if fold_text(column.header) in headers]


def find_column(columns: Iterable[SheetColumn], *headers: str) -> SheetColumn | None:
    """Return the first result of `find_columns`, or None."""
    matches = find_columns(columns, *headers)
    return matches[0] if matches else None


@dataclass(frozen=True)
class Assignment:
    """A column that can take grades."""

    column: SheetColumn
    title: str
    maximum: float | None = None
    scale_steps: Sequence[str] = ()
    """The only values that the column accepts, if it is graded on a scale."""

    @property
    def numeric_steps(self) -> dict[float, str]:
        """How the numeric steps of the scale are spelled, by their value."""
        spellings = {}
        for step in self.scale_steps:
            points = parse_number(step)
            if points is not None:
                spellings[points] = step.strip()
        return spellings

    @property
    def highest_grade(self) -> float | None:
        """The highest step of the scale, or else the `maximum`."""
        return max(self.numeric_steps, default=self.maximum)


@dataclass(frozen=True)
class StudentRow:
    """A person's row in a sheet, with everything that can identify them."""

    index: int
    label: str
    """How messages refer to the person."""
    names: Sequence[str] = ()
    system_id: str = ""
    """The person's identifier in downloads from the same system as the sheet."""
    keys: Sequence[str] = ()
    """Email addresses, logins and student numbers, which other systems may know too."""
    groups: Sequence[str] = ()
    """The row's cell in each column that may hold the names of groups or of their repositories."""
    is_locked: bool = False
    delay: str | None = None
    """How late the work was, or an empty string if it was not. None if the sheet does not say."""


@dataclass(frozen=True)
class Excerpt:
    """What an upload needs besides the header, the filled columns and the filled rows."""

    columns: Sequence[SheetColumn]
    rows: Sequence[int] = ()


@dataclass(frozen=True)
class SheetLayout:
    """What the rows and columns of a sheet mean."""

    system: System | None
    """The course system that exported the sheet, or None for any other table."""
    rows: Sequence[StudentRow]
    reserved_columns: Sequence[SheetColumn]
    """The columns that must not be written."""
    assignments: Sequence[Assignment] = ()
    comment_columns: Sequence[SheetColumn] = ()
    """The columns that may be meant for comments."""
    is_sure_of_comments: bool = True
    """If false, the user has to choose among the `comment_columns`."""
    anonymous_name: str = ""
    """The word for a person whose name is hidden, such as "Participant"."""
    maximum: float | None = None
    """The maximum for a column that the user names, if it is none of the `assignments`."""
    scale_steps: Sequence[str] = ()
    """The scale for such a column."""
    excerpt: Excerpt | None = None
    """Set if the system imports every cell, so that the rest of the sheet would undo newer grades.
    """
    notes: Sequence[str] = ()
    """Sentences about the sheet that the user should read."""
