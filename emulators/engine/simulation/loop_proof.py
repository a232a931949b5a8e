"""Proves within milliseconds that a ``while`` loop never ends, where the watchdog needs seconds.

The proof traces a few turns of the running loop. If everything that the executed lines can reach is
the same at the start of two turns, the loop goes around this cycle forever. So the proof never
mistakes a long computation for an endless loop. It does miss loops whose state keeps changing in a
way that might matter, and those are left to the watchdog's time limit.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field
from types import CodeType, FrameType
from typing import Any

from emulators.engine.inspection.frames import walk_stack
from emulators.engine.simulation.loop_code import FileOutline, LineNames, names_by_line
from emulators.engine.simulation.loop_state import HiddenState, StateReader
from emulators.support.base.errors import EndlessLoop
from emulators.support.base.source_locations import is_program_file

_MAX_EVENTS = 5_000
"""Calls and lines that one attempt traces."""
_MAX_VALUES = 20_000
"""Values that all fingerprints of one attempt may include together."""

_TraceFunction = Callable[[FrameType, str, Any], Any]


@dataclass
class _ExecutedLine:
    """A line that has run during the attempt.

    If the line only counts, appends or prints, `tally` is the name that it writes. Otherwise
    `tally` is empty.
    """

    names: LineNames
    frame_globals: dict[str, Any]
    frame_builtins: dict[str, Any]
    tally: str


@dataclass
class _ActiveLoop:
    """A loop that is running. `states` has a fingerprint for the start of each earlier turn."""

    lines: range
    states: set[Hashable] = field(default_factory=set)
    turns: int = 0


class LoopProof:
    """One attempt to prove that the current thread is in an endless loop.

    The attempt ends as soon as `is_stalled` returns False. If it succeeds, it calls `on_success`
    and raises `EndlessLoop` in the first line of the loop.
    """

    def __init__(self, is_stalled: Callable[[], bool], on_success: Callable[[], object]) -> None:
        self._is_stalled = is_stalled
        self._on_success = on_success
        self._events_left = _MAX_EVENTS
        self._values_left = _MAX_VALUES
        self._traced_frames: list[FrameType] = []
        self._output_frame: FrameType | None = None  # the call of `write` that `print` is making
        self._loops: dict[FrameType, dict[int, _ActiveLoop]] = {}
        self._executed: dict[tuple[CodeType, int], _ExecutedLine] = {}
        self._names: dict[CodeType, dict[int, LineNames]] = {}
        self._outlines: dict[str, FileOutline] = {}

    def start(self, innermost_frame: FrameType) -> None:
        """Trace the current thread from now on. It must not have a trace function yet."""
        for frame in walk_stack(innermost_frame):
            if is_program_file(frame.f_code.co_filename):
                frame.f_trace = self._trace
                self._traced_frames.append(frame)
        sys.settrace(self._trace)

    def _stop(self) -> None:
        """Stop tracing, and let go of all frames."""
        sys.settrace(None)
        for frame in self._traced_frames:
            frame.f_trace = None
        self._traced_frames.clear()
        self._loops.clear()

    def _trace(self, frame: FrameType, event: str, argument: object) -> _TraceFunction | None:
        """Handle an event of `sys.settrace`, whose signature includes the unused `argument`.

        Return this method to keep tracing the frame, and None to stop. Raise `EndlessLoop` if the
        event completes the proof.
        """
        # Whatever happens inside a write to the console is ignored, until that call returns.
        if self._output_frame is not None:
            if frame is not self._output_frame:
                return None
            if event == "return":
                self._output_frame = None
            return self._trace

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
            raise EndlessLoop
        return None

    def _observe(self, frame: FrameType, event: str) -> bool:
        """Record an event of `sys.settrace`, and return whether it completes the proof."""
        if not self._executed and (event != "line" or frame not in self._traced_frames):
            return False  # the attempt has begun in the middle of a call, which is not over yet
        if event == "call":
            self._record_call(frame)
        elif event == "return":
            self._loops.pop(frame, None)
        elif event == "line":
            self._record_line(frame)
            loop = self._track_loops(frame)
            return loop is not None and self._detect_repetition(loop, frame)
        return False

    def _record_call(self, frame: FrameType) -> None:
        """Record that a traced line calls the function that runs in `frame`.

        A write to the console is ignored from here on. After any other call, the calling line no
        longer counts as a tally, which is a line that only counts, appends or prints.
        """
        code = frame.f_code
        if code.co_name in ("write", "flush") and code.co_argcount > 0:
            stream = frame.f_locals.get(code.co_varnames[0])
            if stream is sys.stdout or stream is sys.stderr:
                self._output_frame = frame
                return
        caller = frame.f_back
        if caller is None:
            return
        # The callee, such as a property's setter, may read the value that the line writes.
        line = self._executed.get((caller.f_code, caller.f_lineno))
        if line is not None and line.tally:
            line.tally = ""
            self._forget_states()

    def _record_line(self, frame: FrameType) -> None:
        """Add the current line of a frame to the executed lines, unless it is among them.

        A new line may read more of the state, so the fingerprints so far are discarded. Raises
        `HiddenState` if the line reads something that it does not name.
        """
        code = frame.f_code
        line_number = frame.f_lineno
        if (code, line_number) in self._executed:
            return
        if code not in self._names:
            self._names[code] = names_by_line(code)
        names = self._names[code][line_number]
        if names.has_unnamed_reads:
            raise HiddenState
        outline = self._load_outline(code)
        tally = outline.tallies.get(line_number, "") if outline else ""
        self._executed[code, line_number] = _ExecutedLine(
            names, frame.f_globals, frame.f_builtins, tally
        )
        self._forget_states()

    def _forget_states(self) -> None:
        """Discard the fingerprints so far, because they have left out something that matters."""
        for loops in self._loops.values():
            for loop in loops.values():
                loop.states.clear()

    def _load_outline(self, code: CodeType) -> FileOutline | None:
        """Return the loops and tallies of the file that contains `code`. The result is cached.

        Return None for a lambda or a comprehension, and for code that is not the program's.
        """
        file = code.co_filename
        is_expression = code.co_name.startswith("<") and code.co_name != "<module>"
        if is_expression or not is_program_file(file):
            return None
        if file not in self._outlines:
            self._outlines[file] = FileOutline(file)
        return self._outlines[file]

    def _track_loops(self, frame: FrameType) -> _ActiveLoop | None:
        """Update the active loops of a frame, which is about to run a line.

        If that line begins a turn of a ``while`` loop, return the loop. Otherwise return None.
        """
        line_number = frame.f_lineno
        loops = self._loops.setdefault(frame, {})
        for first_line, loop in list(loops.items()):
            if line_number not in loop.lines:
                del loops[first_line]
        outline = self._load_outline(frame.f_code)
        if outline is None or line_number not in outline.loops:
            return None
        head, lines = outline.loops[line_number]
        # Python may run a comprehension in the frame around it. Its turns would then look like
        # turns of the loop, with an iterator that no variable shows.
        if any(self._names[frame.f_code][line].has_iteration for line in head):
            return None
        return loops.setdefault(line_number, _ActiveLoop(lines))

    def _detect_repetition(self, loop: _ActiveLoop, frame: FrameType) -> bool:
        """Record the state in which a loop begins a turn. Return whether it was seen before.

        Raises `HiddenState` if the state cannot be read completely, or is too large.
        """
        loop.turns += 1
        if loop.turns == 1:  # the lines of a whole turn are not known yet
            return False
        lines = self._executed.values()
        names = _names_in(lines)
        reader = StateReader(names, self._unread_tallies(), self._names.keys(), self._values_left)
        # The state is the position in the loop, and whatever the executed lines can reach.
        roots = [frame.f_lasti, *reader.variables(frame.f_locals)]
        for line in lines:
            global_names = line.names.global_variables
            builtin_names = global_names - line.frame_globals.keys()
            roots += reader.variables(line.frame_globals, global_names)
            roots += reader.variables(line.frame_builtins, builtin_names)
        state = reader.fingerprint(roots)
        self._values_left = reader.budget - len(roots) - len(lines)
        if self._values_left < 0:
            raise HiddenState
        is_known = state in loop.states
        loop.states.add(state)
        return is_known

    def _unread_tallies(self) -> set[str]:
        """Return the names of the counters and lists that cannot affect the loop.

        A tally is a line that only counts, appends or prints. The name that it writes is irrelevant
        if every line that uses the name is itself a tally with an irrelevant name.
        """
        lines = self._executed.values()
        tallies = {line.tally for line in lines if line.tally}
        # Removing a name makes the lines that write it relevant, so repeat until nothing changes.
        while True:
            used_names = _names_in(line for line in lines if line.tally not in tallies)
            used_names.discard("print")  # it holds no value, wherever else it is called
            if tallies.isdisjoint(used_names):
                return tallies
            tallies -= used_names


def _names_in(lines: Iterable[_ExecutedLine]) -> set[str]:
    """Return the names of all variables and attributes that these lines use."""
    names: set[str] = set()
    for line in lines:
        names |= line.names.all
    return names
