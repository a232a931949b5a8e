"""Reads a window through Qt's accessibility interface, as a screen reader does.

PyQt does not wrap `QAccessible`, so this calls the Qt library with ctypes. It relies on the names
and the virtual tables of the Itanium C++ ABI, and therefore only runs on Linux.
"""

import ctypes
import sys
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import pytest
from PyQt6 import sip
from PyQt6.QtCore import QLibraryInfo

# Values of QAccessible::Role, QAccessible::Text and QAccessible::Event.
MENU_ITEM = 0x0C
STATIC_TEXT = 0x29
BUTTON = 0x2B
SLIDER = 0x33
_NAME = 0
_DESCRIPTION = 1
_VALUE = 2
_NAME_CHANGED = 0x800C
# Slots in the virtual table of QAccessibleInterface.
_CHILD = 9
_CHILD_COUNT = 10
_TEXT = 12
_ROLE = 15

Pointer = ctypes.c_void_p


class _QString(ctypes.Structure):
    _fields_ = (("shared", Pointer), ("characters", Pointer), ("length", ctypes.c_ssize_t))


class _QAccessibleEvent(ctypes.Structure):
    _fields_ = (("virtual_table", Pointer), ("kind", ctypes.c_int))


@cache
def _function(symbol):
    """Return a function of Qt that takes a pointer and returns one."""
    if sys.platform != "linux":
        pytest.skip("QAccessible is only reached on Linux")
    folder = Path(QLibraryInfo.path(QLibraryInfo.LibraryPath.LibrariesPath))
    library = ctypes.PyDLL(str(folder / "libQt6Gui.so.6"))
    return ctypes.PYFUNCTYPE(Pointer, Pointer)((symbol, library))


class Accessible:
    """A `QAccessibleInterface`."""

    def __init__(self, address):
        self._address = address

    @classmethod
    def of(cls, widget):
        query = _function("_ZN11QAccessible24queryAccessibleInterfaceEP7QObject")
        return cls(query(sip.unwrapinstance(widget)))

    @property
    def name(self):
        return self._text(_NAME)

    @property
    def description(self):
        return self._text(_DESCRIPTION)

    @property
    def value(self):
        return self._text(_VALUE)

    @property
    def role(self):
        return self._call(_ROLE, ctypes.c_int)

    def descendants(self):
        for index in range(self._call(_CHILD_COUNT, ctypes.c_int)):
            if address := self._call(_CHILD, Pointer, index):
                child = Accessible(address)
                yield child
                yield from child.descendants()

    def _text(self, kind):
        text = self._call(_TEXT, _QString, kind)
        return ctypes.string_at(text.characters, 2 * text.length).decode("utf-16")

    def _call(self, slot, result_type, *numbers):
        table = ctypes.cast(self._address, ctypes.POINTER(ctypes.POINTER(Pointer))).contents
        signature = ctypes.PYFUNCTYPE(result_type, Pointer, *(ctypes.c_int for _ in numbers))
        return signature(table[slot])(self._address, *numbers)


@contextmanager
def name_changes(widget):
    """Collect the new names that Qt reports to screen readers for a widget."""
    names = []
    interface = Accessible.of(widget)
    interface_of = _function("_ZNK16QAccessibleEvent19accessibleInterfaceEv")
    install = _function("_ZN11QAccessible20installUpdateHandlerEPFvP16QAccessibleEventE")

    @ctypes.CFUNCTYPE(None, Pointer)
    def handle(event):
        is_renamed = _QAccessibleEvent.from_address(event).kind == _NAME_CHANGED
        if is_renamed and interface_of(event) == interface._address:
            names.append(interface.name)

    previous = install(ctypes.cast(handle, Pointer))
    try:
        yield names
    finally:
        install(previous)
