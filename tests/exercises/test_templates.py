"""What every template promises, and every solution that is pasted into one."""

import shutil
import subprocess
import sys

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.roles import algorithms_and_parts
from tests.exercise_runs import EXERCISES, run
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, refusal
from tests.untouched import find_changed_exercises

KINDS = ["sync", "async"]
FILES = {
    lecture.file: lecture.number
    for lecture in BUILTIN_COURSE.values()
    if lecture.file and f"{lecture.file}.py" not in find_changed_exercises()
}
LEAST = {8: 6, 9: 6, 11: 4, 13: 4, 15: 5, 17: 5, 18: 5, 20: 6, 21: 5}  # others need 2 devices
# NoLock is wrong on purpose, and the others are only extended.
LEFT_OUT = {"Application", "ConsensusDevice", "LayeredMulticast", "NoLock"}
ADDED_BY_STUDENTS = {"SignedBlockchainNetwork", "AttackedBlockchainNetwork"}
RUNNABLE = [
    (number, name)
    for file, number in FILES.items()
    for name in BUILTIN_COURSE[number].fixed_size_algorithms
    or algorithms_and_parts(BUILTIN_COURSE[number], EXERCISES / f"{file}.py")[0]
    if name not in LEFT_OUT | ADDED_BY_STUDENTS
]
TASKS = {  # how many places each of them says are not implemented yet; all others are complete
    (1, "Gossip"): 1,
    (2, "RipCommunication"): 3,
    (3, "LamportClocks"): 2,
    (3, "VectorClocks"): 3,
    (3, "Cristian"): 1,
    (3, "Ntp"): 1,
    (5, "FifoTOSEQMulticast"): 1,
    (5, "FifoOverlapMulticast"): 1,
    (5, "ISISMulticast"): 1,
    (6, "King"): 3,
    (6, "PAXOS"): 1,
    (7, "Bully"): 2,
    (8, "GfsNetwork"): 1,
    (9, "MapReduceNetwork"): 3,
    (10, "BlockchainNetwork"): 1,
    (11, "ChordNetwork"): 3,
    (12, "AodvNode"): 2,
    (13, "Bank"): 2,
    (14, "MonitorDevice"): 2,
    (14, "BoundedBuffer"): 2,
    (15, "ReplicationNetwork"): 2,
    (16, "ReliableSanders"): 2,
    (17, "Retrying"): 1,
    (17, "ExactlyOnce"): 1,
    (17, "Forgetful"): 2,
    (17, "PrimaryBackup"): 2,
    (18, "Election"): 1,
    (18, "Replication"): 2,
    (18, "Recovery"): 2,
    (18, "Store"): 2,
    (18, "CompactStore"): 3,
    (19, "TwoPhaseCommit"): 2,
    (19, "CooperativeCommit"): 2,
    (20, "CounterOnce"): 3,
    (20, "RegisterOnce"): 2,
    (20, "SetOnce"): 3,
    (20, "AntiEntropy"): 1,
    (20, "SharedCounter"): 3,
    (20, "SharedRegister"): 2,
    (20, "SharedSet"): 3,
    (20, "Dynamo"): 3,
    (21, "FixedShards"): 1,
    (21, "MovingShards"): 2,
    (21, "Transactions"): 1,
    (21, "MovingTransactions"): 2,
    (21, "FewestMoves"): 3,
}
SHORT = {"max_rounds": 20, "max_time": 2, "max_messages": 2000}


def went_well(result, number: int, kind: str) -> bool:
    """Whether nothing failed, but for agreement without rounds, and for servers without clients."""
    expected = "NoAgreement" if number == 6 and kind == "async" else "none is in transit"
    failures = [f for f in result.failures if expected not in f.text]
    return not failures and (result.failures or result.ended.startswith(("done", "limit")))


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(("number", "algorithm"), RUNNABLE)
def test_a_template_runs_and_says_once_what_is_missing(number, algorithm, kind):
    devices = LEAST.get(number, 2) + 2
    limits = {"max_rounds": 100, "max_time": 10, "max_messages": 5000}
    result = run(number, algorithm, kind, devices=devices, quiet=False, **limits)
    assert went_well(result, number, kind)
    assert len(result.todos) == TASKS.get((number, algorithm), 0)
    assert result.output.count("Not implemented yet") == len(result.todos)


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("devices", ["the least", pytest.param(50, marks=pytest.mark.slow)])
@pytest.mark.parametrize(("number", "algorithm"), RUNNABLE)
def test_a_template_runs_with_few_and_with_many_devices(number, algorithm, devices):
    devices = LEAST.get(number, 2) if devices == "the least" else devices
    for kind in KINDS:
        result = run(number, algorithm, kind, devices=devices, **SHORT)
        assert went_well(result, number, kind)


