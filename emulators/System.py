"""Base class `System`: an algorithm whose devices have roles, such as client and server."""

from __future__ import annotations

from collections.abc import Mapping
from types import EllipsisType
from typing import Any, ClassVar

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.support.base.errors import StudentError

_EXAMPLE = "roles = {Server: ..., Client: 2}"


class System:
    """The base class of algorithms with several classes of devices, such as clients and servers.

    Extend it, and list the classes in `roles`. Here, two devices are clients, and all others are
    servers::

        class Store(System):
            roles = {Server: ..., Client: 2}

    A device finds the servers with `self.medium.ids_of(Server)`. If a table cannot describe your
    devices, override `create_device` instead.
    """

    roles: ClassVar[Mapping[type[Device], int | EllipsisType]] = {}
    """The number of devices of each class. Indices are assigned in the order in which the classes
    are listed. For one class, the number may be `...`, which stands for all remaining devices.
    """

    def __new__(cls, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Return a device instead of a system, because a run calls the class once per device."""
        return cls.create_device(index, number_of_devices, medium)

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        """Create and return one device. A run calls this for each index, starting with 0.

        By default, the class of the device comes from `roles`. Override this method if the roles
        alternate, or if a constructor needs more arguments. The system then needs no `roles`.
        """
        problem = cls.misfit(number_of_devices)
        if problem:
            raise StudentError(f"{cls.__name__} {problem}; this run has {number_of_devices}")
        classes = cls.classes(number_of_devices)
        medium._roles = classes
        device_class = classes[index]
        return device_class(index, number_of_devices, medium)

    @classmethod
    def classes(cls, number_of_devices: int) -> tuple[type[Device], ...]:
        """Return the class of each device by index. The number of devices must fit the roles."""
        fixed_count = sum(count for count in cls.roles.values() if count is not ...)
        remaining_count = number_of_devices - fixed_count
        classes: list[type[Device]] = []
        for role, declared_count in cls.roles.items():
            count = remaining_count if declared_count is ... else declared_count
            classes.extend([role] * count)
        return tuple(classes)

    @classmethod
    def misfit(cls, number_of_devices: int) -> str:
        """Return why the roles are invalid or do not fit a number of devices, or an empty string.

        The text continues a sentence that starts with the name of the class.
        """
        if not cls.roles and _overrides_create_device(cls):
            return ""
        if not _are_valid_roles(cls.roles):
            return f"needs device classes and how many there are of each, as in {_EXAMPLE}"
        # A role whose count is `...` takes all remaining devices, and at least one.
        roles_taking_rest = [role for role, count in cls.roles.items() if count is ...]
        if len(roles_taking_rest) > 1:
            return f"can give the remaining devices to only one role, as in {_EXAMPLE}"

        min_counts = {role: 1 if count is ... else count for role, count in cls.roles.items()}
        min_devices = sum(min_counts.values())
        if number_of_devices == min_devices:
            return ""
        if roles_taking_rest and number_of_devices > min_devices:
            return ""
        breakdown = ", ".join(
            f"{count} × {role.__name__}" for role, count in min_counts.items() if count > 0
        )
        amount = f"at least {min_devices}" if roles_taking_rest else str(min_devices)
        return f"needs {amount} devices ({breakdown})"


def _overrides_create_device(system: type[System]) -> bool:
    """Return whether a system, or one of its bases, replaces `System.create_device`."""
    return any("create_device" in vars(base) for base in system.__mro__ if base is not System)


def _are_valid_roles(roles: object) -> bool:
    """Return whether `roles` is a non-empty mapping from device classes to counts or ``...``."""
    if not roles or not isinstance(roles, Mapping):
        return False
    for role, count in roles.items():
        is_device_class = isinstance(role, type) and issubclass(role, Device)
        is_count = count is ... or (isinstance(count, int) and count >= 0)
        if not is_device_class or not is_count:
            return False
    return True


def __mro_entries__(bases: tuple[Any, ...]) -> tuple[type, ...]:
    """Let this module stand in for its class `System` in a list of base classes.

    ``from emulators import System`` imports the module, and ``class Store(System)`` should work.
    """
    return (System,)
