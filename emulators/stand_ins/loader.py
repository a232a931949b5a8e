"""Loader of exercise files: executes a file anew for each run, with stand-ins for some modules.

So class variables and globals are new in each run, on which restart, replay and the model checker
depend. Modules that the file imports from its folder are loaded in the same way.
"""

from __future__ import annotations

import ast
import builtins
import copy
import importlib
import os
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache, lru_cache, partial
from importlib.util import find_spec, module_from_spec, resolve_name, spec_from_file_location
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.base.source_locations import is_library_file
from emulators.bootstrap import file_locations as place
from emulators.bootstrap.course_folders import course_roots
from emulators.stand_ins import (
    UNAVAILABLE_MODULES,
    StandInModules,
    catch_all,
    debuggers,
    from_source,
    overlay_module,
)
from emulators.stand_ins.built_ins import BuiltIns
from emulators.stand_ins.default_encoding import default_to_utf8
from emulators.stand_ins.generated_code_cache import caching_generated_code
from emulators.stand_ins.provided_programs import install_stand_ins
from emulators.stand_ins.shadowed_modules import merge_with_library

PROJECT_ROOT = Path(place.PROJECT_DIR).resolve()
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


ProgramCode = dict[Path, CodeType]
"""Code of all files that a run has loaded, so that a repetition uses the same."""
Compiler = Callable[[Path, ast.Module | None], CodeType]
"""Compiles a file, or a syntax tree that takes the place of the file's own."""


class RewrittenProgram(ProgramCode):
    """A program whose files have a `compiler` of their own, whose code needs `built_ins`."""

    def __init__(self, compiler: Compiler, built_ins: dict[str, object]) -> None:
        super().__init__()
        self.compiler, self.built_ins = compiler, built_ins


