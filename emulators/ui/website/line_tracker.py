"""Tells the page which lines a program reaches, so that it can name one if Python hangs."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from types import CodeType

from emulators.ui.checklists.results import Place
from emulators.ui.website.messages import Seen

_TOOL_ID = 4
"""An identifier for `sys.monitoring` that debuggers and profilers do not use."""


class LineTracker:
    """Reports to `tell` each line of some files that is reached, but only once until `renew`.

    This hardly slows down a run. A line that never returns is the last one reported, or follows it.
    """

    def __init__(self, files: Iterable[str], tell: Callable[[Seen], object]) -> None:
        self._path_by_real_path = {os.path.realpath(path): path for path in files}
        self._send_update = tell
        self._code_by_id: dict[int, CodeType] = {}

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Context manager: report the lines of all code that is added within the block."""
        sys.monitoring.use_tool_id(_TOOL_ID, __name__)
        sys.monitoring.register_callback(_TOOL_ID, sys.monitoring.events.LINE, self._on_line)
        try:
            yield
        finally:
            for code in self._code_by_id.values():
                sys.monitoring.set_local_events(_TOOL_ID, code, sys.monitoring.events.NO_EVENTS)
            sys.monitoring.free_tool_id(_TOOL_ID)

    def add(self, code: CodeType) -> None:
        """Watch a code object and the functions within it, if it is from one of the files."""
        if code.co_filename not in self._path_by_real_path:
            return
        if id(code) in self._code_by_id:
            return
        self._code_by_id[id(code)] = code
        sys.monitoring.set_local_events(_TOOL_ID, code, sys.monitoring.events.LINE)
        for constant in code.co_consts:
            if isinstance(constant, CodeType):
                self.add(constant)

    def renew(self) -> None:
        """Report each line once more, the next time that it is reached."""
        for code in self._code_by_id.values():
            # Switching the events off and on again enables the lines that have disabled themselves.
            sys.monitoring.set_local_events(_TOOL_ID, code, sys.monitoring.events.NO_EVENTS)
            sys.monitoring.set_local_events(_TOOL_ID, code, sys.monitoring.events.LINE)

    def _on_line(self, code: CodeType, line: int) -> object:
        """Report a line, and ask `sys.monitoring` not to call again for it."""
        path = self._path_by_real_path[code.co_filename]
        self._send_update(Seen(Place(path, line)))
        return sys.monitoring.DISABLE
