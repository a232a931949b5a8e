"""Lecture 14: a distributed monitor on the token of Suzuki and Kasami.

`execute`, the programs and the end are given. The task is the four methods that ask for the token
and hand it on. What is judged: the token is one, everybody gets in, the state knows every task, and
the token moves because devices ask for it. How requests are numbered and queued, and what an entry
costs, are only rules.
"""

import re
from collections import Counter
from dataclasses import replace

from emulators.api.lectures import Limits, about, index_of, required, textbook
from emulators.api.suites import case, graded_run

BOTH = ("sync", "async")
ASK = ("MonitorDevice.request", "MonitorDevice.handle_request")
HAND_ON = ("MonitorDevice.handle_token", "MonitorDevice.release")
ALL = (*ASK, *HAND_ON)
RULES = ("request_rule", "token_rules")
LONG = {"max_rounds": 5000, "max_time": 500, "max_messages": 30_000}
BRIEF = {"max_rounds": 60, "max_time": 6, "max_messages": 10_000}
# The requests come when device 0 has done its only task, so `release` cannot serve them.
TOO_LATE = {"types": ("async",), "latency": (1.5, 1.5), **BRIEF}
TOO_LATE["settings"] = {"ENTRIES": 1, "FINISH_ROUNDS": 60}
BUSY = {"ENTRIES": 8, "THINKING": 0}


def attacked(submission, seconds=200, **options):
    """Runs against the adversary, which a flood does not keep busy for long."""
    limits = Limits(10 * seconds, seconds, LONG["max_messages"])
    return submission.stress(limits=limits, **options)


def last_of(run, kind, of, device=None):
    """A list with the last event of a kind at a device, or at any; empty if there is none."""
    events = (event for event in run.trace.of(kind) if event.envelope.is_a(of))
    return [event for event in events if device in (None, event.device)][-1:]


def about_requests(run, device):
    """The last request of a device, or that it has sent none."""
    sent = last_of(run, "send", "MonitorRequest", device)
    return [*map(about.message, sent)] or [about.missing(device, "MonitorRequest")]


def asked_by(run, device):
    """The other devices to which a device has sent a request."""
    requests = (message for _, message in run.messages(of="MonitorRequest"))
    return {request.destination for request in requests if request.source == device} - {device}


def asks_enough(run):
    """A device that needs the token asks for it, so that the holder can hear of that."""
    entered = {event.device for event in run.trace.of("enter")}
    for device in range(1, run.config.devices):
        asked = asked_by(run, device)
        if not asked:
            reason = f"device {device} asks nobody for the token"
            return run.wrong(reason, about=about.missing(device, "MonitorRequest"))
        if len(asked) < run.config.devices - 1 and device not in entered:
            reason = f"device {device} asks only {sorted(asked)}, and never gets in"
            return run.wrong(reason, about=about_requests(run, device))
    return None


def asks_everybody(run):
    """A device that needs the token asks every other device."""
    for device in range(1, run.config.devices):
        sent = {
            message.destination: event
            for event, message in run.messages(of="MonitorRequest")
            if event.device == device
        }
        others = set(range(run.config.devices)) - {device}
        if others - sent.keys():
            return run.wrong(
                f"device {device} asks {sorted(sent)}; it has to ask {sorted(others)}",
                about=[about.message(event, "destination") for event in sent.values()][:1]
                or about.missing(device, "MonitorRequest"),
            )
    return None


@case(
    "MonitorDevice",
    points=1,
    task="2",
    parts=("MonitorDevice.request",),
    hint="add one to your own rn, and send it to all of self.medium.ids except yourself",
)
def test_who_needs_the_token_asks_all_others(submission):
    """A device that needs the token asks every other device and numbers its requests."""
    runs = submission.runs(devices=(2, 3, 5), seeds=2, **BRIEF)
    runs.satisfy(asks_enough, rules=["request_rule", asks_everybody])


def unheard_device(devices, seed):
    """The device whose messages are lost. It is never the one that starts with the token."""
    return 1 + seed % (devices - 1)


def one_is_not_heard(devices, seed):
    """A scenario: all messages of one device are lost."""
    return {"link": [{"from": unheard_device(devices, seed), "to": "all", "loss": 1}]}


