"""Lecture 19: two-phase commit, with a fault at every message of a run, and with pairs of them."""

from contextlib import suppress
from dataclasses import replace
from functools import partial

from emulators.api.lectures import about, required
from emulators.api.suites import Adversary, Failed, NotYetImplemented, case
from lectures.lecture19_commit.given import (
    ABORTED,
    COMMITTED,
    COORDINATOR,
    PREPARED,
    REFUSED,
    Decision,
)
from lectures.lecture19_commit.properties import entry_of
from lectures.lecture19_commit.rules import KeptPromise, SoundDecision

NOBODY = -1
SHORT, LONG = 0.3, 5.0  # seconds: less than any timeout of the text, and more than two
PATIENCE, OUTAGE = 11.0, 65.0  # more than a coordinator waits for votes; more than many tries
MOST_MESSAGES = 60  # of one run that are hit by a fault; a program that floods has more
SAFETY = ("validity", "atomicity")
RULES = ("coordinator_rules", "participant_rules")
ONLY_BANK_1_IS_IMPATIENT = {"clock": [{"device": [COORDINATOR, 2], "drift": -0.9}]}


def runs(submission, closed=NOBODY, show="", **options):
    usual = {"types": ("async",), "devices": (3,), "seeds": 1, "max_messages": 3_000, "mix": ()}
    return submission.runs(settings={"CLOSED": closed, "SHOW": show}, **usual | options)


def satisfy(submission, chosen_runs, *guarantees):
    """Check runs, by default for all promises.

    A program that breaks a rule must still keep the part of the rules that atomicity rests on.
    """
    guarantees = guarantees or promises_of(submission)
    if not submission.has_broken_a_rule:
        chosen_runs.satisfy(*guarantees, rules=RULES)
    if submission.has_broken_a_rule:
        chosen_runs.satisfy(SoundDecision, KeptPromise, *guarantees)


def promises_of(submission):
    return [name for name in submission.promises if name not in RULES]


def far_away(bank):
    """Return a network in which one bank is as slow as it may be, and all others are fast."""
    slow = {"from": COORDINATOR, "to": bank, "both": True, "latency": "0.09s"}
    return {"latency": "0.01s", "link": [slow]}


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


def receiver_crashes(outage, after=0.15):
    return lambda adversary, send: adversary.after(
        after, partial(adversary.crash, send.envelope.destination, outage)
    )


def banks_crash(outage, *banks, after=0.15):
    """Some banks crash, by default when the message has arrived."""

    def fault(adversary, send):
        for bank in banks:
            adversary.after(after, partial(adversary.crash, bank, outage))

    return fault


def cut_off(bank, seconds):
    """A bank is out of reach when the message has arrived."""
    return lambda adversary, send: adversary.after(
        0.15, partial(adversary.cut, [bank], heal_after=seconds)
    )


def link_fails(seconds):
    """The message is lost, and its sender and receiver cannot reach each other for a while."""

    def fault(adversary, send):
        adversary.lose(send)
        adversary.cut([send.device], [send.envelope.destination], heal_after=seconds)

    return fault


def link_stalls(seconds):
    """The message is late, and so are all that follow it to the same receiver meanwhile."""

    def fault(adversary, send):
        adversary.stalled[send.device, send.envelope.destination] = send.seconds + seconds

    return fault


def all_come_again(seconds):
    def repeat_all(adversary):
        for send in adversary.sends[:MOST_MESSAGES]:
            adversary.repeat(send)

    return lambda adversary, send: adversary.after(seconds, partial(repeat_all, adversary))


def together(*faults):
    def fault(adversary, send):
        for part in faults:
            part(adversary, send)

    return fault


class AtMessages(Adversary):
    """Causes faults at some messages, which are numbered in the order in which they are sent.

    It counts in `sent` all messages but the repetitions that come when all is decided.
    """

    def __init__(self, faults, sent):
        self.faults, self.sent = faults, sent
        self.sends, self.kinds, self.stalled = [], set(), {}

    def on_log(self, event):
        if entry_of(event):
            self.sent.update(range(len(self.sends)))

    def on_send(self, event):
        number, link = len(self.sends), (event.device, event.envelope.destination)
        self.sends.append(event)
        if (link, event.envelope.cls) not in self.kinds:
            self.kinds.add((link, event.envelope.cls))
            self.sent.add(number)
        if number in self.faults:
            self.faults[number](self, event)
        if event.seconds < self.stalled.get(link, 0):
            self.hold(event, self.stalled[link] - event.seconds)


