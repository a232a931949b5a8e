"""The layout of a sheet: which columns tell who a row is about, and which can take a grade."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from emulators.grading.grades import System
from emulators.grading.sheets.names import folded


@dataclass(frozen=True)
class Column:
    """A column of a table: its place, its header, and the cells below by the place of their row."""

    place: int
    header: str
    cells: Mapping[int, str] = field(compare=False)

    @property
    def values(self) -> list[str]:
        """The cells that are not empty."""
        return [cell for cell in self.cells.values() if cell]

    @property
    def usual(self) -> str:
        """The most frequent of the values."""
        return Counter(self.values or [""]).most_common(1)[0][0]

    def mostly(self, holds: Callable[[str], object]) -> bool:
        """Return whether something holds for more than half of the values."""
        return 2 * sum(bool(holds(value)) for value in self.values) > len(self.values)

    def only(self, places: Iterable[int]) -> Column:
        """Return the column with the cells of some rows."""
        return Column(self.place, self.header, {place: self.cells[place] for place in places})

    def tells_rows_apart(self) -> bool:
        """Return whether the values differ as those of people do, and not as those of groups."""
        return 3 * len(set(self.values)) > 2 * len(self.values)


def headed(columns: Iterable[Column], *headers: str) -> list[Column]:
    """Return the columns that have one of some headers, which are given in lower case."""
    return [column for column in columns if folded(column.header) in headers]


@dataclass(frozen=True)
class Assignment:
    """A column that can take grades. `steps` are the words of its scale, if it has one."""

    column: Column
    title: str
    maximum: float | None = None
    steps: Sequence[str] = ()


@dataclass(frozen=True)
class Row:
    """Somebody in a sheet.

    `own_id` is what the downloads of the sheet's own system call them. `keys` are addresses, logins
    and student numbers, which other systems may know too. `groups` has a cell of each column that
    may be that of groups.
    """

    place: int
    label: str
    names: Sequence[str] = ()
    own_id: str = ""
    keys: Sequence[str] = ()
    groups: Sequence[str] = ()
    is_locked: bool = False


@dataclass(frozen=True)
class Layout:
    """What a sheet holds. `system` is None for a table that no known system gave out.

    `comments` are the columns that may be that of comments; unless `is_sure_of_comments`, the user
    has to choose. `reserved` must not be written. `unnamed` is the word for somebody whose name is
    hidden. `maximum` and `steps` hold for a column that is none of the `assignments`.
    """

    system: System | None
    rows: Sequence[Row]
    reserved: Sequence[Column]
    assignments: Sequence[Assignment] = ()
    comments: Sequence[Column] = ()
    is_sure_of_comments: bool = True
    unnamed: str = ""
    maximum: float | None = None
    steps: Sequence[str] = ()
    remarks: Sequence[str] = ()
