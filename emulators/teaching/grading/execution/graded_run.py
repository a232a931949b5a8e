"""`GradedRun`, the finished run that a suite's checks inspect, and the types of those checks.

`run_execution` performs the run and applies the checks.
"""

from __future__ import annotations

import re
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType
from typing import cast

from emulators.Device import Device
from emulators.engine.events.model import CALL, MESSAGE_KINDS, Event, Trace, as_event
from emulators.engine.events.statistics import Statistics
from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.execution.course.templates.provided_code import per_run_sources
from emulators.execution.course.templates.unedited import template_text
from emulators.execution.properties.mistakes import mistake_in_frame
from emulators.execution.properties.property import Property
from emulators.execution.properties.subjects import Subjects, as_subjects
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import exercise_file
from emulators.execution.runs.recorded_violation import event_key
from emulators.execution.runs.run import RunConfig
from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import Missing
from emulators.support.base.errors import Failure
from emulators.support.base.phrases import devices as format_devices
from emulators.support.base.time_units import ROUND
from emulators.support.base.usage_error import closest_match
from emulators.teaching.grading.dropped_results import require_use
from emulators.teaching.grading.stories.situations import ExplainedStep, StoryFault, StoryStep

DEVICE_ROUNDS_PER_MESSAGE = 5
"""Simulating one device for this many rounds takes about as long as simulating one message."""
_MAX_EXEMPTION_REASONS = 3

_ASIDE_PATTERNS = (
    r"\d[\d.]* ?(rounds?|phases?|messages?|elections?|votes?|times|devices|seconds)\b",
    r"\b(initial\w*|start\w*|propos\w+|round|phase|mult)\b[a-z _]*[:= ]+\d+",
    r"\(.*?\)",
)
"""Phrases whose numbers are not a result, such as "3 rounds", "proposed 7" or any parenthesis."""
_NEGATION_PATTERN = r"\b(no|not|none|nobody|unknown)\b"


@dataclass(frozen=True)
class NothingToJudge:
    """The answer of a check that has seen nothing right and nothing wrong. It is falsy."""

    reason: str

    def __bool__(self) -> bool:
        return False


