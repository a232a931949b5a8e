"""Reports of messages whose sender or destination is wrong."""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Mapping
from itertools import islice
from traceback import walk_stack
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import Envelope
from emulators.engine.inspection.attributes import get_static_attribute
from emulators.engine.inspection.generated_messages import hint_for_missing_address
from emulators.engine.inspection.syntax_trees import called_name, definition_of
from emulators.engine.simulation.diagnostics import (
    Diagnostics,
    describe_last_message,
    describe_last_received,
)
from emulators.engine.simulation.port import Port
from emulators.support.base.errors import Failure, make_warning, safe_str
from emulators.support.base.phrases import describe_type
from emulators.support.base.source_locations import (
    caller_locations,
    is_program_file,
    location_of_frame,
    location_of_function,
)

if TYPE_CHECKING:
    from emulators.engine.simulation.hints.failing_line import FailingLine, ValueOrigin

_MAX_SHOWN_LENGTH = 40
"""How many characters of a wrong sender a warning shows."""
_CALL_SITE_DEPTH = 12
"""How many frames identify the place from which a message is sent, the framework's included."""


class AddressChecker:
    """Reports messages with a wrong sender or destination, without repeating itself.

    The reports go to `findings`. `neighbors(index)` returns the devices that a device can reach.
    """

    def __init__(
        self,
        findings: Diagnostics,
        ports: Mapping[Any, Port],
        neighbors: Callable[[int], list[int]],
    ) -> None:
        self._diagnostics = findings
        self._ports = ports
        self._neighbors = neighbors
        self._reported: set[object] = set()  # a key for each mistake that was already reported

    def report(self, envelope: Envelope, life: int | None = None) -> None:
        """Report a message to a device that does not exist or is no neighbor, once per address.

        `life` is None unless the sender runs in a process of its own. Then it is the number of
        times that the sender has restarted. Such a process cannot know what others have reported,
        so each sender reports an address again after each restart.
        """
        address = repr(envelope.destination)
        device_exists = self._is_device(envelope.destination)
        # Each sender has its own neighbors, but a device that does not exist is missing for all.
        is_per_sender = device_exists or life is not None
        key = (envelope.sender, life, address) if is_per_sender else address
        if key in self._reported:
            return
        self._reported.add(key)

        if "_destination" in envelope.fields:
            self._report_wrong_destination(envelope, device_exists)
        else:
            self._report_missing_destination(envelope)

    def _report_wrong_destination(self, envelope: Envelope, device_exists: bool) -> None:
        """Report an undeliverable message at the line that sends it.

        If `device_exists`, its destination is not a neighbor.
        """
        # Imported here, because a run that passes does not need the formatter.
        from emulators.engine.events.value_text import format_message, format_value

        if device_exists:
            reason = "is not a neighbor"
            neighbors = ", ".join(map(str, self._neighbors(envelope.sender))) or "no device"
            hint = f"self.medium.neighbors lists the devices that it can reach: {neighbors}"
        else:
            reason = "does not exist"
            hint = f"the devices are 0 to {len(self._ports) - 1}"
            if isinstance(envelope.destination, str):
                hint += ", and their indices are numbers, not strings"
            elif isinstance(envelope.destination, (list, set, tuple, range)):
                hint = "a destination is one index: send a message to each device, in a loop"
        destination = format_value(envelope.destination, exact=True)
        if type(envelope.destination) is float:
            destination = repr(envelope.destination)  # 2.0 must not look like the index 2
        problem = f"it sent a message to device {destination}, which {reason}"
        recorded_problem = f"it sent a message to device {envelope.destination!r}, which {reason}"
        details = []
        if envelope.destination is None:
            problem = recorded_problem = "the destination is None"
            general_hint = "check where the destination should have been set"
            hint = _hint_for_none_destination(envelope.cls) or general_hint
            details = [f"called at {caller}" for caller in caller_locations(sys._getframe())]

        # These two differ if provided code sends the message on behalf of the student's code.
        student_line = self._diagnostics.current_location()
        sending_line = location_of_frame(sys._getframe())
        if sending_line is not None and sending_line != student_line:
            details = [f"in provided code, at {sending_line}", f"    {sending_line.source}"]
        self._diagnostics.report(
            Failure(
                device=envelope.sender,
                when=self._diagnostics.describe_time(),
                problem=f"{problem}: {format_message(envelope)}",
                gist=problem,
                recorded_problem=f"{recorded_problem}: {safe_str(envelope.open())}",
                place=student_line,
                details=details,
                last_message=describe_last_message(self._ports[envelope.sender]),
                last_received=describe_last_received(self._ports[envelope.sender]),
                hint=hint,
                fatal=False,
            )
        )

    def _report_missing_destination(self, envelope: Envelope) -> None:
        """Report a message that has no destination at all, at the constructor of its class."""
        class_name = envelope.cls.__name__
        sending_line = self._diagnostics.current_location()
        constructor = location_of_function(get_static_attribute(envelope.cls, "__init__"))
        # A generated constructor, such as that of a dataclass, has no source to point to.
        has_source = constructor is not None and bool(constructor.source)
        self._diagnostics.report(
            Failure(
                device=envelope.sender,
                when=self._diagnostics.describe_time(),
                problem=f"it sent a {class_name} that has no destination",
                place=constructor if has_source else sending_line,
                details=[f"sent at {sending_line}"] if has_source and sending_line else [],
                last_message=describe_last_message(self._ports[envelope.sender]),
                last_received=describe_last_received(self._ports[envelope.sender]),
                hint=hint_for_missing_address(envelope.cls),
                fatal=False,
                tolerated=False,  # grading does not ignore it
            )
        )

    def check_sender(self, kind: type, fields: Mapping[str, object]) -> None:
        """Warn if the sender of a message is missing or not an index, once per line that sends it.

        `kind` is the class of the message, and `fields` are its attributes.
        """
        sender = fields.get("_source")
        # True and 1.0 are equal to 1, so they would pass for a device.
        is_index = self._is_device(sender) and not isinstance(sender, (bool, float))
        # A message that lacks both addresses is reported as undeliverable.
        if is_index or not ("_source" in fields or "_destination" in fields):
            return

        # The innermost frames of the stack identify the line that sends the message.
        innermost_frames = islice(walk_stack(sys._getframe()), _CALL_SITE_DEPTH)
        call_site = tuple((id(frame.f_code), line) for frame, line in innermost_frames)
        if call_site in self._reported:
            return
        self._reported.add(call_site)

        if "_source" not in fields:
            self._warn(f"{kind.__name__} is sent without a sender", hint_for_missing_address(kind))
            return
        is_primitive = sender is None or type(sender) in (int, bool, float, str)
        description = repr(sender)[:_MAX_SHOWN_LENGTH] if is_primitive else describe_type(sender)
        problem = f"the sender of {kind.__name__} is {description}, which is not a device index"
        self._warn(problem, _hint_for_wrong_sender(kind))

    def check_swapped_addresses(self, index: int, message: object) -> None:
        """Warn if device `index` sends a message whose sender and destination are swapped."""
        source = getattr(message, "_source", index)
        is_from_other_device = isinstance(source, int) and source != index and source in self._ports
        if is_from_other_device and getattr(message, "_destination", None) == index:
            problem = f"device {index} sent a message whose sender is device {source}, to itself"
            self._warn(problem, _hint_for_swapped_addresses(type(message)))

    def _warn(self, problem: str, hint: str) -> None:
        """Issue a warning at the current line of the student's code."""
        self._diagnostics.warn(make_warning(problem, self._diagnostics.current_location(), hint))

    def _is_device(self, address: object) -> bool:
        """Return whether an address, which may be any value, is the index of a device."""
        try:
            return address in self._ports
        except TypeError:  # it is unhashable, like a list of devices
            return False


