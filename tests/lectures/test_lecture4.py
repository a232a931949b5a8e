"""Lecture 4: mutual exclusion and election.

Five mutex algorithms and two elections are given complete: they shall not be broken. The tasks are
the bonus (a token ring that survives failures) and the extracurricular one (work that goes on
beside).
"""

import re
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from functools import partial, wraps

from emulators.check.mutex import EveryoneEnters, Fairness, MutualExclusion
from emulators.Device import WorkerDevice
from emulators.grading import case
from emulators.grading.verdict import Failed, NotYetImplemented
from emulators.kernel.time_units import ticks
from emulators.simulation.untimed import Bounds

LIVE = ("Centralised", "TokenRing", "RicartAgrawala", "SuzukiKasami")  # Maekawa can deadlock
MUTEX = (*LIVE, "Maekawa")
ELECTIONS = {"ChangRoberts": ("sync", "async"), "Bully": ("sync",)}  # the textbook counts rounds
THREAD = "Thread|Timer|submit|Future|Process"
BESIDE = tuple(f"Async{name}" for name in LIVE)
LONG = {"max_rounds": 200, "max_time": 20}
SLOW = {"latency": (0, 0.6), **LONG}  # messages overtake each other all the time
VERY_LATE = {"model": "sometimes", "delay": "2s", "probability": 0.3, "otherwise": "0.03s"}


def everyone_works(run):
    """Every device works again and again in the critical section; a coordinator need not."""
    entries = Counter(event.device for event in run.trace.of("enter"))
    for device in run.devices:
        index = device._id
        if isinstance(device, WorkerDevice) and entries[index] < 2 and not coordinates(run, index):
            times = {0: "never entered", 1: "entered only once"}[entries[index]]
            return f"device {index} has {times} when the run ends"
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
    """Who received an older message of a device after the newest one, in words."""
    newest = {}
    for event in run.trace.of("receive"):
        sent = event.envelope
        if sent.sender == asked.device and event.time >= asked.time:
            if sent.serial < newest.get(event.device, 0):
                return f"; device {event.device} received its request, and then an older message"
            newest[event.device] = sent.serial
    return ""


def late_messages_undo_nothing(run):
    """Who asks gets in, though some messages are 2 s late and are overtaken by later ones."""
    for asked, until in waits(run):
        if until - asked.time > ticks(30):
            reason = f"device {asked.device} waits for the critical section for more than 30 s"
            return run.wrong(reason + overtaken(run, asked), asked)
    return None


def is_original(submission):
    """Whether a file is on the template of the original course, whose text asks for sync only."""
    return not re.search(r"RING_STEP|exercises\.exercise4", submission.text)


def only_sleeps(submission):
    """Whether the class is the given one, with pauses to watch it."""
    return "sleep(" in submission.source() and submission.is_as_given(submission.algorithm)


def unless_it_depends_on_time(judge):
    """Spare a class that is only slowed down, and a `TokenRing` with heartbeats.

    No time-out is right for every delay.
    """

    @wraps(judge)
    def as_given(submission):
        try:
            judge(submission)
        except Failed as failed:
            if failed.expected != MutualExclusion.sentence and only_sleeps(submission):
                raise NotYetImplemented(
                    f"{submission.algorithm} is as given, but too slow to judge: remove `sleep`"
                ) from None
            ring = replace(submission, algorithm=RING)
            if submission.algorithm != "TokenRing" or ring_of(ring) is ring:
                raise
            raise NotYetImplemented(
                f"not asked of a TokenRing with heartbeats, which task 5 judges: {failed.happened}"
            ) from None

    return as_given


# -- given


@case(
    MUTEX,
    given=True,
    hint="what lets a device enter before the one that is inside has left?",
)
@unless_it_depends_on_time
def test_never_two_are_inside(submission):
    """{algorithm}: at most one device is in the critical section (ME1)."""
    runs = submission.runs(devices=(2, 3, 5), seeds=5, **LONG)
    # judged as one: where messages are slow, Maekawa can be stuck before anybody has entered
    runs.configs += submission.runs(types=("async",), devices=(3, 6), seeds=5, **SLOW).configs
    runs.satisfy(MutualExclusion)
    submission.schedules(devices=2, states=2_000).satisfy("mutual_exclusion")


