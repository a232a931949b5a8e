"""Makes the animation of README.md: ``.venv/bin/python docs/tools/animation.py``.

It steps through a run of Raft, bookmarks some steps, and exports the saved run.
"""

from __future__ import annotations

import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from emulators.api.scripts import RunConfig, in_steps, save_run
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.stepping.breakpoints import parse_condition
from emulators.execution.runs.stepping.stepper import Stepper

TARGET = ROOT / "docs" / "pictures" / "raft.gif"
MAX_FILE_BYTES = 1_000_000
RUN = RunConfig(18, "Replication", "async", 6, seed=1, exercises=ROOT / "tests" / "solutions")
MAX_STEPS_TO_CONDITION = 500
MAX_STEPS_TO_DELIVER = 20


class Shot(NamedTuple):
    """A bookmark in the run. To reach it, do `action`, and run to the condition `until`."""

    caption: str
    action: str = ""
    until: str = ""


SCENE = (
    Shot("Five Raft servers elect a leader.", action="live", until="device[0].role == 'leader'"),
    Shot(
        "You submit A, and all five commit it.",
        action="request 0 submit A",
        until="all(device[n].commit_index == 1 for n in (0, 1, 2, 3, 4))",
    ),
    Shot("You cut the leader off from the majority.", action="partition 0 1 | 2 3 4"),
    Shot("It still takes a request. Can it commit X?", action="request 0 submit X"),
    Shot("Only two of five servers get X. That is no majority.", until="len(device[1].log) == 2"),
    Shot(
        "On the other side, an election begins.",
        action="timeout 4",
        until="device[4].role == 'candidate'",
    ),
    Shot("There are two leaders, in different terms.", until="device[4].role == 'leader'"),
    Shot(
        "You submit Y to the new leader.",
        action="request 4 submit Y",
        until="device[4].commit_index == 2",
    ),
    Shot("You heal the network.", action="heal"),
    Shot("The old leader steps down. X was never committed.", until="device[0].commit_index == 2"),
    Shot("All five logs agree again.", until="device[1].commit_index == 2"),
)


def go_to_cause(stepper: Stepper, condition: str) -> None:
    """Go to the step that causes a condition to become true."""
    is_satisfied = parse_condition(condition)
    if not stepper.run_until(
        lambda event: is_satisfied(stepper.emulator, event), MAX_STEPS_TO_CONDITION
    ):
        sys.exit(f"the run never comes to: {condition}")
    # The condition only holds one step later, when the device has handled the event.
    stepper.back()


def record_scene(path: Path) -> None:
    """Play the scene with a bookmark for each shot, and save the run at `path`."""
    config, stepper = in_steps(with_default_checks(RUN))
    with closing(stepper):
        for caption, action, until in SCENE:
            if action:
                if stepper.waiting():  # a picture is clearer without messages in transit
                    stepper.run_until(lambda event: not stepper.waiting(), MAX_STEPS_TO_DELIVER)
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
    """Export the scene as an animation, and check that the file is small enough."""
    with tempfile.TemporaryDirectory() as folder:
        recording = Path(folder) / "raft.jsonl"
        record_scene(recording)
        runner = ROOT / "exercise_runner.py"
        subprocess.run([sys.executable, runner, "export", recording, "--to", TARGET], check=True)
    size = TARGET.stat().st_size
    if size > MAX_FILE_BYTES:
        sys.exit(f"{TARGET} has {size:,} bytes, more than {MAX_FILE_BYTES:,}")


if __name__ == "__main__":
    main()
