"""Proves within milliseconds that a ``while`` loop never ends, where the watchdog needs seconds.

The proof traces a few turns of the running loop. If everything that the executed lines can reach is
the same at the start of two turns, the loop goes around this cycle forever. So the proof never
mistakes a long computation for an endless loop. It does miss loops whose state keeps changing in a
way that might matter, and those are left to the watchdog's time limit.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Hashable
from dataclasses import dataclass, field
from types import CodeType, FrameType
from typing import Any

from emulators.base.errors import Unresponsive
from emulators.base.source_locations import is_program_file
from emulators.simulation.loop_code import FileOutline, LineNames, names_by_line
from emulators.simulation.loop_state import HiddenState, StateReader

_MAX_EVENTS = 5_000
"""Calls and lines that one attempt traces."""
_MAX_VALUES = 20_000
"""Values that all fingerprints of one attempt may include together."""

_TraceFunction = Callable[[FrameType, str, Any], Any]


@dataclass
class _ExecutedLine:
    """A line that has run during the attempt. `tally` is the name that it writes, if it is one."""

    names: LineNames
    frame_globals: dict[str, Any]
    frame_builtins: dict[str, Any]
    tally: str


@dataclass
class _ActiveLoop:
    """A loop that its frame has not left, with the states in which its turns have begun."""

    lines: range
    states: set[Hashable] = field(default_factory=set)
    turns: int = 0


class LoopProof:
    """One attempt to prove that the current thread is in an endless loop.

    The attempt ends as soon as `is_stalled` returns False. If it succeeds, it calls `on_success`
    and raises `Unresponsive` in the first line of the loop.
    """

    def __init__(self, is_stalled: Callable[[], bool], on_success: Callable[[], object]) -> None:
        self._is_stalled = is_stalled
        self._on_success = on_success
        self._events_left = _MAX_EVENTS
        self._values_left = _MAX_VALUES
        self._last_instruction = -1
        self._traced_frames: list[FrameType] = []
        self._output_frame: FrameType | None = None  # the call of `write` that `print` is making
        self._loops: dict[FrameType, dict[int, _ActiveLoop]] = {}
        self._executed: dict[tuple[CodeType, int], _ExecutedLine] = {}
        self._names: dict[CodeType, dict[int, LineNames]] = {}
        self._outlines: dict[str, FileOutline] = {}

    def start(self, innermost_frame: FrameType) -> None:
        """Trace the current thread from now on. It must not have a trace function yet."""
        frame: FrameType | None = innermost_frame
        while frame is not None:
            if is_program_file(frame.f_code.co_filename):
                frame.f_trace = self._trace
                self._traced_frames.append(frame)
            frame = frame.f_back
        # Before Python 3.12, ``while True: pass`` is a jump to itself, which has no line events.
        if sys.version_info < (3, 12) and innermost_frame in self._traced_frames:
            innermost_frame.f_trace_opcodes = True
        sys.settrace(self._trace)

    def _stop(self) -> None:
        sys.settrace(None)
        for frame in self._traced_frames:
            frame.f_trace = None
            frame.f_trace_opcodes = False
        self._traced_frames.clear()
        self._loops.clear()

    def _trace(self, frame: FrameType, event: str, argument: object) -> _TraceFunction | None:
        """Handle an event of `sys.settrace`."""
        if self._output_frame is not None:
            if frame is not self._output_frame:
                return None
            if event == "return":
                self._output_frame = None
            return self._trace

        if event == "opcode":
            has_jumped_to_itself = frame.f_lasti == self._last_instruction
            self._last_instruction = frame.f_lasti
            if not has_jumped_to_itself:
                return self._trace
            event = "line"

        self._events_left -= 1
        try:
            can_go_on = self._events_left > 0 and self._is_stalled()
            is_proven = can_go_on and self._observe(frame, event)
        except Exception:  # `HiddenState`, or else something that must not disturb the program
            can_go_on = is_proven = False
        if can_go_on and not is_proven:
            return self._trace

        self._stop()
        if is_proven:
            self._on_success()
            raise Unresponsive
        return None

    def _observe(self, frame: FrameType, event: str) -> bool:
        """Take note of an event, and return whether it completes the proof."""
        if not self._executed and (event != "line" or frame not in self._traced_frames):
            return False  # the attempt has begun in the middle of a call, which is not over yet
        if event == "call":
            self._note_call(frame)
        elif event == "return":
            self._loops.pop(frame, None)
        elif event == "line":
            self._note_line(frame)
            loop = self._loop_that_begins_a_turn(frame)
            return loop is not None and self._repeats(loop, frame)
        return False

    def _note_call(self, frame: FrameType) -> None:
        code = frame.f_code
        if code.co_name in ("write", "flush") and code.co_argcount > 0:
            stream = frame.f_locals.get(code.co_varnames[0])
            if stream is sys.stdout or stream is sys.stderr:
                self._output_frame = frame
                return
        # A line that runs other code, such as a property's setter, may pass a tally on to it.
        caller = frame.f_back
        line = caller and self._executed.get((caller.f_code, caller.f_lineno))
        if line and line.tally:
            line.tally = ""
            self._forget_states()

    def _note_line(self, frame: FrameType) -> None:
        code = frame.f_code
        number = frame.f_lineno
        if (code, number) in self._executed:
            return
        if code not in self._names:
            self._names[code] = names_by_line(code)
        names = self._names[code][number]
        if names.has_unnamed_reads:
            raise HiddenState
        outline = self._outline_of(code)
        tally = outline.tallies.get(number, "") if outline else ""
        self._executed[code, number] = _ExecutedLine(
            names, frame.f_globals, frame.f_builtins, tally
        )
        self._forget_states()

    def _forget_states(self) -> None:
        """Discard the fingerprints so far, because they have left out something that matters."""
        for loops in self._loops.values():
            for loop in loops.values():
                loop.states.clear()

    def _outline_of(self, code: CodeType) -> FileOutline | None:
        """Return the outline of a program's file, if the code consists of statements in it."""
        file = code.co_filename
        is_expression = code.co_name.startswith("<") and code.co_name != "<module>"
        if is_expression or not is_program_file(file):
            return None
        if file not in self._outlines:
            self._outlines[file] = FileOutline(file)
        return self._outlines[file]

    def _loop_that_begins_a_turn(self, frame: FrameType) -> _ActiveLoop | None:
        """Forget the loops that a frame has left, and return the one at whose start it is."""
        number = frame.f_lineno
        loops = self._loops.setdefault(frame, {})
        for first_line, loop in list(loops.items()):
            if number not in loop.lines:
                del loops[first_line]
        outline = self._outline_of(frame.f_code)
        if outline is None or number not in outline.loops:
            return None
        head, lines = outline.loops[number]
        # Python may run a comprehension in the frame around it. Its turns would then look like
        # turns of the loop, with an iterator that no variable shows.
        if any(self._names[frame.f_code][line].has_iteration for line in head):
            return None
        return loops.setdefault(number, _ActiveLoop(lines))

    def _repeats(self, loop: _ActiveLoop, frame: FrameType) -> bool:
        """Return whether a loop begins this turn in a state in which it has begun another."""
        loop.turns += 1
        if loop.turns == 1:  # the lines of a whole turn are not known yet
            return False
        lines = self._executed.values()
        names = {name for line in lines for name in line.names.all}
        reader = StateReader(names, self._unread_tallies(), self._names.keys(), self._values_left)
        roots = [frame.f_lasti, *reader.variables(frame.f_locals)]
        for line in lines:
            variables = line.names.global_variables
            roots += reader.variables(line.frame_globals, variables)
            roots += reader.variables(line.frame_builtins, variables - line.frame_globals.keys())
        state = reader.fingerprint(roots)
        self._values_left = reader.budget - len(roots) - len(lines)
        if self._values_left < 0:
            raise HiddenState
        is_known = state in loop.states
        loop.states.add(state)
        return is_known

    def _unread_tallies(self) -> set[str]:
        """Return the names that tallies write, and on which nothing but such names depends."""
        lines = self._executed.values()
        tallies = {line.tally for line in lines if line.tally}
        while True:
            read = {name for line in lines if line.tally not in tallies for name in line.names.all}
            read.discard("print")  # it holds no value, wherever else it is called
            if tallies.isdisjoint(read):
                return tallies
            tallies -= read
