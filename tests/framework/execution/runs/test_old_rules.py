"""The header of a recording selects the rules of the release that made it."""

import json
import re
from functools import cached_property
from itertools import pairwise

import pytest

from emulators.api.scripts import RunConfig
from emulators.engine.events.header_schema import SCHEMA_KEYS
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.prepared_run import prepared
from emulators.support.base.old_rules import _KEYS_BY_RELEASE, NO_OLD_RULES, OLD_RULE_KEYS, OldRules
from emulators.support.bootstrap.version import __version__
from tests.framework.command_line import ROOT, command
from tests.framework.recordings import as_old_recording, record

UNNAMED_RELEASE = OldRules.of_recording("", {})
READS = """
import time
from emulators.api.students import Device, invoke, respond

class Reads(Device):
    def run(self):
        for _ in range(5):
            time.sleep(2)
            invoke(self, "read")
            respond(self, None)
"""


def in_force(rules):
    names = [name for name, rule in vars(OldRules).items() if isinstance(rule, cached_property)]
    return {name for name in names if getattr(rules, name)}


@pytest.mark.parametrize("release", [__version__, "99"])
def test_old_rules_do_not_apply_to_this_release_or_a_later_one(release):
    assert in_force(OldRules.of_recording(release, {})) == set()


def test_old_rules_have_a_row_for_every_release():
    versions = re.findall(r'= "(.+?)"', (ROOT / "tests/contract/versions.toml").read_text("utf-8"))
    assert {*versions, __version__, ""} == set(_KEYS_BY_RELEASE)


def test_old_rules_shrink_from_release_to_release():
    releases = ["0", "1.1", "1.3", "1.4", "1.5", "2.0"]
    rules = [in_force(OldRules.of_recording(name, {})) for name in releases]
    assert all(earlier > later for earlier, later in pairwise([*rules, set()]))


@pytest.mark.parametrize(
    ("key", "rule"),
    [
        ("first_release", "message_text_has_no_fields"),
        ("second_release", "send_after_instant_entry_fails"),
        ("second_release", "swap_converts_nothing"),
        ("third_release", "user_crash_loses_no_messages"),
        ("fifth_release", "swap_converts_nothing"),
        ("unseeded_numpy", "numpy_ignores_seed"),
        ("unseeded_numpy", "faults_shift_operations"),
        ("shifted_operations", "faults_shift_operations"),
        ("shifted_operations", "deadlock_may_be_guessed"),
        ("guessed_deadlocks", "deadlock_may_be_guessed"),
        ("must_end", "devices_must_end"),
    ],
)
def test_a_stored_key_selects_its_rules_and_is_stored_again(key, rule):
    rules = OldRules.of_recording(__version__, {key: True})
    assert rule in in_force(rules)
    assert rules.as_options() == {key: True}


def test_the_header_schema_validates_every_key_of_old_rules():
    assert SCHEMA_KEYS.issuperset(OLD_RULE_KEYS)


@pytest.mark.parametrize("module", ["EmulatorStub", "MessageStub", "Device", "Medium"])
def test_a_module_for_students_mentions_no_release(module):
    assert "release" not in (ROOT / "emulators" / f"{module}.py").read_text("utf-8").lower()


def config_with_timeout(folder, rules):
    file = folder / "reads.py"
    file.write_text(READS)
    actions = (Action(0, "timeout", 0),)
    return RunConfig(-1, "Reads", "stepping", 2, 1, file, actions=actions, old_rules=rules)


@pytest.mark.parametrize(("rules", "reads"), [(NO_OLD_RULES, 1), (UNNAMED_RELEASE, 5)])
def test_an_early_timeout_ends_with_an_operation_except_under_old_rules(tmp_path, rules, reads):
    with prepared(config_with_timeout(tmp_path, rules), quiet=True, trace=True) as run:
        run.go()
    early_reads = [event for event in run.trace if event.kind == "invoke" and event.seconds < 1]
    assert len(early_reads) == reads


@pytest.mark.parametrize(("release", "departs"), [("", False), ("1.4", False), ("99", True)])
def test_an_old_early_timeout_replays_if_the_header_is_of_its_release(tmp_path, release, departs):
    config = config_with_timeout(tmp_path, UNNAMED_RELEASE)
    path = tmp_path / "run.jsonl"
    first_line, rest = as_old_recording(record(config, path)).split(b"\n", 1)
    header = json.loads(first_line) | ({"release": release} if release else {})
    path.write_bytes(json.dumps(header).encode() + b"\n" + rest)
    assert (command("--replay", path, "--file", config.exercises).status != 0) == departs


@pytest.mark.parametrize(("rules", "times"), [(NO_OLD_RULES, [9]), (UNNAMED_RELEASE, [5, 9])])
def test_overlapping_pauses_end_with_one_resume_except_under_old_rules(tmp_path, rules, times):
    file = tmp_path / "reads.py"
    file.write_text(READS)
    pauses = [{"device": 0, "from": "1s", "to": "5s"}, {"device": 0, "from": "3s", "to": "9s"}]
    network = Network.parse({"pause": pauses})
    config = RunConfig(-1, "Reads", "async", 2, 1, file, network=network, old_rules=rules)
    with prepared(config, quiet=True, trace=True) as run:
        run.go()
    assert [event.seconds for event in run.trace.of("resume")] == times


def test_resume_by_the_user_says_if_the_scenario_keeps_the_device_paused():
    network = Network.parse({"pause": [{"device": 1, "to": "9r"}]})
    actions = (Action(0, "pause", 1), Action(1, "resume", 1))
    config = RunConfig(0, "PingPong", "stepping", 3, 1, network=network, actions=actions)
    with prepared(config, quiet=True, trace=True) as run:
        run.go()
    assert [event.subject for event in run.trace.of("log")] == ["the scenario keeps it paused"]
    assert len(list(run.trace.of("resume"))) == 1


BORN = """
import time
from emulators.api.students import Device

class Born(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.born = time.monotonic()

    def run(self):
        self.medium.log(f"born at {self.born}")
        assert self.born < 0.5
        time.sleep(1)
        time.sleep(1)
"""


def test_a_restarted_constructor_reads_the_global_clock_under_old_rules(tmp_path):
    file, path = tmp_path / "born.py", tmp_path / "run.jsonl"
    file.write_text(BORN)
    program = ("--file", file, "--algorithm", "Born", "--devices", 2)
    command("explore", *program, "--crashes", 1, "--restarts", 1, "--record", path)
    text = path.read_text("utf-8").replace(f'"release":"{__version__}"', '"release":"1.4"')
    assert "born at 1.0" in command("--replay", path, "--file", file).out
    path.write_text(text, "utf-8")
    assert "born at 0.03" in command("--replay", path, "--file", file).err
