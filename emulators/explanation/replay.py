"""Replay with a tracer: silent, without input, and never an exception for whoever asks."""

from __future__ import annotations

import contextlib
import io
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from emulators.base.errors import Unresponsive, describe
from emulators.base.source_locations import is_library_file
from emulators.events.event_text import EventDescriber
from emulators.explanation.answer import Why
from emulators.explanation.reporting import attach_device_names
from emulators.explanation.tracing.tracer import Tracer
from emulators.kernel.coroutines import Killed
from emulators.properties.subjects import Subject
from emulators.runs.config import RunConfig
from emulators.runs.device_names import read_device_names
from emulators.runs.prepared_run import Run, prepared
from emulators.runs.program import substitute_syntax_tree
from emulators.runs.recording_reader import read_recording
from emulators.simulation.garbage_collection import rare_garbage_collection
from emulators.stand_ins.loader import ProgramCode, compile_program_file
from emulators.stand_ins.output_capture import listening_to_output, suppress_output

Repetition = Callable[[Tracer], object]
"""Does a run once more with a tracer: as an observer, with its `program`, and after `watch`."""
DIVERGENCE_REASON = "the program does something else when the run is repeated"
_OBJECTS = 5_000_000
"""New objects before a collection of garbage: all of the history is in use."""


class Untraceable(Exception):
    """Raised if a replay cannot answer a question; the text says why."""


class CutShort(Untraceable):
    """Raised if a replay was cut before it had the answer."""

    def __init__(self, tracer: Tracer) -> None:
        statements = round(tracer.progress, -3) or tracer.progress
        super().__init__(f"it executes more than {statements:,} statements before it gets there")


def make_repetition(
    config: RunConfig, recording: Path | None, about: Sequence[Subject]
) -> Repetition:
    """Return what repeats the run of a configuration, or of a recording."""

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
            if run.go_in_series().departure and not (tracer.is_cut or tracer.has_stopped):
                raise Untraceable(DIVERGENCE_REASON)
            _print_results(run, about)

    return repeat


def _print_results(run: Run, about: Sequence[Subject]) -> None:
    """Print the results after a run, if a subject may be about that."""
    if any(subject.path[:1] in (("fail",), ("print_result",)) for subject in about):
        run.emulator.print_result()


def trace(
    tracer: Tracer, repeat: Repetition, program: ProgramCode | None, config: RunConfig | None = None
) -> None:
    """Repeat a run with a tracer. Raises `Untraceable` if it cannot be that of the `program`."""
    for path, code in (program or {}).items():
        if path.suffix != ".py" or is_library_file(str(path)):
            continue
        tree = substitute_syntax_tree(config, path) if config else None
        if compile_program_file(path, tree) != code:
            raise Untraceable(f"{path.name} has been edited since the run started")
    with listening_to_output(tracer.on_output), suppress_output(), _without_input() as keyboard:
        try:
            repeat(tracer)
        except (Untraceable, KeyboardInterrupt):
            raise
        except (Exception, Killed):
            if not (tracer.is_cut or tracer.is_closed):  # else it is of a judgement
                raise
    if keyboard.was_read:
        raise Untraceable("the program asks for input")
    if config is not None and tracer.run is not None:
        picture = config.declared_lecture.picture
        with suppress_output():
            names = tracer.untraced(partial(read_device_names, picture=picture), tracer.run)
        tracer.describer = EventDescriber(names, picture.sentences)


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


def with_tracer(about: Sequence[Subject], answer: Callable[[Tracer], Why]) -> Why:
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
    return attach_device_names(Why(problem=f"The run could not be traced: {reason}."), tracer.names)
