"""Stepping: a step against a message of a plain run, a step back, the window, memory of an event.

    python3 benchmarks stepping

The run is Ricart and Agrawala's algorithm among 5 devices. A step in the window is measured from
the request to the moment when all views are painted, on a screen that nobody sees.
"""

from __future__ import annotations

import os
import time
import tracemalloc
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from emulators.runs.run import RunConfig, in_steps, prepared
from emulators.runs.stepping.stepper import Stepper

EVENTS = 10_000
STEPS = 30


def config(events: int) -> RunConfig:
    """Return a run that goes on for more than so many events."""
    return RunConfig(
        4, "RicartAgrawala", "stepping", 5, seed=1, max_rounds=10 * events, max_messages=events
    )


def seconds(work: Callable[[], object], goes: int = 3) -> float:
    """Return the least processor time that `work` takes."""
    best = float("inf")
    for _ in range(goes):
        began = time.process_time()
        work()
        best = min(best, time.process_time() - began)
    return best


def step(timing: str, events: int = 2_000) -> float:
    """Return how many times as long a step takes as a message sent or received in a plain run."""
    moved = replace(config(events), type=timing)
    best = [float("inf"), float("inf")]
    for _ in range(5):  # in turns
        with prepared(moved, quiet=True, trace=True) as made:
            began = time.process_time()
            made.go()
            elapsed = time.process_time() - began
            assert made.trace is not None
            best[0] = min(best[0], elapsed / sum(1 for _ in made.trace.of("send", "receive")))
        stepper = in_steps(moved)[1]
        began = time.process_time()
        while stepper.position < events and stepper.step():
            pass
        best[1] = min(best[1], (time.process_time() - began) / stepper.position)
        stepper.close()
    return best[1] / best[0]


def headless(events: int) -> float:
    """Return the seconds of a plain sync run of about so many events, with its trace."""

    def run() -> None:
        plain = RunConfig(
            4, "RicartAgrawala", "sync", 5, seed=1, max_rounds=10 * events, max_messages=events // 2
        )
        with prepared(plain, quiet=True, trace=True) as made:
            made.go()

    return seconds(run)


def walked(events: int) -> Stepper:
    """Return a run that was walked to an event."""
    stepper = in_steps(config(events))[1]
    stepper.go_to(events)
    return stepper


def back(stepper: Stepper) -> float:
    """Return the seconds of a step back."""

    def there_and_back() -> None:
        stepper.back()

    return seconds(there_and_back)


def memory(events: int) -> float:
    """Return the bytes that an event takes in the memory of a run that is walked through."""
    stepper = in_steps(config(events))[1]
    stepper.go_to(events // 2)
    tracemalloc.start()
    before = tracemalloc.get_traced_memory()[0]
    stepper.go_to(events)
    grown = tracemalloc.get_traced_memory()[0] - before
    tracemalloc.stop()
    stepper.close()
    return grown / (events - events // 2)


def in_window(events: int, steps: int = STEPS) -> tuple[float, float]:
    """Return the real seconds of a step, and of a step back, in the window, all views painted."""
    os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")
    from PyQt6.QtCore import QEventLoop

    from emulators.window.app import destroy_windows, get_application
    from emulators.window.main_window import MainWindow
    from emulators.window.model.session import Session

    with TemporaryDirectory() as folder:
        os.environ["EMULATORS_SETTINGS"] = str(Path(folder) / "settings.ini")
        made = get_application()
        session = Session(config(events + steps), None, "light")
        window = MainWindow(session)
        window.show()
        loop = QEventLoop()
        positions: list[int] = []
        session.moved.connect(lambda snapshot: positions.append(snapshot.position))
        session.moved.connect(lambda snapshot: loop.quit())
        session.start()
        loop.exec()
        session.request("go_to", events)
        while positions[-1] < events:
            loop.exec()

        def painted(move: Callable[[], object]) -> float:
            began = time.perf_counter()
            move()
            loop.exec()
            made.processEvents()
            return time.perf_counter() - began

        forwards = min(painted(session.step) for _ in range(steps))
        backwards = min(painted(session.back) for _ in range(5))
        window.hide()
        session.close(5.0)
        destroy_windows()
    return forwards, backwards


def main() -> None:
    """Measure and print."""
    stepper = walked(EVENTS)
    plain, backwards = headless(EVENTS), back(stepper)
    stepper.close()
    print(f"\n### Stepping, at event {EVENTS:,}\n")
    print("| | measured | bar |\n|---|---|---|")
    print(f"| a run of so many events, headless | {plain * 1000:.0f} ms | |")
    for timing in ("sync", "async"):
        print(f"| a step, {timing} | {step(timing):.1f} times a message of a plain run | 3 times |")
    ratio = backwards / plain
    print(f"| a step back | {backwards * 1000:.0f} ms, {ratio:.2f} times the run | 1.5 times |")
    forwards, step_back = in_window(EVENTS)
    print(f"| a step in the window, painted | {forwards * 1000:.0f} ms | |")
    times = f"{step_back * 1000:.0f} ms, {step_back / plain:.2f} times the run"
    print(f"| a step back in the window, painted | {times} | 1.5 times |")
    print(f"| memory of an event | {memory(EVENTS):.0f} bytes | |")


if __name__ == "__main__":
    main()
