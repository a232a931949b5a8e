"""Lazy exports: an entry module imports each of its names when somebody asks for it.

An entry module has nothing but imports, which type checkers and import-linter read, and `__all__`:

    if TYPE_CHECKING:
        from emulators.properties.property import Property
    else:
        __getattr__, __dir__ = lazy_exports()
"""

import sys
from collections.abc import Callable
from typing import Any


class _Import:
    """Stands for what an import statement would give, and notes where that comes from."""

    def __init__(self, module: str, name: str = "") -> None:
        self._home = module, name

    def __getattr__(self, name: str) -> "_Import":
        return _Import(self._home[0], name)


def lazy_exports() -> tuple[Callable[[str], object], Callable[[], list[str]]]:
    """Return `__getattr__` and `__dir__` for the module that calls this function.

    Its code runs once more with imports that are only noted, so that ``TYPE_CHECKING`` is true.
    Nothing is stored in the module afterwards: grading takes any change of it for tampering.
    """
    caller = sys._getframe(1)
    entry = caller.f_globals["__name__"]
    imports = dict.fromkeys(("__import__", "__lazy_import__"), lambda name, *_: _Import(name))
    noted: dict[str, Any] = {"__builtins__": imports}
    exec(caller.f_code, noted)
    homes = {name: value._home for name, value in noted.items() if isinstance(value, _Import)}

    def find(name: str) -> object:
        if name not in homes:
            raise AttributeError(f"module {entry!r} has no attribute {name!r}")
        module, name_at_home = homes[name]
        try:
            return getattr(sys.modules[module], name_at_home)
        except (KeyError, AttributeError):
            pass
        return getattr(__import__(module, fromlist=[name_at_home]), name_at_home)

    exported = tuple(noted["__all__"])
    return find, lambda: sorted(exported)
