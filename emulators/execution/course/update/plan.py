"""Plans an update: decides what happens to each file before any file is changed.

An untouched file is replaced, and a changed one is merged. A new version that cannot be merged
becomes a *side copy*: it is saved next to the student's file, as in ``name.new``, and the manifest
records that path as `beside`. Students delete the copy once they have merged it by hand.
"""

from __future__ import annotations

from typing import Literal, NamedTuple

from emulators.execution.course.editor_settings import RUFF_FILE
from emulators.execution.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    ProvidedFile,
    content_digest,
    encode_manifest,
)
from emulators.execution.course.manual import CHANGELOG
from emulators.execution.course.update.merge import Unmergeable, match_line_endings, three_way_merge
from emulators.execution.course.update.sources import UpdateSource
from emulators.execution.course.update.student_folder import StudentFolder

UpdateAction = Literal[
    "added", "restored", "replaced", "merged", "beside", "waiting", "removed", "kept"
]


class FileOutcome(NamedTuple):
    """What an update does with the file `name`, and a `note` about it for the student."""

    action: UpdateAction
    name: str
    note: str = ""

    @property
    def needs_manual_merge(self) -> bool:
        """Whether a new version is saved next to the file, for the student to merge by hand.

        This update saves it (``beside``), or an earlier one did and it is still there
        (``waiting``).
        """
        return self.action in ("beside", "waiting")

    @property
    def has_student_changes(self) -> bool:
        """Whether the student has changed the file."""
        return self.needs_manual_merge or self.action in ("merged", "kept")

    @property
    def is_new_version(self) -> bool:
        """Whether the source has a version of the file that the folder has not had."""
        return self.action in ("added", "replaced", "merged", "beside")


