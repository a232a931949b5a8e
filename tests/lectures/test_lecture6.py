"""Lecture 6: consensus. The King algorithm is the task; kings that lie and Paxos go further."""

import re
import sys
from contextlib import redirect_stdout
from dataclasses import replace
from functools import partial
from io import StringIO
from random import Random

from emulators.check import consensus
from emulators.check.property import field, frozen, has_flag, is_a
from emulators.grading import case
from emulators.grading.graded_run import result_in
from emulators.grading.verdict import Failed, NotYetImplemented
from emulators.network.byzantine import Pretender, Stubborn, TwoFaced

APART = {"judged_apart": "consensus_reached"}  # it raises where two decide differently
LONG = {"types": ("async",), "max_time": 60, **APART}
LATE = {**LONG, "latency": (0, 1)}
ROUNDS = {"types": ("sync",), "max_rounds": 100, **APART}
ROLES = (
    "Proposer.check_prepare",
    "Proposer.handle_promise",
    "Proposer.handle_accept",
    "Acceptor.handle_prepare",
    "Acceptor.handle_request_accept",
)


def liar(king):
    """A scenario: this device tells each device 0 or 1, whatever it should say."""
    return {"byzantine": [{"device": king, "class": TwoFaced, "probability": 0.7}]}


STUBBORN = {"byzantine": [{"device": king, "class": Stubborn} for king in (0, 1)]}
"""Two kings say 1 in each round."""


def pretender(device):
    """A scenario: this device speaks in every round, as if it were the king."""
    return {"byzantine": [{"device": device, "class": Pretender}]}


def is_on_our_template(submission):
    """Whether a file is on the template of this course, and not of the original one."""
    return re.search(r"^NUMBER_OF_VALUES\b|exercises\.exercise6", submission.text, re.MULTILINE)


def few_values(submission, number=2):
    """Options: so many values are proposed only, so that votes are close.

    Where that cannot be set, the random numbers are chosen that devices draw first.
    """
    if is_on_our_template(submission):
        return {"settings": {"NUMBER_OF_VALUES": number}}
    return {"decisions": lambda devices, seed: Random(seed).choices(range(number), k=2 * devices)}


def all_propose_three(devices, seed):
    """The first random numbers: twice, in case `run` draws a value of its own."""
    return [3] * 2 * devices


def only_threes(devices, seed):
    """The same, also where a liar draws many numbers."""
    return [3] * 10 * devices


class Observed:
    """Part of a property for files on the template of the original course.

    Devices that do not ask the application propose what they send first, and those that do not tell
    it print their decision. One may be a liar: the text asks to try that, in the same class.
    """

    def __init__(self, liars, *, asks, tells):
        super().__init__(faulty=liars)
        self.asks, self.tells = asks, tells
        self.said = {}

    def on_call(self, event):
        """Note a decision, or a proposal unless the device draws another one."""
        if self.asks or event[3][0] != "initial_value":
            super().on_call(event)

    def on_send(self, event):
        """Note the first value that a device sends: at all, and to each device in each round."""
        if is_a(event[3], "Propose"):
            value = frozen(field(event[3], "value"))
            self.said.setdefault((event[2], event[1]), {}).setdefault(event[3][3], value)
            if not self.asks:
                self.proposals.setdefault(event[2], value)

    def end(self, run):
        """Leave out the liars of the file, and read the decisions that are printed."""
        own = {device for (device, _), told in self.said.items() if len({*told.values()}) > 1}
        own |= {one._id for one in run.devices if has_flag(one, "byzantine traitor faulty evil")}
        most = (len(run.devices) - 1) // 4
        if 0 < len(own - self.faulty) <= most:
            too_many = len(own | self.faulty) > most  # with ours: then nothing is promised
            for device in run.ids if too_many else own:
                self.on_crash(("crash", 0, device, None))
        values = {str(value): value for told in self.said.values() for value in told.values()}
        for device in () if self.tells else run.devices:
            try:
                decided = printed(device, values)
            except Exception:
                if not run.failures:
                    raise
                continue  # it has no result to print, and the failure says why
            for value in decided:
                self._decide(device._id, value)
        super().end(run)
        if self.violation and not self.tells and not self.decisions:
            hint = "call self._application.consensus_reached(value), or print it in print_result"
            self.violation = replace(self.violation, hint=hint)


