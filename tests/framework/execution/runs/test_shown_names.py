"""A name on the screen can be typed."""

import signal
from contextlib import ExitStack, closing

import pytest

from emulators.engine.events.value_text import format_message
from emulators.engine.scenarios.actions import LIVE_FROM_START
from emulators.execution.runs.run import RunConfig, in_steps, open_recording
from emulators.execution.runs.stepping.shown_names import ShownDevices, ShownNames
from emulators.MessageStub import MessageStub
from emulators.support.base.usage_error import UsageError
from emulators.ui.cli.stepping.step_commands import execute_line
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from emulators.views.visualization import annotation_search
from tests.framework.views.visualization.test_key_moments import SOLUTIONS

DEVICES = ShownDevices({0: "master", 1: "client 1", 2: "node 3", 3: "node 41", 4: "node 1"}, 5)
CHORD = (11, "ChordNetwork", 10)
PAXOS = (6, "PAXOS", 3)
BULLY = (7, "Bully", 4)


class Answer(MessageStub):
    """Has the name of a label in Bully, but belongs to another program."""


@pytest.fixture
def typed():
    """Type lines into the terminal's stepper of a live run, and return it."""

    def type_lines(run, *lines):
        lecture, algorithm, devices = run
        config = RunConfig(
            lecture, algorithm, "stepping", devices, 1, SOLUTIONS, actions=(LIVE_FROM_START,)
        )
        terminal = stack.enter_context(closing(TerminalStepper(*in_steps(config))))
        terminal.skip_set_up()
        for line in lines:
            execute_line(terminal, line)
        return terminal

    with ExitStack() as stack:
        yield type_lines


@pytest.mark.parametrize(
    ("text", "indices"),
    [("3", "2"), ("Node 41", "3"), ("device 3", "3"), ("master|41", "0|3"), ("M", "0"), ("0", "0")],
)
def test_what_a_device_shows_wins_over_an_index(text, indices):
    assert DEVICES.translate(text) == indices


def test_a_name_of_two_words_can_be_typed_as_one():
    assert ShownDevices({1: "chunk server 7"}, 2).translate("chunkserver 7") == "1"


def test_a_number_in_two_circles_is_not_guessed():
    with pytest.raises(UsageError, match="type client 1 or node 1"):
        DEVICES.translate("1")


def test_a_menu_prints_what_can_be_typed():
    assert DEVICES.spell_action("move 3 to 4") == "move 41 to node 1"


@pytest.mark.parametrize(
    ("run", "line", "translation"),
    [
        (CHORD, "crash 8 for 8", "crash 2 for 8"),
        (CHORD, "why node 8 keys", "why 2 keys"),
        (CHORD, "why not 8", "why not 8"),
        (CHORD, "lose 8", "lose 8"),
        (CHORD, "hold Put from client 0 to 8", "hold PutMessage from 0 to 2"),
        (CHORD, "request client 0 Look up key 8", "request 0 get 8"),
        (PAXOS, "lose Accept to 2", "lose AcceptMessage to 2"),
        (PAXOS, "lose RequestAccept to 2", "lose RequestAcceptMessage to 2"),
        (PAXOS, "lose AcceptMessage", "lose AcceptMessage"),
        (PAXOS, "only 1 accepted", "only 1 AcceptMessage"),
        (PAXOS, "why not 1 RequestAccept", "why not 1 RequestAcceptMessage"),
    ],
)
def test_only_the_names_in_a_command_are_translated(typed, run, line, translation):
    terminal = typed(run)
    assert ShownNames(terminal.config, terminal.stepper).translate_command(line) == translation


def test_a_script_names_a_device_by_its_index(typed):
    assert typed(CHORD).stepper.do("crash 8").subject == 8


def test_a_rule_for_one_of_the_labels_of_a_class_is_replayed(typed, tmp_path):
    path = tmp_path / "run.jsonl"
    typed(BULLY, "lose Answer to 0", "request 0 Start an election", "goto 30", f"save {path}")
    _, stepper = open_recording(path, SOLUTIONS)
    with closing(stepper):
        assert {format_message(loss.envelope) for loss in stepper.trace.of("lose")} == {"Answer"}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("word", ["Election", "Answer", "answer", "Coordinator 3"])
def test_until_finds_a_label_before_and_after_it_is_first_drawn(typed, word):
    terminal = typed(BULLY, "request 0 elect")
    for _ in range(2):
        execute_line(terminal, f"until {word}")
        assert format_message(terminal.stepper.last.envelope) == word.capitalize()


