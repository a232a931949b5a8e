"""Lecture 4: mutual exclusion and election.

Five mutex algorithms and two elections are given complete: they must not be broken. The tasks are
the bonus (a token ring that survives failures) and the extracurricular one (work that goes on
beside).
"""

from collections import Counter
from dataclasses import replace
from functools import partial, wraps
from itertools import pairwise

from emulators.api.lectures import Missing, about, attribute, textbook, ticks
from emulators.api.students import WorkerDevice
from emulators.api.suites import (
    Bounds,
    Failed,
    NotAsked,
    NotPassed,
    NotYetImplemented,
    WorkBeside,
    case,
    graded_run,
)
from lectures.lecture04_mutual_exclusion import original
from lectures.lecture04_mutual_exclusion.properties import REPAIR

BOTH = ("sync", "async")
LIVE = ("Centralised", "TokenRing", "RicartAgrawala", "SuzukiKasami")  # Maekawa can deadlock
MUTEX = (*LIVE, "Maekawa")
ELECTIONS = {"ChangRoberts": BOTH, "Bully": ("sync",)}  # the textbook counts rounds
BESIDE = tuple(f"Async{name}" for name in LIVE)
LONG = {"max_rounds": 200, "max_time": 20}
VERY_LATE = {"model": "sometimes", "delay": "2s", "probability": 0.3, "otherwise": "0.03s"}


def everyone_works(run):
    """Every device except a coordinator enters the critical section repeatedly."""
    entries = Counter(event.device for event in run.trace.of("enter"))
    idle = [index for index in range(run.config.devices) if entries[index] < 2]
    for index in idle:
        is_worker = isinstance(run.devices[index], WorkerDevice)
        has_asked = any(event.device == index for event in run.trace.of("ask"))
        if index == idle[0] and not has_asked and (not is_worker or coordinates(run, index)):
            run.exempt(index, "it is the coordinator and never asks to enter")
            continue
        times = {0: "never entered", 1: "entered only once"}[entries[index]]
        reason = f"device {index} has {times} when the run ends"
        return run.wrong(reason, at_end=True, about=about.device(index))
    return None


def coordinates(run, device):
    """Whether every message comes from a device or goes to it."""
    links = [(event.device, event.envelope.destination) for event in run.trace.of("send")]
    return bool(links) and all(device in link for link in links)


def waits(run):
    """Each request for the critical section, and when its device enters or the run ends."""
    asked = {}
    for event in run.trace.of("ask", "enter"):
        if event.kind == "ask":
            asked[event.device] = event
        elif event.device in asked:
            yield asked.pop(event.device), event.time
    for event in asked.values():
        yield event, ticks(run.config.limits.time)


def overtaken(run, asked):
    """The first event in which an older message of a device comes after the newest one."""
    newest = {}
    for event in run.trace.of("receive"):
        sent = event.envelope
        if sent.sender == asked.device and event.time >= asked.time:
            if sent.serial < newest.get(event.device, 0):
                return event
            newest[event.device] = sent.serial
    return None


def late_messages_undo_nothing(run):
    """Every device that asks gets in, even if some messages are 2 s late and are overtaken."""
    for asked, until in waits(run):
        if until - asked.time > ticks(30):
            reason = f"device {asked.device} waits for the critical section for more than 30 s"
            subjects = [about.device(asked.device)]
            if late := overtaken(run, asked):
                reason += f"; device {late.device} received its request, and then an older message"
                subjects.insert(0, about.ignored(late))
            return run.wrong(reason, asked, at_end=True, about=subjects)
    return None if any(run.trace.of("ask")) else run.nothing_to_judge("nobody asks to enter")


OF_WAITING = (
    textbook.EveryoneEnters.sentence,
    textbook.Fairness.sentence,
    everyone_works.__doc__,
    late_messages_undo_nothing.__doc__,
)


def is_only_slow(submission):
    """Whether the class is the given one, and everybody works when there is time enough."""
    if not submission.is_as_given(submission.algorithm):
        return False
    once = replace(submission, seeds=1, evidence=False)
    try:
        once.runs(types=("async",), devices=(3,), max_time=600).satisfy(everyone_works)
    except Failed:
        return False
    return True


