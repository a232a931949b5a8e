"""The presenter remote: what it hears, when it listens, and what it says where it cannot."""

import queue
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType, SimpleNamespace
from typing import ClassVar

import pytest
from PyQt6.QtCore import QCoreApplication

from emulators.execution.workers.process import ProcessExited, WorkerProcess
from emulators.support.base.errors import UsageError
from emulators.ui.window import key_listener
from emulators.ui.window import presenter_remote as remote
from emulators.ui.window.presenter_remote import (
    DuplicateKeys,
    PresenterRemote,
    find_unavailable_reason,
)
from tests.framework.ui.window.window_helpers import Heard, settled, wait
from tests.framework.views.visualization.sentence_facts import list_numbers


class Listener:
    """Stands for the listener of pynput; `made` are those that were started."""

    made: ClassVar[list] = []
    IS_TRUSTED = True

    def __init__(self, on_press):
        self.on_press = on_press

    def start(self):
        self.made.append(self)

    def run(self):
        """End at once, as the thread of pynput does when the system refuses it the keys."""

    def wait(self):
        pass


class InThisProcess:
    """Stands for the process of the listener; `last` is the one that was started last."""

    def __init__(self, module):
        InThisProcess.last = self
        self.is_closed = False
        self.is_busy = False
        self.reports = queue.Queue()
        key_listener.listen(self.reports.put)

    def receive(self):
        if self.is_busy:
            self.reports.task_done()
        self.is_busy = True
        return self.reports.get()

    def close(self):
        self.is_closed = True
        self.reports.put(ProcessExited(0))


@pytest.fixture(autouse=True)
def keyboard(monkeypatch):
    """A system where a remote works."""
    package = ModuleType("pynput")
    keyboard = ModuleType("pynput.keyboard")
    package.keyboard, keyboard.Listener = keyboard, Listener
    package.__spec__ = ModuleSpec("pynput", None)
    monkeypatch.setattr(remote, "find_unavailable_reason", lambda: "")
    monkeypatch.setattr(remote, "WorkerProcess", InThisProcess)
    monkeypatch.setitem(sys.modules, "pynput", package)
    monkeypatch.setitem(sys.modules, "pynput.keyboard", keyboard)
    monkeypatch.setattr(Listener, "made", [])


def press(*names):
    """Press keys, and wait until the remote has passed them on."""
    for name in names:
        Listener.made[-1].on_press(SimpleNamespace(name=name) if name else object())
    if not InThisProcess.last.is_closed:
        InThisProcess.last.reports.join()


def test_it_hears_the_keys_of_a_remote_while_it_is_switched_on():
    calls = []
    made = PresenterRemote(lambda: calls.append("step"), lambda: calls.append("back"))
    made.stop()
    assert (made.is_listening, Listener.made) == (False, [])
    made.start()
    made.start()
    assert len(Listener.made) == 1
    press("enter", "f5", "a", None)
    assert calls == []
    press("page_down", "right", "space", "page_up", "left")
    assert calls == ["step"] * 3 + ["back"] * 2
    made.stop()
    press("space")
    assert len(calls) == 5
    assert InThisProcess.last.is_closed
    made.start()
    press("space")
    made.stop()
    assert len(calls) == 6


def refused():
    made = PresenterRemote(list, list)
    with pytest.raises(UsageError) as error:
        made.start()
    assert not made.is_listening
    assert "\n" not in str(error.value)
    return str(error.value)


def test_where_it_does_not_work_one_line_says_why(monkeypatch, snapshot):
    def fail(self):
        raise OSError("no\nkeyboard")

    monkeypatch.setattr(Listener, "IS_TRUSTED", False)
    assert "Accessibility" in refused()
    assert InThisProcess.last.is_closed
    monkeypatch.setattr(Listener, "start", fail)
    assert "no keyboard" in refused()
    assert refused() == snapshot
    monkeypatch.delattr(sys.modules["pynput"], "keyboard")
    for name in ("pynput.keyboard", "pynput"):
        monkeypatch.setitem(sys.modules, name, None)
    assert "pip install pynput" in refused()
    monkeypatch.setattr(remote, "find_unavailable_reason", lambda: "there is no X display")
    assert "there is no X display" in refused()


