"""Installs packages, and creates the framework's virtual environment `.venv` if that is necessary.

Packages go into the running Python if it accepts them. Otherwise they go into `.venv`, and the
command is restarted there. A file lock keeps two commands from installing at the same time. This
module uses only the standard library, because nothing else may be installed yet.
"""

from __future__ import annotations

import contextlib
import importlib
import os
import re
import shutil
import site
import subprocess
import sys
import sysconfig
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NoReturn

from emulators.support.bootstrap import host, install_problems
from emulators.support.bootstrap.file_locations import (
    FRAMEWORK_ROOT,
    IS_INSTALLED,
    PYTHON_IN_VENV,
    RUNNER_SCRIPT,
    VENV_DIR,
    chain_commands,
    format_command_line,
)
from emulators.support.bootstrap.interpreters import query_python
from emulators.support.bootstrap.progress import Progress
from emulators.support.bootstrap.required_packages import (
    ALL_PACKAGES,
    MIN_PYTHON_VERSION,
    NEEDED_VERSION_VARIABLE,
    OPTIONAL_REQUIREMENTS,
    PACKAGE_GROUPS,
    RESTARTED_VARIABLE,
    STARTER_VARIABLE,
    UNFINISHED_INSTALL_FILE,
    SetupError,
    is_installed,
    missing_requirements,
    print_to_stderr,
    requirement_for,
)
from emulators.support.bootstrap.restart import restart, restart_script

VENV = Path(VENV_DIR)
VENV_PYTHON = VENV / PYTHON_IN_VENV
_PIP_OPTIONS = (
    "--no-input",
    "--disable-pip-version-check",
    "--progress-bar=off",
    "--retries=2",
    "--prefer-binary",  # an older wheel is better than a newer version that has to be compiled
    "--target=",  # overrides a target in pip's configuration
)
_RUN_PIP = ("-P", "-m", "pip")
"""With `-P`, no file in the current folder shadows a module."""
_PIP_REDIRECT_VARIABLES = ("PIP_TARGET", "PIP_PREFIX", "PIP_ROOT")
"""Environment variables that would make pip install somewhere outside the environment."""
_LARGE_DOWNLOAD = re.compile(
    r"Downloading (?:\S*/)?(?P<package>[^-/\s]+)\S* \((?P<size>\d\d+\.\d MB)\)"
)
"""The line with which pip announces a download of 10 MB or more."""
_MAX_QUOTED_LINES = 20
_MAX_SEPARATE_FAILURES = 3
"""After this many, the other packages are not tried. Without a network, each attempt is slow."""
_LOCK_OFFSET = 1 << 30
"""Windows blocks reading of locked bytes, so the lock lies far beyond the end of the file."""
_LOCK_POLL_SECONDS = 0.1

_Command = list[str]
"""A program and its arguments."""


def install_packages(requirements: list[str], purpose: str = "", restarted: bool = False) -> None:
    """Install packages into the running Python, or into `.venv` and restart the command there.

    `purpose` tells the user what they are for. `restarted` says that the command has already been
    restarted once. Raises `SetupError` if a package cannot be installed.
    """
    if _can_install_here():
        _install_here(requirements, purpose)
    elif IS_INSTALLED or restarted or host.is_interactive() or not host.can_restart():
        # A restart in `.venv` is not possible. Only a checkout of the framework has one, a second
        # restart would not help, and an interactive session would lose its input.
        advice = format_pip_command(*requirements, python=sys.executable)
        raise SetupError(f"{_list_names(requirements)} cannot be imported here; type: {advice}")
    else:
        if not _is_venv_usable():
            _create_venv(requirements, purpose)
        environment = {RESTARTED_VARIABLE: "restarted", STARTER_VARIABLE: sys.executable}
        restart_script(str(VENV_PYTHON), environment)


