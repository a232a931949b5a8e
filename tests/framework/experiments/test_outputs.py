"""The forms in which a sweep answers: figure, CSV, and an object for scripts and notebooks."""

import csv
import sys
import xml.etree.ElementTree as ET

import pytest

from emulators.Device import Device
from emulators.errors import UsageError
from emulators.MessageStub import MessageStub
from emulators.sweep import sweep as measure
from tests.framework.experiments.programs import PING, sweep


@pytest.mark.slow
def test_a_figure_is_written_in_each_kind_and_keeps_text_as_text(program, tmp_path):
    files = [tmp_path / "new" / f"figure.{kind}" for kind in ("svg", "PNG", "pdf")]
    words = ("--devices", "3,4", "--set", r"TEXT='$\\x$ <b>','_二'", "--measures", "messages")
    answer = sweep(*program("Copies"), *words, "--seeds", 1, *(f"--plot={file}" for file in files))
    assert (answer.status, answer.err) == (0, "")
    texts = {text.strip() for text in ET.parse(files[0]).getroot().itertext()}
    assert {r"TEXT $\x$ <b>", "TEXT _二", "devices (n)", "messages"} <= texts
    assert [file.read_bytes()[:4] for file in files[1:]] == [b"\x89PNG", b"%PDF"]


@pytest.mark.slow
def test_curves_differ_without_colour_and_the_theory_is_a_thin_line():
    options = {"lecture": 4, "devices": [4, 9], "seeds": 1, "max_rounds": 30, "jobs": 1}
    found = measure(["Centralised", "RicartAgrawala"], measures="messages_per_entry", **options)
    (axes,) = found.figure.axes
    curves = [line for line in axes.lines if line.get_linewidth() > 1]
    theories = [line.get_ydata() for line in axes.lines if line.get_linewidth() < 1]
    assert [[*line.get_ydata()] for line in curves] == [[3, 3], [6, 16]]
    assert len({line.get_marker() for line in curves}) == 2
    assert len({line.get_linestyle() for line in curves}) == 2
    assert [(values[0], round(values[-1])) for values in theories] == [(3, 3), (6, 16)]


def test_without_a_value_there_is_no_figure(tmp_path):
    file = tmp_path / "figure.svg"
    answer = sweep(*PING, "--measures", "score", "--plot", file)
    assert "is not written" in answer.err
    assert not file.exists()


def test_a_csv_has_the_points_and_then_the_bad_runs(program, tmp_path):
    file = tmp_path / "table.csv"
    words = ("--set", "TEXT='=1+1,ø'", "--seeds", 8, "--measures", "messages", "--csv", file)
    sweep(*program("FailsSometimes"), *words)
    point, *bad_runs = csv.DictReader(file.read_text("utf-8-sig").splitlines())
    assert (point["TEXT"], point["messages"], point["messages_high"]) == ("'=1+1,ø", "3", "3")
    assert len(bad_runs) == int(point["failed"]) > 0
    assert all(run["command"].endswith(f"--seed {run['seed']}") for run in bad_runs)


class Greeter(Device):
    def run(self):
        for other in self.medium.ids:
            self.medium.send(MessageStub(self.index, other))


@pytest.fixture
def of_a_cell(monkeypatch):
    """The class as a notebook has it."""
    monkeypatch.setattr(Greeter, "__module__", "__main__")
    monkeypatch.setattr(sys.modules["__main__"], "Greeter", Greeter, raising=False)
    return Greeter


@pytest.mark.slow
def test_a_notebook_gets_figure_law_and_data_frame(of_a_cell):
    found = measure(of_a_cell, devices=range(2, 9), seeds=2, measures=["messages"])
    assert [law.growth for law in found.laws] == ["quadratic"]
    assert [*found.points["messages"]] == [n * n for n in range(2, 9)]
    assert found.runs.shape[0] == 14
    assert all(part in found._repr_html_() for part in ("<img", "quadratic", "<table"))
    assert str(found).startswith("Greeter: sync network")


def test_without_pandas_the_data_are_dictionaries(of_a_cell, monkeypatch):
    monkeypatch.setitem(sys.modules, "pandas", None)
    assert measure(of_a_cell, seeds=1).points[0]["messages"] == 9


@pytest.mark.slow
def test_a_script_gives_options_as_values(program):
    options = {"file": program("")[1], "type": "async", "fifo": [False, True], "jobs": 1}
    settings = {"PAIR": (3, 4), "COPIES": range(1, 3)}
    rows = measure("Copies", latency=(0.1, 0.2), settings=settings, **options).as_dict()["rows"]
    assert [row["messages"]["mean"] for row in rows] == [3, 6, 3, 6]
    assert rows[3]["options"] | {"file": ""} == {
        "file": "",
        "algorithm": "Copies",
        "type": "async",
        "fifo": "yes",
        "latency": "0.1:0.2",
        "devices": 3,
        "PAIR": [3, 4],
        "COPIES": 2,
    }


def test_wrong_input_in_a_script_raises_what_the_command_says():
    with pytest.raises(UsageError, match="Did you mean --devices"):
        measure("PingPong", lecture=0, devises=3)
