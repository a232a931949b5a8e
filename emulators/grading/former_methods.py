"""Methods of a submission that only suites written for an earlier release call.

They look at source text, which no verdict should rest on.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, cast

from emulators.grading.stand_ins import with_stand_ins
from emulators.grading.verdict import CouldNotRun, Failed, NotYetImplemented
from emulators.inspection.class_source import source_of

if TYPE_CHECKING:
    from emulators.grading.submission import Submission
    from emulators.grading.suites import Case


class FormerMethods:
    """Base class of `Submission` with the methods that no suite of ours uses."""

    @property
    def _submission(self) -> Submission:
        return cast("Submission", self)

    @property
    def text(self) -> str:
        """The text of the exercise file."""
        return self._submission.file.read_text(encoding="utf-8", errors="replace")

    def source(self, algorithm: str = "", only_bases: bool = False) -> str:
        """Return the text of the judged class, or of another, with all that it uses or extends."""
        own = self._submission
        return source_of(own.file, own.name_of(algorithm or own.algorithm), only_bases)

    def with_own_names(self, cases: Iterable[Case]) -> Submission:
        """Return the submission with the only class that is left in the place of the first task."""
        try:
            return with_stand_ins(self._submission, list(cases), lambda name, kind: 0)
        except CouldNotRun:
            return self._submission

    @contextmanager
    def or_built_into(self, given: str, words: str) -> Iterator[Submission]:
        """Yield the submission with `given` in place of a missing class, if it has such `words`."""
        own = self._submission
        has_words = re.search(words, self.source(given), re.IGNORECASE)
        other = own.or_improved(given) if has_words else own
        try:
            yield other
        except Failed as failed:
            if other is own:
                raise
            raise NotYetImplemented(
                f"{own.file.name} has no class {own.algorithm}; "
                f"with {given} in its place, {failed.happened}"
            ) from None
