"""Makes releases/COMMIT.tar.xz: runs that a released commit has recorded, and its own programs.

Also makes releases/COMMIT.names.xz, with its modules and the names that it offers, and
releases/COMMIT.json, with the keys of its answers in JSON. Only the keys are ever made again.
An existing archive gains the runs of `[saved]` in commands.toml that it lacks.
Usage: `python -m tests.contract.record_release COMMIT`.
"""

from __future__ import annotations

import io
import json
import lzma
import os
import random
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.contract.published import (
    COMMANDS,
    FOLDER,
    RELEASES,
    answer,
    keys_in,
    list_saved_runs,
    words_of,
)

PROGRAMS = [
    *("1 Gossip 5", "2 RipCommunication 5", "4 SuzukiKasami 5", "4 RicartAgrawala 4"),
    *("4 TokenRing 4", "5 TOSEQMulticast 3", "6 PAXOS 4", "7 Bully 5", "8 GfsNetwork 7"),
    *("10 BlockchainNetwork 4", "11 ChordNetwork 6", "12 AodvNode 6", "13 Bank 5"),
    *("15 ReplicationNetwork 7", "16 Sanders 4"),
    *("3 LamportClocks 3", "17 ExactlyOnce 3", "18 Replication 4", "19 TwoPhaseCommit 4"),
    "20 AntiEntropy 4",
]
"""Lecture, algorithm and number of devices."""
NETWORKS = {
    "sync": "--type sync",
    "async": "--type async",
    "hostile": "--type async --loss 0.05 --duplicate 0.05 --crash 2@0.5s:0.5s",
}
STEPS = "--type stepping --no-gui"
ENVIRONMENT = {**os.environ, "PYTHONHASHSEED": "0", "PYTHONDONTWRITEBYTECODE": ""}
KEPT = ("docs/examples", "tests/lectures", "tests/solutions")
SCHEDULED = """
import sys
from pathlib import Path
from emulators.runner import RunConfig, prepared
try:
    from emulators.simulation.untimed import ScheduleOptions as Plan
except ImportError:
    from emulators.untimed import Plan

for seed in range(60):
    config = RunConfig(0, "TwoReaders", "stepping", 2, seed, Path(sys.argv[1], "restless"),
                       synchronous=False, plan=Plan())
    with prepared(config, quiet=True, record=Path(sys.argv[1], f"scheduled-{seed}.jsonl")) as run:
        print(f"scheduled-{seed}", int(bool(run.go().failures)))
"""
"""Records runs under drawn schedules, as a search saves them; prints each name and exit status."""


def typed(name: str, devices: int) -> str:
    """Return what a person types in a run with steps; some of it is refused."""
    draw = random.Random(name)
    lines = []
    for number in range(draw.choice([4, 12, 40])):
        acts = [f"{act} {draw.randint(1, 2 + number // 3)}" for act in ("pick", "drop", "delay")]
        rare = draw.choice(["crash", "restart", "duplicate"]) + f" {draw.randrange(devices)}"
        lines.append(draw.choice([*[""] * 6, "swap", "swap", "back", *acts, rare]))
    return ";".join([*lines, "exit"])


def command_lines() -> Iterator[tuple[str, str]]:
    """Return the name and the command line of each run."""
    for program in (*PROGRAMS, "0 Restless 3"):
        lecture, algorithm, devices = program.split()
        folder = "restless" if algorithm == "Restless" else "tests/solutions"
        run = f"--exercises {folder} --lecture {lecture} --algorithm {algorithm} "
        run += f"--devices {devices} --max-messages 150 --max-rounds 60 --quiet"
        for seed in (1, 2):
            for name, network in NETWORKS.items():
                yield f"{algorithm}-{name}-{seed}", f"{run} --seed {seed} {network}"
        for seed in range(150 if algorithm == "Restless" else 5):
            name = f"{algorithm}-steps-{seed}"
            yield name, f"{run} --seed {seed} {STEPS} < {typed(name, int(devices))}"
        for seed in range(1, 31) if algorithm == "SuzukiKasami" else ():
            yield f"{algorithm}-swap-{seed}", f"{run} --seed {seed} {STEPS} < ;swap;exit"


def call(release: Path, folder: Path, line: str) -> subprocess.CompletedProcess[bytes]:
    """Run a command line with a release, in a folder."""
    words, lines = words_of(line, folder)
    command = [sys.executable, release / "exercise_runner.py", *words]
    return subprocess.run(
        command, cwd=folder, env=ENVIRONMENT, input=lines.encode(), capture_output=True
    )