def unless_it_depends_on_time(judge):
    """Spare a class that is only slowed down, and a `TokenRing` with heartbeats.

    No time-out is right for every delay.
    """

    @wraps(judge)
    def as_given(submission):
        try:
            judge(submission)
        except Failed as failed:
            if failed.expected in OF_WAITING and is_only_slow(submission):
                raise NotYetImplemented(
                    f"{submission.algorithm} is unchanged, but too slow to check: does it sleep?"
                ) from None
            ring = replace(submission, algorithm=RING)
            if submission.algorithm != "TokenRing" or ring_of(ring) is ring:
                raise
            raise NotAsked(
                f"this TokenRing has heartbeats, and task 5 checks it; here, {failed.happened}"
            ) from None

    return as_given


# -- given


@case(
    MUTEX,
    given=True,
    hint="what lets a device enter while another one is still inside?",
)
@unless_it_depends_on_time
def test_never_two_are_inside(submission):
    """{algorithm}: at most one device is in the critical section (ME1)."""
    submission.runs(devices=(2, 3, 5), seeds=2, **LONG).satisfy(textbook.MutualExclusion)
    submission.stress(runs=24, devices=(3, 4, 6)).satisfy("mutual_exclusion")
    submission.schedules(devices=2, states=2_000).satisfy("mutual_exclusion")


@case(
    LIVE,
    given=True,
    needs=[test_never_two_are_inside],
    hint="follow the request of the waiting device: who received it, and who never answered?",
)
@unless_it_depends_on_time
def test_everyone_gets_in(submission):
    """{algorithm}: every device that wants to enter gets in, repeatedly (ME2)."""
    submission.runs(devices=(2, 3, 5), seeds=4, max_rounds=300, max_time=30).satisfy(
        textbook.EveryoneEnters, textbook.Fairness, everyone_works
    )
    submission.schedules(devices=3, states=1_500, bounds=Bounds(work=1)).satisfy("can_finish")


@case(
    LIVE,
    given=True,
    needs=[test_everyone_gets_in],
    hint="an old message may arrive after a newer one: does it undo the newer one's effect?",
)
@unless_it_depends_on_time
def test_late_messages_do_no_harm(submission):
    """{algorithm}: every device gets in, no matter how late some messages are."""
    submission.runs(
        types=("async",), devices=(3,), seeds=8, network={"latency": VERY_LATE}, max_time=200
    ).satisfy(textbook.MutualExclusion, late_messages_undo_nothing)


def leader(run, device):
    """Whom a device follows: by its attribute `_leader`, or else by the number that it prints."""
    if any(type(attribute(other, "leader")) is int for other in run.devices):
        return attribute(run.devices[device], "leader")
    return run.number_printed(device)


def hint_on_leader(known, leaders, largest):
    """What to look at if a device follows `known`, given whom each living device follows."""
    if leaders[largest] != largest:
        return f"device {largest} does not take itself for the leader: what keeps it from winning?"
    if known is None:
        return f"device {largest} has won: does its announcement reach every device?"
    return ""


def all_name_the_largest(run):
    """All devices that are alive name the same leader, the largest index among them."""
    failed = {event.device for event in run.trace.of("crash")}
    living = [index for index in range(run.config.devices) if index not in failed]
    leaders = {index: leader(run, index) for index in living}
    first = run.devices[living[0]]
    if set(leaders.values()) == {None} and not {"leader", "_leader"} & {*dir(first)}:
        raise Missing(type(first).__name__, "_leader")
    for index, known in leaders.items():
        if known != living[-1]:
            whom = "knows no leader" if known is None else f"follows device {known}"
            return run.wrong(
                f"device {index} {whom} in the end, but should follow device {living[-1]}",
                hint=hint_on_leader(known, leaders, living[-1]),
                at_end=True,
                about=[about.value(device, "leader") for device in (index, living[-1])],
            )
    return None


@case(
    tuple(ELECTIONS),
    given=True,
    hint="who announces the leader, and who has heard the announcement when the run ends?",
)
def test_all_agree_on_the_largest(submission):
    """{algorithm}: all devices name the same leader, the largest index."""
    types = ELECTIONS[submission.algorithm]
    submission.runs(types=types, devices=(2, 3, 5, 8), seeds=10).satisfy(all_name_the_largest)


