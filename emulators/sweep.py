"""The command `sweep` as a function, for scripts and notebooks (docs/experiments.md)."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from emulators.base.files import temporary_folder
from emulators.base.usage_error import UsageError
from emulators.cli.commands.sweep import experiment_from, interruption
from emulators.cli.options import sweep_options
from emulators.cli.options.course_option import course_of
from emulators.experiments.experiment import Experiment
from emulators.experiments.report import remarks

__all__ = ["Experiment", "sweep"]


def sweep(
    algorithm: Any, *, settings: Mapping[str, Any] | None = None, **options: Any
) -> Experiment:
    """Measure many runs of an algorithm, or of several. Raises `UsageError` for wrong input.

    An algorithm is a name in the exercise file of a ``lecture`` or a ``file``, or a class.
    `options` are those of the command line, and `settings` has the constants. A list or a range
    gives several values; a tuple is one value of a constant, or one interval of ``latency``.
    After an interruption, the result has the rows that are finished.
    """
    algorithms = _several(algorithm)
    names = [getattr(kind, "__name__", kind) for kind in algorithms]
    classes = [kind for kind in algorithms if not isinstance(kind, str)]
    if classes and not options.keys().isdisjoint(("file", "exercises")):
        raise UsageError("a class brings its own file: leave out file and exercises")
    with _file_of(classes) as (file, has_files):
        if not has_files and (settings or "cluster" in options):
            raise UsageError(
                "for settings or a cluster, put the classes into one file of their own"
            )
        words = [*_words({"algorithm": names, "file": file, **options}), *_settings(settings or {})]
        try:
            with course_of(words) as arguments:
                return _do(arguments, has_files)
        except UsageError as error:
            raise UsageError(str(error)) from None  # without the way through the framework


def _do(arguments: list[str], has_files: bool) -> Experiment:
    options = sweep_options.parser().read(arguments)
    experiment = experiment_from(options, sweep_options.take_choices(options), has_files)
    results = experiment.results
    if not results.rows:
        raise KeyboardInterrupt
    for line in (*remarks(results), *[interruption(results)] * (not results.is_complete)):
        print(line, file=sys.stderr)
    for path, kind in ((options.csv, "csv"), (options.json_file, "json")):
        if path:
            experiment.save(path, kind)
    for path in options.plot:
        experiment.save(path)
    return experiment


def _several(value: Any) -> list[Any]:
    is_several = isinstance(value, Iterable) and not isinstance(value, (str, type))
    return [*value] if is_several else [value]


def _words(options: Mapping[str, Any]) -> Iterator[str]:
    for name, value in options.items():
        option = f"--{name.replace('_', '-')}"
        if value is True:
            yield option
        elif name == "plot":
            yield from (f"{option}={path}" for path in _several(value))
        elif value is not None and value is not False:
            values = [value] if name == "latency" and type(value) is tuple else _several(value)
            yield f"{option}={','.join(map(_text, values))}"


def _text(value: object) -> str:
    if isinstance(value, tuple):
        return ":".join(map(str, value))
    return (
        ("no", "yes")[value] if isinstance(value, bool) else "none" if value is None else f"{value}"
    )


def _settings(settings: Mapping[str, Any]) -> Iterator[str]:
    for name, value in settings.items():
        values = [value] if isinstance(value, (tuple, Mapping)) else _several(value)
        plain = (getattr(number, "item", lambda same=number: same)() for number in values)  # numpy
        yield f"--set={name}={','.join(map(repr, plain))}"


@contextlib.contextmanager
def _file_of(classes: list[type]) -> Iterator[tuple[str | None, bool]]:
    """Context manager: an exercise file with some classes, and whether that is their own."""
    modules = {sys.modules.get(getattr(kind, "__module__", "")) for kind in classes}
    for kind in classes:
        if not any(kind is getattr(home, getattr(kind, "__name__", ""), None) for home in modules):
            raise UsageError(f"{kind!r} is no name, nor a class at the top level of a file or cell")
    files = [getattr(home, "__file__", None) for home in modules - {sys.modules["__main__"]}]
    if len(files) == len(modules) <= 1 and all(files):
        yield next(iter(files), None), True
        return
    with temporary_folder("sweep-") as folder:
        lines = (f"from {kind.__module__} import {kind.__name__}\n" for kind in classes)
        (folder / "classes.py").write_text("".join(lines), encoding="utf-8")
        yield str(folder / "classes.py"), False
