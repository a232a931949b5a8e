"""Loader of exercise files: executes a file anew for each run, with stand-ins for some modules.

So class variables and globals are new in each run, on which restart, replay and the model checker
depend. Modules that the file imports from its folder are loaded in the same way.
"""

from __future__ import annotations

import builtins
import io
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, redirect_stderr, redirect_stdout, suppress
from functools import cache, lru_cache, partial
from importlib.util import (
    find_spec,
    module_from_spec,
    resolve_name,
    spec_from_file_location,
)
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, TextIO
from zipimport import zipimporter

from emulators.EmulatorStub import active_emulator
from emulators.errors import is_library_file
from emulators.kernel.coroutines import Killed
from emulators.start import file_locations as place
from emulators.start.course_folders import homes
from emulators.stdlib import FROM_SOURCE, UNAVAILABLE, StandInModules
from emulators.stdlib.generated_code import generated_code_kept
from emulators.stdlib.given_programs import give_stand_ins
from emulators.stdlib.namesakes import joined_module
from emulators.stdlib.text_files import default_to_utf8
from emulators.stdlib.wide_hash import wide_hash

PROJECT = Path(place.PROJECT).resolve()
"""The folder that contains ``exercises``."""
_PACKAGE = "exercises"
_FRAMEWORK = "emulators"
_DECLARATIONS = "lectures."
_lazily = getattr(builtins, "__lazy_import__", None)
"""Python's own function, which only the code of a module can call."""
on_import: Callable[[str, Sequence[str]], object] | None = None
"""Called after each import of a program, with the name of the module and the names from it."""
on_load: Callable[[CodeType], object] | None = None
"""Called with the code of each file, before it is executed."""


Program = dict[Path, CodeType]
"""Code of all files that a run has loaded, so that a repetition uses the same."""


