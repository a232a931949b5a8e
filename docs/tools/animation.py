"""Makes the animation of README.md: ``.venv/bin/python docs/tools/animation.py``.

It plays Raft as a person would, bookmarks some steps, and exports the saved run.
"""

from __future__ import annotations

import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from emulators.api.scripts import RunConfig, in_steps, save_run
from emulators.runs.default_checks import with_default_checks
from emulators.runs.stepping.breakpoints import parse_condition
from emulators.runs.stepping.stepper import Stepper

TARGET = ROOT / "docs" / "pictures" / "raft.gif"
LARGEST = 1_000_000
RUN = RunConfig(18, "Replication", "async", 6, seed=1, exercises=ROOT / "tests" / "solutions")
SCENE = (
    ("live", "device[0].role == 'leader'", "Five Raft servers elect a leader."),
    (
        "request 0 submit A",
        "all(device[n].commit_index == 1 for n in (0, 1, 2, 3, 4))",
        "You submit A, and all five commit it.",
    ),
    ("partition 0 1 | 2 3 4", "", "You cut the leader off from the majority."),
    ("request 0 submit X", "", "It still takes a request. Can it commit X?"),
    ("", "len(device[1].log) == 2", "Only two of five servers get X. That is no majority."),
    ("timeout 4", "device[4].role == 'candidate'", "On the other side, an election begins."),
    ("", "device[4].role == 'leader'", "There are two leaders, in different terms."),
    ("request 4 submit Y", "device[4].commit_index == 2", "You submit Y to the new leader."),
    ("heal", "", "You heal the network."),
    ("", "device[0].commit_index == 2", "The old leader steps down. X was never committed."),
    ("", "device[1].commit_index == 2", "All five logs agree again."),
)
"""For each bookmark: the action before it, the condition to run to, and its caption."""


def go_to_cause(stepper: Stepper, condition: str) -> None:
    """Go to the step that makes a condition true; it holds once the device has handled that."""
    holds = parse_condition(condition)
    if not stepper.run_until(lambda event: holds(stepper.emulator, event), 500):
        sys.exit(f"the run never comes to: {condition}")
    stepper.back()


def play(path: Path) -> None:
    """Play the scene, and save it."""
    config, stepper = in_steps(with_default_checks(RUN))
    with closing(stepper):
        for action, until, caption in SCENE:
            if action:
                if stepper.waiting():  # a picture is clearer without messages in transit
                    stepper.run_until(lambda event: not stepper.waiting(), 20)
                stepper.do(action)
            if until:
                go_to_cause(stepper, until)
            else:
                stepper.follow()
            stepper.bookmark(caption)
            stepper.step()  # the next action would show in the picture of this step
        if len(stepper.bookmarks) < len(SCENE):
            sys.exit("two captions are at the same step")
        save_run(config, stepper, path)


def main() -> None:
    """Make the animation."""
    with tempfile.TemporaryDirectory() as folder:
        saved = Path(folder) / "raft.jsonl"
        play(saved)
        runner = ROOT / "exercise_runner.py"
        subprocess.run([sys.executable, runner, "export", saved, "--to", TARGET], check=True)
    if (size := TARGET.stat().st_size) > LARGEST:
        sys.exit(f"{TARGET} has {size:,} bytes, more than {LARGEST:,}")


if __name__ == "__main__":
    main()
