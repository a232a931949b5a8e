"""Virtual environment of the framework: creates `.venv` when it is needed, and installs packages.

Only the standard library is used here, as nothing else may be installed yet.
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
import time
from collections.abc import Iterator
from pathlib import Path

from emulators.bootstrap import install_problems
from emulators.bootstrap.file_locations import (
    IS_INSTALLED,
    RUNNER_SCRIPT,
    chain_commands,
    format_command_line,
)
from emulators.bootstrap.progress import Progress
from emulators.bootstrap.required_packages import (
    ALL_PACKAGES,
    FRAMEWORK_ROOT,
    MIN_PYTHON_VERSION,
    OPTIONAL_REQUIREMENTS,
    RESTARTED_VARIABLE,
    UNFINISHED_INSTALL_FILE,
    SetupError,
    is_installed,
    missing_requirements,
    print_to_stderr,
)
from emulators.bootstrap.restart import restart

VENV = Path(FRAMEWORK_ROOT, ".venv")
VENV_PYTHON = VENV / install_problems.PYTHON_IN_VENV
_OPTIONS = ("--no-input", "--disable-pip-version-check", "--progress-bar=off", "--retries=2")
_NO_INSTALLER = re.compile(r"No module named (pip|ensurepip)|no such option: --python")
_REDIRECTIONS = ("PIP_TARGET", "PIP_PREFIX", "PIP_ROOT")
"""Settings with which pip would install into another place than the environment."""
_LARGE = re.compile(r"Downloading (?:\S*/)?([^-/\s]+)\S* \((\d\d+\.\d MB)\)")


def install_packages(requirements: list[str], purpose: str = "", restarted: bool = False) -> None:
    """Install packages into the running Python, or into `.venv` and restart the command there.

    Raises `SetupError` where one of them cannot be had.
    """
    if _takes_packages():
        with _alone():
            importlib.invalidate_caches()
            modules = {package: name for name, (package, *_) in ALL_PACKAGES.items()}
            left = [one for one in requirements if not is_installed(modules.get(one, ""))]
            if left:  # and no other command has installed them meanwhile
                _install(sys.executable, left, purpose)
        if sysconfig.get_path("platlib") not in sys.path:  # new, since Python was upgraded
            site.addsitedir(sysconfig.get_path("platlib"))
        importlib.invalidate_caches()
    elif IS_INSTALLED or restarted or _is_interactive():
        advice = format_pip_command(*requirements, python=sys.executable)
        raise SetupError(f"{_names(requirements)} cannot be imported here; type: {advice}")
    else:
        if not _is_usable():
            _make(requirements, purpose)
        restart([str(VENV_PYTHON), *sys.orig_argv[1:]], {RESTARTED_VARIABLE: "restarted"})


def _takes_packages() -> bool:
    """Return whether packages can be installed for the Python that is running."""
    if os.path.realpath(sys.prefix) == os.path.realpath(VENV):
        return True
    writable = os.access(sysconfig.get_path("purelib"), os.W_OK)
    return writable and not _is_managed() and (IS_INSTALLED or not missing_requirements("run"))


def _is_managed() -> bool:
    """Return whether only the system's package manager may install for this Python (PEP 668)."""
    marker = os.path.join(sysconfig.get_path("stdlib"), "EXTERNALLY-MANAGED")
    return sys.prefix == sys.base_prefix and os.path.exists(marker)


def _is_interactive() -> bool:
    """Return whether this is a prompt, notebook or pipe, where a restart would lose the input."""
    return hasattr(sys, "ps1") or "ipykernel" in sys.modules or sys.argv[0] in ("", "-")


def _is_usable() -> bool:
    """Return whether `.venv` has a Python that starts, and is new enough.

    One that has come in a zip file, or whose Python is gone, has not.
    """
    try:
        lines = (VENV / "pyvenv.cfg").read_text("utf-8", "replace").splitlines()
        settings = {
            line.partition("=")[0].strip(): line.partition("=")[2].strip() for line in lines
        }
        version = settings.get("version") or settings.get("version_info", "")
        is_old = (0,) < tuple(map(int, re.findall(r"\d+", version)[:2])) < MIN_PYTHON_VERSION
        if (
            is_old
            or not os.path.isdir(settings.get("home", ""))
            or not os.access(VENV_PYTHON, os.X_OK)
        ):
            return False
        if VENV_PYTHON.is_symlink() or os.name == "nt":
            return True
        return (
            subprocess.run([VENV_PYTHON, "-c", ""], capture_output=True, check=False).returncode
            == 0
        )
    except OSError:
        return False


