"""Typed commands: what each does and says; a wrong word is one line."""

import io

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.execution.runs.run import RunConfig, in_steps
from emulators.execution.runs.stepping.command_syntax import COMMAND_SYNTAX
from emulators.ui.cli.stepping.step_input import read_commands
from emulators.ui.cli.stepping.step_navigation import TerminalStepper

CONFIG = RunConfig(0, "PingPong", "stepping", 3, seed=1)


@pytest.fixture
def walk():
    made = TerminalStepper(*in_steps(CONFIG, quiet=False))
    yield made
    made.close()


@pytest.fixture
def say(walk, capsys):
    """Type lines; return what was printed."""

    def typed(*lines):
        capsys.readouterr()
        read_commands(walk, io.StringIO("\n".join([*lines, ""])))
        return capsys.readouterr().out

    return typed


SESSIONS = {
    "undo takes back a bookmark before an action, and redo restores both": """
goto 2 | Send PingMessage 0 -> 2: ping
lose 1 | ping
bookmark Lost | Bookmark at step 2: Lost
undo | Undone: bookmark at step 2
undo | Undone: lose message 1. Now at step 2
undo | you have not changed this run yet
redo | Redone: lose message 1. Now at step 2
redo | Redone: bookmark at step 2
redo | there is nothing to redo
menu 1 | Isolate""",
    "an empty line is a step, and back goes back": """
 | Send PingMessage 0 -> 1: ping
 | Send PingMessage 0 -> 2: ping
 | ## ROUND 2 ## | Receive PingMessage 0 -> 1: ping
back | Back to step 2, in round 1 (0 virtual seconds): device 0 sends ping to device 2
goto 4 | Send PingMessage 1 -> 0: pong
goto 1 | Now at step 1, in round 1 (0 virtual seconds): device 0 sends ping to device 1
back | Back to the beginning
goto 999 | Now at step 9, The run is over""",
    "the queue tells when messages arrive, and pick changes their order": """
pick | no message is in transit
goto 2 | Send PingMessage 0 -> 2: ping
queue | Messages in transit: 2 | 1  ping from device 0 to device 1  (arrives with the next round)
queue 2 | Messages in transit to device 2: 1 | 2  ping from device 0 to device 2  (arrives with
queue 0 | No message is in transit to device 0
pick 2 5 | there is no message 5 to device 2; choose from 0 to 0
pick | Pick PingMessage 0 -> 1: ping
pick 2 | Pick PingMessage 0 -> 2: ping
 | Receive PingMessage 0 -> 2: ping
queue | Messages in transit: 1 | 1  ping from device 0 to device 1  (has arrived)
pick 1 0 | Pick PingMessage 0 -> 1: ping""",
    "a person can do everything to messages and devices": """
goto 2 | Send PingMessage 0 -> 2: ping
crash 1 | Device 1 crashes
queue 1 | No message is in transit to device 1
pick | Pick PingMessage 0 -> 2: ping
duplicate 2 | Duplicate PingMessage 0 -> 2: ping
delay 3 | Delay PingMessage 0 -> 2: ping
drop 2 | Lose PingMessage 0 -> 2: ping
restart 1 | Device 1 restarts
swap | ## The network is async from now on ##
swap | ## The network is sync from now on ##""",
    "the state of a device has its line in context": """
swap | ## The network is async from now on ##
 | Send PingMessage 0 -> 1: ping
queue | 1  ping from device 0 to device 1  (arrives at 0.0
state | Device 0 is at exercises/demo.py, line | is_ping = True | in send_pings(): | other = 1
state 0 | self.medium.send(PingMessage(self.index, other, is_ping=True))
state 1 | Device 1 has not started
crash 1 | Device 1 crashes
state 1 | Device 1 has finished""",
    "next goes to a change, and the state marks it": """
next | Step 3, round 2: Device 1 receives [ping] from device 0 | device 1  *
state | rec_ping = 1   (was 0)""",
    "a broadcast can be one step, forwards and backwards": """
together | A broadcast is one step
 | Step 2, round 1: Device 0 sends [ping] to all others
 | Step 3, round 2: Device 1 receives [ping] from device 0
back | Back: Step 2, round 1
back | Back: Step 0
together | Each message is a step again
 | Send PingMessage 0 -> 1: ping""",
    "a filter tells the messages of one device or class": """
only 3 | there is no device 3
only PingMesage | did you mean PingMessage?
only 1 2 | only takes a device
only 2 PingMessage | Only PingMessage messages from and to device 2
 | Step 2, round 1: Device 0 sends [ping] to all others
 | Step 5, round 2: Device 2 receives [ping] from device 0
back | Back: Step 2
only | All messages""",
    "until stops where the condition holds": """
until round 3 | Stopped at step 7, in round 3 (0.2 virtual seconds): device 0 receives pong
until round 9 | The run is over: round 9 never held""",
}
"""What is typed, and parts of what is printed."""


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("session", SESSIONS)
def test_a_session(say, session):
    for row in SESSIONS[session].split("\n")[1:]:
        typed, *parts = row.split(" | ")
        said = say(typed)
        assert [part for part in parts if part not in said] == [], f"{typed}\n{said}"