def at_each_message(submission, *choices, promises=(), **options):
    """Judge a run without faults. Then add each fault of the first choice to each message of that
    run, and go on in the same way with the later messages and the other choices.
    """
    same_run = runs(replace(submission, seeds=1), **options)  # as the messages are numbered

    def judge(faults, choices):
        sent = set()
        attacked = replace(same_run, adversary=lambda config: AtMessages(faults, sent))
        satisfy(submission, attacked, *promises)
        later = sorted(number for number in sent if number > max(faults, default=-1))
        for number in later[:MOST_MESSAGES] if choices else ():
            for fault in choices[0]:
                judge(faults | {number: fault}, choices[1:])

    judge({}, choices)


def against_the_adversary(submission, runs, **bounds):
    satisfy(submission, submission.stress(runs=runs, settings={"SHOW": ""}, **bounds))


class WhenAllHavePrepared(Adversary):
    """Crashes the coordinator before it has the last vote, and restarts it a minute later."""

    def __init__(self):
        self.prepared = set()

    def on_log(self, event):
        if entry_of(event) == PREPARED and event.device not in self.prepared:
            self.prepared.add(event.device)
            if len(self.prepared) == len(self.run.ids) - 1:
                self.crash(COORDINATOR, restart_after=60)


# -- stories


def is_decision(message):
    return isinstance(message, Decision)


def votes_are_held(story):
    """Let the coordinator decide without the vote of bank 1, and keep that from all banks."""
    story.call("bank", (1, 2))
    story.call("coordinator", (COORDINATOR,))
    votes = story.hold(lambda message: message.source == 1, "the messages from bank 1")
    return votes, story.lose(is_decision, "all decisions")


def a_bank_is_never_asked(story):
    story.call("bank", (1, 2))
    story.lose(lambda message: message.destination == 2, "the messages to bank 2")
    story.wait(PATIENCE)


def an_account_is_closed_at_the_start(bank):
    """`CLOSED` does not name this bank, so only its vote can tell the others."""

    def it_is_closed_before_it_is_asked(story):
        story.call("bank", (1, 2))
        story.cue(bank, "close_from_outside")
        story.wait(PATIENCE)

    return it_is_closed_before_it_is_asked


def a_vote_comes_after_the_decision(story):
    votes, decisions = votes_are_held(story)
    story.wait(PATIENCE, lambda devices: decisions.events)
    votes.end()
    story.wait(SHORT)
    decisions.end()
    story.wait(LONG)


def no_vote_and_no_decision_comes(story):
    """A coordinator that asks again has to get the vote again."""
    votes_are_held(story)
    story.wait(PATIENCE + LONG)


def an_abort_is_cut_short(story):
    votes_are_held(story)
    crashed = story.crash_after(is_decision, "a Decision")
    if story.reach(lambda devices: crashed.events, PATIENCE, "the coordinator has sent a Decision"):
        story.restart(COORDINATOR)
        story.heal()
        story.wait(LONG)


def a_bank_is_asked_before_it_votes(then_it_crashes):
    def the_prepare_is_held(story):
        def is_answer(message):
            return (message.source, message.destination) == (2, 1)

        story.call("bank", (1, 2))
        story.hold(
            lambda sent: (sent.source, sent.destination) == (COORDINATOR, 2),
            "the messages from the coordinator to bank 2",
        )
        answers = story.lose(is_answer, "the answers from bank 2")
        if then_it_crashes:
            story.crash_after(is_answer, "an answer")
        situation = "a bank answers another bank before it has voted"
        if story.reach(lambda devices: answers.events, PATIENCE, situation) and then_it_crashes:
            story.restart(2)
        story.heal()
        story.wait(LONG)

    return the_prepare_is_held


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
            other = "abort because a vote was lost" if entry_of(event) == COMMITTED else "commit"
            return run.wrong(
                f"device {event.device} voted yes, but has {entry_of(event)} while the "
                "coordinator is down",
                crash,
                event,
                hint="can it tell this run apart from one in which the coordinator decided to "
                f"{other}?",
                about=about.event(event),
            )
    return None


