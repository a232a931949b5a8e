"""Loads exercise files: executes them afresh for each run, and gives them the stand-ins.

Python executes a module once per process, so globals and class variables would carry over from one
run to the next. Restarts, replays and the model checker all depend on a clean state. Each run
therefore has a `Loader`, which is a small private import system:

- It executes each file with its own dictionary of built-ins, whose ``__import__`` is the loader's.
  Every import statement in the file then comes back here, and no other code is affected.
- It answers an import with a stand-in (``time``), with a standard module that it executes afresh
  (``queue``), or with another file of the student, which it loads in the same way. A lecture's
  module can ask for that too (`per_run_modules`). All other imports are left to Python.
- Its modules are in ``sys.modules`` only temporarily: while they are executed, and within
  `Loader.in_sys_modules`. So several runs can exist side by side.
- A function of the program, or a lazy import, may load more modules during the run. Whoever keeps
  track of the program's variables learns of such a *late import* through `Loader.observe_imports`.

Only compiled code is shared between runs. Start reading at `Loader.load` and `Loader._import`.
"""

from __future__ import annotations

import ast
import builtins
import copy
import importlib
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from functools import cache, lru_cache, partial
from importlib.util import find_spec, module_from_spec, resolve_name, spec_from_file_location
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, NamedTuple, Protocol

from emulators.engine.inspection.frames import walk_code
from emulators.engine.inspection.surroundings import remember_error
from emulators.engine.stand_ins import (
    UNAVAILABLE_MODULES,
    StandInModules,
    catch_all,
    debuggers,
    from_source,
    overlay_module,
)
from emulators.engine.stand_ins.built_ins import BuiltIns
from emulators.engine.stand_ins.default_encoding import default_to_utf8
from emulators.engine.stand_ins.generated_code_cache import caching_generated_code
from emulators.engine.stand_ins.per_run_modules import lecture_module_for_run
from emulators.engine.stand_ins.shadowed_modules import merge_with_library
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.replaced_files import find_replacement
from emulators.support.base.source_locations import file_of_globals, is_library_file
from emulators.support.bootstrap import file_locations
from emulators.support.bootstrap.course_folders import course_roots

__roles__ = ("validates_program", "runs_program", "waits_for_user", "holds_run")

PROJECT_ROOT = Path(file_locations.PROJECT_DIR).resolve()
"""The folder that contains ``exercises``."""
_EXERCISES_PACKAGE = "exercises"
_FRAMEWORK_PACKAGE = "emulators"
_LECTURES_PREFIX = "lectures."
_VERSIONED_PACKAGES = sys.stdlib_module_names | {_FRAMEWORK_PACKAGE, "lectures"}
"""A name that one of these lacks may exist in the student's version of Python or the framework."""
on_import: Callable[[str, Sequence[str]], object] | None = None
"""Called after each import of a program, with the name of the module and the names from it."""
on_load: Callable[[CodeType], object] | None = None
"""Called with the code of each file, before it is executed."""
is_grading = False
"""Whether the programs that are loaded now get `GRADED_MARKER` among their built-in names."""
GRADED_MARKER = "__graded__"
provide_folder_copy: Callable[[], Path] | None = None
"""If set, it returns a copy of the program's folder, into which the program's `__file__` points."""


ProgramCode = dict[Path, CodeType]
"""The code of all files that a run has loaded, so that a repetition can execute the same code."""
Compiler = Callable[[Path, ast.Module | None], CodeType]
"""Compiles a file, or a syntax tree that takes the place of the file's own."""


class RewrittenProgram(ProgramCode):
    """A program whose files are compiled by a custom `compiler`, whose code needs `built_ins`."""

    def __init__(self, compiler: Compiler, built_ins: dict[str, object]) -> None:
        super().__init__()
        self.compiler = compiler
        self.built_ins = built_ins


_substitute: RewrittenProgram | None = None