def only_requests_move_the_token(run):
    """The token does not go to a device whose request has reached nobody."""
    unheard = unheard_device(run.config.devices, run.config.seed)
    for event, token in run.messages(of="MonitorToken"):
        if token.destination == unheard:
            return run.wrong(
                f"device {event.device} sends the token to device {unheard}, "
                "although all requests of that device were lost",
                event,
                hint="the requests that have arrived decide where the token goes",
                about=about.message(event, "destination"),
            )
    return None


def nobody_lends_the_token(run):
    """The token goes from one waiting device to the next, without a central server."""
    passes = [event for event, _ in run.messages(of="MonitorToken")]
    links = [{event.device, event.envelope.destination} for event in passes]
    if len(links) < 6 or len(set().union(*links)) < 4:  # so few may have a center by chance
        return None
    for center in set.intersection(*links):
        returns = [event for event in passes if event.envelope.destination == center]
        requests = (event for event, _ in run.messages(of="MonitorRequest"))
        times_asked = {event.time for event in requests if event.device == center}
        if len(returns) > len(times_asked):
            return run.wrong(
                f"the token always returns to device {center}, which acts as a central server",
                *passes[:6],
                about=about.message(returns[0], "destination"),
            )
    return None


def demand_that_requests_count(submission, *checks):
    """Fail a token that circles by itself or that a server lends out, which pass other checks."""
    runs = submission.runs(
        types=("async",),
        devices=(5,),
        seeds=1,
        network=one_is_not_heard,
        settings={"ENTRIES": 8, "THINKING": 10},
        mix=(),
        max_time=5,
        max_messages=1_000,
    )
    runs.satisfy(only_requests_move_the_token, nobody_lends_the_token, *checks)


def gives_it_away(run):
    """Device 0, which has the token and has finished, gives it to a device that asks."""
    if not any(run.messages(of="MonitorToken")):
        return run.wrong(
            "device 0 is asked for the token, does not use it, and sends it to nobody",
            about=[
                *map(about.ignored, last_of(run, "receive", "MonitorRequest", 0)),
                about.missing(0, "MonitorToken"),
            ],
        )
    return None


@case(
    "MonitorDevice",
    points=1,
    task="2",
    parts=ASK,
    after=[test_who_needs_the_token_asks_all_others],
    hint="if you have the token, do not need it, and the request is open, why wait?",
)
def test_a_token_that_is_not_used_is_given_away(submission):
    """A device that has the token but does not need it gives it to a device that asks."""
    submission.runs(devices=(2, 3), seeds=1, **TOO_LATE).satisfy("one_token", gives_it_away)
    submission.runs(devices=(2, 3), seeds=2, **BRIEF).satisfy("one_token", gives_it_away)
    demand_that_requests_count(submission)


def about_the_token(run):
    """Where the token is in the end: what that device did with it, and with the last request."""
    came = last_of(run, "receive", "MonitorToken")
    holder = came[0].device if came else 0
    asked = last_of(run, "receive", "MonitorRequest", holder)
    return [about.missing(holder, "MonitorToken"), *map(about.ignored, asked + came)]


def the_token_is_used(run):
    """The token does not vanish: a second device gets in."""
    if len({event.device for event in run.trace.of("enter")}) > 1:
        return None
    came = [event for event, _ in run.messages("receive", of="MonitorToken")][:1]
    return run.wrong(
        f"device {came[0].device} receives the token, but no second device ever enters"
        if came
        else "the token never reaches a second device",
        *came,
        at_end=True,
        about=[*map(about.ignored, came)] or about.missing(0, "MonitorToken"),
    )


@case(
    ("MonitorDevice", "BoundedBuffer"),
    points=1,
    task="3",
    parts=ALL,
    after=[test_a_token_that_is_not_used_is_given_away],
    hint="a device that has sent the token does not have it anymore",
)
def test_never_two_are_inside(submission):
    """{algorithm}: there is one token, and at most one device is inside."""
    submission.runs(devices=(2, 3, 5), seeds=1, **LONG).satisfy(
        textbook.MutualExclusion, "one_token", the_token_is_used
    )
    attacked(submission, runs=5).satisfy("mutual_exclusion", "one_token")


