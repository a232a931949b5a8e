"""Reports of messages with a wrong address: no such device, no neighbor, or the sender's own."""

from __future__ import annotations

import ast
import linecache
import sys
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from emulators.errors import Failure, callers, is_framework_file, location_of_frame, safe_str
from emulators.MessageStub import MessageStub
from emulators.simulation.findings import Findings, last_message
from emulators.simulation.port import Port
from emulators.trace.events import Envelope


class WrongAddresses:
    """Reports messages that have no channel to their destination, each wrong address once."""

    def __init__(
        self, findings: Findings, ports: Mapping[Any, Port], neighbors: Callable[[int], list[int]]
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
        problem, hint = self._no_channel(envelope) if exists else self._unknown_device(envelope)
        text = f"it sent a message to device {address}, which {problem}"
        came_from = []
        if envelope.destination is None and "_destination" in envelope.fields:
            text = f"the destination is None: {safe_str(envelope.open())}"
            hint = _source_of_none() or "see where the destination should have been set"
            came_from = [f"called at {place}" for place in callers(sys._getframe())]
        self._findings.report(
            Failure(
                device=sender,
                when=self._findings.when(),
                problem=text,
                place=location_of_frame(sys._getframe()),
                details=came_from,
                last_message=last_message(self._ports[sender]),
                hint=hint,
                fatal=False,
            )
        )

    def _exists(self, destination: object) -> bool:
        try:
            return destination in self._ports
        except TypeError:  # not even something that could be an index
            return False

    def _unknown_device(self, envelope: Envelope) -> tuple[str, str]:
        """Return the error for a message to a device that does not exist."""
        cls = envelope.cls.__name__
        if "_destination" not in envelope.fields:
            hint = f"call super().__init__(sender, destination) in {cls}"
            return f"does not exist: {cls}", hint
        hint = f"there are devices 0 to {len(self._ports) - 1}"
        if isinstance(envelope.destination, str):
            hint += ", and their indices are numbers, not texts"
        return f"does not exist: {safe_str(envelope.open())}", hint

    def _no_channel(self, envelope: Envelope) -> tuple[str, str]:
        """Return the error for a message to a device that is no neighbor."""
        near = ", ".join(map(str, self._neighbors(envelope.sender))) or "no device"
        return (
            f"is no neighbor: {safe_str(envelope.open())}",
            f"self.medium.neighbors has those it can reach: {near}",
        )


def _source_of_none() -> str:
    """Return a hint that names the expression which made a message's destination None, or ""."""
    frame: Any = sys._getframe()
    while frame is not None and is_framework_file(frame.f_code.co_filename):
        frame = frame.f_back
    try:
        nodes = [*ast.walk(ast.parse("".join(linecache.getlines(frame.f_code.co_filename))))]
    except (SyntaxError, AttributeError):
        return ""
    lines = range(frame.f_code.co_firstlineno, frame.f_lineno + 1)
    functions = {node.name: node for node in nodes if isinstance(node, ast.FunctionDef)}
    assigned = [node for node in nodes if isinstance(node, ast.Assign) and node.lineno in lines]
    calls = [node for node in nodes if isinstance(node, ast.Call) and node.lineno in lines]
    for call in sorted(calls, key=lambda node: -node.lineno):
        kind = frame.f_globals.get(ast.unparse(call.func))
        if not (isinstance(kind, type) and issubclass(kind, MessageStub) and len(call.args) > 1):
            continue
        value, name = call.args[1], ast.unparse(call.args[1])
        earlier = [node for node in assigned if ast.unparse(node.targets[0]) == name]
        value = max(earlier, key=lambda node: node.lineno).value if earlier else value
        if isinstance(value, ast.Constant):
            break
        called = ast.unparse(value.func).rpartition(".")[2] if isinstance(value, ast.Call) else ""
        where = f"the destination comes from {ast.unparse(value)} in line {value.lineno}"
        if called in functions:
            return f"let {called}() in line {functions[called].lineno} return an index: {where}"
        return f"see why it is None: {where}"
    return ""


def swapped_addresses(index: int, message: object, when: Callable[[], str]) -> Iterator[Failure]:
    """Return a warning if a device sends a message whose sender and destination are swapped."""
    source = getattr(message, "_source", index)
    swapped = source != index and getattr(message, "_destination", None) == index
    if swapped and isinstance(source, int):
        claimed = f"device {index} sent a message whose sender is device {source}"
        yield Failure(
            device=index,
            when=when(),
            problem=claimed,
            place=location_of_frame(sys._getframe()),
            hint=f"the sender comes first: {type(message).__name__}(self.index, destination, …)",
            fatal=False,
            summary=f"Warning: {claimed}, to itself",
        )