def the_largest_has_failed(devices, seed):
    """A scenario: the largest device is not there from the start."""
    return {"crash": [{"device": devices - 1, "at": "0r"}]}


@case(
    "Bully",
    given=True,
    needs=[test_all_agree_on_the_largest],
    hint="who is told to be quiet, and by whom?",
)
def test_the_largest_that_is_alive_leads(submission):
    """{algorithm}: when the largest device has failed, the others agree on the next largest."""
    submission.runs(
        types=("sync",), devices=(3, 5), seeds=5, network=the_largest_has_failed
    ).satisfy(all_name_the_largest)


# -- bonus: a token ring that survives failures

RING = "HeartbeatTokenRing"
ENDS = ("_source", "_destination")
MINUTE = {"max_time": 60, "max_messages": 100_000}


def crash(*moments):
    """What a scenario says when device seed, seed + 1 … of a ring crash at these moments."""

    def scenario(devices, seed):
        return {
            "crash": [
                {"device": (seed + number) % devices, "at": f"{moment + 0.13 * (seed % 16):.2f}s"}
                for number, moment in enumerate(moments)
            ]
        }

    return scenario


def those_that_live_go_on(run):
    """Every device that has not failed keeps working."""
    last = {event.device: event for event in run.trace.of("crash", "restart", "end")}
    gone = {device for device, event in last.items() if event.kind != "restart"}
    returned = [event for event in last.values() if event.kind == "end"]
    if 2 * len(returned) > run.config.devices and run.config.template != "original":
        return run.wrong(
            f"{len(returned)} of {run.config.devices} devices return from `run`; at most half may",
            *returned,
            about=about.device(returned[0].device),
        )
    for event in returned:
        run.exempt(event.device, "its run returns, which counts as a failure")
    if len(gone) == run.config.devices:
        return run.nothing_to_judge("all devices have failed or ended")
    entries = {event.device: event for event in run.trace.of("enter")}
    for index in sorted({*range(run.config.devices)} - gone):
        if index not in entries or entries[index].time <= ticks(REPAIR):
            failed = f"; failed: {sorted(gone)}" if gone else ""
            shown = sorted(filter(None, [*last.values(), entries.get(index)]), key=lambda e: e.time)
            reason = f"device {index} does not enter again after {REPAIR} s{failed}"
            return run.wrong(reason, *shown, at_end=True, about=about.device(index))
    return None


def devices_say_that_they_live(run):
    """Devices tell each other that they are alive, even while the token is somewhere else."""
    on_their_way = {}
    for event in run.trace.of("send", "receive"):
        says = event.envelope.cls, words(event.message)
        if event.kind == "receive":
            on_their_way.pop(event.envelope.serial, None)
        elif any(other != says for other in on_their_way.values()):
            return None
        else:
            on_their_way[event.envelope.serial] = says
    reason = "only the token is sent, so no device can notice that another has failed"
    return run.wrong(reason, about=about.device(0))


def words(message):
    """What a message says, whoever it is from and for."""
    return str({name: value for name, value in vars(message).items() if name not in ENDS})


def ring_of(submission):
    """The submission; who has built heartbeats into `TokenRing` has no second class."""
    short = {"devices": (3,), "seeds": 1, "max_time": 10}
    for kind in ("async", "sync"):
        submission = submission.or_improved(
            "TokenRing", devices_say_that_they_live, types=(kind,), **short
        )
    return submission


def ring_satisfies(submission, *judgements, **options):
    """Judge the ring in both types of network."""
    ring = partial(ring_of(submission).runs, **options, **MINUTE)
    if submission.is_original:
        original.satisfy_in_one_type(ring, *judgements)
    else:
        ring().satisfy(*judgements, each=True)


