"""The window understands every command of the stepping terminal."""

import pytest

from emulators.execution.runs.stepping.command_syntax import COMMAND_SYNTAX
from emulators.ui.window.model.typed_commands import TypedCommands
from emulators.ui.window.views.dialogs import create_command_dialog
from tests.framework.ui.window.window_helpers import Heard, settled

FIRST_RECEIVER_ENDS = """
from emulators.api.students import Device, MessageStub

class Talker(Device):
    def run(self):
        if self.index == 0:
            self.medium.wait_for_next_round()
            self.medium.send(MessageStub(0, 1))
            self.medium.send(MessageStub(0, 2))
        elif self.index == 2:
            self.medium.wait_for_message()
"""


def typed(session, *lines):
    """Carry out some lines, and return the errors."""
    problems = Heard(session.failed)
    for line in lines:
        TypedCommands(session).execute(line)
        settled(session)
    return problems.values


def test_the_window_knows_every_word_of_the_terminal(begin):
    assert set(COMMAND_SYNTAX) <= set(TypedCommands(begin()).keywords)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("lines", "position"),
    [
        (["goto 7"], 7),
        (["goto 7", "back", "", "step"], 8),
        (["until step 5"], 5),
        (["goto 2", "crash 1", "goto 4", "undo"], 2),
        (["goto 2", "crash 1", "goto 4", "undo", "redo"], 4),
        (["only 2 Hello", "step"], 2),
        (["goto 3", "pick 1 0", "pick", "pick 2"], 3),
    ],
)
def test_a_command_moves_as_in_the_terminal(begin, lines, position):
    session = begin()
    assert typed(session, *lines) == []
    assert session.snapshot.position == position


def test_pick_passes_over_a_message_whose_destination_has_ended(begin):
    session = begin(FIRST_RECEIVER_ENDS)
    assert typed(session, "goto 2", "pick") == []
    assert [event.device for event in session.events if event.kind == "pick"] == [2]


def test_bookmarks_are_typed(begin):
    session = begin()
    assert typed(session, "bookmark Who wins?", "answer Nobody", "goto 1", "bookmark") == []
    assert typed(session, "unbookmark") == []
    assert [(caption.text, caption.answer) for caption in session.snapshot.captions] == [
        ("Who wins?", "Nobody")
    ]


@pytest.mark.parametrize(
    "line",
    [
        "goto",
        "goto -1",
        "back 2",
        "gotoo 2",
        "state 3",
        "only Helo",
        "pick",
        "pick 1 0",
        "pick 3 0",
        "answer Nobody",
    ],
)
def test_a_mistake_gets_one_line(begin, line, snapshot):
    (said,) = typed(begin(), line)
    assert "\n" not in said
    assert said == snapshot


def test_until_stops_at_a_step_that_has_an_action(begin):
    session = begin()
    assert typed(session, "goto 5", "crash 1", "goto 0", "until step == 5") == []
    assert session.snapshot.position == 5


@pytest.mark.slow
def test_the_dialog_of_the_window_takes_commands(opened):
    shown = opened()
    shown.show_side(False)
    for line in ("goto 7", "state 2"):
        dialog = create_command_dialog(shown.session, shown)
        dialog.setTextValue(line)
        dialog.accept()
        settled(shown.session)
    assert shown.session.snapshot.position == 7
    assert (shown.inspector.isVisible(), shown.inspector.index) == (True, 2)
