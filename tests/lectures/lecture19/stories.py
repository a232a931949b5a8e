"""The stories of the suite of lecture 19, in the order of the tasks.

A story steers a run step by step. All of these are for a coordinator and two banks, and only bring
about a situation. The lecture's properties check what the program does in it.
"""

from lectures.lecture19_commit.given import COORDINATOR, Decision
from tests.lectures.lecture19.faults import LONG, PAST_DEADLINE, SHORT

BANKS = (1, 2)


# -- task 2


def a_bank_is_never_asked(story):
    """No message reaches bank 2, so it cannot vote."""
    story.call("bank", BANKS)
    story.lose(lambda message: message.destination == 2, "the messages to bank 2")
    story.wait(PAST_DEADLINE)


def an_account_is_closed_at_the_start(bank):
    """Return a story that closes an account without `CLOSED`, so that only its vote reveals it."""

    def it_is_closed_before_it_is_asked(story):
        story.call("bank", BANKS)
        story.cue(bank, "close_from_outside")
        story.wait(PAST_DEADLINE)

    return it_is_closed_before_it_is_asked


# -- task 3


def no_vote_and_no_decision_comes(story):
    """The vote of bank 1 never arrives, and all decisions are lost.

    The coordinator may ask bank 1 again, but must not commit.
    """
    withhold_vote_and_decisions(story)
    story.wait(PAST_DEADLINE + LONG)


def a_vote_comes_after_the_decision(story):
    """The vote of bank 1 arrives after the coordinator has given up on it, and has aborted."""
    held_votes, lost_decisions = withhold_vote_and_decisions(story)
    story.wait(PAST_DEADLINE, until=lambda devices: lost_decisions.events)
    held_votes.end()
    story.wait(SHORT)
    lost_decisions.end()
    story.wait(LONG)


# -- task 4


def an_abort_is_cut_short(story):
    """The coordinator crashes at its first ABORT. After its restart, the missing vote arrives."""
    withhold_vote_and_decisions(story)
    crash_rule = story.crash_after(is_decision, "a Decision")
    situation = "the coordinator has sent a Decision"
    if story.reach(lambda devices: crash_rule.events, PAST_DEADLINE, situation):
        story.restart(COORDINATOR)
        story.heal()
        story.wait(LONG)


# -- task 6


def a_bank_is_asked_before_it_votes(with_crash):
    """Return a story in which bank 2 answers an `Ask` from bank 1, and only then gets `Prepare`.

    With `with_crash`, bank 2 crashes and restarts in between.
    """

    def the_prepare_is_held(story):
        story.call("bank", BANKS)
        story.hold(match_link(COORDINATOR, 2), "the messages from the coordinator to bank 2")
        is_answer = match_link(2, 1)
        lost_answers = story.lose(is_answer, "the answers from bank 2")
        if with_crash:
            story.crash_after(is_answer, "an answer")
        situation = "a bank answers another bank before it has voted"
        has_answered = story.reach(lambda devices: lost_answers.events, PAST_DEADLINE, situation)
        if has_answered and with_crash:
            story.restart(2)
        story.heal()
        story.wait(LONG)

    return the_prepare_is_held


# -- parts of several stories


def withhold_vote_and_decisions(story):
    """Hold back all messages from bank 1, and drop all decisions. Return these two rules."""
    story.call("bank", BANKS)
    story.call("coordinator", (COORDINATOR,))
    held_votes = story.hold(lambda message: message.source == 1, "the messages from bank 1")
    lost_decisions = story.lose(is_decision, "all decisions")
    return held_votes, lost_decisions


def is_decision(message):
    return isinstance(message, Decision)


def match_link(sender, receiver):
    """Return a predicate that selects the messages from `sender` to `receiver`."""
    return lambda message: message.source == sender and message.destination == receiver
