"""Lecture 3: logical clocks against the real causality, physical ones against the true time."""

from dataclasses import replace
from itertools import product
from statistics import mean

from emulators.api.lectures import about
from emulators.api.suites import Failed, case
from lectures.lecture03_time import DRIFT
from lectures.lecture03_time.causality import stamping
from lectures.lecture03_time.chat import written
from lectures.lecture03_time.clock_error import FIRST_READING

ASYNC = {"types": ("async",), "max_messages": 3_000}
BRIEF = {**ASYNC, "max_time": 8}
ANY_ORDER = {"latency": "0s:0.5s"}
BACKLOG = {**ASYNC, "network": ANY_ORDER, "mix": ("long_backlog",)}
STAMPING = ("stamp_send", "stamp_receive")
LARGEST_ERROR = 0.15
MOST_REQUESTS = 300
FAST, SLOW = 0.02, 0.18
STEADY = (0.01, 0.13)  # too far apart for any constant; the reply of a busy server is still in time
CAUSES = {  # the stamps of a run with three devices, each with the stamps of its causes
    (1, 0, 0): [],
    (0, 0, 1): [],
    (1, 1, 0): [(1, 0, 0)],
    (2, 0, 0): [(1, 0, 0)],
    (1, 2, 0): [(1, 0, 0), (1, 1, 0)],
    (1, 2, 2): [(1, 0, 0), (0, 0, 1), (1, 1, 0), (1, 2, 0)],
}


# -- logical clocks


def judge_stamps(submission, promise):
    """Judge the stamps in rounds, and where messages overtake each other."""
    submission.runs(devices=(2, 3, 5), seeds=1, types=("sync",)).satisfy(promise)
    submission.runs(devices=(3,), seeds=1, **BACKLOG).satisfy(promise)
    judgements = promise, same_past_same_stamp()
    for network, seeds in ((None, 1), (ANY_ORDER, 4)):
        runs = submission.runs(devices=(2, 3, 4), seeds=seeds, network=network, **ASYNC)
        runs.satisfy(*judgements)


def same_past_same_stamp():
    """Return a judgement that remembers the runs before."""
    known = {}

    def stamps_follow_from_own_events(run):
        """A stamp depends only on the device's own events and the stamps it has received."""
        events = list(run.trace.of("send", "receive"))
        for index, device in enumerate(run.devices):
            past = (len(run.devices), index)
            own = (event for event in events if event.device == index)
            for event, stamp in zip(own, map(written, device.stamps), strict=False):
                past += (written(event.message.stamp) if event.kind == "receive" else None,)
                if (other := known.setdefault(past, stamp)) != stamp:
                    return run.wrong(
                        f"device {index} stamps an event with {stamp}; in another run it had "
                        f"sent and received exactly the same, but its stamp was {other}",
                        event,
                        hint="a logical clock must not read the time or a shared variable",
                        about=stamping(event),
                    )
        return None

    return stamps_follow_from_own_events


@case("LamportClocks", points=2, task="4")
def test_a_cause_has_the_smaller_stamp(submission):
    """LamportClocks: a cause has the smaller stamp, in any order of messages."""
    judge_stamps(submission, "clock_condition")
    submission.stress(runs=12).satisfy()


@case("VectorClocks", points=2, task="5", parts=STAMPING)
def test_vectors_tell_causes_from_concurrent_events(submission):
    """VectorClocks: an event has the smaller vector if and only if it is a cause."""
    judge_stamps(submission, "strong_clock_condition")


def has_right_stamps(submission):
    try:
        judge_stamps(replace(submission.aside(), evidence=False), "strong_clock_condition")
    except Failed:
        return False
    return True


def compares_right_stamps(run):
    """happened_before returns True if and only if the first stamp is that of a cause."""
    if run.config.devices != 3:
        return run.nothing_to_judge("the stamps to compare are those of three devices")
    for first, second in product(CAUSES, repeat=2):
        answer = bool(run.devices[0].happened_before(list(first), list(second)))
        if answer != (first in CAUSES[second]):
            reason = f"happened_before({list(first)}, {list(second)}) is {answer}"
            return run.wrong(reason, about=about.call(0, "happened_before"))
    return None


