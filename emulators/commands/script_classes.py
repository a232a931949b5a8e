"""Finds the file and the lecture of a device class that a script passes to a command.

Commands run files, not classes: each run executes its file anew, so that a class gets the same
result as on the command line. A class from an importable module already has a file. For a class
that the script or notebook defines itself, the definitions that it needs are copied to a new one.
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

from emulators.Device import Device
from emulators.engine.inspection.copy_differences import CopyDifference, find_copy_differences
from emulators.engine.inspection.referenced_classes import classes_used_by
from emulators.engine.inspection.script_extraction import DefinitionNotFound, extract_definitions
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import Scheduler, activate_scheduler
from emulators.engine.stand_ins.loader import Loader
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import current_course
from emulators.MessageStub import MessageStub, complete_message_classes
from emulators.support.base.errors import describe
from emulators.support.base.source_locations import (
    is_framework_file,
    is_library_file,
    is_per_run_file,
)
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE


class ScriptProgram:
    """The file from which runs load the device classes that a script has passed.

    `caller` is the name of the script's module. With `may_share`, a copied file uses the script's
    own enums and message classes, so that the script can compare them. The constructor raises
    `UsageError` if no file reproduces the classes.
    """

    def __init__(self, classes: Sequence[type], caller: str = "", may_share: bool = False) -> None:
        for cls in classes:
            if issubclass(cls, MessageStub):
                raise UsageError(f"{cls.__name__} is a message, not a device")
        self._classes = classes
        self._may_share = may_share
        self.lecture = _find_defining_lecture(find_template_class(classes[0]))
        self.copied_classes: list[type] = []
        """The script's classes of which `file` defines a copy."""
        self.is_confined = False
        """Whether `file` refers to the script's objects, so that only this process can load it."""
        self.file = self._choose_file(caller)

    def to_options(self) -> dict[str, Any]:
        """Return the options `lecture` and `file` that select the program, omitting defaults."""
        if self.lecture is None:
            return {"file": self.file}
        if self.file == _get_exercise_file(self.lecture):
            return {"lecture": self.lecture}
        return {"lecture": self.lecture, "file": self.file}

    def _choose_file(self, caller: str) -> Path:
        """Return the file from which each run is going to load the classes.

        Classes from an ordinary module are loaded from that module, and a lecture's provided
        classes through its exercise file. Any other classes, such as those of the calling module
        `caller`, are copied to a new file.
        """
        classes = self._classes
        is_from_caller = classes[0].__module__ == caller
        file = None if is_from_caller else find_reloadable_file(classes)
        if file is None:
            return self._create_faithful_copy()
        is_provided_code = is_framework_file(str(file)) or is_per_run_file(str(file))
        if is_provided_code and self.lecture is not None:
            return _get_exercise_file(self.lecture)  # which imports the provided classes
        differences = _compare_with_file(classes, file, script_module="")
        advice = "change it only in its file, and then import it again in a new process or kernel"
        _report_differences(differences, classes[0].__name__, advice)
        return file

    def _create_faithful_copy(self) -> Path:
        """Copy a script's classes to a file, and verify that loading it gives equal classes."""
        classes = self._classes
        script_module = classes[0].__module__
        file = self._write_copy(in_full=False)
        differences = _compare_with_file(classes, file, script_module)
        if differences:  # try again with the statements that modify the definitions
            file = self._write_copy(in_full=True)
            differences = _compare_with_file(classes, file, script_module)
        _report_differences(differences, classes[0].__name__, "move the class to its own file")
        return file

    def _write_copy(self, *, in_full: bool) -> Path:
        """Write a file with the definitions that a script's classes need, and return its path.

        This also sets `copied_classes` and `is_confined`. `in_full` includes the statements that
        modify the definitions.
        """
        classes = self._classes
        module_names = {cls.__module__ for cls in classes}
        if len(module_names) > 1 or classes[0].__module__ not in sys.modules:
            class_names = ", ".join(cls.__name__ for cls in classes)
            raise UsageError(f"put {class_names} into one file")
        try:
            extract = extract_definitions(classes, self._may_share, in_full)
        except DefinitionNotFound as error:
            raise UsageError(
                f"each run reloads its program, but the definition of {error} cannot be found: "
                "define it with `class`, in a file or in a plain cell of a notebook"
            ) from None
        self.copied_classes = extract.copied_classes
        self.is_confined = extract.shares_objects

        script = _get_source_file(classes[0])
        stem = Path(script).stem if script else "notebook"
        file = _write_scratch_file(f"{stem}.py", extract.source)
        if script:
            SCRIPT_BY_TEMP_FILE[str(file)] = script  # so that reports name the script
        return file


def _get_exercise_file(lecture: int) -> Path:
    course = current_course()
    return course.exercise_file(course[lecture], course.exercises_folder)


