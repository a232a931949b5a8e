"""Constants of an exercise file, to which ``--set`` gives other values."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from types import ModuleType
from typing import Any

from emulators.base.errors import UsageError
from emulators.base.usage_error import closest_match
from emulators.course.roles import reevaluate_roles


def apply_settings(settings: Mapping[str, Any], modules: list[ModuleType]) -> None:
    """Give constants of the exercise other values. Raises `UsageError`."""
    for name, value in settings.items():
        _set(modules, name, value)
    if settings:
        reevaluate_roles(modules)


def apply_known_settings(settings: Mapping[str, Any], modules: list[ModuleType]) -> None:
    """Do the same for those of some constants that the exercise has."""
    known = (
        name
        for name in settings
        if any(any(find_constant_owners(module, name)) for module in modules)
    )
    apply_settings({name: settings[name] for name in known}, modules)


def _set(modules: list[ModuleType], name: str, value: Any) -> None:
    """Change a constant of the exercise, in all modules and classes that define it."""
    owners = [
        owner
        for module in modules
        for owner in find_constant_owners(module, name)
        if name[:2] != "__"
    ]
    if not owners:
        constants = [
            known
            for module in modules
            for known, old in vars(module).items()
            if not known.startswith("_") and isinstance(old, (int, float, str, tuple, list))
        ]
        hint = closest_match(name, constants)
        raise UsageError(
            f"--set {name}: the exercise has no constant of that name"
            + (f"; did you mean {hint}?" if hint else "")
        )
    for owner in owners:
        setattr(owner, name, _like(vars(owner)[name], name, value))


_TRUTH = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}


def _like(before: Any, name: str, value: Any) -> Any:
    """Convert a value from the command line to the type of the constant that it replaces.

    Raises `UsageError` for a value that cannot be one.
    """
    typed = ",".join(map(str, value)) if isinstance(value, tuple) else value
    if isinstance(before, bool):
        chosen = _TRUTH.get(typed.lower()) if isinstance(typed, str) else value
        if chosen is None or chosen not in (True, False):
            raise UsageError(f"--set {name}={typed}: {name} is True or False")
        return bool(chosen)
    if type(before) not in (int, float) or not isinstance(typed, str):
        return value
    try:
        return float(typed)
    except ValueError:
        hint = ", with a decimal point, not a comma" if isinstance(value, tuple) else ""
        raise UsageError(
            f"--set {name}={typed}: {name} is a number, as in {name}={before}{hint}"
        ) from None


def find_constant_owners(module: ModuleType, name: str) -> Iterator[Any]:
    """Return the module and those of its classes that define a constant with this name."""
    for made in list(vars(module).values()):
        if isinstance(made, type) and made.__module__ == module.__name__ and name in vars(made):
            yield made
    if name in vars(module) and not isinstance(vars(module)[name], (type, ModuleType)):
        yield module
