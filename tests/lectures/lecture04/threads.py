"""The checks and the steps for task 6 of lecture 4: a thread does the work while `run` goes on.

Any algorithm would pass the checks for mutual exclusion, so further checks make sure that each
class is still the algorithm that it is named after.
"""

from collections import defaultdict
from dataclasses import replace

from emulators.api.lectures import about
from emulators.api.suites import WorkBeside, graded_run
from tests.lectures.lecture04.checks import has_no_coordinator
from tests.lectures.lecture04.runs import ALL_LOST, ASYNC, LONG, SHORT

DOWN_DEVICE = 2
ONE_DEVICE_DOWN = {"crash": [{"device": DOWN_DEVICE, "at": "0r", "off": True}]}


# -- checks that recognize an algorithm


def nobody_enters_unheard(run):
    """Without messages, only a device that has the right from the start can enter."""
    # All messages are lost in this run, so no second device can ever get the right to enter.
    entries = run.trace.of("enter")
    first_entry = next(entries, None)
    for entry in entries:  # The iterator continues after the first entry, if there is one.
        if entry.device != first_entry.device:
            reason = (
                f"devices {first_entry.device} and {entry.device} enter, "
                "although all messages are lost"
            )
            return run.wrong(reason, first_entry, entry, about=about.event(entry))
    return None


def needs_every_permission(run):
    """As in RicartAgrawala, a device enters only with the permission of all others."""
    # `DOWN_DEVICE` has crashed at the start of this run, so any entry lacks its permission.
    entry = next(run.trace.of("enter"), None)
    if entry is None:
        return None
    reason = (
        f"device {entry.device} enters without the permission of device {DOWN_DEVICE}, "
        "which is down"
    )
    return run.wrong(reason, entry, about=about.event(entry))


def needs_no_idle_device(run):
    """As in the given algorithm, nobody waits for a device that has no part in a request."""
    entries = list(run.trace.of("enter"))
    # `DOWN_DEVICE` has crashed at the start of this run. A token ring would get stuck there within
    # one lap, so more entries than devices show that nobody waits for it.
    if len(entries) > run.config.devices:
        return None
    reason = (
        f"the devices stop entering because device {DOWN_DEVICE} is down, "
        "although it has never asked"
    )
    return run.wrong(reason, at_end=True, about=about.device(DOWN_DEVICE))


def forms_a_ring(run):
    """As in TokenRing, a device sends only to its neighbors."""
    receivers_by_sender = defaultdict(set)
    for send in run.trace.of("send"):
        receivers = receivers_by_sender[send.device]
        if send.envelope.destination != send.device:
            receivers.add(send.envelope.destination)
        if len(receivers) > 2:
            reason = f"device {send.device} sends to devices {sorted(receivers)}"
            return run.wrong(f"{reason}, but on a ring it has only two neighbors", send)
    return None


def uses_no_quorum(run):
    """As in the given algorithm, a requester or a coordinator sends to all other devices."""
    # In a quorum algorithm such as Maekawa's, each device sends only to some of the others.
    links = {(send.device, send.envelope.destination) for send in run.trace.of("send")}
    devices = range(run.config.devices)
    for sender in devices:
        if all((sender, receiver) in links for receiver in devices if receiver != sender):
            return None
    return run.wrong("no device sends to all the others", at_end=True, about=about.device(0))


CHECKS_WITH_ONE_DEVICE_DOWN = {
    "AsyncCentralised": needs_no_idle_device,
    "AsyncRicartAgrawala": needs_every_permission,
    "AsyncSuzukiKasami": needs_no_idle_device,
}


def require_named_algorithm(submission):
    """Fail a class that does not implement the algorithm that it is named after.

    Any algorithm passes the checks for mutual exclusion. So these runs test what is typical of the
    named algorithm, for example how it behaves while one device is down.
    """
    algorithm = submission.algorithm
    check_one_run(submission, nobody_enters_unheard, network=ALL_LOST)
    if algorithm != "AsyncCentralised":
        check_one_run(submission, has_no_coordinator)
    if algorithm in CHECKS_WITH_ONE_DEVICE_DOWN:
        check_one_run(submission, CHECKS_WITH_ONE_DEVICE_DOWN[algorithm], network=ONE_DEVICE_DOWN)


def check_one_run(submission, check, network=None):
    """Apply a check to one short run. Unlike `satisfy`, accept a run in which nothing is sent."""
    runs = submission.with_seeds(1).runs(types=ASYNC, devices=(4,), network=network, max_time=8)
    for run in runs:
        if violation := check(run):
            raise runs.blame(run, violation=replace(violation, sentence=check.__doc__))


# -- who does the work


def build_short_runs(submission):
    """Return one short run in each type of network."""
    return submission.with_seeds(1).runs(devices=(3,), limits=SHORT)


def watch_work(submission):
    """Run the program, and return an observer that has recorded how the critical work is done.

    The runs stop as soon as the observer has seen a worker thread.
    """
    watcher = WorkBeside()
    for config in build_short_runs(submission).configs:
        graded_run(config, observers=[watcher], repair=watcher.attach_to)
        if has_worker_thread(watcher):
            break
    return watcher


def has_worker_thread(watcher):
    """Return whether the watcher has seen a thread do the work while `run` goes on."""
    return watcher.in_thread and watcher.goes_on


def is_responsive(watcher):
    """Return whether the watcher has seen that a device can handle messages while it is inside.

    The device may either use a worker thread, or poll for messages during its work.
    """
    return watcher.listens or has_worker_thread(watcher)


def choose_threaded_class(submission):
    """Return the submission with which to test a threaded class, such as `AsyncTokenRing`.

    Some students add the thread to the provided class, such as `TokenRing`, instead. That class is
    then tested, provided that it can handle messages while it is in the critical section.
    """
    candidate = submission.or_improved(submission.algorithm.removeprefix("Async"))
    if candidate is not submission and is_responsive(watch_work(candidate)):
        return candidate
    return submission


def require_responsiveness(submission):
    """Fail a class that cannot handle messages while it is inside."""
    watcher = watch_work(submission)
    if not is_responsive(watcher):
        raise blame_missing_thread(submission, watcher)


def require_worker_thread(submission):
    """Fail a class that does not do the work of its critical section in a thread.

    If the class handles messages during that work by other means, the missing thread counts only as
    a broken rule. The class must then show that it still is the algorithm of its task.
    """
    watcher = watch_work(submission)
    if has_worker_thread(watcher):
        return
    if not is_responsive(watcher):
        raise blame_missing_thread(submission, watcher)
    with submission.only_a_rule():  # This records the failure, and the case goes on.
        raise blame_missing_thread(submission, watcher)
    # Quorum algorithms are responsive without a thread too, so make sure that this is none of them.
    check = forms_a_ring if submission.algorithm == "AsyncTokenRing" else uses_no_quorum
    submission.runs(types=ASYNC, devices=(9,), seeds=1, mix=(), limits=LONG).satisfy(check)


def blame_missing_thread(submission, watcher):
    """Return the failure for a class in which no thread does the work while `run` goes on."""
    if watcher.in_thread:
        reason = "`run` is blocked until the thread has done the work"
    else:
        reason = "no thread does the work: `run` itself enters and leaves the critical section"
    hint = "do_work() should start a thread and return immediately"

    runs = build_short_runs(submission)
    run = runs.observe()
    if entry := next(run.trace.of("enter"), None):
        violation = run.wrong(reason, entry, hint=hint, about=about.call(entry.device, "do_work"))
    else:
        violation = run.wrong(reason, hint=hint, about=())  # No call can be traced.
    return runs.blame(run, "as in all others", violation)
