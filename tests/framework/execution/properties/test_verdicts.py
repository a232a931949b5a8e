"""What properties say of short histories: nothing, or why and by which events they are violated.

At `|` the run is over, after 1000 rounds or after so many.
"""

import re
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from emulators.execution.course.property_registry import available_properties
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.property import Property
from emulators.execution.properties.textbook.reliable_multicast import Delivered, Grouped
from emulators.support.base.time_units import ROUND
from tests.framework.execution.properties.histories import (
    asked,
    device,
    event,
    guilty,
    reason,
    steps_of,
    verdict,
)

SHORT = {
    "VISIT": "enter 0; leave 0; ",
    "KNOWN": "ask 0; send 0 1 1; receive 0 1 1; ask 1; ",
    "TWICE": "say 0 a; say 0 b; say 0 a; ",
    "LONG": "log 0; " * 40,
}


def kinds(lecture):
    """Return the classes of all properties of a lecture, by their names."""
    return {offer.kind.__name__: offer.kind for offer in available_properties(lecture).values()}


broadcast = SimpleNamespace(**kinds(5))
NAMES = {
    **kinds(5),
    **kinds(4),
    **kinds(6),
    "Delivered": Delivered,
    "Grouped": Grouped,
    "asked": asked,
    "broadcast": broadcast,
    "BOTH": {"members": lambda content: (0, 1)},
}


def judged(one, history, there=(), **over):
    """Return what a property says of a history, and of the end of the run where there is one."""
    steps, ended, rounds = history.partition("|")
    if not ended:
        return reason(one, steps_of(steps))
    over["now"] = int(rounds or 1000) * ROUND
    return verdict(PropertyGuard(one), steps_of(steps), there, **over)


