"""Conditions that fit a run, which its thread finds for the fields in which one is typed."""

from __future__ import annotations

import time

from emulators.base.time_units import seconds
from emulators.runs.stepping.breakpoints import parse_mark_name
from emulators.visualization.mark_search import find_changed_marks, iter_coming_steps
from emulators.window.model.run_controller import Walk

_MOST_STEPS, _MOST_SECONDS = 200, 0.6
"""How far it looks ahead."""


def offer_conditions(walk: Walk) -> None:
    """Report conditions with their meanings: marks and messages that come soon, and examples."""
    walk.rebuild_if_closed()
    stepper, until = walk.stepper, time.perf_counter() + _MOST_SECONDS
    marks: dict[str, str] = {}
    types = {row.type for row in walk.maker.lookahead.rows}
    with walk.output.capture():
        for step, rows in iter_coming_steps(walk.config, stepper):
            marks |= find_changed_marks(step)
            types |= {rows[step.event].type} if step.event >= 0 else set()
            if step.number >= stepper.position + _MOST_STEPS or time.perf_counter() > until:
                break
    run = stepper.emulator
    offers = {word: meaning for word, meaning in marks.items() if parse_mark_name(word)}
    for name in sorted(types - {""}):
        text = name if name[0].isupper() else f"message.type == {name!r}"
        offers[text] = "a message of this type is sent or received"
    offers |= {"failure": "a device fails", "violated": "a property is violated"}
    offers["device 0"] = "that device sends or receives"
    if run.synchronous:
        offers[f"round {run.number_of_rounds + 2}"] = "that round starts"
    else:
        offers[f"time {int(seconds(run.scheduler.now)) + 1}"] = "that many seconds have passed"
    walk.report("conditions_found", offers)
