"""Runs this version of the framework, or an earlier release, in child processes and measures them.

The CPU time and the memory of a child process can be measured only on Linux and macOS.
"""

from __future__ import annotations

import contextlib
import io
import os
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.paths import ROOT

RELEASE = "7d95332b"
"""The commit of the release with which this version is compared, as in the figures of README.md."""
RUNNER = "exercise_runner.py"

_MEMORY_PROBE = """
import resource, subprocess, sys
status = subprocess.call(sys.argv[1:])
peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
print("\\n", peak if sys.platform == "darwin" else peak * 1024, end="")
sys.exit(status)
"""
"""A script that runs a command, and then prints its peak memory in bytes on a line of its own."""


class ProcessResult(NamedTuple):
    """The exit status and the output of a process, and its CPU time, including its children's."""

    status: int
    stdout: str
    stderr: str
    seconds: float

    def check(self) -> ProcessResult:
        """Return this result, or raise `ChildProcessError` if the process failed."""
        if self.status != 0:
            raise ChildProcessError(f"exit status {self.status}:\n{self.stdout}{self.stderr}")
        return self


class TimedProcess:
    """A child process that starts at once. Call `wait` to get its result."""

    def __init__(
        self, command: Sequence[object], folder: Path, environment: Mapping[str, str] | None = None
    ) -> None:
        # A pipe could fill up and stall this process while the caller waits for another one.
        self._stdout = tempfile.TemporaryFile("w+", encoding="utf-8")  # noqa: SIM115
        self._stderr = tempfile.TemporaryFile("w+", encoding="utf-8")  # noqa: SIM115
        self._process = subprocess.Popen(
            [str(word) for word in command],
            cwd=folder,
            env=environment,
            stdout=self._stdout,
            stderr=self._stderr,
        )

    def pin_to_last_core(self) -> None:
        """Restrict the process to the last available core. This works only on Linux."""
        if sys.platform == "linux":
            last_core = max(os.sched_getaffinity(0))
            os.sched_setaffinity(self._process.pid, {last_core})

    def wait(self) -> ProcessResult:
        """Wait for the process to end, and return its result."""
        # Unlike `Popen.wait`, `os.wait4` also reports the resources that the process used.
        _, wait_status, usage = os.wait4(self._process.pid, 0)
        self._process.returncode = os.waitstatus_to_exitcode(wait_status)
        with self._stdout, self._stderr:
            self._stdout.seek(0)
            self._stderr.seek(0)
            return ProcessResult(
                status=self._process.returncode,
                stdout=self._stdout.read(),
                stderr=self._stderr.read(),
                seconds=usage.ru_utime + usage.ru_stime,
            )


@dataclass(frozen=True)
class Installation:
    """A version of the framework in the folder `root`. Its methods run Python in that folder."""

    name: str
    root: Path

    def write_bytecode(self) -> None:
        """Compile the framework, so that no measurement includes the time to compile it.

        This also allows all later child processes to cache the bytecode of other packages.
        """
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        folders = ["emulators", "lectures", "tests/lectures"]
        self.read_output("-m", "compileall", "-q", *folders)

    def read_output(self, *arguments: object) -> str:
        """Run Python, and return what it prints. Raises `CalledProcessError` if it fails."""
        return subprocess.check_output(
            [sys.executable, *map(str, arguments)],
            cwd=self.root,
            env=self._build_environment(),
            text=True,
        )

    def start(self, *arguments: object) -> TimedProcess:
        """Start Python with these arguments."""
        return TimedProcess([sys.executable, *arguments], self.root, self._build_environment())

    def run(self, *arguments: object) -> ProcessResult:
        """Run Python with these arguments, and return the result even if it fails."""
        return self.start(*arguments).wait()

    def measure_seconds(self, *arguments: object) -> float:
        """Run Python, and return its CPU time. Raises `ChildProcessError` if it fails."""
        return self.run(*arguments).check().seconds

    def measure_memory(self, *arguments: object) -> tuple[ProcessResult, int]:
        """Run Python, and return the result and the peak memory in bytes."""
        # A new process inherits the peak of its parent, so a minimal Python has to be the parent.
        result = self.run("-I", "-S", "-c", _MEMORY_PROBE, sys.executable, *arguments)
        stdout, _, peak_bytes = result.stdout.rpartition("\n")
        return result._replace(stdout=stdout), int(peak_bytes)

    def _build_environment(self) -> dict[str, str]:
        return {**os.environ, "PYTHONPATH": str(self.root), "PYTHONHASHSEED": "0"}


CURRENT = Installation("this version", ROOT)


def build_call_arguments(function: Callable[..., object], *arguments: str | int) -> list[str]:
    """Return the arguments that make a new Python call a module's function and print its result."""
    # The spec has the module's real name even if it is running as `__main__`.
    module_spec = sys.modules[function.__module__].__spec__
    assert module_spec is not None
    name = function.__name__
    return ["-c", f"from {module_spec.name} import {name}; print({name}(*{arguments!r}))"]


@contextlib.contextmanager
def install_release(commit: str = RELEASE) -> Iterator[Installation | None]:
    """Unpack a release from the repository's history into a temporary folder, and compile it.

    It gets the current benchmark scripts, so that both versions can run the same one. If the
    history lacks the release, this prints a note and yields None.
    """
    archive = subprocess.run(
        ["git", "archive", "--format=zip", commit], cwd=ROOT, capture_output=True, check=False
    )
    if archive.returncode != 0:
        print(f"\nThe release {commit} is missing: clone the repository with its history.")
        yield None
        return
    with tempfile.TemporaryDirectory() as folder:
        release = Installation(commit, Path(folder))
        zipfile.ZipFile(io.BytesIO(archive.stdout)).extractall(release.root)
        for script in ROOT.glob("benchmarks/*.py"):
            shutil.copy(script, release.root / "benchmarks")
        support = "benchmarks/support"
        shutil.copytree(ROOT / support, release.root / support, dirs_exist_ok=True)
        release.write_bytecode()
        yield release
