"""The landmarks that the slider marks, in the window and on a page."""

import pytest

from emulators.scenarios.actions import Action
from emulators.visualization.landmarks import add_action_landmarks, find_landmarks
from tests.framework.visualization.diagrams import story


@pytest.mark.parametrize(
    ("event", "kind"), [("pause", "fault"), ("resume", "repair"), ("cut", "milestone")]
)
def test_an_event_has_its_kind_of_landmark(event, kind):
    [landmark] = find_landmarks(story(2, (event, 1)).rows, {})
    assert landmark.kind == kind


def test_cutting_a_link_is_no_snapshot():
    [landmark] = add_action_landmarks([], [Action(3, "cut", subject=1)], rows=[])
    assert landmark.kind == "action"
