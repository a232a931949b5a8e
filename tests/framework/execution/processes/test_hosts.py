"""Devices on several machines: who is where, who may join, and who is missing.

Here all machines are this one: every device is a command of its own, and they meet on loopback.
"""

import json
import os
import re
import socket
import stat
import sys
from contextlib import ExitStack, contextmanager

import pytest

from docs.examples.monitor.starting import free_addresses
from emulators.engine.events.recording import RecordingHeader
from emulators.execution.processes.history import GlobalHistory
from emulators.execution.processes.history_files import (
    HistoryPart,
    join_history_parts,
    write_history_part,
)
from tests.framework.command_line import command, refusal
from tests.framework.execution.processes.process_runs import TALKERS, started

DEMO = ("--lecture", "0", "--algorithm", "PingPong", "--type", "zeromq")
PING = ("--lecture", "0", "--algorithm", "Pinger", "--max-time", "60")
TALK = ("--lecture", "0", "--algorithm", "Talker", "--quiet")


def hosts_file(folder, devices=2, keys=""):
    """Write a file of hosts that are all on this machine, at ports that nobody uses just now."""
    addresses = free_addresses(devices)
    file = folder / "hosts.toml"
    text = f"devices = {addresses}\n"
    if keys:
        text += f'keys = "{keys}"\n'
    file.write_text(text)
    return file


@pytest.fixture
def keys(tmp_path):
    """Two files of the same two hosts: with their keys, and with keys of another run."""
    for folder in ("keys", "others"):
        assert command("keys", tmp_path / folder, "--devices", 2).status == 0
    file = hosts_file(tmp_path, keys="keys")
    wrong = tmp_path / "wrong.toml"
    wrong.write_text(file.read_text().replace('"keys"', '"others"'))
    return file, wrong


@contextmanager
def everybody(file, indices, *options, parts=None):
    """Start the same command for several devices, in the order given."""
    with ExitStack() as stack:
        yield [
            stack.enter_context(
                started(
                    *("--type", "zeromq", "--hosts", str(file), "--index", str(index), *options),
                    *(("--record", str(parts[index])) if parts else ()),
                )
            )
            for index in indices
        ]


@pytest.mark.very_slow
def test_devices_with_keys_find_each_other_and_their_parts_are_joined_to_one_recording(
    tmp_path, keys
):
    parts = [tmp_path / f"part-{index}" for index in range(2)]
    with everybody(keys[0], [1, 0], *PING, parts=parts) as runs:
        done = [run.rest() for run in runs]
    assert [status for status, _, _ in done] == [0, 0], done
    assert "Device 1 runs here, at 127.0.0.1:" in done[0][1]
    assert "Device 0 got 1 answers" in done[1][1]
    assert "Dropped" not in done[1][1]
    run = tmp_path / "run.jsonl"
    assert command("join", run, *parts).status == 0
    again = command("--exercises", TALKERS, "--replay", run, "--quiet")
    assert again.status == 0, again.err
    assert "Device 0 got 1 answers" in again.out
    for arguments, says in (
        ((tmp_path / "no", parts[0]), "the part of device 1 is missing"),
        ((tmp_path / "no", parts[0], parts[0]), "are both from device 0"),
        ((tmp_path / "no", keys[0]), "is not a partial recording"),
        ((parts[0], *parts), "the recording to write first"),
        ((), "the following arguments are required"),
    ):
        assert says in refusal("join", *arguments)


@pytest.mark.very_slow
def test_a_joined_recording_has_the_crashes_and_restarts_of_its_parts(tmp_path):
    parts = [tmp_path / f"part-{index}" for index in range(2)]
    crashes = ("--crash", "0@0:0.1s", "--crash", "1@0:0.1s")
    with everybody(hosts_file(tmp_path), [0, 1], *PING, *crashes, parts=parts) as runs:
        for run in runs:
            run.rest()
    recording = tmp_path / "run.jsonl"
    assert command("join", recording, *parts).status == 0
    replay = json.loads(command("--exercises", TALKERS, "--replay", recording, "--json").out)
    assert (replay["ended"], replay["departure"]) == ("done", "")
    assert (replay["statistics"]["crashes"], replay["statistics"]["restarts"]) == (2, 2)


@pytest.mark.parametrize(
    ("releases", "joined"), [(("1.5", "1.5"), "1.5"), (("1.5", "1.6"), ""), (("1.5", ""), "")]
)
def test_a_joined_run_names_a_release_only_if_all_parts_do(tmp_path, releases, joined):
    parts = [tmp_path / f"part-{index}" for index in range(2)]
    for index, release in enumerate(releases):
        header = RecordingHeader(0, "PingPong", "zeromq", 2, 1, "digest", release=release)
        with parts[index].open("wb") as file:
            write_history_part(file, HistoryPart(index, header, "done", []))
    assert join_history_parts(parts)[0].release == joined


@pytest.mark.parametrize("option", ["--seed", "--max-messages"])
def test_a_number_that_no_part_can_hold_is_refused_before_the_run(tmp_path, option):
    here = ("--hosts", hosts_file(tmp_path), "--index", 0, "--record", tmp_path / "part")
    assert "64 bits" in refusal(*DEMO, *here, option, 2**64)


@pytest.mark.very_slow
def test_a_part_can_be_recorded_again_under_the_same_name(tmp_path):
    file = hosts_file(tmp_path)
    for _ in range(2):
        with everybody(file, [0], *PING, "--crash", "0@0", parts=[tmp_path / "part"]) as [run]:
            status, _, err = run.rest()
        assert (status, err) == (0, "")


