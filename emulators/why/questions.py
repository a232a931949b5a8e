"""Questions about a run, which are answered by tracing a replay of it."""

from __future__ import annotations

import contextlib
import io
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import cache, partial
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.base.errors import Unresponsive, describe, is_library_file
from emulators.check import subjects
from emulators.check.property_interface import PropertyInterface
from emulators.check.subjects import Subject
from emulators.check.violation import Violation
from emulators.course.catalog import current_course
from emulators.course.given_code import GivenCode
from emulators.kernel.coroutines import Killed
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.prepared_run import Run, prepared
from emulators.runs.recorded_violation import RecordedViolation, identity
from emulators.runs.recording_reader import read_recording
from emulators.simulation.watchdog import rare_garbage_collection
from emulators.stdlib.loader import Program, compile_program_file
from emulators.stdlib.output_capture import without_output
from emulators.trace.events import RawEvent
from emulators.why.answer import Why
from emulators.why.chain import answer_to, chain
from emulators.why.dependences import IsGiven
from emulators.why.history import Happening
from emulators.why.line_text import message_text
from emulators.why.statements import Statement
from emulators.why.tracer import STEPS, Tracer
from emulators.why.watched_values import ComputedValue

Repetition = Callable[[Tracer], object]
"""Does a run once more with a tracer: as an observer, with its `program`, and after `watch`."""
_ANOTHER_RUN = "the program does something else when the run is repeated"
_FAILS = "no_failure"
_OF_WAITING = ("deadlock", "termination")
_MOST_EVENTS = 4
_MOST_COMPARED = 200
_OBJECTS = 5_000_000
"""New objects before a collection of garbage: all of the history is in use."""


class Untraceable(Exception):
    """Raised if a replay cannot answer a question; the text says why."""


def explain(
    config: RunConfig,
    violation: Violation,
    *,
    recording: Path | None = None,
    program: Program | None = None,
    repeat: Repetition | None = None,
) -> Why:
    """Return why the run of a configuration, or of a recording, has a violation. Never raises.

    `program` is the code of the first run. `repeat` does the run, where `prepared` cannot.
    """
    about = subjects_of(violation)

    def answer(tracer: Tracer) -> Why:
        tracer.is_enough = _completion(violation, tracer)
        tracer.may_stop = partial(_has_seen, tracer, about)
        _trace(tracer, repeat or _repetition(config, recording, about), program)
        why = chain(
            tracer, _within_reach(tracer, violation, about), _given_code(config), violation.about
        )
        if tracer.is_cut and not _is_endless(violation):
            cut = f"Only the first {tracer.steps:,} steps of this long run were traced."
            return structs.replace(why, notes=(*why.notes, cut))
        return why

    return _with_tracer(about, answer)


def ask(
    config: RunConfig,
    subject: Subject,
    step: int | None = None,
    *,
    recording: Path | None = None,
    program: Program | None = None,
    read: Callable[[Any], str | None] | None = None,
) -> Why:
    """Return why something is as it is at a step of a run, or at its end. Never raises.

    `read` computes the text of a value that is no attribute, such as a mark, from its device.
    """

    def answer(tracer: Tracer) -> Why:
        if read is not None:
            tracer.values[subject] = ComputedValue(subject, partial(tracer.untraced, read))
        if step is not None:
            tracer.is_enough = lambda happening: happening is None and tracer.steps >= step
        tracer.may_stop = lambda: subject.kind != subjects.IGNORED or _has_seen(tracer, [subject])
        _trace(tracer, _repetition(config, recording, [subject]), program)
        if tracer.is_cut and not tracer.is_stuck:
            raise Untraceable(_too_long(tracer))
        return answer_to(tracer, subject, step)

    return _with_tracer([subject], answer)


def subjects_of(violation: Violation) -> list[Subject]:
    """Return what a violation is about: what it names, and then its last events."""
    events = reversed(violation.events[-_MOST_EVENTS:])
    named = [*violation.about, *(_subject_of(event, violation.at_end) for event in events)]
    return [*dict.fromkeys(named)]


def _subject_of(event: RawEvent, is_missing: bool) -> Subject:
    if event[0] == "receive" or (is_missing and event[0] == "send"):
        return subjects.ignored(event)
    return subjects.event(event)


def _has_seen(tracer: Tracer, about: Sequence[Subject]) -> bool:
    """Return whether the rest of a run adds nothing: no call of a check, and no receipt."""
    return all(
        subject.kind != subjects.CALL
        and (subject.kind != subjects.IGNORED or tracer.receipt_of(subject.path[0]) is not None)
        for subject in about
    )


def _completion(violation: Violation, tracer: Tracer) -> Callable[[Happening | None], bool]:
    """Return what tells that a replay has come to a violation: its property, or else its events."""
    awaited = set(map(identity, violation.events))
    is_of_events = bool(awaited) and all(
        subject.kind in (subjects.MESSAGE, subjects.EVENT, subjects.IGNORED)
        for subject in violation.about
    )

    def is_complete(happening: Happening | None) -> bool:
        if happening is not None:
            awaited.discard(identity(happening.event))
        if awaited or violation.at_end:
            return False
        own = _judges(tracer, violation)
        return any(judge.violation for judge in own) if own else is_of_events

    return is_complete


