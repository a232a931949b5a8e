"""The building blocks of a command that a lecture adds: its options, its runs and its result."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.commands.lecture_command import LectureCommand
    from emulators.commands.listener import Listener
    from emulators.commands.result import CommandResult, Row, Table
    from emulators.commands.run_request import RunRequest
    from emulators.engine.options import values
    from emulators.engine.options.declaration import PathOption, option
    from emulators.support.bootstrap.progress import Progress
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "LectureCommand",
    "option",
    "values",
    "PathOption",
    "CommandResult",
    "Table",
    "Row",
    "Listener",
    "Progress",
    "RunRequest",
]
