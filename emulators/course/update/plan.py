"""Plan of an update: what becomes of each file, decided before any is changed."""

from __future__ import annotations

from typing import Literal, NamedTuple

from emulators.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    ProvidedFile,
    content_digest,
    encode_manifest,
)
from emulators.course.update.merge import Unmergeable, match_line_endings, three_way_merge
from emulators.course.update.sources import UpdateSource
from emulators.course.update.student_folder import StudentFolder

UpdateAction = Literal[
    "added", "restored", "replaced", "merged", "beside", "waiting", "removed", "kept"
]


class FileOutcome(NamedTuple):
    """What becomes of a file, and what the student has to know about it."""

    action: UpdateAction
    name: str
    note: str = ""

    @property
    def needs_manual_merge(self) -> bool:
        """Whether a new version lies beside the file, to be merged by hand."""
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
    """The changes that bring a folder, which was `given` some files, up to those of a source."""

    def __init__(self, folder: StudentFolder, given: Manifest, source: UpdateSource) -> None:
        self.outcomes: list[FileOutcome] = []
        self.changes: dict[str, bytes | None] = {}
        """New contents, or None to remove a file. In this order they may stop at any point."""
        self._folder = folder
        files = {name: file for name, file in given.files.items() if name in source.manifest.files}
        for name, content in sorted(source.contents.items()):
            beside = self._bring(name, given.files.get(name), content)
            files[name] = source.manifest.files[name]._replace(beside=beside)
        spellings = {name.casefold(): name for name in source.manifest.files}
        for name in sorted(given.files.keys() - source.manifest.files.keys()):
            if not self._is_same_file(name, spellings.get(name.casefold())):
                files |= self._withdraw(name, given.files[name])
        record = encode_manifest(source.manifest._replace(files=files))
        if content_digest(record) != folder.digest(MANIFEST_NAME):
            self.changes[MANIFEST_NAME] = record

    def _bring(self, name: str, old: ProvidedFile | None, new: bytes) -> str:
        """Plan for a file of the source. Return where its new version waits, if it does."""
        own, is_link = self._folder.content(name), self._folder.is_link(name)
        if not self._folder.exists(name):
            self._change(FileOutcome("restored" if old else "added", name), new)
        elif own is not None and content_digest(own) == content_digest(new):
            pass
        elif old and own is not None and content_digest(own) == old.digest and not is_link:
            self._change(FileOutcome("replaced", name), match_line_endings(own, new))
        elif old and old.digest == content_digest(new):
            return self._remind(name, old)
        else:
            try:
                self._merge(name, old, own, new)
            except Unmergeable as reason:
                return self._put_beside(name, old, new, str(reason))
        self._clear_beside(old)
        return ""

    def _merge(self, name: str, old: ProvidedFile | None, own: bytes | None, new: bytes) -> None:
        if self._folder.is_link(name):
            raise Unmergeable("yours is a link")
        if own is None:
            raise Unmergeable("yours cannot be read")
        if old is None:
            raise Unmergeable("yours does not come from a known version")
        if self._is_waiting(old):
            raise Unmergeable("the previous new version had not been merged yet")
        if (base := old.text) is None:
            raise Unmergeable("you have changed yours, and this file cannot be merged")
        merged = three_way_merge(name, base, own, new)
        if content_digest(merged) != content_digest(own):
            backup = self._folder.find_free_name(f"{name}.old", own)
            self.changes[backup] = own
            self._change(FileOutcome("merged", name, f"your previous version is {backup}"), merged)

    def _put_beside(self, name: str, old: ProvidedFile | None, new: bytes, reason: str) -> str:
        spare = old.beside if old and self._is_spare(old) else ""
        beside = spare or self._folder.find_free_name(f"{name}.new", new)
        self.changes[beside] = new
        self.outcomes.append(FileOutcome("beside", name, f"the new version is {beside}; {reason}"))
        return beside

    def _remind(self, name: str, old: ProvidedFile) -> str:
        if not self._is_waiting(old):
            return ""
        self.outcomes.append(
            FileOutcome("waiting", name, f"the new version is still in {old.beside}")
        )
        return old.beside

    def _withdraw(self, name: str, old: ProvidedFile) -> dict[str, ProvidedFile]:
        """Plan for a file that the source lacks. Return its record, if a later merge needs it."""
        is_kept = self._folder.exists(name) and not self._is_as_given(name, old)
        if is_kept:
            remark = "it is no longer handed out, but you have changed it"
            self.outcomes.append(FileOutcome("kept", name, remark))
        elif self._folder.exists(name):
            self._change(FileOutcome("removed", name, "it is no longer handed out"), None)
        self._clear_beside(old)
        is_base = is_kept and not self._is_waiting(old)  # else the work rests on an older version
        return {name: old._replace(beside="")} if is_base else {}

    def _change(self, outcome: FileOutcome, content: bytes | None) -> None:
        self.outcomes.append(outcome)
        self.changes[outcome.name] = content

    def _clear_beside(self, old: ProvidedFile | None) -> None:
        if old and self._is_spare(old):
            self._change(FileOutcome("removed", old.beside, "it is no longer needed"), None)

    def _is_waiting(self, old: ProvidedFile) -> bool:
        """Return whether a version is still beside the file: who has merged it deletes it."""
        return bool(old.beside) and self._folder.exists(old.beside)

    def _is_spare(self, old: ProvidedFile) -> bool:
        """Return whether a version is beside the file, and the student has not written in it."""
        return bool(old.beside) and self._is_as_given(old.beside, old)

    def _is_as_given(self, name: str, old: ProvidedFile) -> bool:
        return self._folder.digest(name) == old.digest and not self._folder.is_link(name)

    def _is_same_file(self, name: str, other: str | None) -> bool:
        """Return whether two names are one file, as on a system that ignores case."""
        try:
            return other is not None and (self._folder.path / name).samefile(
                self._folder.path / other
            )
        except OSError:
            return False