class Loader:
    """Loads exercise files of a folder for one run, and all modules that they import.

    Files in `program` are not read again, even if they have changed; other files are added to it.
    """

    def __init__(self, folder: Path | None = None, program: Program | None = None) -> None:
        self._program: Program = {} if program is None else program
        self._others = _exercise_folders(homes())
        self.folder = folder.resolve() if folder else self._others[0]
        self._stand_ins = StandInModules()
        self._loaded: dict[Path, ModuleType] = {}
        default_to_utf8()
        self._builtins = dict(vars(builtins))
        self._builtins["__import__"] = self._import
        self._builtins["__lazy_import__"] = self._import_lazily
        self._builtins["hash"] = deterministic_hash
        self._builtins["input"] = input_or_explain
        self._builtins["breakpoint"] = debug
        self._packages: dict[str, ModuleType] = {}
        self._joined: dict[Path, ModuleType] = {}

    def load(self, name: str) -> ModuleType:
        """Execute the file ``name.py`` in a new namespace and return the module.

        Raises what the file raises, and FileNotFoundError if it does not exist.
        """
        return self._load(self.folder / f"{name}.py", f"{_PACKAGE}.{name}")

    def modules(self) -> list[ModuleType]:
        """Return the exercise files that were loaded for this run, as modules."""
        return [
            module
            for module in self._loaded.values()
            if module.__name__ not in FROM_SOURCE and not module.__name__.startswith("concurrent.")
        ]

    def in_sys_modules(self) -> ShownModules:
        """Return a context manager for code that needs the exercise files in ``sys.modules``."""
        return ShownModules(self)

    # -- executing a file

    def _load(self, path: Path, name: str, package: bool = False) -> ModuleType:
        if path in self._loaded:
            return self._loaded[path]
        if path not in self._program:
            self._program[path] = compile_file(path)
        code = self._program[path]
        if on_load is not None:
            on_load(code)
        inside = [str(path.parent)] if package else None
        spec = spec_from_file_location(name, path, submodule_search_locations=inside)
        assert spec is not None
        module = module_from_spec(spec)
        module.__dict__["__builtins__"] = self._builtins
        self._loaded[path] = module
        _show(module)
        try:
            with generated_code_kept():
                exec(code, module.__dict__)
        except BaseException:
            del self._loaded[path], self._program[path]
            raise
        finally:
            _hide(module)
        return module

    # -- imports of exercise files

    def _import(
        self,
        name: str,
        names: dict[str, Any] | None = None,
        inner_names: dict[str, Any] | None = None,
        fromlist: Any = (),
        level: int = 0,
    ) -> ModuleType:
        if level:
            package = (names or {}).get("__package__") or ""
            name = resolve_name("." * level + name, package)
        importer = (names or {}).get("__file__", "")
        module = self._find(name, importer)
        if module is None:
            module = builtins.__import__(name, names, inner_names, fromlist, 0)
            if name.startswith(_DECLARATIONS):
                for imported in (name, *(f"{name}.{part}" for part in fromlist or ())):
                    give_stand_ins(sys.modules.get(imported))
        elif fromlist:
            for part in fromlist:
                self._attach(module, name, part, importer)
        else:
            module = self._top(name, module, importer)
        if on_import is not None and not is_library_file(importer):
            on_import(name, fromlist or ())
        return module

    def _import_lazily(
        self,
        name: str,
        names: dict[str, Any] | None = None,
        inner_names: dict[str, Any] | None = None,
        fromlist: Any = (),
        level: int = 0,
    ) -> Any:
        """Execute a lazy import (Python 3.15) at once, if that is possible.

        Python itself would do it later, and take the real module from ``sys.modules``.
        """
        with suppress(ImportError):
            module = self._import(name, names, inner_names, fromlist, level)
            if all(hasattr(module, part) for part in fromlist or ()):
                return module
        call = {"lazily": _lazily, "arguments": (name, names, names, fromlist, level)}
        return eval("lazily(*arguments)", {"__builtins__": self._builtins, **call})

    def _top(self, name: str, module: ModuleType, importer: str) -> ModuleType:
        """Return the module that ``import a.b.c`` assigns: `a`, which contains `b` and `c`."""
        while "." in name:
            name, _, child = name.rpartition(".")
            parent = self._find(name, importer) or self._package(name)
            setattr(parent, child, module)
            module = parent
        return module

    def _exercises(self) -> ModuleType:
        """Return the package ``exercises`` of this run, which contains the imported modules."""
        if _PACKAGE not in self._packages:
            package = self._packages[_PACKAGE] = ModuleType(_PACKAGE)
            package.__path__ = [str(self.folder), *map(str, self._others)]
        return self._packages[_PACKAGE]

    def _package(self, name: str) -> ModuleType:
        if name not in self._packages:
            real = sys.modules.get(name)
            package = ModuleType(name)
            package.__dict__.update(vars(real) if real else {})
            self._packages[name] = package
        return self._packages[name]

    def _attach(self, module: ModuleType, name: str, part: str, importer: str) -> None:
        if part != "*" and not hasattr(module, part):
            child = self._find(f"{name}.{part}", importer)
            if child is not None:
                setattr(module, part, child)

    def _find(self, name: str, importer: str) -> ModuleType | None:
        """Return the replacement or exercise module for a name, or None if Python shall import
        it.
        """
        if name == _PACKAGE:
            return self._exercises()
        path = self._student_file(name, importer)
        if (library := self.library(name)) is not None:
            return library if path is None else self._with_names_of(path, library)
        if path is None and name in UNAVAILABLE:
            raise ImportError(f"{name} knows only real threads", name=name)
        return None if path is None else self._student_module(path, name)

    def _with_names_of(self, path: Path, library: ModuleType) -> ModuleType:
        if path not in self._joined:
            load = partial(self._student_module, path, library.__name__)
            self._joined[path] = joined_module(library, path, load)
        return self._joined[path]

    def library(self, name: str) -> ModuleType | None:
        """Return the replacement for a module of the standard library, or None if it needs none."""
        if name in self._stand_ins:
            return self._stand_ins[name]
        if name == "pdb" and place.IN_BROWSER:
            debugger = ModuleType(name)
            vars(debugger).update(set_trace=debug)
            return debugger
        if name not in FROM_SOURCE and not name.startswith("concurrent.futures."):
            return None
        spec = find_spec(name)
        if spec is None or spec.origin is None or not spec.origin.endswith(".py"):
            return None
        package = spec.submodule_search_locations is not None
        path = Path(spec.origin)
        source: object = spec.loader
        if isinstance(source, zipimporter):  # as in a browser
            self._program.setdefault(path, _unzipped(source, name))
        module = self._load(path, name, package)
        if name == "concurrent.futures._base":
            module.LOGGER.addFilter(_is_worth_logging)
        if name == "concurrent":
            module.futures = self.library("concurrent.futures")  # type: ignore[attr-defined]
        return module

    def _student_file(self, name: str, importer: str) -> Path | None:
        """Return the file of the student that an import means, or None.

        The framework and the lectures are never the student's, even if they lie in the same folder.
        """
        is_given = name == _FRAMEWORK or name.startswith((f"{_FRAMEWORK}.", _DECLARATIONS))
        if is_given or is_library_file(importer):
            return None
        inside = name.removeprefix(f"{_PACKAGE}.")
        relative = os.path.join(*inside.split("."))  # a `Path` takes longer than the search
        for folder in [self.folder, *(self._others if name != inside else [])]:
            stem = os.path.join(folder, relative)
            for file in (f"{stem}.py", os.path.join(stem, "__init__.py")):
                if os.path.isfile(file) and file != importer:
                    return Path(file)
        return None

    def _student_module(self, path: Path, name: str) -> ModuleType:
        """Load a student's file; in ``sys.modules`` it never takes the place of Python's own."""
        is_taken = name.partition(".")[0] in sys.stdlib_module_names
        own_name = f"{_PACKAGE}.{name}" if is_taken else name
        return self._load(path, own_name, path.name == "__init__.py")


