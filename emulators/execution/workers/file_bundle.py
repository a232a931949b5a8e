"""File bundles, which take the files that a run needs to a worker on another machine.

If the worker has the same files at the same paths, it uses them. Otherwise it unpacks the program
into a temporary folder, among empty placeholders with the names of the sender's other files.

Nobody can know in advance which of those a program reads. So the worker reports the files that a
job has used. If one differs from the sender's, the sender adds it and the job is run again.
"""

from __future__ import annotations

import contextlib
import os
from collections import deque
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import islice
from pathlib import Path

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import current_course, using_course
from emulators.execution.course.used_files import FileUse, changed_paths, path_fingerprint
from emulators.execution.properties.property_files import PropertyReference, parse_reference
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.prepared_run import prepared
from emulators.support.base import input_limits
from emulators.support.base.files import temporary_folder
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.base.user_paths import keeping_users_folder
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR, users_folder
from emulators.support.bootstrap.version import __version__

_MAX_NEARBY_PATHS = 1000
"""How many paths are listed below each folder. A program may lie in a huge one, such as a home."""


@dataclass(frozen=True)
class FileBundle:
    """The files of a program and of its properties. A worker on the same machine has an empty one.

    All paths are those on the sender's machine.
    """

    files: Mapping[Path, bytes] = field(default_factory=dict)
    """The contents of the files."""
    exercises: Path = Path()
    """The exercise file or folder that the configuration names."""
    checks: Mapping[str, PropertyReference] = field(default_factory=dict)
    """The file and name of each property that the configuration refers to, by the user's text."""
    course: str = ""
    """The folder of the course, unless it is the provided one. It is not sent, so the other machine
    must have it at the same path.
    """
    version: str = __version__
    directory: Path | None = None
    """The working directory, or None if the lecture generates its data there."""
    nearby_paths: frozenset[str] = frozenset()
    """The paths around the program. They get placeholders, because a program may test whether they
    exist. Folders end with a separator.
    """
    added_paths: frozenset[Path] = frozenset()
    """The paths that were added because a worker lacked them."""

    @classmethod
    def pack(cls, config: RunConfig) -> FileBundle:
        """Return the bundle for the runs of a configuration.

        Raises `UsageError` if the program or one of its properties cannot be loaded.
        """
        main_file = exercise_file(config).resolve()
        program_files = _find_program_files(config, main_file.parent)
        checks = _parse_file_checks(config)
        named_files = {main_file} | {reference.path for reference in checks.values()}

        # If the lecture generates its data files, a worker does not need our working directory.
        directory = None if _generates_data(config) else Path(users_folder())
        folders = {path.parent for path in named_files}
        if directory is not None:
            folders.add(directory)
        # Only the names of the surrounding files are sent, for a program that tests if they exist.
        nearby_paths: set[str] = set()
        for folder in folders:
            nearby_paths.update(islice(_walk_breadth_first(folder), _MAX_NEARBY_PATHS))

        course = Path(current_course().folder).resolve()
        is_provided_course = course == Path(PROVIDED_COURSE_DIR).resolve()
        return cls(
            files={path: path.read_bytes() for path in program_files | named_files},
            exercises=main_file if config.exercises.is_file() else main_file.parent,
            checks=checks,
            course="" if is_provided_course else str(course),  # every worker has the provided one
            directory=directory,
            nearby_paths=frozenset(nearby_paths),
        )

    @contextlib.contextmanager
    def unpacked(self) -> Iterator[BundlePaths]:
        """Make the files available on this machine during the block, and yield where they are.

        The block runs with the sender's course and working directory. Raises `UsageError` if this
        machine has another version of the framework.
        """
        if self.version != __version__:
            raise UsageError(f"it has version {__version__} of the framework, not {self.version}")
        with contextlib.ExitStack() as stack:
            if self.course:
                stack.enter_context(using_course(self.course))
            if self._is_present_locally():
                paths = BundlePaths(self)
            else:
                copy_root = stack.enter_context(temporary_folder("bundle-"))
                paths = BundlePaths(self, copy_root)
                self._write_copies(paths)
            if self.directory is not None:
                stack.enter_context(contextlib.chdir(paths.to_local(self.directory)))
            stack.enter_context(keeping_users_folder())
            yield paths

    def _is_present_locally(self) -> bool:
        """Return whether this machine has the same files at the same paths, as far as we know."""
        if self.added_paths:  # these were added because a worker lacked them, so use copies
            return False
        try:
            if any(path.read_bytes() != content for path, content in self.files.items()):
                return False
        except OSError:
            return False
        return all(map(os.path.exists, self.nearby_paths))

    def _write_copies(self, paths: BundlePaths) -> None:
        """Create empty placeholders for the nearby paths, and then write the files themselves.

        The nearby paths are those around the program on the sender's machine. A program may test
        whether they exist.
        """
        for name in self.nearby_paths:
            placeholder = paths.to_local(Path(name))
            if name.endswith(os.sep):  # a folder
                placeholder.mkdir(parents=True, exist_ok=True)
            else:
                placeholder.parent.mkdir(parents=True, exist_ok=True)
                placeholder.touch()
        for path, content in self.files.items():
            copy = paths.to_local(path)
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)