def demand_heartbeats(submission):
    """Demand that a device that hears nothing sends more than once, as no given algorithm does."""
    for alone in range(3):
        others = {"crash": [{"device": other, "at": "0s"} for other in {0, 1, 2} - {alone}]}
        runs = replace(submission, seeds=1, in_turns=False).runs(
            devices=(3,), network=others, max_time=REPAIR, max_messages=200
        )
        for config in runs.configs:  # whatever else a device does that is left alone
            run = graded_run(config)
            sent = run.trace.of("send")
            if len({event.time for event in sent if event.envelope.destination != alone}) > 1:
                return
    silence = run.wrong(
        "a device that hears nothing from the others sends no heartbeats",
        hint="a heartbeat is sent because time has passed, not because a message has arrived",
        about=about.device(alone),
    )
    sentence = "Devices tell each other regularly that they are alive."
    raise runs.blame(run, "as in all others", replace(silence, sentence=sentence))


def entries_of(run):
    """The events in which a device enters the critical section."""
    return list(run.trace.of("enter"))


def handovers(run):
    """The entries of a device that was not the last one inside."""
    pairs = pairwise(entries_of(run))
    return [entry for previous, entry in pairs if entry.device != previous.device]


def demand_that_messages_count(submission):
    """Fail devices that take turns by the clock, which do as well without any message.

    When nothing arrives, the devices of a real ring wait for timeouts, or each makes a token and
    they get in each other's way. Both are allowed here.
    """
    once = replace(ring_of(submission), seeds=1)
    for kind in BOTH if submission.is_original else ("sync",):
        runs = partial(once.runs, types=(kind,), devices=(3,), max_rounds=300, max_time=REPAIR)
        silent_runs = runs(network={"loss": 1}, max_messages=5_000)
        silent = graded_run(silent_runs.configs[0])
        turns = handovers(silent)
        if silent.failures or len(turns) < 4:
            continue
        usual = graded_run(runs(max_messages=50_000).configs[0])
        if not usual.failures and len(turns) >= 0.8 * len(handovers(usual)):
            wrong = silent.wrong(
                "all messages are lost, but the devices take turns as quickly as with messages",
                *turns[:3],
                hint="only the token lets a device enter, and the clock does not",
                about=about.event(turns[0]),
            )
            raise silent_runs.blame(silent, "the run without messages", wrong)


def survives_failures(submission):
    """Whether the ring goes on after a failure in a few runs, however it notices that."""
    probe = replace(submission.aside(), evidence=False, until_failure=True)
    try:
        ring_satisfies(probe, those_that_live_go_on, devices=(3,), seeds=3, network=crash(2))
    except NotPassed:
        return False
    return True


@case(RING, bonus=True, points=1, task="5.1")
def test_the_ring_works_while_nobody_fails(submission):
    """Without failures, devices send heartbeats and keep working, never two at once."""
    ring_satisfies(submission, textbook.MutualExclusion, those_that_live_go_on, seeds=2)
    demand_that_messages_count(submission)
    try:
        demand_heartbeats(ring_of(submission))
    except Failed:
        # Heartbeats are only a rule for a ring that notices failures in another way.
        if not survives_failures(submission):
            raise
        with submission.only_a_rule():
            raise


@case(
    RING,
    bonus=True,
    points=2,
    task="5.2",
    after=[test_the_ring_works_while_nobody_fails],
    hint="two things have to be repaired when a device fails: the ring, and perhaps the token",
)
def test_the_ring_survives_a_failure(submission):
    """When a device fails, with or without the token, the others continue."""
    ring_satisfies(submission, those_that_live_go_on, devices=(3, 5), seeds=7, network=crash(2))
    demand_that_messages_count(submission)


@case(
    RING,
    bonus=True,
    points=2,
    task="5.2",
    after=[test_the_ring_survives_a_failure],
    hint="who creates the new token, and what happens to an old one that turns up again?",
)
def test_a_lost_token_is_replaced_by_one_only(submission):
    """After failures, only one new token is created, so two devices are never inside at once."""
    twice = {"devices": (4, 6), "seeds": 6 if submission.is_original else 2, "network": crash(1, 8)}
    ring_satisfies(submission, textbook.MutualExclusion, those_that_live_go_on, **twice)
    if not submission.is_original:  # whose ring need work in one type of network only
        ring_of(submission).stress(runs=16, types=BOTH).satisfy("mutual_exclusion", "carries_on")
    demand_that_messages_count(submission)