HOLD = """
MutualExclusion(): enter 0; crash 0; enter 2
EveryoneEnters(rounds=11): ask 1; VISIT VISIT VISIT VISIT VISIT enter 1
EveryoneEnters(rounds=0): ask 1; end 1; enter 1
EveryoneEnters(rounds=0): ask 1; crash 1; enter 1
Fairness(most=1): ask 0; enter 1; leave 1; enter 2; leave 2; enter 0
Fairness(most=1): ask 1; send 1 0 1; VISIT VISIT receive 1 0 1; VISIT
Fairness(most=1): ask 1; send 1 0 1; lose 1 0 1; VISIT VISIT
EntryOrder(): KNOWN crash 0; enter 1
EntryOrder(): ask 0; send 0 1 1; ask 1; receive 0 1 1; enter 1
EntryOrder(): send 0 1 7; ask 0; send 0 1 7; receive 0 1 7; ask 1; enter 1
Fifo(): send 0 1 1; send 0 1 2; lose 0 1 1; receive 0 1 2
asked('fifo', 5): say 0 1; say 0 2; deliver 1 1; deliver 1 2; deliver 1 1
asked('fifo', 5): say 0 hi; say 0 you; say 0 hi; deliver 1 you; deliver 1 hi
asked('total_order', 5): TWICE deliver 0 a; deliver 0 b; deliver 1 b; deliver 1 a |
Integrity(): say 0 1 hi; deliver 2 2 hi
Integrity(**BOTH): say 0 a; deliver 0 1 a
broadcast.Agreement(): say 0 a |
broadcast.Agreement(): say 0 a; deliver 1 a | 0
broadcast.Agreement(): say 0 a; deliver 0 1 a; crash 2 |
broadcast.Agreement(**BOTH): say 0 a; deliver 0 1 a |
broadcast.Agreement(members=(0, 1)): say 0 a; deliver 0 1 a |
broadcast.Validity(): say 0 a | 0
broadcast.Validity(): say 2 a; crash 2 |
broadcast.Validity(): say 0 a; say 0 b; LONG deliver 0 a | 50
Delivered(): say 0 a; deliver 1 a |
Grouped(): say 0 a; deliver 0 1 2 a; say 1 b; deliver 1 2 b |
Agreement(faulty=(1,)): decide 0 7; decide 1 8
Agreement(): decide 0 7; crash 1; decide 1 8
Agreement(): decide 0 0 7
Agreement(): propose 0 1 2 3; decide 0 7; crash 0; decide 1 2 3 |
Validity(): propose 1 1; decide 1 0; propose 0 0 |
Validity(of_correct=True, faulty=(2,)): propose 0 1 2 3; decide 0 7
Validity(or_default=True): propose 0 1 2 3; decide 0 7
Validity(): propose 0 1 2 3; decide 0 7; crash 0; decide 1 2 3 |
ByzantineIntegrity(): propose 1 1; decide 1 0; propose 0 0 |
ByzantineIntegrity(): propose 0 1 4; propose 2 3; decide 1 3
ByzantineIntegrity(): propose 0 1 2 3; decide 0 7; crash 0; decide 1 2 3 |
ByzantineIntegrity(proposers=(0,), faulty=(0,)): propose 0 4; decide 1 0
ByzantineIntegrity(): propose 0 4; decide 1 2 4 |
ByzantineIntegrity(faulty=(0,)): propose 0 4; decide 1 2 0 |
ByzantineIntegrity(): propose 0 4; propose 1 3; decide 2 0 |
Validity(): propose 0 4; decide 1 2 4 |
Validity(or_default=True): decide 0 1 2 1 |
Decision(): decide 0 1 3; crash 2 |
OneChosen(): accept 0 1 a; accept 0 1 a; accept 1 2 b; accept 2 2 b; accept 0 3 b
OneChosen(acceptors=(0, 1)): accept 0 1 a; accept 2 1 a; accept 0 2 b; accept 1 2 b
OwnNumbers(): prepare 0 3; prepare 0 3; prepare 1 4
Deadlock(): ask 0; ask 1; send 0 1 1 |
"""
VIOLATED = """
MutualExclusion(): round 1; enter 0*; round 2; enter 2*
    device 2 enters the critical section while device 0 is inside
MutualExclusion(): enter 0*; enter 2*
    device 2 enters the critical section while device 0 is inside
EveryoneEnters(rounds=10): ask 1*; VISIT VISIT VISIT VISIT VISIT enter 1*
    device 1 asks for the critical section and enters it only
    11 rounds later; 10 are allowed
Fairness(most=1): ask 1*; send 1 0 1; VISIT receive 1 0 1; VISIT enter 0*
    device 0 enters 2 times while device 1 waits
Fairness(most=2): ask 1*; VISIT VISIT enter 0*
    device 0 enters 3 times while device 1 waits; 2 times are allowed
EntryOrder(): ask 0*; send 0 1 1; receive 0 1 1; ask 1*; enter 1*
    device 1 enters before device 0,
    although it knew of that request when it made its own
EntryOrder(): ask 0*; send 0 2 1; receive 0 2 1; send 2 1 2; receive 2 1 2; ask 1*; enter 1*
    device 1 enters
Fifo(): send 0 1 1*; send 0 1 2*; receive 0 1 2*; receive 0 1 1*
    device 1 receives message 1 of device 0 at 0.3 virtual seconds,
    after message 2, which device 0 sent later
asked('causal', 5): say 0 why*; deliver 1 why; say 1 so*; deliver 2 so*; deliver 2 why*
    device 2 delivers 'why' of device 0
    after 'so' of device 1, which it could have caused
asked('total_order', 5): say 0 a; say 1 b; deliver 0 a*; deliver 0 b*; deliver 1 b*; deliver 1 a*
    device 1 delivers 'b' before 'a', and device 0 in the opposite order
asked('total_order', 5): TWICE deliver 0 0 a; deliver 0 b; deliver 1 a; deliver 1 b; deliver 1 a |
    device 0 delivers 'a' (number 2) before 'b', and device 1 in the opposite order
Integrity(): say 0 a*; deliver 1 a*; deliver 2 a; deliver 1 a*
    device 1 delivers 'a' a second time
Integrity(): say 0 a; deliver 1 b*
    device 1 delivers 'b', which was never sent
Integrity(): say 0 1 hi; deliver 2 2 2 hi
    more often than it was sent
Integrity(**BOTH): say 0 a; deliver 0 1 2 a
    does not belong to
broadcast.Agreement(): say 0 a*; deliver 1 a* |
    device 1 has delivered 'a', but devices 0 and 2 have not
asked('agreement', 5): say 0 a; carry 0 1 a; deliver 0 1 a |
    device 0 has delivered 'a', but device 2 has not
broadcast.Validity(): say 0 a* |
    device 0 has sent 'a' but has not delivered it
broadcast.Validity(): say 0 a; say 0 b; LONG deliver 0 a | 90
    device 0 has sent 'b' but has not delivered it
broadcast.Validity(): say 0 a; say 0 c; say 0 b; LONG deliver 0 b | 50
    has sent
Delivered(): |
    no application sends anything
Delivered(): say 0 a |
    no payload is delivered to any application
Grouped(): say 0 a; deliver 0 1 2 a |
    as if there were one group
Agreement(): decide 0 7*; decide 2 7; decide 1 8*
    device 1 decides 8, but device 0 has decided 7
Agreement(): decide 0 7*; decide 0 8*
    device 0 decides 8
Validity(of_correct=True): propose 0 3; propose 1 2 4; decide 1 0
    device 1 decides 0, which nobody proposed; the proposed values were 3 and 4
ByzantineIntegrity(): propose 0 1 2 4; decide 1 0
    device 1 decides 0, although devices 0, 1 and 2 proposed 4
ByzantineIntegrity(): propose 1 1; decide 1 0; propose 0 2 1 |
    device 1 decides 0, although devices 0, 1 and 2 proposed 1
ByzantineIntegrity(faulty=(2,)): propose 0 1 4; propose 2 3; decide 1 3
    decides 3
ByzantineIntegrity(proposers=(0,)): propose 0 4; decide 1 0
    decides 0
Validity(): decide 0 1 2 1 |
    device 0 decides 1, but no device has read its proposal
ByzantineIntegrity(): decide 0 1 2 1 |
    device 0 decides 1, but no correct device has read its proposal
ByzantineIntegrity(): propose 0 4; decide 1 2 1 |
    device 1 decides 1, although device 0 proposed 4 and no other proposal was read
Decision(): decide 1 3 |
    devices 0 and 2 had not decided when the run ended
OneChosen(): accept 0 1 a*; accept 1 1 a*; accept 1 2 b*; accept 2 2 b*
    'b' is chosen under number 2 by devices 1 and 2,
    after 'a' was chosen under number 1 by devices 0 and 1
OneChosen(acceptors=(0, 0)): accept 0 1 a*; accept 0 2 b*
    'b' is chosen under number 2 by device 0
Validity(of_correct=True, faulty=(3,)): propose 0 3; decide 1 0
    device 1 decides 0, which nobody proposed
OwnNumbers(): prepare 0 3; prepare 0 3; prepare 1 4*; prepare 2 4*
    device 2 proposes under number 4, which device 1 already used
MessageBudget(2): send 0 1 1; send 0 1 2; send 0 1 3*
    device 0 sends message number 3; 2 are enough for 3 devices
MessageBudget(3 / 2): send 0 1 1; send 0 1 2*
    device 0 sends message number 2; 1.5 are enough for 3 devices
"""
"""Properties, histories with a star at each guilty event, and the reason."""


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("row", re.split(r"\n(?! )", HOLD.strip() + VIOLATED.rstrip()))
def test_what_is_right_violates_nothing_and_what_is_wrong_is_told(row):
    line, *reason = row.splitlines()
    made, history = line.split(": ", 1)
    for name, steps in SHORT.items():
        history = history.replace(name, steps)
    checker: Property = eval(made, NAMES)
    said = judged(checker, history.replace("*", ""))
    assert " ".join(map(str.strip, reason)) in said if reason else not said
    parts = history.partition("|")[0].split(";")
    marked = steps_of("; ".join(step.rstrip("* ") for step in parts if "*" in step))
    if marked:
        events = [event(0, *step) for step in marked]
        assert guilty(checker) == [f"{kind} {device}" for kind, _, device, _ in events]