@case("VectorClocks", task="6", after=[test_vectors_tell_causes_from_concurrent_events])
def test_two_stamps_are_compared(submission):
    """VectorClocks: happened_before returns True for causes and for nothing else."""
    try:
        runs = submission.runs(devices=(2, 3, 5), seeds=1, network=ANY_ORDER, **ASYNC)
        runs.satisfy("comparison")
        submission.runs(devices=(3,), seeds=1, **BACKLOG).satisfy("comparison")
        submission.stress(runs=10).satisfy()
    except Failed:
        if has_right_stamps(submission):
            raise
        # No comparison can be right with wrong stamps, and these have cost their points already.
        submission.runs(devices=(2, 3, 5), seeds=1, **ASYNC).satisfy(compares_right_stamps)


# -- physical clocks


def errors(run):
    """The readings of corrected clocks after the first seconds, each with its error."""
    readings = (event for event in run.trace.of("respond") if event.seconds >= FIRST_READING)
    return [(reading, reading.subject - reading.seconds) for reading in readings]


def close_to_the_true_time(run):
    """In the lecture's default network, no corrected clock is off by more than 0.15 s."""
    for reading, error in errors(run):
        if abs(error) > LARGEST_ERROR:
            off = f"the clock of device {reading.device} is {abs(error):.3f} s off"
            reason = f"{off}, but at most {LARGEST_ERROR:g} s are allowed"
            return run.wrong(reason, reading, about=about.value(reading.device, "correction"))
    return None


def few_requests(run):
    """A client sends at most 300 requests during the one-minute run."""
    for client in range(1, run.config.devices):
        sends = [event for event, _ in run.messages(of="Request") if event.device == client]
        if len(sends) > MOST_REQUESTS:
            reason = f"device {client} sends {len(sends)} requests; {MOST_REQUESTS} are allowed"
            return run.wrong(reason, about=about.message(sends[-1]))
    return None


def lasts_the_minute(run):
    """The clients do not flood the network, so that the run can last its whole minute."""
    if run.stopped_by != "messages":
        return None
    reason = f"the run is stopped early, after {run.statistics.sent:,} messages"
    return run.wrong(reason, hint="does the client pause?", about=about.device(1))


def the_server_is_busy(run):
    """The server of Ntp needs time to answer."""
    answers = [answer for _, answer in run.messages(of="Answer")]
    if not answers or any(answer.sent > answer.received for answer in answers):
        return None
    hint = "keep BusyTimeServer in Ntp.roles"
    return run.wrong("the server answers every request at once", hint=hint, about=about.device(0))


def unequal_ways(there, back):
    """A scenario: clocks do not drift, and requests and answers take different times."""
    return {
        "latency": f"{there}s",
        "link": [{"from": 0, "to": "all", "latency": f"{back}s"}],
        "clock": [{"offset": [-3, 3]}, {"device": 0}],
    }


def drifting(devices, seed):
    """A scenario: all messages take the same time, and clocks drift as much as they may."""
    fast, slow = ({"offset": [-3, 3], "drift": drift} for drift in (DRIFT, -DRIFT))
    return {"latency": "0.05s", "clock": [fast, {"device": 0}, {"device": 1, **slow}]}


def judge_first_setting(submission):
    """Judge the first seconds, in the default network and with very different round trips."""
    submission.runs(devices=(2, 4), seeds=2, **BRIEF).satisfy(
        "bounded_error", close_to_the_true_time, each=True
    )
    for latency in STEADY:
        runs = submission.runs(devices=(2,), seeds=1, network={"latency": f"{latency}s"}, **BRIEF)
        runs.satisfy("bounded_error")
    judge_source_of_time(submission, "bounded_error")


