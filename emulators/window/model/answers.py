"""Answers the user's questions about a run, in its thread.

There are three: why something has happened, whether anything can go wrong from here, and which
conditions could be typed. Each answer goes to the window as a report.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from typing import NamedTuple

from emulators.base.time_units import seconds
from emulators.explanation.answer import Why
from emulators.properties.subjects import Subject
from emulators.runs.stepping.breakpoints import parse_annotation_name
from emulators.runs.stepping.shown_names import ShownNames
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.visualization.annotation_search import find_changed_annotations, iter_coming_steps
from emulators.visualization.description import NO_ROW, EventRow
from emulators.visualization.why_questions.inquiry import Inquiry
from emulators.window.model.run_controller import RunController

Question = Subject | str | int | None
"""A subject, a typed text, the number of a message, or None for the failure of the run."""

# How far to look ahead for conditions to offer.
_MAX_STEPS_AHEAD = 200
_MAX_SEARCH_SECONDS = 0.6


class WhyAnswer(NamedTuple):
    """An explanation, together with the question that it answers and where that was asked."""

    question_number: int
    branch: int
    position: int
    subject: Subject | None
    """What was asked about, or None for the failure of the run."""
    why: Why
    retelling: Why
    """The same answer in the lecture's words, without code."""

    @property
    def explains_failure(self) -> bool:
        """Whether the question was why the run has failed."""
        return self.subject is None


def answer_question(
    controller: RunController, question_number: int, position: int, question: Question
) -> None:
    """Report the answer to a question about the step at `position`. The run does not move."""
    controller.rebuild_if_closed()
    stepper = controller.stepper
    if isinstance(question, str) and question:
        question = ShownNames(controller.config, stepper).translate_question(question)

    inquiry = Inquiry(controller.config, stepper, controller.lookahead, position)
    if isinstance(question, str):
        subject = inquiry.parse_question(question)
    elif isinstance(question, int):
        subject = inquiry.find_message_subject(question)
    else:
        subject = question

    why = inquiry.answer(subject)
    retelling = inquiry.retell(subject, why)
    answer = WhyAnswer(question_number, stepper.branch.number, position, subject, why, retelling)
    if answer.explains_failure:
        controller.snapshot_maker.failure_explanations[stepper.branch] = why
    controller.report("answered", answer)


def explore_from_here(
    controller: RunController, is_canceled: Callable[[], bool], check: str = ""
) -> None:
    """Search from the current step, and report the answer. Open a counterexample as a branch.

    `check` is an argument of ``explore --check``. The search polls `is_canceled`.
    """
    # The model checker is slow to import.
    from emulators.commands.branch_search import open_counterexample, search_from_here
    from emulators.explore import budget

    def report_progress(states: int, depth: int, frontier: int) -> None:
        budget.raise_if_canceled()
        controller.report("searched", states)

    controller.pause()
    controller.rebuild_if_closed()
    controller.report("searched", 0)
    try:
        with budget.cancelable(is_canceled):
            result = search_from_here(controller.config, controller.stepper, report_progress, check)
    finally:
        controller.report("searched", None)

    counterexample = result.answer.counterexample
    if counterexample is not None:
        with controller.edits.editing_run():
            open_counterexample(controller.config, controller.stepper, counterexample)
        controller.go_to_first_failure()
    controller.show_note("\n".join(result.format_lines()))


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
    controller.report("conditions_found", offers)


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
