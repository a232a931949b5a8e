"""The checks for the bonus tasks of lecture 14: readers and writers, and a monitor with failures.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

import re
from collections import Counter

from emulators.api.lectures import about, textbook
from tests.lectures.lecture14.scenarios import choose_muted_device
from tests.lectures.lecture14.trace_queries import (
    count_entries,
    find_crashed_devices,
    locate_stuck_token,
)

READER_WRITER_ENTRIES = 4
"""How often each device reads or writes in the runs of task 5."""
SAFE_MONITOR_ENTRIES = 6
"""How often each device increments the counter in the runs of task 6."""
PRINTED_COUNTER = re.compile(r"counter\D{0,3}(\d+)")
"""Matches "counter 9", and also variants such as "counter = 9"."""


# -- task 5: readers and writers


def all_read_and_write(run):
    """Devices with an odd index read, and the others write, ENTRIES times each."""
    log_counts = Counter((event.device, str(event.subject)) for event in run.trace.of("log"))
    for device in range(run.config.devices):
        is_reader = device % 2 == 1
        expected_lines = ("reads", "has read") if is_reader else ("writes", "has written")
        for line in expected_lines:
            count = log_counts[device, line]
            if count != READER_WRITER_ENTRIES:
                return run.wrong(
                    f"device {device} logs “{line}” {count} times, "
                    f"not {READER_WRITER_ENTRIES} times",
                    about=[about.device(device), about.value(device, "state")],
                )
    return None


def nobody_works_unheard(run):
    """A device reads or writes only after the monitor has let it."""
    muted_device = choose_muted_device(run.config.devices, run.config.seed)
    for event in run.trace.of("log"):
        if event.device == muted_device and str(event.subject) in ("reads", "writes"):
            reason = f"device {muted_device} {event.subject}, although all its requests were lost"
            return run.wrong(reason, event, about=about.call(muted_device, "execute"))
    return None


def has_concurrent_readers(run):
    """Return whether the log of a run shows two devices reading at the same time."""
    readers = set()
    for event in run.trace.of("log"):
        line = str(event.subject)
        if line == "reads":
            readers.add(event.device)
        elif line == "has read":
            readers.discard(event.device)
        if len(readers) > 1:
            return True
    return False


# -- task 6: lost messages and crashes


def those_that_live_are_done(run):
    """Every device that has not failed executes all its tasks."""
    crashed_devices = find_crashed_devices(run)
    for device in crashed_devices:
        run.exempt(device, "crashed")

    survivors = [device for device in range(run.config.devices) if device not in crashed_devices]
    task_counts = count_entries(run)  # A device enters the monitor once for each task.
    for device in survivors:
        if task_counts[device] < SAFE_MONITOR_ENTRIES:
            progress = f"{task_counts[device]} of {SAFE_MONITOR_ENTRIES}"
            reason = f"device {device} has executed only {progress} tasks"
            return run.wrong(reason, about=[about.device(device), *locate_stuck_token(run)])
    return None


def the_counter_is_right(run):
    """The largest counter that a surviving device prints includes all survivors' additions."""
    crashed_devices = find_crashed_devices(run)
    outputs = [text for device, text in enumerate(run.results) if device not in crashed_devices]
    counter = find_largest_counter(outputs)
    if counter is None:
        return run.wrong(
            "no surviving device prints the counter",
            hint="make print_result print the newest state that the device knows, as in "
            "`counter 9`",
            at_end=True,
            about=about.call(None, "print_result"),
        )

    # The increments of a crashed device may or may not have been lost with it.
    survivor_tasks = SAFE_MONITOR_ENTRIES * len(outputs)
    all_tasks = count_entries(run).total()
    if survivor_tasks <= counter <= all_tasks:
        return None
    entries = [event for event in run.trace.of("enter") if event.device not in crashed_devices]
    subjects = [about.value(entries[-1].device, "state")] if entries else []
    return run.wrong(
        f"the largest printed counter is {counter}; the surviving devices have added "
        f"{survivor_tasks}, and there were {all_tasks} tasks in total",
        about=subjects,
    )


def find_largest_counter(outputs):
    """Return the largest counter in the texts that some devices have printed, or None."""
    counters = []
    for text in outputs:
        counters.extend(int(digits) for digits in PRINTED_COUNTER.findall(text))
    return max(counters, default=None)


SAFE_MONITOR_CHECKS = (textbook.MutualExclusion, those_that_live_are_done, the_counter_is_right)
