"""Given programs: the files of a lecture's folder that an exercise file imports.

Their code runs in devices, so it needs the stand-ins for ``random``, ``time`` and the like. It is
not executed anew for each run, because the lecture's properties use the same classes. So it gets
stand-ins once and for all; outside a run they do what the real ones do.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from types import FunctionType, ModuleType
from weakref import WeakSet

from emulators.bootstrap.course_folders import declaration_folders
from emulators.stand_ins import StandInModules, replaced_objects

_stand_ins = StandInModules()
_seen: WeakSet[ModuleType] = WeakSet()


def install_stand_ins(value: object) -> None:
    """Let a given program use the stand-ins. `value` is its module, a class or a function."""
    if isinstance(value, (type, FunctionType)):
        value = sys.modules.get(value.__module__)
    if not isinstance(value, ModuleType) or value in _seen:
        return
    _seen.add(value)
    file = vars(value).get("__file__")
    if file and os.path.abspath(file).startswith(declaration_folders()):
        for name, used in [*vars(value).items()]:
            setattr(value, name, _stand_in(used))
            install_stand_ins(used)


def _stand_in(value: object) -> object:
    if isinstance(value, ModuleType):
        is_replaced = value.__name__ in _stand_ins
        return _stand_ins[value.__name__] if is_replaced else value
    with suppress(KeyError, TypeError):
        module, name = replaced_objects()[value]
        return getattr(_stand_ins[module], name)
    return value
