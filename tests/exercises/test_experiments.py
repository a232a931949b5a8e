"""The experiments of the lecture texts: their commands, figures, laws and measures."""

import json
import re

import pytest

from docs.lectures.pictures.draw_experiments import HERE, SOLUTIONS, TEMPLATES, find_sweeps
from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import in_one_process

pytestmark = pytest.mark.slow
SWEEPS = find_sweeps()
TEXTS = {int(path.stem): path.read_text("utf-8") for path in HERE.parent.glob("[0-9][0-9].md")}
LAWS = [
    (lecture.number, name, measure)
    for lecture in BUILTIN_COURSE.values()
    for name, algorithm in lecture.algorithms.items()
    for measure in algorithm.laws
]


def measured(*words):
    """Return the JSON of a sweep; of an option that comes twice, the later value counts."""
    options = {}
    for name, value in zip(words[::2], words[1::2], strict=True):
        options[name, value if name == "--set" else ""] = value
    given = (word for (name, _), value in options.items() for word in (name, value))
    _, out, err = in_one_process("sweep", *given, "--json")
    assert out, err
    return json.loads(out)


def means(lecture, options):
    """Return the measures of one run of a reference solution."""
    words = ("--lecture", lecture, "--exercises", SOLUTIONS, "--seeds", 1, *options.split())
    (row,) = measured(*words)["rows"]
    return {name: told["mean"] for name, told in row.items() if is_measure(told)}


def is_measure(told):
    return isinstance(told, dict) and told.get("mean") is not None


def two_smallest(devices):
    """Return the first two sizes of a list or a range."""
    if ":" not in devices:
        return ",".join(devices.split(",")[:2])
    first, _, step = (*devices.split(":"), "1")[:3]
    second = int(first) * int(step[1:]) if step.startswith("x") else int(first) + int(step)
    return f"{first},{second}"


def test_each_command_has_its_figure_and_each_figure_its_command():
    figures = [(sweep.lecture, sweep.figure.name) for sweep in SWEEPS if sweep.plot]
    shown = [
        (number, name)
        for number, text in sorted(TEXTS.items())
        for name in re.findall(r"!\[[^]]+\]\(pictures/(experiment-.*?)\)", text)
    ]
    assert shown == figures
    files = sorted(path.name for path in HERE.glob("experiment-*"))
    assert files == sorted(name for _, name in figures), "run draw_experiments.py again"


@pytest.mark.parametrize("number", sorted(TEXTS))
def test_a_sweep_stands_in_a_plain_block(number):
    lines = [line for line in TEXTS[number].splitlines() if "exercise_runner.py sweep" in line]
    assert all(line.startswith("python3 ") for line in lines)


@pytest.mark.parametrize("sweep", SWEEPS, ids=lambda sweep: f"{sweep.lecture}-{sweep.plot}")
def test_the_command_of_a_text_yields_its_measures(sweep):
    options = dict(zip(sweep.arguments[1::2], sweep.arguments[2::2], strict=True))
    fewer = ("--devices", two_smallest(options["--devices"]), "--seeds", 1)
    rows = measured(*sweep.arguments[1:], *fewer, "--exercises", sweep.exercises)["rows"]
    measures = options.get("--measures", "messages").split(",")
    assert rows
    for row in rows:
        assert all(is_measure(row.get(measure)) for measure in measures), row
        is_meant_to_fail = row["algorithm"] == "Maekawa" and measures == ["failure_rate"]
        assert is_meant_to_fail or not row["bad_runs"]


@pytest.mark.parametrize(("lecture", "algorithm", "measure"), LAWS)
def test_a_declared_law_holds(lecture, algorithm, measure):
    solution = (SOLUTIONS / f"exercise{lecture}.py").read_text("utf-8")
    folder = SOLUTIONS if re.search(rf"^class {algorithm}\b", solution, re.MULTILINE) else TEMPLATES
    words = ("--lecture", lecture, "--algorithm", algorithm, "--exercises", folder)
    runs = ("--devices", "4,9", "--seeds", 1, *(("--max-rounds", 60) if lecture == 5 else ()))
    found = measured(*words, *runs, "--measures", measure)
    assert [law["agrees"] for law in found["laws"]] == [True]


@pytest.mark.parametrize("devices", [4, 7])
def test_tables_settle_when_news_has_gone_half_round_the_ring(devices):
    found = means(2, f"--algorithm TableRip --devices {devices} --measures rounds_to_settle")
    assert found == {"rounds_to_settle": devices // 2 - 1}  # each knows its neighbors at first


def test_a_content_counts_once_however_many_layers_hand_it_down():
    options = "--algorithm ReliableFifoTOSEQMulticast --devices 3 --set CONTENTS=2"
    found = means(5, f"{options} --measures messages,messages_per_content")
    assert found["messages_per_content"] == found["messages"] / 6


@pytest.mark.parametrize(
    ("options", "forks"),
    [
        pytest.param("--devices 2 --set difficulty=1", 0, id="one miner"),
        pytest.param("--devices 6 --type async --seed 32", 1, id="four blocks, a chain of three"),
    ],
)
def test_forks_are_the_branches_that_lose(options, forks):
    assert means(10, f"--algorithm BlockchainNetwork {options} --measures forks")["forks"] == forks


@pytest.mark.parametrize("network", ["sync", "async"])
def test_hops_are_the_messages_of_a_get_after_that_of_the_client(network):
    ratio = "messages.GetReqMessage/messages.GetRspMessage"
    options = f"--algorithm ChordNetwork --devices 12 --type {network}"
    found = means(11, f"{options} --measures hops,{ratio}")
    assert found["hops"] == pytest.approx(found[ratio] - 1)


ELECTION = "--algorithm Election --type async --measures election_time,election_terms"


def test_an_undisputed_election_takes_a_timeout_and_a_round_trip():
    options = "--devices 3 --crash 1@0 --latency 0.0001 --set ELECTION_TIMEOUT=(0.7,0.71)"
    found = means(18, f"{ELECTION} {options}")
    assert 0.7002 <= found["election_time"] <= 0.7102
    assert found["election_terms"] == 1


def test_each_split_vote_costs_a_term_and_a_timeout():
    found = means(18, f"{ELECTION} --devices 9 --set ELECTION_TIMEOUT=(0.5,0.52)")
    assert found["election_terms"] > 1
    assert 0.5 <= found["election_time"] / found["election_terms"] <= 0.6


def test_an_election_without_a_winner_has_no_time():
    assert means(18, f"{ELECTION} --devices 3 --loss 1") == {}
