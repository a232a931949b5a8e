"""Where the framework and the course files are, and how to call the program from there.

In a checkout, the exercises are beside `emulators`. An installed framework bundles them in
`execution/course/files`, and `exercise-runner new` copies what a student works on into the
student's folder.

Only `os` and `sys` are imported at the top, because a student's files may still shadow other
modules at this point.
"""

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

PACKAGE_DIR = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
"""The folder `emulators`. No other code depends on how deep below it a file lies."""
FRAMEWORK_ROOT = os.path.dirname(PACKAGE_DIR)
"""The folder that contains `emulators`."""
VENV_DIR = os.path.join(FRAMEWORK_ROOT, ".venv")
PYTHON_IN_VENV = "Scripts/python.exe" if os.name == "nt" else "bin/python"


def framework_path(name: str) -> str:
    """Return the absolute path of a file or folder of the framework.

    `name` is written in full and with slashes, as in "emulators/Device.py", so that a search for
    the path of a folder finds it.
    """
    return os.path.join(FRAMEWORK_ROOT, *name.split("/"))


BUNDLED_COURSE_DIR = framework_path("emulators/execution/course/files")
"""The course files that come with an installed framework. A checkout has no such folder."""
IS_INSTALLED = os.path.isdir(BUNDLED_COURSE_DIR)
PROVIDED_COURSE_DIR = BUNDLED_COURSE_DIR if IS_INSTALLED else FRAMEWORK_ROOT
"""The folder with the provided `exercises`, `lectures`, `tests/lectures` and their data."""
COURSE_VARIABLE = "TEACHING_FRAMEWORK_COURSE"
"""The environment variable that names a course, as ``--course`` does."""
JOB_VARIABLE = "TEACHING_FRAMEWORK_JOB"
"""The environment variable with the folder of a job that the start window gives to a process."""
RUNNER_SCRIPT = "exercise_runner.py"
PROGRAM_NAME = "exercise-runner" if IS_INSTALLED else RUNNER_SCRIPT
"""The name of the program in usage texts and error messages."""
IN_BROWSER = sys.platform == "emscripten"
"""Whether this is the website, which has no terminal or window and cannot install packages."""
TIME_LIMIT_FACTOR = 10 if IN_BROWSER else 1
"""Scales limits on processor time. A browser is slower, and measures real time instead."""


def find_project_dir() -> str:
    """Return the folder that contains `exercises`: the checkout, or a student's folder.

    For an installed framework, try the folder of the script that was started, then the current
    folder and its ancestors. If none has `exercises`, return the current folder.
    """
    if not IS_INSTALLED:
        return PROVIDED_COURSE_DIR
    current_folder = os.getcwd()
    # In a process that the framework has started, `sys.path[0]` is the parent's project folder.
    for folder in [*sys.path[:1], *_folder_and_ancestors(current_folder)]:
        if os.path.isdir(os.path.join(folder, "exercises")):
            return os.path.abspath(folder)
    return current_folder


def _folder_and_ancestors(folder: str) -> "list[str]":
    """Return an absolute folder, its parent, and so on up to the root."""
    folders = [folder]
    while os.path.dirname(folder) != folder:
        folder = os.path.dirname(folder)
        folders.append(folder)
    return folders


PROJECT_DIR = find_project_dir()
"""The folder that contains `exercises`, as found when this process started."""

# The data of a lecture must be importable even if the student has no copy of it.
if IS_INSTALLED and BUNDLED_COURSE_DIR not in sys.path:
    sys.path.append(BUNDLED_COURSE_DIR)

SCRIPT_BY_TEMP_FILE: "dict[str, str]" = {}
"""Maps each temporary file with a script's classes to that script, which messages name instead."""
IMPORT_PATHS_GLOBAL = "__folders__"
"""The variable in such a temporary file that lists where the script has found its own modules."""


# -- the user's folder

USERS_FOLDER_VARIABLE = "TEACHING_FRAMEWORK_USERS_FOLDER"
"""The environment variable that passes `users_folder` on to a worker process."""
USERS_FOLDERS: "list[str]" = []
"""The folder in which each running command was started. A script's commands can be nested."""
if USERS_FOLDER_VARIABLE in os.environ:
    USERS_FOLDERS.append(os.environ.pop(USERS_FOLDER_VARIABLE))


def users_folder() -> str:
    """Return the folder in which the command was started, wherever a program has gone since."""
    if USERS_FOLDERS:
        return USERS_FOLDERS[-1]
    try:
        return os.getcwd()
    except OSError:  # it was removed, so no relative path leads anywhere
        return os.curdir


def strip_users_folder(path: str) -> str:
    """Make an absolute path relative if it begins with the user's folder."""
    folder = users_folder()
    if path == folder:
        return os.curdir
    return path.removeprefix(os.path.join(folder, ""))


# -- command lines for hints


def is_pytest_program() -> bool:
    """Return whether this process was started as `pytest`, or as `python -m pytest`."""
    folder, name = os.path.split(sys.argv[0])
    if os.path.splitext(name)[0] == "__main__":
        name = os.path.basename(folder)
    return name in ("pytest", "pytest.exe", "py.test", "py.test.exe", "pytest-3")


def command(*arguments: object) -> str:
    """Return the command line that calls this program with arguments, to print it in a hint."""
    words = _add_course_option(list(arguments))
    if IN_BROWSER:  # the website's command box takes only what follows the program's name
        return format_command_line(words)
    if IS_INSTALLED:
        return format_command_line([PROGRAM_NAME, *words])
    python = "python" if os.name == "nt" else "python3"
    if os.path.exists(os.path.join(users_folder(), RUNNER_SCRIPT)):
        script = RUNNER_SCRIPT
    else:
        script = os.path.join(PROVIDED_COURSE_DIR, RUNNER_SCRIPT)
    return format_command_line([python, script, *words])


def _add_course_option(arguments: "list[object]") -> "list[object]":
    """Return the arguments of a command, with ``--course`` added if a course was chosen.

    The option is inserted after the subcommand, or at the front if there is no subcommand. A
    command that has no long option other than ``--help`` is returned unchanged.
    """
    course = os.environ.get(COURSE_VARIABLE)
    has_options = any(str(word).startswith("--") and word != "--help" for word in arguments)
    if not course or not has_options:
        return arguments
    course_option = ["--course", strip_users_folder(course)]
    if str(arguments[0]).startswith("-"):
        return [*course_option, *arguments]
    subcommand, *options = arguments
    return [subcommand, *course_option, *options]


_SAFE_ON_WINDOWS = r"[\w./\\:=+-]+"
"""A word that neither cmd nor PowerShell changes. A comma, for one, makes a list in PowerShell."""


def format_command_line(words: "Iterable[object]", windows: bool = os.name == "nt") -> str:
    """Join the words of a command, quoting each where the shell requires it."""
    import shlex

    quote = _quote_for_windows if windows else shlex.quote
    return " ".join(quote(f"{word}") for word in words)


def _quote_for_windows(word: str) -> str:
    """Quote a word for the Windows command line, unless it is safe as it is."""
    import re

    if re.fullmatch(_SAFE_ON_WINDOWS, word):
        return word
    # Backslashes are special only before a quote, which includes the closing one. Double them
    # there, and then escape the quotes themselves.
    escaped = re.sub(r'(\\+)(?="|$)', r"\1\1", word)
    escaped = escaped.replace('"', r"\"")
    return f'"{escaped}"'


def chain_commands(*commands: str, windows: bool = os.name == "nt") -> str:
    """Join commands into one text that tells the user to run them in this order."""
    separator = ", then " if windows else " && "
    return separator.join(commands)