@case(
    ("MonitorDevice", "BoundedBuffer"),
    points=2,
    task="3",
    parts=ALL,
    after=[test_never_two_are_inside],
    hint="who is waiting, and whose rn has its request? A request is open if rn is ln + 1",
)
def test_everybody_gets_in(submission):
    """{algorithm}: every device executes all its tasks, and the run ends by itself."""
    usual, items = submission.constant("ENTRIES", 3), submission.constant("ITEMS", 20)

    def all_tasks_are_executed(run):
        """Every task of the programs is executed."""
        is_buffer = submission.algorithm == "BoundedBuffer"
        entries = run.config.settings.get("ENTRIES", usual)
        tasks = 2 * items if is_buffer else entries * run.config.devices
        executed = sum(1 for _ in run.trace.of("enter"))
        if executed < tasks and not run.violations:  # or else somebody waits, which says more
            return run.wrong(
                f"only {executed} of {tasks} tasks are executed",
                at_end=True,
                about=about_the_token(run),
            )
        return None

    submission.runs(devices=(2, 3, 8), seeds=1, **LONG).satisfy(
        textbook.Termination, all_tasks_are_executed, rules=["token_rules"]
    )
    attacked(submission, runs=10).satisfy("termination", rules=["token_rules"])
    demand_that_requests_count(submission)


@case(
    "MonitorDevice",
    points=1,
    task="3",
    parts=ALL,
    after=[test_everybody_gets_in],
    hint="every device keeps asking here: which requests does the holder forget?",
)
def test_everybody_gets_in_when_all_want_to(submission):
    """Every device gets in and none starves, even when all of them keep asking."""
    busy = submission.runs(devices=(2, 5, 12), seeds=1, settings=BUSY, **LONG)
    busy.satisfy(textbook.Termination, "no_task_lost", "no_starvation", rules=RULES)
    attacked(submission, runs=8, settings=BUSY).satisfy(rules=RULES)
    demand_that_requests_count(submission, the_token_is_used)


def nothing_twice(items):
    """Demand that the consumers get so many items."""

    def each_once(run):
        """Every item is consumed once."""
        received = Counter(item for device in run.devices for item in required(device, "received"))
        if received == Counter(range(1, items + 1)):
            return None
        missing = [item for item in range(1, items + 1) if item not in received]
        twice = [item for item, count in received.items() if count > 1]
        takers = [device for device in run.devices if {*twice} & {*required(device, "received")}]
        problems = [f"nobody consumes the items {missing}"] if missing else []
        if twice:
            problems.append(f"the items {twice} are consumed twice")
        return run.wrong(
            "; ".join(problems) or "items are consumed that nobody has produced",
            about=[
                *map(about.ignored, last_of(run, "receive", "MonitorToken")),
                *(about.value(index_of(device), "received") for device in takers[:2]),
            ],
        )

    return each_once


@case(
    ("MonitorDevice", "BoundedBuffer"),
    points=2,
    task="3",
    parts=ALL,
    after=[test_everybody_gets_in],
    hint="where does the state come from when the token arrives?",
)
def test_no_task_is_lost(submission):
    """{algorithm}: the state in the token reflects every task that was executed."""
    attacked(submission, runs=6, types=BOTH).satisfy("no_task_lost")
    demand_that_requests_count(submission, the_token_is_used)


@case(
    "BoundedBuffer",
    points=1,
    task="3",
    parts=ALL,
    after=[test_no_task_is_lost],
    hint="restore the state from the token's bytes, and send the current state with the token",
)
def test_every_item_is_consumed_once(submission):
    """Every item that is produced is consumed once."""
    each_once = nothing_twice(submission.constant("ITEMS", 20))
    submission.runs(devices=(2, 3, 6), seeds=1, **LONG).satisfy(each_once)
    demand_that_requests_count(submission)


def one_request_for_an_entry(run):
    """An entry costs at most one request to each other device, and one token."""
    others = run.config.devices - 1
    requests = Counter(
        event.device
        for event, request in run.messages(of="MonitorRequest")
        if request.destination != event.device
    )
    for device in range(run.config.devices):
        entries = sum(event.device == device for event in run.trace.of("enter"))
        asked = requests[device]
        if asked > others * entries:
            reason = f"device {device} has sent {asked} requests for {entries} entries"
            hint = "ask every other device once, and only without the token"
            return run.wrong(reason, hint=hint, about=about_requests(run, device))
    tokens = sum(1 for _ in run.messages(of="MonitorToken"))
    entries = sum(1 for _ in run.trace.of("enter"))
    if tokens > entries:
        return run.wrong(
            f"the token was sent {tokens} times for {entries} entries",
            about=[about.message(event, "destination") for event in in_vain(run)[:1]],
        )
    return None