def late_start(devices, seed):
    """The last device is not there before the eighth second."""
    start = f"{8 + 0.17 * (seed % 12):.2f}s"
    return {"crash": [{"device": devices - 1, "at": "0s", "recovery": start, "inbox": "lost"}]}


@case(
    RING,
    bonus=True,
    points=2,
    task="5.3",
    after=[test_the_ring_works_while_nobody_fails],
    hint="how do the others hear of a new device, and how does it learn who else is there?",
)
def test_a_new_device_joins_the_ring(submission):
    """A device that starts late joins the ring and works, and so do all the others."""
    demand_that_messages_count(submission)
    if submission.is_original:
        runs = partial(ring_of(submission).runs, devices=(5,), seeds=2, **MINUTE)
        if original.brings_a_newcomer(runs):
            ring_satisfies(submission, textbook.MutualExclusion, those_that_live_go_on, seeds=1)
            return
    late = {"devices": (3, 5), "seeds": 3, "network": late_start}
    ring_satisfies(submission, textbook.MutualExclusion, those_that_live_go_on, **late)


# -- extracurricular: work that goes on beside


def few_runs(submission):
    """One short run in each type of network."""
    once = replace(submission, seeds=1, in_turns=False)
    return once.runs(devices=(3,), max_rounds=100, max_time=10)


def watch_the_work(submission):
    """A `WorkBeside` that has seen enough runs to tell how the work is done."""
    watcher = WorkBeside()
    for config in few_runs(submission).configs:
        graded_run(config, observers=[watcher], repair=watcher.attach_to)
        if watcher.in_thread and watcher.goes_on:
            break
    return watcher


def why_not_in_thread(watcher):
    """Why no thread does the work while `run` goes on, or an empty string if one does."""
    if not watcher.in_thread:
        return "no thread does the work: `run` itself enters and leaves the critical section"
    return "" if watcher.goes_on else "`run` is blocked until the thread has done the work"


def works_beside(watcher):
    """Whether a device can handle messages while it is inside, with a thread or without."""
    return watcher.listens or not why_not_in_thread(watcher)


def beside(submission):
    """The submission; who has changed an algorithm in its place has no second class for it."""
    changed = submission.or_improved(submission.algorithm.removeprefix("Async"))
    if changed is not submission and works_beside(watch_the_work(changed)):
        return changed
    return submission


def demand_thread(submission, watcher):
    """Fail unless a thread does the work while `run` goes on."""
    if reason := why_not_in_thread(watcher):
        runs = few_runs(submission)
        run = graded_run(runs.configs[0])
        first = entries_of(run)[:1]
        hint = "do_work() should start a thread and return immediately"
        working = [about.call(event.device, "do_work") for event in first]
        wrong = run.wrong(reason, *first, hint=hint, about=working)
        raise runs.blame(run, "as in all others", wrong)


def nobody_enters_unheard(run):
    """Without messages, only a device that has the right from the start can enter."""
    entries = entries_of(run)
    for entry in entries:
        if entry.device != entries[0].device:
            return run.wrong(
                f"devices {entries[0].device} and {entry.device} enter, "
                "although all messages are lost",
                entries[0],
                entry,
                about=about.event(entry),
            )
    return None


def has_no_coordinator(run):
    """The devices agree among themselves, as in the given algorithm, without a coordinator."""
    sends = run.trace.of("send")
    links = [{event.device, event.envelope.destination} for event in sends]
    links = [link for link in links if len(link) == 2]
    if len(set().union(*links)) < 4:  # so few may have a center by chance
        return None
    for center in set.intersection(*links):
        reason = f"every message comes from device {center} or goes to it"
        return run.wrong(reason, at_end=True, about=about.device(center))
    return None


def needs_every_permission(run):
    """As in RicartAgrawala, a device enters only with the permission of all others."""
    for entry in entries_of(run):
        reason = f"device {entry.device} enters without the permission of device 2, which is down"
        return run.wrong(reason, entry, about=about.event(entry))
    return None


