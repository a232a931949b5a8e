"""An export that shows boxes in place of characters says so."""

import io

import pytest

from tests.framework.command_line import command, write_exercise
from tests.framework.ui.window.window_helpers import wait

RARE = "\U00030000"
"""A character that the fonts of common systems do not have."""
PROGRAM = f"""
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Talker(Device):
    def run(self):
        note = type("Note{RARE}", (MessageStub,), {{}})
        self.medium.send(note(self.index, (self.index + 1) % self.number_of_devices))
        self.medium.wait_for_message()

    def appearance(self):
        return {{"text": "{RARE}"}}
"""


def record(folder, monkeypatch, program, typed=""):
    """Record a run with some typed commands; return the arguments that export it."""
    options = write_exercise(folder, program)
    recording = folder / "run.jsonl"
    monkeypatch.setattr("sys.stdin", io.StringIO(f"goto 2\n{typed}\nsave {recording}\n"))
    command(*options, "--algorithm", "Talker", "--devices", 2, "--type", "stepping", "--no-gui")
    return "export", recording, "--exercises", folder


@pytest.mark.slow
@pytest.mark.parametrize("suffix", [".pdf", ".gif"])
@pytest.mark.parametrize(("caption", "warns"), [(f"A {RARE}", True), ("Käse", False)])
def test_slides_warn_of_a_caption_without_a_font(suffix, caption, warns, tmp_path, monkeypatch):
    program = PROGRAM.replace(RARE, "x")
    export = record(tmp_path, monkeypatch, program, f"bookmark {caption}")
    done = command(*export, "--to", tmp_path / f"run{suffix}")
    assert (done.status, "U+30000" in done.err, bool(done.err)) == (0, warns, warns)


@pytest.mark.slow
@pytest.mark.parametrize(("suffix", "warns"), [(".png", True), (".pdf", True), (".svg", False)])
def test_a_picture_warns_of_a_label_without_a_font(suffix, warns, tmp_path, monkeypatch):
    done = command(*record(tmp_path, monkeypatch, PROGRAM), "--to", tmp_path / f"run{suffix}")
    assert (done.status, "U+30000" in done.err) == (0, warns)


@pytest.mark.slow
def test_the_window_warns_of_a_label_without_a_font(opened, tmp_path):
    window = opened(PROGRAM)
    window.export(str(tmp_path / "run.png"))
    wait(lambda: window.banner.text)
    assert (tmp_path / "run.png").is_file()
    assert "U+30000" in window.banner.text