def test_a_listener_that_is_ready_but_has_ended_is_refused_with_both_permissions(
    monkeypatch, snapshot
):
    monkeypatch.setattr(Listener, "start", lambda self: self.run())
    assert all(setting in refused() for setting in ("Input Monitoring", "Accessibility"))
    assert refused() == snapshot(name="macOS")
    monkeypatch.delattr(Listener, "IS_TRUSTED")
    assert refused() == snapshot(name="elsewhere")


def test_a_remote_that_goes_deaf_later_turns_itself_off_and_says_so(begin, snapshot):
    session = begin()
    changed, failed = Heard(session.remote_changed), Heard(session.failed)
    session.set_remote(True)
    Listener.made[-1].run()
    wait(lambda: changed.values == [True, False])
    assert failed.values[0] == snapshot
    assert InThisProcess.last.is_closed


PRESSING = """import threading, time, types
class Listener(threading.Thread):
    def __init__(self, on_press): super().__init__(); self.on_press = on_press
    def wait(self): pass
    def run(self):
        while not time.sleep(0.01): self.on_press(types.SimpleNamespace(name="left"))
keyboard = types.SimpleNamespace(Listener=Listener)"""
NEVER_READY = PRESSING.replace("def wait(self): pass", "def wait(self): time.sleep(60)").replace(
    "def run(self):", "def run(self):\n        raise OSError('no RECORD extension')"
)


@pytest.mark.slow
def test_the_keys_are_heard_in_another_process_whose_crash_is_only_reported(
    monkeypatch, tmp_path, snapshot
):
    monkeypatch.setattr(remote, "WorkerProcess", WorkerProcess)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    (tmp_path / "pynput.py").write_text(PRESSING)
    heard = queue.SimpleQueue()
    made = PresenterRemote(list, lambda: heard.put("back"))
    made.start()
    assert heard.get() == "back"
    made.stop()
    (tmp_path / "pynput.py").write_text("import os; os._exit(7)")
    assert list_numbers(refused()) == [7]
    (tmp_path / "pynput.py").write_text(NEVER_READY)
    problem = refused()
    assert "no RECORD extension" in problem
    assert problem == snapshot


@pytest.mark.parametrize(
    ("platform", "environment", "obstacle"),
    [
        ("linux", {}, "X"),
        ("linux", {"DISPLAY": ":0"}, ""),
        ("linux", {"DISPLAY": ":0", "WAYLAND_DISPLAY": "wayland-0"}, "Wayland"),
        ("linux", {"DISPLAY": ":0", "XDG_SESSION_TYPE": "wayland"}, "Wayland"),
        ("win32", {}, ""),
        ("darwin", {}, ""),
    ],
)
def test_where_it_cannot_work(platform, environment, obstacle):
    assert obstacle in find_unavailable_reason(platform, environment)
    assert bool(find_unavailable_reason(platform, environment)) == bool(obstacle)


def test_a_key_that_window_and_remote_both_hear_steps_once_while_it_is_listened_to(begin):
    session = begin()
    changed = Heard(session.remote_changed)
    session.set_remote(True)
    press("page_down")
    QCoreApplication.processEvents()  # the key comes from another thread
    session.turn_page(forwards=True)
    session.set_remote(False)
    press("page_down")
    settled(session)
    assert (session.snapshot.position, changed.values) == (1, [True, False])


def test_a_key_that_the_remote_reports_late_is_still_the_same_key():
    keys = DuplicateKeys(clock=iter([0, 0.4]).__next__)
    assert [keys.is_new("window", "step"), keys.is_new("remote", "step")] == [True, False]