@contextmanager
def substituting(program: RewrittenProgram) -> Iterator[None]:
    """Within the block, make every run compile its files with the compiler of `program`.

    This also affects the runs that a test case starts, which the caller cannot configure directly.
    """
    global _substitute
    previous = _substitute
    _substitute = program
    try:
        yield
    finally:
        _substitute = previous


def is_substituting() -> bool:
    """Return whether a `substituting` block is active.

    The running code then differs from the student's, and must not be shown to the user.
    """
    return _substitute is not None


class ProgramRewriter:
    """Base class of observers that need a run to execute its program in a rewritten form."""

    def rewrite(self, original: ProgramCode | None) -> ProgramCode | None:
        """Return the program to run in place of `original`, the code of an earlier run or None."""
        raise NotImplementedError


def program_for(observers: Iterable[object], program: ProgramCode | None) -> ProgramCode | None:
    """Return the program that a run with these observers executes.

    The first observer that is a `ProgramRewriter` gets to rewrite `program`. If there is no such
    observer, or if `program` is already rewritten, it is returned unchanged.
    """
    if not isinstance(program, RewrittenProgram):
        for observer in observers:
            if isinstance(observer, ProgramRewriter):
                return observer.rewrite(program)
    return program


class LateImport(NamedTuple):
    """An import of the module `name`, or of `names` from it, by a function in `importer`."""

    name: str
    names: tuple[str, ...]
    importer: str


class ImportObserver(Protocol):
    """An object that needs to know of the modules that a program imports during a run."""

    def around_import(self, late_import: LateImport) -> AbstractContextManager[object]:
        """Return the context in which the loader executes a late import for the first time."""


