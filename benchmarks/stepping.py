"""What stepping costs: a step forward, a step back, both in the window, and memory per event.

    python3 benchmarks stepping

The run is Ricart and Agrawala's algorithm among five devices. A step forward is compared with an
event of an ordinary run. A step back replays the run, so it is compared with the whole run so far.
In the window, the wall-clock time counts, from the request until all views are painted.
"""

from __future__ import annotations

import time
import tracemalloc
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial

from benchmarks.support.command_line import make_parser
from benchmarks.support.measuring import Stopwatch, take_turns, time_call
from benchmarks.support.offscreen import offscreen_application, open_main_window, perform_request
from benchmarks.support.tables import print_result, print_table
from emulators.execution.runs.run import RunConfig, in_steps, prepared
from emulators.execution.runs.stepping.stepper import Stepper

POSITION = 10_000
"""The step at which a step back, the window and the memory are measured."""
TIMED_STEPS = 2_000
STEPS_IN_WINDOW = 30
TURNS = 5


def make_config(network_type: str, messages: int) -> RunConfig:
    """Return the configuration of a run that continues until it has sent this many messages."""
    return RunConfig(
        lecture=4,
        algorithm="RicartAgrawala",
        type=network_type,
        devices=5,
        seed=1,
        max_rounds=10 * messages,  # high enough not to end the run first
        max_messages=messages,
    )


@contextmanager
def open_stepper(config: RunConfig) -> Iterator[Stepper]:
    """Yield a stepper at the start of a run, and close it afterward."""
    _, stepper = in_steps(config)
    with closing(stepper):
        yield stepper


def time_ordinary_event(config: RunConfig) -> float:
    """Return the CPU seconds per send or receive event in a run without stepping."""
    with prepared(config, quiet=True, trace=True) as run:
        seconds = time_call(run.go)
        assert run.trace is not None
        events = list(run.trace.of("send", "receive"))
    return seconds / len(events)


def time_step_forward(config: RunConfig) -> float:
    """Return the mean CPU seconds of the first `TIMED_STEPS` steps of a run."""
    with open_stepper(config) as stepper:
        with Stopwatch() as stopwatch:
            while stepper.position < TIMED_STEPS and stepper.step():
                pass
        return stopwatch.seconds / stepper.position


def compare_step_with_event(network_type: str) -> float:
    """Return the time of a step forward, as a multiple of that of an event in an ordinary run."""
    config = make_config(network_type, TIMED_STEPS)
    candidates = {
        "event": partial(time_ordinary_event, config),
        "step": partial(time_step_forward, config),
    }
    seconds = take_turns(candidates, TURNS, best=min)
    return seconds["step"] / seconds["event"]


def time_ordinary_run(events: int) -> float:
    """Return the CPU seconds of a run of about this many events, including loading the program."""
    config = make_config("sync", messages=events // 2)
    with Stopwatch() as stopwatch, prepared(config, quiet=True, trace=True) as run:
        run.go()
    return stopwatch.seconds


def time_step_back(position: int) -> float:
    """Return the CPU seconds of a step back from about this position."""
    with open_stepper(make_config("stepping", position)) as stepper:
        stepper.go_to(position)
        return min(time_call(stepper.back) for _ in range(TURNS))


def measure_bytes_per_step(position: int) -> float:
    """Return the memory that each step adds, over the second half of the way to a position."""
    halfway = position // 2
    with open_stepper(make_config("stepping", position)) as stepper:
        stepper.go_to(halfway)
        tracemalloc.start()
        stepper.go_to(position)
        allocated_bytes, _ = tracemalloc.get_traced_memory()
        tracemalloc.stop()
    return allocated_bytes / (position - halfway)


def time_steps_in_window(position: int) -> tuple[float, float]:
    """Return the wall-clock seconds of a step forward and of a step back in the window."""
    config = make_config("stepping", position + STEPS_IN_WINDOW)
    with offscreen_application(), open_main_window(config) as window:
        perform_request(window.session, "go_to", position)
        step = partial(perform_request, window.session, "step")
        back = partial(perform_request, window.session, "back")
        forward_seconds = min(time_call(step, time.perf_counter) for _ in range(STEPS_IN_WINDOW))
        backward_seconds = min(time_call(back, time.perf_counter) for _ in range(TURNS))
    return forward_seconds, backward_seconds


def main() -> None:
    """Print the costs of stepping."""
    sync_ratio = compare_step_with_event("sync")
    async_ratio = compare_step_with_event("async")
    run_seconds = min(time_ordinary_run(POSITION) for _ in range(TURNS))
    back_seconds = time_step_back(POSITION)
    window_step_seconds, window_back_seconds = time_steps_in_window(POSITION)

    def compare_with_run(seconds: float) -> str:
        return f"{seconds * 1e3:.0f} ms, {seconds / run_seconds:.2f} times the run"

    rows = [
        ["a step, sync", f"{sync_ratio:.1f} times an event of an ordinary run"],
        ["a step, async", f"{async_ratio:.1f} times an event of an ordinary run"],
        ["the run so far, without stepping", f"{run_seconds * 1e3:.0f} ms"],
        ["a step back", compare_with_run(back_seconds)],
        ["a step in the window", f"{window_step_seconds * 1e3:.0f} ms"],
        ["a step back in the window", compare_with_run(window_back_seconds)],
        ["memory per step", f"{measure_bytes_per_step(POSITION):.0f} bytes"],
    ]
    print_table(f"Stepping, at step {POSITION:,}", ["", "cost"], rows)
    print_result(f"{max(sync_ratio, async_ratio):.1f}; {back_seconds / run_seconds:.1f}")


if __name__ == "__main__":
    make_parser("stepping", __doc__).parse_args()
    main()
