"""Finds the file and the lecture of a class that a script passes to a command.

Each run executes that file anew, so a class gets the same answer as on the command line.
"""

from __future__ import annotations

import atexit
import builtins
import hashlib
import sys
import tempfile
from collections.abc import Collection, Iterable, Sequence
from enum import Enum
from functools import cache
from pathlib import Path
from typing import Any

from emulators.base.errors import describe
from emulators.base.source_locations import is_framework_file, is_library_file, is_per_run_file
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE
from emulators.course.catalog import current_course
from emulators.Device import Device
from emulators.inspection.copy_differences import CopyDifference, find_copy_differences
from emulators.inspection.referenced_classes import classes_used_by
from emulators.inspection.script_extraction import DefinitionNotFound, extract_definitions
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import Scheduler, activate_scheduler
from emulators.MessageStub import MessageStub, complete_message_classes
from emulators.stand_ins.loader import Loader
from emulators.stand_ins.output_capture import capture_output


class ScriptProgram:
    """Some classes that the module `caller` has given, and the `file` from which runs load them.

    That is their own file, or else one with the `copied` classes. If it `is_confined`, only this
    process can load it; where it `may_share`, that is accepted, so that the script can compare
    messages and enums with its own classes. Raises `UsageError`.
    """

    def __init__(self, classes: Sequence[type], caller: str = "", may_share: bool = False) -> None:
        for kind in classes:
            if issubclass(kind, MessageStub):
                raise UsageError(f"{kind.__name__} is a message, not a device")
        self.lecture = lecture_of(classes[0])
        self.copied: list[type] = []
        self.is_confined = False
        own = None if classes[0].__module__ == caller else own_file(classes)
        is_provided = own is not None and (is_framework_file(str(own)) or is_per_run_file(str(own)))
        if is_provided and self.lecture is not None:
            course = current_course()
            self.file = course.exercise_file(course[self.lecture], course.exercises_folder)
            return
        self.file = own or self._copy_of(classes, may_share, in_full=False)
        found = _differences(classes, self.file, "" if own else classes[0].__module__)
        if found and not own:
            self.file = self._copy_of(classes, may_share, in_full=True)
            found = _differences(classes, self.file, classes[0].__module__)
        _report(found, classes[0].__name__, is_copy=not own)

    def options(self) -> dict[str, Any]:
        """Return the options `lecture` and `file` that name the program."""
        if self.lecture is None:
            return {"file": self.file}
        course = current_course()
        is_usual = self.file == course.exercise_file(course[self.lecture], course.exercises_folder)
        return {"lecture": self.lecture} | ({} if is_usual else {"file": self.file})

    def _copy_of(self, classes: Sequence[type], may_share: bool, in_full: bool) -> Path:
        """Return a file with the definitions that some classes of a script need."""
        script, names = _file_of(classes[0]), ", ".join(kind.__name__ for kind in classes)
        if {kind.__module__ for kind in classes} != {classes[0].__module__} & sys.modules.keys():
            raise UsageError(f"put {names} into one file")
        try:
            source, self.copied, self.is_confined = extract_definitions(classes, may_share, in_full)
        except DefinitionNotFound as missing:
            raise UsageError(
                f"each run reloads its program, but the definition of {missing} cannot be found: "
                "define it with `class`, in a file or in a plain cell of a notebook"
            ) from None
        file = _written(f"{Path(script).stem or 'notebook'}.py", source)
        if script:
            SCRIPT_BY_TEMP_FILE[str(file)] = script
        return file


def _differences(classes: Sequence[type], file: Path, script: str) -> list[CopyDifference]:
    """Return where the classes that a file defines are not those that were given."""
    scheduler = Scheduler(Seeded(0))
    scheduler.attach()
    try:
        with capture_output(), activate_scheduler(scheduler):
            module = Loader(file.parent).load(file.stem)
    except Exception as error:  # of a file of its own, the run says why
        return [CopyDifference(describe(error), False)] if script else []
    # A dataclass message gets its final constructor on first use, which only one copy may have had.
    complete_message_classes()
    copies = (getattr(module, kind.__name__, None) for kind in classes)
    pairs = zip(classes, copies, strict=True)
    return [found for kind, copy in pairs for found in find_copy_differences(kind, copy, script)]