class Loader:
    """Loads exercise files of a folder for one run, and all modules that they import.

    Files in `program` are not read again, even if they have changed; other files are added to it.
    """

    def __init__(self, folder: Path | None = None, program: ProgramCode | None = None) -> None:
        """Prepare to load the files of `folder`, by default the course's exercises.

        `program` holds compiled code by path. It is used instead of the files, and is extended by
        those that it lacks. As a side effect, UTF-8 becomes the default encoding of programs.
        """
        self._program: ProgramCode = {} if program is None else program
        self._course_folders = _exercise_folders(course_roots())
        self.folder = _resolve_path(folder) if folder else self._course_folders[0]
        self._folder_copy: Path | None = None
        self._stand_ins = StandInModules()
        self._loaded: dict[Path, ModuleType] = {}
        default_to_utf8()
        self._builtins = {**vars(builtins), **catch_all.REQUIRED_BUILTINS}
        self._builtins["__import__"] = self._import
        self._builtins["__lazy_import__"] = self._import_lazily
        self._builtins["hash"] = BuiltIns.hash
        self._builtins["input"] = BuiltIns.input
        self._builtins["open"] = BuiltIns.open
        self._builtins["breakpoint"] = BuiltIns.breakpoint
        if is_grading:
            self._builtins[GRADED_MARKER] = True
        self._compile: Compiler = compile_program_file
        rewritten = program if isinstance(program, RewrittenProgram) else _substitute
        if rewritten is not None:
            self._compile = rewritten.compiler
            self._builtins |= rewritten.built_ins
        self._packages: dict[str, ModuleType] = {}
        """Modules without a file: ``exercises``, ``importlib``, and namespace packages."""
        self._merged_modules: dict[Path, ModuleType] = {}
        """For each student's file that is named like a stand-in, the module that combines both."""
        self._library_names: dict[str, str] = {}
        """The names of the modules of the standard library that were executed, by their files."""
        self._lecture_files: set[str] = set()
        """The files of the lectures' modules that were executed."""
        self.late_modules: dict[LateImport, ModuleType] = {}
        """What each late import has returned."""
        self.late_file_imports: tuple[LateImport, ...] = ()
        """The late imports that have added to the `modules`."""
        self._import_observers: dict[type, ImportObserver] = {}
        self._executing_file_count = 0
        self._may_execute_files = True
        self._has_lazy_imports = False
        self._lazy_submodules: dict[tuple[str, str], list[str]] = {}
        """The names in ``lazy import a.b``, by importer and ``a``."""
        self._registered: list[list[ModuleType]] = []
        """The modules that each active `SysModulesPatch` has put into ``sys.modules``."""

    @staticmethod
    def of(namespace: dict[str, Any]) -> Loader | None:
        """Return the loader that has executed the module with these globals, or None."""
        built_ins = namespace.get("__builtins__")
        import_function = built_ins.get("__import__") if isinstance(built_ins, dict) else None
        loader = getattr(import_function, "__self__", None)
        return loader if isinstance(loader, Loader) else None

    def load(self, name: str, tree: ast.Module | None = None) -> ModuleType:
        """Execute the file ``name.py``, or a `tree` in its place, and return the new module.

        Exceptions from the file propagate. Raises FileNotFoundError if it does not exist.
        """
        path = self.folder / f"{name}.py"
        if tree is not None and path not in self._program:
            self._program[path] = self._compile(path, tree)
        return self._load(path, f"{_EXERCISES_PACKAGE}.{name}")

    def modules(self) -> list[ModuleType]:
        """Return the exercise files that were loaded for this run, as modules."""
        return [
            module for path, module in self._loaded.items() if str(path) not in self._library_names
        ]

    def student_modules(self) -> list[ModuleType]:
        """Return the `modules` without those that a lecture provides."""
        return [module for module in self.modules() if module.__file__ not in self._lecture_files]

    def read_constant(self, name: str, default: Any = None) -> Any:
        """Return the value of a global of the exercise, or `default` if there is none."""
        self.resolve_lazy_imports([name])
        for module in self.modules():
            if name in vars(module):
                return vars(module)[name]
        return default

    def resolve_lazy_imports(self, names: Iterable[str]) -> None:
        """Carry out the lazy imports that provide these names, so that the `modules` have them."""
        if not self._has_lazy_imports:
            return
        from emulators.engine.stand_ins.lazy_imports import find_placeholders_for

        wanted_names = set(names)
        searched: set[ModuleType] = set()
        while modules := [module for module in self.modules() if module not in searched]:
            searched.update(modules)
            for module in modules:
                for name in find_placeholders_for(wanted_names, module, self._find_student_file):
                    try:
                        getattr(module, name)
                    except Exception:
                        # Any other import stays lazy, and fails only if the program uses it.
                        if name in wanted_names:
                            raise

    def bind_lazy_imports(self) -> None:
        """Carry out the lazy imports that need no further file, so that no device has to."""
        if not self._has_lazy_imports:
            return
        self._may_execute_files = False
        try:
            for module in self.modules():
                for name in list(vars(module)):
                    with suppress(Exception):
                        getattr(module, name)
        finally:
            self._may_execute_files = True

    def observe_imports(self, observer: ImportObserver) -> None:
        """Tell an observer of all late imports. The context of a later observer is the inner one.

        It replaces any earlier observer of its class, as a search builds many runs on one loader.
        """
        self._import_observers[type(observer)] = observer

    def can_import(self, name: str) -> bool:
        """Return whether the program could import a top-level module. This executes nothing."""
        for candidate in (name, f"{_EXERCISES_PACKAGE}.{name}"):
            if self._find_student_file(candidate, "") or self._find_student_folder(candidate, ""):
                return True
        return name.isidentifier() and _is_installed(name)

    def code_of(self, module: ModuleType) -> CodeType:
        """Return the code that was executed to make one of the `modules`."""
        path = next(path for path, loaded in self._loaded.items() if loaded is module)
        return self._program[path]

    def in_sys_modules(self) -> SysModulesPatch:
        """Return a context manager for code that needs the exercise files in ``sys.modules``."""
        return SysModulesPatch(self)

    # -- executing a file

    def _load(self, path: Path, name: str, is_package: bool = False) -> ModuleType:
        """Execute a file as the module `name`, unless this run has already loaded it."""
        if path in self._loaded:
            return self._loaded[path]
        if not self._may_execute_files:
            raise ImportError(f"{name} is not needed yet")
        if path not in self._program:
            self._program[path] = self._compile(path, None)  # no tree replaces the file's own
        code = self._program[path]
        if on_load is not None and not is_substituting():
            on_load(code)
        search_path = [str(path.parent)] if is_package else None
        spec = spec_from_file_location(name, path, submodule_search_locations=search_path)
        assert spec is not None
        module = module_from_spec(spec)
        module.__dict__["__builtins__"] = self._builtins
        if provide_folder_copy is not None and self._looks_for_own_folder(path, code):
            self._folder_copy = provide_folder_copy()
            module.__file__ = str(self._folder_copy / path.relative_to(self.folder))
        self._loaded[path] = module  # before it is executed, so that circular imports work
        _register_module(module)
        self._executing_file_count += 1
        try:
            with caching_generated_code():
                exec(code, module.__dict__)
        except BaseException:  # forget the file, so that another import tries it again
            del self._loaded[path]
            del self._program[path]
            raise
        finally:
            self._executing_file_count -= 1
            _unregister_module(module)
        if self._registered and str(path) not in self._library_names:
            registered = self._registered[-1]
            # A file that imports its own name, as pickle does for it, gets the course's file.
            if all(other.__name__ != name for other in registered):
                registered.append(module)
                _register_module(module)
        return module

    def _looks_for_own_folder(self, path: Path, code: CodeType) -> bool:
        """Return whether a file is one of the student's, and reads its `__file__`."""
        is_provided = str(path) in self._lecture_files or str(path) in self._library_names
        if is_provided or not path.is_relative_to(self.folder):
            return False
        return any("__file__" in nested_code.co_names for nested_code in walk_code(code))

    def _load_afresh(self, shared: ModuleType) -> ModuleType:
        """Return this run's own copy of `shared`, a lecture's module that Python has imported."""
        file = str(shared.__file__)
        self._lecture_files.add(file)
        return self._load(Path(file), shared.__name__)

    # -- imports of exercise files

    def _import(
        self,
        name: str,
        globals: dict[str, Any] | None = None,  # noqa: A002
        locals: dict[str, Any] | None = None,  # noqa: A002
        fromlist: Any = (),
        level: int = 0,
    ) -> ModuleType:
        """Replacement for ``__import__``, which every import statement in a loaded file calls.

        If this run has its own version of the module, such as a stand-in or a student's file, that
        version is used. Otherwise Python imports the module. As with ``__import__``, the result is
        the top-level package unless `fromlist` names something to import from the module.
        """
        importer_globals = globals or {}
        imported_names = fromlist or ()
        if level:
            package = importer_globals.get("__package__") or ""
            name = resolve_name("." * level + name, package)
        importer = file_of_globals(importer_globals)
        if not imported_names:  # The package that is bound now replaces any earlier placeholder.
            for submodule in self._lazy_submodules.get((importer, name.partition(".")[0]), ()):
                with suppress(ModuleNotFoundError):
                    self.import_for(submodule, (), importer)
        try:
            module = self.import_for(name, tuple(imported_names), importer)
        except ModuleNotFoundError as error:
            # Even if the program catches the error, it may do worse without the module.
            if not is_library_file(importer) and importer not in self._lecture_files:
                remember_error(error)
            raise
        if name.partition(".")[0] in _VERSIONED_PACKAGES and not is_library_file(importer):
            for child in imported_names:
                if child != "*" and not hasattr(module, child):
                    remember_error(ModuleNotFoundError(name=f"{name}.{child}"))
        if on_import is not None and not is_library_file(importer):
            on_import(name, imported_names)
        return module

    def import_for(self, name: str, names: tuple[str, ...], importer: str) -> ModuleType:
        """Import a module, or `names` from it, for the file `importer`. Announce a late import."""
        late_import = LateImport(name, names, importer)
        is_known = late_import in self.late_modules
        if self._executing_file_count or is_known or is_library_file(importer):
            return self._resolve_import(name, names, importer)
        module_count = len(self.modules())
        with ExitStack() as contexts:
            for observer in self._import_observers.values():
                contexts.enter_context(observer.around_import(late_import))
            module = self._resolve_import(name, names, importer)
            self.late_modules[late_import] = module
        if len(self.modules()) > module_count:
            self.late_file_imports += (late_import,)
        return module

    def _resolve_import(
        self, name: str, imported_names: tuple[str, ...], importer: str
    ) -> ModuleType:
        module = self._find_module(name, importer)
        if module is None:
            try:
                module = builtins.__import__(name, fromlist=imported_names)
            except ModuleNotFoundError as error:
                # Python does not know the packages of this run, and takes them for what is missing.
                missing = error.name or ""
                if name.startswith(f"{missing}.") and self._find_module(missing, importer):
                    raise ModuleNotFoundError(f"No module named {name!r}", name=name) from None
                raise
            if name.startswith(_LECTURES_PREFIX):
                module = lecture_module_for_run(name, imported_names, self._load_afresh)
            elif "." in name and not imported_names:  # `import os.path` binds `os`
                module = self._find_overlay(name.partition(".")[0]) or module
        elif imported_names:
            for child in _possible_submodules(module, imported_names):
                self._import_submodule(module, name, child, importer)
        elif "." in name:  # `import a.b.c` binds `a`
            module = self._find_module(name.partition(".")[0], importer) or module
        return module

    def _import_lazily(
        self,
        name: str,
        importer_globals: dict[str, Any] | None = None,
        importer_locals: dict[str, Any] | None = None,
        fromlist: Any = (),
        level: int = 0,
    ) -> Any:
        """Replacement for ``__lazy_import__`` (Python 3.15), which each lazy import calls.

        The standard library, the framework and the lectures are imported at once if possible. The
        analyses of a program must be able to see that a global is `time.sleep`, for example.
        """
        from emulators.engine.stand_ins.lazy_imports import make_placeholder

        def load(names: Sequence[str]) -> ModuleType:
            return self._import(name, importer_globals, importer_locals, names, level)

        importer = file_of_globals(importer_globals or {})
        package = name.partition(".")[0]
        is_provided = not level and package in _VERSIONED_PACKAGES
        is_hidden = self._find_student_file(package, importer) and package not in self._stand_ins
        if is_library_file(importer) or (is_provided and not is_hidden):
            with suppress(ImportError):
                module = load(fromlist)
                if all(hasattr(module, attribute) for attribute in fromlist or ()):
                    return module
        if name != package and not fromlist:
            self._lazy_submodules.setdefault((importer, package), []).append(name)
        self._has_lazy_imports = True
        return make_placeholder(name, fromlist, load)

    def _import_module(self, name: str, package: str | None = None) -> ModuleType:
        """Replacement for ``importlib.import_module``."""
        name = resolve_name(name, package)
        importer = file_of_globals(sys._getframe(1).f_globals)
        # With a list of names, an import returns the module itself and not its package.
        return self._import(name, {"__file__": importer}, fromlist=["__name__"])

    def _exercises_package(self) -> ModuleType:
        if _EXERCISES_PACKAGE not in self._packages:
            package = ModuleType(_EXERCISES_PACKAGE)
            package.__path__ = [str(self.folder), *map(str, self._course_folders)]
            self._packages[_EXERCISES_PACKAGE] = package
        return self._packages[_EXERCISES_PACKAGE]

    def _import_submodule(self, module: ModuleType, name: str, child: str, importer: str) -> None:
        """Handle ``from name import child``: import `child` if it is a submodule of `module`."""
        if self._find_overlay(name) is module:
            # An overlay finds the submodule in the real package, once Python has imported it.
            builtins.__import__(name, fromlist=[child])
        elif not hasattr(module, child):
            if debuggers.stand_in(name) is module:
                # Let Python raise its usual error if the real debugger is not installed.
                builtins.__import__(name, fromlist=[child])
            submodule_name = f"{name}.{child}"
            submodule = self._find_module(submodule_name, importer)  # now an attribute of `module`
            if submodule is None and "__path__" in vars(module):
                # Python will raise a plain ImportError, which names only the package.
                remember_error(ModuleNotFoundError(name=submodule_name))

    def _find_module(self, name: str, importer: str) -> ModuleType | None:
        """Return this run's module for an import, or None if Python should import it.

        `importer` is the path of the importing file. As in Python, a submodule is imported after
        its package, and becomes an attribute of it.
        """
        if name == _EXERCISES_PACKAGE:
            return self._exercises_package()
        if importer in self._library_names:  # a standard module that this run has executed afresh
            overrides = from_source.import_overrides(self._library_names[importer])
            if name in overrides:
                return overrides[name]

        path = self._find_student_file(name, importer)
        has_source = path is not None or from_source.is_reloaded_per_run(name)
        namespace_folder = None if has_source else self._find_student_folder(name, importer)

        package_name, _, child_name = name.rpartition(".")
        package = None
        if package_name and (has_source or namespace_folder):
            package = self._find_module(package_name, importer)

        if namespace_folder is None:
            module = self._load_module(name, path)
        else:
            module = self._namespace_package(namespace_folder, name)
        if package is not None and module is not None:
            vars(package).setdefault(child_name, module)
        return module

    def _load_module(self, name: str, student_file: Path | None) -> ModuleType | None:
        """Return this run's module for `name`: a stand-in, or the module in `student_file`.

        If both exist, they are merged into one module. If neither exists, return None, or raise
        `ImportError` for a module that would block real threads.
        """
        stand_in = self._find_overlay(name) or self.stand_in_module(name)
        if student_file is None:
            if stand_in is None and name in UNAVAILABLE_MODULES:
                raise ImportError(f"{name} knows only real threads", name=name)
            return stand_in
        if stand_in is None:
            return self._load_student_module(student_file, name)
        if student_file not in self._merged_modules:
            load = partial(self._load_student_module, student_file, stand_in.__name__)
            self._merged_modules[student_file] = merge_with_library(stand_in, student_file, load)
        return self._merged_modules[student_file]

    def _find_overlay(self, name: str) -> ModuleType | None:
        """Return the stand-in that overrides some names of a real module, or None."""
        if name in self._stand_ins:
            return self._stand_ins[name]
        if name != "importlib":
            return None
        if name not in self._packages:
            self._packages[name] = overlay_module(importlib, {"import_module": self._import_module})
        return self._packages[name]

    def stand_in_module(self, name: str) -> ModuleType | None:
        """Return the replacement for a module of the standard library, or None if it needs none."""
        if name in self._stand_ins:
            return self._stand_ins[name]
        debugger = debuggers.stand_in(name)
        if debugger is not None:
            return debugger
        if name == "pdb" and file_locations.IN_BROWSER:
            debugger = ModuleType(name)
            vars(debugger).update(set_trace=BuiltIns.breakpoint)
            return debugger
        if from_source.is_reloaded_per_run(name):
            return self._load_library(name)
        return None

    def _load_library(self, name: str) -> ModuleType | None:
        """Execute a standard module for this run and return it; None if it has no source."""
        module_code = from_source.find_module_code(name)
        if module_code is None:
            return None
        path, code, is_package = module_code
        if path not in self._loaded:
            self._library_names[str(path)] = name
            self._program.setdefault(path, code)
            module = self._load(path, name, is_package)
            from_source.adjust_module(module)
            if name == "concurrent":  # make `concurrent.futures` an attribute of the package
                self._find_module("concurrent.futures", str(path))
        return self._loaded[path]

    def _candidate_stems(self, name: str, importer: str) -> list[str]:
        """Return the paths, without a suffix, at which an import looks for the student's files.

        `name` is the imported module, and `importer` is the path of the importing file. The list is
        empty if `name` belongs to the framework or a lecture, or if `importer` belongs to a library
        or a lecture. Such imports never refer to a student's file.
        """
        is_provided = f"{name}.".startswith((f"{_FRAMEWORK_PACKAGE}.", _LECTURES_PREFIX))
        if is_provided or is_library_file(importer) or importer in self._lecture_files:
            return []
        relative_name = name.removeprefix(f"{_EXERCISES_PACKAGE}.")
        other_folders: Sequence[Path | str] = ()
        if relative_name != name:  # `exercises.…` may be in any folder of the course
            other_folders = self._course_folders
        elif self._loaded:
            # A file extracted from a script lists the folders that the script imported from.
            main_module = next(iter(self._loaded.values()))
            other_folders = vars(main_module).get(file_locations.IMPORT_PATHS_GLOBAL, ())
            import_path = tuple(entry for entry in sys.path if type(entry) is str)  # as in Python
            other_folders = [*other_folders, *_subfolders_in_path(self.folder, import_path)]
            if self._folder_copy is not None:
                for subfolder in _subfolders_in_path(self._folder_copy, import_path):
                    other_folders.append(self.folder / subfolder.relative_to(self._folder_copy))
        return [_stem_in(folder, relative_name) for folder in (self.folder, *other_folders)]

    def _find_student_file(self, name: str, importer: str) -> Path | None:
        """Return the student's file that an import refers to, or None. No file imports itself."""
        for stem in self._candidate_stems(name, importer):
            if f"{stem}.py" == importer:
                continue
            file = _file_of_module(stem)
            if file is not None:
                return file
        return None

    def _find_student_folder(self, name: str, importer: str) -> str | None:
        """Return the student's folder without ``__init__.py`` that an import refers to, or None.

        As in Python, an installed module of the same name takes precedence.
        """
        if name in sys.stdlib_module_names:
            return None
        stems = self._candidate_stems(name, importer)
        folder = next(filter(os.path.isdir, stems), None)
        if folder is None:
            return None
        top_package = name.partition(".")[0]
        if top_package == _EXERCISES_PACKAGE or self._find_student_file(top_package, importer):
            return folder  # it lies within a package of the student's
        return None if _is_installed(top_package) else folder

    def _namespace_package(self, folder: str, name: str) -> ModuleType:
        if folder not in self._packages:
            package = ModuleType(name)
            package.__package__ = name
            package.__path__ = [folder]
            self._packages[folder] = package
        return self._packages[folder]

    def _load_student_module(self, path: Path, name: str) -> ModuleType:
        """Load a student's file as the module `name`.

        If a standard module has the same name, the student's module is put into the package
        ``exercises``, so that it does not hide the standard module in ``sys.modules``.
        """
        if name.partition(".")[0] in sys.stdlib_module_names:
            name = f"{_EXERCISES_PACKAGE}.{name}"
        return self._load(path, name, is_package=path.name == "__init__.py")


