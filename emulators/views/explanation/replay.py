"""Repeats a run with a tracer.

A replay prints nothing and reads no input. If it fails, or differs from the original run, the
caller gets a `Why` that says so instead of an exception: an explanation is only ever an extra.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from emulators.engine.events.event_text import EventDescriber
from emulators.engine.kernel.coroutines import Killed
from emulators.engine.simulation.garbage_collection import rare_garbage_collection
from emulators.engine.stand_ins.loader import ProgramCode, compile_program_file
from emulators.engine.stand_ins.output_capture import listening_to_output, suppress_output
from emulators.execution.properties.subjects import Subject
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.device_names import read_device_names
from emulators.execution.runs.fingerprint import RunFingerprint, take_fingerprint
from emulators.execution.runs.prepared_run import prepared
from emulators.execution.runs.program import substitute_syntax_tree
from emulators.execution.runs.recording_reader import read_recording
from emulators.support.base.errors import UNSEEDED_INPUTS, Unresponsive, describe
from emulators.support.base.source_locations import is_library_file
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import attach_device_names
from emulators.views.explanation.tracing.tracer import Tracer

Repetition = Callable[[Tracer], object]
"""A function that repeats a run with a tracer. It must load the tracer's `program`, add the tracer
as an observer, and call its `watch`."""

DIVERGENCE_REASON = (
    f"the program does something else when the run is repeated. Look for {UNSEEDED_INPUTS}"
)
_ALLOCATIONS_BETWEEN_COLLECTIONS = 5_000_000
"""The whole history stays in use, so collecting garbage more often would only cost time."""


class Untraceable(Exception):
    """Raised if a replay cannot answer a question. The message gives the reason."""


class CutShort(Untraceable):
    """Raised if a replay was cut for being too long before it had the answer."""

    def __init__(self, tracer: Tracer) -> None:
        statements = round(tracer.progress, -3)  # to thousands
        if statements == 0:
            statements = tracer.progress
        super().__init__(f"it executes more than {statements:,} statements before it gets there")


def answer_with_tracer(about: Sequence[Subject], answer: Callable[[Tracer], Why]) -> Why:
    """Call `answer` with a new tracer for some subjects, and free its history afterward.

    If `answer` fails, the result is a `Why` whose `problem` gives the reason.
    """
    tracer = Tracer(about)
    with rare_garbage_collection(_ALLOCATIONS_BETWEEN_COLLECTIONS):
        try:
            return answer(tracer)
        except Untraceable as error:
            reason = str(error)
        except (Exception, Killed, Unresponsive, SystemExit) as error:
            reason = describe(error)
        finally:
            tracer.forget()
    why = Why(problem=f"The run could not be traced: {reason}.")
    return attach_device_names(why, tracer.names)


def make_repetition(
    config: RunConfig, recording: Path | None, about: Sequence[Subject]
) -> Repetition:
    """Return a function that repeats the run of a configuration, or of a recording, with a tracer.

    `about` are the subjects of the question that the replay is to answer.
    """

    def repeat(tracer: Tracer) -> None:
        with ExitStack() as stack:
            recorded_run = None
            if recording is not None:
                recorded_run = read_recording(recording, config.exercises)
                stack.enter_context(closing(recorded_run))
            run_context = prepared(
                config,
                observers=[tracer],
                quiet=True,
                replay=recorded_run,
                program=tracer.program,
                source_lines=False,
            )
            run = stack.enter_context(run_context)
            tracer.watch(run.emulator)
            result = run.go_in_series()

            # A run that the tracer has ended early departs from its recording, too.
            if result.departure and not (tracer.is_cut or tracer.has_stopped):
                raise Untraceable(DIVERGENCE_REASON)
            # The question may be about `print_result`, which is called only after the run.
            names = [subject.path[0] for subject in about if subject.path]
            if "fail" in names or "print_result" in names:
                run.emulator.print_result()

    return repeat


def trace(
    tracer: Tracer, repeat: Repetition, program: ProgramCode | None, config: RunConfig | None = None
) -> None:
    """Repeat a run with a tracer, without output or input.

    `program` is the code of the original run, if that is known. Raises `Untraceable` if its files
    have been edited since, or if it asks for input.
    """
    if program is not None:
        _check_not_edited(program, config)

    with listening_to_output(tracer.on_output), suppress_output(), _empty_stdin() as stdin:
        try:
            repeat(tracer)
        except Untraceable:
            raise
        except Exception, Killed:
            # After the end of the run, an error comes from a check, and the history is complete.
            if not (tracer.is_cut or tracer.is_closed):
                raise
    if stdin.was_read:
        raise Untraceable("the program asks for input")

    if config is not None and tracer.run is not None:
        picture = config.declared_lecture.picture
        with suppress_output(), tracer.paused():
            names = read_device_names(tracer.run, picture=picture)
        tracer.describer = EventDescriber(names, picture.sentences)


def check_same_run(tracer: Tracer, original: RunFingerprint, violation: Violation) -> None:
    """Raise `Untraceable` unless the tracer has followed the `original` run, or a part of it."""
    if tracer.run is None:
        return
    with tracer.paused():
        repetition = take_fingerprint(tracer.run)
    # A run in steps may stand just before its failure, and a replay may be cut off before it.
    have_both_failed = original.first_failure is not None and not tracer.is_cut
    must_fail_alike = have_both_failed and violation.property == "no_failure"
    fails_differently = must_fail_alike and repetition.first_failure != original.first_failure
    if fails_differently or not repetition.matches(original):
        raise Untraceable(DIVERGENCE_REASON)


def _check_not_edited(program: ProgramCode, config: RunConfig | None) -> None:
    """Raise `Untraceable` if a file of a program no longer compiles to the same code."""
    for path, code in program.items():
        if path.suffix != ".py" or is_library_file(str(path)):
            continue
        tree = substitute_syntax_tree(config, path) if config else None
        if compile_program_file(path, tree) != code:
            raise Untraceable(f"{path.name} has been edited since the run started")


class _EmptyInput(io.StringIO):
    """A standard input that is always at its end, and remembers whether it was read."""

    was_read = False

    def readline(self, size: int = -1, /) -> str:  # type: ignore[override]
        self.was_read = True
        return ""


@contextmanager
def _empty_stdin() -> Iterator[_EmptyInput]:
    """Within this context, `sys.stdin` is empty, so a program cannot block on the keyboard."""
    original_stdin = sys.stdin
    empty_input = _EmptyInput()
    sys.stdin = empty_input
    try:
        yield empty_input
    finally:
        sys.stdin = original_stdin