def _make(requirements: list[str], purpose: str) -> None:
    """Create `.venv` with these packages in it, or remove it if that fails.

    One that is there gets this Python, and keeps its packages.
    """
    if unfit := install_problems.explain_unusable_folder(VENV.parent):
        raise SetupError(f"{unfit}; or {install_problems.suggest_venv_elsewhere()}")
    with _alone():
        if _is_usable():  # another command has made it meanwhile
            return
        is_new = not VENV.exists()
        try:
            _put_python_in()
            _install(str(VENV_PYTHON), requirements, purpose)
        except BaseException as error:
            if is_new:
                shutil.rmtree(VENV, ignore_errors=True)
            if isinstance(error, OSError):
                way_out = install_problems.suggest_venv_elsewhere()
                raise SetupError(f"Cannot write {VENV} ({error.strerror}); {way_out}") from None
            raise
    if sys.prefix != sys.base_prefix:
        print_to_stderr(
            f"{sys.prefix} stays as it is. To add a package of your own: {format_pip_command('NAME')}"
        )


def _put_python_in() -> None:
    import venv

    for program in VENV_PYTHON.parent.glob("python*"):
        program.unlink()
    if sys.version_info < (3, 11) and os.name != "nt" and sys.prefix != sys.base_prefix:
        # Or `.venv` would end with the environment that is active now.
        vars(sys)["_base_executable"] = os.path.realpath(sys.executable)
    venv.create(VENV, symlinks=os.name != "nt")


# -- installing


def _install(python: str, requirements: list[str], purpose: str = "") -> None:
    """Install packages for `python`; raise `SetupError` if a required one fails."""
    prefix = Path(sys.prefix) if python == sys.executable else VENV
    print_to_stderr(_announcement(requirements, purpose, relative_to_cwd(prefix)))
    unfinished = prefix / UNFINISHED_INSTALL_FILE
    again = ["--force-reinstall"] if unfinished.exists() else []
    unfinished.write_text("\n".join(requirements), encoding="utf-8")
    problem = _pip(python, [*again, *requirements])
    if problem and len(requirements) > 1 and not install_problems.is_index_unreachable(problem):
        problems = {one: _pip(python, [*again, one]) for one in requirements}
        for one in OPTIONAL_REQUIREMENTS.intersection(requirements):
            if problems[one]:
                print_to_stderr(_reason([one], problems.pop(one), python))
        requirements = [one for one, problem in problems.items() if problem]
        problem = "".join(problems.values())
    unfinished.unlink()
    if problem:
        raise SetupError(_reason(requirements, problem, python))


def _pip(python: str, arguments: list[str]) -> str:
    """Run `pip install` for an environment; return the error message, or an empty text."""
    install = ["install", *_OPTIONS, "--target=", *arguments]  # whatever pip's settings say
    own = [python, "-m", "pip", *install]
    ways = [[own], [[python, "-m", "ensurepip"], own]]
    if python != sys.executable:  # made just now, without pip: quicker with the pip that is here
        pip = [sys.executable, "-m", "pip", "--python", python, *install, "--no-compile", "pip"]
        ways.insert(0, [pip])
    if uv := shutil.which("uv"):
        ways.append([[uv, "pip", "install", "--python", python, "pip", *arguments]])
    for steps in ways:
        with Progress("Installing"):
            problem = next(filter(None, map(_run, steps)), "")
        if not _NO_INSTALLER.search(problem):
            return problem
    advice = "install pip"
    if shutil.which("apt-get"):
        package = "python{}.{}-venv".format(*sys.version_info[:2])
        advice = f"type: {'' if os.geteuid() == 0 else 'sudo '}apt-get install {package}"
    raise SetupError(f"This Python has no pip; {advice}, then type the same command again")


def _run(command: list[str]) -> str:
    """Run a command, and print its large downloads; return its output if it fails."""
    environment = {name: value for name, value in os.environ.items() if name not in _REDIRECTIONS}
    with subprocess.Popen(
        command,
        cwd=os.path.dirname(command[0]),  # no file of the project's folder hides a module of pip's
        env={**environment, "PIP_USER": "0", "PYTHONUNBUFFERED": "1"},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    ) as process:
        lines = []
        for line in process.stdout or ():
            lines.append(line)
            if large := _LARGE.search(line):
                print_to_stderr(f"  downloading {large[1]} ({large[2]})")
    return "".join(lines) or "no output" if process.returncode else ""


