"""Luggage: the files of a run that a worker on another machine needs, and their places there."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from emulators.check.property_files import reference_in
from emulators.course.catalog import current_course, using_course
from emulators.files import temporary_folder
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.prepared_run import prepared
from emulators.start.file_locations import ORIGINALS
from emulators.start.version import __version__
from emulators.stdlib.loader import Program, capture_output
from emulators.usage_error import UsageError


@dataclass(frozen=True)
class Luggage:
    """The `files` of a program and its properties, by their paths; on the same machine, none.

    `exercises` and `checks` say by such paths what a configuration names. The folder of a `course`
    does not travel: the other machine must have it in the same place.
    """

    files: Mapping[Path, bytes] = field(default_factory=dict)
    exercises: Path = Path()
    checks: Mapping[str, tuple[Path, str]] = field(default_factory=dict)
    course: str = ""
    version: str = __version__

    @classmethod
    def packed(cls, config: RunConfig) -> Luggage:
        """Return the luggage for the runs of a configuration. Raises `UsageError`."""
        program, own = Program(), exercise_file(config).resolve()
        with capture_output(), prepared(config, quiet=True, program=program):
            pass  # now the program has all its files
        checks = {text: found for text in config.checks if (found := reference_in(text))}
        files = {path: path.read_bytes() for path in program if own.parent in path.parents}
        for path in (own, *(reference.path for reference in checks.values())):
            _pack(path, files)
        course = Path(current_course().folder).resolve()
        is_given = course == Path(ORIGINALS).resolve()
        exercises = own if config.exercises.is_file() else own.parent
        return cls(files, exercises, checks, "" if is_given else str(course))

    @contextlib.contextmanager
    def unpacked(self) -> Iterator[Places]:
        """Context manager: work with copies of the files. Raises `UsageError`."""
        if self.version != __version__:
            raise UsageError(f"it has version {__version__} of the framework, not {self.version}")
        if not self.files:
            yield Places()
            return
        course = using_course(self.course) if self.course else contextlib.nullcontext()
        with course, temporary_folder("luggage-") as folder:

            def copy_of(path: Path) -> Path:
                return folder.joinpath(*path.parts[1:])

            for path, content in self.files.items():
                copy_of(path).parent.mkdir(parents=True, exist_ok=True)
                copy_of(path).write_bytes(content)
            checks = {text: f"{copy_of(path)}:{name}" for text, (path, name) in self.checks.items()}
            yield Places(copy_of(self.exercises), checks)


def _pack(path: Path, files: dict[Path, bytes]) -> None:
    """Add a file, and those beside it that it imports, even if only in a function."""
    files[path] = path.read_bytes()
    with contextlib.suppress(SyntaxError, ValueError):  # said by the run that imports it
        for node in ast.walk(ast.parse(files[path])):
            names = [alias.name for alias in node.names] if isinstance(node, ast.Import) else []
            for name in [node.module] if isinstance(node, ast.ImportFrom) else names:
                if (beside := path.parent / f"{name}.py").is_file() and beside not in files:
                    _pack(beside, files)


@dataclass(frozen=True)
class Places:
    """Where the copies of the `exercises` are, if there are any, and what `checks` are called."""

    exercises: Path | None = None
    checks: Mapping[str, str] = field(default_factory=dict)

    def config(self, config: RunConfig) -> RunConfig:
        """Return a configuration that uses the copies."""
        if self.exercises is None:
            return config
        checks = tuple(self.checks.get(text, text) for text in config.checks)
        return replace(config, exercises=self.exercises, checks=checks)

    def prepare(self, config: RunConfig) -> None:
        """Make the data of a lecture, if this is another machine."""
        if self.exercises is not None:
            current_course().prepare(config.lecture, config.settings)

    def name_at_home(self, name: str) -> str:
        """Return the name that a property has where its file comes from."""
        return next((text for text, copy in self.checks.items() if copy == name), name)