def _find_program_files(config: RunConfig, folder: Path) -> set[Path]:
    """Return the files below `folder` that are loaded when the program is prepared for a run."""
    program = ProgramCode()
    with capture_output(), prepared(config, quiet=True, program=program):
        pass  # preparing the run has entered all its files in `program`
    return {path for path in program if folder in path.parents}


def _parse_file_checks(config: RunConfig) -> dict[str, PropertyReference]:
    """Return the checks of a configuration that refer to a file, such as ``safety.py:name``."""
    references = {}
    for text in config.checks:
        reference = parse_reference(text)
        if reference is not None:
            references[text] = reference
    return references


def _generates_data(config: RunConfig) -> bool:
    course = current_course()
    return config.lecture in course and course[config.lecture].prepare is not None


def _walk_breadth_first(root: Path) -> Iterator[str]:
    """Yield the paths of a folder and of everything below it, the shallowest first.

    Folders end with a separator. Hidden entries, caches and unreadable contents are skipped.
    """
    pending = deque([root])
    while pending:
        folder = pending.popleft()
        yield os.path.join(folder, "")
        with contextlib.suppress(OSError):
            for path in sorted(folder.iterdir()):
                if path.name.startswith((".", "__pycache__")):
                    continue
                if path.is_dir():
                    pending.append(path)
                elif path.is_file():
                    yield str(path)