def printed(device, values):
    """The decision that a device prints, in a list: a number, or a word among the `values`.

    It stands in `print_result`, or else in a line of the run that begins with the device's index.
    """
    decides = rf"(?im)^[^\d\n]*{device._id}\b.*(?:deci[ds]|agree|consensus|final|result|chose).*"
    during = re.findall(decides, getattr(sys.stdout, "getvalue", str)())
    result = StringIO()
    with redirect_stdout(result):
        device.print_result()
    for text in (result.getvalue(), *during[-1:]):
        rest = re.sub(rf"\b{device._id}\b", "", text, count=1)
        if re.search(r"\d", rest) and (number := result_in(text, device._id)) is not None:
            return [number]
        if words := [values[word] for word in re.findall("[A-Za-z]+", rest) if word in values]:
            return words[-1:]
    return []


def honest(submission, kind, *liars):
    """A property of consensus among all but the liars; the application tells, or the devices."""
    text = submission.source(only_bases=True)
    if "def run" not in text:  # it is that of our template
        return kind(faulty=liars)
    observed = type(kind.__name__, (Observed, kind), {})
    draws = re.search(r"^ {8}v = random\.randint\(1, 100\)", text, re.MULTILINE)  # a given line
    return observed(
        liars, asks="initial_value" in text and not draws, tells="consensus_reached" in text
    )


# -- given


@case(
    ("FResilientConsensus", "SingleByzantine"),
    given=True,
    hint="the rules stand in the docstring of the class",
)
def test_what_is_given_decides(submission):
    """{algorithm}: all devices decide the same value, one that was proposed."""
    names = ("agreement", "termination")
    submission.runs(devices=(4, 5, 7), seeds=5, **ROUNDS).satisfy(*names)


# -- task 1: King


@case("King", task="1.2", hint="tell the application: consensus_reached(value)")
def test_king_decides(submission):
    """King: every device decides."""
    submission.runs(devices=(5, 6, 9), seeds=5, **ROUNDS).satisfy(
        everybody_listens, honest(submission, consensus.Decision)
    )


def everybody_listens(run):
    """Every device hears what the others propose."""
    heard = {event.device for event, _ in run.messages("receive")}
    deaf = [index for index in range(run.config.devices) if index not in heard]
    if deaf:
        hint = "wait for the next round, and take what has come: self.medium.receive_all()"
        return run.wrong(f"device {deaf[0]} never receives a message", hint=hint)
    return None


@case(
    "King",
    points=2,
    task="1.2",
    needs=[test_king_decides],
    hint="when is a device sure enough to keep its majority value, and what does it take if not?",
)
def test_king_agrees(submission):
    """King: all devices decide the same value, and if all propose one, it is that."""
    submission.runs(devices=(5, 6, 9, 13), seeds=10, **ROUNDS).satisfy(
        honest(submission, consensus.Agreement)
    )
    submission.runs(devices=(5, 9), seeds=2, decisions=all_propose_three, **ROUNDS).satisfy(
        honest(submission, consensus.ByzantineIntegrity)
    )


@case(
    "King",
    task="1.4",
    needs=[test_king_agrees],
    hint="n - f equal votes are more than n/2 + f",
)
def test_king_keeps_what_all_propose(submission):
    """King: what all propose, they decide, though some devices lie."""
    few = few_values(submission)
    for king in (0, 1, 4):
        submission.runs(devices=(5, 9), seeds=20, network=liar(king), **few, **ROUNDS).satisfy(
            honest(submission, consensus.ByzantineIntegrity, king)
        )
    zero = few_values(submission, 1)
    submission.runs(devices=(10,), seeds=2, network=STUBBORN, **zero, **ROUNDS).satisfy(
        honest(submission, consensus.ByzantineIntegrity, 0, 1)
    )


