"""Stand-ins for the built-in functions ``breakpoint``, ``input``, ``open`` and ``hash``.

The loader puts them among the built-in names of each exercise file. For integers, strings, bytes
and tuples of them, `hash` gives 64-bit results even on a 32-bit Python, such as that in a browser.
"""

from __future__ import annotations

import builtins
import os
import sys
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from emulators.EmulatorStub import active_emulator
from emulators.engine.inspection.attributes import FROZEN_DICT_TYPES
from emulators.engine.stand_ins import debuggers
from emulators.engine.stand_ins.open_files import open_for_program

__roles__ = ("validates_program", "waits_for_user", "holds_run")

_HASH_OF_NONE = 0xFCA86420
"""The value of ``hash(None)`` in a 64-bit Python. In a 32-bit one, it is negative."""

# The constants of CPython's hash functions. Its hash of tuples is a variant of xxHash.
_MASK_64_BITS = 2**64 - 1
_INT_HASH_MODULUS = 2**61 - 1
_XXHASH_PRIME_1 = 11400714785074694791
_XXHASH_PRIME_2 = 14029467366897019727
_XXHASH_PRIME_5 = 2870177450012600261
_TUPLE_LENGTH_SALT = _XXHASH_PRIME_5 ^ 3527539


def emulate_hash64(value: Any) -> int:
    """Return the hash that 64-bit CPython computes for an integer or a tuple.

    Any other value gets the result of this Python's own `hash`.
    """
    if type(value) is int:
        return _hash_int(value)
    if type(value) is tuple:
        return _hash_tuple(value)
    return hash(value)


def _hash_int(number: int) -> int:
    """Return the hash of an integer as 64-bit CPython computes it."""
    result = abs(number) % _INT_HASH_MODULUS
    if number < 0:
        result = -result
    return -2 if result == -1 else result  # CPython reserves -1 for errors


def _hash_tuple(items: tuple[Any, ...]) -> int:
    """Return the hash of a tuple as 64-bit CPython computes it."""
    state = _XXHASH_PRIME_5
    for item in items:
        state = (state + emulate_hash64(item) * _XXHASH_PRIME_2) & _MASK_64_BITS
        rotated = (state << 31) | (state >> 33)  # rotate the 64 bits left by 31
        state = (rotated * _XXHASH_PRIME_1) & _MASK_64_BITS
    state = (state + (len(items) ^ _TUPLE_LENGTH_SALT)) & _MASK_64_BITS
    return state - 2**64 if state >= 2**63 else state  # as a signed integer


hash64: Callable[[Any], int] = hash if sys.hash_info.width == 64 else emulate_hash64


def _current_device_index() -> int | None:
    emulator = active_emulator()
    if emulator is None or emulator.scheduler is None:
        return None
    return getattr(emulator.scheduler.current_owner(), "index", None)


class BuiltIns:
    """The stand-ins for built-in functions.

    They are class methods so that, like real built-ins, they receive no `self` when a program
    stores one as a class attribute.
    """

    @classmethod
    def breakpoint(cls, *arguments: Any, **options: Any) -> None:
        """Stand-in for ``breakpoint``: its prompt names the device, and ``q`` ends the run.

        It is skipped where nobody can answer, as in a search. If an editor or the environment has
        configured another debugger, that one is used.
        """
        if debuggers.is_unattended():
            debuggers.skip_debugger()
            return
        if sys.breakpointhook is not sys.__breakpointhook__ or os.environ.get("PYTHONBREAKPOINT"):
            builtins.breakpoint(*arguments, **options)  # noqa: T100
            return
        import pdb  # noqa: T100

        class Debugger(pdb.Pdb):
            def interaction(self, *arguments: Any) -> None:
                """Prompt with the device's name, and interrupt the run if the user quits."""
                device = _current_device_index()
                self.prompt = "(file) " if device is None else f"(device {device}) "
                with ExitStack() as stack:
                    for context in list(debuggers.around_prompt):
                        stack.enter_context(context())
                    super().interaction(*arguments)
                if self.quitting:
                    sys.settrace(None)
                    raise KeyboardInterrupt

        Debugger(skip=["emulators.*", "greenlet"]).set_trace(sys._getframe(1))

    @classmethod
    def input(cls, prompt: object = "", /) -> str:
        """Stand-in for ``input`` that explains the EOFError which a device gets without a terminal.

        Outside a device, as while a file is loaded, it returns "" instead of raising that error.
        """
        try:
            return builtins.input(prompt)
        except EOFError, ValueError:  # there is no input, or the stream is closed
            if _current_device_index() is None:
                return ""
            raise EOFError(
                "input() does not work inside a device: write the value into the file"
            ) from None

    @classmethod
    def open(cls, *arguments: Any, **options: Any) -> Any:
        """Stand-in for ``open``, whose files do not pile up if the program never closes them."""
        return open_for_program(builtins.open, *arguments, **options)

    @classmethod
    def hash(cls, value: Any, /) -> int:
        """Stand-in for ``hash``: strings, bytes and None hash the same in every process."""
        if value is None:
            return _HASH_OF_NONE
        if type(value) is str:
            value = value.encode("utf-8", "surrogatepass")
        if type(value) is bytes:
            from hashlib import blake2b

            digest = blake2b(value, digest_size=8).digest()
            return hash64(int.from_bytes(digest, "big", signed=True))
        if type(value) in FROZEN_DICT_TYPES:
            value = frozenset(value.items())
        if type(value) in (tuple, frozenset):
            # The items may be strings, so replace each item with its reproducible hash first.
            container_type = type(value)
            item_hashes = container_type(map(cls.hash, value))
            return hash64(item_hashes)
        return hash64(value)