def needs_no_idle_device(run):
    """As in the given algorithm, nobody waits for a device that has no part in a request."""
    # A token ring gets fewer entries than this before its token reaches the device that is down.
    if len(entries_of(run)) > run.config.devices:
        return None
    reason = "the devices stop entering because device 2 is down, although it has never asked"
    return run.wrong(reason, at_end=True, about=about.device(2))


def forms_a_ring(run):
    """As in TokenRing, a device sends only to its neighbors."""
    receivers = {}
    for event in run.trace.of("send"):
        others = receivers.setdefault(event.device, set())
        others.update({event.envelope.destination} - {event.device})
        if len(others) > 2:
            reason = f"device {event.device} sends to devices {sorted(others)}"
            return run.wrong(f"{reason}, but on a ring it has only two neighbors", event)
    return None


def uses_no_quorum(run):
    """As in the given algorithm, a requester or a coordinator sends to all other devices."""
    links = {(event.device, event.envelope.destination) for event in run.trace.of("send")}
    devices = range(run.config.devices)
    for sender in devices:
        if all((sender, other) in links for other in devices if other != sender):
            return None
    return run.wrong("no device sends to all the others", at_end=True, about=about.device(0))


WITHOUT_DEVICE_2 = {
    "AsyncCentralised": needs_no_idle_device,
    "AsyncRicartAgrawala": needs_every_permission,
    "AsyncSuzukiKasami": needs_no_idle_device,
}


def demand_the_given_algorithm(submission):
    """Fail a class in which the clock, or another algorithm than its own, lets devices in."""
    checks = [(nobody_enters_unheard, {"loss": 1})]
    if submission.algorithm != "AsyncCentralised":
        checks.append((has_no_coordinator, None))
    if submission.algorithm in WITHOUT_DEVICE_2:
        down = {"crash": [{"device": 2, "at": "0r"}]}
        checks.append((WITHOUT_DEVICE_2[submission.algorithm], down))
    once = replace(submission, seeds=1)
    for check, network in checks:
        runs = once.runs(types=("sync",), devices=(4,), network=network, max_rounds=80)
        # Iterating, unlike `satisfy`, accepts a run in which nobody has a reason to send.
        for run in runs:
            if wrong := check(run):
                sentence = check.__doc__
                raise runs.blame(run, violation=replace(wrong, sentence=sentence))


@case(BESIDE, bonus=True, points=1, task="6")
def test_work_beside_lets_never_two_in(submission):
    """{algorithm}: the work is done in a thread, and at most one device is inside."""
    submission = beside(submission)
    runs = submission.runs(devices=(2, 4), seeds=1, max_rounds=100, max_time=10)
    runs.satisfy("mutual_exclusion", rules=["kept_while_inside"])
    submission.stress(runs=12).satisfy("mutual_exclusion", rules=["kept_while_inside"])
    demand_the_given_algorithm(submission)
    watcher = watch_the_work(submission)
    if works_beside(watcher):  # the aim is reached, so the thread is only the text's way to it
        with submission.only_a_rule():
            demand_thread(submission, watcher)
        # Quorum algorithms also listen without a thread, so this one must be recognizable.
        if why_not_in_thread(watcher):
            shape = forms_a_ring if submission.algorithm == "AsyncTokenRing" else uses_no_quorum
            submission.runs(devices=(9,), seeds=1, mix=(), **LONG).satisfy(shape)
    else:
        demand_thread(submission, watcher)


@case(
    BESIDE,
    bonus=True,
    points=1,
    task="6",
    needs=[test_work_beside_lets_never_two_in],
    hint="does the thread call release(), and which requests are never answered?",
)
def test_work_beside_lets_everyone_in(submission):
    """{algorithm}: every device gets in, repeatedly."""
    submission = beside(submission)
    submission.runs(devices=(2, 3, 5), seeds=1, mix=(), **LONG).satisfy(
        textbook.EveryoneEnters, everyone_works
    )
    submission.runs(devices=(3,), seeds=1, mix=("low_load",), **LONG).satisfy("everyone_enters")
    submission.stress(runs=12).satisfy("deadlock", "everyone_enters")
    demand_the_given_algorithm(submission)
    watcher = watch_the_work(submission)
    if not works_beside(watcher):
        demand_thread(submission, watcher)
