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

PACKAGE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
"""The folder `emulators`."""
COURSE = os.path.join(PACKAGE, "course", "files")
"""The course files that an installed framework carries; a checkout has no such folder."""
INSTALLED = os.path.isdir(COURSE)
ORIGINALS = COURSE if INSTALLED else os.path.dirname(PACKAGE)
"""The folder with the given `exercises`, `lectures`, `tests/lectures` and their data."""
COURSE_VARIABLE = "TEACHING_FRAMEWORK_COURSE"
"""The environment variable that names a course, as ``--course`` does."""
JOB_VARIABLE = "TEACHING_FRAMEWORK_JOB"
"""The environment variable with the folder of a job that the start window gives to a process."""
SCRIPT = "exercise_runner.py"
PROGRAM = "exercise-runner" if INSTALLED else SCRIPT
"""The name of the program, for its usage and in front of its errors."""
IN_BROWSER = sys.platform == "emscripten"
"""Whether this is the web site: it has no terminal and no window, and nothing can be installed."""
LENIENCY = 10 if IN_BROWSER else 1
"""The factor on limits of processor time: a browser is slower, and counts real time instead."""


def project() -> str:
    """Return the folder that contains `exercises`: the checkout, or a student's folder.

    That is the folder of the script that was started, else the nearest above the current one.
    Processes that the framework starts have it as the first entry of `sys.path`.
    """
    if not INSTALLED:
        return ORIGINALS
    here = os.getcwd()
    folders = [*sys.path[:1], here]
    while folders[-1] != os.path.dirname(folders[-1]):
        folders.append(os.path.dirname(folders[-1]))
    found = (one for one in folders if os.path.isdir(os.path.join(one, "exercises")))
    return os.path.abspath(next(found, here))


PROJECT = project()
"""That folder, as it was when this process began."""
if INSTALLED and COURSE not in sys.path:
    sys.path.append(COURSE)  # the data of a lecture can be imported without a copy of it, too


COPIES: "dict[str, str]" = {}
"""By the path of a temporary file with classes of a script: that script, which messages name."""
FOLDERS = "__folders__"
"""In such a temporary file: the variable that says where its script has found its own modules."""


def command(*arguments: object) -> str:
    """Return the command line that calls this program with arguments, to print it in a hint."""
    course = os.environ.get(COURSE_VARIABLE)
    if course and any(str(word).startswith("--") and word != "--help" for word in arguments):
        first = 0 if str(arguments[0]).startswith("-") else 1
        arguments = (*arguments[:first], "--course", _nearby(course), *arguments[first:])
    if IN_BROWSER:  # its line for commands takes what follows the name of the program
        return command_line(arguments)
    if INSTALLED:
        return command_line([PROGRAM, *arguments])
    script = SCRIPT if os.path.exists(SCRIPT) else os.path.join(ORIGINALS, SCRIPT)
    return command_line(["python" if os.name == "nt" else "python3", script, *arguments])


def _nearby(folder: str) -> str:
    """Return the path of a folder from the current one, if it lies inside."""
    return folder.removeprefix(os.path.join(os.getcwd(), ""))


_PLAIN = r"[\w./\\:=+-]+"
"""What neither cmd nor PowerShell changes; a comma, for one, makes a list in PowerShell."""


def command_line(words: "Iterable[object]", windows: bool = os.name == "nt") -> str:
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


def one_after_another(*commands: str, windows: bool = os.name == "nt") -> str:
    """Join commands into one text that says to run them in this order."""
    return ", then ".join(commands) if windows else " && ".join(commands)