@dataclass
class GradedRun:
    """One finished run of a submission, as a check or a loop over runs receives it."""

    config: RunConfig
    """The configuration of the run."""
    ended: str
    """How the run ended: `"done"`, `"failed"`, or `"limit: "` followed by the limit."""
    devices: list[Device]
    """The devices at the end of the run. Read only the names that the lecture declares in
    `reads`.
    """
    failures: list[Failure]
    """What went wrong in the devices, such as exceptions and endless loops."""
    trace: Trace
    """All events. To select events by kind, write `run.trace.of("send", "enter")`."""
    statistics: Statistics
    """The counts of messages, bytes, rounds and faults."""
    module: ModuleType
    """The student's module. Read only the names that the lecture declares in `reads`."""
    output: str
    """What the devices printed during the run, without their `results`."""
    printed: list[str]
    """The same as `results`, but reading it does not set `prints_matter`."""
    violations: list[Violation] = field(default_factory=list)
    """What the checks have found wrong so far. Properties are checked before functions."""
    hangs: bool = False
    """Whether the run was stopped because of an endless loop or a resource limit."""
    prints_matter: bool = False
    """Whether a check has read `results`. Only then does an exception in `print_result` count."""
    warnings: list[Failure] = field(default_factory=list)
    """What the simulator has found suspicious, but not wrong."""
    exempted: dict[int, str] = field(default_factory=dict)
    """The devices that some check has left out, each with the reason."""
    exempted_by_check: dict[str, dict[int, str]] = field(default_factory=dict)
    """Those of each property and of each failed function, by the name of its violation."""
    latest_exempted: dict[int, str] = field(default_factory=dict)
    """Those of the function that is checking the run, and afterward those of the case itself."""
    judged: list[str] = field(default_factory=list)
    """The names of the checks that had something to check."""
    unjudged: dict[str, str] = field(default_factory=dict)
    """The names of the checks that had nothing to check, each with the reason."""
    doubt: Exception | None = None
    """Why a check cannot tell, or its exception in a run that has failed anyway."""
    liars: set[int] = field(default_factory=set)
    """The indices of the devices that the scenario makes Byzantine."""
    stopped_by: str = ""
    """The limit that stopped the run: `"rounds"`, `"time"`, `"messages"`, or an empty string."""
    story: list[StoryStep] = field(default_factory=list)
    """The last steps of the story of the case."""
    explained_steps: Sequence[ExplainedStep] = ()
    """What the story has passed to `Stage.explain`."""
    exposed: Violation | None = None
    """What the story has passed to `Stage.expose`. It does not fail the run."""
    clocks: dict[int, DriftingClock] = field(default_factory=dict)
    """The clocks of the devices, if the scenario lets them drift."""
    judgements: Sequence[Judgement] = ()
    """The checks that were applied to the run."""
    reached: dict[str, bool] = field(default_factory=dict)
    """For each situation that the story has waited for, whether it came about."""
    story_faults: Sequence[StoryFault] = ()
    expects_since: int = 0
    """The time, in ticks, at which the story last began to wait for something that must happen."""
    possible_slips: list[Exception] = field(default_factory=list)
    """What a check has asked for in vain, which may be misspelled or just not in this program."""
    flood: Violation | None = None
    """The flood in which the run has ended. It may explain a violation, but is not one itself."""
    has_failed_device: bool = False
    """Whether an error has ended a device, even if the case excuses that."""
    standstill: bool = False
    """Whether all devices were found to be waiting forever."""

    # -- for checks: looking at the run

    @property
    def results(self) -> list[str]:
        """What `print_result` printed, as one string for each device.

        Once a check has read this, an exception in `print_result` fails the run. A stall always
        does.
        """
        self.prints_matter = True
        return self.printed

    def number_printed(self, device: int) -> int | None:
        """Return the number that `result_in` finds in the result of a device, or None."""
        return result_in(self.results[device], device)

    def messages(self, kind: str = "send", of: str = "") -> Iterator[tuple[Event, MessageStub]]:
        """Yield an `(event, message)` pair for each event of one kind, as in
        `run.messages("send", of="Vote")`.

        `of` is the name of a message class, and selects that class and its subclasses. Raises
        `Missing` if the lecture lists that class in `reads` and the program does not define it. A
        name that neither the program nor the template has gets a note, unless it resembles the name
        of a message class. Such a misspelling is a suite error if the reference solution has the
        similar class, and not the named one.
        """
        if kind not in MESSAGE_KINDS:
            advice = 'write it as in run.messages("send", of="Vote"), or with "receive"'
            raise ValueError(f"{kind!r} is not a kind of event with a message: {advice}")
        if of and not _is_visible_in(self.module, of):
            self._note_unknown_class(of)
        is_selected_by_class: dict[type, bool] = {}  # A run has many messages, but few classes.
        for event in self.trace.of(kind):
            message_class = event.envelope.cls
            if message_class not in is_selected_by_class:
                base_names = [base.__name__ for base in message_class.__mro__]
                is_selected_by_class[message_class] = not of or of in base_names
            if is_selected_by_class[message_class]:
                message = event.message
                assert message is not None
                yield event, message

    def _note_unknown_class(self, name: str) -> None:
        if not isinstance(cast("object", name), str):
            raise TypeError('of takes the name of a message class, as in of="Vote"')
        if name in self.config.declared_lecture.reads:
            raise Missing(exercise_file(self.config).name, name, f"class {name}")
        classes = {event.envelope.cls for event in self.trace.of("send")}
        sent_names = {base.__name__ for cls in classes for base in cls.__mro__}
        course = current_course()
        if name in sent_names or self.is_original or self.config.lecture not in course:
            return
        template = template_text(course, self.config.lecture)
        for source in (template, *per_run_sources(template)):
            if re.search(rf"\b{re.escape(name)}\b".encode(), source):
                return
        problem = f"neither the program nor the template has a message class {name}"
        for value in vars(self.module).values():
            if isinstance(value, type) and MessageStub in value.__mro__[1:]:
                classes.add(value)
        names = {cls.__name__.removesuffix("Message"): cls.__name__ for cls in classes}
        if similar := closest_match(name.removesuffix("Message"), sorted(names)):
            problem += f"; did you mean {names[similar]}?"
            self.possible_slips.append(mistake_in_frame(problem, sys._getframe(2)))
        else:  # It may be a class that students are free to add.
            self.possible_slips.append(UserWarning(problem))

    def clock_of(self, device: int) -> DriftingClock:
        """Return the clock that a device had in this run. Without drift, that is an exact clock."""
        return self.clocks.get(device, DriftingClock())

    @property
    def is_original(self) -> bool:
        """Whether the file is based on the template of the original course."""
        return self.config.template == ORIGINAL

    # -- for checks: answering

    def wrong(
        self,
        reason: str,
        *events: Event,
        hint: str = "",
        at_end: bool = False,
        about: Subjects = (),
    ) -> Violation:
        """Return a message for `assert` that says more than a text can, as in
        `assert len(votes) < 2, run.wrong("device 2 votes twice", *votes)`.
        A check may also return it.

        - `reason`: what has happened, as a clause in the present tense.
        - `events`: the events that prove it. The run that is shown ends at the last of them.
        - `hint`: what to look at. Add one only if the run provides evidence for it.
        - `at_end`: true if the violation is that something is missing, and it might still happen
          after the last of the events. `about.missing` says the same.
        - `about`: the values, messages and calls that the report traces back to the program.
        """
        require_use("the result of run.wrong is not used: write assert condition, run.wrong(…)")
        # The name and the sentence of the check are filled in when it returns.
        return Violation(
            property="",
            sentence="",
            reason=reason,
            events=tuple(as_event(event) for event in events),
            hint=hint,
            at_end=at_end,
            about=as_subjects(about),
        )

    def nothing_to_judge(self, reason: str) -> NothingToJudge:
        """Return the answer for a run that shows nothing either way, as in
        `return run.nothing_to_judge("nobody has voted")`.

        If no run of the series gives any check something to check, the case is *not tested*.
        """
        require_use("the result of run.nothing_to_judge is not used: write return before it")
        return NothingToJudge(reason)

    def exempt(self, device: int, reason: str) -> None:
        """Note in the report that a device is not checked, as in `run.exempt(0, "it lies")`.

        This only adds the note. The check itself has to skip the device. A failure shows only
        the notes of the check that has failed.
        """
        self.exempted.setdefault(device, reason)
        self.latest_exempted.setdefault(device, reason)

    # -- for the grader

    @property
    def work(self) -> int:
        """What the run has cost, as `estimate_work` counts it."""
        return estimate_work(self.statistics.sent, self.config.devices, self.statistics.time)

    @property
    def length(self) -> int:
        """The number of events up to the first violation, or of all events if that names none."""
        if not self.violations or not self.violations[0].events:
            return len(self.trace)
        proof = {event_key(event) for event in self.violations[0].events}
        # Calls are not in the trace, so a call stands for all events up to its time.
        call_times = [time for kind, time, _, _ in proof if kind == CALL]
        last_call_time = max(call_times, default=-1)

        length = len(self.trace)
        for number, event in enumerate(self.trace, start=1):
            if event_key(event) in proof or event.time <= last_call_time:
                length = number
        return length

    @property
    def exempted_by_failed_check(self) -> dict[int, str]:
        """The devices that the check of the first violation has left out.

        Another check may excuse a device for the very thing for which this one fails it.
        """
        name = self.violations[0].property if self.violations else ""
        return self.exempted_by_check.get(name, self.latest_exempted)

    @property
    def todos(self) -> list[str]:
        """The text of each call of `todo` in the run, with its file and line."""
        todos = []
        for event in self.trace.of("todo"):
            text, file, line = event.subject
            todos.append(f"{text} ({Path(file).name}, line {line})")
        return todos


