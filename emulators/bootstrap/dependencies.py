"""First step of every command: installs the packages that are missing, or says how to get them.

A plain run needs the packages of the group `run`. `ensure()` sees to them before anything else is
imported. Every other package is installed when it is first imported. How: virtualenv.py.
The file keeps to what Python 3.6 can read, so that an old Python gets a sentence, not a traceback.
"""

import os
import sys

from emulators.bootstrap.file_locations import PROJECT_DIR
from emulators.bootstrap.required_packages import (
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
)

_NOT_FOUND = (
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
        sys.exit(2)
    except KeyboardInterrupt:
        print_to_stderr("Interrupted; the same command installs the rest.")
        sys.exit(130)
    if InstallOnImport not in sys.meta_path:
        sys.meta_path.insert(0, InstallOnImport)


def install_group(group: str, restarted: bool = False) -> None:
    """Install the packages of a group that are missing. Raises `SetupError`."""
    needed = _missing(group)
    if needed:
        from emulators.bootstrap.virtualenv import install_packages

        install_packages(needed, GROUP_PURPOSES.get(group, ""), restarted)
        if not OPTIONAL_REQUIREMENTS.issuperset(_missing(group)):
            raise SetupError(_NOT_FOUND % sys.executable)


def _check_version(version: "tuple[int, int]") -> None:
    if version < MIN_PYTHON_VERSION:
        import shutil

        needs = "This needs Python %d.%d or newer, but this is %d.%d" % (
            *MIN_PYTHON_VERSION,
            *version,
        )
        newer = ["python3.%d" % minor for minor in range(20, MIN_PYTHON_VERSION[1] - 1, -1)]
        found = [name for name in newer if shutil.which(name)]
        advice = "type: " if found else "install a newer one, then type in a new terminal: "
        usual = "python" if os.name == "nt" else "python3"
        command = " ".join([found[0] if found else usual, *sys.argv])
        raise SetupError("%s; %s%s" % (needs, advice, command))


def _missing(group: str) -> "list[str]":
    if group != "test":
        return missing_requirements(group)
    from emulators.bootstrap.virtualenv import missing_for_tests

    return missing_for_tests()


_failed = set()  # type: set[str]


class InstallOnImport:
    """Import hook that installs an optional package when it is first imported."""

    @staticmethod
    def find_spec(name, path=None, target=None):  # type: ignore[no-untyped-def]
        """Install the package if it is missing and return its import spec, or None for others."""
        if name not in AUTO_INSTALLED_PACKAGES or name in _failed:
            return None
        if not is_installed(name):
            from emulators.bootstrap.virtualenv import install_packages

            try:
                install_packages([AUTO_INSTALLED_PACKAGES[name][0]])
            except SetupError as error:
                _failed.add(name)
                print_to_stderr(str(error))
        return find_installed_spec(name)


CHILD_PREAMBLE = (
    "import sys; sys.path[0] = sys.argv.pop(); "
    "from emulators.bootstrap.dependencies import library_first; library_first(); "
)
"""Begins the code of `python -c CODE FOLDER`, for a process of the framework."""


def child_main_code(module: str) -> str:
    """Return the code for `python -c CODE FOLDER` that calls `main` of a module.

    The garbage collector is off during the imports, and skips their objects afterwards.
    """
    loading = f"import gc; gc.disable(); {CHILD_PREAMBLE} from {module} import main; gc.freeze()"
    return f"{loading}; gc.enable(); sys.exit(main())"


def library_first() -> None:
    """Reorder `sys.path` so that files of the project do not hide Python's own modules.

    It takes the place of the first entry of `sys.path`, the folder of the script that was started,
    and comes right before the packages.
    """
    paths = sys.path[1:]
    packages = [path for path in paths if path.endswith(("site-packages", "dist-packages"))]
    paths.insert(paths.index(packages[0]) if packages else len(paths), PROJECT_DIR)
    sys.path[:] = paths