def _install_here(requirements: list[str], purpose: str) -> None:
    """Install packages into the running Python, and make them importable right away."""
    site_packages = sysconfig.get_path("platlib")
    is_upgraded = not os.path.isdir(site_packages)  # the base Python was replaced in place
    if is_upgraded and is_in_venv() and _is_venv_of_other_version():
        _create_venv(requirements, purpose)
    else:
        _install_missing(requirements, purpose)
    if site_packages not in sys.path:
        site.addsitedir(site_packages)
    importlib.invalidate_caches()


def _install_missing(requirements: list[str], purpose: str) -> None:
    module_by_requirement = {requirement_for(module): module for module in ALL_PACKAGES}
    with _install_lock():
        # Another command may have installed some of them while we waited for the lock.
        importlib.invalidate_caches()
        # A requirement without a known module, such as a tool of the tests, counts as missing.
        still_missing = [
            requirement
            for requirement in requirements
            if not is_installed(module_by_requirement.get(requirement, ""))
        ]
        if still_missing:
            _install(sys.executable, still_missing, purpose)


def _can_install_here() -> bool:
    """Return whether packages should be installed into the running Python."""
    if is_in_venv():
        return True
    if not _is_environment_writable():
        return False
    # An installed framework always uses its Python. A checkout of the source adds packages only to
    # a Python that already has those for a plain run, and otherwise uses `.venv`.
    return IS_INSTALLED or not missing_requirements("run")


def _is_environment_writable() -> bool:
    """Return whether pip is able and allowed to install into the running Python."""
    return os.access(sysconfig.get_path("purelib"), os.W_OK) and not _is_managed()


def _is_managed() -> bool:
    """Return whether only the system's package manager may install for this Python (PEP 668)."""
    marker = os.path.join(sysconfig.get_path("stdlib"), "EXTERNALLY-MANAGED")
    return sys.prefix == sys.base_prefix and os.path.exists(marker)


# -- the virtual environment


def is_in_venv() -> bool:
    """Return whether the running Python is that of `.venv`."""
    return os.path.realpath(sys.prefix) == os.path.realpath(VENV)


def restart_pytest_in_venv() -> NoReturn:
    """Replace this pytest with that of `.venv`, which is set up first. Raises `SetupError`."""
    if not _is_venv_usable():
        _create_venv([*missing_requirements("run"), requirement_for("pytest")], "grading")
    # Only the Python of `.venv` can tell what it lacks. Looking for pytest installs it.
    script = (
        "import sys; from importlib.util import find_spec; "
        "from emulators.support.bootstrap.dependencies import ensure, library_first; "
        "library_first(); ensure(); sys.exit(find_spec('pytest') is None)"
    )
    preparation = subprocess.run([VENV_PYTHON, "-c", script], cwd=FRAMEWORK_ROOT, check=False)
    if preparation.returncode != 0:
        raise SetupError(f"{relative_to_cwd(VENV)} could not be set up for pytest")
    restart([str(VENV_PYTHON), "-m", "pytest", *sys.argv[1:]], {})


def _is_venv_usable() -> bool:
    """Return whether `.venv` has a Python that starts and is new enough.

    An environment is unusable if, for example, it came in a zip file or its base Python is gone.
    """
    handover_version = _parse_version(os.environ.get(NEEDED_VERSION_VARIABLE, ""))
    needed_version = handover_version or MIN_PYTHON_VERSION
    try:
        version = _read_venv_version()
        base_python_folder = _read_venv_config().get("home", "")
    except OSError:
        return False
    if version is not None and version < needed_version:
        return False
    if is_in_venv() and _is_venv_of_other_version():
        return False
    if not os.path.isdir(base_python_folder) or not os.access(VENV_PYTHON, os.X_OK):
        return False
    # Starting the interpreter takes time, so it is tried only if the settings are in doubt. A copy
    # may come from another system. After a handover, it may be the very Python that was too old.
    is_copy = os.name != "nt" and not VENV_PYTHON.is_symlink()
    if is_copy or handover_version:
        return query_python([str(VENV_PYTHON)], needed_version) is not None
    return True