def judge_source_of_time(submission, *judgements):
    """Judge that the client has the time from the messages of the given server alone.

    No client can tell a slow request from a slow answer. So its error is another one in each case.
    """
    found = []
    for ways in ((FAST, SLOW), (SLOW, FAST)):
        runs = submission.runs(devices=(2,), seeds=1, network=unequal_ways(*ways), **BRIEF)
        if judgements:
            runs.satisfy(*judgements)
        run = next(iter(runs))
        if submission.algorithm == "Ntp" and (violation := the_server_is_busy(run)):
            raise runs.blame(run, violation=violation)
        found.append(mean(error for _, error in errors(run)))
    if found[1] - found[0] < (SLOW - FAST) / 2:
        knows_too_much = run.wrong(
            f"device 1 is {found[1]:+.3f} s off when requests are slow, and {found[0]:+.3f} s "
            "when answers are: it knows more than its messages can tell it",
            hint="use only the device's clock and the answers, not the start of the run or "
            "anything that devices share",
            about=about.value(1, "correction"),
        )
        raise runs.blame(run, violation=knows_too_much)


def judge_whole_minute(submission):
    submission.runs(devices=(3,), seeds=1, network=drifting, **ASYNC).satisfy(
        "bounded_error", lasts_the_minute, rules=[few_requests]
    )
    submission.runs(devices=(3,), seeds=2, **ASYNC).satisfy(
        "bounded_error", close_to_the_true_time, lasts_the_minute, rules=[few_requests], each=True
    )
    judge_source_of_time(submission)


@case("Cristian", points=2, task="7")
def test_cristian_sets_the_clock(submission):
    """Cristian: the corrected clock is off by at most half the round trip."""
    judge_first_setting(submission)


@case("Cristian", task="7", after=[test_cristian_sets_the_clock])
def test_cristian_keeps_up_with_drift(submission):
    """Cristian: the clock stays accurate for a minute despite drift, even with slow messages."""
    judge_whole_minute(submission)
    submission.stress(runs=12).satisfy()


def sometimes(delay, probability):
    return {
        "model": "sometimes",
        "delay": f"{delay}s",
        "probability": probability,
        "otherwise": f"{FAST}s",
    }


def some_are_slow(devices, seed):
    """A scenario: some requests, or some answers, are slow, but none comes after the timeout."""
    way = {"from": 0, "to": "all"} if seed % 2 else {"from": "all", "to": 0}
    return {"latency": f"{FAST}s", "link": [{**way, "latency": sometimes(0.2, 0.35)}]}


def some_are_late(devices, seed):
    """A scenario: some answers come just after a timeout of 0.6 s, or one of 1 s."""
    late = sometimes((0.6, 1.0)[seed % 2], 0.25)
    return {"latency": f"{FAST}s", "link": [{"from": 0, "to": "all", "latency": late}]}


@case("Ntp", points=2, task="8")
def test_the_time_of_the_server_does_not_count(submission):
    """Ntp: the time that the server needs to answer does not make the clock wrong."""
    steady = {"latency": "0.08s"}
    runs = submission.runs(devices=(2, 4), seeds=1, network=steady, max_time=15, **ASYNC)
    runs.satisfy("bounded_error")
    judge_first_setting(submission)


@case("Ntp", task="8", after=[test_the_time_of_the_server_does_not_count])
def test_the_best_sample_is_used(submission):
    """Ntp: a slow message among the samples does not make the clock wrong."""
    runs = submission.runs(devices=(2, 5), seeds=12, network=some_are_slow, max_time=6, **ASYNC)
    runs.satisfy("bounded_error")
    judge_source_of_time(submission)


@case("Ntp", task="8", after=[test_the_time_of_the_server_does_not_count])
def test_ntp_keeps_up_with_drift(submission):
    """Ntp: the clock stays accurate for a minute despite drift."""
    judge_whole_minute(submission)


@case("Ntp", task="8", after=[test_the_best_sample_is_used, test_ntp_keeps_up_with_drift])
def test_late_and_lost_answers_do_no_harm(submission):
    """Ntp: an answer that is late or lost does not make the clock wrong."""
    runs = submission.runs(devices=(2, 3), seeds=4, network=some_are_late, max_time=20, **ASYNC)
    runs.satisfy("bounded_error", rules=["new_numbers"])
    submission.runs(devices=(3,), seeds=2, network={"loss": 0.1}, **ASYNC).satisfy(
        "bounded_error", rules=["new_numbers"]
    )
    submission.stress(runs=12).satisfy(rules=["new_numbers"])
    judge_source_of_time(submission)
