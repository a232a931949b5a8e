"""One phrase counts the properties that hold, and never claims more than was checked."""

from __future__ import annotations

import pytest

from emulators.execution.properties.property_verdict import (
    CLIENTS_OFF_REASON,
    PropertyVerdict,
    all_applicable_hold,
    summarize_verdicts,
)
from emulators.support.base.outcomes import HOLDS, NOT_JUDGED, NOTHING_TO_JUDGE, UNDECIDED

HOLDING = PropertyVerdict("safety", "", HOLDS, "3 entries")
IN_ORDER = PropertyVerdict("fifo", "", HOLDS, "")
NO_DEADLOCK = PropertyVerdict("deadlock", "", HOLDS, "")
IDLE = PropertyVerdict("fairness", "", NOTHING_TO_JUDGE, "nobody asked")
WAIVED = PropertyVerdict("termination", "", NOT_JUDGED, CLIENTS_OFF_REASON)
TOO_LARGE = PropertyVerdict("order", "", UNDECIDED, "the run is too large")
BROKEN = PropertyVerdict("own", "", NOT_JUDGED, "the property itself fails")


@pytest.mark.parametrize(
    ("verdicts", "text", "is_passing"),
    [
        ([HOLDING], "safety holds", True),
        ([HOLDING, IN_ORDER], "safety and fifo hold", True),
        ([HOLDING, NO_DEADLOCK, IN_ORDER], "no deadlock, and safety and fifo hold", True),
        ([HOLDING] * 8, "all 8 properties hold", True),
        ([HOLDING, IDLE, WAIVED], "safety holds; 2 properties had nothing to check", True),
        ([], "", False),
        ([IDLE], "fairness had nothing to check (nobody asked)", False),
        ([IDLE, WAIVED], "2 properties had nothing to check", False),
        ([HOLDING, TOO_LARGE], "safety holds; order: cannot tell: the run is too large", False),
        ([HOLDING, BROKEN], "safety holds; own: not checked: the property itself fails", False),
        ([TOO_LARGE] * 3, "3 properties: cannot tell: the run is too large", False),
    ],
)
def test_a_summary_says_what_was_checked(verdicts, text, is_passing):
    assert ("; ".join(summarize_verdicts(verdicts)), all_applicable_hold(verdicts)) == (
        text,
        is_passing,
    )
