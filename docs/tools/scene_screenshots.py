"""Plays the scenes of docs/lectures/scenes.md with a real mouse and keyboard, on a virtual screen.

``.venv/bin/python docs/tools/scene_screenshots.py FOLDER [LECTURE ...]`` saves a screenshot of each
scene's key moment in the folder. It needs Linux, Xvfb and xdotool. The user's settings are not read
or changed.
"""

from __future__ import annotations

import argparse
import io
import multiprocessing
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from PyQt6.QtCore import QEventLoop, QPoint, Qt, QTimer
from PyQt6.QtGui import QGuiApplication
from PyQt6.QtWidgets import QWidget

from docs.tools.scene_page import KeyMoment, Scene, read_scenes
from docs.tools.scene_player import SceneError, ScenePlayer, use_window
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.widgets.user_settings import SETTINGS_VARIABLE

WIDTH = 1280
HEIGHT = 720
_ANIMATION_MS = 1200
"""How long to wait before a screenshot, so that no message is caught in flight."""
_X_KEY_NAMES = {"Enter": "Return", "Space": "space"}
_X_BUTTONS = {Qt.MouseButton.LeftButton: "1", Qt.MouseButton.RightButton: "3"}


class RealHand:
    """Operates the pointer and the keyboard of the X server."""

    def click(self, widget: QWidget, position: QPoint, button: Qt.MouseButton) -> None:
        """Click at a position in a widget."""
        self.move_to(widget.mapToGlobal(position))
        self._xdotool("click", _X_BUTTONS[button])

    def move_to(self, position: QPoint) -> None:
        """Move the pointer to a position on the screen."""
        self._xdotool("mousemove", str(position.x()), str(position.y()))

    def press(self, key: str) -> None:
        """Press a key that is named as in the manual, such as ``Ctrl+T``."""
        *modifiers, name = key.split("+")
        if len(name) == 1:
            name = name.lower()  # xdotool would add Shift to a capital letter
        self._xdotool("key", "+".join([*modifiers, _X_KEY_NAMES.get(name, name)]))

    def type(self, text: str) -> None:
        """Type a text."""
        self._xdotool("type", "--", text)

    def _xdotool(self, *arguments: str) -> None:
        QGuiApplication.sync()  # the server must know of new windows, and who has the keyboard
        subprocess.run(["xdotool", *arguments], check=True, timeout=30)
        QGuiApplication.sync()


def photograph(scene: Scene, path: Path) -> None:
    """Play a scene, and save the screen at its last key moment. Exits with 1 if the scene fails."""

    def play(window: MainWindow) -> None:
        hand = RealHand()
        window.setGeometry(0, 0, WIDTH, HEIGHT)
        QGuiApplication.sync()
        player = ScenePlayer(window, hand)
        for cue in scene.cues:
            player.play(cue)
            if isinstance(cue, KeyMoment):
                hand.move_to(QPoint(WIDTH - 1, HEIGHT - 1))  # where it brings up no tooltip
                _save_screen(window, path)

    try:
        with redirect_stdout(io.StringIO()):  # the command prints what its devices have logged
            use_window(scene.arguments, play)
    except SceneError as error:
        sys.exit(f"Lecture {scene.lecture}: {error}")


def _save_screen(window: MainWindow, path: Path) -> None:
    loop = QEventLoop()
    QTimer.singleShot(_ANIMATION_MS, loop.quit)
    loop.exec()
    screen = window.screen()
    assert screen is not None
    if not screen.grabWindow().save(str(path)):
        raise SceneError(f"cannot write {path}")


@contextmanager
def virtual_screen() -> Iterator[str]:
    """Run an X server on a free display, and yield the name of that display."""
    options = ["-screen", "0", f"{WIDTH}x{HEIGHT}x24", "-nolisten", "tcp", "-noreset"]
    command = ["Xvfb", "-displayfd", "1", *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout is not None
            number = server.stdout.readline().strip()
            if not number:
                sys.exit("Xvfb does not start")
            yield f":{number}"
        finally:
            server.terminate()


def photograph_in_new_process(scene: Scene, path: Path, settings_folder: str) -> bool:
    """Photograph a scene as if its command had just been typed. Return whether that succeeded."""
    os.environ[SETTINGS_VARIABLE] = os.path.join(settings_folder, f"{scene.lecture}.ini")
    context = multiprocessing.get_context("spawn")
    process = context.Process(target=photograph, args=(scene, path))
    process.start()
    process.join()
    return process.exitcode == 0


def parse_arguments(scenes: dict[int, Scene]) -> argparse.Namespace:
    """Parse the command line, and exit if a lecture has no scene or a program is missing."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="where to save the screenshots")
    parser.add_argument("lectures", type=int, nargs="*", help="the default is all lectures")
    options = parser.parse_args()
    if unknown_lectures := sorted(set(options.lectures) - set(scenes)):
        parser.error(f"lecture {unknown_lectures[0]} has no scene")
    if not (shutil.which("Xvfb") and shutil.which("xdotool")):
        parser.error("this needs Xvfb and xdotool (on Debian: apt-get install xvfb xdotool)")
    return options


def main() -> int:
    """Take the screenshots that the command line asks for, and return the exit status."""
    scenes = {scene.lecture: scene for scene in read_scenes()}
    options = parse_arguments(scenes)
    folder = options.folder.resolve()
    folder.mkdir(parents=True, exist_ok=True)

    os.chdir(ROOT)  # the commands name their files from here
    status = 0
    with virtual_screen() as display, tempfile.TemporaryDirectory() as settings_folder:
        os.environ.update(DISPLAY=display, QT_QPA_PLATFORM="xcb", PYTHONHASHSEED="0")
        for lecture in options.lectures or scenes:
            path = folder / f"lecture-{lecture:02}.png"
            if photograph_in_new_process(scenes[lecture], path, settings_folder):
                print(f"Saved {path}", flush=True)
            else:
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