@case(
    "King",
    points=2,
    task="1.3",
    needs=[test_king_agrees],
    hint="n/2 + f: how many of the votes for a value may be lies? At most one vote of each counts",
)
def test_king_agrees_though_a_device_lies(submission):
    """King: the honest devices decide the same value, whoever lies, the king too."""
    few = few_values(submission)
    for king in (0, 1, 3):
        submission.runs(devices=(5, 6, 9), seeds=40, network=liar(king), **few, **ROUNDS).satisfy(
            honest(submission, consensus.Agreement, king),
            honest(submission, consensus.Decision, king),
        )


@case("King", task="1.3", needs=[test_king_agrees_though_a_device_lies])
def test_only_the_king_is_heard_in_its_round(submission):
    """King: the honest devices agree though a liar speaks in the round of another king."""
    few = few_values(submission)
    try:
        submission.runs(devices=(5, 6), seeds=20, network=pretender(4), **few, **ROUNDS).satisfy(
            honest(submission, consensus.Agreement, 4), honest(submission, consensus.Decision, 4)
        )
    except Failed as failed:
        if failed.expected != consensus.Agreement.sentence and not is_on_our_template(submission):
            return  # there a vote of each device is awaited, and may have a form of its own
        raise Failed(
            f"device 4 lies, and also sends in the round of another king: {failed.happened}",
            failed.expected,
            "in round 2 only the message whose `source` is the king counts",
            failed.evidence,
        ) from None


@case(
    "ByzantineKing",
    bonus=True,
    task="1.3",
    hint="device 0 uses lie_to_all, and does not report a decision",
)
def test_a_byzantine_king(submission):
    """ByzantineKing: device 0 lies, and the others decide the same value all the same."""
    submission.runs(devices=(5, 6, 9), seeds=10, **ROUNDS).satisfy(
        device_0_lies,
        honest(submission, consensus.Agreement, 0),
        honest(submission, consensus.Decision, 0),
    )
    submission.runs(devices=(5, 9), seeds=2, decisions=only_threes, **ROUNDS).satisfy(
        honest(submission, consensus.ByzantineIntegrity, 0)
    )


def device_0_lies(run):
    """Device 0 tells different devices different things in one round, or some of them nothing."""
    told = {}
    for event, message in run.messages():
        if event.device == 0:
            told.setdefault(event.time, {})[message.destination] = content(message)
    for words in told.values():
        if len(set(words.values())) > 1 or len(words) < run.config.devices - 1:
            return None
    return "device 0 tells all devices the same"


def content(message):
    """What a message says, whoever it is from and for."""
    fields = vars(message).items()
    return frozen(
        {name: value for name, value in fields if name not in ("_source", "_destination")}
    )


@case(
    "AsyncKing",
    bonus=True,
    points=2,
    task="1.5",
    hint="say in each message to which phase and round it belongs; keep what comes too early",
)
def test_a_king_without_rounds(submission):
    """AsyncKing: in async all devices decide the same value, however late messages are."""
    names = ("agreement", "validity", "termination")
    submission.runs(devices=(4, 5, 9), seeds=8, **LATE).satisfy(*names)
    slow = {"pause": [{"device": 0, "from": "0s", "to": "60s", "factor": 5}]}
    submission.runs(devices=(5,), seeds=5, network=slow, **LATE).satisfy("agreement", "validity")


# -- bonus: Paxos


def is_original(submission):
    """Whether Paxos is given as in the original course.

    There half of the acceptors are a majority, which is wrong for an even number of them, and a
    learner believes the first of them: neither is a mistake of who writes the other roles.
    """
    text = submission.text
    return "ceil(len(acceptors) / 2" in text


def paxos_runs(submission, devices, decide=False, **options):
    """Runs of Paxos in which it can do right; `decide`: it matters who decides what."""
    if is_original(submission):
        devices = [size for size in devices if size % 2] or devices
        options |= {"decisions": all_propose_three} if decide else {}
    return submission.runs(devices=devices, **options)


