"""Stand-ins for the built-in functions ``breakpoint``, ``input`` and ``hash``."""

from __future__ import annotations

import builtins
import os
import sys
from typing import Any

from emulators.EmulatorStub import active_emulator
from emulators.stand_ins import debuggers
from emulators.stand_ins.wide_hash import hash64


def _device() -> Any:
    """Return the index of the device at work, or None while a file is loaded."""
    emulator = active_emulator()
    scheduler = None if emulator is None else emulator.scheduler
    return None if scheduler is None else getattr(scheduler.current_owner(), "index", None)


_HASH_OF_NONE = 0xFCA86420
"""That of Python since 3.12; before, it was an address."""


class BuiltIns:
    """The functions, as class methods: like built-in ones, they get no `self` in another class."""

    @classmethod
    def breakpoint(cls, *arguments: Any, **options: Any) -> None:
        """Replacement for ``breakpoint``: its prompt names the device, and ``q`` ends the run.

        Where nobody can answer, as in a search, it is skipped. An editor's debugger is kept.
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
                device = _device()
                self.prompt = f"({'file' if device is None else f'device {device}'}) "
                super().interaction(*arguments)
                if self.quitting:
                    sys.settrace(None)
                    raise KeyboardInterrupt

        Debugger(skip=["emulators.*", "greenlet"]).set_trace(sys._getframe(1))

    @classmethod
    def input(cls, prompt: object = "", /) -> str:
        """Replacement for ``input`` that explains the EOFError in a device without a terminal.

        Outside a device, as while a file is loaded, it returns an empty text instead of that error.
        """
        try:
            return builtins.input(prompt)
        except (EOFError, ValueError):  # nobody, or a closed stream
            if _device() is None:
                return ""
            raise EOFError(
                "input() does not work inside a device: write the value into the file"
            ) from None

    @classmethod
    def hash(cls, value: Any, /) -> int:
        """Replacement for ``hash``: text, bytes and None have the same hash in every process."""
        if value is None:
            return _HASH_OF_NONE
        if type(value) is str:
            value = value.encode("utf-8", "surrogatepass")
        if type(value) is bytes:
            from hashlib import blake2b

            digest = blake2b(value, digest_size=8).digest()
            return hash64(int.from_bytes(digest, "big", signed=True))
        if type(value) in (tuple, frozenset):
            return hash64(type(value)(map(cls.hash, value)))
        return hash64(value)
