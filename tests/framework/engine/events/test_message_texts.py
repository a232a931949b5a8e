"""A remembered text is the one that the formatter gives, whatever message came before."""

import pytest

from emulators.engine.events.message_texts import MessageTexts
from emulators.engine.inspection.attributes import LABEL_BY_CLASS
from emulators.MessageStub import MessageStub


class Note(MessageStub):
    pass


def envelope(source=0, destination=2, **fields):
    fields |= {"_source": source, "_destination": destination}
    return 0, 1, source, destination, Note, fields, True, 0


def texts_of(*envelopes):
    texts = MessageTexts(80)
    return [texts.text_of(message) for message in envelopes]


def test_a_forwarded_message_shows_its_first_sender():
    sent = envelope(source=0, sender=0)
    forwarded = envelope(source=1, sender=0)
    assert texts_of(sent, forwarded, sent) == ["Note", "Note(sender=0)", "Note"]


@pytest.mark.parametrize("values", [(1, True, 1.0), (0.0, -0.0), ((1,), (True,), [1])])
def test_equal_values_that_look_different_keep_their_own_texts(values):
    texts = texts_of(*(envelope(value=value) for value in values))
    assert texts == [f"Note(value={value!r})" for value in values]


def test_a_label_may_show_the_route(monkeypatch):
    monkeypatch.setitem(LABEL_BY_CLASS, Note, lambda note: f"to {note.destination}")
    assert texts_of(envelope(destination=1), envelope(destination=2)) == ["to 1", "to 2"]