def something_is_accepted(run):
    """A value is proposed, and acceptors accept it."""
    accepted = any(True for _ in run.messages(of="AcceptMessage"))
    return None if accepted else "nobody accepts a value"


@case(
    "PAXOS",
    bonus=True,
    task="2.2",
    parts=ROLES,
    hint="with k acceptors device i can use the numbers i, k + i, 2k + i, …",
)
def test_paxos_numbers_are_unique(submission):
    """PAXOS: no two proposers use the same number."""
    paxos_runs(submission, (2, 3, 5), seeds=8, **LONG).satisfy("own_numbers", proposals_are_made)


def proposals_are_made(run):
    """Somebody asks for promises."""
    return None if run.statistics.sent else "nobody asks for a promise"


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=ROLES,
    hint="after a majority of promises: whose value has to be proposed?",
)
def test_paxos_proposers_follow_the_rules(submission):
    """PAXOS: a proposer asks to accept after promises of a majority, and the newest value of them.

    A wrong proposer is often lucky: so it is judged by what it does, and not by what comes of it.
    """
    for options in (LONG, LATE):
        paxos_runs(submission, (2, 3, 4, 5), seeds=12, **options).satisfy(
            a_majority_has_promised, the_newest_value_is_proposed, a_value_is_proposed
        )
    if is_original(submission):  # there nobody stays to tell a late proposer what was accepted
        submission.runs(devices=(5,), seeds=120, **LATE).satisfy(the_newest_value_is_proposed)


def a_value_is_proposed(run):
    """Somebody asks to accept a value."""
    return None if any(attempts(run)) else "nobody asks to accept a value"


def attempts(run):
    """For each number under which a value was proposed first: event, message, promises before."""
    promises, done = {}, set()
    for event in run.trace.of("send", "receive"):
        message = event.message
        name, uid = type(message).__name__, frozen(getattr(message, "uid", None))
        if name == "PromiseMessage" and event.kind == "receive":
            promises.setdefault((event.device, uid), {}).setdefault(message.source, message)
        elif name == "RequestAcceptMessage" and event.kind == "send" and uid not in done:
            done.add(uid)
            yield event, message, list(promises.get((event.device, uid), {}).values())


def a_majority_has_promised(run):
    """Before a proposer asks to accept, more than half of the acceptors have promised."""
    for event, message, promises in attempts(run):
        voters = {promise.source for promise in promises} | {event.device}
        if 2 * len(voters) <= run.config.devices:
            return run.wrong(
                f"device {event.device} asks to accept number {message.uid} "
                f"after promises of {len(promises)} of {run.config.devices} acceptors",
                event,
            )
    return None


def the_newest_value_is_proposed(run):
    """If a promise tells of an accepted value, the newest of these is proposed."""
    for event, message, promises in attempts(run):
        majority = run.config.devices // 2 + 1
        allowed = [newest(promises[:k]) for k in range(majority, len(promises) + 1)]
        values = [one.prev_value for one in allowed if one is not None]
        if values and None not in allowed and message.value not in values:
            return run.wrong(
                f"device {event.device} proposes {message.value} under number {message.uid}, "
                f"though it was told of {values[-1]}, accepted under {allowed[-1].prev_uid}",
                event,
            )
    return None


def newest(promises):
    """The promise that tells of the value accepted last, or None."""
    told = [one for one in promises if has_accepted(one)]
    return max(told, key=lambda one: one.prev_uid, default=None)


def has_accepted(promise):
    """Whether a promise tells of an accepted value; numbers may be of any kind that compares."""
    uid = promise.prev_uid
    return None not in (uid, promise.prev_value) and not (isinstance(uid, int) and uid < 0)


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=ROLES,
    hint="an acceptor never goes back: neither behind a promise nor behind what it has accepted",
)
def test_paxos_chooses_one_value(submission):
    """PAXOS: only one value is ever accepted by a majority, and it was proposed."""
    rules = (something_is_accepted, promises_are_kept, promises_tell_all)
    learnt = () if is_original(submission) else ("agreement", "validity")
    for options in (LONG, LATE):
        paxos_runs(submission, (2, 3, 4, 5), seeds=12, **options).satisfy(
            "one_value_chosen", *learnt, *rules
        )
    submission.runs(devices=(3,), seeds=60, network=one_hears_late, **LONG).satisfy(
        "one_value_chosen", *rules
    )
    if learnt:
        few = few_values(submission)
        submission.schedules(devices=3, states=50, moves=20_000, **few).satisfy(
            "one_value_chosen", "agreement"
        )


