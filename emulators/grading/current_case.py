"""What a submission and its runs know of the case that tests them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol


class CurrentCase(Protocol):
    """Interface of a `Case`, without its test function."""

    @property
    def name(self) -> str:
        """Its name in the suite."""

    @property
    def algorithm(self) -> str:
        """The published name of the class that is judged."""

    @property
    def given(self) -> bool:
        """Whether it is about code that the template has complete."""

    @property
    def bonus(self) -> bool:
        """Whether its points come on top of the full grade."""

    @property
    def hint(self) -> str:
        """What to try if it fails."""

    @property
    def parts(self) -> Sequence[str]:
        """The methods that it is about; none stands for all."""
