"""Breakpoints: conditions at which stepping stops, such as ``round 5`` or ``device 2``.

A condition is a restricted Python expression over `CONDITION_NAMES`, or a shorthand for one. It may
also describe messages as a delivery rule does, as in ``Vote to 2``.
"""

from __future__ import annotations

import keyword
import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.message_selectors import MessageRule, is_label_selector
from emulators.engine.events.model import Event
from emulators.engine.inspection.attributes import variables_of
from emulators.execution.runs.stepping.action_syntax import is_rule, parse_rule
from emulators.execution.runs.stepping.condition_expressions import (
    FUNCTIONS,
    ConditionExpression,
    Evaluation,
)
from emulators.execution.runs.stepping.condition_values import MISSING
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import Unresponsive, UsageError, describe
from emulators.support.base.time_units import seconds
from emulators.support.base.usage_error import closest_match

if TYPE_CHECKING:
    from emulators.engine.simulation.stepping_emulator import SteppingEmulator


NameResolver = Callable[["SteppingEmulator", "Event | None"], Any]
"""Returns the value that a name in a condition has at an event of a run."""


def violated_property_names(emulator: SteppingEmulator) -> list[str]:
    """Return the names of the properties that the run has violated so far.

    If the run has ended, this first runs the checks that apply to its end.
    """
    if emulator.ended:
        emulator.run_final_checks()
    return [guard.name for guard in emulator.properties if guard.violation is not None]


def _envelope_field_resolver(field: str) -> NameResolver:

    def resolve(emulator: SteppingEmulator, event: Event | None) -> Any:
        envelope = event.envelope if event is not None else None
        return MISSING if envelope is None else getattr(envelope, field)

    return resolve


CONDITION_NAMES: dict[str, NameResolver] = {
    "device": lambda emulator, event: {device._id: device for device in emulator.devices},
    "devices": lambda emulator, event: emulator.devices,
    "event": lambda emulator, event: event,
    "failures": lambda emulator, event: len(emulator.failures),
    "kind": lambda emulator, event: event.kind if event is not None else MISSING,
    "message": lambda emulator, event: event.message if event is not None else MISSING,
    "receiver": _envelope_field_resolver("destination"),
    "round": lambda emulator, event: emulator.number_of_rounds,
    "sender": _envelope_field_resolver("sender"),
    "step": lambda emulator, event: emulator.steps,
    "time": lambda emulator, event: seconds(emulator.scheduler.now),
    "violated": lambda emulator, event: violated_property_names(emulator),
}
"""The names that a condition can use."""

EVENT_NAMES = frozenset({"event", "kind", "message", "receiver", "sender"})
"""The names that refer to the latest event, and not to a lasting state."""
CONDITION_EXAMPLES = "as in: device[2].leader == 2, round >= 5, message.type == 'Vote'"

_SHORTHANDS = (
    (re.compile(r"round\s+(\d+)"), "round >= {}"),
    (re.compile(r"time\s+(\d+(?:\.\d+)?)"), "time >= {}"),
    (re.compile(r"step\s+(\d+)"), "step >= {}"),
    (re.compile(r"device\s+(\d+)"), "event.device == {}"),
    (re.compile(r"failures?()"), "failures > 0"),  # Every pattern needs a group, even if empty.
    (re.compile(r"violated\s+([a-z_]+)"), "{!r} in violated"),
)
"""The pattern of each shorthand, with a template for the expression that it stands for.

Examples are ``round 5`` and ``device 2`` (it sends or receives).
"""
_CLASS_NAME = re.compile(r"[A-Z]\w*")
_BARE_WORDS = re.compile(r"[^\W\d_]+(?:[ _-][^\W\d_]+| #?\d+)*:?")
"""Words such as ``gave up``, ``promised #4`` or ``to 0:``."""
_COMPARISON = re.compile(r"[=!]=|<|(?<!-)>")
_TYPO_SIMILARITY = 0.75
"""How similar an unknown attribute must be to a known one to count as a typo."""


def parse_annotation_name(text: str) -> str:
    """Return the role or annotation that the text of a condition names, in lower case.

    Such a name consists of plain words that have no other meaning in a condition. For any other
    text, return an empty string. Only the visualization knows about annotations, so
    `parse_condition` does not accept their names.
    """
    text = " ".join(text.split())
    first_word, _, _ = text.partition(" ")
    if first_word in CONDITION_NAMES or keyword.iskeyword(first_word):
        return ""
    if _CLASS_NAME.fullmatch(text) or any(pattern.fullmatch(text) for pattern, _ in _SHORTHANDS):
        return ""
    return text.lower() if _BARE_WORDS.fullmatch(text) else ""


