"""`GradedRun`, the finished run that a suite's checks inspect, and the types of those checks.

`run_execution` performs the run and applies the checks.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType

from emulators.base.cannot_tell import Missing
from emulators.base.errors import Failure
from emulators.course.earlier_templates import ORIGINAL
from emulators.Device import Device
from emulators.events.model import Event, Trace, as_event
from emulators.events.statistics import Statistics
from emulators.grading.series.long_runs import work_of
from emulators.kernel.drifting_clock import DriftingClock
from emulators.MessageStub import MessageStub
from emulators.properties.property import Property
from emulators.properties.subjects import Subjects, as_subjects
from emulators.properties.violation import Violation
from emulators.runs.config import exercise_file
from emulators.runs.recorded_violation import event_key
from emulators.runs.run import RunConfig

FAILS = "no_failure"
"""What the failure of a device is called among the violations of its run."""


_ASIDES = (
    r"\d[\d.]* ?(rounds?|phases?|messages?|elections?|votes?|times|devices|seconds)\b",
    r"\b(initial\w*|start\w*|propos\w+|round|phase|mult)\b[a-z _]*[:= ]+\d+",
    r"\(.*?\)",
)


def result_in(text: str, device: int) -> int | None:
    """Return the number that a line of output reports as its result, or None.

    This is the last number in the text, ignoring the index of `device` and asides such as "in 3
    rounds". If the index is the only number and the text contains no negation such as "no" or
    "unknown", the index is the result.
    """
    text = text.lower()
    denies = re.search(r"\b(no|not|none|nobody|unknown)\b", text)
    found = None
    for aside in ("^", *_ASIDES):
        text = re.sub(aside, "", text)
        others = [int(digits) for digits in re.findall(r"\d+", text)]
        if device in others:
            others.remove(device)
            found = device if found is None else found
        found = others[-1] if others else None if denies else found
    return found


@dataclass(frozen=True)
class NothingToJudge:
    """Answer of a judgement that has seen nothing right and nothing wrong."""

    reason: str

    def __bool__(self) -> bool:
        return False


@dataclass
class GradedRun:
    """One finished run of a submission, as passed to a `Judgement` function."""

    config: RunConfig
    """The configuration of the run."""
    ended: str
    """How the run ended: `"done"`, `"failed"`, or `"limit: "` followed by the limit."""
    devices: list[Device]
    """The devices at the end of the run. Read only the names that the lecture declares in
    `reads`.
    """
    failures: list[Failure]
    """What went wrong in the devices."""
    trace: Trace
    """All events. To select events by kind, write `run.trace.of("send", "enter")`."""
    statistics: Statistics
    """The counts of messages, bytes, rounds and faults."""
    module: ModuleType
    """The student's module. Read only the names that the lecture declares in `reads`."""
    output: str
    """What was printed during the run."""
    printed: list[str]
    violations: list[Violation] = field(default_factory=list)
    """What the properties found."""
    hangs: bool = False
    """Whether the run was stopped because it cost too much."""
    prints_matter: bool = False
    warnings: list[Failure] = field(default_factory=list)
    exempted: dict[int, str] = field(default_factory=dict)
    """The devices that were not checked, each with the reason."""
    judged: list[str] = field(default_factory=list)
    """The checks that had something to judge."""
    unjudged: dict[str, str] = field(default_factory=dict)
    """The checks that had nothing to check, each with the reason."""
    doubt: Exception | None = None
    """Why a check cannot tell, or its exception in a run that failed anyway."""
    liars: set[int] = field(default_factory=set)
    """The devices that the scenario makes Byzantine."""
    stopped_by: str = ""
    """The limit that stopped the run, such as `"messages"`, or an empty string."""
    story: list[str] = field(default_factory=list)
    """The story of the case in words, with a line for each step."""
    clocks: dict[int, DriftingClock] = field(default_factory=dict)
    judgements: Sequence[Judgement] = ()
    """The checks that were applied to the run."""
    reached: dict[str, bool] = field(default_factory=dict)
    """Whether each situation of the story came about."""
    expects_since: int = 0
    """When the story last started to wait for something that has to happen."""

    def clock_of(self, device: int) -> DriftingClock:
        """Return the clock that a device had in this run."""
        return self.clocks.get(device, DriftingClock())

    @property
    def is_original(self) -> bool:
        """Whether the file is based on the template of the original course."""
        return self.config.template == ORIGINAL

    @property
    def work(self) -> int:
        """What the run has cost, counted in messages."""
        return work_of(self.statistics.sent, self.config.devices, self.statistics.time)

    @property
    def results(self) -> list[str]:
        """What `print_result` printed, as one string for each device."""
        self.prints_matter = True
        return self.printed

    def messages(self, kind: str = "send", of: str = "") -> Iterator[tuple[Event, MessageStub]]:
        """Yield an `(event, message)` pair for each event of one kind, as in
        `run.messages("send", of="Vote")`.

        `of` selects a message class and its subclasses. Raises `Missing` if that class is listed in
        the lecture's `reads` and the program does not define it.
        """
        if of in self.config.declared_lecture.reads and not _has_class(self.module, of):
            raise Missing(exercise_file(self.config).name, of, f"class {of}")
        fits: dict[type, bool] = {}  # to ask each class once
        for event in self.trace.of(kind):
            sent = event.envelope.cls
            if sent not in fits:
                fits[sent] = not of or of in (base.__name__ for base in sent.__mro__)
            if fits[sent]:
                message = event.message
                assert message is not None
                yield event, message

    def number_printed(self, device: int) -> int | None:
        """Return the number that `result_in` finds in the result of a device, or None."""
        return result_in(self.results[device], device)

    def wrong(
        self,
        reason: str,
        *events: Event,
        hint: str = "",
        at_end: bool = False,
        about: Subjects = (),
    ) -> Violation:
        """Create a violation for a check to return, from the reason, the events that prove it, and
        the subjects in `about`.

        The run that is shown ends at the last of the events. If the violation is that something is
        missing, and it might still happen after that event, say so with `at_end=True` or
        `about.missing`. Add a `hint` only if the run provides evidence for it.
        """
        return Violation(
            "", "", reason, tuple(map(as_event, events)), hint, at_end, about=as_subjects(about)
        )

    def exempt(self, device: int, reason: str) -> None:
        """Note in the report that a device is not checked, as in `run.exempt(0, "it lies")`."""
        self.exempted.setdefault(device, reason)

    def nothing_to_judge(self, reason: str) -> NothingToJudge:
        """Return the result for an inconclusive run, as in
        `return run.nothing_to_judge("nobody has voted")`.
        """
        return NothingToJudge(reason)

    @property
    def length(self) -> int:
        """Number of events up to the violation, to find the shortest failed run."""
        guilty = {event_key(event) for one in self.violations[:1] for event in one.events}
        called = max((time for kind, time, *_ in guilty if kind == "call"), default=-1)  # no event
        events = enumerate(self.trace if guilty else (), start=1)
        places = (n for n, event in events if event_key(event) in guilty or event[1] <= called)
        return max(places, default=len(self.trace))

    @property
    def todos(self) -> list[str]:
        """Reports of parts that are not implemented yet, with file and line."""
        return [
            f"{text} ({Path(file).name}, line {line})"
            for _, _, _, (text, file, line) in self.trace.of("todo")
        ]


Answer = str | Violation | NothingToJudge | None
"""The return type of a `Judgement` function.

It is None if the run passes, a string that says what is wrong, or the result of `run.wrong` or
`run.nothing_to_judge`.
"""
Judgement = str | Property | type[Property] | Callable[[GradedRun], Answer]
"""The type of a check that `Runs.satisfy` takes. It is one of the following:

- The name of a property, as `--check` takes it. That includes the lecture's own properties, and
  `"all"` for the properties that the algorithm promises.
- A subclass or an instance of `Property`, such as `textbook.MessageBudget(12)`.
- A function that takes a `GradedRun` and returns an `Answer`. Its docstring says what was expected.
  It is also called on parts of a failed run, so it must not change anything.
"""


def _has_class(module: ModuleType, name: str) -> bool:
    """Return whether a program has a class, or a file from which it imports."""
    values = vars(module).values()
    bases = (base for value in values if isinstance(value, type) for base in value.__mro__)
    methods = (member for base in bases for member in vars(base).values())
    return (
        name in vars(module)
        or any(name in vars(value) for value in values if isinstance(value, ModuleType))
        or any(name in getattr(method, "__globals__", ()) for method in methods)
    )