@cache
def _exercise_folders(folders: tuple[str, ...]) -> list[Path]:
    """Return the folders in which an exercise file of a course finds other exercise files."""
    return [Path(folder).resolve() / _PACKAGE for folder in folders]


def _is_worth_logging(record: Any) -> bool:
    """Return False for log records about threads that were ended with the run."""
    return not (record.exc_info and isinstance(record.exc_info[1], Killed))


_shown: dict[str, list[ModuleType | None]] = {}
"""By name: the module that Python has imported, then those of the active runs in their order."""


class ShownModules:
    """Context manager: puts exercise files into ``sys.modules``, for pickle and inspect."""

    def __init__(self, loader: Loader) -> None:
        self._loader = loader
        self._shown: list[list[ModuleType]] = []

    def __enter__(self) -> None:
        self._shown.append(self._loader.modules())
        for module in self._shown[-1]:
            _show(module)

    def __exit__(self, *error: object) -> None:
        for module in self._shown.pop():
            _hide(module)


def _show(module: ModuleType) -> None:
    """Put a module into ``sys.modules``, where dataclasses and enums look for it.

    Runs in several threads may end in any order. The module of the youngest run that goes on is
    shown, and after the last run the one that was there before.
    """
    name = module.__name__
    _shown.setdefault(name, [sys.modules.get(name)]).append(module)
    sys.modules[name] = module


def _hide(module: ModuleType) -> None:
    """Remove a module that `_show` has put into ``sys.modules``."""
    name = module.__name__
    shown = _shown[name]
    place = len(shown) - 1
    while shown[place] is not module:
        place -= 1
    del shown[place]
    rest = shown[-1]
    if len(shown) == 1:
        _shown.pop(name, None)
    if rest is None:
        sys.modules.pop(name, None)
    else:
        sys.modules[name] = rest


def compile_file(path: Path) -> CodeType:
    """Return the compiled code of a source file, from a cache if the file has not changed."""
    status = path.stat()
    return _compiled(path, status.st_mtime_ns, status.st_size)


