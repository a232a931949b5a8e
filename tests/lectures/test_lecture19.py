"""Lecture 19: two-phase commit, with a fault at every message of a run, and with pairs of them."""

from dataclasses import replace
from functools import partial

from emulators.api.lectures import about, required
from emulators.api.suites import Adversary, NotYetImplemented, case
from lectures.lecture19_commit.given import ABORTED, COMMITTED, COORDINATOR, PREPARED, REFUSED
from lectures.lecture19_commit.properties import entry_of

NOBODY = -1
SHORT, LONG = 0.3, 5.0  # seconds: less than any timeout of the text, and more than two
MOST_MESSAGES = 60  # of one run that are hit by a fault; a program that floods has more


def runs(submission, closed=NOBODY, show="", **options):
    usual = {"types": ("async",), "devices": (3,), "seeds": 1, "max_messages": 3_000}
    return submission.runs(settings={"CLOSED": closed, "SHOW": show}, **usual | options)


# -- faults: what an adversary can do when a message is sent


def lose(adversary, send):
    adversary.lose(send)


def late(seconds):
    return lambda adversary, send: adversary.hold(send, seconds)


def twice(seconds):
    return lambda adversary, send: adversary.after(seconds, partial(adversary.repeat, send))


def crash(outage):
    """The sender does nothing after this send. Without an outage it stays down."""
    return lambda adversary, send: adversary.crash(send.device, outage)


def both_crash(outage):
    """The sender crashes, and so does the receiver when it has had the message."""

    def fault(adversary, send):
        adversary.crash(send.device, outage)
        adversary.after(0.15, partial(adversary.crash, send.envelope.destination, outage))

    return fault


def crash_and_cut(bank):
    """The sender crashes, and is soon back; but a bank is out of reach for a long time."""

    def fault(adversary, send):
        adversary.crash(send.device, SHORT)
        adversary.after(0.15, partial(adversary.cut, [bank], heal_after=LONG))

    return fault


class AtMessages(Adversary):
    """Causes faults at some messages, which are numbered in the order in which they are sent.

    It counts in `sent` all messages but the repetitions that come when all is decided.
    """

    def __init__(self, faults, sent):
        self.faults, self.sent = faults, sent
        self.number, self.kinds = 0, set()

    def on_log(self, event):
        if entry_of(event):
            self.sent.update(range(self.number))

    def on_send(self, event):
        kind = event.device, event.envelope.destination, event.envelope.cls
        if kind not in self.kinds:
            self.kinds.add(kind)
            self.sent.add(self.number)
        if self.number in self.faults:
            self.faults[self.number](self, event)
        self.number += 1


def at_each_message(submission, *choices, promises="all", before=None, **options):
    """Judge the run with the faults `before`. Then add each fault of the first choice to each
    later message of that run, and go on in the same way with the other choices.
    """
    before, sent = before or {}, set()
    same_run = replace(submission, seeds=1)  # another seed numbers the messages differently
    runs(same_run, adversary=partial(AtMessages, before, sent), **options).satisfy(promises)
    later = sorted(number for number in sent if number > max(before, default=-1))
    for number in later[:MOST_MESSAGES] if choices else ():
        for fault in choices[0]:
            faults = before | {number: fault}
            at_each_message(submission, *choices[1:], promises=promises, before=faults, **options)


class WhenAllHavePrepared(Adversary):
    """Crashes the coordinator before it has the last vote, and restarts it a minute later."""

    def __init__(self):
        self.prepared = set()

    def on_log(self, event):
        if entry_of(event) == PREPARED and event.device not in self.prepared:
            self.prepared.add(event.device)
            if len(self.prepared) == len(self.run.ids) - 1:
                self.crash(COORDINATOR, restart_after=60)


# -- judgements


