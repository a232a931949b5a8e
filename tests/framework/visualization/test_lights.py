"""Lights that hold are one; all others stand by themselves for as long as they have room."""

from emulators.visualization.description import Light
from emulators.visualization.failure.indicators import lines_of

KEPT = [Light(name, name, None, "") for name in "abc"]
VIOLATED = Light("safety", "safety", False, "", 7)
BLOCKED = Light("all decide", "all decide", None, "", outcome="blocked")
UNJUDGED = Light("termination", "termination", None, "", outcome="not judged")


def ways(lights, has_ended=False):
    return [[label.text for label in line] for line in lines_of(lights, has_ended)]


def test_properties_that_hold_are_one_light_after_the_others():
    assert ways([*KEPT, UNJUDGED, BLOCKED, VIOLATED])[0] == [
        *("✗ safety", "○ all decide: blocked", "○ termination: not checked"),
        "✓ 3 properties hold so far",
    ]


def test_in_a_narrow_line_the_violated_light_is_the_last_to_lose_its_name():
    assert ways([*KEPT, UNJUDGED, VIOLATED])[-2:] == [
        ["✗ safety", "○ 1 not checked", "✓ 3 hold so far"],
        ["✗ 1 violated", "○ 1 not checked", "✓ 3 hold so far"],
    ]


def test_properties_with_nothing_to_check_are_counted_without_a_warning():
    idle = Light("fairness", "fairness", None, "", outcome="nothing to judge")
    line = lines_of([Light("d", "d", True, ""), idle, idle], has_ended=True)[0]
    assert [(label.text, label.tone) for label in line] == [
        ("✓ “d” holds", "good"),
        ("○ 2 had nothing to check", ""),
    ]


def test_at_the_end_a_property_that_was_not_judged_does_not_hold():
    assert ways([*KEPT, Light("d", "d", True, "")], True)[0] == ["○ 3 not checked", "✓ “d” holds"]