def _possible_submodules(module: ModuleType, imported_names: Sequence[str]) -> Sequence[str]:
    """Return the names in ``from module import …`` that may be submodules, expanding a ``*``."""
    if "*" not in imported_names:
        return imported_names
    is_package = "__path__" in vars(module)
    return vars(module).get("__all__", ()) if is_package else ()


_resolve_path = cached_while_files_unchanged(Path.resolve)


@lru_cache(maxsize=256)
def _stem_in(folder: Path | str, module: str) -> str:
    return os.path.join(folder, *module.split("."))


@cached_while_files_unchanged
def _file_of_module(stem: str) -> Path | None:
    for file in (f"{stem}.py", os.path.join(stem, "__init__.py")):
        if os.path.isfile(file):
            return Path(file)
    return None


@cache
def _exercise_folders(folders: tuple[str, ...]) -> list[Path]:
    """Return the folders in which an exercise file of a course finds other exercise files."""
    return [Path(folder).resolve() / _EXERCISES_PACKAGE for folder in folders]


@lru_cache(maxsize=16)
def _subfolders_in_path(folder: Path, import_path: tuple[str, ...]) -> list[Path]:
    """Return the entries of ``sys.path`` below a program's folder, unless pip has filled them.

    If Python imported a helper from there, it would get no stand-ins, and outlive the run.
    """
    subfolders = []
    for entry in import_path:
        # Python itself may lie below the folder, and is known by its path with unresolved links.
        if not entry or is_library_file(entry + os.sep):
            continue
        subfolder = Path(entry).resolve()
        if folder in subfolder.parents and not any(subfolder.glob("*.dist-info")):
            subfolders.append(subfolder)
    return subfolders


