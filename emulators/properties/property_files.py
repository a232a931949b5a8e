"""Files with properties of one's own, as in ``--check safety.py:one_leader``.

Such a file is executed anew for each run. What it imports of the program are the modules of that
run, so that classes and enumerations are the ones that the devices use.
"""

from __future__ import annotations

import builtins
import re
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from emulators.base import input_limits
from emulators.base.usage_error import UsageError, closest_match
from emulators.properties.guarded_calls import interrupt_endless_loop
from emulators.properties.mistakes import PROPERTY_ERRORS, PropertyMistake, mistake_from_error
from emulators.stand_ins.loader import compile_file

Namespace = Mapping[str, Any]
_REFERENCE = re.compile(r"(?P<file>.+\.py)(?::(?P<name>[^:/\\]*))?", re.IGNORECASE)


class PropertyReference(NamedTuple):
    """A name in a file, as in ``safety.py:one_leader``."""

    path: Path
    name: str

    def load(self, program: Iterable[Namespace]) -> Any:
        """Execute the file, and return the value of the name. Raises `PropertyMistake`.

        `program` are the global names of each module of the run.
        """
        loader = _Loader(self.path.parent, program)
        try:
            with interrupt_endless_loop():
                module = loader.load(self.path)
        except PROPERTY_ERRORS as error:
            mistake = mistake_from_error(error, {*map(str, loader.modules)}, None)
            if not mistake.line:
                mistake = PropertyMistake(str(self.path), 0, mistake.problem)
            raise mistake from error
        if not hasattr(module, self.name):
            raise self._missing(module)
        return getattr(module, self.name)

    def _missing(self, module: ModuleType) -> PropertyMistake:
        own = [
            name
            for name, value in vars(module).items()
            if getattr(value, "__module__", "") == module.__name__ and not name.startswith("_")
        ]
        meant = closest_match(self.name, own)
        problem = f"there is no {self.name}" + (f"; did you mean {meant}?" if meant else "")
        there = f"; it has {', '.join(own)}" if own and not meant else ""
        return PropertyMistake(str(self.path), 0, problem + there)


def parse_reference(text: str) -> PropertyReference | None:
    """Return what a text such as ``safety.py:one_leader`` refers to; None if it names no file.

    Raises `UsageError` for a file that cannot be read or compiled. Nothing is executed.
    """
    found = _REFERENCE.fullmatch(text)
    if found is None:
        return None
    path, name = Path(found["file"]).expanduser(), found["name"] or ""
    input_limits.read_bytes(path, "file of properties")
    if not name.isidentifier():
        raise UsageError(
            f"--check {text}: add the name of a property in the file, as in {found['file']}:NAME"
        )
    path = path.resolve()
    try:
        compile_file(path)
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        problem = f"SyntaxError: {getattr(error, 'msg', 'it is nested too deeply, or is not text')}"
        raise PropertyMistake(str(path), getattr(error, "lineno", 0) or 0, problem) from error
    return PropertyReference(path, name)


class _Loader:
    """Executes a file of properties, and the files beside it that it imports."""

    def __init__(self, folder: Path, program: Iterable[Namespace]) -> None:
        self._folder, self._program = folder, [names for names in program if names]
        self._builtins = {**vars(builtins), "__import__": self._import}
        self.modules: dict[Path, ModuleType] = {}

    def load(self, path: Path) -> ModuleType:
        """Return the module of a file: that of the run, if the file is a part of the program."""
        if path not in self.modules:
            module = self.modules[path] = ModuleType(str(path))
            own = next((names for names in self._program if names["__file__"] == str(path)), None)
            if own is not None:
                vars(module).update(own)
                return module
            vars(module).update(__file__=str(path), __builtins__=self._builtins)
            sys.modules[module.__name__] = module  # where a dataclass looks for it
            try:
                exec(compile_file(path), vars(module))
            finally:
                sys.modules.pop(module.__name__, None)
        return self.modules[path]

    def _import(self, name: str, *arguments: Any, **named: Any) -> Any:
        """Import a module of the program as its run does, but Python's own without stand-ins."""
        if name.partition(".")[0] in sys.stdlib_module_names:
            return builtins.__import__(name, *arguments, **named)
        for names in self._program:
            if Path(names["__file__"]).stem == name:
                return self.load(Path(names["__file__"]))
        if (beside := self._folder / f"{name}.py").is_file():
            return self.load(beside)
        of_run = self._program[0]["__builtins__"] if self._program else vars(builtins)
        return of_run["__import__"](name, *arguments, **named)