def _constructor_parameters(message_class: type) -> list[str]:
    """Return the parameter names of a student's message class, or [] if they are unknown."""
    constructor = definition_of(get_static_attribute(message_class, "__init__"))
    if constructor is None:
        return []
    return [parameter.arg for parameter in constructor.args.args[1:]]  # without `self`


def _hint_for_wrong_sender(message_class: type) -> str:
    """Return the advice to pass `self.index`, with the constructor's parameters if known."""
    hint = "pass self.index as the sender"
    parameters = _constructor_parameters(message_class)
    if parameters:
        hint += f": {message_class.__name__} takes ({', '.join(parameters)})"
    return hint


def _hint_for_swapped_addresses(message_class: type) -> str:
    """Return a hint for a message whose sender and destination are swapped.

    If the constructor's first parameter is not the sender, the hint lists its parameters. Otherwise
    it says that the sender comes first.
    """
    parameters = _constructor_parameters(message_class)
    if parameters and parameters[0] not in ("sender", "source"):
        return _hint_for_wrong_sender(message_class)
    return f"the sender comes first: {message_class.__name__}(self.index, destination, …)"


def _hint_for_none_destination(message_class: type) -> str:
    """Return a hint that names the expression which made a destination None, or "".

    Call this while the message is being sent, because it inspects the call stack.
    """
    from emulators.engine.simulation.hints.failing_line import FailingLine  # few runs need it

    student_frames = [
        (frame, line_number)
        for frame, line_number in walk_stack(sys._getframe())
        if is_program_file(frame.f_code.co_filename)
    ]
    if not student_frames:
        return ""
    student_frames.reverse()  # the outermost first, as in a traceback
    destination = _find_destination_argument(FailingLine(student_frames), message_class)
    if destination is None or isinstance(destination.node, ast.Constant):
        return ""

    # If the argument is a variable, it helps more to name the expression that was assigned to it.
    origins = destination.line.origins(destination.node)
    if len(origins) == 1 and not isinstance(origins[0].node, ast.Constant):
        destination = origins[0]

    node = destination.node
    evidence = f"the destination comes from {ast.unparse(node)} in line {node.lineno}"
    if isinstance(node, ast.Call):
        function = definition_of(destination.line.evaluate(node.func))
        if function is not None:
            return f"make {function.name}() in line {function.lineno} return an index: {evidence}"
    return f"find out why it is None: {evidence}"


def _find_destination_argument(line: FailingLine, message_class: type) -> ValueOrigin | None:
    """Return the expression that was passed as the destination of the message that `line` sends.

    Return None unless exactly one call of the constructor may have created that message.
    """
    from emulators.engine.simulation.hints.failing_line import ValueOrigin

    message_origins = []
    for call in line.nodes(ast.Call):
        if line.medium_method_name(call) == "send" and call.args:
            message_origins += line.origins(call.args[0])
    constructions = [
        origin for origin in message_origins if called_name(origin.node) == message_class.__name__
    ]
    if len(constructions) != 1:
        return None
    construction = constructions[0]

    parameters = _constructor_parameters(message_class)
    # By convention, the destination comes second, after the sender.
    position = parameters.index("destination") if "destination" in parameters else 1
    if isinstance(construction.node, ast.Call) and position < len(construction.node.args):
        return ValueOrigin(construction.line, construction.node.args[position])
    return None