@case(
    LIVE,
    given=True,
    needs=[test_never_two_are_inside],
    hint="follow the request of the device that waits: who got it, and who never answered?",
)
@unless_it_depends_on_time
def test_everyone_gets_in(submission):
    """{algorithm}: every device that wants to enter gets in, again and again (ME2)."""
    submission.runs(devices=(2, 3, 5), seeds=4, max_rounds=300, max_time=30).satisfy(
        EveryoneEnters, Fairness, everyone_works
    )
    submission.schedules(devices=3, states=1_500, bounds=Bounds(work=1)).satisfy("can_finish")


@case(
    LIVE,
    given=True,
    needs=[test_everyone_gets_in],
    hint="an old message may come after a newer one: does it undo what that one said?",
)
@unless_it_depends_on_time
def test_late_messages_do_no_harm(submission):
    """{algorithm}: everyone gets in, however late some of the messages are."""
    submission.runs(
        types=("async",), devices=(3,), seeds=8, network={"latency": VERY_LATE}, max_time=200
    ).satisfy(MutualExclusion, late_messages_undo_nothing)


def all_name_the_largest(run):
    """All devices that are alive name the same leader, the largest index among them."""
    failed = {event.device for event in run.trace.of("crash")}
    living = [index for index in range(run.config.devices) if index not in failed]
    for index in living:
        if run.number_printed(index) != living[-1]:
            text = run.results[index].strip()
            return f"device {index} prints “{text}”; the leader is device {living[-1]}"
    return None


