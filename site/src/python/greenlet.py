"""The part of `greenlet` that the framework uses, made of promises: for Python in a browser.

WebAssembly can suspend a stack until a promise is resolved (`run_sync`). Each greenlet that has
begun has a stack of its own. Who switches waits for the turn of the next one, which JavaScript
takes for a promise: it keeps what resolves it as the way back, and continues the next.
"""

import asyncio
import ctypes
import gc
import sys

from pyodide.code import run_js
from pyodide.ffi import JsProxy, create_proxy, run_sync

_MOST_NEW_OBJECTS = 50_000
_COLLECTIONS_OF_NEW_OBJECTS = 20
_turns = run_js("""
(() => {
  const turn = (resume) => ({
    resume,
    then(resolve) {
      running.resume = resolve;
      running = this;
      this.resume();
    },
  });
  let running = turn();
  return { first: running, of: (begin) => ({ turn: turn(() => { begin.callPromising(); }) }) };
})()
""")
_idle = []  # turns of stacks whose greenlet is over: a new stack costs a hundred switches


class GreenletExit(BaseException):
    """Ends a greenlet without an error."""


class greenlet:  # noqa: N801 - its name in the library
    """A function that can be suspended in the middle, and continued by `switch`."""

    def __init__(self, run=None, parent=None):
        self._run = run
        self.parent = parent or _current
        self.gr_frame = None
        self.dead = False
        self._turn = None
        self._error = None
        self._asked = None

    def __bool__(self):
        return self._turn is not None

    def switch(self, error=None):
        """Suspend the running greenlet, and continue this one."""
        global _current
        me, to = _current, _alive(self)
        if to is not me:
            if gc.get_count()[0] > _MOST_NEW_OBJECTS:
                _collect()
            if to._turn is None:
                to._turn = _idle.pop() if _idle else _turns.of(_begin).turn
            to._error = error
            me.gr_frame = sys._getframe(1)  # where it is suspended, as seen from the program
            _current = to
            run_sync(to._turn)
            while me._asked is not None:
                run_sync(me._tell_frames())
            me.gr_frame = None
            error, me._error = me._error, None
        if error is not None:
            raise error

    def throw(self, error=GreenletExit):
        """Continue this greenlet with an exception."""
        self.switch(error)

    def frames(self):
        """Return all frames of this suspended greenlet, the innermost first.

        It looks for them itself: where code in C calls a function in Python, the way from one to
        the other lies in memory that is the stack of whoever runs.
        """
        if self._turn is None or self is _current:
            return []
        self._asked = _current
        run_sync(self._turn)
        found, self._found = self._found, []
        return found

    def _tell_frames(self):
        """Find the frames; return the turn of who has asked for them."""
        self._found, frame = [], self.gr_frame
        while frame is not None:
            self._found.append(frame)
            frame = frame.f_back
        asked, self._asked = self._asked, None
        return asked._turn


def getcurrent():
    """Return the running greenlet."""
    return _current


def _alive(one):
    while one.dead:
        one = one.parent
    return one


def _run_one_after_another():
    """Run each greenlet that this stack is given. It does not return."""
    _end_frames_at(sys._getframe())
    while True:
        _run(_current)
        run_sync(_current._turn)


def _end_frames_at(frame):
    """Let no other frame follow, as `f_back`: that one is where another stack has its own data."""
    word = ctypes.sizeof(ctypes.c_void_p)
    in_interpreter = ctypes.c_size_t.from_address(id(frame) + 3 * word).value
    ctypes.c_size_t.from_address(in_interpreter + word).value = 0  # `previous`, in Python 3.14


def _run(me):
    """Run a greenlet to its end; its parent is the next."""
    global _current
    error = None
    try:
        if me._error is not None:
            raise me._error
        me._run()
    except GreenletExit:
        pass
    except BaseException as raised:
        error = raised
    me.dead = True
    _idle.append(me._turn)
    me._run = me._turn = None
    _current = _alive(me)
    _current._error = error


def _collect():
    """Collect new garbage, and seldom all.

    Python's own collections would hang while stacks are suspended: those of the middle generation.
    """
    global _collections
    _collections += 1
    gc.collect(0 if _collections % _COLLECTIONS_OF_NEW_OBJECTS else 2)


def _ensure_future(one, **options):
    """Leave a promise as it is: `run_sync` makes a task of it, which costs a hundred switches."""
    return one if isinstance(one, JsProxy) else _ensure_any_future(one, **options)


_ensure_any_future, asyncio.ensure_future = asyncio.ensure_future, _ensure_future
_begin = create_proxy(_run_one_after_another)
_collections = 0
gc.disable()
gc.enable = lambda: None
_current = None
_current = greenlet()
_current._turn = _turns.first
