"""Draws the pictures of the lectures from real runs: python3 docs/lectures/pictures/draw_runs.py.

A picture shows all events of a short run, or only the messages that match a pattern. The pattern
sees a message as in "Transfer 53 from 0 to 2". A picture marks no failure.
"""

import re
import sys
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
sys.path.insert(0, str(PROJECT))

from emulators.bootstrap.dependencies import ensure  # noqa: E402

if __name__ == "__main__":
    ensure()

from msgspec.structs import replace  # noqa: E402

from emulators.cli.main import main  # noqa: E402
from emulators.export.repeated_run import load_recorded_data  # noqa: E402
from emulators.export.svg_diagram import render_story_svg, unpack_diagram_story  # noqa: E402

GIVEN, SOLVED = PROJECT / "exercises", PROJECT / "tests" / "solutions"
RUNS = {
    "00": (GIVEN, "PingPong --type async --devices 3 --seed 2", ""),
    "01": (GIVEN, "Gossip --type async --devices 3 --seed 1", ""),
    "02": (
        SOLVED,
        "TableRip --type sync --devices 6 --seed 1 --max-rounds 4",
        r"2 routes, 1 hop.* 1 to 2|4 routes, 2 hops.* 2 to 3|3 hops to 0\) from 3 to 4",
    ),
    "03": (SOLVED, "Ntp --type async --devices 2 --seed 1 --max-time 2", "#[12]"),
    "04": (GIVEN, "RicartAgrawala --type sync --devices 3 --seed 1 --max-rounds 5", ""),
    "05": (GIVEN, "BasicMulticast --type async --devices 3 --seed 1 --set CONTENTS=2", " 0#.*to 2"),
    "06": (GIVEN, "SingleByzantine --type async --devices 4 --seed 1", "from 0|from [12] to 3"),
    "06-paxos": (
        SOLVED,
        "PAXOS --type async --devices 3 --seed 1354 --latency=0.02:0.4",
        r"^(Prepare|Promise) #[23]\b|^Accept ",
    ),
    "07": (SOLVED, "Bully --type sync --devices 4 --seed 1 --set STARTER=0", ""),
    "08": (SOLVED, "GfsNetwork --type sync --devices 6 --seed 1", r"5\.1|#0"),
    "09": (
        SOLVED,
        "MapReduceNetwork --type sync --devices 6 --seed 1 --set NUMBER_OF_BOOKS=2",
        "Mapper . done from . to [14]|partition 0|Reducer done from 4|Job done",
    ),
    "10": (SOLVED, "BlockchainNetwork --type async --devices 6 --seed 32", "of [23] .* to [024]"),
    "11": (SOLVED, "ChordNetwork --type sync --devices 12 --seed 1 --max-rounds 6", "data 53"),
    "12": (
        SOLVED,
        "AodvNode --type sync --devices 5 --seed 1",
        "( 0→2|Data for 2).* from [024] to [024]",
    ),
    "13": (
        SOLVED,
        "Bank --type async --devices 5 --seed 1 --set TRANSFERS=2 --set SNAPSHOTS=1",
        "r 53|Marker",
    ),
    "14": (SOLVED, "MonitorDevice --type sync --devices 3 --seed 1 --set ENTRIES=1", ""),
    "16": (GIVEN, "Sanders --type sync --devices 4 --seed 1 --max-rounds 5", ""),
    "17": (GIVEN, "AtLeastOnce --devices 2 --seed 37 --loss 0.3 --set OPERATIONS=1", ""),
    "18": (
        SOLVED,
        "Replication --type async --devices 4 --seed 3 --set COMMANDS=1 --max-time 1.15",
        "Vote|Submit|Append|up to 1",
    ),
    "19": (SOLVED, "TwoPhaseCommit --type async --devices 4 --seed 1", ""),
    "20": (SOLVED, "SetOnce --type async --devices 2 --seed 1889 --latency 0.4", "."),
}
"""The run of each picture: folder of the program, options, and which messages are shown."""


def picture(lecture: str) -> str:
    """Do the run of a lecture and return its space-time diagram."""
    exercises, options, shown = RUNS[lecture]
    with TemporaryDirectory() as folder, redirect_stdout(StringIO()), redirect_stderr(StringIO()):
        recording = Path(folder, "run.jsonl")
        run = ["--lecture", str(int(lecture.partition("-")[0])), "--algorithm", *options.split()]
        main([*run, "--exercises", str(exercises), "--quiet", "--record", str(recording)])
        data, _ = load_recorded_data(recording, exercises, for_text=False)
    story = unpack_diagram_story(data)
    story = replace(story, steps=(replace(story.steps[-1], failure=None),))
    return render_story_svg(story, [event.row for event in story.rows if explains(event, shown)])


def explains(event, shown):
    """Return whether an event is worth a column; a message or operation is if it matches."""
    if event.kind in ("send", "receive"):
        message = f"{event.text} from {event.source} to {event.destination}"
        return event.source != event.destination and re.search(shown, message)
    if event.kind in ("invoke", "respond"):
        return shown and re.search(shown, event.operation or event.text)
    return event.kind in ("cut", "enter", "leave")


if __name__ == "__main__":
    for name in sys.argv[1:] or RUNS:
        file = HERE / f"run-{name}.svg"
        file.write_text(picture(name), encoding="utf-8", newline="\n")
        print(file.relative_to(PROJECT))