@pytest.mark.very_slow
def test_a_device_that_waits_in_vain_for_the_others_gets_a_verdict(tmp_path):
    with everybody(hosts_file(tmp_path), [0], *PING[:4], "--max-time", "0.5") as [run]:
        _, out, err = run.rest()
    assert err == ""
    assert out.splitlines()[-1].startswith("Not finished")


@pytest.mark.slow
def test_parts_that_do_not_fit_together_give_no_recording(tmp_path, keys, monkeypatch):
    parts = [tmp_path / f"part-{index}" for index in range(2)]
    with everybody(keys[0], [1, 0], *PING, parts=parts) as runs:
        for run in runs:
            run.rest()
    monkeypatch.setattr(GlobalHistory, "find_inconsistency", lambda _: "a clock is ahead")
    assert "do not fit together" in refusal("join", tmp_path / "run.jsonl", *parts)
    assert not (tmp_path / "run.jsonl").exists()


@pytest.mark.very_slow
def test_a_machine_with_other_keys_or_another_version_of_the_exercise_is_named(tmp_path, keys):
    file, wrong = keys
    (tmp_path / "demo.py").write_text((TALKERS / "demo.py").read_text() + "\n# changed\n")
    with everybody(file, [0], *TALK) as (honest,):
        with everybody(wrong, [1], *TALK):
            honest.until("Device 1 has different keys: copy the same keys to all machines")
        with everybody(file, [1], *TALK, "--exercises", str(tmp_path)):
            honest.until("Device 1 runs a different version of the exercise file")


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no SIGKILL")
@pytest.mark.very_slow
def test_a_device_that_is_killed_and_started_again_is_missing_in_between(tmp_path):
    file = hosts_file(tmp_path)
    with everybody(file, [0, 1], *TALK, "--max-time", "60") as (survivor, two):
        survivor.until("device 0 hears 1")
        two.process.kill()
        survivor.until("Device 1 has been missing since")
        with everybody(file, [1], *TALK, "--max-time", "60") as (again,):
            survivor.until("Device 1 is back at")
            again.until("device 1 hears 0")
            survivor.interrupt()
            status, out, _ = survivor.rest()
    assert status == 130
    assert re.search(
        r"Device 1 has been missing since [0-9.]+ s\n\tDevice 1 is back at [0-9.]+ s", out
    )


# -- what is refused


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("devices = 3", "devices must be a list of at least 2 addresses"),
        ('devices = ["a:1", "b"]', "'b' is not an address; write HOST:PORT"),
        ('devices = ["a:1", "b:70000"]', "'b:70000' is not an address"),
        ('devices = ["a:1", "a:1"]', "the address a:1 appears twice"),
        ('device = ["a:1", "b:1"]', "unknown key device (did you mean devices?)"),
        ('devices = ["a:1", "b:1"]\nkeys = 1', "keys is 1; it must be the folder with the keys"),
        ("devices = [", "is not valid TOML"),
        (None, "cannot read the hosts"),
    ],
)
def test_a_wrong_file_of_hosts_is_one_clear_line(tmp_path, text, says):
    file = tmp_path / "hosts.toml"
    if text is not None:
        file.write_text(text)
    assert says in refusal(*DEMO, "--hosts", file, "--index", 0)


def test_hosts_and_index_belong_together(tmp_path):
    file = hosts_file(tmp_path)
    told = refusal(*DEMO, "--hosts", file, "--index", 2)
    assert told == "--index: there is no device 2; the devices are 0 to 1"
    assert "must be given together" in refusal(*DEMO, "--index", 0)
    assert "with --type zeromq" in refusal(*DEMO[:4], "--type", "process", "--hosts", file)


@pytest.mark.slow
def test_an_address_in_use_is_refused(tmp_path):
    file = hosts_file(tmp_path)
    port = int(re.search(r":(\d+)", file.read_text())[1])
    with socket.create_server(("127.0.0.1", port)):
        told = refusal(*DEMO, "--hosts", file, "--index", 0)
    assert told.startswith(f"cannot listen at tcp://127.0.0.1:{port}")


# -- keys


def test_secret_keys_are_for_their_owner_only_and_never_overwritten(tmp_path, monkeypatch):
    command("keys", tmp_path / "keys", "--devices", 2)
    names = sorted(path.name for path in (tmp_path / "keys").iterdir())
    assert names == ["device-0.public", "device-0.secret", "device-1.public", "device-1.secret"]
    if os.name == "posix":
        mode = (tmp_path / "keys" / "device-0.secret").stat().st_mode
        assert stat.S_IMODE(mode) == 0o600
    told = refusal("keys", tmp_path / "keys", "--devices", 2)
    assert "device-0.public already exists" in told
    monkeypatch.setattr(sys, "platform", "win32")
    assert "keep it inside your user folder" in command("keys", tmp_path, "--devices", 2).out


def test_a_key_that_is_missing_or_none_is_named(tmp_path):
    asked = (*DEMO, "--hosts", hosts_file(tmp_path, keys="keys"), "--index", 0)
    told = refusal(*asked)
    assert "cannot read the key" in told
    assert told.endswith("exercise_runner.py keys")
    command("keys", tmp_path / "keys", "--devices", 2)
    (tmp_path / "keys" / "device-1.public").write_text("short")
    assert "device-1.public is not a key" in refusal(*asked)
