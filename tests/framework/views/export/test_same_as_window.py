"""Window and page have the same description of a run, step by step."""

import pytest

from tests.framework.views.export.window_and_page_texts import RUNS, in_window, page_of, story_in


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("name", "event", "fails"),
    [
        ("loss", "lose", True),
        ("reasons", "enter", False),
        ("violation", "enter", True),
        ("rounds", "round", True),
        ("tree", "receive", False),
    ],
)
def test_a_page_has_the_steps_and_events_of_the_window(name, event, fails):
    story = story_in(page_of(RUNS[name]))
    (steps, rows) = in_window(RUNS[name])
    assert (list(story.steps), list(story.rows)) == (steps, rows)
    assert event in {row.kind for row in rows}
    assert story.start == (steps[-1].failure.step if fails else 0)


@pytest.mark.slow
def test_a_device_stands_at_its_line_though_two_files_have_one_name():
    story = story_in(page_of(RUNS["rounds"]))
    place = story.steps[1].devices[0].place
    (source,) = (source for source in story.sources if source.file == place.file)
    assert "send(" in source.lines[place.line - source.first]
