"""The option `--script`, and the command `bank`."""

import pytest

from tests.framework.command_line import PING, command, refusal

BANK = ("--exercises", "tests/solutions", "--lecture", 13, "--algorithm", "Bank")
SCRIPT = "StartMaster\nCreateNode 1 10\nCreateNode 2 0\nSend 1 2 4\nReceive 2 1\n"


@pytest.fixture
def script(tmp_path):
    """Writes a script, and returns its path."""

    def written(text=SCRIPT):
        (tmp_path / "script.txt").write_bytes(text if isinstance(text, bytes) else text.encode())
        return tmp_path / "script.txt"

    return written


def test_a_script_runs_with_as_many_devices_as_it_needs_and_is_not_needed_again(script, tmp_path):
    path = script()
    record = tmp_path / "run.jsonl"
    first = command(*BANK, "--script", path, "--record", record, "--seed", 1)
    path.unlink()
    again = command(*BANK[:2], "--replay", record)
    assert (first.status, again.status) == (0, 0)
    assert "Bank: 4 devices" in first.out
    assert "1 Transfer 4" in again.out.splitlines()
    assert first.out.count("\n") == again.out.count("\n")


def test_a_recording_replays_with_a_script_that_differs_only_in_its_comments(script, tmp_path):
    record = tmp_path / "run.jsonl"
    command(*BANK, "--script", script(f"# old\n{SCRIPT}"), "--record", record)
    reworded = script(f"# new\n\n{SCRIPT}".replace(" 4", " 4  # a transfer"))
    assert command(*BANK, "--script", reworded, "--replay", record).status == 0
    longer = script(f"{SCRIPT}Send 1 2 1\n")
    assert "was recorded with" in refusal(*BANK, "--script", longer, "--replay", record)


def test_the_command_bank_replays_a_recording_of_another_type_than_its_default(tmp_path):
    record = tmp_path / "run.jsonl"
    command("bank", "--type", "async", "--devices", 4, "--record", record)
    assert command("bank", "--replay", record).status == 0
    assert "leave out --type" in refusal("bank", "--type", "sync", "--replay", record)


def test_an_empty_script_is_refused(script):
    assert "has no commands" in refusal(*BANK, "--script", script(""))


def test_a_script_that_cannot_be_run_is_refused(script, tmp_path):
    assert refusal(*PING, "--script", script()) == "--script: only lecture 13 has scripts"
    few = refusal(*BANK, "--script", script(), "--devices", 3)
    assert "at least 4 devices: 2 nodes, an observer and a master" in few
    assert "cannot read the script" in refusal(*BANK, "--script", tmp_path / "none.txt")
    no_text = refusal(*BANK, "--script", script(b"\xff\xfe\x00"))
    assert "line 1 is not UTF-8: save the file" in no_text


@pytest.mark.slow
def test_the_command_bank_runs_a_script_with_finished_nodes(script):
    answer = command("bank", script(f"{SCRIPT}BeginSnapshot 1\nReceiveAll\n"), "--check", "all")
    assert (answer.status, answer.err) == (0, "")
    assert "4 devices, each in its own process" in answer.out
    assert "Snapshot 1, begun by node 1: complete, but not collected" in answer.out


@pytest.mark.slow
def test_without_a_script_the_finished_nodes_send_money_as_they_like():
    answer = command("bank", "--type", "async", "--devices", 6, "--seed", 1, "--set", "FIFO=False")
    assert answer.status == 1  # Without FIFO channels, the snapshot is wrong.
    assert "together 4079 of 4000" in answer.out


def test_the_command_bank_ends_with_status_1_after_a_mistake_in_the_script(script):
    mistakes = script(f"{SCRIPT}Send 1 9 1\nSend 2 1 100\nSnd 1\n")
    answer = command("bank", mistakes, "--type", "async")
    assert answer.status == 1
    assert "the script has mistakes in lines 6 and 8" in answer.err