@pytest.mark.parametrize(
    ("one", "history", "why"),
    [
        (asked("mutual_exclusion"), "ask 0 |", "no device has entered the critical section"),
        (asked("mutual_exclusion"), "enter 0; leave 0 |", ""),
        (broadcast.Validity(), "say 0 a | 0", "nothing was delivered"),
        (asked("fifo", 5), "say 0 a |", "nothing was delivered"),
        (asked("fifo", 5), "say 0 a; deliver 1 a |", "no device has delivered two messages"),
        (asked("fifo", 5), "say 0 a; say 0 b; deliver 1 a; deliver 1 b |", ""),
        (asked("everyone_enters"), "ask 0 | 5", "no request was granted"),
        (broadcast.Integrity(), "say 0 a |", "nothing was delivered"),
        (asked("agreement", 6), "propose 0 1 2 3 |", "no device has decided"),
        (
            asked("byzantine_integrity", 6),
            "propose 0 1 4; propose 2 3; decide 1 3 |",
            "no value was proposed by all correct devices",
        ),
        (
            NAMES["ByzantineIntegrity"](proposers=(0,), faulty=(0,)),
            "propose 0 1 2 4; decide 1 4 |",
            "device 0 may lie, or say nothing",
        ),
        (asked("largest_leads", 4), "send 0 0 1 |", "there is no leader"),
    ],
)
def test_a_property_says_that_there_was_nothing_to_judge(
    one: Property, history: str, why: str
) -> None:
    assert not judged(one, history, [device(index, leader=None) for index in range(3)])
    assert one.not_judged() == why


