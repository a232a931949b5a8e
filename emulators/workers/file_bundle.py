"""File bundle: the files of a run that a worker on another machine needs, and their places there.

A worker that has the same files in the same places runs them there. Any other runs copies of the
program, among empty files with the names of the sender's others. It reports which files a job has
used. If one of them differs from the sender's, the sender adds it and the job is done again.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import islice
from pathlib import Path

from emulators.base import input_limits
from emulators.base.files import temporary_folder
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.bootstrap.version import __version__
from emulators.course.catalog import current_course, using_course
from emulators.course.used_files import FileUse, changed_paths, path_fingerprint
from emulators.properties.property_files import parse_reference
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.prepared_run import prepared
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import capture_output

_MOST_NAMES = 1000
"""Of each folder: a program may lie in a home folder."""


@dataclass(frozen=True)
class FileBundle:
    """The `files` of a program and its properties, by their paths; on the same machine, none.

    `exercises` and `checks` say by such paths what a configuration names. The folder of a `course`
    is not sent: the other machine must have it in the same place. `directory` is the working
    directory, unless the lecture makes its data there. `nearby_paths` are the paths around the program,
    those of folders with a separator at the end. `added_paths` are paths that a worker has lacked.
    """

    files: Mapping[Path, bytes] = field(default_factory=dict)
    exercises: Path = Path()
    checks: Mapping[str, tuple[Path, str]] = field(default_factory=dict)
    course: str = ""
    version: str = __version__
    directory: Path | None = None
    nearby_paths: frozenset[str] = frozenset()
    added_paths: frozenset[Path] = frozenset()

    @classmethod
    def pack(cls, config: RunConfig) -> FileBundle:
        """Return the bundle for the runs of a configuration. Raises `UsageError`."""
        program, own = ProgramCode(), exercise_file(config).resolve()
        with capture_output(), prepared(config, quiet=True, program=program):
            pass  # now the program has all its files
        checks = {text: found for text in config.checks if (found := parse_reference(text))}
        paths = {path for path in program if own.parent in path.parents}
        named = {own, *(reference.path for reference in checks.values())}
        directory = None if _makes_data(config) else Path.cwd()
        folders = filter(None, {directory, *(path.parent for path in named)})
        course = Path(current_course().folder).resolve()
        return cls(
            {path: path.read_bytes() for path in paths | named},
            own if config.exercises.is_file() else own.parent,
            checks,
            "" if course == Path(PROVIDED_COURSE_DIR).resolve() else str(course),
            directory=directory,
            nearby_paths=frozenset(
                name for top in folders for name in islice(_names(top), _MOST_NAMES)
            ),
        )

    @contextlib.contextmanager
    def unpacked(self) -> Iterator[BundlePaths]:
        """Context manager: work with the files, or with copies of them. Raises `UsageError`."""
        if self.version != __version__:
            raise UsageError(f"it has version {__version__} of the framework, not {self.version}")
        with contextlib.ExitStack() as stack:
            if self.course:
                stack.enter_context(using_course(self.course))
            copies = None if self._is_here() else stack.enter_context(temporary_folder("bundle-"))
            places = BundlePaths(self, copies)
            if copies is not None:
                self._write(places)
            if self.directory is not None:
                stack.callback(os.chdir, os.getcwd())
                os.chdir(places.to_local(self.directory))
            yield places

    def _is_here(self) -> bool:
        """Return whether this machine has all files in the same places, as far as is known."""
        try:
            is_same = all(path.read_bytes() == content for path, content in self.files.items())
        except OSError:
            return False
        return is_same and not self.added_paths and all(map(os.path.exists, self.nearby_paths))

    def _write(self, places: BundlePaths) -> None:
        for name in self.nearby_paths:
            place = places.to_local(Path(name))
            (place if name.endswith(os.sep) else place.parent).mkdir(parents=True, exist_ok=True)
            place.touch()
        for path, content in self.files.items():
            places.to_local(path).parent.mkdir(parents=True, exist_ok=True)
            places.to_local(path).write_bytes(content)


class BundleSender:
    """Keeps the `bundle` of a configuration, and adds the files that workers turn out to lack."""

    def __init__(self, config: RunConfig) -> None:
        self.bundle = bundle = FileBundle.pack(config)
        named = [exercise_file(config).resolve(), *(path for path, _ in bundle.checks.values())]
        self._roots = {Path.cwd(), Path(current_course().folder), *(path.parent for path in named)}
        self._fingerprint = cache(path_fingerprint)
        self._warn = cache(warn)

    def verify_or_extend(self, sent: FileBundle, uses: Collection[FileUse]) -> bool:
        """Return whether a job with a bundle has had the files of this machine, as far as possible.

        If not, it must be done again with the present `bundle`. Raises `UsageError`.
        """
        differing = [*map(Path, changed_paths(uses, self._fingerprint))]
        lacking = {path for path in differing if not self._roots.isdisjoint([path, *path.parents])}
        if lacking - sent.added_paths:
            listed = {Path(path) for path, _ in uses} & {path.parent for path in lacking}
            self._add(
                (lacking | listed) - self.bundle.added_paths
            )  # a folder is mostly read as a whole
            return False
        for path in differing:
            is_template = path.suffix == ".py" and path.parent.name == "exercises"
            if path.is_file() and not is_template:
                self._warn(f"{display_path(str(path))} differs on a worker; copy it there")
        return True

    def _add(self, paths: set[Path]) -> None:
        bundle = self.bundle
        try:
            listed = (inner for path in paths if path.is_dir() for inner in path.iterdir())
            wanted = {*paths, *listed}
            files = {*bundle.files, *filter(Path.is_file, wanted)}
            size = sum(file.stat().st_size for file in files)
            input_limits.check_limit(
                size, input_limits.MAX_BUNDLE_BYTES, "bytes to send to the workers"
            )
            contents = {file: file.read_bytes() for file in files - bundle.files.keys()}
        except OSError as error:
            raise UsageError(f"cannot read {error.filename}: {error.strerror}") from None
        self.bundle = replace(
            bundle,
            files={**bundle.files, **contents},
            nearby_paths=bundle.nearby_paths.union(
                f"{path}{os.sep}" for path in wanted if path.is_dir()
            ),
            added_paths=bundle.added_paths | paths,
        )


def _makes_data(config: RunConfig) -> bool:
    course = current_course()
    return config.lecture in course and course[config.lecture].prepare is not None


def _names(top: Path) -> Iterator[str]:
    """Return the paths in a folder, the nearest first. A program may test whether they exist."""
    for folder in (folders := [top]):
        yield os.path.join(folder, "")
        with contextlib.suppress(OSError):
            for path in sorted(folder.iterdir()):
                if not path.name.startswith((".", "__pycache__")):
                    folders += [path] * path.is_dir()
                    yield from [str(path)] * path.is_file()


@dataclass(frozen=True)
class BundlePaths:
    """Where the files of a `bundle` are for a worker: below a folder of `copy_root`, if it has one."""

    bundle: FileBundle = field(default_factory=FileBundle)
    copy_root: Path | None = None

    def to_local(self, path: Path) -> Path:
        """Return the place of one of the sender's paths."""
        return path if self.copy_root is None else self.copy_root.joinpath(*path.parts[1:])

    def localize_config(self, config: RunConfig) -> RunConfig:
        """Return a configuration that uses these places."""
        if not self.bundle.files:
            return config
        checks = tuple(self._checks.get(text, text) for text in config.checks)
        return replace(config, exercises=self.to_local(self.bundle.exercises), checks=checks)

    def prepare_lecture_data(self, config: RunConfig) -> None:
        """Make the data of a lecture, if this is another machine."""
        if self.bundle.files:
            current_course().prepare(config.lecture, config.settings)

    def original_check_name(self, name: str) -> str:
        """Return the name that a property has for the sender."""
        return next((text for text, here in self._checks.items() if here == name), name)

    def with_original_paths(self, uses: Iterable[FileUse]) -> list[FileUse]:
        """Return the files that a job has used by the paths that they have for the sender."""
        return [(str(self._at_home(Path(path))), then) for path, then in uses]

    def _at_home(self, path: Path) -> Path:
        if self.copy_root is None or not path.is_relative_to(self.copy_root):
            return path
        return Path(self.bundle.exercises.anchor, path.relative_to(self.copy_root))

    @property
    def _checks(self) -> dict[str, str]:
        checks = self.bundle.checks.items()
        return {text: f"{self.to_local(path)}:{name}" for text, (path, name) in checks}
