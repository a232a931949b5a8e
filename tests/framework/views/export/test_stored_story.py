"""What is shown of a story that an earlier release has stored."""

from msgspec.structs import replace

from emulators.views.export.stored_story import pack_story, unpack_story
from emulators.views.visualization.description import Part
from tests.framework.views.visualization.diagrams import relay, story


def test_a_stored_docstring_is_dropped_and_any_other_aside_is_kept():
    told = story(2, *relay(1))
    aside = (Part("Passes the ball"),)
    steps = [replace(step, above=aside, is_rule=step.number == 0) for step in told.steps]
    assert [step.above for step in unpack_story(pack_story(told, steps)).steps] == [(), aside]
