"""Coteries that intersect, and votes for the oldest request: on real runs and on broken ones."""

import pytest

from exercises.exercise16 import Release, Request, Yes
from tests.framework.execution.properties.histories import asked, reason

pytestmark = pytest.mark.slow
CLASSES = {"request": Request, "yes": Yes, "release": Release}


def story(text):
    """Return the steps of a history, such as ``request 0 1 5; yes> 1 0; enter 0``.

    The first is a request of device 0 to device 1 with the timestamp 5. A message is sent and
    received; with ``>`` it is only sent, and with ``<`` only received.
    """
    steps = []
    for number, part in enumerate(text.split("; ")):
        word, *numbers = (int(token) if token.isdigit() else token for token in part.split())
        if word in ("enter", "leave"):
            steps.append((word, *numbers))
            continue
        fields = {"timestamp": numbers.pop()} if len(numbers) > 2 else {}
        for kind, other in (("send", "<"), ("receive", ">")):
            if other not in word:
                steps.append((kind, *numbers, number, fields, CLASSES[word.strip("<>")]))
    return steps


NOBODY = "device 3 entered after asking 2, 3, device 0 after asking 0, 1: nobody was asked by both"
YOUNGER = (
    "device 0 said Yes to the request of device 1 with timestamp 4, "
    "although it knew the older one of device 2 with timestamp 3"
)
EQUAL = YOUNGER.replace("device 1", "device 3").replace("timestamp 3", "timestamp 4")
ASKED = "request 1 0 4; yes 0 1; enter 1; leave 1"


@pytest.mark.parametrize(
    ("name", "text", "why"),
    [
        ("coteries", "request 0 1 0; enter 0; leave 0; request 3 2 5; enter 3", NOBODY),
        (  # the coterie is that of the last entry
            "coteries",
            "request 0 1 0; enter 0; leave 0; request 0 2 5; enter 0; request 3 2 9; enter 3",
            "",
        ),
        ("oldest_first", "request 1 0 4; request 2 0 3; yes> 0 1", YOUNGER),
        ("oldest_first", "request 3 0 4; request 2 0 4; yes> 0 3", EQUAL),  # the smaller index
        (
            "oldest_first",
            f"{ASKED}; release 1 0; yes> 0 1",
            "had not asked, or had already released",
        ),
        ("oldest_first", f"{ASKED}; release> 1 0; request 1 0 9; release< 1 0; yes> 0 1", ""),
    ],
)
def test_who_enters_or_votes_too_early_is_named(name, text, why):
    found = reason(asked(name, 16, Request=Request, Yes=Yes, Release=Release), story(text), 4)
    assert why in found
    assert bool(found) == bool(why)