def in_vain(run):
    """The sends of tokens after which nobody enters before the next one."""
    events = [
        event
        for event in run.trace.of("send", "enter")
        if event.kind == "enter" or event.envelope.is_a("MonitorToken")
    ]
    after = [*(event.kind for event in events[1:]), "send"]
    return [
        event for event, kind in zip(events, after, strict=True) if event.kind == kind == "send"
    ]


@case(
    "MonitorDevice",
    points=1,
    task="3",
    parts=ALL,
    after=[test_everybody_gets_in],
    hint="a request that was already served must not be served again, even if it arrives late",
)
def test_an_entry_costs_no_more_than_it_must(submission):
    """An entry costs at most one request to every other device, plus the token."""
    runs = attacked(submission, runs=10, types=BOTH)
    runs.satisfy("termination", rules=[one_request_for_an_entry])
    demand_that_requests_count(submission, the_token_is_used)


@case(
    "MonitorDevice",
    points=1,
    task="3",
    parts=ALL,
    after=[test_no_task_is_lost],
    hint="an old request may arrive after a newer one, or after it was served: check rn and ln",
)
def test_late_requests_do_no_harm(submission):
    """Late requests change nothing: the token goes only to devices that wait for it."""
    late = {"link": [{"from": 1, "to": 2, "latency": "0s:4s"}]}
    for thinking in (3, 20):
        settings = {"FINISH_ROUNDS": 400, "THINKING": thinking, "ENTRIES": 8}
        options = {"types": ("async",), "devices": (3, 4), "settings": settings, **LONG}
        submission.runs(seeds=5, network=late, **options).satisfy(
            textbook.Termination, "no_task_lost", rules=RULES
        )
    demand_that_requests_count(submission, the_token_is_used)


# -- bonus: readers and writers

READERS = "ReadersWriters"
ENTRIES = 4
READING = {"settings": {"ENTRIES": ENTRIES, "THINKING": 8}, **LONG}
MANY_READERS = {  # who read for long, and one writer only: writers may have the right of way
    "settings": {"ENTRIES": ENTRIES, "THINKING": 20},
    "network": {"crash": [{"device": 2, "at": "0r"}, {"device": 4, "at": "0r"}]},
    **LONG,
}


def all_read_and_write(run):
    """Devices with an odd index read, and the others write, ENTRIES times each."""
    said = Counter((event.device, str(event.subject)) for event in run.trace.of("log"))
    for device in range(run.config.devices):
        for words in ("reads", "has read") if device % 2 else ("writes", "has written"):
            if said[device, words] != ENTRIES:
                return run.wrong(
                    f"device {device} logs “{words}” {said[device, words]} times, "
                    f"not {ENTRIES} times",
                    about=[about.device(device), about.value(device, "state")],
                )
    return None


def nobody_works_unheard(run):
    """A device reads or writes only after the monitor has let it."""
    unheard = unheard_device(run.config.devices, run.config.seed)
    for event in run.trace.of("log"):
        if event.device == unheard and str(event.subject) in ("reads", "writes"):
            reason = f"device {unheard} {event.subject}, although all its requests were lost"
            return run.wrong(reason, event, about=about.call(unheard, "execute"))
    return None


@case(READERS, bonus=True, task="5", hint="a writer waits until the number of readers is 0")
def test_a_writer_is_alone(submission):
    """ReadersWriters: every device does its reads or writes, and a writer is alone."""
    submission.runs(devices=(2, 3, 6), seeds=1, **READING).satisfy(
        "mutual_exclusion", "writer_alone", all_read_and_write
    )
    attacked(submission, runs=8).satisfy("mutual_exclusion", "writer_alone")
    runs = submission.runs(
        types=("sync",), devices=(3,), seeds=2, network=one_is_not_heard, **BRIEF
    )
    runs.satisfy(nobody_works_unheard)