@pytest.mark.parametrize(
    ("history", "hint"),
    [
        (
            "carry 0 1 a; hear 0 1 a",
            "a device belongs to its own group: it sends to itself, too",
        ),
        (
            "carry 0 0 a; hear 0 0 a",
            "device 0 has received a message that contains it",
        ),
    ],
)
def test_the_hint_follows_a_content_to_where_it_was_last(history: str, hint: str) -> None:
    checker = broadcast.Validity()
    assert judged(checker, f"say 0 a; {history} |")
    assert f"hint={hint!r}" in str(checker.violation)


# -- what is known of the devices at the end

GONE = "send 0 0 1; send 1 0 2; "
ALL = f"{GONE} send 2 0 3; "
KIND = SimpleNamespace(**NAMES)


@pytest.mark.parametrize(
    ("one", "history", "leaders", "told"),
    [
        *(
            (kind(), ALL, (2, 2, 2), "")
            for kind in (KIND.EveryoneKnows, KIND.OneLeader, KIND.RightLeader)
        ),
        (KIND.EveryoneKnows(), ALL, (None, 2, 2), "device 0 knows no leader when the run ends"),
        (
            KIND.OneLeader(),
            ALL,
            (None, 1, 2),
            "device 1 thinks that the leader is 1, but device 2 thinks that it is 2",
        ),
        (
            KIND.RightLeader(),
            ALL,
            (1, 1, 1),
            "device 0 thinks that the leader is 1, but it must be 2, the largest",
        ),
        *(
            (kind(), f"{GONE} crash 2", (1, 1, None), "")
            for kind in (KIND.EveryoneKnows, KIND.RightLeader)
        ),
        *(
            (kind(), f"{GONE} end 2", (1, 1, None), "")
            for kind in (KIND.EveryoneKnows, KIND.RightLeader)
        ),
        (KIND.RightLeader(failed=[2]), ALL, (2, 2, 2), "device 0 thinks that the leader is 2, but"),
        (KIND.OneLeader(failed=[2]), ALL, (1, 2, 2), "device 0 thinks that the leader is 1, but"),
        (KIND.EveryoneKnows(), f"{ALL} end 2", (1, 1, None), "device 2 knows no leader when"),
        (
            KIND.OneLeader(leader=lambda made: made.chief),
            ALL,
            (0, 1, 2),
            "device 0 thinks that the leader is 0",
        ),
        (
            KIND.Agreement(decided=lambda made: made.chief),
            "",
            (5, None, 6),
            "device 2 decides 6, but dev",
        ),
    ],
)
def test_leaders_and_decisions_are_read_from_the_devices(one, history, leaders, told):
    there = [device(index, _leader=leader, chief=leader) for index, leader in enumerate(leaders)]
    said = judged(one, f"{history} |", there)
    assert said.startswith(told) if told else not said


