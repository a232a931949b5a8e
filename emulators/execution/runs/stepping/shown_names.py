"""Translates the names on the screen, which the user types, into those that a run stores.

The screen says "node 41", "Prepare" and "Look up key 42". Actions, conditions and scripts say 6,
`PrepareMessage` and ``get 42``. A typed text is translated once, before it is parsed. What is
shown wins over what is hidden, and whatever names nothing is left for the parser to reject.
"""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import replace
from functools import cached_property
from inspect import isfunction
from string import Formatter
from typing import NamedTuple

from emulators.engine.events.event_text import MAX_TEXT_LENGTH
from emulators.engine.events.message_selectors import (
    MessageRule,
    is_label_selector,
    label_starts_with,
    normalize_label,
)
from emulators.engine.events.message_texts import MessageTexts
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.scenarios.actions import Action
from emulators.engine.simulation.live.requests import (
    accepted_requests,
    describe_request,
    request_template,
)
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.device_names import read_device_names
from emulators.execution.runs.stepping.action_syntax import describe_action, parse_rule
from emulators.execution.runs.stepping.breakpoints import (
    BreakCondition,
    find_message_classes,
    may_be_label,
    parse_annotation_name,
    parse_condition,
)
from emulators.execution.runs.stepping.command_syntax import split_command
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.device_names import Names, device_name, hides_index, list_devices
from emulators.support.base.phrases import BYZANTINE_LABEL
from emulators.support.base.usage_error import UsageError, closest_match

_COMMANDS_ON_DEVICES = (
    *("crash", "restart", "pause", "resume", "timeout", "cut", "partition", "isolate", "move"),
    *("menu", "state", "queue"),
)
_COMMANDS_ON_ONE_MESSAGE = ("pick", "drop", "delay", "duplicate", "release")
_DURATION = re.compile(r"\s+for\s+\S+$")
_QUOTED = re.compile(r"""(["'])((?:(?!\1).)+)\1""")
_VALUE = r"""'[^']*'|"[^"]*"|\S+"""
_TYPO_SIMILARITY = 0.85


class SoughtWords(NamedTuple):
    """Words that only the coming steps can explain: an annotation, or a label not yet seen."""

    text: str
    messages: MessageRule
    """The messages that are meant, unless an annotation is."""


class ShownDevices:
    """Finds a device by its name, or by the number or initial in its circle.

    ``device 3`` is always an index. So is a number that no circle shows.
    """

    def __init__(self, names: Names, device_count: int) -> None:
        self._names = {
            index: device_name(index, names).removesuffix(f" {BYZANTINE_LABEL}")
            for index in range(device_count)
        }
        self.hides_indices = any(hides_index(index, names) for index in names)
        self._indices: dict[str, list[int]] = defaultdict(list)
        for index, name in self._names.items():
            joined = re.sub(r" (?=[a-z])", "", name)  # A condition says ``chunkserver[1]``.
            for spelling in {name.lower(), joined.lower(), self._abbreviate(index).lower()}:
                self._indices[spelling].append(index)
        spellings = map(re.escape, sorted(self._indices, key=len, reverse=True))
        alternatives = "|".join([*spellings, r"(?:device )?\d{1,9}"])
        self.pattern = rf"(?i:(?<![\w.-])(?:{alternatives})(?!\w|\.\d))"
        """A regular expression for one mention of a device."""

    def _abbreviate(self, index: int) -> str:
        name = self._names[index]
        last_word = name.split()[-1]
        return last_word if last_word.isdecimal() else name[0]

    def spell(self, index: int) -> str:
        """Return how to type a device: the number in its circle if that is unique, or its name."""
        number = self._abbreviate(index)
        if number.isdecimal() and self._indices[number] == [index]:
            return number
        return self._names[index]

    def find_index(self, mention: str) -> int:
        """Return the device for a match of `pattern`. Raises `UsageError` if that is unclear."""
        indices = self._indices.get(mention.lower(), [])
        if len(indices) > 1:
            choices = " or ".join(self._names[index] for index in indices)
            raise UsageError(f"{mention} is ambiguous; type {choices}")
        if indices:
            return indices[0]
        index = int(mention.rsplit(maxsplit=1)[-1])
        if index not in self._names and self.hides_indices:
            devices = list_devices(self._names, self._names)
            raise UsageError(f"there is no device {index}; there are {devices}")
        return index

    def translate(self, text: str, after: str = "") -> str:
        """Replace each device by its index, or only those that follow the pattern `after`."""
        return re.sub(
            f"({after})({self.pattern})",
            lambda match: f"{match[1]}{self.find_index(match[2])}",
            text,
        )

    def spell_action(self, line: str) -> str:
        """Return an action of a device's menu, which has indices, as the user would type it."""
        devices = r"( )(\d+)" if line.startswith("move") else r"(^\w+ )(\d+)"
        return re.sub(devices, lambda match: match[1] + self.spell(int(match[2])), line)