@pytest.mark.parametrize(
    "rule",
    [
        "Answer from 2",
        "answer from 2 to 0",
        '"Answer" from device 2',
        "'Answer' to 1",
        "from 2 to 0",
        "all from 3",
        "to 2",
    ],
)
def test_until_stops_at_the_first_message_that_lose_would_lose(typed, rule):
    losses = typed(BULLY, f"lose {rule}", "request 0 elect", "goto 30").stepper.trace.of("lose")
    stop = typed(BULLY, "request 0 elect", f"until {rule}").stepper.last
    assert stop.envelope.serial == next(losses).envelope.serial


@pytest.mark.parametrize("label", ["Prepare (#0)", "Prepare {0}", "prepare('0')", "Prepare → 0"])
def test_until_ignores_the_punctuation_of_a_label_as_lose_does(typed, label):
    request = "request 0 propose 7"
    losses = typed(PAXOS, f"lose {label}", request, "goto 9").stepper.trace.of("lose")
    stop = typed(PAXOS, request, f"until {label}").stepper.last
    assert stop.envelope.serial == next(losses).envelope.serial


@pytest.mark.parametrize("condition", ["devcie[2].leader", "rond >= 5", "mesage.term"])
def test_until_does_not_take_a_misspelled_expression_for_a_label(typed, condition):
    with pytest.raises(UsageError, match="there is no name"):
        typed(BULLY, f"until {condition}")


@pytest.mark.parametrize("rule", ["Prepare to 9", "PrepareMesage to 1", "Prepare to 1 to 2"])
def test_until_refuses_a_rule_in_the_words_of_lose(typed, rule):
    with pytest.raises(UsageError) as refusal_of_lose:
        typed(PAXOS, f"lose {rule}")
    with pytest.raises(UsageError) as refusal_of_until:
        typed(PAXOS, f"until {rule}")
    assert str(refusal_of_until.value) == str(refusal_of_lose.value)


def test_until_takes_an_expression_that_begins_and_ends_with_a_string(typed):
    terminal = typed(PAXOS, "request 0 propose 7", 'until "send" != kind != "request"')
    assert terminal.stepper.last.kind == "receive"


def test_run_until_takes_a_rule_in_a_script(typed):
    stepper = typed(PAXOS, "request 0 propose 7").stepper
    assert stepper.run_until("PrepareMessage to 2")
    assert stepper.last.envelope.destination == 2


@pytest.mark.slow
def test_until_takes_an_annotation_with_its_value(typed):
    terminal = typed(PAXOS, "request 0 propose 7", "request 2 propose 9", "until promised #2")
    devices = terminal.printer.describe_step().devices
    assert "#2" in [mark.text for view in devices for mark in view.marks if mark.changed]


def test_a_message_in_transit_is_named_by_its_label_and_route(typed):
    terminal = typed(PAXOS, "request 0 propose 7", *[""] * 3, "drop Prepare to 2")
    assert [loss.envelope.destination for loss in terminal.stepper.trace.of("lose")] == [2]


@pytest.mark.parametrize(
    ("run", "lines", "answer"),
    [
        (PAXOS, ["lose RequestAccept to 2"], "Done: lose every RequestAccept to device 2"),
        (PAXOS, ["hold Accepted", "undo"], "Undone: hold back every Accepted."),
        (PAXOS, ["only RequestAccept"], "Only RequestAccept messages"),
        (CHORD, ["isolate 8", "undo"], "Undone: isolate node 8."),
        (
            CHORD,
            ["cut 0 8", "undo"],
            "Undone: cut or restore the link between client 0 and node 8.",
        ),
        (CHORD, ["request 0 get 8", "undo"], "Undone: ask client 0: look up key 8."),
    ],
)
def test_an_answer_has_the_names_on_the_screen(typed, capsys, run, lines, answer):
    typed(run, *lines)
    assert answer in capsys.readouterr().out


@pytest.mark.parametrize(
    "line", ["lose Prepare to nobody", 'lose "', 'hold ""', "until message.type == 'Banana'"]
)
def test_a_slip_is_not_taken_for_a_label(typed, line):
    with pytest.raises(UsageError):
        typed(PAXOS, line)


def test_a_label_is_found_through_the_event_too(typed):
    terminal = typed(BULLY, "request 0 elect", "", "until event.message.type == 'Election'")
    assert format_message(terminal.stepper.last.envelope) == "Election"


def test_ctrl_c_stops_a_search_and_leaves_the_run_where_it_was(typed, monkeypatch):
    terminal = typed(BULLY, "request 0 elect")
    position = terminal.stepper.position
    monkeypatch.setattr(
        annotation_search, "changes_annotation", lambda *_: signal.raise_signal(signal.SIGINT)
    )
    with pytest.raises(UsageError, match="the search was stopped"):
        execute_line(terminal, "until leader")
    execute_line(terminal, "")
    assert terminal.stepper.position == position + 1
