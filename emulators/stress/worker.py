"""Worker processes that do series of runs, and the `Crew` that they form on one machine.

A worker reads orders from its standard input, and ends with it. Each has fixed hashes of texts and
the process to itself, which a thread of Dask has not.
"""

from __future__ import annotations

import os
import pickle
import queue
import sys
import threading
import time
from collections import Counter
from dataclasses import replace
from typing import IO, Any

from emulators.base.errors import describe
from emulators.course.used_files import Use, UsedFiles
from emulators.simulation import watchdog
from emulators.stress.series import Attacker, Report, Series
from emulators.workers.file_bundle import FileBundle, Places
from emulators.workers.process import WorkerProcess, serve, write

_NEWS = 0.2
"""Seconds after which a worker says how many runs it has done."""
_LONGEST_IDLE = 60.0
"""Seconds without an order after which a worker ends: on a cluster, its search may be gone."""


class Crew:
    """The worker processes of one search on this machine. `runs` counts what they have done.

    It has as many as there are threads that call `do` at one time. `uses` are the files that they
    have used, if they were sent a bundle.
    """

    def __init__(self) -> None:
        self.runs = 0
        self.uses: frozenset[Use] = frozenset()
        self._limit = sys.maxsize
        self._lock = threading.Lock()
        self._all: list[WorkerProcess] = []
        self._idle: list[WorkerProcess] = []

    def do(self, series: Series, bundle: FileBundle) -> Report | str:
        """Return the report of a series, or else in words why there is none."""
        with self._lock:
            if series.first >= self._limit:
                return "it is not wanted any more"
            self._idle = [worker for worker in self._idle if worker.process.poll() is None]
            if is_new := not self._idle:
                self._all.append(WorkerProcess(__name__))
            worker = self._all[-1] if is_new else self._idle.pop()
        worker.tell(*[bundle] * is_new, self._limit, series)
        while isinstance(news := worker.hear(), (int, list)):
            with self._lock:
                self.runs += news if isinstance(news, int) else 0
                self.uses = self.uses.union(news) if isinstance(news, list) else self.uses
        if isinstance(news, Report):
            self._idle.append(worker)
            return news
        return str(news)

    def stop_from(self, first: int) -> None:
        """Let all series that follow so many runs, or more, report after their present run."""
        with self._lock:
            self._limit = min(self._limit, first)
        for worker in self._all:
            worker.tell(self._limit)

    def close(self) -> None:
        """End all processes."""
        with self._lock:
            self._limit = 0
        for worker in self._all:
            worker.close()


class _Work:
    """What a worker process does. It reports runs, files, and a `Report` or a problem."""

    def __init__(self, orders: IO[bytes], reports: IO[bytes]) -> None:
        self._orders, self._reports = orders, reports
        self._waiting: queue.SimpleQueue[Any] = queue.SimpleQueue()
        self._limit, self._first = sys.maxsize, 0
        self._runs, self._told = 0, time.monotonic()
        self._places = Places()
        self._used: UsedFiles | None = None

    def listen(self) -> None:
        """Read orders for as long as they come, and then end the process."""
        try:
            while True:
                if type(order := pickle.load(self._orders)) is int:
                    self._limit = min(self._limit, order)
                else:
                    self._waiting.put(order)
        finally:
            os._exit(0)

    def work(self) -> None:
        """Do one series after the other."""
        watchdog.on_unresponsive = lambda place: self._answer(f"{place} does not end")
        attacker = None
        try:
            with self._waiting.get().unpacked() as here:
                self._places, self._used = here, UsedFiles() if here.bundle.files else None
                while True:
                    series = self._waiting.get(timeout=_LONGEST_IDLE)
                    own, self._first = _with_copies(series, here), series.first
                    attacker = attacker or Attacker(own.models)
                    report = _as_asked(attacker.do(own, self._go_on), own, series, here)
                    self._answer(report)
        except Exception as error:
            self._answer(describe(error))

    def _answer(self, report: Report | str) -> None:
        uses = self._places.uses_at_home(self._used.uses()) if self._used else []
        write(self._reports, self._runs, uses, report)
        self._runs = 0

    def _go_on(self) -> bool:
        self._runs += 1
        if time.monotonic() > self._told + _NEWS:
            write(self._reports, self._runs)
            self._runs, self._told = 0, time.monotonic()
        return self._first < self._limit


def _with_copies(series: Series, here: Places) -> Series:
    """Return a series that uses the copies of the files; the data of its lecture is made."""
    here.prepare(series.models[0].config)
    models = [replace(model, config=here.config(model.config)) for model in series.models]
    return series._replace(models=models) if here.bundle.files else series


def _as_asked(report: Report, done: Series, asked: Series, here: Places) -> Report:
    """Return the report of a series that was `done` as that of the one that was `asked` for."""
    _, tally, found = report
    judged = Counter({here.name_at_home(name): runs for name, runs in tally.judged.items()})
    unjudged = {here.name_at_home(name): why for name, why in tally.unjudged.items()}
    if found is not None:
        model = asked.models[done.models.index(found.model)]
        exercises, checks = model.config.exercises, model.config.checks
        found = found._replace(
            model=model,
            config=replace(found.config, exercises=exercises, checks=checks),
            kind=tuple(map(here.name_at_home, found.kind)),
        )
    return report._replace(tally=replace(tally, judged=judged, unjudged=unjudged), found=found)


def main() -> None:
    """Be a worker, until the crew ends this process."""
    serve(_Work)
