"""Import hook by which the names of earlier releases give what has their place today."""

import sys
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder

from emulators.base.former_names import FORMER, MOVED, RENAMED

TYPE_CHECKING = False  # `typing` takes a while to import
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from types import ModuleType
else:
    ModuleType = type(sys)  # a file types.py in the project's folder still hides Python's own

_PACKAGES = {name.rpartition(".")[0] for name in FORMER}


class FormerNames:
    """Finder and loader of the modules in `FORMER`; gives those in `MOVED` their former names.

    It comes before Python's own finders, so a file that an earlier release has left is not used.
    """

    def find_spec(
        self, name: str, path: "Sequence[str] | None" = None, target: object = None
    ) -> "ModuleSpec | None":
        """Return an import spec for a module of the table, or for a package that had some."""
        package, _, inner = name.partition(".")
        if package != "emulators":
            return None
        if inner in FORMER:
            return ModuleSpec(name, self)  # type: ignore[arg-type]
        if inner not in MOVED and inner not in _PACKAGES:
            return None
        spec = PathFinder.find_spec(name, path)
        if spec is None or spec.loader is None:
            return ModuleSpec(name, None, is_package=True)
        if inner in MOVED:
            spec.loader.create_module = self.create_module  # type: ignore[method-assign]
        return spec

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        """Return a new module that looks for a name that it lacks in its successors."""
        module = ModuleType(spec.name)
        vars(module)["__getattr__"] = _Search(vars(module), spec).find
        return module

    def exec_module(self, module: ModuleType) -> None:
        """Let a former name stand for its only successor, so that an assignment reaches it."""
        successors = FORMER[module.__name__.partition(".")[2]].split()
        if len(successors) == 1:
            sys.modules[module.__name__] = _module(successors[0])


class _Search:
    """The search for a former name of one module, among its own `names` and its successors'."""

    def __init__(self, names: "dict[str, object]", spec: ModuleSpec) -> None:
        self._inner = inner = spec.name.partition(".")[2]
        self._names, self._folders = names, spec.submodule_search_locations or []
        self._successors = (FORMER.get(inner) or MOVED[inner]).split()

    def find(self, name: str) -> object:
        """Return what has a name today, or had it. Raises `AttributeError`."""
        if name == "__all__":  # for `import *`
            return [known for names in self._namespaces() for known in names if known[0] != "_"]
        is_of_python = name[:2] == "__" or PathFinder.find_spec(name, self._folders) is not None
        only_here = RENAMED.get(f"{self._inner}.{name}")
        candidates = [only_here] if only_here else [name, RENAMED.get(name, name)]
        for wanted in () if is_of_python else candidates:
            owner, _, member = wanted.partition(".")
            for names in self._namespaces():
                if owner in names:
                    return getattr(names[owner], member) if member else names[owner]
        raise AttributeError(f"module {self._names['__name__']!r} has no attribute {name!r}")

    def _namespaces(self) -> "Iterator[dict[str, object]]":
        waiting = list(self._successors)
        yield self._names
        for successor in waiting:
            yield vars(_module(successor))
            waiting += [later for later in MOVED.get(successor, "").split() if later not in waiting]


def _module(name: str) -> ModuleType:
    return import_module(name if name.startswith("lectures.") else f"emulators.{name}")


sys.meta_path.insert(0, FormerNames())