def shows_blocking(outcomes, run):
    """Return what is wrong unless one bank is blocked, and the other has one of these outcomes."""
    scenario = about.value(COORDINATOR, "BLOCKING")  # a constant of the file
    if run.liars or any(run.trace.of("corrupt", "pause")):
        reason = "this scenario has lying or paused devices; use only crashes and cut links"
        return run.wrong(reason, about=scenario)
    entries = [event for event in run.trace.of("log") if entry_of(event)]
    last = {event.device: entry_of(event) for event in entries}
    fates = {event.device: event.kind for event in run.trace.of("crash", "restart")}
    states = {bank: last.get(bank, "done nothing") for bank in (1, 2)}
    told = " and ".join(f"device {bank} has {state}" for bank, state in states.items())
    down = {device for device, fate in fates.items() if fate == "crash"}
    if COORDINATOR not in down:
        problem = "the coordinator is not down at the end"
    elif not any(states[bank] == PREPARED for bank in states.keys() - down):
        problem = f"no bank that is up is blocked: at the end, {told}"
    elif not {*outcomes} & {*states.values()}:
        problem = f"no bank has {outcomes[0]}: at the end, {told}"
    else:
        return None
    faults = run.trace.of("crash", "restart", "partition")
    return run.wrong(problem, *faults, *entries, at_end=True, about=scenario)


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
    # A bank that would not have decided anyway, or decides as it likes, shows nothing.
    runs(submission, types=("sync",)).satisfy(*promises_of(submission))
    runs(submission, show=name, types=("sync",)).satisfy(judgement, *SAFETY)


# -- task 2

BOTH = ("sync", "async")


def require_every_vote(submission):
    """Fail a program that commits without the vote of a bank.

    Timeouts belong to task 3, so a device may get stuck or fail while it waits for that vote.
    """
    with suppress(NotYetImplemented):
        try:
            runs(submission, story=a_bank_is_never_asked).satisfy(*SAFETY)
        except Failed as failure:
            if failure.check in SAFETY:
                raise


@case("TwoPhaseCommit", task="2")
def test_all_commit(submission):
    """If every bank can commit and nothing fails, they all commit, but not before all vote."""
    satisfy(submission, runs(submission, types=BOTH, devices=(3, 4, 6)))
    satisfy(submission, runs(submission, devices=(4,), network=far_away(2)))
    require_every_vote(submission)


@case("TwoPhaseCommit", task="2", after=[test_all_commit])
def test_one_no_aborts_all(submission):
    """If one account refuses, all banks abort."""
    for closed in (1, 2, 3):
        satisfy(submission, runs(submission, closed, types=BOTH, devices=(4,)))
    for closed, slow in ((1, 1), (1, 2), (2, 1), (2, 2)):
        satisfy(submission, runs(submission, closed, network=far_away(slow)))
    for story in map(an_account_is_closed_at_the_start, (1, 2)):
        satisfy(submission, runs(submission, story=story), *SAFETY)
    against_the_adversary(submission, 6, faults=())


# -- task 3


@case("TwoPhaseCommit", task="3", after=[test_one_no_aborts_all])
def test_a_lost_message(submission):
    """All banks reach the same decision if any one or two messages are lost."""
    at_each_message(submission, [lose, link_fails(PATIENCE)], closed=2)
    at_each_message(submission, [lose], [lose])
    at_each_message(submission, [link_fails(OUTAGE)])
    satisfy(submission, runs(submission, story=no_vote_and_no_decision_comes), *SAFETY)


@case("TwoPhaseCommit", task="3", after=[test_a_lost_message])
def test_a_late_message(submission):
    """All banks reach the same decision, once, if any message is delayed or duplicated."""
    at_each_message(submission, [twice(LONG), late(0.7), link_stalls(PATIENCE)])
    at_each_message(submission, [twice(LONG), late(LONG)], closed=2)
    at_each_message(submission, [lose], network={**far_away(2), "duplicate": 1})
    at_each_message(submission, [link_stalls(3)], promises=SAFETY, network=ONLY_BANK_1_IS_IMPATIENT)
    satisfy(submission, runs(submission, story=a_vote_comes_after_the_decision), *SAFETY)
    against_the_adversary(submission, 16, faults=("loss", "duplicate", "delay", "partition"))


@case("TwoPhaseCommit", task="3", after=[test_a_lost_message])
def test_a_device_that_stays_down(submission):
    """If a device stays down, the others decide, unless they must wait for the coordinator."""
    for bank in (1, 2):
        satisfy(submission, runs(submission, network={"crash": [{"device": bank, "at": "0s"}]}))
    at_each_message(submission, [crash(None)], devices=(4,))
    at_each_message(submission, [together(twice(SHORT), crash(None))])
    at_once = [banks_crash(None, bank, after=0) for bank in (1, 2)]
    at_each_message(submission, [together(lose, stop) for stop in (banks_crash(None, 1), *at_once)])