def _read_venv_config() -> dict[str, str]:
    """Return the settings in `.venv/pyvenv.cfg`. Raises `OSError`."""
    config = {}
    for line in (VENV / "pyvenv.cfg").read_text("utf-8", "replace").splitlines():
        key, _, value = line.partition("=")
        config[key.strip()] = value.strip()
    return config


def _read_venv_version() -> tuple[int, int] | None:
    """Return the major and minor version of the Python of `.venv`, if known. Raises `OSError`."""
    config = _read_venv_config()
    version = config.get("version") or config.get("version_info", "")  # the key varies by tool
    return _parse_version(version)


def _parse_version(text: str) -> tuple[int, int] | None:
    match = re.match(r"(\d+)\.(\d+)", text)
    return (int(match[1]), int(match[2])) if match else None


def _is_venv_of_other_version() -> bool:
    """Return whether `.venv` was created for another version of Python than the running one."""
    try:
        return _read_venv_version() not in (None, sys.version_info[:2])
    except OSError:
        return False


def _create_venv(requirements: list[str], purpose: str) -> None:
    """Create `.venv` and install packages in it. If that fails, a new `.venv` is removed again.

    An existing `.venv` is switched to the running Python. It keeps its contents only if it was
    created for the same version.
    """
    problem = install_problems.explain_unusable_folder(VENV.parent)
    if problem:
        raise SetupError(f"{problem}; or {install_problems.suggest_venv_elsewhere()}")
    with _install_lock():
        if _is_venv_usable():  # another command has created it while we waited for the lock
            return
        is_new = VENV.is_symlink() or not VENV.exists()
        try:
            if VENV.is_symlink():  # the environment behind it is not ours to change
                VENV.unlink()
            with _renewing_venv() if _is_venv_of_other_version() else contextlib.nullcontext():
                _set_up_interpreter()
                _install(str(VENV_PYTHON), requirements, purpose)
        except BaseException as error:
            if is_new:
                shutil.rmtree(VENV, ignore_errors=True)
            if isinstance(error, OSError):
                advice = install_problems.suggest_venv_elsewhere()
                raise SetupError(f"Cannot write {VENV} ({error.strerror}); {advice}") from None
            raise
    if sys.prefix != sys.base_prefix and not is_in_venv():  # the user has their own environment
        pip_command = format_pip_command("NAME")
        print_to_stderr(f"{sys.prefix} stays as it is. To add a package of your own: {pip_command}")


@contextlib.contextmanager
def _renewing_venv() -> Iterator[None]:
    """Empty `.venv` for the block. If that fails, as without a network, restore the contents."""
    with tempfile.TemporaryDirectory(dir=VENV, ignore_cleanup_errors=True) as folder:
        aside = Path(folder)

        def move_contents(source: Path, target: Path) -> None:
            target.mkdir(exist_ok=True)
            for entry in set(source.iterdir()) - {aside}:
                # The old Python may be waiting for us. Windows then only lets single files move.
                shutil.move(entry, target, copy_function=os.rename)

        move_contents(VENV, aside / "old")
        try:
            yield
        except BaseException:
            move_contents(VENV, aside / "new")
            move_contents(aside / "old", VENV)
            raise
    major, minor = sys.version_info[:2]
    print_to_stderr(
        f"{relative_to_cwd(VENV)} was renewed for Python {major}.{minor}. If you had used `setup` "
        "or `setup grading`, or installed packages of your own, repeat that."
    )


def _set_up_interpreter() -> None:
    """Make `.venv` an environment of the running Python, replacing any previous interpreter."""
    import venv

    for old_interpreter in VENV_PYTHON.parent.glob("python*"):
        old_interpreter.unlink()
    venv.create(VENV, symlinks=os.name != "nt")


# -- running pip