def record_runs(release: Path, folder: Path) -> None:
    """Fill a folder with the programs of a release, and with runs that it records."""
    for part in KEPT:
        shutil.copytree(release / part, folder / part)
    if not (folder / "tests/lectures/conftest.py").exists():
        shutil.copy(release / "conftest.py", folder)
    (folder / "restless").mkdir()
    shutil.copy(FOLDER / "restless_exercise.py", folder / "restless" / "demo.py")

    def record(run: tuple[str, str]) -> tuple[str, dict[str, object]]:
        name, line = run
        status = call(release, folder, f"--record {name}.jsonl {line}").returncode
        return name, {"line": line, "status": status}

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        runs = dict(pool.map(record, command_lines()))
    script = [sys.executable, "-c", SCHEDULED, folder]
    printed = subprocess.check_output(script, cwd=release, env=ENVIRONMENT, text=True)
    for name, status in map(str.split, printed.splitlines()):
        runs[name] = {"line": "--exercises restless", "status": int(status)}
    (folder / "runs.json").write_text(json.dumps(runs, indent=1), encoding="utf-8")


def add_saved_runs(commit: str, release: Path, folder: Path) -> bool:
    """Record the runs of `[saved]` that a folder lacks. Return whether there were any."""
    runs = json.loads((folder / "runs.json").read_bytes())
    missing = {name: entry for name, entry in list_saved_runs(commit).items() if name not in runs}
    if not missing:
        return False
    if not (folder / "racing").exists():
        (folder / "racing").mkdir()
        shutil.copy(FOLDER / "racing_exercise.py", folder / "racing" / "demo.py")
    shutil.copy(FOLDER / "racing_suite.py", release / "tests/lectures/test_lecture0.py")

    for name, entry in missing.items():
        (folder / "saved").mkdir()
        result = call(release, folder, entry["line"])
        recordings = list(folder.glob("saved/*.jsonl"))
        if len(recordings) != 1:
            sys.exit(f"{name} is not one recording:\n{(result.stdout + result.stderr).decode()}")
        recordings[0].rename(folder / f"{name}.jsonl")
        shutil.rmtree(folder / "saved")

        words = entry["line"].split()
        exercises = words[words.index("--exercises") + 1]
        replay = call(release, folder, f"--replay {name}.jsonl --exercises {exercises}")
        runs[name] = {"line": f"--exercises {exercises}", "status": replay.returncode}
    (folder / "runs.json").write_text(json.dumps(runs, indent=1), encoding="utf-8")
    return True


def answered_keys(release: Path, folder: Path) -> dict[str, list[str]]:
    """Return the keys of the JSON that a release gives for each command line that it knows."""
    answers = {
        name: answer(call(release, folder, line).stdout.decode(), folder)
        for name, line in COMMANDS["keys"].items()
    }
    return {name: sorted(keys_in(value)) for name, value in answers.items() if value}


def main(commit: str) -> None:
    """Write the archive and the keys of a release."""
    with tempfile.TemporaryDirectory() as temporary:
        release = Path(temporary, "release")
        folder = Path(temporary, "files")
        source = subprocess.check_output(["git", "archive", commit], cwd=FOLDER.parents[1])
        with tarfile.open(fileobj=io.BytesIO(source)) as archive:
            archive.extractall(release, filter="data")
        if (target := RELEASES / f"{commit}.tar.xz").exists():
            shutil.unpack_archive(target, folder, filter="data")
        else:
            record_runs(release, folder)
            pack(folder, target)
            record_names(release, RELEASES / f"{commit}.names.xz")
        if add_saved_runs(commit, release, folder):
            pack(folder, target)
        keys = json.dumps(answered_keys(release, folder), indent=0)
        (RELEASES / f"{commit}.json").write_text(f"{keys}\n", encoding="utf-8")


def record_names(release: Path, target: Path) -> None:
    """Write the modules of a release, and the names that it offers."""
    script = [sys.executable, FOLDER / "released_names.py"]
    environment = {**ENVIRONMENT, "PYTHONPATH": str(release)}
    target.write_bytes(lzma.compress(subprocess.check_output(script, cwd=release, env=environment)))


def pack(folder: Path, target: Path) -> None:
    """Write the files of a folder into an archive that names no user and no time."""
    target.parent.mkdir(exist_ok=True)
    with tarfile.open(target, "w:xz") as archive:
        for file in sorted(filter(Path.is_file, folder.rglob("*"))):
            member = tarfile.TarInfo(file.relative_to(folder).as_posix())
            member.size = file.stat().st_size
            archive.addfile(member, io.BytesIO(file.read_bytes()))


if __name__ == "__main__":
    main(sys.argv[1])
