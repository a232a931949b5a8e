"""The command `sweep` as a function, for scripts and notebooks (docs/experiments.md)."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from emulators.cli import sweep_options
from emulators.cli.course_option import course_of
from emulators.cli.sweep import experiment_from, interruption
from emulators.experiments.experiment import Experiment
from emulators.experiments.report import remarks
from emulators.files import temporary_folder
from emulators.usage_error import UsageError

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
    classes = [kind for kind in algorithms if not isinstance(kind, str)]
    if classes and not options.keys().isdisjoint(("file", "exercises", "cluster")):
        raise UsageError("a class runs by itself, here: leave out file, exercises and cluster")
    names = [getattr(kind, "__name__", kind) for kind in algorithms]
    with _file_of(classes) as file:
        words = [*_words({"algorithm": names, **options, **file}), *_settings(settings or {})]
        with course_of(words) as arguments:
            experiment = _do(arguments, is_here=bool(classes))
    return experiment


def _do(arguments: list[str], is_here: bool) -> Experiment:
    options = sweep_options.parser().read(arguments)
    experiment = experiment_from(options, sweep_options.take_choices(options), is_here)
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
def _file_of(classes: list[type]) -> Iterator[dict[str, Path]]:
    """Context manager: the option for an exercise file that imports some classes, if any."""
    if not classes:
        yield {}
        return
    for kind in classes:
        name = getattr(kind, "__name__", "")
        if getattr(sys.modules.get(getattr(kind, "__module__", "")), name, None) is not kind:
            raise UsageError(
                f"{kind!r} is no name, and no class at the top level of a file or cell"
            )
    with temporary_folder("sweep-") as folder:
        lines = (f"from {kind.__module__} import {kind.__name__}\n" for kind in classes)
        (folder / "classes.py").write_text("".join(lines), encoding="utf-8")
        yield {"file": folder / "classes.py"}