def _install(python: str, requirements: list[str], purpose: str = "") -> None:
    """Install packages for the interpreter `python`. Raises `SetupError` on failure."""
    prefix = Path(sys.prefix) if python == sys.executable else VENV
    print_to_stderr(_describe_installation(requirements, purpose, relative_to_cwd(prefix)))

    installer = _find_installer(python)

    # If the marker is still there, an interrupted installation may have left partial packages.
    marker = prefix / UNFINISHED_INSTALL_FILE
    if marker.exists():
        installer.append("--force-reinstall")
    marker.write_text("\n".join(requirements), encoding="utf-8")

    # Our hints name the environment's own pip. It is quickest to install it along with the rest.
    lacks_pip = installer[0] != python
    if lacks_pip and not _run_installer([*installer, "--no-compile", *requirements, "pip"]):
        marker.unlink()
        return
    failed_requirements, error_output = _install_most(installer, requirements)
    marker.unlink()
    if failed_requirements:
        raise SetupError(_describe_failure(failed_requirements, error_output, python))
    if lacks_pip:  # a folder of wheels need not have it
        _ensure_pip(python)


def _install_most(installer: _Command, requirements: list[str]) -> tuple[list[str], str]:
    """Install as many requirements as possible. Return the others, and the output of a failure.

    If an optional requirement fails, the failure is printed and left out of the result.
    """
    error_output = _run_installer([*installer, *requirements])
    if not error_output:
        return [], ""
    needed_together = {requirement_for(module) for module in PACKAGE_GROUPS["run"]}
    if len(requirements) == 1 or needed_together.issuperset(requirements):
        return requirements, error_output

    # One package that cannot be installed must not keep out the others.
    errors: dict[str, str] = {}
    for position, requirement in enumerate(requirements):
        if len(errors) == _MAX_SEPARATE_FAILURES:
            return [*errors, *requirements[position:]], error_output
        output = _run_installer([*installer, requirement])
        if output and requirement in OPTIONAL_REQUIREMENTS:
            print_to_stderr(_quote_failure([requirement], output))
        elif output:
            errors[requirement] = output
    return list(errors), "".join(errors.values())


def _find_installer(python: str) -> _Command:
    """Return a command that installs the packages after it for `python`. Raises `SetupError`."""
    own_pip = [python, *_RUN_PIP]
    # A new `.venv` has no pip yet. Since version 22.3, that of another Python can install for it.
    outer_python = sys.executable if python != sys.executable else install_problems.BASE_PYTHON
    outer_pip = [outer_python, *_RUN_PIP, "--python", python]
    for pip in (own_pip, outer_pip):
        if _is_working(pip):
            return [*pip, "install", *_PIP_OPTIONS]
    if _ensure_pip(python):
        return [*own_pip, "install", *_PIP_OPTIONS]
    if uv := shutil.which("uv"):
        return [uv, "pip", "install", "--python", python]
    raise SetupError(
        f"This Python has no pip; {_advise_on_getting_pip()}, then type the same command again"
    )


def _is_working(pip: _Command) -> bool:
    return os.path.exists(pip[0]) and not _run_installer([*pip, "--version"])


def _ensure_pip(python: str) -> bool:
    """Install the pip that comes with Python, and return whether that has worked."""
    # `ensurepip` starts another Python, which would import the files in the current folder.
    return not _run_installer([python, "-m", "ensurepip"], cwd=os.path.dirname(python))