class Loader:
    """Loads exercise files of a folder for one run, and all modules that they import.

    Files in `program` are not read again, even if they have changed; other files are added to it.
    """

    def __init__(self, folder: Path | None = None, program: ProgramCode | None = None) -> None:
        self._program: ProgramCode = {} if program is None else program
        self._others = _exercise_folders(course_roots())
        self.folder = _resolved(folder) if folder else self._others[0]
        self._stand_ins = StandInModules()
        self._loaded: dict[Path, ModuleType] = {}
        default_to_utf8()
        self._builtins = {**vars(builtins), **catch_all.REQUIRED_BUILTINS}
        self._builtins["__import__"] = self._import
        self._builtins["__lazy_import__"] = self._import_lazily
        self._builtins["hash"] = BuiltIns.hash
        self._builtins["input"] = BuiltIns.input
        self._builtins["breakpoint"] = BuiltIns.breakpoint
        self._compile: Compiler = compile_program_file
        if isinstance(program, RewrittenProgram):
            self._compile = program.compiler
            self._builtins |= program.built_ins
        self._packages: dict[str, ModuleType] = {}
        self._joined: dict[Path, ModuleType] = {}
        self._libraries: dict[str, str] = {}
        """The names of the modules of the standard library that were executed, by their files."""

    def load(self, name: str, tree: ast.Module | None = None) -> ModuleType:
        """Execute the file ``name.py``, or a `tree` in its place, and return the new module.

        Raises what the file raises, and FileNotFoundError if it does not exist.
        """
        path = self.folder / f"{name}.py"
        if tree is not None and path not in self._program:
            self._program[path] = self._compile(path, tree)
        return self._load(path, f"{_PACKAGE}.{name}")

    def modules(self) -> list[ModuleType]:
        """Return the exercise files that were loaded for this run, as modules."""
        return [module for path, module in self._loaded.items() if str(path) not in self._libraries]

    def code_of(self, module: ModuleType) -> CodeType:
        """Return the code that was executed to make one of the `modules`."""
        return next(self._program[path] for path, known in self._loaded.items() if known is module)

    def in_sys_modules(self) -> SysModulesPatch:
        """Return a context manager for code that needs the exercise files in ``sys.modules``."""
        return SysModulesPatch(self)

    # -- executing a file

    def _load(self, path: Path, name: str, package: bool = False) -> ModuleType:
        if path in self._loaded:
            return self._loaded[path]
        if path not in self._program:
            self._program[path] = self._compile(path, None)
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
            with caching_generated_code():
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
        globals: dict[str, Any] | None = None,  # noqa: A002
        locals: dict[str, Any] | None = None,  # noqa: A002
        fromlist: Any = (),
        level: int = 0,
    ) -> ModuleType:
        if level:
            package = (globals or {}).get("__package__") or ""
            name = resolve_name("." * level + name, package)
        importer = (globals or {}).get("__file__", "")
        module = self._find(name, importer)
        if module is None:
            module = builtins.__import__(name, globals, locals, fromlist, 0)
            if "." in name and not fromlist:  # `import os.path` assigns `os`
                module = self._stand_in(name.partition(".")[0]) or module
            if name.startswith(_DECLARATIONS):
                for imported in (name, *(f"{name}.{part}" for part in fromlist or ())):
                    install_stand_ins(sys.modules.get(imported))
        elif fromlist:
            listed = vars(module).get("__all__", ()) if "__path__" in vars(module) else ()
            for part in listed if "*" in fromlist else fromlist:
                self._attach(module, name, part, importer)
        elif "." in name:  # `import a.b.c` assigns `a`
            module = self._find(name.partition(".")[0], importer) or module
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

    def _import_module(self, name: str, package: str | None = None) -> ModuleType:
        """Replacement for ``importlib.import_module``."""
        name = resolve_name(name, package)
        importer = sys._getframe(1).f_globals.get("__file__", "")
        return self._find(name, importer) or importlib.import_module(name)

    def _exercises(self) -> ModuleType:
        """Return the package ``exercises`` of this run, which contains the imported modules."""
        if _PACKAGE not in self._packages:
            package = self._packages[_PACKAGE] = ModuleType(_PACKAGE)
            package.__path__ = [str(self.folder), *map(str, self._others)]
        return self._packages[_PACKAGE]

    def _attach(self, module: ModuleType, name: str, part: str, importer: str) -> None:
        """Import a part of a module if it is a module, as ``from name import part`` does."""
        if self._stand_in(name) is module:
            builtins.__import__(name, fromlist=[part])
        elif not hasattr(module, part):
            if debuggers.stand_in(name) is module:  # Python says if the real one is not installed
                builtins.__import__(name, fromlist=[part])
            self._find(f"{name}.{part}", importer)

    def _find(self, name: str, importer: str) -> ModuleType | None:
        """Return the replacement or exercise module for a name, or None if Python shall import it.

        As in Python, a module of a package is imported after the package, and is kept in it.
        """
        if name == _PACKAGE:
            return self._exercises()
        if importer in self._libraries:
            private = from_source.import_overrides(self._libraries[importer])
            if name in private:
                return private[name]
        path = self._student_file(name, importer)
        package, _, child = name.rpartition(".")
        is_own = path is not None or from_source.is_reloaded_per_run(name)
        folder = None if is_own else self._student_folder(name, importer)
        parent = self._find(package, importer) if package and (is_own or folder) else None
        module = self._module(name, path) if folder is None else self._namespace(folder, name)
        if parent is not None and module is not None:
            vars(parent).setdefault(child, module)
        return module

    def _module(self, name: str, path: Path | None) -> ModuleType | None:
        library = self._stand_in(name) or self.stand_in_module(name)
        if library is not None:
            return library if path is None else self._with_names_of(path, library)
        if path is None and name in UNAVAILABLE_MODULES:
            raise ImportError(f"{name} knows only real threads", name=name)
        return None if path is None else self._student_module(path, name)

    def _stand_in(self, name: str) -> ModuleType | None:
        """Return a module that is Python's own but for some names, or None."""
        if name in self._stand_ins:
            return self._stand_ins[name]
        if name != "importlib":
            return None
        if name not in self._packages:
            self._packages[name] = overlay_module(importlib, {"import_module": self._import_module})
        return self._packages[name]

    def _with_names_of(self, path: Path, library: ModuleType) -> ModuleType:
        if path not in self._joined:
            load = partial(self._student_module, path, library.__name__)
            self._joined[path] = merge_with_library(library, path, load)
        return self._joined[path]

    def stand_in_module(self, name: str) -> ModuleType | None:
        """Return the replacement for a module of the standard library, or None if it needs none."""
        if name in self._stand_ins:
            return self._stand_ins[name]
        if debugger := debuggers.stand_in(name):
            return debugger
        if name == "pdb" and place.IN_BROWSER:
            debugger = ModuleType(name)
            vars(debugger).update(set_trace=BuiltIns.breakpoint)
            return debugger
        return self._from_source(name) if from_source.is_reloaded_per_run(name) else None

    def _from_source(self, name: str) -> ModuleType | None:
        found = from_source.find_module_code(name)
        if found is None:
            return None
        path, code, is_package = found
        if path not in self._loaded:
            self._libraries[str(path)] = name
            self._program.setdefault(path, code)
            from_source.adjust_module(self._load(path, name, is_package))
            if name == "concurrent":
                self._find("concurrent.futures", str(path))
        return self._loaded[path]

    def _places(self, name: str, importer: str) -> list[str]:
        """Return the paths, without a suffix, at which an import looks for the student's files.

        The framework and the lectures are never the student's, even if they lie in the same folder.
        """
        if f"{name}.".startswith((f"{_FRAMEWORK}.", _DECLARATIONS)) or is_library_file(importer):
            return []
        inside = name.removeprefix(f"{_PACKAGE}.")
        program = next(map(vars, self._loaded.values()), {})
        further = self._others if name != inside else program.get(place.IMPORT_PATHS_GLOBAL, ())
        return [_stem_in(folder, inside) for folder in (self.folder, *further)]

    def _student_file(self, name: str, importer: str) -> Path | None:
        """Return the file of the student that an import means, or None."""
        for stem in self._places(name, importer):
            if f"{stem}.py" != importer and (file := _file_of_module(stem)):
                return file
        return None

    def _student_folder(self, name: str, importer: str) -> str | None:
        """Return the folder without ``__init__.py`` that an import means, or None.

        As in Python, an installed module of the same name comes first.
        """
        if name in sys.stdlib_module_names:
            return None
        folder = next(filter(os.path.isdir, self._places(name, importer)), None)
        if folder is None:
            return None
        top = name.partition(".")[0]
        is_own = top == _PACKAGE or self._student_file(top, importer) or not _is_installed(top)
        return folder if is_own else None

    def _namespace(self, folder: str, name: str) -> ModuleType:
        if folder not in self._packages:
            package = self._packages[folder] = ModuleType(name)
            package.__package__, package.__path__ = name, [folder]
        return self._packages[folder]

    def _student_module(self, path: Path, name: str) -> ModuleType:
        """Load a student's file; in ``sys.modules`` it never takes the place of Python's own."""
        is_taken = name.partition(".")[0] in sys.stdlib_module_names
        own_name = f"{_PACKAGE}.{name}" if is_taken else name
        return self._load(path, own_name, path.name == "__init__.py")


