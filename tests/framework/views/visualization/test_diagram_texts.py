"""No text of the space-time diagram is clipped or covers anything, in any step of the lectures."""

import math

import pytest

from emulators.execution.course.catalog import current_course
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.description import is_step_row
from emulators.views.visualization.diagram import labels
from emulators.views.visualization.diagram.arrows import ORDINARY
from emulators.views.visualization.diagram.grid import Viewport, build_grid
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.history import EventIndex
from tests.framework.views.visualization.diagram_defects import defects
from tests.framework.views.visualization.diagrams import (
    CONFLICT,
    CROWD,
    HALL,
    PHONE,
    PLAYED,
    REGISTER,
    TALK,
    aligned,
    drawn,
)

NARROW = Viewport(600 / 16, 400 / 16)
WIDE = Viewport(850 / 16, 480 / 16)
"""The least and the most that a window of 1280 x 720 gives the diagram."""
LECTURES = range(22)


def diagrams_of(lecture, viewport, is_aligned):
    """Yield each step of a captioned run with its history and its diagram."""
    story = load_captioned_run(current_course()[lecture])
    devices = len(story.steps[-1].devices)
    history = EventIndex(devices)
    if is_aligned:
        viewport = aligned(viewport, devices)
    for step in story.steps:
        history.extend(story.rows[len(history) : step.rows])
        yield (
            step,
            history,
            Diagram(history, step, build_grid(history, step, viewport), DiagramChoices()),
        )


def measure_gap(box, line):
    points = (line.locate(percent / 100) for percent in range(0, 101, 5))
    return min(math.dist(point, point.clamp_to(box)) for point in points)


def assert_labels_lie_on_their_arrows(history, diagram):
    """Assert that each label is on its arrow or at an end, and an ordinary one on no other."""
    for box, message in diagram.message_labels:
        (line,) = (line for line in diagram.lines if line.arrow.message == message)
        text = history.rows[line.arrow.start].text
        own = [other for other in diagram.lines if history.rows[other.arrow.start].text == text]
        is_on_arrow = any(
            measure_gap(box, other) < 1e-6 for other in own if other.tail == line.tail
        )
        ends = [line.tail] if line.weight == ORDINARY else [line.tail, line.tip]
        assert is_on_arrow or any(math.dist(end, end.clamp_to(box)) < 0.5 for end in ends), text
        if line.weight == ORDINARY:
            others = (other for other in diagram.lines if other not in own and not other.rise)
            assert all(measure_gap(box, other) > 0 for other in others), text


@pytest.mark.slow
@pytest.mark.parametrize("lecture", LECTURES)
def test_a_label_touches_its_own_arrow_and_is_complete(lecture):
    for _, history, diagram in diagrams_of(lecture, NARROW, is_aligned=False):
        assert_labels_lie_on_their_arrows(history, diagram)
        assert not any(shape.text.endswith("…") for shape in diagram.labels.shapes)


@pytest.mark.slow
@pytest.mark.parametrize("lecture", LECTURES)
def test_the_label_of_a_broadcast_is_nearest_to_its_own_start(lecture):
    for _, _, diagram in diagrams_of(lecture, NARROW, is_aligned=False):
        lines = [line for line in diagram.lines if line.has_tail]
        boxes = {message: box for box, message in diagram.message_labels}
        for line in lines:
            box = boxes.get(line.arrow.message)
            if box is None or line.weight != ORDINARY:
                continue
            if not box.inflate(0.01).is_inside(diagram.labels.area):
                continue  # An edge of the diagram has pushed it aside.
            if all(measure_gap(box, other) > 0.1 for other in lines if other.tail == line.tail):
                xs = [other.tail.x for other in lines if other.tail.y == line.tail.y]
                assert min(xs, key=lambda x: abs(x - box.center.x)) == line.tail.x


def assert_legible_and_clickable(lecture, viewport, is_aligned):
    for step, history, diagram in diagrams_of(lecture, viewport, is_aligned):
        assert defects(diagram.shapes, viewport.width, viewport.height) == [], step.number
        for row in diagram.grid.axis.rows:
            if is_step_row(history.rows[row]):
                assert row in diagram.find_rows_at(diagram.points[row]), step.number
        if step.event >= 0 and history.rows[step.event].message:
            assert step.event in diagram.points, step.number
            is_pill = (shape.ink == "on_color" for shape in diagram.labels.shapes)
            assert any(is_pill), f"the message of step {step.number} has no label"


@pytest.mark.slow
@pytest.mark.parametrize("is_aligned", [False, True])
@pytest.mark.parametrize("lecture", LECTURES)
def test_every_step_of_a_captioned_run_is_legible_and_clickable(lecture, is_aligned):
    assert_legible_and_clickable(lecture, NARROW, is_aligned)


@pytest.mark.slow
@pytest.mark.parametrize("is_aligned", [False, True])
@pytest.mark.parametrize("lecture", LECTURES)
def test_every_step_is_legible_and_clickable_in_a_wide_diagram(lecture, is_aligned):
    assert_legible_and_clickable(lecture, WIDE, is_aligned)


@pytest.mark.parametrize("viewport", [HALL, PHONE])
@pytest.mark.parametrize("story", [TALK, CROWD, CONFLICT, REGISTER, PLAYED])
@pytest.mark.parametrize("causes", [False, True])
def test_crowds_failures_and_actions_are_legible(story, viewport, causes):
    shapes = drawn(story, -1 if story is not TALK else -3, viewport, causes=causes).shapes
    texts = [shape for shape in shapes if shape.kind == "text"]
    assert defects(texts, viewport.width, viewport.height) == []
    # The very long message of the step stays at its short arrow, even if it covers a mark there.
    others = [shape for shape in shapes if not (shape.ink == "on_color" and "a lot" in shape.text)]
    assert defects(others, viewport.width, viewport.height) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("constant", "broken", "defect"),
    [
        ("_CLEARANCE", -9, "covers a mark"),
        ("_CLEARANCE", -9, "covers '"),
        ("_PADDING", -2, "clipped"),
    ],
)
def test_the_search_for_defects_notices_a_broken_placement(monkeypatch, constant, broken, defect):
    monkeypatch.setattr(labels, constant, broken)
    diagrams = (diagram for number in LECTURES for *_, diagram in diagrams_of(number, NARROW, True))
    found = (defects(diagram.shapes, NARROW.width, NARROW.height) for diagram in diagrams)
    assert any(defect in text for texts in found for text in texts)
