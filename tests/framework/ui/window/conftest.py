"""An application without a screen, and the rule that Qt has nothing to complain about."""

from __future__ import annotations

import gc
import os

import pytest

os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")
if os.name == "nt":  # without a screen, Qt does not ask Windows for its fonts
    os.environ.setdefault("QT_QPA_FONTDIR", os.path.expandvars(r"%SystemRoot%\Fonts"))

from PyQt6.QtCore import QEvent, QtMsgType, qInstallMessageHandler

from emulators.ui.window.app import get_application
from emulators.ui.window.model.garbage_collector import get_garbage_collector
from emulators.ui.window.widgets.user_settings import SETTINGS_VARIABLE
from tests.framework.ui.window.window_helpers import OPEN_WINDOWS, TALK, config, started, window

_OF_THE_PLATFORM = (
    *("propagateSizeHints", "does not support raise()", "Populating font family"),
    "does not support grabbing the keyboard",
)
"""What Qt says because there is no screen."""


@pytest.fixture(scope="session")
def app():
    return get_application()


@pytest.fixture(scope="package", autouse=True)
def tidy(app):
    """Destroy windows in this thread, before other tests make threads that would do it."""
    get_garbage_collector().hold()
    yield
    gc.collect()
    get_garbage_collector().release()


@pytest.fixture(autouse=True)
def quiet_qt(app, tmp_path, monkeypatch):
    """Fail a test in which Qt warns of something; remember nothing beyond it."""
    monkeypatch.setenv(SETTINGS_VARIABLE, str(tmp_path / "settings.ini"))
    said: list[str] = []

    def hear(kind: QtMsgType, context: object, text: str | None) -> None:
        if kind != QtMsgType.QtDebugMsg and not any(
            phrase in str(text) for phrase in _OF_THE_PLATFORM
        ):
            said.append(str(text))

    before = qInstallMessageHandler(hear)
    yield
    # `Session.close` has a longer timeout here than when `closeEvent` calls it.
    have_ended = [shown.session.close() for shown in OPEN_WINDOWS]
    OPEN_WINDOWS.clear()
    for widget in app.topLevelWidgets():
        widget.close()
        widget.deleteLater()
    app.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    app.processEvents()
    qInstallMessageHandler(before)
    assert said == []
    assert all(have_ended)


@pytest.fixture
def begin(app, tmp_path):
    """Begin sessions, each with a run of `Talker`; their threads have ended after the test."""
    made = []

    def begin(source=TALK, **options):
        made.append(started(config(tmp_path, source, **options)))
        return made[-1]

    yield begin
    for session in made:
        assert session.close()


@pytest.fixture
def opened(app, tmp_path):
    """Open windows, each with a run of `Talker`."""
    made = []

    def opened(source=TALK, **options):
        made.append(window(config(tmp_path, source, **options)))
        return made[-1]

    yield opened
    for shown in made:
        shown.close()
        assert not shown.isVisible()
        assert shown.session.close()