@contextlib.contextmanager
def _alone() -> Iterator[None]:
    """Context manager: wait until no other process installs packages. The system frees the lock
    if its holder dies.
    """
    with open(__file__, "rb") as file:
        file.seek(1 << 30)  # Windows locks bytes against reading: none that this file has
        if not _locked(file.fileno()):
            print_to_stderr("Another command is installing packages; waiting for it.")
            with Progress("Waiting"):
                while not _locked(file.fileno()):
                    time.sleep(0.1)
        yield


def _locked(file: int) -> bool:
    """Try to lock a file; return whether the lock was free. A file system without locks counts
    as free.
    """
    try:
        if sys.platform == "win32":
            import msvcrt

            msvcrt.locking(file, msvcrt.LK_NBLCK, 1)
        else:
            import fcntl

            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        return False
    except OSError:
        return True
    return True


def missing_for_tests() -> list[str]:
    """Return the packages that the tests need and that are missing or have another version."""
    own = [package for name, (package, *_) in ALL_PACKAGES.items() if not is_installed(name)]
    lines = (
        Path(FRAMEWORK_ROOT, "tests", "requirements.txt").read_text(encoding="utf-8").splitlines()
    )
    tools = [line for line in lines if line and not line.startswith("#")]
    needed = [one for one in own if one not in OPTIONAL_REQUIREMENTS]
    return needed + [one for one in tools if not _is_satisfied(one)]


def _is_satisfied(requirement: str) -> bool:
    from importlib.metadata import version

    try:
        from packaging.requirements import Requirement

        wanted = Requirement(requirement)
        return wanted.specifier.contains(version(wanted.name))
    except ImportError:  # of packaging, or because the package is not installed
        return False


# -- in words


def _name(requirement: str) -> str:
    return re.split(r"[<>=;!~ ]", requirement)[0]


def _names(requirements: list[str]) -> str:
    names = list(map(_name, requirements))
    return " and ".join(filter(None, [", ".join(names[:-1]), names[-1]]))


def _announcement(requirements: list[str], purpose: str, where: str) -> str:
    """Return the line to print before packages are installed: which, how large, and for what."""
    known = [(size, use) for package, size, use in ALL_PACKAGES.values() if package in requirements]
    purpose = purpose or known[0][1]
    size = max(1, sum(size for size, _ in known))
    return f"Installing {_names(requirements)} ({size} MB) for {purpose} into {where}, once."


def _reason(requirements: list[str], output: str, python: str) -> str:
    """Return in one line why packages could not be installed, and what to do."""
    names = _names(requirements)
    if cause := install_problems.explain_pip_failure(output):
        return f"{names} could not be installed: {cause}"
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    errors = [line for line in lines if line.lower().startswith(("error", "× "))]
    command = format_pip_command(*requirements, python=python)
    return f"{names} could not be installed: {(errors or lines)[-1][:200]}; to see why: {command}"


def format_pip_command(*packages: str, python: str = "") -> str:
    """Return the command line that installs packages for this framework."""
    here = python or (sys.executable if _takes_packages() or IS_INSTALLED else str(VENV_PYTHON))
    names = list(map(_name, packages))
    if here == sys.executable and _is_managed():
        names.insert(0, "--break-system-packages")
    return format_command_line([relative_to_cwd(Path(here)), "-m", "pip", "install", *names])


def advice_for_pytest(requirements: list[str]) -> str:
    """Return the line that says what the Python that runs pytest lacks, and what to type."""
    python = relative_to_cwd(Path(sys.executable))
    if IS_INSTALLED or (os.access(sysconfig.get_path("purelib"), os.W_OK) and not _is_managed()):
        advice = format_pip_command("--upgrade", *requirements, python=sys.executable)
    else:
        advice = chain_commands(
            format_command_line(
                [python, relative_to_cwd(Path(FRAMEWORK_ROOT, RUNNER_SCRIPT)), "setup"]
            ),
            format_command_line([relative_to_cwd(VENV_PYTHON), "-m", "pytest", *sys.argv[1:]]),
        )
    return f"grading needs {' and '.join(requirements)}, which {python} lacks; type: {advice}"


def pip_install_into(folder: Path, package: str, *options: str) -> None:
    """Install a package, without what it needs, into a folder. Raises `SetupError`."""
    arguments = ["--target", str(folder), "--no-deps", *options, package]
    if problem := _pip(sys.executable, arguments):
        raise SetupError(_reason([package], problem, sys.executable))


def relative_to_cwd(path: Path) -> str:
    """Return a path as text for the user: relative if it is below the current folder."""
    with contextlib.suppress(ValueError):
        return str(path.relative_to(Path.cwd()))
    return str(path)