def _report(found: Sequence[CopyDifference], name: str, is_copy: bool) -> None:
    """Warn of variables that runs take from their files; raise `UsageError` for all else."""
    for difference in (difference for difference in found if not difference.is_imported_data):
        advice = "move the class to its own file" if is_copy else "change it in its file"
        raise UsageError(
            f"each run reloads {name}, and cannot reproduce its current state (it differs in "
            f"{difference.name}): {advice}"
        )
    for difference in found[:1]:
        warn(
            f"each run takes {difference.name} from its file, not its current value: use "
            "settings= to change it"
        )


def refuse_stale(judges: Iterable[object], copied: Collection[type], script: str) -> None:
    """Raise `UsageError` if one of the `judges` compares with a class that each run defines anew.

    Those are the `copied` ones, and the devices, messages and enums of files other than `script`.
    """
    for judge in judges:
        for kind in classes_used_by(judge):
            file = _file_of(kind)
            is_own = file not in ("", script) and not (
                is_library_file(file) or is_framework_file(file)
            )
            if kind in copied or (is_own and issubclass(kind, (Device, MessageStub, Enum))):
                who = getattr(judge, "__name__", type(judge).__name__)
                raise UsageError(
                    f"{who} uses {kind.__name__}, but each run has its own copy of that class: "
                    'compare names, as in event.envelope.is_a("Vote") or role.name == "LEADER"'
                )


def published_name(kind: type) -> str:
    """Return the name of the nearest class of an exercise file that a class is or extends."""
    return next(
        (base for base in kind.__mro__ if lecture_of(base, False) is not None), kind
    ).__name__


def lecture_of(kind: type, or_base: bool = True) -> int | None:
    """Return the lecture whose exercise file has a class, `or_base` class of it."""
    course = current_course()
    for base in kind.__mro__ if or_base else [kind]:
        for lecture in course.valid_lectures():
            package = course.package_name(lecture.number)
            is_given = "." in package and f"{base.__module__}.".startswith(f"{package}.")
            if is_given or Path(_file_of(base)).name == f"{lecture.file}.py":
                return lecture.number
    return None


def own_file(classes: Sequence[type]) -> Path | None:
    """Return the one file with some classes, if executing it does not start a script again."""
    homes = {kind.__module__ for kind in classes}
    module = vars(sys.modules[classes[0].__module__]) if homes <= sys.modules.keys() else {}
    is_loading = getattr(module.get("__spec__"), "_initializing", False)
    is_imported = homes != {"__main__"} and module.get("__builtins__") is vars(builtins)
    if len(homes) > 1 or is_loading or not is_imported or not all(map(is_at_top_level, classes)):
        return None
    return Path(file) if (file := _file_of(classes[0])).endswith(".py") else None


def is_at_top_level(kind: type) -> bool:
    """Return whether a class can be imported from its module."""
    return getattr(sys.modules.get(kind.__module__), kind.__name__, None) is kind


def importing_file(classes: Sequence[type]) -> Path:
    """Return a file that imports some classes as they are, with their variables and modules."""
    lines = (f"from {kind.__module__} import {kind.__name__}\n" for kind in classes)
    return _written("classes.py", "".join(lines))


def _file_of(kind: type) -> str:
    return getattr(sys.modules.get(kind.__module__), "__file__", None) or ""


def _written(name: str, source: str) -> Path:
    file = scratch_folder() / hashlib.sha256(source.encode()).hexdigest()[:12] / name
    file.parent.mkdir(exist_ok=True)
    file.write_text(source, encoding="utf-8")
    return file


@cache
def scratch_folder() -> Path:
    """Return a folder that is removed when this process ends."""
    folder = tempfile.TemporaryDirectory(prefix="script-", ignore_cleanup_errors=True)
    atexit.register(folder.cleanup)
    return Path(folder.name).resolve()
