"""What the pictures of the lectures 10 to 16 show."""

from contextlib import closing
from pathlib import Path

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import in_steps
from emulators.ui.cli.handlers.watch import build_watch_config
from emulators.ui.cli.stepping.step_text import format_annotation
from emulators.views.export.watch_file import read_watch_file
from emulators.views.visualization.annotations import parse_annotations
from emulators.views.visualization.lookahead import Lookahead

SOLUTIONS = Path(__file__).parents[1] / "solutions"


@pytest.mark.sampled(every=9)
@pytest.mark.parametrize(
    ("lecture", "step", "device", "marks"),
    [
        (10, 45, 2, "chain [da87, 0dd6, 06b0]; pool 2"),
        (11, 17, 5, "keys [34]; fingers → 6, 2, 3"),
        (12, 2, 0, "seeks 3"),
        (12, 22, 2, "to 3 → 5; route to 3: 2 hops"),
        (13, 65, 2, "recording; balance 1173; snapshot 1 1076 + 97"),
        (14, 10, 1, "holds token; counter 2; tasks done 0; queue [2]"),
        (15, 24, 2, "value 101"),
        (16, 20, 0, "votes 3 of 4"),
        (16, 23, 4, "idle; vote → 0; queue [5]"),
    ],
)
def test_a_device_shows_what_it_knows_in_the_run_to_watch(lecture, step, device, marks):
    path, _ = BUILTIN_COURSE.captioned_run_paths(lecture)
    config = build_watch_config(BUILTIN_COURSE[lecture], read_watch_file(path), path, SOLUTIONS)
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        view = lookahead.describe_step(config, stepper, step).devices[device]
    assert "; ".join(map(format_annotation, view.marks)) == marks


class Unusual:
    """Has the attributes of the templates, with something else in them."""

    def __init__(self, content):
        names = "blockchain sent routing_data saved_data forward_path reverse_path neighbors"
        names += " outgoing_message_cache state entries yes_votes coterie candidate queue leader"
        vars(self).update(dict.fromkeys(names.split(), content))


@pytest.mark.slow
@pytest.mark.parametrize("lecture", range(10, 17))
def test_state_that_is_kept_in_another_way_gives_no_marks(lecture):
    picture = BUILTIN_COURSE[lecture].picture
    for content in (None, "text", {(): "far"}, object()):
        marks = parse_annotations(picture.marks(Unusual(content)))
        assert [mark.name for mark in marks if mark.name != "stored"] == []
