"""Folders of the framework and of the course files, in a checkout or as an installed package.

A checkout has the exercises beside `emulators`. An installed framework carries them inside, in
`course`; `exercise-runner new` copies what a student works on into a folder of the student's own.
Only `os` and `sys` are imported at once: files of the student may still hide other modules.
"""

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

PACKAGE_DIR = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
"""The folder `emulators`."""
BUNDLED_COURSE_DIR = os.path.join(PACKAGE_DIR, "course", "files")
"""The course files that an installed framework carries; a checkout has no such folder."""
IS_INSTALLED = os.path.isdir(BUNDLED_COURSE_DIR)
PROVIDED_COURSE_DIR = BUNDLED_COURSE_DIR if IS_INSTALLED else os.path.dirname(PACKAGE_DIR)
"""The folder with the given `exercises`, `lectures`, `tests/lectures` and their data."""
COURSE_VARIABLE = "TEACHING_FRAMEWORK_COURSE"
"""The environment variable that names a course, as ``--course`` does."""
JOB_VARIABLE = "TEACHING_FRAMEWORK_JOB"
"""The environment variable with the folder of a job that the start window gives to a process."""
RUNNER_SCRIPT = "exercise_runner.py"
PROGRAM_NAME = "exercise-runner" if IS_INSTALLED else RUNNER_SCRIPT
"""The name of the program, for its usage and in front of its errors."""
IN_BROWSER = sys.platform == "emscripten"
"""Whether this is the web site: it has no terminal and no window, and nothing can be installed."""
TIME_LIMIT_FACTOR = 10 if IN_BROWSER else 1
"""The factor on limits of processor time: a browser is slower, and counts real time instead."""


def find_project_dir() -> str:
    """Return the folder that contains `exercises`: the checkout, or a student's folder.

    That is the folder of the script that was started, else the nearest above the current one.
    Processes that the framework starts have it as the first entry of `sys.path`.
    """
    if not IS_INSTALLED:
        return PROVIDED_COURSE_DIR
    here = os.getcwd()
    folders = [*sys.path[:1], here]
    while folders[-1] != os.path.dirname(folders[-1]):
        folders.append(os.path.dirname(folders[-1]))
    found = (one for one in folders if os.path.isdir(os.path.join(one, "exercises")))
    return os.path.abspath(next(found, here))


PROJECT_DIR = find_project_dir()
"""That folder, as it was when this process began."""
if IS_INSTALLED and BUNDLED_COURSE_DIR not in sys.path:
    sys.path.append(
        BUNDLED_COURSE_DIR
    )  # the data of a lecture can be imported without a copy of it, too


SCRIPT_BY_TEMP_FILE: "dict[str, str]" = {}
"""By the path of a temporary file with classes of a script: that script, which messages name."""
IMPORT_PATHS_GLOBAL = "__folders__"
"""In such a temporary file: the variable that says where its script has found its own modules."""


def command(*arguments: object) -> str:
    """Return the command line that calls this program with arguments, to print it in a hint."""
    course = os.environ.get(COURSE_VARIABLE)
    if course and any(str(word).startswith("--") and word != "--help" for word in arguments):
        first = 0 if str(arguments[0]).startswith("-") else 1
        arguments = (*arguments[:first], "--course", _nearby(course), *arguments[first:])
    if IN_BROWSER:  # its line for commands takes what follows the name of the program
        return format_command_line(arguments)
    if IS_INSTALLED:
        return format_command_line([PROGRAM_NAME, *arguments])
    script = (
        RUNNER_SCRIPT
        if os.path.exists(RUNNER_SCRIPT)
        else os.path.join(PROVIDED_COURSE_DIR, RUNNER_SCRIPT)
    )
    return format_command_line(["python" if os.name == "nt" else "python3", script, *arguments])


def _nearby(folder: str) -> str:
    """Return the path of a folder from the current one, if it lies inside."""
    return folder.removeprefix(os.path.join(os.getcwd(), ""))


_PLAIN = r"[\w./\\:=+-]+"
"""What neither cmd nor PowerShell changes; a comma, for one, makes a list in PowerShell."""


def format_command_line(words: "Iterable[object]", windows: bool = os.name == "nt") -> str:
    """Join the words of a command, each quoted where necessary."""
    import shlex

    quote = _quoted_on_windows if windows else shlex.quote
    return " ".join(quote(str(word)) for word in words)


def _quoted_on_windows(word: str) -> str:
    """Quote a word for the command line of Windows."""
    import re

    if re.fullmatch(_PLAIN, word):
        return word
    escaped = re.sub(r'(\\*)("|$)', lambda found: found[1] * 2 + found[2].replace('"', r"\""), word)
    return f'"{escaped}"'


def chain_commands(*commands: str, windows: bool = os.name == "nt") -> str:
    """Join commands into one text that says to run them in this order."""
    return ", then ".join(commands) if windows else " && ".join(commands)
