"""Classes that a script gives to a command: the file and the lecture by which a request names them.

Each run executes that file anew, so a class gets the same answer as on the command line.
"""

from __future__ import annotations

import atexit
import builtins
import hashlib
import sys
import tempfile
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Any

from emulators.base.usage_error import UsageError
from emulators.course.catalog import current_course
from emulators.inspection.definitions import NoDefinition, definitions_for
from emulators.start.file_locations import COPIES


def options_for(classes: Sequence[type]) -> dict[str, Any]:
    """Return the options `lecture` and `file` for some classes. Raises `UsageError`."""
    lecture, file = lecture_of(classes[0]), own_file(classes) or _copy_of(classes)
    course = current_course()
    if lecture is not None and file == course.exercise_file(course[lecture], course.exercises):
        return {"lecture": lecture}
    return {"lecture": lecture, "file": file}


def lecture_of(kind: type) -> int | None:
    """Return the lecture whose exercise file has a class, or one that it extends."""
    files = {f"{lecture.file}.py": lecture.number for lecture in current_course().usable()}
    names = (Path(_file_of(base)).name for base in kind.__mro__)
    return next((files[name] for name in names if name in files), None)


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


def _copy_of(classes: Sequence[type]) -> Path:
    """Return a file with the definitions that some classes of a script need."""
    script, names = _file_of(classes[0]), ", ".join(kind.__name__ for kind in classes)
    if {kind.__module__ for kind in classes} != {classes[0].__module__} & sys.modules.keys():
        raise UsageError(f"put {names} into one file")
    try:
        source = definitions_for(classes)
    except NoDefinition as missing:
        raise UsageError(
            f"each run loads {names} anew, and the definition of {missing} is not found: "
            "write it as a statement of its own, in a file or in a cell of a notebook"
        ) from None
    file = _written(f"{Path(script).stem or 'notebook'}.py", source)
    if script:
        COPIES[str(file)] = script
    return file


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
