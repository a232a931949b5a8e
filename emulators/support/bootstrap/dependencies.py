"""The first step of every command: installs missing packages, or says how to get them.

`ensure()` installs the packages that a plain run needs, before anything else is imported. Other
packages are installed when they are first imported. virtualenv.py does the actual installing.

This file uses only syntax that Python 3.6 can parse, so that an old Python prints an explanation
instead of a traceback.
"""

import os
import sys

from emulators.support.bootstrap.file_locations import (
    PROJECT_DIR,
    RUNNER_SCRIPT,
    chain_commands,
    format_command_line,
    is_pytest_program,
)
from emulators.support.bootstrap.required_packages import (
    AUTO_INSTALLED_PACKAGES,
    GROUP_PURPOSES,
    MIN_PYTHON_VERSION,
    OPTIONAL_REQUIREMENTS,
    RESTARTED_VARIABLE,
    SetupError,
    find_installed_spec,
    is_installed,
    missing_requirements,
    print_to_stderr,
    requirement_for,
)

_EXIT_SETUP_FAILED = 2
_EXIT_INTERRUPTED = 130
_MAX_MINOR_VERSION = 20
"""The search for a newer Python on the path starts at ``python3.20``."""
_INSTALLED_ELSEWHERE = (
    "Installed, but not found by %s: a setting of pip, such as prefix or root, sends packages "
    "elsewhere. `pip config debug` shows it; remove it, then type the same command again"
)


def ensure(group: str = "run") -> None:
    """Install the packages that the framework needs, if they are missing.

    Call it first in a script, so that the script can be started with any Python installation. If
    necessary, it sets up `.venv` and restarts the script there. The default `group` covers a plain
    run. An empty group needs no packages, and `"test"` covers everything that the framework's own
    tests need.
    """
    restarted = bool(os.environ.pop(RESTARTED_VARIABLE, ""))
    try:
        _check_version(sys.version_info[:2])
        install_group(group, restarted)
    except SetupError as error:
        print_to_stderr(str(error))
        sys.exit(_EXIT_SETUP_FAILED)
    except KeyboardInterrupt:
        print_to_stderr("Interrupted; the same command installs the rest.")
        sys.exit(_EXIT_INTERRUPTED)
    if InstallOnImport not in sys.meta_path:
        sys.meta_path.insert(0, InstallOnImport)


def install_group(group: str, restarted: bool = False) -> None:
    """Install the missing packages of a group. Raises `SetupError`.

    `restarted` says that the command was already restarted in `.venv`, and must not restart again.
    """
    requirements = _missing_in_group(group)
    if not requirements:
        return
    from emulators.support.bootstrap.virtualenv import install_packages

    install_packages(requirements, GROUP_PURPOSES.get(group, ""), restarted)
    still_missing = set(_missing_in_group(group)) - OPTIONAL_REQUIREMENTS
    if still_missing:
        raise SetupError(_INSTALLED_ELSEWHERE % sys.executable)


def _check_version(version: "tuple[int, int]") -> None:
    """Raise `SetupError` if this Python is too old, with the command to type instead."""
    if version >= MIN_PYTHON_VERSION:
        return
    required = "%d.%d" % MIN_PYTHON_VERSION
    actual = "%d.%d" % version
    python = _find_supported_python()
    if python:  # a newer Python is already installed
        advice = "type"
    else:
        advice = "install a newer one, then type in a new terminal"
        python = "python" if os.name == "nt" else "python3"
    if sys.argv[0] in ("-m", "-c", "-", ""):  # an old Python does not tell us the module or code
        command = f"the same command, starting with {python}"
    elif is_pytest_program():  # it belongs to the old Python, so the new one cannot run it
        venv_python = os.path.join(".venv", "Scripts" if os.name == "nt" else "bin", "python")
        command = chain_commands(
            format_command_line([python, RUNNER_SCRIPT, "setup", "grading"]),
            format_command_line([venv_python, "-m", "pytest", *sys.argv[1:]]),
        )
    else:
        command = format_command_line([python, *sys.argv])
    raise SetupError(
        f"This needs Python {required} or newer, but this is {actual}; {advice}: {command}"
    )


def _find_supported_python() -> str:
    """Return the name of the newest supported Python on the path, or an empty string."""
    import shutil

    _, min_minor = MIN_PYTHON_VERSION
    for minor in reversed(range(min_minor, _MAX_MINOR_VERSION + 1)):
        name = f"python3.{minor}"
        if shutil.which(name):
            return name
    return ""


def _missing_in_group(group: str) -> "list[str]":
    """Return the missing requirements of a package group, or of the special group "test"."""
    if group != "test":
        return missing_requirements(group)
    from emulators.support.bootstrap.virtualenv import missing_for_tests

    return missing_for_tests()


_failed_modules = set()  # type: set[str]
"""The modules whose installation has failed, and is not tried again in this process."""


class InstallOnImport:
    """An import hook that installs an optional package when it is first imported."""

    @staticmethod
    def find_spec(name, path=None, target=None):  # type: ignore[no-untyped-def]
        """Install one of the framework's packages if it is missing, and return its import spec.

        Return None if the package cannot be installed. Also return None for any other module, which
        leaves that module to Python's own finders. The import system passes `path` and `target`,
        which are not needed here.
        """
        if name not in AUTO_INSTALLED_PACKAGES or name in _failed_modules:
            return None
        if not is_installed(name):
            from emulators.support.bootstrap.virtualenv import install_packages

            try:
                install_packages([requirement_for(name)])
            except SetupError as error:
                _failed_modules.add(name)
                print_to_stderr(str(error))
        return find_installed_spec(name)


CHILD_PREAMBLE = (
    "import sys; sys.path[0] = sys.argv.pop(); "
    "from emulators.support.bootstrap.dependencies import library_first; library_first(); "
)
"""The start of CODE in `python -c CODE FOLDER`, which lets a child process import the framework."""


def child_main_code(module: str) -> str:
    """Return the CODE for `python -c CODE FOLDER` that calls the `main` function of a module.

    For a faster start, the garbage collector is off during the imports, and `gc.freeze` makes it
    skip their objects afterward.
    """
    imports = f"import gc; gc.disable(); {CHILD_PREAMBLE} from {module} import main; gc.freeze()"
    return f"{imports}; gc.enable(); sys.exit(main())"


def library_first() -> None:
    """Reorder `sys.path` so that files of the project do not hide Python's own modules.

    The first entry, the folder of the script that was started, is dropped. The project folder is
    inserted after the standard library, right before the installed packages.
    """
    paths = sys.path[1:]
    position = len(paths)
    for index, path in enumerate(paths):
        if path.endswith(("site-packages", "dist-packages")):
            position = index
            break
    paths.insert(position, PROJECT_DIR)
    sys.path[:] = paths
