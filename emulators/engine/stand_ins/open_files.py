"""Keeps the files that a program never closes, such as a log for each device, from piling up.

A process may have as few as 256 open files, and a test case or a search holds on to thousands of
devices. Closing their files would not do, because a check may still call a device that logs. So a
file of an earlier run gives up its descriptor, and writes to the null device from then on.
"""

from __future__ import annotations

import builtins
import codecs
import io
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary

from emulators.engine.kernel.scheduler import active_scheduler
from emulators.engine.stand_ins.debuggers import is_unattended
from emulators.engine.stand_ins.output_capture import null_device

_MAX_FILES_OF_EARLIER_RUNS = 32

_scheduler_ids: WeakKeyDictionary[Any, int | None] = WeakKeyDictionary()
"""The files that programs write to, oldest first, each with the scheduler of its run, if any."""


def open_for_program(open_file: Callable[..., Any], /, *arguments: Any, **options: Any) -> Any:
    """Call a function such as `open`, after releasing the surplus files of earlier runs."""
    if not is_unattended():
        return open_file(*arguments, **options)
    scheduler = active_scheduler()
    earlier_files = [file for file, owner in _scheduler_ids.items() if owner != id(scheduler)]
    for file in earlier_files[:-_MAX_FILES_OF_EARLIER_RUNS]:
        del _scheduler_ids[file]
        with suppress(OSError, ValueError):  # The program may have closed it.
            _release_descriptor(file)

    file = open_file(*arguments, **options)
    if file.writable():
        _scheduler_ids[file] = None if scheduler is None else id(scheduler)
    return file


def _release_descriptor(file: Any) -> None:
    file.flush()
    binary_file = getattr(file, "buffer", file)
    raw_file = getattr(binary_file, "raw", binary_file)
    if isinstance(raw_file, io.FileIO) and raw_file.closefd:
        name = raw_file.name
        # Initializing a file again closes the descriptor that it has.
        io.FileIO.__init__(raw_file, null_device().fileno(), "w", closefd=False)
        raw_file.name = name


@contextmanager
def tracking_library_files() -> Iterator[None]:
    """Within the block, treat a program's calls of `Path.open` and the like as its own `open`."""

    def track(open_file: Callable[..., Any]) -> Callable[..., Any]:
        def stand_in(*arguments: Any, **options: Any) -> Any:
            # The loader gives its files their own dictionary of built-ins.
            if sys._getframe(1).f_builtins is vars(builtins):
                return open_file(*arguments, **options)
            return open_for_program(open_file, *arguments, **options)

        return stand_in

    import tempfile  # here, so that an ordinary run starts faster

    functions = [
        (Path, "open"),
        (codecs, "open"),
        (tempfile, "NamedTemporaryFile"),
        (tempfile, "TemporaryFile"),
    ]
    with ExitStack() as stack:
        for owner, name in functions:
            original = getattr(owner, name)
            stack.callback(setattr, owner, name, original)
            setattr(owner, name, track(original))
        yield