def the_uncertain_wait(run):
    """If all have voted yes and none has heard the decision, all wait for the coordinator."""
    crash = next(run.trace.of("crash"), None)
    if crash is None:
        prepared = {event.device for event in run.trace.of("log") if entry_of(event) == PREPARED}
        idle = sorted({*range(COORDINATOR + 1, run.config.devices)} - prepared)
        return run.wrong(
            "not every account prepares, although none is closed and nothing fails",
            about=[about.missing(bank, "prepare") for bank in idle[:1]],
        )
    for event in run.trace.of("log", "restart"):
        if event.kind == "restart":
            break
        if entry_of(event) in (COMMITTED, ABORTED):
            other = "abort, as a vote was lost" if entry_of(event) == COMMITTED else "commit"
            return run.wrong(
                f"device {event.device} has voted yes, and has {entry_of(event)} "
                "while the coordinator is down",
                crash,
                event,
                hint=f"can it tell this run from one in which the coordinator decided to {other}?",
                about=about.event(event),
            )
    return None


def shows_blocking(outcomes, run):
    """Return what is wrong unless one bank is blocked, and the other has one of these outcomes."""
    scenario = about.value(COORDINATOR, "BLOCKING")  # a constant of the file
    if run.liars or any(run.trace.of("corrupt", "pause")):
        reason = "in this scenario devices lie or stand still; use crashes and cut links"
        return run.wrong(reason, about=scenario)
    entries = [event for event in run.trace.of("log") if entry_of(event)]
    last = {event.device: entry_of(event) for event in entries}
    fates = {event.device: event.kind for event in run.trace.of("crash", "restart")}
    states = {bank: last.get(bank, "done nothing") for bank in (1, 2)}
    told = " and ".join(f"device {bank} has {state}" for bank, state in states.items())
    down = {device for device, fate in fates.items() if fate == "crash"}
    if COORDINATOR not in down:
        problem = "the coordinator is not down in the end"
    elif not any(states[bank] == PREPARED for bank in states.keys() - down):
        problem = f"no bank that is up is blocked: in the end {told}"
    elif not {*outcomes} & {*states.values()}:
        problem = f"no bank has {outcomes[0]}: in the end {told}"
    else:
        return None
    return run.wrong(
        problem, *run.trace.of("crash", "restart", "partition"), *entries, about=scenario
    )


def blocked_beside_a_commit(run):
    """The coordinator is down, one bank has committed, and the other has voted yes and waits."""
    return shows_blocking((COMMITTED,), run)


def blocked_beside_an_abort(run):
    """The coordinator is down, one bank has aborted, and the other has voted yes and waits."""
    return shows_blocking((ABORTED, REFUSED), run)


def show(submission, name, judgement):
    for run in runs(submission, types=("sync",)):
        scenarios = required(run.module, "BLOCKING")
        if isinstance(scenarios, dict) and not scenarios.get(name):
            raise NotYetImplemented(f'BLOCKING["{name}"] is empty')
    runs(submission, show=name, types=("sync",)).satisfy(judgement)


# -- task 2

BOTH = ("sync", "async")


@case("TwoPhaseCommit", task="2")
def test_all_commit(submission):
    """If all can commit and nothing fails, all commit."""
    runs(submission, types=BOTH, devices=(3, 4, 6), seeds=2).satisfy("all")


@case("TwoPhaseCommit", task="2", needs=[test_all_commit])
def test_one_no_aborts_all(submission):
    """If one account refuses, all abort."""
    for closed in (1, 2, 3):
        runs(submission, closed, types=BOTH, devices=(4,), seeds=2).satisfy("all")


# -- task 3


@case("TwoPhaseCommit", task="3", needs=[test_one_no_aborts_all])
def test_a_lost_message(submission):
    """Whichever one or two messages are lost, all decide the same."""
    at_each_message(submission, [lose], closed=2)
    at_each_message(submission, [lose], [lose])


@case("TwoPhaseCommit", task="3", needs=[test_a_lost_message])
def test_a_late_message(submission):
    """Whichever message comes late or twice, all decide the same, and once."""
    at_each_message(submission, [twice(0), twice(LONG), late(0.7), late(1.5), late(LONG)])
    at_each_message(submission, [twice(0), twice(LONG)], closed=2)
    for choices in (([twice(0)], [lose]), ([lose], [twice(0)])):
        at_each_message(submission, *choices)