def _run_installer(command: _Command, cwd: str | None = None) -> str | None:
    """Run a command, and announce its large downloads. Return its output only if it fails.

    By default it runs in the user's folder, to which the paths in pip's settings are relative.
    """
    environment = {
        name: value for name, value in os.environ.items() if name not in _PIP_REDIRECT_VARIABLES
    }
    # Editors put the user's folder on this path, and an empty entry stands for it too.
    import_folders = environment.get("PYTHONPATH", "").split(os.pathsep)
    environment["PYTHONPATH"] = os.pathsep.join(
        folder for folder in import_folders if Path(folder).resolve() != Path.cwd().resolve()
    )
    try:
        process = subprocess.Popen(
            command,
            cwd=cwd,
            env={**environment, "PIP_USER": "0", "PYTHONUNBUFFERED": "1"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
        )
    except OSError as error:
        problem = f"The installation needs {command[0]}, which does not start ({error.strerror})"
        advice = install_problems.suggest_venv_elsewhere()
        raise SetupError(f"{problem}; try again, or {advice}") from None
    lines = []
    with Progress("Installing"), process:
        assert process.stdout is not None
        for line in process.stdout:
            lines.append(line)
            if download := _LARGE_DOWNLOAD.search(line):
                print_to_stderr(f"  downloading {download['package']} ({download['size']})")
    if process.returncode == 0:
        return None
    return "".join(lines) or f"(nothing, and ended with status {process.returncode})\n"


def pip_install_into(folder: Path, package: str, *options: str) -> None:
    """Install a package into a folder, without its dependencies. Raises `SetupError`."""
    installer = _find_installer(sys.executable)
    arguments = ["--target", str(folder), "--no-deps", *options, package]
    if error_output := _run_installer([*installer, *arguments]):
        raise SetupError(_quote_failure([package], error_output))


@contextlib.contextmanager
def _install_lock() -> Iterator[None]:
    """Wait until no other process is installing packages, and keep others out in this context.

    The lock is on this source file. The operating system releases it if its holder dies.
    """
    with open(__file__, "rb") as file:
        file.seek(_LOCK_OFFSET)  # far past the end, because Windows blocks reading of locked bytes
        if not try_lock(file.fileno()):
            print_to_stderr("Another command is installing packages; waiting for it.")
            with Progress("Waiting"):
                while not try_lock(file.fileno()):
                    time.sleep(_LOCK_POLL_SECONDS)
        yield


def try_lock(descriptor: int) -> bool:
    """Try to lock an open file without waiting. Return False if another process holds the lock."""
    try:
        if sys.platform == "win32":
            import msvcrt

            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        else:
            import fcntl

            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError, PermissionError:
        return False
    except OSError:
        pass  # the file system has no locks, so go ahead without one
    return True


# -- the requirements of the framework's tests


def missing_for_tests() -> list[str]:
    """Return the requirements of the tests that are missing or installed in another version."""
    missing_packages = [
        requirement
        for requirement in missing_requirements("all")
        if requirement not in OPTIONAL_REQUIREMENTS
    ]
    requirements_file = Path(FRAMEWORK_ROOT, "tests", "requirements.txt")
    lines = requirements_file.read_text(encoding="utf-8").splitlines()
    tools = [line for line in lines if line and not line.startswith("#")]
    missing_tools = [tool for tool in tools if not _is_satisfied(tool)]
    return missing_packages + missing_tools


def _is_satisfied(requirement: str) -> bool:
    """Return whether a package is installed in a version that meets the requirement."""
    from importlib.metadata import version

    try:
        from packaging.requirements import Requirement

        parsed = Requirement(requirement)
        return parsed.specifier.contains(version(parsed.name))
    except ImportError:  # either `packaging` or the package itself is not installed
        return False


# -- messages


def _package_name(requirement: str) -> str:
    """Return a requirement without its version and markers: ``pyzmq`` for ``pyzmq>=27.3``."""
    return re.split(r"[<>=;!~ ]", requirement)[0]


def _list_names(requirements: list[str]) -> str:
    """Return the package names of one or more requirements, as in ``a`` or ``a, b and c``."""
    *others, last = [_package_name(requirement) for requirement in requirements]
    if not others:
        return last
    return f"{', '.join(others)} and {last}"


def _describe_installation(requirements: list[str], purpose: str, destination: str) -> str:
    """Return the line that announces an installation: which packages, how large, and what for.

    If `purpose` is empty, the purpose of the first package in `ALL_PACKAGES` that is being
    installed is used.
    """
    total_size = 0
    for requirement, size, package_purpose in ALL_PACKAGES.values():
        if requirement in requirements:
            total_size += size
            purpose = purpose or package_purpose
    names = _list_names(requirements)
    download = f"{max(1, total_size)} MB to download"
    return f"Installing {names} ({download}) for {purpose} into {destination}, once."


def _quote_failure(requirements: list[str], output: str) -> str:
    """Return the names of packages that could not be installed, and the installer's last lines."""
    lines = [f"  {line}" for line in output.splitlines() if line.strip()]
    heading = f"{_list_names(requirements)} could not be installed. The installer said:"
    return "\n".join([heading, *lines[-_MAX_QUOTED_LINES:]])


def _describe_failure(requirements: list[str], output: str, python: str) -> str:
    """Return the quoted failure, and a command that shows more of it if this Python has pip."""
    failure = _quote_failure(requirements, output)
    if not _is_working([sys.executable, *_RUN_PIP]):
        return failure
    # A new `.venv` is about to be removed, and the Python that has created it must stay as it is.
    action = "install" if python == sys.executable else "download"
    command = [*_pip_command(sys.executable), action, "-vv", *requirements]
    return f"{failure}\nFor details, type: {format_command_line(command)}"


def _advise_on_getting_pip() -> str:
    """Return how to get pip, with the exact command on a system that uses apt."""
    if not shutil.which("apt-get"):
        return "install pip"
    major, minor = sys.version_info[:2]
    sudo = "" if os.geteuid() == 0 else "sudo "
    return f"type: {sudo}apt-get install python{major}.{minor}-venv"


def format_pip_command(*packages: str, python: str = "") -> str:
    """Return the command line with which the user can install packages for `python`.

    By default, that is the Python in which the framework runs its commands.
    """
    if not python:
        uses_this_python = _can_install_here() or IS_INSTALLED
        python = sys.executable if uses_this_python else str(VENV_PYTHON)
    is_for_venv = is_in_venv() if python == sys.executable else python == str(VENV_PYTHON)
    if is_for_venv and _is_venv_without_pip():
        # A Python without `ensurepip` leaves it so, if the package index has no pip either.
        target = ["--python", relative_to_cwd(Path(python))]
        if shutil.which("uv"):
            words = ["uv", "pip", "install", *target]
        else:
            words = [*_pip_command(install_problems.BASE_PYTHON), *target, "install"]
    else:
        words = [*_pip_command(python), "install"]
    if python == sys.executable and _is_managed():
        words.append("--break-system-packages")  # or pip refuses to change the system's Python
    # A lower bound makes no difference to a fresh installation, but an upper bound does.
    words.extend(package if "<" in package else _package_name(package) for package in packages)
    return format_command_line(words)


def _pip_command(python: str) -> _Command:
    return install_problems.module_command(relative_to_cwd(Path(python)), "pip")


def _is_venv_without_pip() -> bool:
    pip_folders = [*VENV.glob("lib/*/site-packages/pip"), *VENV.glob("Lib/site-packages/pip")]
    return VENV_PYTHON.exists() and not pip_folders


def advice_for_pytest(requirements: list[str]) -> str:
    """Return a line that says which requirements pytest's Python lacks, and what to type."""
    python = relative_to_cwd(Path(sys.executable))
    if IS_INSTALLED or _is_environment_writable():
        advice = format_pip_command("--upgrade", *requirements, python=sys.executable)
    else:
        runner = relative_to_cwd(Path(FRAMEWORK_ROOT, RUNNER_SCRIPT))
        advice = chain_commands(
            format_command_line([python, runner, "setup", "grading"]),
            format_command_line([relative_to_cwd(VENV_PYTHON), "-m", "pytest", *sys.argv[1:]]),
        )
    return f"grading needs {' and '.join(requirements)}, which {python} lacks; type: {advice}"


def relative_to_cwd(path: Path) -> str:
    """Return a path as text for the user, relative if it is below the current folder."""
    try:
        return str(path.relative_to(Path.cwd()))
    except ValueError:
        return str(path)