def may_be_label(text: str) -> bool:
    """Return whether a text is meant as a message's label, such as ``Put 'x' (key 4)``.

    It is not if it begins as an expression or a shorthand does, or if it compares something.
    """
    first_word = re.match(r"[^\W\d_]\w*+(?![.\[])", text)
    if first_word is None or _COMPARISON.search(text):
        return False
    if any(pattern.fullmatch(text) for pattern, _ in _SHORTHANDS):
        return False
    word = first_word[0]
    return not (word in CONDITION_NAMES or word in FUNCTIONS or keyword.iskeyword(word))


def _resolve_name(name: str, emulator: SteppingEmulator, event: Event | None) -> Any:
    """Return the value that a name in a condition has at an event.

    Raises `KeyError` for an unknown name. This runs during the evaluation, so that error is
    reported like any other error in a condition.
    """
    return CONDITION_NAMES[name](emulator, event)


class BreakCondition(ABC):
    """A condition that is evaluated after each event."""

    def __init__(self, text: str, depends_on_event: bool) -> None:
        self.text = text
        """The condition as the user typed it."""
        self.depends_on_event = depends_on_event
        """Whether the condition is about the latest event, and not only about a lasting state."""
        self.is_broken = False
        """Whether an evaluation took too long. The condition then always holds, to stop the run."""

    @abstractmethod
    def __call__(self, emulator: SteppingEmulator, event: Event | None) -> bool:
        """Return whether the condition holds after an event."""

    @abstractmethod
    def validate(self, emulator: SteppingEmulator) -> None:
        """Raise `UsageError` if the condition names something that the run cannot have."""

    def describe_error(self, emulator: SteppingEmulator) -> str:
        """Return why the condition could not be evaluated, or an empty string if it could."""
        return ""


class _MessageCondition(BreakCondition):
    """Holds at the events of the messages that a rule describes."""

    def __init__(self, text: str, rule: MessageRule) -> None:
        super().__init__(text, depends_on_event=True)
        self._rule = rule

    def __call__(self, emulator: SteppingEmulator, event: Event | None) -> bool:
        envelope = event.envelope if event is not None else None
        return envelope is not None and self._rule.matches_envelope(envelope)

    def validate(self, emulator: SteppingEmulator) -> None:
        check_message_class(self._rule.selector)
        for device in (self._rule.sender, self._rule.destination):
            if device is not None:
                emulator.port_at(device)  # only to check the index


