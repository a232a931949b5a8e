"""Each kind of fault keeps its contract in every lecture and network, whoever causes it."""

import json
from contextlib import closing, suppress
from dataclasses import replace
from random import Random

import pytest

from emulators.engine.events.envelopes import ADDRESS_ATTRIBUTES
from emulators.engine.scenarios.fault_kinds import FAULT_KINDS
from emulators.engine.scenarios.network import Network
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.runs.run import in_steps, prepared, save_recording
from emulators.support.base.errors import UsageError
from emulators.support.base.old_rules import OldRules
from tests.framework.command_line import ROOT
from tests.framework.fault_contracts import CHECKS, find_broken_contracts
from tests.framework.fresh_seed import SEED
from tests.framework.recordings import Case, main_cases, record

SOLVED = [case._replace(folder="solution") if case.lecture else case for case in main_cases()]
CASES = [
    pytest.param(case, id=str(case), marks=() if index % 11 == 0 else pytest.mark.slow)
    for index, case in enumerate(SOLVED)
]


def scalar_fields(envelope):
    names = [name for name in envelope.fields if name not in ADDRESS_ATTRIBUTES]
    return [name for name in names if type(envelope.fields[name]) is int]


def draw_action(stepper, rng):
    """Return a typed action, which is often about the device or a message of the current step."""
    devices = stepper.emulator.ids
    device, other = rng.sample(devices, 2)
    if stepper.last is not None and stepper.last.device is not None and rng.random() < 0.6:
        device = stepper.last.device
    lines = [f"{kind} {device}" for kind in ("pause", "pause", "crash", "restart", "timeout")]
    lines += [f"isolate {device}", f"cut {device} {other}", f"hold to {other}", "heal", "release"]
    lines += [f"{kind} {subject or ''}" for kind, subject in stepper.emulator.missing_repairs] * 2
    lines += [rng.choice(["swap", "live", "end", f"pause {device} for 0.3"])]
    if messages := stepper.waiting():
        envelope = rng.choice(messages).envelope
        kinds = ("lose", "duplicate", "duplicate", "repeat", "delay", "hold", "pick")
        lines += [f"{kind} {envelope.serial}" for kind in kinds]
        lines += [f"change {envelope.serial} {name} 1" for name in scalar_fields(envelope)[:1]]
    return rng.choice(lines)


def record_user(config, path, rng):
    config, stepper = in_steps(config)
    with closing(stepper):
        for _ in range(25):
            stepper.go_to(stepper.position + rng.randrange(6))
            with suppress(UsageError):
                stepper.do(draw_action(stepper, rng), as_shown=rng.random() < 0.7)
        stepper.go_to(stepper.position + 30)
        save_recording(config, stepper, path)
    return path.read_bytes()


def record_scenario(config, path, rng):
    def draw_period():
        start = rng.uniform(0, 0.8)
        return f"{start:.3f}s", f"{start + rng.uniform(0.1, 0.8):.3f}s"

    def draw_device():
        return rng.randrange(config.devices)

    periods = [draw_period() for _ in range(6)]
    scenario = {
        "loss": 0.03,
        "duplicate": 0.05,
        "corrupt": [{"probability": 0.01}],
        "pause": [
            {"device": draw_device(), "from": start, "to": end} for start, end in periods[:4]
        ],
        "partition": [
            {"groups": "random", "start": start, "heal": end, "hold": rng.random() < 0.5}
            for start, end in periods[4:]
        ],
        "crash": [{"device": draw_device(), "at": draw_period()[0], "recovery": "0.3s"}],
    }
    return record(replace(config, network=Network.parse(scenario), thread_switches=0.2), path)


class RandomAdversary(Adversary):
    def __init__(self, rng):
        self.rng = rng

    def on_send(self, event):
        device = self.rng.choice([event.device, event.envelope.destination])
        faults = [
            lambda: self.lose(event),
            lambda: self.repeat(event),
            lambda: self.hold(event, 0.35),
            lambda: self.cut([device], heal_after=0.3),
            lambda: self.crash(device, restart_after=0.25),
            lambda: self.time_out(device),
        ]
        if names := scalar_fields(event.envelope):
            faults.append(lambda: self.change(event, names[0], 1))
        if self.rng.random() < 0.25:
            self.rng.choice(faults)()


def record_adversary(config, path, rng):
    with prepared(config, quiet=True, adversary=RandomAdversary(rng)) as run:
        result = run.go()
    return record(result.config, path)


@pytest.mark.random
@pytest.mark.parametrize("record_faults", [record_user, record_scenario, record_adversary])
@pytest.mark.parametrize("case", CASES)
def test_contracts_hold(tmp_path, case, record_faults):
    content = record_faults(case.config(tmp_path), tmp_path / "run.jsonl", Random(f"{SEED}{case}"))
    assert find_broken_contracts(content) == {}
    assert b"a bug in the framework" not in content


def test_contracts_each_have_a_check():
    assert set(CHECKS) == set(FAULT_KINDS)


@pytest.mark.parametrize("kind", FAULT_KINDS.values(), ids=FAULT_KINDS)
def test_contract_is_in_the_manual(kind):
    page = (ROOT / "docs/reference/scenarios.md").read_text("utf-8")
    assert f"**{kind.name}:** {kind.contract}" in page


@pytest.mark.parametrize(
    ("kind", "steps", "action"),
    [
        ("pause", 1, "pause 0"),
        ("duplicate", 1, "duplicate 1"),
        ("delay", 1, "delay 1"),
        ("partition", 7, "isolate 2"),
    ],
)
@pytest.mark.parametrize("release", ["1.5", "99"])
def test_contract_is_broken_only_under_old_rules(tmp_path, kind, steps, action, release):
    config = Case("solution", 1, "Gossip", "sync").config(tmp_path)
    config = replace(config, devices=3, old_rules=OldRules.of_recording(release, {}))
    config, stepper = in_steps(config)
    with closing(stepper):
        stepper.go_to(steps)
        stepper.do(action)
        stepper.go_to(20)
        save_recording(config, stepper, tmp_path / "run.jsonl")
    broken = find_broken_contracts((tmp_path / "run.jsonl").read_bytes())
    assert list(broken) == ([kind] if release == "1.5" else [])


SEND = {"e": "send", "t": 0, "d": 0, "m": 1, "type": "M", "f": {"_source": 0, "a": 0, "b": 0}}
CRASH = {"e": "crash", "t": 0, "d": 0}


@pytest.mark.parametrize(
    ("kind", "lines"),
    [
        ("loss", [SEND, SEND | {"e": "lose"}, {"e": "receive", "t": 1, "d": 1, "m": 1}]),
        ("crash", [CRASH, SEND]),
        ("restart", [CRASH | {"e": "restart"}]),
        ("byzantine", [SEND, SEND | {"e": "corrupt", "f": {"_source": 0, "a": 1, "b": 1}}]),
        ("timeout", [CRASH, CRASH | {"e": "timeout"}]),
        ("switch", [CRASH, CRASH | {"e": "switch"}]),
    ],
)
def test_check_finds_a_broken_contract(kind, lines):
    content = "\n".join(map(json.dumps, [{"options": {}}, *lines]))
    assert kind in find_broken_contracts(content)
