"""The texts of some runs, as the window shows them and as their pages do.

For the player's tests, ``python3 -m tests.framework.views.export.window_and_page_texts FOLDER``
writes both.
"""

import json
import re
import sys
from contextlib import closing
from dataclasses import replace
from itertools import product
from pathlib import Path

from emulators.engine.scenarios.network import Network
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.export.html_page import render_page
from emulators.views.export.repeated_run import run_again
from emulators.views.visualization import description, story
from emulators.views.visualization.failure.indicators import list_indicator_lines
from emulators.views.visualization.failure.wording import (
    FAILURE_SIGN,
    is_failure_step,
    promote_failure_to_headline,
)
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.packing import unpack_description
from emulators.views.visualization.step_filter import StepFilter
from tests.framework.command_line import ROOT

RUN = re.compile(r'<script type="application/json" id="run">(.*?)</script>', re.DOTALL)
KINDS = [kind for kind in (vars(description) | vars(story)).values() if isinstance(kind, type)]
SOLVED = {"seed": 1, "exercises": ROOT / "tests/solutions", "max_messages": 30}
RUNS = {
    "loss": RunConfig(1, "Gossip", "async", 4, network=Network(loss=0.3), **SOLVED),
    "reasons": RunConfig(4, "Maekawa", "async", 3, **SOLVED),
    "violation": RunConfig(4, "Rude", "async", 3, 1, Path(__file__).with_name("unsafe_mutex.py")),
    "rounds": RunConfig(6, "King", "sync", 5, **SOLVED),
    "tree": RunConfig(6, "PAXOS", "async", 3, **SOLVED),
}
RUNS["violation"] = replace(RUNS["violation"], checks=("mutual_exclusion",))


def story_in(html):
    return unpack_description(json.loads(RUN.search(html)[1])["story"], KINDS)


def page_of(config):
    return render_page(run_again(with_default_checks(config))[0])


def in_window(config):
    """Return the steps and the events of a run, for who walks through it in the window."""
    config, stepper = in_steps(with_default_checks(config))
    with closing(stepper), closing(Lookahead()) as lookahead:
        steps = [lookahead.describe_step(config, stepper, 0)]
        while not steps[-1].is_end:
            steps.append(lookahead.describe_step(config, stepper, len(steps)))
        return steps, list(lookahead.rows)


def words(sentence):
    return "".join(part.text for part in sentence)


def _seen(step, rows, last):
    failure, step = (
        None if is_failure_step(step) else step.failure,
        promote_failure_to_headline(step, rows),
    )
    return {
        "count": f"step {min(step.number, last)} of {last}",
        "above": words(step.above).rstrip().removesuffix(":"),
        "sentence": words(step.sentence),
        "detail": step.detail,
        "failure": FAILURE_SIGN + words(failure.sentence) if failure else "",
        "lights": [
            label.text for label in list_indicator_lines(step.lights, step.is_end, step.failure)[0]
        ],
    }


def _stops(steps, rows):
    types = ["", *sorted({row.type for row in rows} - {""})]
    for stops in map(StepFilter._make, product((False, True), (False, True), (-1, 0, 2), types)):
        events = (rows[step.event] if step.event >= 0 else None for step in steps)
        yield stops._asdict(), list(map(stops.stops_at, steps, events, strict=False))


def write(folder):
    told = {}
    for name, config in RUNS.items():
        (folder / f"{name}.html").write_text(page_of(config), encoding="utf-8")
        steps, rows = in_window(config)
        seen = [_seen(step, rows, steps[-2].number) for step in steps]
        told[name] = {"steps": seen, "stops": list(_stops(steps, rows))}
    (folder / "window.json").write_text(json.dumps(told), encoding="utf-8")


if __name__ == "__main__":
    write(Path(sys.argv[1]))