@case(
    tuple(ELECTIONS),
    given=True,
    hint="who tells the others, and who has heard it when the run ends?",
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
    """{algorithm}: when the largest device has failed, the others agree on the next."""
    submission.runs(
        types=("sync",), devices=(3, 5), seeds=5, network=the_largest_has_failed
    ).satisfy(all_name_the_largest)


# -- bonus: a token ring that survives failures

RING = "HeartbeatTokenRing"
ENDS = ("_source", "_destination")
LATE = 30  # virtual seconds after which everything has to be repaired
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
    """The devices that have not failed work on, each of them."""
    last = {event.device: event.kind for event in run.trace.of("crash", "restart", "end")}
    gone = {device for device, kind in last.items() if kind != "restart"}
    late = {event.device for event in run.trace.of("enter") if event.time > ticks(LATE)}
    for device in run.devices:
        if device._id not in gone | late:
            failed = f"; failed: {sorted(gone)}" if gone else ""
            return f"device {device._id} does not enter any more after {LATE} s{failed}"
    return None


def newcomer(run):
    """The device that says nothing in the first second, and works later; None where all speak."""
    spoke = {}
    for event in run.trace.of("send"):
        spoke.setdefault(event.device, event.time)
    late = [device for device, time in spoke.items() if time > ticks(1)]
    return next((one for one in late if any(e.device == one for e in run.trace.of("enter"))), None)


def devices_say_that_they_live(run):
    """Devices tell each other that they are alive, also while the token is somewhere else."""
    on_their_way = {}
    for event in run.trace.of("send", "receive"):
        says = event.envelope.cls, words(event.message)
        if event.kind == "receive":
            on_their_way.pop(event.envelope.serial, None)
        elif any(other != says for other in on_their_way.values()):
            return None
        else:
            on_their_way[event.envelope.serial] = says
    return "nothing but the token is sent: nobody can notice that a device has failed"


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
    """Judge the ring in both types of network; by the text of the original course one is enough."""
    ring = partial(ring_of(submission).runs, **options, **MINUTE)
    if not is_original(submission):
        ring().satisfy(*judgements)
        return
    try:
        ring(types=("sync",)).satisfy(*judgements)
    except Failed as in_rounds:
        try:
            replace(ring(types=("async",)), shown=False).satisfy(*judgements)
        except Failed:
            raise in_rounds from None


@case(RING, bonus=True, points=1, task="5.1", hint="does a heartbeat take the place of a token?")
def test_the_ring_works_while_nobody_fails(submission):
    """While nobody fails, every device works again and again, and never two at once."""
    ring_satisfies(
        submission, MutualExclusion, those_that_live_go_on, devices_say_that_they_live, seeds=4
    )


@case(
    RING,
    bonus=True,
    points=2,
    task="5.2",
    needs=[test_the_ring_works_while_nobody_fails],
    hint="two things have to be repaired when a device fails: the ring, and perhaps the token",
)
def test_the_ring_survives_a_failure(submission):
    """When a device fails, with the token or without it, the others go on."""
    ring_satisfies(submission, those_that_live_go_on, devices=(3, 5), seeds=8, network=crash(2))


@case(
    RING,
    bonus=True,
    points=2,
    task="5.2",
    needs=[test_the_ring_survives_a_failure],
    hint="who makes the new token, and what happens to an old one that turns up again?",
)
def test_a_lost_token_is_replaced_by_one_only(submission):
    """After failures there is one new token: never are two devices inside."""
    ring_satisfies(
        submission,
        MutualExclusion,
        those_that_live_go_on,
        devices=(4, 6),
        seeds=6,
        network=crash(1, 8),
    )


def late_start(devices, seed):
    """The last device is not there before the eighth second."""
    return {
        "crash": [
            {
                "device": devices - 1,
                "at": "0s",
                "recovery": f"{8 + 0.17 * (seed % 12):.2f}s",
                "inbox": "lost",
            }
        ]
    }


@case(
    RING,
    bonus=True,
    points=2,
    task="5.3",
    needs=[test_the_ring_works_while_nobody_fails],
    hint="how do the others hear of a new device, and how does it learn who else is there?",
)
def test_a_new_device_joins_the_ring(submission):
    """A device that starts late joins the ring: it works, and so do all others."""
    for kind in ("async", "sync") if is_original(submission) else ("async",):
        made = ring_of(submission).runs(types=(kind,), devices=(5,), seeds=2, **MINUTE)
        with suppress(Failed):  # it need not work in both
            if all(newcomer(run) is not None for run in replace(made, shown=False)):
                return  # it brings its own newcomer, and the runs above were all right
    ring_satisfies(
        submission,
        MutualExclusion,
        those_that_live_go_on,
        devices=(3, 5),
        seeds=4,
        network=late_start,
    )


# -- extracurricular: work that goes on beside


def beside(submission):
    """The submission; who has changed an algorithm in its place has no second class for it."""
    given = submission.algorithm.removeprefix("Async")
    has_thread = re.search(THREAD, submission.source(given))
    return submission.or_improved(given) if has_thread else submission


@case(
    BESIDE,
    bonus=True,
    points=1,
    task="6",
    hint="a device that works in a thread must know that it is inside, or it enters once more",
)
def test_work_beside_lets_never_two_in(submission):
    """{algorithm}: work goes on in a thread, and at most one device is inside."""
    submission = beside(submission)
    runs = submission.runs(devices=(2, 3, 5), seeds=5, **LONG)
    if not re.search(THREAD, submission.source()):
        raise Failed("no thread is started: `do_work` returns when the work is done")
    runs.satisfy(MutualExclusion)


@case(
    BESIDE,
    bonus=True,
    points=1,
    task="6",
    needs=[test_work_beside_lets_never_two_in],
    hint="release() is called by another thread: which requests are answered by nobody?",
)
def test_work_beside_lets_everyone_in(submission):
    """{algorithm}: every device gets in, again and again."""
    beside(submission).runs(devices=(2, 3, 5), seeds=5, **LONG).satisfy(
        EveryoneEnters, everyone_works
    )
