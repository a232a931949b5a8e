"""Luggage: the files of a search that a worker on another machine needs, and their places there."""

from __future__ import annotations

import ast
import contextlib
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from emulators import __version__
from emulators.check.property_files import reference_in
from emulators.course.catalog import current_course, using_course
from emulators.files import temporary_folder
from emulators.runs.config import RunConfig, exercise_file
from emulators.start.file_locations import ORIGINALS
from emulators.stdlib.loader import Program
from emulators.stress.series import Report, Series
from emulators.stress.trial import Trial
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
        Trial(config, program).build()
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
        with course, temporary_folder("stress-") as folder:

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

    def series(self, series: Series) -> Series:
        """Return a series that uses the copies; the data of its lecture is made."""
        if self.exercises is None:
            return series
        first = series.models[0].config
        current_course().prepare(first.lecture, first.settings)
        checks = tuple(self.checks.get(text, text) for text in first.checks)
        models = [
            replace(model, config=replace(model.config, exercises=self.exercises, checks=checks))
            for model in series.models
        ]
        return series._replace(models=models)

    def report(self, report: Report, done: Series, asked: Series) -> Report:
        """Return the report of a series that was `done` as that of the one that was `asked` for."""
        names = {copy: text for text, copy in self.checks.items()}
        _, tally, found = report
        judged = Counter({names.get(name, name): runs for name, runs in tally.judged.items()})
        unjudged = {names.get(name, name): why for name, why in tally.unjudged.items()}
        if found is not None:
            model = asked.models[done.models.index(found.model)]
            found = found._replace(
                model=model,
                config=replace(
                    found.config, exercises=model.config.exercises, checks=model.config.checks
                ),
                kind=tuple(names.get(part, part) for part in found.kind),
            )
        return report._replace(tally=replace(tally, judged=judged, unjudged=unjudged), found=found)