Answer = str | Violation | NothingToJudge | None
"""The return type of a `Judgement` function.

It is None if the run passes, or the result of `run.nothing_to_judge`. Instead of using `assert`, a
function may return what is wrong, as a string or the result of `run.wrong`. It must not return
whether the run is right.
"""
Judgement = str | Property | type[Property] | Callable[[GradedRun], Answer]
"""The type of a check that `Runs.satisfy` takes. It is one of the following:

- The name of a property, as `--check` takes it. That includes the lecture's own properties, and
  `"all"` for the properties that the algorithm promises.
- A subclass or an instance of `Property`, such as `textbook.MessageBudget(12)`.
- A function that takes a `GradedRun`, and checks it with `assert` or returns an `Answer`. Its
  docstring says what was expected. It is also called on parts of a failed run, so it must not
  change anything.
"""


def result_in(text: str, device: int) -> int | None:
    """Return the number that a line of output reports as its result, or None.

    This is the last number in the text, ignoring the index of `device` and asides such as "in 3
    rounds". If the index is the only number and the text contains no negation such as "no" or
    "unknown", the index is the result.
    """
    text = text.lower()
    is_negated = re.search(_NEGATION_PATTERN, text) is not None
    versions = [text]
    for pattern in _ASIDE_PATTERNS:
        versions.append(re.sub(pattern, "", versions[-1]))

    # Each version has fewer asides, and overrules the earlier ones if it still has a number.
    result = None
    for version in versions:
        numbers = [int(digits) for digits in re.findall(r"\d+", version)]
        has_index = device in numbers
        # The device's own index is usually just a label, as in "device 2: 7".
        if has_index:
            numbers.remove(device)
        if numbers:
            result = numbers[-1]
        elif is_negated:
            result = None
        elif has_index and result is None:
            result = device
    return result