_resolved = cached_while_files_unchanged(Path.resolve)


@lru_cache(maxsize=256)
def _stem_in(folder: Path | str, module: str) -> str:
    """Return the path of a module in a folder, without a suffix."""
    return os.path.join(folder, *module.split("."))


@cached_while_files_unchanged
def _file_of_module(stem: str) -> Path | None:
    """Return the file of the module or package at a path without a suffix, or None."""
    files = (f"{stem}.py", os.path.join(stem, "__init__.py"))
    return next(map(Path, filter(os.path.isfile, files)), None)


@cache
def _exercise_folders(folders: tuple[str, ...]) -> list[Path]:
    """Return the folders in which an exercise file of a course finds other exercise files."""
    return [Path(folder).resolve() / _PACKAGE for folder in folders]


def _is_installed(name: str) -> bool:
    """Return whether Python has a module of this name that is more than a folder of the user's."""
    try:
        spec = find_spec(name)
    except ValueError:  # imported, and made without a file
        return True
    if spec is None:
        return False
    return spec.origin is not None or any(
        map(is_library_file, spec.submodule_search_locations or ())
    )


_shown: dict[str, list[ModuleType | None]] = {}
"""By name: the module that Python has imported, then those of the active runs in their order."""


class SysModulesPatch:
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


def _compile(source: bytes, file: str) -> CodeType:
    return compile(source, file, "exec", dont_inherit=True)


def compile_file(path: Path, compiler: Callable[[bytes, str], CodeType] = _compile) -> CodeType:
    """Return the compiled code of a source file, from a cache if the file has not changed."""
    status = path.stat()
    return _compiled(path, status.st_mtime_ns, status.st_size, compiler)


def compile_program_file(path: Path, tree: ast.Module | None = None) -> CodeType:
    """Return the compiled code of a file whose functions run as tasks, or of a tree for it."""
    if tree is not None:
        return _compiled_tree(path, tree)
    return compile_file(path, catch_all.compile_program)


@lru_cache(maxsize=16)
def _compiled_tree(path: Path, tree: ast.Module) -> CodeType:
    return catch_all.compile_tree(copy.deepcopy(tree), ast.unparse(tree).encode(), str(path))


@lru_cache(maxsize=256)
def _compiled(
    path: Path, changed: int, size: int, compiler: Callable[[bytes, str], CodeType]
) -> CodeType:
    return compiler(path.read_bytes(), str(path))
