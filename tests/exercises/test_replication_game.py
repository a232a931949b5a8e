"""What a run of a replicated object is worth."""

import pytest

from emulators.engine.events.model import as_event
from emulators.support.base.time_units import ROUND
from lectures.lecture15_game.score import Score

pytestmark = pytest.mark.slow


def scored(*answers):
    """Make a score of reads by one client each, which take two rounds; None is no answer."""
    score = Score()
    for client, answer in enumerate(answers):
        score.invoke(client, "write", client)
        if answer is not None:
            score.respond(client, time=2 * ROUND)
    return score


def test_points_are_the_share_of_operations_that_were_answered():
    points = scored(1, 1, 1, None).points()
    assert (points.answered, points.operations, points.points) == (3, 4, 75)


def test_an_inconsistent_register_has_no_points():
    score = scored(1)
    score.invoke(1, "read")
    score.respond(1, "what nobody wrote")
    assert score.points().points == 0
    assert next(score.lines()).startswith(
        "Consistency: NOT linearizable: device 1 reads what nobody wrote"
    )


def test_messages_of_ignored_types_are_not_counted():
    score = Score(ignored=(int,))
    score.invoke(1, "read")
    for kind in (int, str, str):
        score.on_send(as_event(("send", 0, 1, (0, 1, 1, 2, kind, {}, True, 0))))
    assert score.points().messages_each == 2.0
