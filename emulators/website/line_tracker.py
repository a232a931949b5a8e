"""Tracks the last line that a program ran, which the page needs if Python stops answering."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from types import CodeType
from typing import Any

from emulators.checklists.results import Place
from emulators.website.messages import Seen

_TOOL = 4
"""A number of `sys.monitoring` that debuggers and profilers do not use."""
_monitoring: Any = getattr(sys, "monitoring", None)
"""A browser has it; before Python 3.12 no line is told."""


class LastLine:
    """Tells of each line of some files when it is reached, but only once until `renew` is called.

    So a run is hardly slower, and a line that never returns is the last one told, or follows it.
    """

    def __init__(self, files: Iterable[str], tell: Callable[[Seen], object]) -> None:
        self._paths = {os.path.realpath(path): path for path in files}
        self._tell = tell
        self._watched: dict[int, CodeType] = {}

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Context manager, in which code can be added."""
        if _monitoring is None:
            yield
            return
        _monitoring.use_tool_id(_TOOL, __name__)
        _monitoring.register_callback(_TOOL, _monitoring.events.LINE, self._reached)
        try:
            yield
        finally:
            for code in self._watched.values():
                _monitoring.set_local_events(_TOOL, code, 0)
            _monitoring.free_tool_id(_TOOL)

    def add(self, code: CodeType) -> None:
        """Watch some code and the functions in it, if it is of one of the files."""
        if _monitoring and code.co_filename in self._paths and id(code) not in self._watched:
            self._watched[id(code)] = code
            _monitoring.set_local_events(_TOOL, code, _monitoring.events.LINE)
            for inner in code.co_consts:
                if isinstance(inner, CodeType):
                    self.add(inner)

    def renew(self) -> None:
        """Tell of each line once more."""
        for code in self._watched.values():
            _monitoring.set_local_events(_TOOL, code, 0)
            _monitoring.set_local_events(_TOOL, code, _monitoring.events.LINE)

    def _reached(self, code: CodeType, line: int) -> object:
        self._tell(Seen(Place(self._paths[code.co_filename], line)))
        return _monitoring.DISABLE
