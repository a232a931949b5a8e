"""Works out which edition of a template a student's file is based on, during an update.

Files that are based on a released template stay supported. So a student who has begun to work on
one never has to merge a later edition by hand.
"""

from __future__ import annotations

from emulators.course.manifest import content_digest, normalize_text
from emulators.course.templates.editions import closest_edition


class EditionHistory:
    """Relates the versions of one file to the `editions` that are on record for it, newest first.

    `own` is the student's version, and `new` is the one that the update offers. `recorded` is the
    text in the folder's manifest, or None. A file other than a template has no editions.
    """

    def __init__(
        self, name: str, editions: tuple[bytes, ...], own: bytes, new: bytes, recorded: bytes | None
    ) -> None:
        self._name = name.rpartition("/")[2]
        self._editions = editions
        self._own = own
        self._new = normalize_text(new)
        self._recorded = recorded
        # The base is the edition that the student started from. It may differ from the recorded
        # text, because the manifest also records versions that were never merged.
        self._base = self._closest_to(own, default=recorded or self._new)

    def _closest_to(self, text: bytes, default: bytes) -> bytes:
        if not self._editions:
            return default
        return closest_edition(self._name, text, default, self._editions)

    @property
    def is_untouched(self) -> bool:
        """Whether the student's file is one of the editions, without any work in it."""
        return content_digest(self._own) in map(content_digest, self._editions)

    @property
    def is_based_on_recorded_text(self) -> bool:
        """Whether the text in the manifest is the right base for a merge."""
        return self._base == self._recorded

    @property
    def is_superseded(self) -> bool:
        """Whether the student's file is based on one edition, and the new version on another.

        If both are based on the same edition, the change is the instructor's own.
        """
        if self._base not in self._editions:
            return False
        if self._new in self._editions:
            return self._new != self._base
        return self._closest_to(self._new, default=self._base) != self._base

    @property
    def was_superseded_before(self) -> bool:
        """Whether an earlier update has already offered a later edition than the student's."""
        if not self.is_superseded or self._recorded is None:
            return False
        # The editions are sorted newest first.
        base_and_older = self._editions[self._editions.index(self._base) :]
        return self._recorded not in base_and_older