def test_an_election_without_the_attribute_cannot_be_told():
    guard = PropertyGuard(asked("leader_known", 7))
    verdict(guard, steps_of(ALL), [device(index, chief=2) for index in range(3)])
    assert guard.violation is None
    assert "has no leader, which the grader reads" in str(guard.error)


def test_a_device_that_ends_without_a_word_has_not_failed_unless_it_is_named():
    there = [device(index, _leader=None) for index in range(3)]
    named = available_properties(7)["leader_known"].make({"FAILED": 2})
    assert judged(named, "end 0; end 1; end 2 |", there).startswith("devices 0 and 1 know no")
    assert named.exempt() == {2: "it is listed as failed"}


def test_a_leader_may_crash_after_it_has_won():
    there = [device(index, _leader=2) for index in range(3)]
    assert not judged(asked("largest_leads", 7), f"{ALL} crash 2 |", there)
    assert judged(asked("largest_leads", 7), f"{GONE} crash 2 |", there)


def test_a_name_makes_no_group():
    there = [device(index, _groups={}) for index in range(3)]
    history = "say 0 a; carry 0 1 a; deliver 1 a |"
    assert judged(asked("agreement", 5), history, there).endswith("devices 0 and 2 have not")


def test_a_lost_message_gives_a_request_time_anew():
    assert not judged(asked("everyone_enters"), f"ask 1; {SHORT['LONG']} lose 1 0 1 | 140")
    assert judged(asked("everyone_enters"), f"ask 1; {SHORT['LONG']} | 140")


@pytest.mark.parametrize(
    ("one", "history", "words"),
    [
        (asked("mutual_exclusion"), "enter 0; leave 0; enter 0 |", "2 entries by 1 of 3 devices"),
        (asked("everyone_enters"), "ask 0; enter 0; ask 1 | 9", "1 of 2 requests were granted, "),
        (asked("agreement", 5), "say 0 a; deliver 0 1 2 a |", "1 of 1 payloads reached the whole"),
        (broadcast.Validity(members=(0, 1)), "say 0 a; say 2 b; deliver 0 a |", "1 of 1 pay"),
    ],
)
def test_a_property_that_holds_says_of_what(one, history, words):
    assert not judged(one, history)
    assert one.looked_at().startswith(words)


def test_a_group_is_found_by_the_messages_that_carry_the_content():
    checker = available_properties(5, "FifoGroupMulticast")["agreement"].make({})
    history = "say 0 a; carry 0 1 a; carry 0 2 a; deliver 1 a |"
    assert judged(checker, history) == "device 1 has delivered 'a', but device 2 has not"


def test_a_device_that_still_works_off_its_inbox_is_slow_and_not_wrong():
    history = f"say 0 a; {SHORT['LONG']} receive 1 0 7 |"
    waiting = [event(1, "send", 1, 0, 8)[3]]
    assert not judged(broadcast.Validity(), f"{history} 45", waiting=waiting)
    assert judged(broadcast.Validity(), f"{history} 90", waiting=waiting)


def test_messages_with_the_same_fields_are_one_broadcast():
    numbers = {(0, 1): 1, (0, 2): 2, (1, 1): 3, (1, 2): 4}
    sent = [("send", *way, serial, {"text": way[0]}) for way, serial in numbers.items()]
    received = [("receive", *step[1:]) for step in (sent[0], sent[2], sent[3], sent[1])]
    assert not reason(asked("total_order"), sent + received[:2])
    assert reason(asked("total_order"), sent + received)


# -- in words


def test_a_multicast_may_hand_up_sender_and_number_with_the_content():
    steps = [("call", 0, ("send", "hi")), ("call", 1, ("deliver", (0, 3, "hi")))]
    assert not reason(broadcast.Integrity(), steps)
    assert reason(broadcast.Integrity(), [*steps, steps[1]])


@pytest.mark.parametrize("checker_class", [broadcast.Validity, broadcast.Agreement])
def test_evidence_is_gathered_only_for_the_first_missing_delivery(checker_class):
    checker = checker_class()
    checker.undelivered = Mock(wraps=checker.undelivered)
    assert judged(checker, "say 0 a; say 0 b; deliver 1 a; deliver 1 b |")
    checker.undelivered.assert_called_once()