class _ExpressionCondition(BreakCondition):
    """Holds when an expression is true.

    An ordinary error, such as `None < 3` or an unknown attribute, does not stop the run.
    `describe_error` reports it afterward.
    """

    def __init__(self, text: str, expression: ConditionExpression) -> None:
        super().__init__(text, depends_on_event=bool(expression.names & EVENT_NAMES))
        self._expression = expression
        self._last_error = ""
        self._found_attributes: set[str] = set()
        self._unknown_attributes: set[str] = set()

    def __call__(self, emulator: SteppingEmulator, event: Event | None) -> bool:
        """Return whether the condition holds after an event, and remember any error.

        A condition that takes too long to evaluate is marked as broken. It then always holds, so
        that the run stops. After any other error, the condition does not hold for this event.
        """
        if self.is_broken:
            return True
        resolvers = {
            name: partial(_resolve_name, name, emulator, event) for name in self._expression.names
        }
        evaluation = Evaluation(resolvers)
        try:
            value = self._expression.evaluate(evaluation)
            holds = value is not MISSING and bool(value)
        except (Exception, SystemExit, Unresponsive) as error:
            self.is_broken = isinstance(error, (Evaluation.TooMuch, Unresponsive))
            if not evaluation.error:
                evaluation.error = describe(error)
            holds = self.is_broken
        self._last_error = evaluation.error
        self._found_attributes |= evaluation.found_attributes
        self._unknown_attributes.update(evaluation.unknown_attributes)
        return holds

    def validate(self, emulator: SteppingEmulator) -> None:
        """Raise `UsageError` for a device, message type or attribute that the run cannot have."""
        ids = emulator.ids
        for index in self._expression.device_indices:
            if index not in ids:
                raise UsageError(
                    f"the condition {self.text}: there is no device {index!r}; the devices are 0 "
                    f"to {len(ids) - 1}"
                )
        for name in self._expression.message_types:
            check_message_class(name)
        self._validate_attributes(emulator, find_message_classes().values())

    def _validate_attributes(
        self, emulator: SteppingEmulator, message_classes: Iterable[type]
    ) -> None:
        """Raise `UsageError` if an attribute in the condition looks like a typo of a known one.

        Other unknown attributes are accepted, because they may still appear during the run.
        """
        device_classes = [type(device) for device in emulator.devices]
        known_names = _possible_attribute_names([*message_classes, *device_classes])
        known_names.update(_device_attribute_names(emulator))
        for name in self._expression.attributes:
            if name in known_names or f"_{name}" in known_names:
                continue
            if match := closest_match(name, known_names, _TYPO_SIMILARITY):
                raise UsageError(
                    f"the condition {self.text}: nothing has an attribute {name!r}; "
                    f"did you mean {match.lstrip('_')}?"
                )

    def describe_error(self, emulator: SteppingEmulator) -> str:
        never_found = self._unknown_attributes - self._found_attributes
        if not never_found:
            return self._last_error
        name = min(never_found)
        text = f"nothing ever had an attribute {name!r}"
        if match := closest_match(name, _device_attribute_names(emulator)):
            text += f" (did you mean {match}?)"
        return text


def check_message_class(selector: str | None) -> None:
    """Raise `UsageError` if a selector names a message class that the program does not have."""
    if not selector or is_label_selector(selector):
        return
    known_types = find_message_classes()
    if selector not in known_types:
        match = closest_match(selector, known_types)
        advice = f"did you mean {match}?" if match else f"choose from {', '.join(known_types)}"
        raise UsageError(f"no message is of type {selector!r}; {advice}")


def find_message_classes() -> dict[str, type]:
    """Return the message classes that have been loaded, by name."""
    return {cls.__name__: cls for cls in _all_subclasses(MessageStub)}


def _all_subclasses(cls: type) -> Iterator[type]:
    subclass: type
    for subclass in cls.__subclasses__():
        yield subclass
        yield from _all_subclasses(subclass)


def _possible_attribute_names(classes: Iterable[type]) -> set[str]:
    """Return the names that may be attributes of events, or of instances of these classes.

    An instance may get an attribute at any time, so every name that a method mentions counts.
    """
    names = {"type", "drawn_as", "name", "value", "message", "envelope"}
    names.update(Event._fields, Envelope._fields)
    classes_and_bases = {base for cls in classes for base in cls.__mro__}
    for cls in classes_and_bases:
        for name, member in vars(cls).items():
            names.add(name)
            code = getattr(member, "__code__", None)
            names.update(getattr(code, "co_names", ()))
    return names


def _device_attribute_names(emulator: SteppingEmulator) -> list[str]:
    names = [name for device in emulator.devices for name in variables_of(device)]
    return list(dict.fromkeys(names))


def parse_condition(
    text: str, names: Mapping[str, NameResolver] = CONDITION_NAMES
) -> BreakCondition:
    """Parse a typed condition. Raises `UsageError` if it is invalid.

    The keys of `names` are the names that the condition may use. The values of `names` are ignored,
    because names are always resolved through `CONDITION_NAMES`. A name that is missing there fails
    during the evaluation, and `describe_error` reports it.
    """
    text = text.strip()
    if not text:
        raise UsageError(f"a condition is missing, {CONDITION_EXAMPLES}")
    if _describes_messages(text):
        return _MessageCondition(text, parse_rule(text))
    return _ExpressionCondition(text, ConditionExpression(_expand_shorthand(text), names))


def _describes_messages(text: str) -> bool:
    """Return whether a text is a rule. A single word that may belong to an expression is not."""
    if text.isidentifier() and text != "all":
        return bool(_CLASS_NAME.fullmatch(text)) and not keyword.iskeyword(text)
    return is_rule(text)


def _expand_shorthand(text: str) -> str:
    for pattern, template in _SHORTHANDS:
        if match := pattern.fullmatch(text):
            return template.format(match[1])
    return text
