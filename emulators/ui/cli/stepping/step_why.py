"""The command ``why`` of the stepping terminal, which goes to the step that answers a question."""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace

from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.properties.subjects import Subject
from emulators.execution.runs.stepping.stepper import Checkpoint, Stepper
from emulators.support.base.errors import UsageError
from emulators.ui.cli.stepping.step_printer import CODE_IS_HIDDEN, StepPrinter, format_failure
from emulators.ui.cli.stepping.step_text import format_headline
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import format_chain
from emulators.views.visualization.why_questions.inquiry import find_next_subject


class _PreviousAnswer(NamedTuple):
    """An answer, and where it has left the run."""

    why: Why
    checkpoint: Checkpoint


class WhyCommand:
    """Answers typed questions.

    An empty question follows the previous answer one message further back, as long as the run is
    where that answer has left it.
    """

    def __init__(self, stepper: Stepper, printer: StepPrinter) -> None:
        self._stepper = stepper
        self._printer = printer
        self._previous_answer: _PreviousAnswer | None = None

    def answer(self, question: str) -> list[str]:
        """Go to the step that answers a question, and return the lines to print.

        If the question is about the failure of the run, the stepper stays where it is. The answer
        is remembered, so that a bare "why" can follow it up.
        """
        origin = self._stepper.position
        subject = self._find_subject(question)
        why = self._printer.inquiry.answer(subject)
        answer_lines = self._format_answer(subject, why)  # before the run leaves this step
        if subject is not None and self._only_repeats_headline(question, subject, why):
            answer_lines = ["  There is nothing to add to the headline."]

        lines = []
        if subject is None:
            if failure := self._printer.describe_step().failure:
                lines.append(format_failure(failure))
        elif why.step is not None and why.step != origin:
            with suppress_output():
                self._stepper.go_to(why.step)
            lines.append(format_headline(self._printer.describe_step()))
        lines += answer_lines

        hints = []
        if why.message:
            hints.append(f"why again follows message {why.message} to its sender")
        if self._stepper.position != origin:
            hints.append(f"goto {origin} returns")
        if hints:
            lines.append(f"({'; '.join(hints)})")

        if why.problem:
            self._previous_answer = None
        else:
            self._previous_answer = _PreviousAnswer(why, self._stepper.checkpoint())
        return lines

    def _find_subject(self, question: str) -> Subject | None:
        """Return what a question is about, or None for the failure. Raises `UsageError`."""
        previous = self._previous_answer
        is_empty = not question.strip(" ?")
        if not is_empty or previous is None or previous.checkpoint != self._stepper.checkpoint():
            return self._printer.inquiry.parse_question(question)
        # A bare "why" right after an answer follows that answer one cause further back.
        subject = find_next_subject(previous.why)
        if subject is None:
            raise UsageError("no message led to this; ask about a value, as in: why 1 table[5]")
        return subject

    def _only_repeats_headline(self, question: str, subject: Subject, why: Why) -> bool:
        inquiry = self._printer.inquiry
        if question.strip(" ?") or why.problem or self._printer.shows_code:
            return False
        is_about_headline = subject == inquiry.find_headline_subject()
        return is_about_headline and not inquiry.retell_headline(subject, why).steps

    def explain_failure_if_it_prints(self) -> list[str]:
        """Return the explanation of the failure if any of its steps has printed something.

        A user who has added a `print` is looking for its output, and should not have to ask.
        """
        if not self._printer.has_output:
            return []
        why = self._printer.inquiry.answer(subject=None)
        if any(step.printed for step in why.steps):
            return self._format_answer(None, why)
        return []

    def _format_answer(self, subject: Subject | None, why: Why) -> list[str]:
        if self._printer.shows_code:
            return _format_with_step_numbers(why)
        lines = _format_with_step_numbers(self._printer.inquiry.retell(subject, why))
        if why.lines:
            lines.append(f"  {CODE_IS_HIDDEN}")
        return lines


def _format_with_step_numbers(why: Why) -> list[str]:
    """Return an answer as indented lines. Each step ends with its number, for ``goto``."""
    steps = tuple(replace(step, text=f"{step.text} (step {step.step})") for step in why.steps)
    return format_chain(replace(why, steps=steps))[:-1]  # without the blank line at its end