class UpdatePlan:
    """The changes that update a `folder` to the files of a `source`.

    `given` is the manifest of what the folder received before. Creating a plan writes nothing.

    - `outcomes`: What happens to each affected file, for the report to the student.
    - `changes`: The new content by path, or None to remove a file. If they are applied in this
      order, an interruption at any point loses no work.
    """

    def __init__(self, folder: StudentFolder, given: Manifest, source: UpdateSource) -> None:
        self.outcomes: list[FileOutcome] = []
        self.changes: dict[str, bytes | None] = {}
        self._folder = folder
        if folder.has_own_ruff_settings(given):
            source = source.without(RUFF_FILE)
        new_digest = content_digest(source.contents.get(CHANGELOG, b""))
        is_other_changelog = folder.exists(CHANGELOG) and folder.digest(CHANGELOG) != new_digest
        if is_other_changelog and CHANGELOG not in given.files:  # It is the user's own.
            source = source.without(CHANGELOG)
        self._source = source
        old_entries = given.files
        new_entries = source.manifest.files

        # A file that the source lists but does not contain keeps its old entry.
        entries = {name: entry for name, entry in old_entries.items() if name in new_entries}
        for name, content in sorted(source.contents.items()):
            side_copy = self._plan_file(name, old_entries.get(name), content)
            entries[name] = new_entries[name]._replace(beside=side_copy)

        new_spellings = {name.casefold(): name for name in new_entries}
        for name in sorted(old_entries.keys() - new_entries.keys()):
            if self._is_same_file(name, new_spellings.get(name.casefold())):
                continue  # Only the case of its name has changed, so it must not be removed.
            if entry := self._plan_withdrawal(name, old_entries[name]):
                entries[name] = entry

        # The manifest comes last, so that the same command can finish an interrupted update.
        manifest = encode_manifest(source.manifest._replace(files=entries))
        if content_digest(manifest) != folder.digest(MANIFEST_NAME):
            self.changes[MANIFEST_NAME] = manifest

    def _plan_file(self, name: str, old: ProvidedFile | None, new: bytes) -> str:
        """Plan the update of one file from its `old` manifest entry to the content `new`.

        Returns the new entry's `beside`: the path of a side copy that the student has to merge,
        from this update or an earlier one, or "" if there is none.
        """
        current = self._folder.content(name)
        new_digest = content_digest(new)
        if not self._folder.exists(name):
            self._add_change(FileOutcome("restored" if old else "added", name), new)
        elif current is not None and content_digest(current) == new_digest:
            pass  # It is already up to date.
        elif old and current is not None and self._is_untouched(name, old):
            self._add_change(FileOutcome("replaced", name), match_line_endings(current, new))
        else:
            return self._plan_changed_file(name, old, current, new)
        self._remove_obsolete_side_copy(old)
        return ""

    def _plan_changed_file(
        self, name: str, old: ProvidedFile | None, current: bytes | None, new: bytes
    ) -> str:
        """Do the work of `_plan_file` for a file that differs from its `old` manifest entry.

        `current` is the file's content, or None if it is unreadable.
        """
        if old and old.digest == content_digest(new):  # Only the student has changed it.
            return self._remind_of_side_copy(name, old)
        try:
            self._plan_merge(name, old, current, new)
        except Unmergeable as reason:
            return self._plan_side_copy(name, old, new, str(reason))
        self._remove_obsolete_side_copy(old)
        return ""

    def _plan_merge(
        self, name: str, old: ProvidedFile | None, current: bytes | None, new: bytes
    ) -> None:
        """Plan to merge `new` into the student's file, with a backup. Raises `Unmergeable`."""
        if self._folder.is_link(name):
            raise Unmergeable("yours is a link")
        if current is None:
            raise Unmergeable("yours cannot be read")
        if old is None:
            raise Unmergeable("yours does not come from a known version")
        if self._has_side_copy(old):
            raise Unmergeable("the previous new version had not been merged yet")
        if (base := old.text) is None:
            raise Unmergeable("you have changed yours, and this file cannot be merged")
        merged = three_way_merge(name, base, current, new)
        if content_digest(merged) != content_digest(current):
            backup = self._folder.find_free_name(f"{name}.old", current)
            self.changes[backup] = current
            outcome = FileOutcome("merged", name, f"your previous version is {backup}")
            self._add_change(outcome, merged)

    def _plan_side_copy(self, name: str, old: ProvidedFile | None, new: bytes, reason: str) -> str:
        """Plan to save a version that cannot be merged next to the file, and return its path."""
        if old and self._has_untouched_side_copy(old):
            path = old.beside
        else:
            path = self._folder.find_free_name(f"{name}.new", new)
        self.changes[path] = new
        self.outcomes.append(FileOutcome("beside", name, f"the new version is {path}; {reason}"))
        return path

    def _remind_of_side_copy(self, name: str, old: ProvidedFile) -> str:
        """Report the side copy of an earlier update, and return its path, or "" if it is gone."""
        if not self._has_side_copy(old):
            return ""
        note = f"the new version is still in {old.beside}"
        self.outcomes.append(FileOutcome("waiting", name, note))
        return old.beside

    def _plan_withdrawal(self, name: str, old: ProvidedFile) -> ProvidedFile | None:
        """Plan to remove a file that is no longer handed out, unless the student has changed it.

        If the student's changed file stays, this returns its manifest entry, so that it can be
        merged should the file be handed out again. It returns None if there is no such file, or no
        known version that it is based on.
        """
        exists = self._folder.exists(name)
        is_modified = exists and not self._is_untouched(name, old)
        if is_modified:
            note = "it is no longer handed out, but you have changed it"
            self.outcomes.append(FileOutcome("kept", name, note))
        elif exists:
            outcome = FileOutcome("removed", name, "it is no longer handed out")
            self._add_change(outcome, content=None)
        self._remove_obsolete_side_copy(old)
        # If `old` was only saved next to the file, the student's work is based on an older version.
        if is_modified and not self._has_side_copy(old):
            return old._replace(beside="")
        return None

    def _add_change(self, outcome: FileOutcome, content: bytes | None) -> None:
        """Plan to write a file, or to remove it if `content` is None, and report the outcome."""
        self.outcomes.append(outcome)
        self.changes[outcome.name] = content

    def _remove_obsolete_side_copy(self, old: ProvidedFile | None) -> None:
        """Plan to remove the side copy of an earlier update, unless the student has edited it."""
        if old and self._has_untouched_side_copy(old):
            outcome = FileOutcome("removed", old.beside, "it is no longer needed")
            self._add_change(outcome, content=None)

    def _has_side_copy(self, old: ProvidedFile) -> bool:
        return bool(old.beside) and self._folder.exists(old.beside)

    def _has_untouched_side_copy(self, old: ProvidedFile) -> bool:
        """Return whether there is a side copy that can be replaced without losing work."""
        return bool(old.beside) and self._is_untouched(old.beside, old)

    def _is_untouched(self, name: str, old: ProvidedFile) -> bool:
        return self._folder.digest(name) == old.digest and not self._folder.is_link(name)

    def _is_same_file(self, name: str, other: str | None) -> bool:
        """Return whether two names refer to one file, as on a case-insensitive file system."""
        if other is None:
            return False
        try:
            return (self._folder.path / name).samefile(self._folder.path / other)
        except OSError:
            return False