@case("TwoPhaseCommit", task="3", needs=[test_a_lost_message])
def test_a_device_that_stays_down(submission):
    """If a device is down for good, all others decide, unless they wait for the coordinator."""
    for bank in (1, 2):
        runs(submission, network={"crash": [{"device": bank, "at": "0s"}]}).satisfy("all")
    at_each_message(submission, [crash(None)], devices=(4,))


# -- task 4


@case("TwoPhaseCommit", points=2, task="4", needs=[test_a_lost_message])
def test_a_crash_after_each_send(submission):
    """After whichever send a device crashes and restarts, all decide the same."""
    outages = [crash(0), crash(SHORT), crash(LONG)]
    at_each_message(submission, outages)
    at_each_message(submission, outages, closed=2)
    at_each_message(submission, [crash(SHORT)], types=("sync",), devices=(4,))


@case("TwoPhaseCommit", task="4", needs=[test_a_crash_after_each_send])
def test_the_uncertain_wait(submission):
    """Participants that have voted yes wait for the coordinator, however long it is down."""
    runs(submission, devices=(3, 4), adversary=WhenAllHavePrepared).satisfy(
        the_uncertain_wait, "all"
    )


@case("TwoPhaseCommit", points=2, task="4", needs=[test_a_crash_after_each_send])
def test_a_crash_and_another_fault(submission):
    """All decide the same if a crash follows another fault, or another fault follows it."""
    at_each_message(submission, [both_crash(SHORT), both_crash(LONG), *map(crash_and_cut, (1, 2))])
    at_each_message(submission, [lose, crash(SHORT)], [crash(SHORT)])


@case("TwoPhaseCommit", task="4", needs=[test_a_late_message, test_a_crash_and_another_fault])
def test_against_the_adversary(submission):
    """All promises hold against losses, delays, copies, partitions and crashes together."""
    submission.stress(runs=60, settings={"SHOW": ""}).satisfy("all")


# -- task 5

WHEN = "follow the run without faults: in which round is each message sent, and received?"


@case("TwoPhaseCommit", task="5", needs=[test_a_device_that_stays_down], hint=WHEN)
def test_blocked_beside_a_commit(submission):
    """In your scenario "commit", a bank is blocked while the other has committed."""
    show(submission, "commit", blocked_beside_a_commit)


@case("TwoPhaseCommit", task="5", needs=[test_a_device_that_stays_down], hint=WHEN)
def test_blocked_beside_an_abort(submission):
    """In your scenario "abort", a bank is blocked while the other has aborted."""
    show(submission, "abort", blocked_beside_an_abort)


# -- task 6


@case("CooperativeCommit", bonus=True, task="6")
def test_asking_ends_the_wait(submission):
    """Without the coordinator, all decide if one has the decision, or has not voted yes."""
    at_each_message(submission, [crash(None)], devices=(4,))
    at_each_message(submission, [crash(None)], devices=(4,), closed=3, types=("sync",))
    at_each_message(submission, [crash(None)], [lose, crash(LONG)])


@case("CooperativeCommit", bonus=True, task="6", needs=[test_asking_ends_the_wait])
def test_asking_is_no_guessing(submission):
    """If nobody who is up knows the outcome, all wait; and all other promises still hold."""
    runs(submission, devices=(3, 4), adversary=WhenAllHavePrepared).satisfy(
        the_uncertain_wait, "all"
    )
    at_each_message(submission, [both_crash(LONG)], devices=(4,))
    only_bank_1_is_impatient = {"clock": [{"device": [COORDINATOR, 2], "drift": -0.9}]}
    at_each_message(submission, [late(3)], promises="atomicity", network=only_bank_1_is_impatient)
    submission.stress(runs=40, settings={"SHOW": ""}).satisfy("all")
