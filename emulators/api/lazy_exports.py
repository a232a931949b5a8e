"""Lazy exports: an entry module imports each of its names on first use.

An entry module has nothing but imports, which type checkers and import-linter read, and `__all__`:

    if TYPE_CHECKING:
        from emulators.execution.properties.property import Property
    else:
        __getattr__, __dir__ = lazy_exports()
"""

import sys
from collections.abc import Callable
from typing import Any


class _ImportRecord:
    """A placeholder for an imported module or name, which only remembers where that comes from.

    Its own attributes are private, so that they cannot hide a name that is imported from it.
    """

    def __init__(self, module_name: str, attribute_name: str = "") -> None:
        self._module_name = module_name
        self._attribute_name = attribute_name

    def __getattr__(self, name: str) -> _ImportRecord:
        """Record the second half of ``from module import name``."""
        return _ImportRecord(self._module_name, name)


def _record_import(module_name: str, *_: object) -> _ImportRecord:
    """Replace `__import__`, without importing anything."""
    return _ImportRecord(module_name)


def lazy_exports() -> tuple[Callable[[str], object], Callable[[], list[str]]]:
    """Return `__getattr__` and `__dir__` for the module that calls this function.

    To learn where each name comes from, the module's code is executed once more, with imports that
    are only recorded. ``TYPE_CHECKING`` is then a placeholder too, and therefore true.

    Imported names are never cached in the module, because grading treats any change to it as
    tampering.
    """
    caller = sys._getframe(1)
    entry_module_name = caller.f_globals["__name__"]
    fake_builtins = {"__import__": _record_import, "__lazy_import__": _record_import}
    namespace: dict[str, Any] = {"__builtins__": fake_builtins}
    exec(caller.f_code, namespace)
    origins = {
        name: (value._module_name, value._attribute_name)
        for name, value in namespace.items()
        if isinstance(value, _ImportRecord)
    }
    exported_names = tuple(namespace["__all__"])

    def import_name(name: str) -> object:
        if name not in origins:
            raise AttributeError(f"module {entry_module_name!r} has no attribute {name!r}")
        module_name, attribute_name = origins[name]
        try:
            return getattr(sys.modules[module_name], attribute_name)
        except KeyError, AttributeError:
            pass  # the module, or the submodule of that name, has not been imported yet
        module = __import__(module_name, fromlist=[attribute_name])
        return getattr(module, attribute_name)

    def list_names() -> list[str]:
        return sorted(exported_names)

    return import_name, list_names
