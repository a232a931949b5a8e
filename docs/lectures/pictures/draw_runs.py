"""Draws the pictures of the lectures from real runs: python3 docs/lectures/pictures/draw_runs.py.

A picture shows all events of a short run, or only the messages that match a pattern. The pattern
is searched in texts such as "Transfer 53 from 0 to 2". Failures are not marked.
"""

import re
import sys
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
sys.path.insert(0, str(PROJECT))

from emulators.support.bootstrap.dependencies import ensure  # noqa: E402

if __name__ == "__main__":
    ensure()

from msgspec.structs import replace  # noqa: E402

from emulators.ui.cli.main import main  # noqa: E402
from emulators.views.export.repeated_run import load_recorded_data  # noqa: E402
from emulators.views.export.svg_diagram import render_story_svg, unpack_diagram_story  # noqa: E402

TEMPLATES = PROJECT / "exercises"
SOLUTIONS = PROJECT / "tests" / "solutions"


class PictureRun(NamedTuple):
    """The run behind a picture. `options` starts with the name of the algorithm."""

    exercises: Path
    options: str
    pattern: str = ""


RUNS = {
    "00": PictureRun(TEMPLATES, "PingPong --type async --devices 3 --seed 2"),
    "01": PictureRun(TEMPLATES, "Gossip --type async --devices 3 --seed 1"),
    "02": PictureRun(
        SOLUTIONS,
        "TableRip --type sync --devices 6 --seed 1 --max-rounds 4",
        r"2 routes, 1 hop.* 1 to 2|4 routes, 2 hops.* 2 to 3|3 hops to 0\) from 3 to 4",
    ),
    "03": PictureRun(SOLUTIONS, "Ntp --type async --devices 2 --seed 1 --max-time 2", "#[12]"),
    "04": PictureRun(TEMPLATES, "RicartAgrawala --type sync --devices 3 --seed 1 --max-rounds 5"),
    "05": PictureRun(
        TEMPLATES, "BasicMulticast --type async --devices 3 --seed 1 --set CONTENTS=2", " 0#.*to 2"
    ),
    "06": PictureRun(
        TEMPLATES, "SingleByzantine --type async --devices 4 --seed 1", "from 0|from [12] to 3"
    ),
    "06-paxos": PictureRun(
        SOLUTIONS,
        "PAXOS --type async --devices 3 --seed 1354 --latency=0.02:0.4",
        r"^(Prepare|Promise) #[23]\b|^RequestAccept ",
    ),
    "07": PictureRun(SOLUTIONS, "Bully --type sync --devices 4 --seed 1 --set STARTER=0"),
    "08": PictureRun(SOLUTIONS, "GfsNetwork --type sync --devices 6 --seed 1", r"5\.1|#0"),
    "09": PictureRun(
        SOLUTIONS,
        "MapReduceNetwork --type sync --devices 6 --seed 1 --set NUMBER_OF_BOOKS=2",
        "MappingDone . from . to [14]|partition 0|ReducingDone from 4|ClientJobCompleted",
    ),
    "10": PictureRun(
        SOLUTIONS, "BlockchainNetwork --type async --devices 6 --seed 32", "of [23] .* to [024]"
    ),
    "11": PictureRun(
        SOLUTIONS, "ChordNetwork --type sync --devices 12 --seed 1 --max-rounds 6", "data 34"
    ),
    "12": PictureRun(
        SOLUTIONS,
        "AodvNode --type sync --devices 5 --seed 1",
        "( 0→2|Data for 2).* from [024] to [024]",
    ),
    "13": PictureRun(
        SOLUTIONS,
        "Bank --type async --devices 5 --seed 1 --set TRANSFERS=2 --set SNAPSHOTS=1",
        "r 97|Marker",
    ),
    "14": PictureRun(SOLUTIONS, "MonitorDevice --type sync --devices 3 --seed 1 --set ENTRIES=1"),
    "15": PictureRun(
        SOLUTIONS,
        "ReplicationNetwork --type sync --devices 7 --seed 9 --set OPERATIONS_PER_CLIENT=1",
        r"^(read|write)(?!.* from )",
    ),
    "16": PictureRun(TEMPLATES, "Sanders --type sync --devices 4 --seed 1 --max-rounds 5"),
    "17": PictureRun(TEMPLATES, "AtLeastOnce --devices 2 --seed 37 --loss 0.3 --set OPERATIONS=1"),
    "18": PictureRun(
        SOLUTIONS,
        "Replication --type async --devices 4 --seed 3 --set COMMANDS=1 --max-time 1.15",
        "Vote|Submit|Append|up to 1",
    ),
    "19": PictureRun(SOLUTIONS, "TwoPhaseCommit --type async --devices 4 --seed 1"),
    "20": PictureRun(SOLUTIONS, "SetOnce --type async --devices 2 --seed 369 --latency 0.4", "."),
    "21": PictureRun(
        SOLUTIONS,
        "Transactions --devices 5 --seed 130 --set OPERATIONS=1",
        r"swap\(e, b\)|Result.*b: E|#1\.1",
    ),
}
"""The run of each picture by its name, which starts with the number of the lecture."""


def draw_run(name: str) -> str:
    """Perform one of the `RUNS`, and return its space-time diagram as SVG."""
    exercises, options, pattern = RUNS[name]
    lecture, _, _ = name.partition("-")
    arguments = ["--lecture", str(int(lecture)), "--algorithm", *options.split()]
    with TemporaryDirectory() as folder, redirect_stdout(StringIO()), redirect_stderr(StringIO()):
        recording = Path(folder, "run.jsonl")
        main([*arguments, "--exercises", str(exercises), "--quiet", "--record", str(recording)])
        data, _ = load_recorded_data(recording, exercises, for_text=False)
    story = unpack_diagram_story(data)
    # Keep only the last step, which shows the whole run, and hide the mark of a failure.
    last_step = replace(story.steps[-1], failure=None)
    story = replace(story, steps=(last_step,))
    visible_rows = [event.row for event in story.rows if is_visible(event, pattern)]
    return render_story_svg(story, visible_rows)


def is_visible(event, pattern: str) -> bool:
    """Return whether a picture shows an event.

    Messages and operations must match the pattern. An empty pattern selects all messages between
    different devices, but no operations.
    """
    if event.kind in ("send", "receive"):
        description = f"{event.text} from {event.source} to {event.destination}"
        return event.source != event.destination and bool(re.search(pattern, description))
    if event.kind in ("invoke", "respond"):
        description = event.operation or event.text
        return pattern != "" and bool(re.search(pattern, description))
    return event.kind in ("cut", "enter", "leave")


if __name__ == "__main__":
    for name in sys.argv[1:] or RUNS:
        file = HERE / f"run-{name}.svg"
        file.write_text(draw_run(name), encoding="utf-8", newline="\n")
        print(file.relative_to(PROJECT))