def promises_are_kept(run):
    """An acceptor that has promised or accepted a number accepts nothing below it."""
    largest = {"promised": {}, "accepted": {}}
    for event, message in run.messages():
        name = type(message).__name__
        if name == "AcceptMessage":
            for did, numbers in largest.items():
                if message.uid < numbers.get(event.device, message.uid):
                    return run.wrong(
                        f"device {event.device} accepts number {message.uid} "
                        f"after it has {did} number {numbers[event.device]}",
                        event,
                    )
        did = {"PromiseMessage": "promised", "AcceptMessage": "accepted"}.get(name)
        if did is not None:
            before = largest[did].get(event.device, message.uid)
            largest[did][event.device] = max(before, message.uid)
    return None


def promises_tell_all(run):
    """With a promise an acceptor tells what it has accepted, each time."""
    accepted = {}
    for event, message in run.messages():
        name = type(message).__name__
        if name == "AcceptMessage":
            accepted[event.device] = message.uid
        elif name == "PromiseMessage" and event.device in accepted and not has_accepted(message):
            return run.wrong(
                f"device {event.device} promises number {message.uid} and does not tell "
                f"that it has accepted number {accepted[event.device]}",
                event,
            )
    return None


def one_hears_late(devices, seed):
    """A scenario: to one device messages take long, and come in any order."""
    late = {"to": seed % devices, "latency": "0s:2s"}
    return {"latency": "0s:0.5s", "link": [late]}


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=ROLES,
    needs=[test_paxos_numbers_are_unique, test_paxos_chooses_one_value],
    hint="a refused proposer hears nothing: it needs patience, and a random part in it",
)
def test_paxos_decides(submission):
    """PAXOS: every device decides in the end."""
    paxos_runs(submission, (2, 3, 5), decide=True, seeds=8, **LONG).satisfy("termination")


@case(
    "PAXOS",
    bonus=True,
    task="2.3",
    parts=ROLES,
    needs=[test_paxos_decides],
    hint="many proposers interrupt each other: let the patience grow, or draw it from a wide range",
)
def test_paxos_decides_among_many(submission):
    """PAXOS: 20 and 30 devices in async decide, too."""
    paxos_runs(submission, (20, 30), decide=True, seeds=1, **LONG).satisfy(
        "agreement", "termination"
    )


@case(
    "PAXOS",
    bonus=True,
    task="2.3",
    parts=ROLES,
    needs=[test_paxos_decides],
    hint="a majority is enough: who is waited for that will never answer?",
)
def test_paxos_survives_a_crash(submission):
    """PAXOS: when one device of five fails, at any time, the others decide the same value."""
    runs = partial(paxos_runs, submission, (5,), decide=True, seeds=8, **LONG)
    promised = ("one_value_chosen", "agreement", "validity", "termination")
    try:
        for network in (any_crashes, the_largest_crashes_early):
            runs(network=network).satisfy(*promised)
    except Failed as failed:
        if failed.expected != consensus.Decision.sentence or not is_original(submission):
            raise
        runs(network={"crash": [{"device": 2, "at": "0r"}]}).satisfy(*promised)  # needs one try
        raise NotYetImplemented(
            f"the original course asks for no second try; when a proposer fails, {failed.happened}"
        ) from None


def any_crashes(devices, seed):
    """A scenario: one device fails at some time."""
    return {"crash": [{"device": seed % devices, "at": f"{seed}r"}]}


def the_largest_crashes_early(devices, seed):
    """A scenario: the proposer with the largest first number fails in its first try."""
    return {"crash": [{"device": devices - 1, "at": f"{1 + seed % 4}r"}]}
