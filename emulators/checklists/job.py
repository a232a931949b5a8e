"""A job for another process: the start window hands over a request, and reads the news of it.

Both are files in a folder, so nothing that a program prints can be mistaken for news.
"""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading
import time
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct

from emulators.bootstrap.file_locations import JOB_VARIABLE
from emulators.bootstrap.progress import current_progress
from emulators.checklists.results import CaseNews, Located, ProgressNews, Verdict
from emulators.explanation.answer import Why
from emulators.simulation.memory import load_psutil

_LOOK = 0.2
"""Seconds between two reports of progress."""


class Order(Struct):
    """What the process `owner` asks for.

    `options` are as `Request.to_json` has them. The window of a recording opens at `step`, and
    says so if its program `is_outdated`.
    """

    owner: int
    options: dict[str, Any] = {}
    step: int | None = None
    is_outdated: bool = False


class Explanation(Struct, tag_field="kind", tag="explanation"):
    """Why a `case` or a command has failed, and the `recording` of its run, judged by `checks`."""

    why: Why | None = None
    recording: str = ""
    checks: tuple[str, ...] = ()
    case: str = ""


class Concluded(Struct, tag_field="kind", tag="concluded"):
    """News of the verdict on the whole job."""

    verdict: Verdict
    details: str = ""
    """A line for each property of a run, with what it examined."""


class PassedAhead(Struct, tag_field="kind", tag="passed ahead"):
    """News that a case passes, before those that it needs are tested."""

    name: str


class Finished(Struct, tag_field="kind", tag="finished"):
    """News that a command has come to its end: no program has ended Python before that."""


News = CaseNews | ProgressNews | Explanation | Concluded | PassedAhead | Located | Finished


class Job:
    """A folder with an order, the news of its work, and its recordings."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)
        self._order, self._news = self.folder / "order.json", self.folder / "news"
        self._lock = threading.Lock()
        self._read = 0

    # -- for the window

    def write_order(
        self, options: dict[str, Any], step: int | None = None, is_outdated: bool = False
    ) -> None:
        """Write the order."""
        self._order.write_bytes(msgspec.json.encode(Order(os.getpid(), options, step, is_outdated)))

    def read_news(self) -> list[News]:
        """Return what has been told since the last call."""
        try:
            with self._news.open("rb") as file:
                file.seek(self._read)
                *lines, _ = file.read().split(b"\n")
        except OSError:
            return []
        self._read += sum(len(line) + 1 for line in lines)
        found = []
        for line in lines:
            with contextlib.suppress(msgspec.MsgspecError):  # the disk was full
                found.append(msgspec.json.decode(line, type=News))
        return found

    # -- for the process that works

    @classmethod
    def of_this_process(cls) -> Job:
        """Return the job for which this process was started. Its own processes do not get it."""
        return cls(os.environ.pop(JOB_VARIABLE))

    def begin(self, shows_progress: bool = True) -> Order:
        """Return the order. From now on, this process ends if the window is gone."""
        order = msgspec.json.decode(self._order.read_bytes(), type=Order)
        load_psutil()
        arguments = order.owner, shows_progress
        threading.Thread(target=self._report, args=arguments, name="job", daemon=True).start()
        return order

    def send(self, news: News) -> None:
        """Write some news."""
        line = msgspec.json.encode(_encodable(msgspec.to_builtins(news)))
        with self._lock, contextlib.suppress(OSError), self._news.open("ab") as file:
            file.write(line + b"\n")

    def _report(self, owner: int, shows_progress: bool) -> None:
        psutil, last = load_psutil(), None
        while psutil is None or psutil.pid_exists(owner):
            if (
                shows_progress
                and (work := current_progress())
                and (text := work.describe()) != last
            ):
                self.send(ProgressNews(last := text, work.fraction_done))
            time.sleep(_LOOK)
        if sys.platform != "win32" and os.getpgrp() == os.getpid():
            os.killpg(0, signal.SIGKILL)
        os._exit(1)


def _encodable(value: Any) -> Any:
    """Return plain values without the lone surrogates that a program may have in its texts."""
    if isinstance(value, str):
        return value.encode("utf-8", "backslashreplace").decode()
    if isinstance(value, dict):
        return {key: _encodable(part) for key, part in value.items()}
    return [*map(_encodable, value)] if isinstance(value, (list, tuple)) else value
