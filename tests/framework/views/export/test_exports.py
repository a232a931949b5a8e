"""An export shows all that happened, or says what it does not."""

import csv

import pytest

from emulators.support.base.input_limits import MAX_PICTURE_PIXELS
from tests.framework.command_line import PING, command, write_exercise

TALKER = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

MANY = 1

class Käse(MessageStub): pass

class Talker(Device):
    def run(self):
        for _ in range(MANY if self.index == 0 else 0):
            self.medium.send(Käse(0, 1))
"""


@pytest.fixture
def export(tmp_path):
    def export(ending, many=1):
        options = write_exercise(tmp_path, TALKER)
        recording = tmp_path / "run.jsonl"
        command(*options, "--algorithm", "Talker", "--set", f"MANY={many}", "--record", recording)
        file = recording.with_suffix(ending)
        said = command("export", recording, *options[:2], "--to", file).err
        return file.read_text("utf-8"), said

    return export


def test_a_table_begins_with_a_byte_order_mark_and_leaves_empty_cells_empty(export):
    text, _ = export(".csv")
    assert text.startswith("\N{BYTE ORDER MARK}")
    assert {row["text"] for row in csv.DictReader(text.splitlines())} == {"Käse", ""}


def test_a_table_has_more_events_than_a_page_can_show(export, monkeypatch):
    monkeypatch.setattr("emulators.ui.cli.handlers.export.MAX_EVENTS", 3)
    monkeypatch.setattr("emulators.views.export.formats.MAX_EVENTS", 3)
    text, said = export(".csv", many=5)
    texts = [row["text"] for row in csv.DictReader(text.splitlines())]
    assert (texts.count("Käse"), said) == (5, "")


def test_a_message_that_nobody_reads_is_drawn(export):
    assert "d0--)d1: Käse (not received)" in export(".mmd")[0]
    picture, said = export(".svg")
    assert ("stroke-dasharray" in picture, ">Käse<" in picture, said) == (True, True, "")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("ending", "said"),
    [
        (".mmd", "Mermaid draws at most 50,000"),
        pytest.param(".svg", "shows 2,000 of", marks=pytest.mark.slow),
    ],
)
def test_a_run_that_is_too_long_for_a_format_gets_a_warning(export, ending, said):
    assert said in export(ending, 2100)[1]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("devices", "status", "said"), [(7, 0, "% of its size"), (35, 2, "export to .svg")]
)
def test_a_picture_of_many_devices_is_made_smaller_or_refused(
    tmp_path, monkeypatch, devices, status, said
):
    monkeypatch.setattr("emulators.ui.window.app.MAX_PICTURE_PIXELS", MAX_PICTURE_PIXELS // 300)
    command(*PING, "--devices", devices, "--quiet", "--record", tmp_path / "run")
    done = command("export", tmp_path / "run", "--to", tmp_path / "run.png")
    assert (done.status, said in done.err) == (status, True), done.err
