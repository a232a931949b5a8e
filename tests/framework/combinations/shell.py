"""Runs the commands of a case, each in a process of its own, and notes them for a reproduction.

Most of a short command's time goes into imports. So the framework is imported once, and a command
is a fork of this process. That needs Linux.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
import importlib
import os
import re
import shlex
import signal
import sys
import traceback
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import NoReturn
from unittest import mock

from emulators.commands import branch_search
from emulators.ui.cli.main import main

RUNNER = "exercise_runner.py"
CPU_SECONDS = 20
"""A command that needs more than this counts as a hang."""
CPU_SECONDS_OF_LONG_COMMANDS = 120
"""The same for grading, and for a typed `explore` that has its usual budget."""
WALL_SECONDS = 300
SEARCH_STATES = 30
SEARCH_STATES_FROM_THE_START = 1000
"""States are cheaper there, and a small program should be searched completely."""
SEARCH_SECONDS = 3
"""This ends the searches that a limit on states does not. No law demands that one gets far."""


@dataclass(frozen=True)
class Output:
    """What a command has left. The status is negative if a signal has ended it."""

    status: int
    out: str
    err: str

    @property
    def text(self) -> str:
        return self.out + self.err

    @property
    def last_line(self) -> str:
        """The verdict, or the reason for a refusal."""
        stream = self.err if self.status == 2 else self.out or self.err
        return stream.strip().rpartition("\n")[2]


@dataclass
class Shell:
    """Runs commands in the current folder."""

    never_forks: bool = False
    is_verbose: bool = False
    history: list[str] = field(default_factory=list)
    """The commands that lead to the present state of the case, ready to be pasted."""
    law_counts: Counter[str] = field(default_factory=Counter)
    """How often each law has held."""

    def run(self, line: str, typed: Sequence[str] = (), fresh: bool = False) -> Output:
        """Run Python with the arguments in `line`. With `fresh`, it starts as it does for users."""
        words = shlex.split(line)
        keys = "".join(f"{command}\\n" for command in typed)
        pipe = f"printf '{keys}' | " if typed else ""
        python = "python3" if words[0] == RUNNER else ".venv/bin/python"
        self.history.append(f"{pipe}{python} {shlex.join(words)}")

        seconds_before = sum(os.times()[:4])
        output = self.execute(words, typed, fresh or self.never_forks or words[0] != RUNNER)
        if self.is_verbose:
            seconds = sum(os.times()[:4]) - seconds_before
            print(f"$ {self.history[-1]}\n{output.text}", end="")
            print(f"[status {output.status}, {seconds:.2f} s of processor time]")
        return output

    def execute(self, words: list[str], typed: Sequence[str], fresh: bool) -> Output:
        Path("stdin.txt").write_text("".join(f"{command}\n" for command in typed), "utf-8")
        sys.stdout.flush()
        child = os.fork()
        if child == 0:
            is_long = words[0] != RUNNER or words[1] == "grade" or (fresh and "explore" in typed)
            become_command(words, fresh, CPU_SECONDS_OF_LONG_COMMANDS if is_long else CPU_SECONDS)

        old_handler = signal.signal(signal.SIGALRM, lambda *_: os.kill(child, signal.SIGKILL))
        signal.setitimer(signal.ITIMER_REAL, WALL_SECONDS)
        try:
            os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, old_handler)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child, signal.SIGKILL)  # only this command, and what it has started
        _, wait_status = os.waitpid(child, 0)
        out = Path("stdout.txt").read_text("utf-8", errors="replace")
        err = Path("stderr.txt").read_text("utf-8", errors="replace")
        return Output(os.waitstatus_to_exitcode(wait_status), out, err)


def become_command(words: list[str], fresh: bool, cpu_seconds: int) -> NoReturn:
    """Turn this forked process into ``python WORDS``."""
    import resource  # Windows lacks it, but imports this module for the tests of the laws.

    status = os.EX_SOFTWARE
    try:
        os.setsid()
        resource.setrlimit(resource.RLIMIT_CPU, (cpu_seconds, cpu_seconds))
        os.dup2(os.open("stdin.txt", os.O_RDONLY), 0)
        os.dup2(os.open("stdout.txt", os.O_WRONLY | os.O_CREAT | os.O_TRUNC), 1)
        os.dup2(os.open("stderr.txt", os.O_WRONLY | os.O_CREAT | os.O_TRUNC), 2)
        if fresh:
            del os.environ["PYTHONHASHSEED"]  # The command has to see to this by itself.
            os.execv(sys.executable, [sys.executable, *words])

        # The terminal's `explore` has no options, and would search for 20 seconds.
        small_request = partial(branch_search.ExploreRequest, states=SEARCH_STATES)
        small_search = mock.patch.multiple(
            branch_search, ExploreRequest=small_request, SEARCH_SECONDS=SEARCH_SECONDS
        )
        sys.argv = words
        sys.stdin, sys.stdout, sys.stderr = open(0), open(1, "w"), open(2, "w")  # noqa: SIM115
        atexit._clear()
        with small_search:
            status = main()
        atexit._run_exitfuncs()
    except SystemExit as stop:
        status = stop.code or 0
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(status)


def import_framework() -> None:
    """Import what most commands need, so that no fork has to."""
    from emulators import commands
    from emulators.engine import simulation
    from emulators.execution import properties, runs
    from emulators.search import explore, stress
    from emulators.ui import cli
    from emulators.views import explanation, visualization

    packages = (cli, commands, runs, simulation, properties, explanation, explore, stress)
    for package in (*packages, visualization):
        for path in sorted(Path(*package.__name__.split(".")).rglob("[a-z]*.py")):
            if not re.search(r"slide|grade|job_host|site|class_", path.name):
                importlib.import_module(".".join(path.with_suffix("").parts))
    gc.freeze()  # A collection in a fork would copy every page that holds an object.