@pytest.mark.very_slow
def test_templates_run_in_any_folder_and_import_in_the_ordinary_way(tmp_path):
    mine = shutil.copytree(EXERCISES, tmp_path / "mine", ignore=shutil.ignore_patterns("__*"))
    what = ["--lecture", "9", "--algorithm", "MapReduceNetwork", "--devices", "6"]
    program = f"import sys; sys.path.append({str(ROOT)!r}); import {', '.join(FILES)}"
    for command, folder in (
        ([ROOT / "exercise_runner.py", *what, "--max-rounds", "20"], tmp_path),
        ([ROOT / "exercise_runner.py", *what, "--exercises", "mine"], tmp_path),
        (["-W", "error", "-c", program], mine),
    ):
        done = subprocess.run([sys.executable, *command], cwd=folder, capture_output=True)
        assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.parametrize(
    ("number", "algorithm", "devices", "condition"),
    [
        (0, "PingPong", 1, "at least 2 devices"),
        (0, "PingPong", 10**30, "at most 1,000,000 devices"),
        (8, "GfsNetwork", 5, "at least 6 devices"),
        (9, "MapReduceNetwork", 5, "at least 6 devices"),
        (10, "BlockchainNetwork", 5, "an even number of devices"),
        (15, "ReplicationNetwork", 4, "at least 5 devices"),
        (11, "ChordNetwork", 3, "at least 4 devices"),
        (13, "Bank", 3, "at least 4 devices"),
        (11, "ChordNetwork", 66, "at most 65 devices"),
    ],
)
def test_a_wrong_number_of_devices_is_refused_in_one_line(number, algorithm, devices, condition):
    line = refusal("--lecture", number, "--algorithm", algorithm, "--devices", devices)
    assert condition in line
    assert line.endswith(str(devices))


@pytest.mark.parametrize("algorithm", ["SignedBlockchainNetwork", "AttackedBlockchainNetwork"])
def test_blockchain_bonus_refuses_a_miner_without_a_client(algorithm):
    words = ("--algorithm", algorithm, "--exercises", "tests/solutions", "--devices", 9)
    assert "an even number of devices" in refusal("--lecture", 10, *words)


# -- a solution that is pasted into a template


def story(result):
    """All that happened, in words that do not depend on the file."""
    return [(event.kind, event.time, event.device, str(event.message)) for event in result.trace]


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("generation", ["properties", "calls"])
@pytest.mark.parametrize(
    ("number", "algorithm", "kind"),
    [
        (1, "Gossip", "async"),
        (2, "LinkFailureRip", "sync"),
        (4, "AsyncRicartAgrawala", "async"),
        (5, "ISISMulticast", "async"),
        (6, "PAXOS", "async"),
        (10, "SignedBlockchainNetwork", "sync"),
        (12, "ImprovedAodvNode", "async"),
        (13, "Bank", "async"),
        (15, "ReplicationNetwork", "async"),
    ],
)
def test_a_solution_pasted_into_its_template_runs_as_the_reference_does(
    number, algorithm, kind, generation, tmp_path
):
    file = BUILTIN_COURSE[number].file
    text = pasted(file, calls=generation == "calls")
    (tmp_path / f"{file}.py").write_text(text, encoding="utf-8")
    options = {"devices": 8, "max_rounds": 100, "max_time": 10, "max_messages": 500}
    reference = run(number, algorithm, kind, solution=True, **options)
    result = run(number, algorithm, kind, exercises=tmp_path, **options)
    assert (result.failures, result.todos) == ([], [])
    assert result.ended == reference.ended
    assert story(result) == story(reference)
