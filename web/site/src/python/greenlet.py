"""The part of `greenlet` that the framework uses, implemented with promises for the browser.

Pyodide's `run_sync` suspends the current WebAssembly stack until a promise resolves. Each started
greenlet has a stack of its own, and each stack has a *turn*: a JavaScript object that looks like a
promise. To switch, a greenlet waits for the target's turn. JavaScript then calls the turn's `then`,
which saves the callback that will resume the waiting stack, and resumes the target's stack.
"""

import asyncio
import ctypes
import gc
import sys

from pyodide.code import run_js
from pyodide.ffi import JsProxy, create_proxy, run_sync

_MAX_YOUNG_OBJECTS = 50_000
_FULL_COLLECTION_INTERVAL = 20
"""One in this many garbage collections covers all generations."""
_YOUNGEST_GENERATION = 0
_OLDEST_GENERATION = 2

# `create` wraps the new turn in an object, because Pyodide would convert a bare one to a future.
_turns = run_js("""
(() => {
  const createTurn = (resume) => ({
    resume,
    then(resolve) {
      running.resume = resolve;
      running = this;
      this.resume();
    },
  });
  let running = createTurn();
  return {
    main: running,
    create: (start) => ({ turn: createTurn(() => { start.callPromising(); }) }),
  };
})()
""")
_idle_turns = []
"""The turns of stacks whose greenlet has finished. They are reused, because a new stack costs as
much as a hundred switches."""


class GreenletExit(BaseException):
    """Ends a greenlet without an error."""


class greenlet:  # noqa: N801 - its name in the library
    """A function that can be suspended in the middle, and resumed by `switch`."""

    def __init__(self, run=None, parent=None):
        self._run = run
        self.parent = parent or _current
        self.gr_frame = None
        self.dead = False
        self._turn = None
        self._pending_error = None
        self._frames_requester = None  # the greenlet that is waiting in `frames`

    def __bool__(self):
        """Return whether the greenlet has started and has not finished."""
        return self._turn is not None

    def switch(self, error=None):
        """Suspend the running greenlet, and resume this one, raising `error` in it if given.

        If this greenlet has finished, its nearest living ancestor is resumed instead.
        """
        # This is the hot path.
        global _current
        caller = _current
        target = _find_living(self)
        if target is not caller:
            if gc.get_count()[_YOUNGEST_GENERATION] > _MAX_YOUNG_OBJECTS:
                _collect_garbage()
            if target._turn is None:
                target._turn = _acquire_turn()
            target._pending_error = error
            caller.gr_frame = sys._getframe(1)  # where it is suspended, as seen from the program
            _current = target
            run_sync(target._turn)
            # The caller is awake again, but perhaps only because `frames` has asked for its stack.
            while caller._frames_requester is not None:
                run_sync(caller._report_frames())
            caller.gr_frame = None
            error = caller._pending_error
            caller._pending_error = None
        if error is not None:
            raise error

    def throw(self, error=GreenletExit):
        """Resume this greenlet by raising an exception in it."""
        self.switch(error)

    def frames(self):
        """Return all frames of this suspended greenlet, the innermost first.

        The greenlet is woken briefly to collect them itself. Where C code has called a Python
        function, the link between the frames lies in stack memory, which is valid only while that
        greenlet runs.
        """
        if self._turn is None or self is _current:
            return []
        self._frames_requester = _current
        run_sync(self._turn)
        frames = self._reported_frames
        self._reported_frames = []
        return frames

    def _report_frames(self):
        """Collect this greenlet's frames, and return the turn of the greenlet that asked."""
        self._reported_frames = []
        frame = self.gr_frame
        while frame is not None:
            self._reported_frames.append(frame)
            frame = frame.f_back
        requester = self._frames_requester
        self._frames_requester = None
        return requester._turn


def getcurrent():
    """Return the running greenlet."""
    return _current


def _find_living(candidate):
    """Return a greenlet itself, or its nearest living ancestor if it has finished."""
    while candidate.dead:
        candidate = candidate.parent
    return candidate


def _acquire_turn():
    """Return the turn of a stack on which a greenlet can start: an idle stack, or a new one."""
    if _idle_turns:
        return _idle_turns.pop()
    return _turns.create(_stack_entry_point).turn


def _serve_greenlets():
    """Run one greenlet after another on this stack, which is idle in between. Never returns."""
    _cut_frame_chain(sys._getframe())
    while True:
        _run_to_completion(_current)
        run_sync(_current._turn)


def _cut_frame_chain(frame):
    """Make `frame.f_back` None. It would point to memory that another stack uses for its own data.

    Python has no API for this, so it relies on the layout of CPython 3.14's structures.
    """
    word_size = ctypes.sizeof(ctypes.c_void_p)
    f_frame_address = id(frame) + 3 * word_size  # `PyFrameObject.f_frame`
    interpreter_frame = ctypes.c_size_t.from_address(f_frame_address).value
    previous_address = interpreter_frame + word_size  # `_PyInterpreterFrame.previous`
    ctypes.c_size_t.from_address(previous_address).value = 0


def _run_to_completion(child):
    """Run a greenlet's function, then make its parent current and hand it any exception."""
    global _current
    error = None
    try:
        if child._pending_error is not None:
            raise child._pending_error
        child._run()
    except GreenletExit:
        pass
    except BaseException as exception:
        error = exception
    child.dead = True
    _idle_turns.append(child._turn)
    child._run = None
    child._turn = None
    _current = _find_living(child)
    _current._pending_error = error


def _collect_garbage():
    """Collect the youngest generation, and now and then all of them.

    This replaces automatic collection, which hangs in the middle generation while stacks are
    suspended.
    """
    global _collection_count
    _collection_count += 1
    if _collection_count % _FULL_COLLECTION_INTERVAL == 0:
        gc.collect(_OLDEST_GENERATION)
    else:
        gc.collect(_YOUNGEST_GENERATION)


def _ensure_future(awaitable, **options):
    """Replace `asyncio.ensure_future` with a version that leaves JavaScript's promises alone.

    `run_sync` would otherwise wrap each turn in a task, which costs as much as a hundred switches.
    """
    if isinstance(awaitable, JsProxy):
        return awaitable
    return _original_ensure_future(awaitable, **options)


_original_ensure_future = asyncio.ensure_future
asyncio.ensure_future = _ensure_future
_stack_entry_point = create_proxy(_serve_greenlets)

_collection_count = 0
gc.disable()
gc.enable = lambda: None  # see `_collect_garbage`

_current = None  # the main greenlet has no parent
_current = greenlet()
_current._turn = _turns.main
