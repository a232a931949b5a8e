"""Overrides the constants of an exercise file with the values of ``--set``."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from types import ModuleType
from typing import Any

from emulators.execution.course.roles import reevaluate_roles
from emulators.support.base.errors import UsageError
from emulators.support.base.usage_error import format_suggestion

_BOOLEAN_WORDS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}


def apply_settings(settings: Mapping[str, Any], modules: list[ModuleType]) -> None:
    """Override constants in the modules of an exercise.

    Raises `UsageError` for an unknown constant or an unsuitable value.
    """
    for name, value in settings.items():
        owners = _find_all_owners(modules, name)
        if not owners or name.startswith("__"):
            raise _unknown_constant_error(modules, name)
        for owner in owners:
            old_value = vars(owner)[name]
            setattr(owner, name, _convert_value(name, value, old_value))
    if settings:
        reevaluate_roles(modules)  # the number of devices in a role may depend on a constant


def apply_known_settings(settings: Mapping[str, Any], modules: list[ModuleType]) -> None:
    """Like `apply_settings`, but skip the constants that the exercise does not define."""
    known_settings = {
        name: value for name, value in settings.items() if _find_all_owners(modules, name)
    }
    apply_settings(known_settings, modules)


def _unknown_constant_error(modules: list[ModuleType], name: str) -> UsageError:
    constants = [
        global_name
        for module in modules
        for global_name, value in vars(module).items()
        if not global_name.startswith("_") and isinstance(value, (int, float, str, tuple, list))
    ]
    message = f"--set {name}: the exercise has no constant of that name"
    return UsageError(message + format_suggestion(name, constants))


def _convert_value(name: str, value: Any, old_value: Any) -> Any:
    """Convert a value from the command line to suit the Boolean or the number that it replaces.

    Any other value is returned unchanged. Raises `UsageError` if the conversion fails.
    """
    # The command line has read "1,5" as a tuple. Recover the text that the user typed.
    is_tuple = isinstance(value, tuple)
    typed_value = ",".join(map(str, value)) if is_tuple else value

    if isinstance(old_value, bool):
        flag = _BOOLEAN_WORDS.get(typed_value.lower()) if isinstance(typed_value, str) else value
        if flag not in (True, False):  # 1 and 0 are accepted too, since they equal these
            raise UsageError(f"--set {name}={typed_value}: {name} is True or False")
        return bool(flag)

    if type(old_value) in (int, float) and isinstance(typed_value, str):
        try:
            return float(typed_value)
        except ValueError:
            hint = ", with a decimal point, not a comma" if is_tuple else ""
            raise UsageError(
                f"--set {name}={typed_value}: {name} is a number, as in {name}={old_value}{hint}"
            ) from None

    return value


def _find_all_owners(modules: list[ModuleType], name: str) -> list[Any]:
    return [owner for module in modules for owner in find_constant_owners(module, name)]


def find_constant_owners(module: ModuleType, name: str) -> Iterator[Any]:
    """Yield each class of a module that defines the constant `name`.

    The module itself comes last, if it has a global of that name that is not a class or a module.
    """
    namespace = vars(module)
    for value in list(namespace.values()):
        is_local_class = isinstance(value, type) and value.__module__ == module.__name__
        if is_local_class and name in vars(value):
            yield value
    if name in namespace and not isinstance(namespace[name], (type, ModuleType)):
        yield module
