"""Lists the files of one submission, including those in archives.

Students often hand in their whole project folder. So we skip what is not their work: virtual
environments, hidden files, and the folders that came with the course.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path, PurePosixPath

from emulators.execution.course.catalog import current_course
from emulators.execution.course.manifest import content_digest
from emulators.support.bootstrap.file_locations import RUNNER_SCRIPT
from emulators.teaching.classroom.batch.submitted_files import MAX_BYTES, Unreadable
from emulators.teaching.classroom.downloads.archives import (
    DownloadFile,
    DownloadFolder,
    DownloadItem,
    is_archive,
    open_archive,
)
from emulators.teaching.classroom.downloads.programs import EXERCISE_NUMBER

MAX_LISTED_FILES = 20_000
MAX_ARCHIVES = 20
_ZIP_SIGNATURE = b"PK\3\4"
_TOOL_FOLDERS = frozenset({"__pycache__", "venv", "node_modules", "site-packages"})
_ENVIRONMENT_MARKERS = frozenset({"pyvenv.cfg", "conda-meta"})
"""The names that identify a folder as a virtual environment."""
_ENVIRONMENT_NAMES = _ENVIRONMENT_MARKERS.union(
    ["bin", "scripts", "lib", "lib64", "libs", "library", "dlls"],
    ["include", "share", "etc", "tools"],
)
_PROJECT_FOLDERS = frozenset(
    {"tests", "lectures", "docs", "benchmarks", "web", "site", "player", "grading"}
)
"""The folders that come with the project, or that its commands write. They may hold solutions.
Earlier releases had `site` and `player` in place of `web`."""
_SETTINGS_SUFFIXES = (".toml", ".ini", ".json")


class SubmissionContents:
    """The files of a submission. An archive counts as a folder with the archive's name.

    The files can be read until the exit stack `opened` is closed. `with_docs` includes the
    project's folder ``docs``, where a student may have put a document.
    """

    def __init__(
        self, items: Sequence[DownloadItem], opened: contextlib.ExitStack, with_docs: bool = False
    ) -> None:
        self._with_docs = with_docs
        self.files: dict[PurePosixPath, DownloadFile] = {}
        """The files by their paths, the shallowest first."""
        self.obstacles: list[str] = []
        """A sentence about each thing that could not be read."""
        self.doubts: list[str] = []
        """Why some files may hold a program after all. This matters only if no other file does."""
        self.unopened_files: list[DownloadFile] = []
        self.is_verbatim = True
        """Whether the files are exactly those handed in, with nothing unpacked or skipped."""
        self._exit_stack = opened
        self._archive_count = 0
        self._notebook_by_written_file: dict[PurePosixPath, PurePosixPath] = {}
        self._content_cache: dict[PurePosixPath, bytes] = {}
        self._add_items(items)

    def _add_items(self, items: Sequence[DownloadItem]) -> None:
        """Add some files and folders with all that is inside them, breadth first."""
        is_single_archive = len(items) == 1 and _is_nonempty_archive(items[0])
        pending = deque((PurePosixPath(), item) for item in items)
        while pending and len(self.files) < MAX_LISTED_FILES:
            folder, item = pending.popleft()
            if is_single_archive and item is items[0]:
                path = folder  # The archive's name would only make all paths longer.
            else:
                path = self._find_unused_path(folder / item.name)
            try:
                children = self._add_or_expand(path, item)
            except Unreadable as error:
                label = path if path.name else item.name
                self.obstacles.append(f"{label} {error}")
                if isinstance(item, DownloadFile):
                    self.unopened_files.append(item)
                continue
            student_items = _select_student_items(children, self._with_docs)
            if self._archive_count or len(student_items) < len(children):
                self.is_verbatim = False
            pending.extend((path, child) for child in student_items)
        if pending:
            self.obstacles.append(f"only {MAX_LISTED_FILES:,} of its files were looked at")

    def _find_unused_path(self, path: PurePosixPath) -> PurePosixPath:
        """Return a path, with a number added if it is taken. Members of a team may use one name."""
        candidate = path
        number = 1
        while candidate in self.files:
            number += 1
            candidate = path.with_name(f"{path.stem} ({number}){path.suffix}")
        return candidate

    def _add_or_expand(self, path: PurePosixPath, item: DownloadItem) -> list[DownloadItem]:
        """Return the items inside a folder or an archive. Add any other file to `files` instead."""
        if isinstance(item, DownloadFolder):
            children = item.list_items()
            if item.name == "emulators":  # In our own package, only a stray exercise can be work.
                return [child for child in children if EXERCISE_NUMBER.match(child.name)]
            return children
        if _is_zip_without_suffix(item):
            item = replace(item, name=f"{item.name}.zip")
        if not _is_nonempty_archive(item):
            self.files[path] = item
            return []
        self._archive_count += 1
        if self._archive_count > MAX_ARCHIVES:
            raise Unreadable(f"was not opened: there are more than {MAX_ARCHIVES} archives")
        return open_archive(item, self._exit_stack)

    def add_written_file(
        self, notebook: PurePosixPath, name: PurePosixPath, content: bytes
    ) -> None:
        """Add a file that a notebook's cell writes. Its path treats the notebook as a folder."""
        path = notebook / name
        file = DownloadFile.from_bytes(name.name, content)
        self.files[path] = replace(file, is_old=self.files[notebook].is_old)
        self._notebook_by_written_file[path] = notebook

    def has_written_files(self, notebook: PurePosixPath) -> bool:
        """Return whether a notebook's cells write any file."""
        return notebook in self._notebook_by_written_file.values()

    def get_origin(self, path: PurePosixPath) -> PurePosixPath:
        """Return the notebook that writes a file, or the file itself if it was handed in."""
        return self._notebook_by_written_file.get(path, path)

    def locate(self, path: PurePosixPath) -> PurePosixPath:
        """Return where a file would be on the student's disk, after the notebooks have run."""
        origin = self.get_origin(path)
        if origin == path:
            return path
        return origin.parent / path.relative_to(origin)

    def read(self, path: PurePosixPath) -> bytes:
        """Return the content of a file. Raises `Unreadable`."""
        if path not in self._content_cache:
            self._content_cache[path] = self.files[path].read()
        return self._content_cache[path]


