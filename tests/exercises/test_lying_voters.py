"""Liars say 0 or 1 where an honest device names a value, and leave the rest of a message alone."""

import pytest

from emulators.engine.scenarios.byzantine import Pretender, set_payload
from emulators.engine.scenarios.network import Network
from emulators.MessageStub import MessageStub
from tests.exercise_runs import run

pytestmark = pytest.mark.slow


class Vote(MessageStub):
    def __init__(self, value):
        super().__init__(0, 1)
        self.round = 7
        self._value = value


def test_only_the_value_is_replaced():
    assert vars(set_payload(Vote(5), 1)) == vars(Vote(1))
    assert vars(set_payload(Vote((3, "king", 5)), 1)) == vars(Vote((3, "king", 1)))
    assert vars(set_payload(Vote("a text"), 1)) == vars(Vote("a text"))


def test_a_pretender_speaks_in_rounds_that_are_not_its_own_and_comes_to_an_end():
    network = Network.parse({"byzantine": [{"device": 4, "class": Pretender}]})
    ran = run(6, "King", "sync", 5, solution=True, network=network)
    assert ran.ended == "done"
    assert len({event.time for event in ran.trace.of("send") if event.device == 4}) > 2