def _is_installed(name: str) -> bool:
    """Return whether `name` is a module or package that Python can import.

    Python can import any folder as a namespace package. Such a package counts only if it lies in a
    library folder.
    """
    try:
        spec = find_spec(name)
    except ValueError:  # it is already imported, and was created without a spec
        return True
    if spec is None:
        return False
    if spec.origin is not None:
        return True
    folders = spec.submodule_search_locations or ()
    return any(is_library_file(folder) for folder in folders)


_module_stacks: dict[str, list[ModuleType | None]] = {}
"""For each name, the original entry of ``sys.modules`` or None, then the modules of the runs."""


class SysModulesPatch:
    """Context manager that puts exercise files into ``sys.modules``, for pickle and inspect."""

    def __init__(self, loader: Loader) -> None:
        self._loader = loader

    def __enter__(self) -> None:
        modules = self._loader.modules()
        self._loader._registered.append(modules)
        for module in modules:
            _register_module(module)

    def __exit__(self, *error: object) -> None:
        for module in self._loader._registered.pop():
            _unregister_module(module)


def _register_module(module: ModuleType) -> None:
    """Put a module into ``sys.modules``, where dataclasses and enums look for it.

    Runs in different threads may end in any order, so each name has a stack of modules. The module
    of the newest active run is the visible one, and the original returns after the last run.
    """
    name = module.__name__
    _module_stacks.setdefault(name, [sys.modules.get(name)]).append(module)
    sys.modules[name] = module