@lru_cache(maxsize=256)
def _compiled(path: Path, changed: int, size: int) -> CodeType:
    return compile(path.read_bytes(), str(path), "exec", dont_inherit=True)


@cache
def _unzipped(archive: zipimporter, name: str) -> CodeType:
    return archive.get_code(name)


# -- built-in functions that exercise files get


def _device() -> Any:
    """Return the index of the device at work, or None while a file is loaded."""
    emulator = active_emulator()
    scheduler = None if emulator is None else emulator.scheduler
    return None if scheduler is None else getattr(scheduler.owner(), "index", None)


def debug(*arguments: Any, **options: Any) -> None:
    """Replacement for ``breakpoint``: its prompt names the device, and ``q`` ends the run.

    Where nobody can answer, as in a search, it does nothing. Debuggers of editors are left alone.
    """
    if isinstance(sys.stdin, io.StringIO):
        return
    if sys.breakpointhook is not sys.__breakpointhook__ or os.environ.get("PYTHONBREAKPOINT"):
        breakpoint(*arguments, **options)  # noqa: T100
        return
    import pdb  # noqa: T100

    class Debugger(pdb.Pdb):
        def interaction(self, *arguments: Any) -> None:
            device = _device()
            self.prompt = f"({'file' if device is None else f'device {device}'}) "
            super().interaction(*arguments)
            if self.quitting:
                sys.settrace(None)
                raise KeyboardInterrupt

    Debugger(skip=["emulators.*", "greenlet"]).set_trace(sys._getframe(1))


def input_or_explain(prompt: object = "", /) -> str:
    """Replacement for ``input`` that explains the EOFError in a device without a terminal.

    Outside a device, as while a file is loaded, it returns an empty text instead of that error.
    """
    try:
        return builtins.input(prompt)
    except (EOFError, ValueError):  # nobody, or a closed stream
        if _device() is None:
            return ""
        raise EOFError(
            "input() does not work inside a device: write the value into the file"
        ) from None


@cache
def _nowhere() -> TextIO:
    return open(os.open(os.devnull, os.O_WRONLY), "w", encoding="utf-8", closefd=False)


class TextCapture(io.StringIO):
    """Keeps what is printed as text, and takes the calls that a terminal's stream takes."""

    encoding = "utf-8"
    errors = "backslashreplace"

    def fileno(self) -> int:
        """Return the number of a file that keeps nothing, for modules that need one."""
        return _nowhere().fileno()

    def reconfigure(self, **options: Any) -> None:
        """Do nothing: text has no encoding."""

    @property
    def buffer(self) -> Any:
        """Return a stream for bytes, whose text is kept."""
        return _Bytes(self)


class _Bytes(io.BytesIO):
    def __init__(self, text: TextCapture) -> None:
        super().__init__()
        self._text = text

    def write(self, data: Any) -> int:
        self._text.write(bytes(data).decode("utf-8", "backslashreplace"))
        return len(data)


@contextmanager
def capture_output(output: TextCapture | None = None) -> Iterator[TextCapture]:
    """Keep all that is printed until the block ends, and let nobody answer ``input``."""
    output = output or TextCapture()
    before, sys.stdin = sys.stdin, TextCapture()
    try:
        with redirect_stdout(output), redirect_stderr(output):
            yield output
    finally:
        sys.stdin = before


_HASH_OF_NONE = 0xFCA86420
"""That of Python since 3.12; before, it was an address."""


def deterministic_hash(value: Any) -> int:
    """Replacement for ``hash``: text, bytes and None have the same hash in every process."""
    if value is None:
        return _HASH_OF_NONE
    if type(value) is str:
        value = value.encode("utf-8", "surrogatepass")
    if type(value) is bytes:
        from hashlib import blake2b

        digest = blake2b(value, digest_size=8).digest()
        return wide_hash(int.from_bytes(digest, "big", signed=True))
    if type(value) in (tuple, frozenset):
        return wide_hash(type(value)(map(deterministic_hash, value)))
    return wide_hash(value)
