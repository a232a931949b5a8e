"""Prints steps, device states and the messages in transit for the stepping terminal.

Steps and states come from the same descriptions that the window shows.
"""

from __future__ import annotations

from collections.abc import Iterator

from emulators.engine.events.text_output import byzantine_sender_note
from emulators.engine.events.value_text import format_message
from emulators.engine.events.wording import COPY_SUFFIX, WORDINGS
from emulators.engine.inspection.source import cached_source_lines
from emulators.engine.simulation.stepping_emulator import PendingMessage, SteppingEmulator
from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.run import RunConfig
from emulators.execution.runs.stepping.message_choice import list_messages_to
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.device_names import (
    Names,
    capitalize_first,
    device_name,
    name_with_index,
)
from emulators.support.base.source_locations import display_path
from emulators.support.base.time_units import seconds
from emulators.ui.cli.stepping.step_text import (
    format_annotations,
    format_device_lines,
    format_headline,
    format_sentence,
    format_state_lines,
)
from emulators.views.visualization.description import (
    NOBODY,
    DeviceView,
    Failure,
    KeyMoment,
    Part,
    Step,
)
from emulators.views.visualization.failure.wording import label_printed_lines
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import collect_device_names
from emulators.views.visualization.step_filter import StepFilter
from emulators.views.visualization.why_questions.inquiry import Inquiry

CODE_IS_HIDDEN = "(the code is hidden; the command code shows it)"
_CONTEXT_LINES = 2
"""How many lines of code are shown before and after the current one."""
_MAX_LISTED_MESSAGES = 50


class StepPrinter:
    """Describes and prints the steps of a stepper's run.

    The descriptions come from a copy of the run, which starts only when the first one is needed.
    """

    def __init__(self, config: RunConfig, stepper: Stepper) -> None:
        self._config = config
        self._stepper = stepper
        self._lookahead = Lookahead()
        self._last_key_moment: KeyMoment | None = None
        self.filter = StepFilter()
        self.shows_code = not runs_reference_solution(config)
        self.inquiry = Inquiry(config, stepper, self._lookahead)

    def close(self) -> None:
        """End the lookahead copy of the run, from which the steps are described."""
        self._lookahead.close()

    def describe_step(self, number: int | None = None) -> Step:
        """Return the description of the step with this number, by default of the current one."""
        if number is None:
            number = self._stepper.position
        return self._lookahead.describe_step(self._config, self._stepper, number)

    @property
    def has_output(self) -> bool:
        """Whether a device has printed anything, up to the latest step that was described."""
        return self._lookahead.has_output

    def iter_stops(self, steps: range, changes: bool = False) -> Iterator[int]:
        """Yield those `steps` that pass the filter. With `changes`, they must change a mark too."""
        step_filter = self.filter._replace(changes=changes)
        direction = steps.step
        remaining = steps
        while True:
            stop = self._lookahead.find_next_stop(
                self._config, self._stepper, remaining, step_filter
            )
            if stop is None:
                return
            yield stop
            remaining = range(stop + direction, steps.stop, direction)

    def print_step(self, number: int) -> None:
        """Print the headline of a step, what it has changed and printed, and any failure in it."""
        step = self.describe_step(number)

        # The user may have jumped over the step of the latest key moment.
        moment = step.key_moment
        if moment is not None and moment != self._last_key_moment and moment.step != step.number:
            print(f"Key moment, step {moment.step}: {format_sentence(moment.sentence)}")
        self._last_key_moment = moment

        print(format_headline(step, together=self.filter.broadcasts))
        if step.above:
            print(f"  ({format_sentence(step.above)})")
        changed_devices = [view for view in step.devices if self._shows_change_of(view)]
        for line in format_device_lines(step, changed_devices):
            print(line)
        for label, text in label_printed_lines(step):
            printed_line = format_sentence((label, Part(text)))
            print(f"  {printed_line}")
        if step.failure is not None and step.failure.step == step.number:
            print(format_failure(step.failure))

    def _shows_change_of(self, view: DeviceView) -> bool:
        if self.filter.device not in (NOBODY, view.index):
            return False
        return bool(view.changes) or any(mark.changed for mark in view.marks)

    def print_state(self, index: int) -> None:
        """Print the current line of a device, its marks and its variables."""
        self._lookahead.select(self._config, index)
        devices = self.describe_step().devices
        device_names = collect_device_names(devices)
        view = devices[index]
        self._print_location(view, capitalize_first(name_with_index(index, device_names)))
        if marks := format_annotations(view):
            print(f"  shows: {marks}")
        for line in format_state_lines(view, device_names):
            print(line)

    def _print_location(self, view: DeviceView, name: str) -> None:
        emulator = self._stepper.emulator
        port = emulator.ports[view.index]
        if port.ended or "ended" in view.flags:
            print(f"{name} {WORDINGS['end'].past}")
        elif view.place is not None:
            file = self._lookahead.files[view.place.file]
            print(f"{name} is at {display_path(file)}, line {view.place.line}")
            if self.shows_code:
                _print_code_around(file, view.place.line)
            else:
                print(f"  {CODE_IS_HIDDEN}")
        elif emulator.is_live and port.has_started:
            print(f"{name} is waiting for your requests")
        else:
            print(f"{name} has not started")


def format_failure(failure: Failure) -> str:
    """Return the title and the sentence of a failure as one line."""
    return f"Failure ({failure.title}): {format_sentence(failure.sentence)}"


def _print_code_around(file: str, current_line: int) -> None:
    lines = cached_source_lines(file)
    first_line = max(1, current_line - _CONTEXT_LINES)
    last_line = min(len(lines), current_line + _CONTEXT_LINES)
    for number in range(first_line, last_line + 1):
        pointer = ">" if number == current_line else " "
        print(f"  {pointer} {number:4}  {lines[number - 1].rstrip()}")


# -- messages in transit


def print_messages_in_transit(stepper: Stepper, device: int | None, device_names: Names) -> None:
    """Print the messages in transit to one device, or to all of them if `device` is None."""
    if device is None:
        messages = stepper.waiting()
        scope = ""
    else:
        messages = list_messages_to(stepper, device)
        scope = f" to {device_name(device, device_names)}"
    if not messages:
        print(f"No message is in transit{scope}")
        return

    print(f"Messages in transit{scope}: {len(messages)}")
    copies = {event.envelope.serial for event in stepper.trace.of("duplicate")}
    for message in messages[:_MAX_LISTED_MESSAGES]:
        envelope = message.envelope
        sender = device_name(envelope.sender, device_names)
        destination = device_name(envelope.destination, device_names)
        suffix = COPY_SUFFIX if message.serial in copies else ""
        text = f"{format_message(envelope)}{suffix} from {sender} to {destination}"
        text += byzantine_sender_note(envelope, stepper.emulator.liars)
        print(f"{message.serial:6}  {text}  ({_describe_arrival(message, stepper.emulator)})")
    if len(messages) > _MAX_LISTED_MESSAGES:
        print(f"        and {len(messages) - _MAX_LISTED_MESSAGES} more")


def _describe_arrival(message: PendingMessage, emulator: SteppingEmulator) -> str:
    if emulator.ports[message.envelope.destination].ended:
        return "its device has ended"
    if message.is_held:
        return "is held back"
    if message.ready:
        return "has arrived"
    if emulator.synchronous:
        return "arrives with the next round"
    return f"arrives at {seconds(message.envelope.arrives):.6g} virtual seconds"