WRONG = """
back -> this is the beginning
queue 9 -> there is no device 9; the devices are 0 to 2
state 5 -> there is no device 5
state x -> state takes a number
until rund > 3 -> did you mean round?
until device[4].x == 1 -> there is no device 4
until device[0].rec_pongs == 7 -> nothing has an attribute 'rec_pongs'; did you mean
until -> until needs an argument, as in: until round 5
pik -> there is no command 'pik'; did you mean pick?
xyzzy 3 -> there is no command 'xyzzy'; type help for a list
pick one -> pick takes a number, as in: pick 5
pick -1 -> pick takes a number
pick 99 -> message 99 is not in transit
pick 2 7 -> there is no message 7 to device 2; none is in transit
drop -> drop needs an argument, as in: drop 5
goto -> goto needs an argument
goto ² -> goto takes a number
swap 3 -> swap takes no argument: '3'
save -> save needs an argument
"""


@pytest.mark.parametrize("row", WRONG.splitlines()[1:])
def test_what_is_wrong_is_one_line_and_moves_nothing(say, walk, row):
    typed, words = row.split(" -> ")
    said = say(typed)
    assert words in said
    assert said.count("\n") == 1
    assert walk.stepper.position == 0


def test_save_writes_what_replay_reads_over_no_other_file(say, tmp_path):
    file = tmp_path / "run.jsonl"
    notes = tmp_path / "notes.txt"
    notes.write_text("mine", encoding="utf-8")
    assert f"Saved {file}; --replay" in say("", "drop 1", "", f"save {file}")
    assert file.read_text(encoding="utf-8").count("\n") == 6
    assert "exists and is not a recording" in say(f"save {notes}")


def test_help_names_every_command(say):
    assert all(word in say("help") for word in COMMAND_SYNTAX)
    assert say("?") == say("HELP") == say("help")


# -- a stream of lines


def test_lines_go_on_after_a_wrong_word_until_exit(walk, say):
    assert "there is no command 'nonsense'" in say("", "nonsense", "", "exit", "", "")
    assert walk.has_user_left
    assert walk.stepper.position == 2


def test_the_end_of_an_input_ends_it_and_so_do_empty_lines_without_end(walk):
    class Endless(io.StringIO):
        def readline(self, size=-1):
            return "\n"

    closed = io.StringIO()
    closed.close()
    for stream in (None, closed):
        read_commands(walk, stream)
        assert walk.stepper.position == 0
    read_commands(walk, Endless())
    assert walk.stepper.ended


def test_rounds_in_which_nothing_happens_are_one_line(tmp_path, capsys):
    waiting = "from exercises.demo import *\n\n\nclass Idle(Device):\n    def run(self):\n"
    waiting += "        for _ in range(50):\n            self.medium.wait_for_next_round()\n"
    (tmp_path / "demo.py").write_text(waiting, encoding="utf-8")
    TerminalStepper(
        *in_steps(RunConfig(0, "Idle", "stepping", 2, 1, tmp_path), quiet=False)
    ).finish()
    assert "## ROUNDS 2 to 51: nothing happens ##" in capsys.readouterr().out


LINES = st.lists(
    st.one_of(
        st.sampled_from(["", "", "back", "queue", "pick", "swap", "state", "exit", "help"]),
        st.builds(
            "{} {}".format,
            st.sampled_from([*COMMAND_SYNTAX, "until round", "until device"]),
            st.integers(0, 6),
        ),
        st.text(max_size=12),
    ),
    max_size=15,
)


@pytest.mark.slow
@settings(max_examples=50)
@given(LINES)
def test_whatever_is_typed_is_done_or_refused(lines):
    typed = [line for line in lines if not line.strip().lower().startswith("save")]
    made = TerminalStepper(*in_steps(CONFIG))
    read_commands(made, io.StringIO("\n".join(typed)))
    made.stepper.close()


def test_a_filter_holds_for_all_that_is_printed_on_the_way(say):
    said = say("only 2", "goto 6").splitlines()
    assert [line.split(",")[0] for line in said if "Step" in line or "Send" in line] == [
        "Step 2",
        "Step 5",
        "Step 6",
    ]