class BundleSender:
    """Keeps the `bundle` of a configuration, and adds the files that workers turn out to lack."""

    def __init__(self, config: RunConfig) -> None:
        self.bundle = FileBundle.pack(config)
        self._sendable_folders = {
            Path(users_folder()),
            Path(current_course().folder),
            exercise_file(config).resolve().parent,
        }
        self._sendable_folders.update(
            reference.path.parent for reference in self.bundle.checks.values()
        )
        self._fingerprint = cache(path_fingerprint)
        self._warn_once = cache(warn)  # the cache skips a text that it has seen before

    def verify_or_extend(self, sent: FileBundle, uses: Collection[FileUse]) -> bool:
        """Check that a job had the right files, and return whether its result is valid.

        The job ran with the bundle `sent`, and used the files in `uses`. If it lacked files that
        can be sent, they are added to `self.bundle`. The result is then False, and the job must run
        again.

        Files that differ but cannot be sent only cause a warning. Raises `UsageError` if the
        missing files are unreadable or too large.
        """
        differing_paths = [Path(path) for path in changed_paths(uses, self._fingerprint)]
        missing_paths = {path for path in differing_paths if self._may_send(path)}
        if not missing_paths.issubset(sent.added_paths):
            # A job that has listed a folder and read one file in it will usually read the others.
            used_paths = {Path(path) for path, _ in uses}
            listed_folders = {path.parent for path in missing_paths if path.parent in used_paths}
            self._extend_bundle((missing_paths | listed_folders) - self.bundle.added_paths)
            return False

        # What still differs has been sent already, or lies outside the folders that may be sent.
        for path in differing_paths:
            is_template = path.suffix == ".py" and path.parent.name == "exercises"
            if path.is_file() and not is_template:
                self._warn_once(f"{display_path(str(path))} differs on a worker; copy it there")
        return True

    def _may_send(self, path: Path) -> bool:
        return any(folder in self._sendable_folders for folder in (path, *path.parents))

    def _extend_bundle(self, paths: set[Path]) -> None:
        """Add files to the bundle, and for a folder, everything that lies directly in it.

        Raises `UsageError` if a file cannot be read, or if the bundle would become too large.
        """
        bundle = self.bundle
        try:
            wanted_paths = set(paths)
            for path in paths:
                if path.is_dir():
                    wanted_paths.update(path.iterdir())
            new_files = {path for path in wanted_paths if path.is_file()} - bundle.files.keys()
            size = sum(file.stat().st_size for file in new_files.union(bundle.files))
            input_limits.check_limit(
                size, input_limits.MAX_BUNDLE_BYTES, "bytes to send to the workers"
            )
            new_contents = {file: file.read_bytes() for file in new_files}
        except OSError as error:
            raise UsageError(f"cannot read {error.filename}: {error.strerror}") from None

        new_folders = {f"{path}{os.sep}" for path in wanted_paths if path.is_dir()}
        self.bundle = replace(
            bundle,
            files={**bundle.files, **new_contents},
            nearby_paths=bundle.nearby_paths | new_folders,
            added_paths=bundle.added_paths | paths,
        )


@dataclass(frozen=True)
class BundlePaths:
    """Translates between the sender's paths and those of a bundle's files on a worker."""

    bundle: FileBundle = field(default_factory=FileBundle)
    copy_root: Path | None = None
    """The folder that mirrors the sender's file system, or None if the paths are the same."""

    def to_local(self, path: Path) -> Path:
        """Translate an absolute path of the sender to the path on this machine."""
        if self.copy_root is None:
            return path
        parts_below_root = path.parts[1:]
        return self.copy_root.joinpath(*parts_below_root)

    def localize_config(self, config: RunConfig) -> RunConfig:
        """Return a configuration whose exercises and checks use the paths on this machine."""
        if not self.bundle.files:  # a worker on the sender's machine has an empty bundle
            return config
        local_checks = self._localize_checks()
        checks = tuple(local_checks.get(text, text) for text in config.checks)
        return replace(config, exercises=self.to_local(self.bundle.exercises), checks=checks)

    def prepare_lecture_data(self, config: RunConfig) -> None:
        """Generate the data files of the lecture, unless the worker is on the sender's machine."""
        if self.bundle.files:  # a worker on the sender's machine has an empty bundle
            current_course().prepare(config.lecture, config.settings)

    def original_check_name(self, name: str) -> str:
        """Translate the name of a check on this machine back to the name that the sender uses."""
        for original_name, local_name in self._localize_checks().items():
            if local_name == name:
                return original_name
        return name

    def with_original_paths(self, uses: Iterable[FileUse]) -> list[FileUse]:
        """Return the files that a job has used, with their paths translated to the sender's."""
        return [(str(self._to_original(Path(path))), fingerprint) for path, fingerprint in uses]

    def _to_original(self, path: Path) -> Path:
        """Translate a path on this machine to the sender's. This is the inverse of `to_local`."""
        if self.copy_root is None or not path.is_relative_to(self.copy_root):
            return path
        sender_root = self.bundle.exercises.anchor
        return Path(sender_root, path.relative_to(self.copy_root))

    def _localize_checks(self) -> dict[str, str]:
        """Map each of the sender's ``file:name`` checks to the same check with the local path."""
        return {
            text: f"{self.to_local(path)}:{name}"
            for text, (path, name) in self.bundle.checks.items()
        }
