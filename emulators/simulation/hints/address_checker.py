"""Reports of messages with a wrong address: no such device, no neighbor, or the sender's own."""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Mapping
from itertools import islice
from traceback import walk_stack
from typing import Any

from emulators.base.errors import Failure, make_warning, safe_str
from emulators.base.phrases import describe_type
from emulators.base.source_locations import (
    caller_locations,
    is_program_file,
    location_of_frame,
    location_of_function,
)
from emulators.events.envelopes import Envelope
from emulators.inspection.attributes import get_static_attribute
from emulators.inspection.syntax_trees import called_name, definition_of
from emulators.simulation.diagnostics import Diagnostics, describe_last_message
from emulators.simulation.port import Port


class AddressChecker:
    """Reports messages that have no channel to their destination, each wrong address once."""

    def __init__(
        self,
        findings: Diagnostics,
        ports: Mapping[Any, Port],
        neighbors: Callable[[int], list[int]],
    ) -> None:
        self._findings = findings
        self._ports = ports
        self._neighbors = neighbors
        self._told: set[object] = set()

    def report(self, envelope: Envelope, life: int | None = None) -> None:
        """Report a message to a device that does not exist or is no neighbor, once per address.

        `life` counts the restarts of a sender that has a process of its own, and so knows nothing
        of what others have reported.
        """
        sender, address = envelope.sender, repr(envelope.destination)
        exists = self._exists(envelope.destination)
        known = (sender, life, address) if exists or life is not None else address
        if known in self._told:
            return
        self._told.add(known)
        if "_destination" not in envelope.fields:
            self._report_unaddressed(envelope)
            return
        problem, hint = self._no_channel(envelope) if exists else self._unknown_device(envelope)
        text = f"it sent a message to device {address}, which {problem}"
        came_from = []
        if envelope.destination is None:
            text = f"the destination is None: {safe_str(envelope.open())}"
            hint = (
                _source_of_none(envelope.cls) or "check where the destination should have been set"
            )
            came_from = [f"called at {place}" for place in caller_locations(sys._getframe())]
        place, sending = self._findings.current_location(), location_of_frame(sys._getframe())
        if sending is not None and sending != place:
            came_from = [f"in given code, at {sending}", f"    {sending.source}"]
        self._findings.report(
            Failure(
                device=sender,
                when=self._findings.describe_time(),
                problem=text,
                place=place,
                details=came_from,
                last_message=describe_last_message(self._ports[sender]),
                hint=hint,
                fatal=False,
            )
        )

    def _report_unaddressed(self, envelope: Envelope) -> None:
        """Report a message that has no destination at all, at the constructor of its class."""
        name, sending = envelope.cls.__name__, self._findings.current_location()
        constructor = location_of_function(get_static_attribute(envelope.cls, "__init__"))
        is_written = constructor is not None and bool(constructor.source)
        self._findings.report(
            Failure(
                device=envelope.sender,
                when=self._findings.describe_time(),
                problem=f"it sent a {name} that has no destination",
                place=constructor if is_written else sending,
                details=[f"sent at {sending}"] if is_written and sending else [],
                last_message=describe_last_message(self._ports[envelope.sender]),
                hint=f"call super().__init__(sender, destination) in {name}",
                fatal=False,
                tolerated=False,
            )
        )

    def check_sender(self, kind: type, fields: Mapping[str, object]) -> None:
        """Warn of a message whose sender is no index of a device, once per line that sends one."""
        sender = fields.get("_source")
        is_index = self._exists(sender) and not isinstance(sender, (bool, float))
        if is_index or "_source" not in fields:
            return
        lines = tuple(
            (id(frame.f_code), line) for frame, line in islice(walk_stack(sys._getframe()), 12)
        )
        if lines in self._told:
            return
        self._told.add(lines)
        is_plain = sender is None or type(sender) in (int, bool, float, str)
        shown = f"{sender!r:.40}" if is_plain else describe_type(sender)
        problem = f"the sender of {kind.__name__} is {shown}, which is not a device index"
        hint = f"pass self.index as the sender{_parameters(kind)}"
        self._findings.warn(make_warning(problem, self._findings.current_location(), hint))

    def check_swapped_addresses(self, index: int, message: object) -> None:
        """Warn if a device sends a message whose sender and destination are swapped."""
        source = getattr(message, "_source", index)
        is_of_other = isinstance(source, int) and source != index and source in self._ports
        if is_of_other and getattr(message, "_destination", None) == index:
            problem = f"device {index} sent a message whose sender is device {source}, to itself"
            kind = type(message)
            hint = f"the sender comes first: {kind.__name__}(self.index, destination, …)"
            if _parameter_names(kind)[:1] not in ([], ["sender"], ["source"]):
                hint = f"pass self.index as the sender{_parameters(kind)}"
            self._findings.warn(make_warning(problem, self._findings.current_location(), hint))

    def _exists(self, destination: object) -> bool:
        try:
            return destination in self._ports
        except TypeError:  # not even something that could be an index
            return False

    def _unknown_device(self, envelope: Envelope) -> tuple[str, str]:
        """Return the error for a message to a device that does not exist."""
        hint = f"the devices are 0 to {len(self._ports) - 1}"
        if isinstance(envelope.destination, str):
            hint += ", and their indices are numbers, not strings"
        elif isinstance(envelope.destination, (list, set, tuple, range)):
            hint = "a destination is one index: send a message to each device, in a loop"
        return f"does not exist: {safe_str(envelope.open())}", hint

    def _no_channel(self, envelope: Envelope) -> tuple[str, str]:
        """Return the error for a message to a device that is no neighbor."""
        near = ", ".join(map(str, self._neighbors(envelope.sender))) or "no device"
        return (
            f"is not a neighbor: {safe_str(envelope.open())}",
            f"self.medium.neighbors lists the devices that it can reach: {near}",
        )


def _parameter_names(kind: type) -> list[str]:
    """Return the parameters of a student's class of messages; none if they are not known."""
    constructor = definition_of(get_static_attribute(kind, "__init__"))
    return [argument.arg for argument in constructor.args.args[1:]] if constructor else []


def _parameters(kind: type) -> str:
    names = _parameter_names(kind)
    return f": {kind.__name__} takes ({', '.join(names)})" if names else ""


def _source_of_none(kind: type) -> str:
    """Return a hint that names the expression which made a message's destination None, or ""."""
    from emulators.simulation.hints.failing_line import FailingLine, ValueOrigin

    frames = [
        line for line in walk_stack(sys._getframe()) if is_program_file(line[0].f_code.co_filename)
    ]
    names = _parameter_names(kind)
    position = names.index("destination") if "destination" in names else 1
    if not frames:
        return ""
    line = FailingLine(frames[::-1])
    sends = (call for call in line.nodes(ast.Call) if line.medium_method_name(call) == "send")
    sent = [origin for call in sends for first in call.args[:1] for origin in line.origins(first)]
    made = [origin for origin in sent if called_name(origin.node) == kind.__name__]
    match made:
        case [ValueOrigin(line, ast.Call(_, arguments))] if len(arguments) > position:
            node = arguments[position]
        case _:
            return ""
    match line.origins(node):
        case [origin] if not isinstance(origin.node, ast.Constant):
            line, node, _ = origin
    if isinstance(node, ast.Constant):
        return ""
    where = f"the destination comes from {ast.unparse(node)} in line {node.lineno}"
    if isinstance(node, ast.Call) and (function := definition_of(line.evaluate(node.func))):
        return f"make {function.name}() in line {function.lineno} return an index: {where}"
    return f"find out why it is None: {where}"
