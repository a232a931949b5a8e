"""The devices in all steps of all captioned runs, at the sizes that a window gives them."""

from contextlib import closing

import pytest

from emulators.execution.course.catalog import current_course
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.network.lane_table import LaneTable
from tests.framework.ui.window.window_helpers import go_to, window
from tests.framework.views.visualization.networks import crossed_marks, defects_of

WITH_NETWORK = {1, 2, 10, 11, 12, 16}
"""The lectures whose captioned runs have a topology or a tree of blocks."""
SIZES = {"1280x720": (1280, 720), "scale 2": (960, 540)}


def each_step(lecture, size, is_lecture_view):
    """Go through a captioned run, and yield the window at each step."""
    story = load_captioned_run(current_course()[lecture])
    with closing(window(story)) as shown:
        shown.resize(*SIZES[size])
        shown.show_lecture_view(is_lecture_view)
        shown.setUpdatesEnabled(False)  # Painting would take most of the time.
        for step in story.steps:
            go_to(shown, step.number)
            yield shown


def assert_readable(shown):
    view = shown.network
    step = shown.session.snapshot.position
    assert view.em >= 16
    assert defects_of(view.picture, view.frame[2:]) == [], f"at step {step}"
    if shown.width() >= 1280:  # In a smaller network, an arrow may have to pass behind a text.
        assert crossed_marks(view.picture) == [], f"at step {step}"


@pytest.mark.slow
@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("lecture", range(22))
def test_the_lecture_view_has_no_overlapping_or_clipped_text_and_keeps_still(lecture, size):
    layouts = set()
    for shown in each_step(lecture, size, is_lecture_view=True):
        assert_readable(shown)
        view = shown.network
        assert isinstance(view.picture, LaneTable) == (lecture not in WITH_NETWORK)
        if view.shows_table:
            heights = sorted(round(view.em * center.y) for center in view.picture.centers)
            layouts.add((view.width(), view.em, *heights))
    assert len(layouts) <= 1


@pytest.mark.slow
@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("lecture", range(22))
def test_the_full_view_has_no_overlapping_or_clipped_text(lecture, size):
    for shown in each_step(lecture, size, is_lecture_view=False):
        assert_readable(shown)
