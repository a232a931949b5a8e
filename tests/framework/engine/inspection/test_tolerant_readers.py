"""Readers call the methods that expose a value, but do not make up for a forgotten call."""

from types import SimpleNamespace

from emulators.engine.inspection.tolerant_readers import attribute
from emulators.MessageStub import MessageStub


class Ballot:
    def vote(self):
        return 3


class Vote(Ballot, MessageStub):
    pass


def test_a_message_is_read_through_its_own_method():
    assert attribute(Vote(0, 1), "vote") == 3


def test_a_method_taken_from_a_message_is_not_called():
    message = Vote(0, 1)
    assert attribute(SimpleNamespace(_leader=message.vote), "leader") == message.vote


def test_a_device_may_delegate_to_another_object():
    assert attribute(SimpleNamespace(leader=Ballot().vote), "leader") == 3