class ShownNames:
    """Translates what the user types at the current step. Its methods raise `UsageError`."""

    def __init__(self, config: RunConfig, stepper: Stepper) -> None:
        self._picture = config.declared_lecture.picture
        self._stepper = stepper
        self.warning: str | None = None
        """Set if a word was taken for a label that has not been seen, and so may be a mistake."""

    @cached_property
    def devices(self) -> ShownDevices:
        """The devices, as they are called now."""
        emulator = self._stepper.emulator
        return ShownDevices(read_device_names(emulator, self._picture), len(emulator.ids))

    # -- from what is stored to what is shown

    def describe_action(self, action: Action) -> str:
        """Describe an action with the labels of messages and menus. `with_names` does the rest."""
        if action.kind == "request":
            request = self._stepper.emulator.workload().requests.get(action.method)
            if request is not None and len(request.values) == len(action.arguments):
                words = describe_request(action.method, request, action.arguments)
                action = replace(action, method=words, arguments=())
        return describe_action(replace(action, message=self.describe_selector(action.message)))

    def describe_selector(self, selector: str) -> str:
        """Return the words with which the selected messages are drawn, or else their class."""
        template = self._picture.labels.get(selector)
        if isinstance(template, str) and template[:1].isalpha():
            return re.split(r"[{(#,]", template)[0].strip()
        return selector

    # -- commands

    def translate_command(self, line: str) -> str:
        """Translate a command or an action. The condition of ``until`` is left as it is."""
        keyword, argument = split_command(line)
        duration = ""
        if keyword in (*_COMMANDS_ON_DEVICES, "only", "lose", "hold"):
            argument = " ".join(argument.replace(",", " ").split())
            if match := _DURATION.search(argument):
                duration = match[0]
                argument = argument.removesuffix(duration)

        if keyword == "only":
            argument = self._translate_filter(argument)
        elif keyword in _COMMANDS_ON_DEVICES:
            argument = self.devices.translate(argument)
        elif keyword in ("lose", "hold"):
            argument = self._translate_rule(argument)
        elif keyword == "cue" or (
            keyword == "pick" and re.fullmatch(rf"{self.devices.pattern} \d+", argument)
        ):
            argument = self.devices.translate(argument, after="^")
        elif keyword in _COMMANDS_ON_ONE_MESSAGE:
            argument = self._find_message_in_transit(argument)
        elif keyword == "request":
            argument = self._translate_request(self.devices.translate(argument, after="^"))
        elif keyword == "why":
            argument = self.translate_question(argument)
        return f"{keyword} {argument}{duration}"

    def _translate_filter(self, text: str) -> str:
        words = self.devices.translate(text).split()
        indices = [word for word in words if word.isdecimal()]
        name = " ".join(word for word in words if not word.isdecimal())
        return " ".join([*indices, self._translate_message(name)])

    def _translate_rule(self, rule: str) -> str:
        """Translate a text such as ``Vote yes from server 0 to 1``."""
        name, route = self._split_rule(rule)
        return f"{self._translate_message(name)} {route}".strip()

    def _split_rule(self, rule: str) -> tuple[str, str]:
        """Return the words for the kind of message, and the route with indices."""
        rule = " ".join(rule.replace(",", " ").split())
        name = re.sub(rf"( ?\b(from|to) {self.devices.pattern})+$", "", rule)
        route = self.devices.translate(rule.removeprefix(name)).strip()
        if quoted := _QUOTED.fullmatch(name):
            return _quote(quoted[2]), route
        return name, route

    def _find_message_in_transit(self, text: str) -> str:
        """Return the number of the first message that a text such as ``Vote to 2`` describes."""
        first_word, _, _ = text.partition(" ")
        if not first_word.isidentifier():
            return text
        if first_word not in ("from", "to") and self._find_selector(first_word) is None:
            return text
        rule = parse_rule(self._translate_rule(text))
        for message in self._stepper.waiting():
            if rule.matches_envelope(message.envelope):
                return str(message.serial)
        raise UsageError(f"no such message is in transit: {text}")

    def _translate_request(self, text: str) -> str:
        """Translate an index that is followed by the words of an item in that device's menu."""
        index, _, words = text.partition(" ")
        emulator = self._stepper.emulator
        if index not in map(str, emulator.ports):
            return text
        with beside_run(emulator.scheduler):
            requests = accepted_requests(emulator.ports[int(index)].device, emulator.workload())
        for name, request in requests.items():
            pattern = ""
            fields = []
            for literal, field, _, _ in Formatter().parse(request_template(name, request)):
                pattern += re.escape(literal)
                if field:
                    pattern += f"({_VALUE})"
                    fields.append(field)
            match = re.fullmatch(pattern, words, re.IGNORECASE)
            if match and set(fields) == set(request.values):
                values = dict(zip(fields, match.groups(), strict=True))
                return " ".join([index, name, *(values[field] for field in request.values)])
        first_word, _, rest = words.partition(" ")
        return f"{index} {first_word.lower()} {rest}" if first_word.lower() in requests else text

    def translate_question(self, text: str) -> str:
        """Translate what follows the word "why"."""
        text = text.strip()
        if match := re.fullmatch(rf"not ({self.devices.pattern}) ([^\W\d]\w*)\??", text):
            device, name = match.groups()
            class_name = min(self._find_classes_drawn_as(name), default=None)
            class_name = class_name or self._find_selector(name) or name
            return f"not {self.devices.find_index(device)} {class_name}"
        return self.devices.translate(text, after="^")

    # -- conditions

    def parse_condition(self, text: str) -> BreakCondition | SoughtWords:
        """Return a validated condition, or else the words to look for in the coming steps."""
        text = text.strip()
        name, route = self._split_rule(text)
        annotation = None if text[:1].isupper() else parse_annotation_name(text)
        is_rule = bool(route) or text == "all" or _QUOTED.fullmatch(text) is not None
        if not text.isdecimal() and re.fullmatch(self.devices.pattern, text):
            expression = f"device {self.devices.find_index(text)}"
        elif annotation and not is_rule:
            return SoughtWords(annotation, MessageRule(_quote(annotation)))
        elif is_rule or may_be_label(text):
            if words := self._find_sought_words(text, name, route):
                return words
            expression = self._translate_rule(text)
            parse_rule(expression)  # only to refuse what `lose` refuses
        else:
            expression = re.sub(r"\b([a-z]+)\[(\d+)\]", self._translate_subscript, text)
            expression = re.sub(
                r"""(?:event\.)?message\.type *== *['"](\w+)['"]""",
                lambda match: _format_message_test(self._find_selector(match[1]) or match[1]),
                expression,
            )
        condition = parse_condition(expression)
        condition.text = text
        condition.validate(self._stepper.emulator)
        return condition

    def _find_sought_words(self, text: str, name: str, route: str) -> SoughtWords | None:
        """Return the words of a rule for a search, unless the run already tells what they mean.

        A name may be a label that has not been seen, and ``to 3`` may be an annotation.
        """
        if name == "all" or is_label_selector(name):
            return None
        if not name:
            return SoughtWords(text, parse_rule(route)) if parse_annotation_name(text) else None
        if self._find_selector(name) is not None or self._is_misspelled_class(name):
            return None
        return SoughtWords(text, parse_rule(f"{_quote(name)} {route}".strip()))

    def _translate_subscript(self, match: re.Match[str]) -> str:
        """Translate ``node[41]`` to ``device[6]``."""
        name = f"{match[1]} {match[2]}"
        is_attribute = match.string[: match.start()].endswith(".")
        if is_attribute or not re.fullmatch(self.devices.pattern, name):
            return match[0]
        return f"device[{self.devices.find_index(name)}]"

    # -- messages

    def _translate_message(self, name: str) -> str:
        if name == "all" or not name[:1].isalpha():
            return name
        has_unparsed_route = not {"from", "to", "for"}.isdisjoint(name.split())
        if has_unparsed_route and not self._find_classes_drawn_as(name):
            return name
        if selector := self._find_selector(name):
            return selector
        # What a lecture's function makes of a message is known only once that has been sent.
        labeled_classes = self._picture.labels.keys() & self._class_names
        has_computed_labels = bool(labeled_classes - self._fixed_labels.keys())
        if not has_computed_labels or self._is_misspelled_class(name):
            return name
        self.warning = f"No message has been called “{name}” so far"
        return _quote(name)

    def _find_selector(self, name: str) -> str | None:
        """Return the selector for a known label or class. A class is used where it will do."""
        classes = self._find_classes_drawn_as(name)
        if len(classes) == 1:
            (class_name,) = classes
            label = self._fixed_labels.get(class_name, "")
            if class_name == name or label_starts_with(label, name):
                return class_name
        beginnings = self._fixed_labels.values()
        if classes or any(label_starts_with(name, beginning) for beginning in beginnings):
            return _quote(name)
        for class_name in (name, f"{name}Message"):
            if class_name in self._class_names:
                return class_name
        return None

    def _find_classes_drawn_as(self, name: str) -> set[str]:
        labels = [*self._fixed_labels.items(), *self._sent_labels]
        return {class_name for class_name, label in labels if label_starts_with(label, name)}

    def _is_misspelled_class(self, name: str) -> bool:
        return bool(closest_match(name, self._class_names, _TYPO_SIMILARITY))

    @cached_property
    def _class_names(self) -> set[str]:
        """The message classes of this program. The process may have loaded other programs too."""
        names = set(self._picture.labels)
        names.update(class_name for class_name, _ in self._sent_labels)
        devices = self._stepper.emulator.devices
        for device_class in {base for device in devices for base in type(device).__mro__}:
            for method in filter(isfunction, vars(device_class).values()):
                names.update(method.__globals__)
        return names & find_message_classes().keys()

    @cached_property
    def _fixed_labels(self) -> dict[str, str]:
        """The words with which every label of a class begins, if the lecture has a template."""
        return {
            class_name: label.partition("{")[0]
            for class_name, label in self._picture.labels.items()
            if class_name in self._class_names and isinstance(label, str) and label[:1].isalpha()
        }

    @cached_property
    def _sent_labels(self) -> set[tuple[str, str]]:
        """The class name and the label of each message so far."""
        texts = MessageTexts(MAX_TEXT_LENGTH)
        envelopes = (event.envelope for event in self._stepper.trace.of("send"))
        return {(sent.cls.__name__, texts.text_of(sent)) for sent in envelopes if sent is not None}


def _quote(label: str) -> str:
    return '"' + label.replace('"', "'") + '"'


def _format_message_test(selector: str) -> str:
    if is_label_selector(selector):
        return f"{normalize_label(selector)!r} in message.drawn_as"
    return f"message.type == {selector!r}"
