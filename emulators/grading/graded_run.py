"""One run of a submission that is being graded, and the checks that are applied to it."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.base.blame import raise_if_framework_fault
from emulators.base.cannot_tell import CannotTell, Missing
from emulators.base.errors import Failure
from emulators.course.earlier_templates import ORIGINAL
from emulators.Device import Device
from emulators.events.model import Event, Trace, as_event
from emulators.events.statistics import Statistics
from emulators.grading.long_runs import work_of
from emulators.grading.outcome import NotPassed
from emulators.grading.resource_limits import Effort
from emulators.grading.stories.story_runner import STORY, StoryRunner
from emulators.kernel.drifting_clock import DriftingClock
from emulators.kernel.time_units import seconds
from emulators.MessageStub import MessageStub
from emulators.properties.mistakes import errors_as_mistakes
from emulators.properties.property import Property
from emulators.properties.subjects import Subjects, as_subjects
from emulators.properties.violation import Violation
from emulators.runs.config import exercise_file
from emulators.runs.recorded_violation import event_key
from emulators.runs.run import Result, Run, RunConfig, prepared
from emulators.runs.shared_memory.detection import suspend_variable_watch
from emulators.simulation.faults.adversary import Adversary
from emulators.simulation.suite_time import calls_suite
from emulators.simulation.watchdog import strict_watchdog
from emulators.stand_ins.output_capture import TextCapture, capture_output

if TYPE_CHECKING:
    from emulators.explanation.tracer import Tracer
    from emulators.export.run_data import RunRecorder

FAILS = "no_failure"
"""What the failure of a device is called among the violations of its run."""
MOST_OUTPUT = 1_000_000
"""Characters that are kept of what a run prints."""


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
    """The checks that had nothing to judge, each with the reason."""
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
Repair = Callable[[list[Device]], None]
"""What undoes a mistake in the devices before they run, so that the rest can be judged."""


def graded_run(
    config: RunConfig,
    judgements: Sequence[Judgement] = (),
    record: Path | None = None,
    observers: Sequence[object] = (),
    recorder: RunRecorder | None = None,
    repair: Repair | None = None,
    adversary: Adversary | None = None,
    tracer: Tracer | None = None,
) -> GradedRun:
    """Perform an exploratory run with one of `runs.configs`, outside the case, and return the run.

    Violations of the `judgements` do not fail the case, but are collected in the result. `record`
    writes the run to a file. `repair` is called with the devices before they start. `recorder` and
    `tracer` are for the framework's own use.

    Raises `UsageError` if the file cannot be loaded, and propagates any exception that a check
    raises.
    """
    names = [one for one in judgements if isinstance(one, str)]
    config = replace(config, checks=(*config.checks, *names))
    asked = [_new(one) for one in judgements if not isinstance(one, str)]
    properties = [one for one in asked if isinstance(one, Property)]
    output, effort = BoundedText(), Effort()
    with (
        strict_watchdog(effort.look_at_memory) as growth,
        capture_output(output),
        suspend_variable_watch()
        if repair
        else contextlib.nullcontext(),  # a repair may set class variables
        prepared(
            config,
            observers=[effort, *observers, *filter(None, [recorder, tracer])],
            properties=properties,
            quiet=True,
            trace=True,
            record=record,
            adversary=adversary,
            source_lines=bool(observers),
            program=tracer.program if tracer else None,
        ) as made,
    ):
        effort.watch(made.emulator, growth)
        if recorder is not None:
            recorder.watch(made.emulator, config.declared_lecture.picture)
        if repair is not None:
            repair(made.emulator.devices)
        if tracer is not None:
            tracer.watch(made.emulator)
        result = made.go_in_series()
        if recorder is not None:
            recorder.end(result)
        undecided = [fault for _, fault in result.property_errors]
        printed = _printed(result)
        raise_if_framework_fault(result.failures)
        run = _as_graded(made, result, output.getvalue(), printed)
        run.judgements = judgements
        is_cut = effort.is_decided and result.ended == "interrupted"
        run.violations += [
            judge.violation
            for judge in result.properties
            if judge.violation is not None and (judge.final or not is_cut)
        ]
        run.hangs = effort.reached
        if effort.violation is not None:
            run.violations.append(effort.violation)
            return run
        if is_cut:  # what is not over is not judged, and a repetition ends here, too
            run.config = replace(run.config, max_messages=made.emulator.sent)
            return run
        for judge in result.properties:
            _note(run, judge.name, "" if judge.violation else judge.not_judged())
            run.exempted |= judge.exempt()
        if isinstance(adversary, StoryRunner):
            _add_story(run, adversary)
            asked = asked if adversary.is_complete else []
        run.doubt = _first_doubt([*undecided, *_ask_all(asked, run)], run)
        made.emulator.observers.clear()
    return run


def _add_story(run: GradedRun, runner: StoryRunner) -> None:
    """Add what its story has found to a run, which has ended with it and so before its own end."""
    runner.conclude()
    for early in [violation for violation in run.violations if violation.at_end]:
        run.violations.remove(early)
        run.judged[:] = [name for name in run.judged if name != early.property]
        _note(run, early.property, "the story ends before the run does")
    _note(run, STORY, runner.idle)
    run.reached, run.expects_since = {**runner.reached}, runner.expects_since
    found = [*run.violations, *filter(None, [runner.violation])]
    run.violations, run.story = [*map(runner.illustrated, found)], runner.lines()
    run.config = replace(run.config, max_time=int(seconds(run.statistics.time)) + 2)


def _note(run: GradedRun, name: str, nothing_to_judge: str) -> None:
    if nothing_to_judge:
        run.unjudged[name] = nothing_to_judge
    else:
        run.judged.append(name)


def _new(judgement: Judgement) -> Any:
    if isinstance(judgement, Property):
        return judgement.fork()
    with errors_as_mistakes(judgement):
        return judgement() if isinstance(judgement, type) else judgement


def _ask_all(judgements: Sequence[Any], run: GradedRun) -> list[Exception]:
    """Add what some functions find to a run; return the exceptions of those without an answer."""
    errors = []
    for judgement in judgements:
        try:
            violation = None if isinstance(judgement, Property) else _asked(judgement, run)
            run.violations += [] if violation is None else [violation]
        except Exception as error:
            errors.append(error)
    return errors


@calls_suite
def _asked(judgement: Any, run: GradedRun) -> Violation | None:
    answer = judgement(run)
    name = getattr(judgement, "__name__", "")
    _note(run, name, answer.reason if isinstance(answer, NothingToJudge) else "")
    if not answer:
        return None
    given = answer if isinstance(answer, Violation) else run.wrong(str(answer))
    sentence = " ".join((judgement.__doc__ or "").split())
    return replace(given, property=given.property or name, sentence=given.sentence or sentence)


def _first_doubt(errors: Sequence[Exception], run: GradedRun) -> Exception | None:
    """Return why a judgement has no answer. Raises its exception, unless the run has failed."""
    has_failed = bool(run.failures or run.violations)
    for error in errors:
        if isinstance(error, NotPassed) or not (isinstance(error, CannotTell) or has_failed):
            raise error
    return min(errors, key=lambda error: isinstance(error, CannotTell), default=None)


def _printed(result: Result) -> list[str]:
    texts = [BoundedText() for _ in result.devices]

    def one_by_one() -> Iterator[Device]:
        for device, text in zip(result.devices, texts, strict=True):
            with contextlib.redirect_stdout(text):
                yield device

    result.emulator.print_result(one_by_one())
    return [text.getvalue() for text in texts]


def _as_graded(made: Run, result: Result, output: str, printed: list[str]) -> GradedRun:
    assert made.trace is not None
    return GradedRun(
        config=made.config,
        ended=result.ended,
        devices=result.devices,
        failures=result.failures,
        trace=made.trace,
        statistics=result.statistics,
        module=result.module,
        output=output,
        printed=printed,
        warnings=result.emulator.warnings,
        liars=result.emulator.liars,
        stopped_by=result.emulator.stopped_by,
        clocks=result.emulator.clocks,
    )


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


class BoundedText(TextCapture):
    """Output stream that keeps only the first characters."""

    def write(self, text: str) -> int:
        """Keep the text as far as there is room."""
        room = MOST_OUTPUT - self.tell()
        if room > 0:
            super().write(text[:room])
        return len(text)
