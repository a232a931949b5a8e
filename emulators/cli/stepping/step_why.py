"""The command why of the stepping terminal: asks, goes to the step of the answer, and prints it."""

from __future__ import annotations

from msgspec.structs import replace

from emulators.base.errors import UsageError
from emulators.cli.stepping.step_printer import CODE_IS_HIDDEN, Teller, failure_in_words
from emulators.cli.stepping.step_text import headline
from emulators.explanation.answer import Why
from emulators.runs.stepping.stepper import Stepper
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.why_questions.inquiry import find_next_subject


class Answers:
    """Answers typed questions. Without a text, why follows the last answer while the run stands
    where that has left it.
    """

    def __init__(self, stepper: Stepper, teller: Teller) -> None:
        self._stepper, self._teller = stepper, teller
        self._last, self._place = Why(), tuple[object, ...]()

    @property
    def _here(self) -> tuple[object, ...]:
        branch = self._stepper.branch
        return branch, len(branch.actions), self._stepper.position

    def answer(self, text: str) -> list[str]:
        """Move to the step that answers a question; return the lines to print."""
        stepper, teller, before = self._stepper, self._teller, self._stepper.position
        if text.strip(" ?") or self._place != self._here:
            subject = teller.inquiry.parse_question(text)
        elif (subject := find_next_subject(self._last)) is None:
            raise UsageError("no message led to this; ask about a value, as in: why 1 table[5]")
        why, step = teller.inquiry.answer(subject), teller.step()
        lines = [failure_in_words(step.failure)] if subject is None and step.failure else []
        if subject is not None and why.step is not None and why.step != before:
            with suppress_output():
                stepper.go_to(why.step)
            lines = [headline(teller.step())]
        self._last, self._place = why, () if why.problem else self._here
        lines += self._format(why)
        hints = []
        if why.message:
            hints.append(f"why again follows message {why.message} to its sender")
        if stepper.position != before:
            hints.append(f"goto {before} returns")
        if hints:
            lines.append(f"({'; '.join(hints)})")
        return lines

    def failure_with_output(self) -> list[str]:
        """Return the explanation of the failure if its steps have printed something, else nothing.

        Whoever has added a `print` is looking for its output, and should not have to ask.
        """
        if not self._teller.has_output:
            return []
        why = self._teller.inquiry.answer(None)
        return self._format(why) if any(step.printed for step in why.steps) else []

    def _format(self, why: Why) -> list[str]:
        if self._teller.shows_code or not why.lines:
            return _indented(why)
        return [*_indented(why.without_code()), f"  {CODE_IS_HIDDEN}"]


def _indented(why: Why) -> list[str]:
    """Return an answer as lines, with the number that goto takes behind each step."""
    steps = tuple(replace(step, text=f"{step.text} (step {step.step})") for step in why.steps)
    return [f"  {line}".rstrip() for line in replace(why, steps=steps).text()]
