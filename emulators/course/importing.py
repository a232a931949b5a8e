"""Import of the folder `lectures` of a course, as a package of that name."""

from __future__ import annotations

import os
import sys
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

from emulators.start.course_folders import DECLARATIONS, declaration_folders


class LectureFinder:
    """Import hook that finds `lectures` and what is in it, wherever the course lies."""

    def find_spec(
        self, name: str, path: object = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return an import spec for the package, or for a module right inside it."""
        if name == DECLARATIONS:
            return ModuleSpec(name, None, is_package=True)
        if name.rpartition(".")[0] == DECLARATIONS:
            return PathFinder.find_spec(name, declaration_folders())
        return None


sys.meta_path.append(LectureFinder())


def module_name(file: str) -> str:
    """Return the name under which the file of a declaration is imported."""
    path = file.removesuffix(f"{os.sep}__init__.py").removesuffix(".py")
    return f"{DECLARATIONS}.{os.path.basename(path)}"


def import_declaration(file: str) -> ModuleType:
    """Return the module in the file of a declaration. Raises what the file raises."""
    name = module_name(file)
    known = sys.modules.get(name)
    if known is not None and os.path.realpath(known.__file__ or "") == os.path.realpath(file):
        return known
    _forget(name)  # that of another course
    loader = SourceFileLoader(name, file)
    module = ModuleType(name)
    module.__file__, module.__loader__ = file, loader
    module.__spec__ = spec = ModuleSpec(name, loader, origin=file)
    if loader.is_package(name):
        module.__path__ = spec.submodule_search_locations = [os.path.dirname(file)]
    module.__package__ = spec.parent
    sys.modules[name] = module
    try:
        loader.exec_module(module)
    except BaseException:
        _forget(name)
        raise
    return module


def forget_modules_in(folder: str) -> None:
    """Let the next import of anything in a folder `lectures` read the files again."""
    for name, module in list(sys.modules.items()):
        if name.startswith(f"{DECLARATIONS}.") and (module.__file__ or "").startswith(folder):
            _forget(name)


def _forget(package: str) -> None:
    for name in [name for name in sys.modules if f"{name}.".startswith(f"{package}.")]:
        del sys.modules[name]