def estimate_work(messages: int, devices: int, time: int) -> int:
    """Return the cost of a run that lasts `time` ticks, as an equivalent number of messages.

    Unlike CPU time, this is the same on every machine, so budgets are based on it.
    """
    device_rounds = devices * (time // ROUND)
    return messages + device_rounds // DEVICE_ROUNDS_PER_MESSAGE


def format_exemptions(exempt: Iterable[tuple[int, str]]) -> str:
    """Return a text such as ``devices 0 and 2 (crashed)`` for pairs of a device and a reason."""
    devices_by_reason = defaultdict(set)
    for device, reason in exempt:
        devices_by_reason[reason].add(device)
    groups = [
        f"{format_devices(devices)} ({reason})" for reason, devices in devices_by_reason.items()
    ]
    if len(groups) > _MAX_EXEMPTION_REASONS:
        groups = [*groups[:_MAX_EXEMPTION_REASONS], "and others"]
    return ", ".join(groups)


def _is_visible_in(module: ModuleType, name: str) -> bool:
    """Return whether a name is defined in a module, or in another file that the module uses.

    Those files are the modules that it imports, and the ones that define its classes' methods.
    """
    if name in vars(module):
        return True
    for value in vars(module).values():
        if isinstance(value, ModuleType) and name in vars(value):
            return True
        if isinstance(value, type) and _is_visible_to_methods(value, name):
            return True
    return False


def _is_visible_to_methods(cls: type, name: str) -> bool:
    for base in cls.__mro__:
        for member in vars(base).values():
            if name in getattr(member, "__globals__", ()):
                return True
    return False