def _within_reach(tracer: Tracer, violation: Violation, about: list[Subject]) -> list[Subject]:
    """Return the subjects that a traced run shows; for a violation without any, the devices.

    Raises `Untraceable` if it has not come to the violation. A flood shows in its beginning.
    """
    if tracer.is_stuck and _is_endless(violation):
        return [subjects.device(tracer.executions[-1].cause.device or 0)]
    if not tracer.is_cut and not _is_violated_alike(tracer, violation):
        raise Untraceable(_ANOTHER_RUN)
    failures = [subjects.event(event) for event in tracer.events("fail") if event[2] is not None]
    lacking = set(map(identity, violation.events)).difference(map(identity, tracer.events()))
    if (
        lacking
        or tracer.is_stuck
        or (violation.property == _FAILS and not any(tracer.events("fail")))
    ):
        if not tracer.is_cut:
            raise Untraceable(_ANOTHER_RUN)
        is_flood = bool(lacking) and all(key[0] in STEPS for key in lacking)
        like = _send_like(tracer, violation.events[-1:])
        if like is None or not (violation.at_end or is_flood):
            raise Untraceable(_too_long(tracer))
        return [subjects.event(like)]
    waiting = [*map(subjects.device, tracer.waiting)]
    if violation.property in _OF_WAITING:
        return [*dict.fromkeys([*about, *waiting])]
    changed = [] if violation.changed is None else [subjects.device(violation.changed)]
    return about or failures[:1] or changed or waiting or [*map(subjects.device, tracer.devices)]


def _is_endless(violation: Violation) -> bool:
    return str(Unresponsive()) in violation.reason


def _judges(tracer: Tracer, violation: Violation) -> list[PropertyInterface]:
    """Return the properties of a replay that can find a violation themselves."""
    guards = tracer.run.properties if tracer.run else []
    named = (
        guard.judge for guard in guards if guard.name == violation.property and not guard.fault
    )
    return [judge for judge in named if not isinstance(judge, RecordedViolation)]


def _is_violated_alike(tracer: Tracer, violation: Violation) -> bool:
    """Return whether a replay has the violation, as far as a property of it can tell."""
    judges = _judges(tracer, violation) if violation.property not in _OF_WAITING else []
    return not judges or any(judge.violation for judge in judges)


def _send_like(tracer: Tracer, events: Sequence[RawEvent]) -> RawEvent | None:
    """Return the last traced send of a message with the content of some event's, or else any."""
    sends = [*tracer.events("send")][::-1]
    wanted = {message_text(event[3]) for event in events if event[0] in STEPS}
    alike = (event for event in sends[:_MOST_COMPARED] if message_text(event[3]) in wanted)
    return next(alike, sends[0] if sends else None)


def _too_long(tracer: Tracer) -> str:
    return f"it executes more than {tracer.limit:,} statements before it comes to that"


def _given_code(config: RunConfig) -> IsGiven:
    """Return what tells the statements that are as in the template, or in a file of the course."""
    template, folder = GivenCode(config.lecture), exercise_file(config).parent.resolve()
    homes = {Path(home, "exercises").resolve() for home in current_course().homes} - {folder}

    def is_given(statement: Statement) -> bool:
        file = statement.function.file
        return Path(file).parent in homes or template.has_line(file, statement.lines[0])

    return cache(is_given)


def _repetition(config: RunConfig, recording: Path | None, about: Sequence[Subject]) -> Repetition:
    def repeat(tracer: Tracer) -> None:
        with contextlib.ExitStack() as stack:
            recorded = None
            if recording is not None:
                recorded = stack.enter_context(
                    contextlib.closing(read_recording(recording, config.exercises))
                )
            run = stack.enter_context(
                prepared(
                    config,
                    observers=[tracer],
                    quiet=True,
                    replay=recorded,
                    program=tracer.program,
                    source_lines=False,
                )
            )
            tracer.watch(run.emulator)
            if run.go_as_part().departure and not (tracer.is_cut or tracer.has_stopped):
                raise Untraceable(_ANOTHER_RUN)
            _call_again(run, about)

    return repeat


def _call_again(run: Run, about: Sequence[Subject]) -> None:
    """Do what the framework does after a run, where a question is about that."""
    for subject in about:
        if (subject.kind == subjects.EVENT and subject.path[0] == "fail") or subject.path[:1] == (
            "print_result",
        ):
            run.emulator.print_result()
            return


def _trace(tracer: Tracer, repeat: Repetition, program: Program | None) -> None:
    for path, code in (program or {}).items():
        if (
            path.suffix == ".py"
            and not is_library_file(str(path))
            and compile_program_file(path) != code
        ):
            raise Untraceable(f"{path.name} has been edited since the run began")
    with without_output(), _without_input() as keyboard:
        try:
            repeat(tracer)
        except (Untraceable, KeyboardInterrupt):
            raise
        except (Exception, Killed):
            if not (tracer.is_cut or tracer.is_closed):  # else it is of a judgement
                raise
    if keyboard.was_read:
        raise Untraceable("the program asks for input")


class _NoInput(io.StringIO):
    """Standard input without a line, which notes that a program wants one."""

    was_read = False

    def readline(self, size: int = -1, /) -> str:  # type: ignore[override]
        """Return the end of the input."""
        self.was_read = True
        return ""


@contextlib.contextmanager
def _without_input() -> Iterator[_NoInput]:
    before, keyboard = sys.stdin, _NoInput()
    sys.stdin = keyboard
    try:
        yield keyboard
    finally:
        sys.stdin = before


def _with_tracer(about: Sequence[Subject], answer: Callable[[Tracer], Why]) -> Why:
    """Return an answer that needs a new tracer, or else why there is none."""
    tracer = Tracer(about)
    with rare_garbage_collection(_OBJECTS):
        try:
            return answer(tracer)
        except Untraceable as error:
            reason = str(error)
        except (Exception, Killed, Unresponsive, SystemExit) as error:
            reason = describe(error)
        finally:
            tracer.forget()
    return Why(problem=f"The run could not be traced: {reason}.")
