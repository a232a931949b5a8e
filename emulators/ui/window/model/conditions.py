"""Suggests conditions that fit a run, for the fields in which the user types one."""

from __future__ import annotations

import re
import time

from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.execution.runs.stepping.breakpoints import parse_annotation_name
from emulators.support.base.time_units import seconds
from emulators.ui.window.model.run_controller import RunController
from emulators.ui.window.model.run_reports import RunReport
from emulators.views.visualization.annotation_search import (
    find_changed_annotations,
    iter_coming_steps,
)
from emulators.views.visualization.description import NO_ROW, EventRow

# How far to look ahead for conditions to offer, while the user waits.
_MAX_STEPS_AHEAD = 200
_MAX_SEARCH_SECONDS = 0.6


def offer_conditions(controller: RunController) -> None:
    """Send the window conditions that the user could type, each with an explanation.

    They are annotations that change soon, the run's message types, and some general examples.
    """
    controller.rebuild_if_closed()
    annotations, message_types = _find_annotations_and_message_types(controller)
    offers = {word: meaning for word, meaning in annotations.items() if parse_annotation_name(word)}
    for name in sorted(message_types):
        offers.setdefault(name, "a message of this type is sent or received")
    offers.update(_list_general_conditions(controller.stepper.emulator))
    controller.report(RunReport.CONDITIONS_FOUND, offers)


def _find_annotations_and_message_types(
    controller: RunController,
) -> tuple[dict[str, str], set[str]]:
    """Look a few steps ahead, and return the annotations and the message types to suggest.

    The first result has the annotations that change in those steps. It maps the word that a user
    would type to an explanation. The second has all message types seen up to there.
    """
    deadline = time.perf_counter() + _MAX_SEARCH_SECONDS
    last_step = controller.stepper.position + _MAX_STEPS_AHEAD
    annotations: dict[str, str] = {}
    message_types = {_name_message(row) for row in controller.lookahead.rows}
    with controller.output.capture():
        for step, rows in iter_coming_steps(controller.config, controller.stepper):
            annotations.update(find_changed_annotations(step))
            if step.event != NO_ROW:
                message_types.add(_name_message(rows[step.event]))
            if step.number >= last_step or time.perf_counter() > deadline:
                break
    message_types.discard("")  # This is the type of an event without a message.
    return annotations, message_types


def _name_message(event: EventRow) -> str:
    """Return the first word of a message as it is drawn, or else the name of its class."""
    first_word = re.match(r"[^\W\d]\w*", event.text)
    return first_word[0] if event.type and first_word else event.type


def _list_general_conditions(emulator: SteppingEmulator) -> dict[str, str]:
    """Return examples of conditions that work for any program, each with its meaning."""
    conditions = {
        "failure": "a device fails",
        "violated": "a property is violated",
        "device 0": "that device sends or receives",
    }
    if emulator.synchronous:
        later_round = emulator.number_of_rounds + 2
        conditions[f"round {later_round}"] = "that round starts"
    else:
        next_second = int(seconds(emulator.scheduler.now)) + 1
        conditions[f"time {next_second}"] = "that many seconds have passed"
    return conditions