def _compare_with_file(
    classes: Sequence[type], file: Path, script_module: str
) -> list[CopyDifference]:
    """Load a file as a run would, and return how its classes differ from those of the same names.

    `script_module` is the module from which the file was copied, or empty if it is not a copy.
    """
    scheduler = Scheduler(Seeded(0))
    scheduler.attach()
    try:
        with capture_output(), activate_scheduler(scheduler):
            module = Loader(file.parent).load(file.stem)
    except Exception as error:
        if not script_module:
            return []  # the file itself is broken, and the run will report that
        return [CopyDifference(describe(error), is_imported_data=False)]
    # A dataclass message gets its final constructor on first use, which only one copy may have had.
    complete_message_classes()
    differences: list[CopyDifference] = []
    for cls in classes:
        reloaded_class = getattr(module, cls.__name__, None)
        differences.extend(find_copy_differences(cls, reloaded_class, script_module))
    return differences


def _report_differences(
    differences: Sequence[CopyDifference], class_name: str, advice: str
) -> None:
    """Raise `UsageError` if a reloaded class differs, be it only in data that it imports."""
    for difference in differences:
        if not difference.is_imported_data:
            raise UsageError(
                f"each run reloads {class_name}, and cannot reproduce its current state (it "
                f"differs in {difference.name}): {advice}"
            )
    if differences:
        raise UsageError(
            f"each run takes {differences[0].name} from its file, not its current value: use "
            f"settings= to change it, or pass {class_name!r} and file= to run the file as it is"
        )


def reject_stale_references(
    callbacks: Iterable[object], copied_classes: Collection[type], script: str
) -> None:
    """Raise `UsageError` if an observer, property or the like uses a class that runs redefine.

    Comparisons with such a class would silently be false. Runs redefine the `copied_classes`, and
    the devices, messages and enums in the user's files other than `script`.
    """
    for callback in callbacks:
        for cls in classes_used_by(callback):
            if cls in copied_classes or _is_reloaded_from_file(cls, script):
                name = getattr(callback, "__name__", type(callback).__name__)
                raise UsageError(
                    f"{name} uses {cls.__name__}, but each run has its own copy of that class: "
                    'compare names, as in event.envelope.is_a("Vote") or role.name == "LEADER"'
                )


def _is_reloaded_from_file(cls: type, script: str) -> bool:
    """Return whether a class is a device, message or enum from a user's file besides `script`."""
    file = _get_source_file(cls)
    if not file or file == script or is_library_file(file) or is_framework_file(file):
        return False
    return issubclass(cls, (Device, MessageStub, Enum))


# -- where a class comes from


def find_reloadable_file(classes: Sequence[type]) -> Path | None:
    """Return the Python file that defines all these classes at its top level, or None.

    The file must be an ordinary, fully imported module. Executing any other file might start the
    calling script again.
    """
    module_name = classes[0].__module__
    if module_name == "__main__" or module_name not in sys.modules:
        return None
    if not all(cls.__module__ == module_name and is_importable(cls) for cls in classes):
        return None
    namespace = vars(sys.modules[module_name])
    is_being_imported = getattr(namespace.get("__spec__"), "_initializing", False)
    # An import provides the dictionary of built-ins. Notebooks and our own loader do not.
    is_ordinary_module = namespace.get("__builtins__") is vars(builtins)
    if is_being_imported or not is_ordinary_module:
        return None
    file = _get_source_file(classes[0])
    return Path(file) if file.endswith(".py") else None


def is_importable(cls: type) -> bool:
    """Return whether importing the class's name from its module gives this very class."""
    module = sys.modules.get(cls.__module__)
    return getattr(module, cls.__name__, None) is cls


def _get_source_file(cls: type) -> str:
    """Return the path of the module that defines a class, or "" for a notebook, which has none."""
    module = sys.modules.get(cls.__module__)
    return getattr(module, "__file__", None) or ""


def find_template_class(cls: type) -> type:
    """Return the nearest class in the MRO that a lecture defines, or else the class itself."""
    for base in cls.__mro__:
        if _find_defining_lecture(base) is not None:
            return base
    return cls


def _find_defining_lecture(cls: type) -> int | None:
    course = current_course()
    file_name = Path(_get_source_file(cls)).name
    for lecture in course.valid_lectures():
        package = course.package_name(lecture.number)
        has_own_package = "." in package  # not just `lectures`, which all single files share
        is_in_package = cls.__module__ == package or cls.__module__.startswith(f"{package}.")
        if (has_own_package and is_in_package) or file_name == f"{lecture.file}.py":
            return lecture.number
    return None


# -- temporary files


def write_importing_file(classes: Sequence[type]) -> Path:
    """Write a program that merely imports these classes, so that runs use them as they are."""
    lines = [f"from {cls.__module__} import {cls.__name__}\n" for cls in classes]
    return _write_scratch_file("classes.py", "".join(lines))


def _write_scratch_file(name: str, source: str) -> Path:
    """Write a temporary file, in a folder named after its contents so that versions coexist."""
    digest = hashlib.sha256(source.encode()).hexdigest()
    folder = get_scratch_folder() / digest[:12]
    folder.mkdir(exist_ok=True)
    file = folder / name
    file.write_text(source, encoding="utf-8")
    return file


@cache
def get_scratch_folder() -> Path:
    """Return a temporary folder, which is created on first use and removed at exit."""
    folder = tempfile.TemporaryDirectory(prefix="script-", ignore_cleanup_errors=True)
    atexit.register(folder.cleanup)
    return Path(folder.name).resolve()
