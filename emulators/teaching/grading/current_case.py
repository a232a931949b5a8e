"""The part of a `Case` that a submission and its runs need to know.

`Case` has a function that takes a `Submission`, so these cannot import the class itself.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol


class CurrentCase(Protocol):
    """The case that is being tested, without its function."""

    @property
    def name(self) -> str:
        """The name of the case in its suite."""

    @property
    def sentence(self) -> str:
        """What must hold."""

    @property
    def algorithm(self) -> str:
        """The published name of the class that the case checks."""

    @property
    def given(self) -> bool:
        """Whether the template provides that class complete."""

    @property
    def bonus(self) -> bool:
        """Whether the points of the case come on top of the full grade."""

    @property
    def hint(self) -> str:
        """What the student should look at if the case fails."""

    @property
    def parts(self) -> Sequence[str]:
        """The methods that the case is about. If there are none, it is about all of them."""