# -- task 4


@case("TwoPhaseCommit", points=2, task="4", after=[test_a_lost_message])
def test_a_crash_after_each_send(submission):
    """All banks reach the same decision if a device crashes and restarts after any send."""
    at_each_message(submission, [crash(0), crash(SHORT), crash(LONG)])
    at_each_message(submission, [crash(SHORT)], closed=2)
    at_each_message(submission, [crash(SHORT)], types=("sync",), devices=(4,))


@case("TwoPhaseCommit", task="4", after=[test_a_crash_after_each_send])
def test_the_uncertain_wait(submission):
    """Participants that have voted yes wait for the coordinator, however long it is down."""
    outage = runs(submission, devices=(3, 4), adversary=WhenAllHavePrepared)
    satisfy(submission, outage, the_uncertain_wait, *promises_of(submission))


@case("TwoPhaseCommit", points=2, task="4", after=[test_a_crash_after_each_send])
def test_a_crash_and_another_fault(submission):
    """All banks reach the same decision if another fault precedes or follows a crash."""
    forgets = [
        together(receiver_crashes(SHORT), all_come_again(1)),
        together(link_stalls(3), receiver_crashes(SHORT, after=2.5)),
    ]
    others = [
        together(crash(LONG), receiver_crashes(LONG)),
        together(lose, crash(None), receiver_crashes(SHORT)),
        *(together(crash(SHORT), cut_off(bank, PATIENCE)) for bank in (1, 2)),
    ]
    at_each_message(submission, [*forgets, *others])
    at_each_message(submission, forgets[:1], closed=2)
    at_each_message(submission, [lose, crash(SHORT)], [crash(SHORT)])
    satisfy(submission, runs(submission, story=an_abort_is_cut_short), *SAFETY)


@case("TwoPhaseCommit", task="4", after=[test_a_late_message, test_a_crash_and_another_fault])
def test_against_the_adversary(submission):
    """All properties hold under a mix of losses, delays, duplicates, partitions and crashes."""
    satisfy(submission, runs(submission))  # to abort always would survive any fault
    against_the_adversary(submission, 30)


# -- task 5

WHEN = "follow the run without faults: in which round is each message sent and received?"


@case("TwoPhaseCommit", task="5", after=[test_a_device_that_stays_down], hint=WHEN)
def test_blocked_beside_a_commit(submission):
    """In your scenario "commit", a bank is blocked while the other has committed."""
    show(submission, "commit", blocked_beside_a_commit)


@case("TwoPhaseCommit", task="5", after=[test_a_device_that_stays_down], hint=WHEN)
def test_blocked_beside_an_abort(submission):
    """In your scenario "abort", a bank is blocked while the other has aborted."""
    show(submission, "abort", blocked_beside_an_abort)


# -- task 6


@case("CooperativeCommit", bonus=True, task="6")
def test_asking_ends_the_wait(submission):
    """Without the coordinator, all banks decide if one knows the decision or has not voted yes."""
    at_each_message(submission, [crash(None)], devices=(4,))
    at_each_message(submission, [crash(None)], devices=(4,), closed=3, types=("sync",))
    at_each_message(submission, [crash(None)], [lose])
    others = (cut_off(1, OUTAGE), banks_crash(SHORT, 1, 2))
    at_each_message(submission, [together(crash(None), other) for other in others])
    at_each_message(submission, [together(crash(None), banks_crash(None, 2))], devices=(4,))


@case("CooperativeCommit", bonus=True, task="6", after=[test_asking_ends_the_wait])
def test_asking_is_no_guessing(submission):
    """If no running bank knows the outcome, they all wait, and the other properties still hold."""
    outage = runs(submission, devices=(3, 4), adversary=WhenAllHavePrepared)
    satisfy(submission, outage, the_uncertain_wait, *promises_of(submission))
    at_each_message(submission, [together(crash(LONG), receiver_crashes(LONG))], devices=(4,))
    for story in map(a_bank_is_asked_before_it_votes, (False, True)):
        satisfy(
            submission, runs(submission, story=story, network=ONLY_BANK_1_IS_IMPATIENT), *SAFETY
        )
    at_each_message(submission, [crash(None)])  # banks that never ask never guess either
    against_the_adversary(submission, 20)