def _unregister_module(module: ModuleType) -> None:
    """Undo `_register_module`, and make the newest remaining module of that name visible."""
    name = module.__name__
    stack = _module_stacks[name]
    # Search from the top, because nested blocks can register the same module more than once.
    index = len(stack) - 1
    while stack[index] is not module:
        index -= 1
    del stack[index]

    newest_module = stack[-1]
    if len(stack) == 1:  # only the original entry is left
        _module_stacks.pop(name, None)
    if newest_module is None:
        sys.modules.pop(name, None)
    else:
        sys.modules[name] = newest_module


def _compile(source: bytes, file: str) -> CodeType:
    return compile(source, file, "exec", dont_inherit=True, optimize=0)


def compile_file(path: Path, compiler: Callable[[bytes, str], CodeType] = _compile) -> CodeType:
    """Return the compiled code of a source file, from a cache if the file has not changed."""
    status = os.stat(find_replacement(path) or path)
    return _compile_file_cached(path, status.st_mtime_ns, status.st_size, compiler)


def compile_program_file(path: Path, tree: ast.Module | None = None) -> CodeType:
    """Compile a file of a program, with the checks that let the scheduler end its tasks.

    If `tree` is given, that syntax tree is compiled in place of the source in the file.
    """
    if tree is not None:
        return _compile_tree_cached(path, tree)
    return compile_file(path, catch_all.compile_program)


@lru_cache(maxsize=16)
def _compile_tree_cached(path: Path, tree: ast.Module) -> CodeType:
    """Compile a copy of a syntax tree, since compiling may insert statements into it."""
    return catch_all.compile_tree(copy.deepcopy(tree), ast.unparse(tree).encode(), str(path))


@lru_cache(maxsize=256)
def _compile_file_cached(
    path: Path, mtime_ns: int, size: int, compiler: Callable[[bytes, str], CodeType]
) -> CodeType:
    """Compile a file. `mtime_ns` and `size` only serve to invalidate the cache."""
    source = Path(find_replacement(path) or path).read_bytes()
    return compiler(source, str(path))
