"""Loads user-defined properties from files, as in ``--check safety.py:one_leader``.

Such a file is executed anew for each run. If it imports a module of the program, it gets the one
that the run has loaded, so that it sees the same classes and enumerations as the devices do.
"""

from __future__ import annotations

import builtins
import re
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from emulators.engine.stand_ins.loader import compile_file
from emulators.execution.properties.assert_rewriting import compile_with_assertions
from emulators.execution.properties.guarded_calls import interrupt_endless_loop
from emulators.execution.properties.mistakes import (
    PROPERTY_ERRORS,
    UNKNOWN_LINE,
    PropertyMistake,
    mistake_from_error,
)
from emulators.support.base import input_limits
from emulators.support.base.source_locations import file_of_globals
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.support.base.user_paths import anchor_path

Namespace = Mapping[str, Any]
_REFERENCE = re.compile(r"(?P<file>.+\.py)(?::(?P<name>[^:/\\]*))?", re.IGNORECASE)


class PropertyReference(NamedTuple):
    """A reference to a name in a Python file, as in ``safety.py:one_leader``."""

    path: Path
    name: str

    def load(self, program: Iterable[Namespace]) -> Any:
        """Execute the file, and return the value of the name. Raises `PropertyMistake`.

        `program` has the global variables of each of the run's modules.
        """
        loader = _PropertyFileLoader(self.path.parent, program)
        try:
            with interrupt_endless_loop():
                module = loader.load(self.path)
        except PROPERTY_ERRORS as error:
            loaded_files = {str(path) for path in loader.modules}
            # None means that there is no function or class to blame instead of these files.
            mistake = mistake_from_error(error, loaded_files, None)
            if not mistake.line:  # The traceback names none of these files.
                mistake = PropertyMistake(str(self.path), UNKNOWN_LINE, mistake.problem)
            raise mistake from error
        if hasattr(module, self.name):
            return getattr(module, self.name)

        defined_names = [
            name
            for name, value in vars(module).items()
            if getattr(value, "__module__", "") == module.__name__ and not name.startswith("_")
        ]
        problem = f"there is no {self.name}"
        if suggestion := closest_match(self.name, defined_names):
            problem += f"; did you mean {suggestion}?"
        elif defined_names:
            problem += f"; it has {', '.join(defined_names)}"
        raise PropertyMistake(str(self.path), UNKNOWN_LINE, problem)


def parse_reference(text: str) -> PropertyReference | None:
    """Parse a text such as ``safety.py:one_leader``, or return None if it names no Python file.

    Raises `UsageError` for a file that cannot be read or compiled. Nothing is executed.
    """
    match = _REFERENCE.fullmatch(text)
    if match is None:
        return None
    path = anchor_path(Path(match["file"]).expanduser())
    name = match["name"] or ""
    input_limits.read_bytes(path, "file of properties")  # Only to raise if it cannot be read.
    if not name.isidentifier():
        raise UsageError(
            f"--check {text}: add the name of a property in the file, as in {match['file']}:NAME"
        )
    path = path.resolve()
    try:
        compile_file(path, compile_with_assertions)
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        # Only a `SyntaxError` has a message and a line.
        message = getattr(error, "msg", "it is nested too deeply, or is not text")
        line = getattr(error, "lineno", None) or UNKNOWN_LINE
        raise PropertyMistake(str(path), line, f"SyntaxError: {message}") from error
    return PropertyReference(path, name)


class _PropertyFileLoader:
    """Executes a file of properties, and the files in the same `folder` that it imports.

    `program` has the global variables of each of the run's modules.
    """

    def __init__(self, folder: Path, program: Iterable[Namespace]) -> None:
        self._folder = folder
        self._program = [namespace for namespace in program if namespace]
        self._builtins = {**vars(builtins), "__import__": self._import}
        self.modules: dict[Path, ModuleType] = {}

    def load(self, path: Path) -> ModuleType:
        """Return the module for a file. A file of the program is not executed a second time."""
        if path in self.modules:
            return self.modules[path]
        module = ModuleType(str(path))
        self.modules[path] = module
        for namespace in self._program:
            if file_of_globals(namespace) == str(path):
                vars(module).update(namespace)
                return module
        vars(module).update(__file__=str(path), __builtins__=self._builtins)
        sys.modules[module.__name__] = module  # `dataclass` looks for the module there.
        try:
            exec(compile_file(path, compile_with_assertions), vars(module))
        finally:
            sys.modules.pop(module.__name__, None)
        return module

    def _import(self, name: str, *arguments: Any, **keywords: Any) -> Any:
        """Serve as `__import__` for the loaded files.

        The standard library is the real one, without the run's stand-ins. Next come the program's
        modules and the files in the folder. Anything else is imported as the run would import it.
        """
        top_level_name = name.partition(".")[0]
        if top_level_name in sys.stdlib_module_names:
            return builtins.__import__(name, *arguments, **keywords)
        for namespace in self._program:
            path = Path(file_of_globals(namespace))
            if path.stem == name:
                return self.load(path)
        sibling = self._folder / f"{name}.py"
        if sibling.is_file():
            return self.load(sibling)
        # All modules of the program have the run's builtins, so the first one will do.
        run_builtins = self._program[0]["__builtins__"] if self._program else vars(builtins)
        return run_builtins["__import__"](name, *arguments, **keywords)