@case(
    READERS,
    bonus=True,
    task="5",
    needs=[test_a_writer_is_alone],
    hint="a reader does not keep the token while it reads: it counts itself, reads, and leaves",
)
def test_readers_work_at_the_same_time(submission):
    """ReadersWriters: several devices can read at the same time."""
    runs = submission.runs(types=("sync",), devices=(6,), seeds=10, **MANY_READERS)
    for run in runs:
        reading = set()
        for event in run.trace.of("log"):
            if str(event.subject) == "reads":
                reading.add(event.device)
            elif str(event.subject) == "has read":
                reading.discard(event.device)
            if len(reading) > 1:
                return
    reason = "there is never more than one reader at a time"
    raise runs.blame(run, violation=run.wrong(reason, about=about.call(1, "execute")))


# -- bonus: failures

SAFE = "SafeMonitorDevice"
SIX = {"ENTRIES": 6}


def those_that_live_are_done(run):
    """Every device that has not failed executes all its tasks."""
    failed = {event.device for event in run.trace.of("crash")}
    entries = Counter(event.device for event in run.trace.of("enter"))
    for device in failed:
        run.exempt(device, "crashed")
    for device in set(range(run.config.devices)) - failed:
        if entries[device] < 6:
            reason = f"device {device} has executed only {entries[device]} of 6 tasks"
            return run.wrong(reason, about=[about.device(device), *about_the_token(run)])
    return None


def the_counter_is_right(run):
    """The largest counter that a surviving device prints includes all survivors' additions."""
    gone = {event.device for event in run.trace.of("crash")}
    living = [text for index, text in enumerate(run.results) if index not in gone]
    printed = [int(value) for text in living for value in re.findall(r"counter\D{0,3}(\d+)", text)]
    least = 6 * len(living)
    most = sum(1 for _ in run.trace.of("enter"))
    if not printed:
        hint = "make print_result print the newest state that the device knows, as in `counter 9`"
        subject = about.call(None, "print_result")
        return run.wrong(
            "no surviving device prints the counter", hint=hint, at_end=True, about=subject
        )
    if least <= (found := max(printed)) <= most:
        return None
    entered = [event.device for event in run.trace.of("enter") if event.device not in gone]
    return run.wrong(
        f"the largest printed counter is {found}; the surviving devices have added {least}, "
        f"and there were {most} tasks in total",
        about=[about.value(device, "state") for device in entered[-1:]],
    )


REPAIRED = (textbook.MutualExclusion, those_that_live_are_done, the_counter_is_right)


def first_entries(run):
    """The first entry of each device that enters, in the order of time."""
    entries = {}
    for event in run.trace.of("enter"):
        entries.setdefault(event.device, event)
    return list(entries.values())


def demand_that_messages_count(submission):
    """Fail devices that take turns by the clock, which do as well without any message.

    When nothing arrives, the devices of a real monitor wait for a timeout, or get in each other's
    way. Both are allowed here.
    """
    once = replace(submission, seeds=1)
    options = {"types": ("sync",), "devices": (3,), "settings": SIX, "max_rounds": 600}
    silent_runs = once.runs(network={"loss": 1}, max_messages=2_000, **options)
    silent = graded_run(silent_runs.configs[0])
    entries = first_entries(silent)
    if silent.failures or len(entries) < 3:
        return
    usual = first_entries(graded_run(once.runs(max_messages=2_000, **options).configs[0]))
    if len(usual) == 3 and entries[-1].seconds <= usual[-1].seconds:
        wrong = silent.wrong(
            "all messages are lost, but the devices take turns as quickly as with messages",
            *entries,
            hint="only the token lets a device enter, and the clock does not",
            about=about.event(entries[-1]),
        )
        raise silent_runs.blame(silent, "the run without messages", wrong)


@case(SAFE, bonus=True, points=1, task="6", hint="a request can be repeated with the same number")
def test_lost_messages_stop_nobody(submission):
    """Every device executes all its tasks, even when messages are lost."""
    lossy = {"network": {"loss": 0.05}, **LONG, "max_rounds": 3000, "max_time": 300}
    submission.runs(devices=(3, 4), seeds=3, settings=SIX, **lossy).satisfy(*REPAIRED)
    demand_that_messages_count(submission)


@case(
    SAFE,
    bonus=True,
    points=2,
    task="6",
    hint="who finds out that the token is lost, and what if two do so at the same time?",
)
def test_a_device_that_fails_stops_nobody(submission):
    """When a device crashes, with or without the token, the others continue, one at a time."""
    attacked(submission, 300, runs=16, types=BOTH, faults=("crash",), settings=SIX).satisfy(
        *REPAIRED
    )
    demand_that_messages_count(submission)
