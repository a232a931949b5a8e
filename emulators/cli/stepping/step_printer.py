"""Prints steps and device states in the stepping terminal, as the window describes them."""

from __future__ import annotations

from collections.abc import Iterator

from emulators.base.device_names import capitalize_first, name_with_index
from emulators.base.source_locations import display_path
from emulators.cli.stepping.step_text import (
    device_lines,
    headline,
    in_colors,
    marks_in_words,
    state_lines,
)
from emulators.events.wording import WORDINGS
from emulators.inspection.source import cached_source_lines
from emulators.runs.hidden_code import runs_reference_solution
from emulators.runs.run import RunConfig
from emulators.runs.stepping.stepper import Stepper
from emulators.visualization.description import NOBODY, Failure, KeyMoment, Part, Step
from emulators.visualization.failure.wording import label_printed_lines
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.sentences import collect_device_names
from emulators.visualization.step_filter import StepFilter
from emulators.visualization.why_questions.inquiry import Inquiry

_CONTEXT = 2
CODE_IS_HIDDEN = "(the code is hidden; the command code shows it)"


class Teller:
    """Tells the steps of a run that its `filter` lets through.

    It looks at a copy of the run, which begins only when something is asked.
    The lines of a reference solution are left out until the user switches `shows_code` on.
    """

    def __init__(self, config: RunConfig, stepper: Stepper) -> None:
        self.filter = StepFilter()
        self.shows_code = not runs_reference_solution(config)
        self._told_moment: KeyMoment | None = None
        self._config, self._stepper, self._lookahead = config, stepper, Lookahead()
        self.inquiry = Inquiry(config, stepper, self._lookahead)

    def close(self) -> None:
        """End the copy of the run."""
        self._lookahead.close()

    def step(self, number: int | None = None) -> Step:
        """Return the description of a step, by default of the present one."""
        number = self._stepper.position if number is None else number
        return self._lookahead.describe_step(self._config, self._stepper, number)

    @property
    def has_output(self) -> bool:
        """Whether a device has printed anything in the steps that were looked at, or before."""
        return self._lookahead.has_output

    def stops(self, steps: range, changes: bool = False) -> Iterator[int]:
        """Return those of some steps that are told; with `changes`, those that change a mark."""
        chosen = self.filter._replace(changes=changes)
        while (
            stop := self._lookahead.find_next_stop(self._config, self._stepper, steps, chosen)
        ) is not None:
            yield stop
            steps = range(stop + steps.step, steps.stop, steps.step)

    def tell(self, number: int) -> None:
        """Print the sentence of a step, what it has changed, and a failure that it shows."""
        step = self.step(number)
        moment = step.key_moment
        if moment is not None and moment != self._told_moment and moment.step != step.number:
            print(f"Key moment, step {moment.step}: {in_colors(moment.sentence)}")
        self._told_moment = moment
        print(headline(step, together=self.filter.broadcasts))
        if step.above and not step.is_rule:
            print(f"  ({in_colors(step.above)})")
        changed = [
            view
            for view in step.devices
            if self.filter.device in (NOBODY, view.index)
            and (view.changes or any(mark.changed for mark in view.marks))
        ]
        for line in device_lines(step, changed):
            print(line)
        for label, text in label_printed_lines(step):
            print(f"  {in_colors((label, Part(text)))}")
        if step.failure is not None and step.failure.step == step.number:
            print(failure_in_words(step.failure))

    def tell_state(self, index: int) -> None:
        """Print the line at which a device stands, its marks and its state."""
        self._lookahead.select(self._config, index)
        views = self.step().devices
        view = views[index]
        emulator = self._stepper.emulator
        who = capitalize_first(name_with_index(index, collect_device_names(views)))
        if emulator.ports[index].ended or "ended" in view.flags:
            print(f"{who} {WORDINGS['end'].past}")
        elif view.place is None:
            has_begun = emulator.is_live and emulator.ports[index].has_started
            print(f"{who} {'is waiting for your requests' if has_begun else 'has not started'}")
        else:
            file = self._lookahead.files[view.place.file]
            print(f"{who} is at {display_path(file)}, line {view.place.line}")
            if self.shows_code:
                for line in _in_context(file, view.place.line):
                    print(line)
            else:
                print(f"  {CODE_IS_HIDDEN}")
        if marks := marks_in_words(view):
            print(f"  shows: {marks}")
        for line in state_lines(view, collect_device_names(views)):
            print(line)


def failure_in_words(failure: Failure) -> str:
    """Return a failure as one line."""
    return f"Failure ({failure.title}): {in_colors(failure.sentence)}"


def _in_context(file: str, line: int) -> list[str]:
    """Return a line of source code with the lines around it, all with their numbers."""
    lines = cached_source_lines(file)
    return [
        f"  {'>' if number == line else ' '} {number:4}  {lines[number - 1].rstrip()}"
        for number in range(max(1, line - _CONTEXT), min(len(lines), line + _CONTEXT) + 1)
    ]
