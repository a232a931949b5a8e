"""The forms in which a sweep answers: figure, CSV, and an object for scripts and notebooks."""

import csv
import json
import sys
import xml.etree.ElementTree as ET

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.api.scripts import sweep as measure
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.search.experiments.figure import shorten_labels
from emulators.support.base.errors import UsageError
from tests.framework.command_line import process
from tests.framework.search.experiments.programs import PING, sweep


@pytest.mark.very_slow
def test_a_figure_is_written_in_each_kind_and_keeps_text_as_text(program, tmp_path):
    files = [tmp_path / "new" / f"figure.{kind}" for kind in ("svg", "PNG", "pdf")]
    words = ("--devices", "3,4", "--set", r"TEXT='$\\x$ <b>','_二'", "--measures", "messages")
    answer = sweep(*program("Copies"), *words, "--seeds", 1, *(f"--plot={file}" for file in files))
    assert answer.status == 0
    warned = [line.split()[1] for line in answer.err.splitlines() if "二 (U+4E8C)" in line]
    assert (warned, answer.err.count("\n")) == (["figure.PNG", "figure.pdf"], 2)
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
    assert [list(line.get_ydata()) for line in curves] == [[3, 3], [6, 16]]
    assert len({line.get_marker() for line in curves}) == 2
    assert len({line.get_linestyle() for line in curves}) == 2
    assert [(values[0], round(values[-1])) for values in theories] == [(3, 3), (6, 16)]


def test_without_a_value_there_is_no_figure(tmp_path):
    file = tmp_path / "figure.svg"
    answer = sweep(*PING, "--measures", "score", "--plot", file)
    assert "was not written" in answer.err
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


@pytest.mark.very_slow
def test_a_notebook_gets_figure_law_and_data_frame(of_a_cell):
    found = measure(of_a_cell, devices=range(2, 9), seeds=2, measures=["messages"])
    assert [law.growth for law in found.laws] == ["quadratic"]
    assert list(found.points["messages"]) == [n * n for n in range(2, 9)]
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


def test_wrong_input_in_a_script_says_what_may_be_meant():
    with pytest.raises(UsageError, match="did you mean devices"):
        measure("PingPong", lecture=0, devises=3)


def probe(tmp_path, statement):
    file = tmp_path / "probe.py"
    head = "from math import inf, nan\nfrom emulators.Device import Device\nruns = 1\n"
    file.write_text(f"{head}class Probe(Device):\n    def run(self):\n        {statement}\n")
    return "--file", file, "--algorithm", "Probe", "--devices", 3, "--seeds", 2


@pytest.mark.parametrize(
    ("value", "measure", "mean", "remark"),
    [
        ("inf", "max:far", None, "In 2 of 2 runs max:far is not finite"),
        ("10**400", "far", None, "is not finite"),
        ("nan", "min:far", None, "is not finite"),
        ("inf", "min:far", 1, ""),
        ("None", "max:far", 1, "max:far leaves out devices whose value is not a number"),
    ],
)
def test_no_value_of_a_device_is_left_out_in_silence(value, measure, mean, remark, tmp_path):
    words = probe(tmp_path, f"self.far = {value} if self.index == 1 else 1")
    answer = sweep(*words, "--measures", measure, "--json")
    assert json.loads(answer.out)["rows"][0].get(measure, {}).get("mean") == mean
    assert remark in answer.err if remark else not answer.err


def test_measures_and_constants_keep_clear_of_the_other_columns(tmp_path):
    words = probe(tmp_path, "self.failed, self.cost, self.cost_max = 5, 1, 2")
    words += ("--set", "runs=7", "--measures", "failed,cost,cost_max", "--csv", tmp_path / "t.csv")
    (row,) = json.loads(sweep(*words, "--json").out)["rows"]
    assert (row["failed"], row["measure:failed"]["mean"]) == (0, 15)
    (line,) = csv.DictReader((tmp_path / "t.csv").read_text().splitlines())
    names = ("failed", "measure:failed", "cost_max", "measure:cost_max", "runs", "option:runs")
    assert [line[name] for name in names] == ["0", "15", "3", "6", "2", "7"]


@pytest.mark.slow
@given(st.sets(st.text("ab", max_size=12), max_size=6))
def test_different_values_have_different_short_labels(names):
    labels = shorten_labels(list(names), 6)
    assert len(set(labels)) == len(names)
    assert all(len(label.partition(" ")[0]) <= 6 for label in labels)


def test_a_label_shows_where_its_value_differs():
    names = [f"handed-in/week1/{name}/solutions/exercise1.py" for name in ("anna", "ben")]
    assert shorten_labels(names, 16) == ["…n/week1/anna/s…", "…n/week1/ben/so…"]


@pytest.mark.very_slow
def test_a_figure_does_not_depend_on_the_users_backend_and_style(tmp_path, monkeypatch):
    words = (*PING, "--devices", "2,3", "--seeds", 1, "--quiet", "--plot")
    sweep(*words, tmp_path / "usual.svg")
    (tmp_path / "matplotlibrc").write_text("text.color: white\naxes.facecolor: black\n")
    monkeypatch.setenv("MATPLOTLIBRC", str(tmp_path))
    monkeypatch.setenv("MPLBACKEND", "no_such_backend")
    process("exercise_runner.py", "sweep", *map(str, (*words, tmp_path / "dark.svg")))
    assert (tmp_path / "dark.svg").read_bytes() == (tmp_path / "usual.svg").read_bytes()
