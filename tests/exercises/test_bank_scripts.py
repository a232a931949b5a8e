"""The script language of the bank: what is read, what each command does, and what is misused."""

import re

import pytest

from tests.exercise_runs import run

pytestmark = pytest.mark.slow
START = "StartMaster; CreateNode 1 1000; CreateNode 2 500; CreateNode 3 0; "
KINDS = ["sync", "async"]


# -- playing


def played(script, kind="sync", seed=1, start=START):
    """Run a script, with a semicolon for the end of a line; what it printed after its start."""
    text = (start + script).replace("; ", "\n")
    devices = 2 + text.count("CreateNode")
    result = run(13, "Bank", kind, devices, seed, solution=True, settings={"SCRIPT": text})
    assert (result.failures, result.ended) == ([], "done")
    printed = re.split(r"(?m)^Node \d+: balance", result.output)[0]
    return printed.splitlines()[start.count(";") :]


def answers(script, *arguments, **options):
    """What was printed beside the commands themselves."""
    return [
        line for line in played(script, *arguments, **options) if line not in script.split("; ")
    ]


NOT_COMPLETE = """Started by Node 1
line 6: snapshot 1 is not complete: node 1 waits for the token on channel 2 -> 1; \
use ReceiveAll first; the script continues
line 7: snapshot 1 has not been collected: use CollectState first; the script continues
line 8: there is no snapshot 2; the last one is 1; the script continues"""


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    ("script", "printed"),
    [
        ("Send 1 2 30; Send 1 2 40; Receive 2 1; Receive 2 1", "1 Transfer 30\n1 Transfer 40"),
        ("BeginSnapshot 1; CollectState; PrintSnapshot; PrintSnapshot 2", NOT_COMPLETE),
    ],
)
def test_what_commands_print(script, printed, kind):
    assert "\n".join(answers(script, kind)) == printed


def test_without_a_sender_any_channel_is_received_from():
    script = "Send 1 3 30; Send 2 3 40; Receive 3; Receive 3"
    seen = {tuple(answers(script, seed=seed)) for seed in range(20)}
    first, second = "1 Transfer 30", "2 Transfer 40"
    assert seen == {(first, second), (second, first)}


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("Send 1 9 5", "there is no node 9; existing nodes: 1, 2, 3"),
        ("Send 1 1 5", "node 1 has no channel to itself"),
        ("Send 1 2 0", "the amount must be at least 1, not 0"),
        ("Send 1 2 -5", "'amount' must be a whole number, 0 or more, not -5"),
        ("Receive 1 2", "channel 2 -> 1 is empty"),
        ("Receive 1", "all channels to node 1 are empty"),
        ("CreateNode 1 5", "node 1 already exists"),
        ("StartMaster", "the master has already been started"),
        ("BeginSnapshot 4", "there is no node 4; existing nodes: 1, 2, 3"),
        ("CollectState", "no snapshot has been started: use BeginSnapshot first"),
        ("PrintSnapshot", "no snapshot has been started: use BeginSnapshot first"),
        ("Collect", "there is no command Collect; did you mean CollectState?"),
        ("Snd 1 2 3", "there is no command Snd; did you mean Send?"),
        ("Send 1 2", "the syntax is Send from to amount"),
        ("Receive", "the syntax is Receive to [from]"),
        ("KillAll now", "the syntax is KillAll"),
        ("CreateNode 4 \u0665", "'balance' must be a whole number, 0 or more, not \u0665"),
        ("Send 1 2 2.5", "'amount' must be a whole number, 0 or more, not 2.5"),
        ("Send one 2 5", "'from' must be a whole number, 0 or more, not one"),
    ],
)
def test_a_misuse_is_one_line_and_the_script_goes_on(command, reason):
    told = [f"line 5: {reason}; the script continues", "Send 3 1 5", "ERR_SEND node 3 has 0, not 5"]
    assert played(f"{command}; Send 3 1 5") == [command, *told]


def test_comments_and_empty_lines_count_as_lines_and_do_nothing():
    told = "line 8: there is no command Snd; did you mean Send?; the script continues"
    assert played("# nothing;  \t; Send 1 2 30  # now; Snd 1") == ["Send 1 2 30", "Snd 1", told]


def test_a_script_ends_where_it_makes_no_sense():
    ends = "the script ends here"
    assert played("Send 1 2 3; StartMaster", start="CreateNode 1 5; ") == [
        f"line 1: StartMaster has to come first, not CreateNode; {ends}"
    ]
    closed = f"line 6: Send cannot follow KillAll, which has closed the bank; {ends}"
    assert played("KillAll; Send 1 2 3; ReceiveAll") == ["KillAll", "Send 1 2 3", closed]
