"""The first step of every command: gets a suitable Python and the packages, or says how to.

`ensure()` installs the packages that a plain run needs, before anything else is imported. Other
packages are installed when they are first imported. virtualenv.py does the actual installing.

This file runs on Python 3.6, so that an old Python can hand the command over to a newer one.
"""

import os
import sys

from emulators.support.bootstrap import host
from emulators.support.bootstrap.file_locations import (
    FRAMEWORK_ROOT,
    IS_INSTALLED,
    PROJECT_DIR,
    is_pytest_program,
)
from emulators.support.bootstrap.required_packages import (
    AUTO_INSTALLED_PACKAGES,
    GROUP_PURPOSES,
    MIN_PYTHON_VERSION,
    NEEDED_VERSION_VARIABLE,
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
_DOWNLOAD_PAGE = "https://www.python.org/downloads/"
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
        require_python(MIN_PYTHON_VERSION, "Exercise Runner")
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


def require_python(version: "tuple[int, int]", purpose: str) -> None:
    """Return if this Python is at least `version`, or else restart the command with one that is.

    Call it before any work is done. Raises `SetupError` if there is no such Python, or if this
    process cannot be restarted. The message begins with `purpose`, as in "Grading a class".
    """
    if sys.version_info >= version:
        return
    search_path = sys.path[:]
    library_first()  # a student's file may have the name of a module that is imported here
    try:
        from emulators.support.bootstrap import interpreters, restart
    finally:
        sys.path[:] = search_path

    needed = "%d.%d" % version
    actual = "%d.%d" % sys.version_info[:2]
    problem = f"{purpose} needs Python {needed} or newer, but this is {actual}"
    # No other Python can import an installed framework, even if the installation is editable.
    if IS_INSTALLED or os.path.basename(sys.argv[0]).startswith("exercise-runner"):
        raise SetupError(
            f"{problem}; get it from {_DOWNLOAD_PAGE} and install Exercise Runner there"
        )
    python = interpreters.find_python(version)
    if python is None:
        raise SetupError(f"{problem}; get it from {_DOWNLOAD_PAGE} and open a new terminal")
    if not _can_hand_over():
        raise SetupError(f"{problem}; start it with {python}")

    environment = {NEEDED_VERSION_VARIABLE: needed}
    if is_pytest_program():
        command = [python, "-c", _PYTEST_CODE, *sys.argv[1:], FRAMEWORK_ROOT]
        restart.restart_after_pytest(command, environment)
    restart.restart_script(python, environment)


def _can_hand_over() -> bool:
    """Return whether another Python can start this process anew, without a loss to the user."""
    # An unsupported Python has only just imported the framework. Any other may be in the middle of
    # a script, whose work would be done twice.
    if sys.version_info >= MIN_PYTHON_VERSION and not host.command_owns_process:
        return False
    if host.is_called_from("_pytest.config"):
        return is_pytest_program()  # and not an editor's runner of tests
    return host.can_restart() and not host.is_interactive()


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
_PYTEST_CODE = CHILD_PREAMBLE + (
    "from emulators.support.bootstrap.dependencies import ensure; ensure(); ensure('grading'); "
    "from emulators.support.bootstrap.restart import restart; "
    "restart([sys.executable, '-m', 'pytest', *sys.argv[1:]], {})"
)
"""The CODE that runs pytest with a Python that may not have it yet."""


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
