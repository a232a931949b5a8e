"""Installs the stand-ins in provided programs: the files of a lecture that an exercise imports.

Their code runs in devices, so it needs the stand-ins for ``random``, ``time`` and the like. Unless
a file is among the `per_run_modules`, all runs share it with the lecture's properties. So it gets
the stand-ins permanently; outside a run they do what the real modules do.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from types import FunctionType, ModuleType
from weakref import WeakSet

from emulators.engine.stand_ins import StandInModules, replaced_objects
from emulators.support.bootstrap.course_folders import declaration_folders

_stand_ins = StandInModules()
_visited_modules: WeakSet[ModuleType] = WeakSet()


def install_stand_ins(value: object) -> None:
    """Permanently put the stand-ins into the globals of a program that the course provides.

    A stand-in is the simulated version of a module or function, such as ``time.sleep``. `value` is
    the program's module, or one of its classes or functions. Any other value is ignored. The
    provided programs that the module imports get the stand-ins too.
    """
    if isinstance(value, (type, FunctionType)):
        value = sys.modules.get(value.__module__)
    if not isinstance(value, ModuleType) or value in _visited_modules:
        return
    module = value
    _visited_modules.add(module)
    file = vars(module).get("__file__")
    if file and os.path.abspath(file).startswith(declaration_folders()):
        for name, original in list(vars(module).items()):
            setattr(module, name, _stand_in_for(original))
            install_stand_ins(original)


def _stand_in_for(value: object) -> object:
    """Return the stand-in for a module, function or class, or the value itself if it has none."""
    if isinstance(value, ModuleType):
        is_replaced = value.__name__ in _stand_ins
        return _stand_ins[value.__name__] if is_replaced else value
    with suppress(KeyError, TypeError):  # TypeError: the value is not hashable
        module_name, name = replaced_objects()[value]
        return getattr(_stand_ins[module_name], name)
    return value
