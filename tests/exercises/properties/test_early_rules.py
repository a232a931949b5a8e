"""Rules of lectures 2 to 5, 7 and 16 fire at the step that breaks them, and leave freedom."""

import pytest

from exercises import exercise2, exercise4, exercise5, exercise7, exercise16
from lectures.lecture03_time.time_service import Answer, Request
from lectures.lecture07_bully.rules import ElectionRules
from tests.framework.execution.properties.histories import Letter, asked, reason

pytestmark = pytest.mark.slow
LATER = [("log", 0, "")] * 25
"""Steps in which 2.5 seconds pass."""


def sent(sender, receiver, cls, **fields):
    return [("send", sender, receiver, 0, fields, cls)]


def received(sender, receiver, cls, **fields):
    return [("receive", sender, receiver, 0, fields, cls)]


def passed(*message, **fields):
    return sent(*message, **fields) + received(*message, **fields)


def assert_reason(judge, steps, why):
    found = reason(judge, steps)
    assert why in found
    assert bool(found) == bool(why)


@pytest.mark.parametrize(
    ("first", "row", "why"),
    [
        ((2, 1), (2, 1), "which offered 1 at best"),
        ((2, 1), (1, 2), "which made no such offer"),
        ((2, 1), (2, 2), ""),
        ((2, 1), (1, 16), ""),
        ((2, 1), (2, 0), ""),  # a link that costs -1
        ((1, 2), (2, 1), ""),  # the distance comes first
    ],
)
def test_a_row_rests_on_an_offer(first, row, why):
    steps = sent(0, 2, exercise2.RipMessage, table={2: first})
    steps += received(2, 0, exercise2.RipMessage, table={1: (1, 1)})
    steps += sent(0, 2, exercise2.RipMessage, table={1: row})
    assert_reason(asked("offer_rule", 2), steps, why)


ASKS = sent(1, 0, Request, number=7)
SOON = LATER[:6]


@pytest.mark.parametrize(
    ("steps", "why"),
    [
        (ASKS + SOON + ASKS, "each request has a new number"),
        (ASKS + received(0, 1, Answer, number=7) + SOON + ASKS, ""),
        (ASKS + LATER + ASKS, ""),
    ],
)
def test_a_number_of_ntp_is_free_when_no_answer_can_come(steps, why):
    assert_reason(asked("new_numbers", 3, "Ntp"), steps, why)


def mutex(kind):
    return sent(0, 1, exercise4.MutexMessage, _type=exercise4.Type[kind])


@pytest.mark.parametrize(
    ("steps", "why"),
    [
        (mutex("GRANT"), "sends a GRANT to device 1 while it is inside"),
        (sent(0, 1, exercise4.SKToken), "sends the token"),
        (mutex("REQUEST"), ""),
        ([("leave", 0), *mutex("RELEASE")], ""),
    ],
)
def test_who_is_inside_gives_nothing_away(steps, why):
    assert_reason(asked("kept_while_inside", 4, "AsyncTokenRing"), [("enter", 0), *steps], why)


def proposal(device, number, name):
    return sent(device, 2, exercise5.Vote, _order=(number, device), _message_id=name)


@pytest.mark.parametrize(("number", "why"), [(4, "for which 5 was proposed"), (5, ""), (6, "")])
def test_no_proposal_is_below_a_delivered_number(number, why):
    steps = sent(2, 0, exercise5.MulticastMessage, _content=((2, 1), "a"))
    steps += proposal(0, 1, (2, 1)) + proposal(1, 5, (2, 1))
    steps += [("call", 0, ("deliver", "a")), *proposal(0, number, (2, 2))]
    assert_reason(asked("rising_proposals", 5, "ISISMulticast"), steps, why)


def vote(sender, receiver, decided=False):
    return passed(sender, receiver, exercise7.Vote, _vote=sender, _decided=decided)


@pytest.mark.parametrize(
    ("steps", "why"),
    [
        (vote(0, 1), "does not answer device 0"),
        (vote(0, 1) + vote(1, 0), "asks no larger device"),
        (vote(0, 1) + vote(2, 1, True) + vote(2, 0, True), ""),
        ([*vote(0, 1), ("crash", 1)], ""),
        (vote(0, 1) + sent(1, 0, Letter), ""),
        (vote(0, 2) + vote(2, 0), ""),  # the largest may wait for its timeout
        (vote(1, 0, True), "before asking device 2"),
        (vote(2, 1) + vote(1, 0, True), "although device 2 has answered"),
        ([*vote(2, 1), ("crash", 2), *vote(1, 2), *vote(1, 0, True)], ""),
        (vote(2, 1, True), "does not tell device 0"),
    ],
)
def test_each_duty_of_an_election_is_judged(steps, why):
    assert_reason(asked("election_rules", 7), [*steps, *LATER, ("round", None, 30)], why)


def test_the_failed_device_of_an_election_need_not_answer():
    assert_reason(ElectionRules(failed=[1]), [*vote(0, 1), *LATER, ("round", None, 30)], "")


def numbered(kind, sender, receiver, number, way=passed, **fields):
    return way(sender, receiver, getattr(exercise16, kind), number=number, **fields)


REQUEST = numbered("Request", 1, 0, 1)
ANSWER = numbered("Received", 0, 1, 1)
COPY = numbered("Request", 1, 0, 1, received)


@pytest.mark.parametrize(
    ("steps", "why"),
    [
        (REQUEST + ANSWER + numbered("Release", 1, 0, 1), "rule 1"),
        (REQUEST + ANSWER + SOON + REQUEST, "rule 2"),
        (REQUEST + ANSWER + REQUEST, ""),  # this copy was in an outbox
        (REQUEST + ANSWER + COPY * 3 + LATER + COPY, "rule 3"),
        (REQUEST + ANSWER + COPY * 3 + ANSWER + LATER + COPY, ""),
        (REQUEST + numbered("Received", 0, 1, 2) + numbered("Release", 1, 0, 2), ""),  # "next: 2"
        (COPY * 3 + LATER + COPY, ""),  # it has come too early for a channel that keeps the order
    ],
)
def test_a_channel_is_judged_where_an_answer_repeats_a_number(steps, why):
    assert_reason(asked("channel_rules", 16, "ReliableSanders"), steps, why)


YES = numbered("Yes", 0, 1, 1)
OTHER = numbered("Request", 2, 0, 1)
RELEASE = numbered("Release", 1, 0, 2)


@pytest.mark.parametrize(
    ("steps", "why"),
    [
        (YES + OTHER + numbered("Yes", 0, 2, 2), "while device 1 has its vote"),
        (YES + YES + OTHER + RELEASE + numbered("Yes", 0, 2, 2), ""),
        (YES + COPY + RELEASE + numbered("Yes", 0, 1, 2), "no open request"),
        ([*YES, *YES, ("enter", 1), ("leave", 1), ("enter", 1)], "without the vote of device 0"),
        (YES + numbered("Relinquish", 1, 0, 2), "more often than it was asked"),
        (numbered("Yes", 0, 1, 1, id=9) + numbered("Yes", 0, 1, 2, id=9), ""),
    ],
)
def test_each_message_of_a_vote_counts_once(steps, why):
    assert_reason(asked("vote_rules", 16, "ReliableSanders"), REQUEST + steps, why)