def hash_contents(items: Sequence[DownloadItem], with_docs: bool = True) -> str:
    """Return a hash of what a student has handed in, however the files are named and packed.

    Of large or unreadable files, only the size counts.
    """
    with contextlib.ExitStack() as opened:
        contents = SubmissionContents(items, opened, with_docs)
        files = [*contents.files.values(), *contents.unopened_files]
        fingerprints = []
        total_size = 0
        for file in sorted(files, key=lambda file: file.size):
            fingerprint = str(file.size)
            total_size += file.size
            if total_size <= MAX_BYTES:
                with contextlib.suppress(Unreadable):
                    fingerprint = content_digest(file.read())
            fingerprints.append(fingerprint)
    return hashlib.sha256(" ".join(sorted(fingerprints)).encode()).hexdigest()


def list_other_files(items: Sequence[DownloadItem], program: str) -> list[str]:
    """Return the paths of what a student has handed in besides Python, such as a PDF.

    `program` is the path of the file that is graded, which may have any suffix.
    """
    with contextlib.ExitStack() as opened:
        contents = SubmissionContents(items, opened, with_docs=True)
        project_folders = {path.parent for path in contents.files if path.name == RUNNER_SCRIPT}
        paths = []
        for path, file in contents.files.items():
            if path.suffix in (".py", ".pyc") or str(path) == program:
                continue
            names = [path.relative_to(folder) for folder in project_folders & set(path.parents)]
            if not any(_has_come_with_project(name, file) for name in names):
                paths.append(str(path))
    return [*paths, *(file.name for file in contents.unopened_files)]


def _has_come_with_project(name: PurePosixPath, file: DownloadFile) -> bool:
    """Return whether a file with this path in a project is the course's, and not filled in."""
    if name.suffix in _SETTINGS_SUFFIXES:
        return True
    for root in current_course().roots:
        original = Path(root, name)
        if not os.path.isfile(original):
            continue
        if name.parts[0] == "docs":  # A handout rewrites the links in these pages.
            return True
        with contextlib.suppress(OSError, Unreadable):
            original_digest = content_digest(original.read_bytes())
            if file.size <= MAX_BYTES and content_digest(file.read()) == original_digest:
                return True
    return False


def _is_nonempty_archive(item: DownloadItem) -> bool:
    return isinstance(item, DownloadFile) and is_archive(item.name) and item.size > 0


def _is_zip_without_suffix(file: DownloadFile) -> bool:
    if "." in file.name:
        return False
    first_bytes = replace(file, size=len(_ZIP_SIGNATURE)).read()
    return first_bytes == _ZIP_SIGNATURE


def _select_student_items(items: list[DownloadItem], with_docs: bool) -> list[DownloadItem]:
    """Return the items of a folder, without hidden ones and those of tools or of the project."""
    names = {item.name for item in items}
    # A student may have created a virtual environment in the very folder that holds the work.
    is_environment = not names.isdisjoint(_ENVIRONMENT_MARKERS)
    is_project = RUNNER_SCRIPT in names or names.issuperset({"emulators", "exercises"})
    skipped_folders = set(_TOOL_FOLDERS)
    if is_project:
        skipped_folders.update(_PROJECT_FOLDERS)
    if with_docs:
        skipped_folders.discard("docs")

    def is_skipped(item: DownloadItem) -> bool:
        if item.name.startswith("."):
            return True
        if is_environment and item.name.lower() in _ENVIRONMENT_NAMES:
            return True
        return isinstance(item, DownloadFolder) and item.name in skipped_folders

    return [item for item in items if not is_skipped(item)]
