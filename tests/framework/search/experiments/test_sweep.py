"""The command `sweep`: many runs, a row for each combination."""

import json
import statistics

import pytest

from tests.framework.command_line import FAILURES, command, refusal, words_of
from tests.framework.search.experiments.programs import PING, sweep, tree

SANDERS = ("--lecture", 16, "--algorithm", "Sanders", "--max-rounds", 100)


def rows(*arguments):
    return tree(*SANDERS, *arguments)["rows"]


@pytest.mark.slow
def test_there_is_a_row_for_each_combination_with_published_figures_beside_ours():
    found = rows("--devices", "4,25", "--set", "P=0.2,0.3", "--seeds", 2)
    assert [(row["devices"], row["settings"]["P"], row["published"]) for row in found] == [
        *((4, 0.2, {}), (4, 0.3, {})),
        *((25, 0.2, {"relinquishes": 11}), (25, 0.3, {})),
    ]
    for row in found:
        for measure in ("relinquishes", "entries", "messages"):
            assert row[measure]["min"] <= row[measure]["mean"] <= row[measure]["max"]
            assert row[measure]["sd"] >= 0
    (row,) = rows("--devices", "25", "--set", "TIME_INSIDE=2", "--seeds", 1)
    assert row["published"] == {}  # they are of another model


def test_seeds_count_from_the_given_one_and_numbers_of_all_devices_are_summed():
    measured = ("--measures", "messages,yes_votes")
    first, second, both = (
        rows("--devices", 5, "--seed", seed, "--seeds", seeds, *measured)[0]
        for seed, seeds in ((1, 1), (2, 1), (1, 2))
    )
    for measure in ("messages", "yes_votes"):
        values = [row[measure]["mean"] for row in (first, second)]
        margin = 12.706 * abs(values[0] - values[1]) / 2
        assert both[measure] == {
            "mean": statistics.mean(values),
            "sd": pytest.approx(statistics.stdev(values)),
            "min": min(values),
            "max": max(values),
            "low": pytest.approx(statistics.mean(values) - margin),
            "high": pytest.approx(statistics.mean(values) + margin),
            "runs": 2,
        }
        assert first[measure]["sd"] == 0 < both[measure]["sd"]


@pytest.mark.slow
def test_failed_runs_and_what_is_not_implemented_are_told_once():
    what = ("--exercises", FAILURES, "--lecture", 0, "--algorithm", "ForgetsRun")
    answer = sweep(*what)
    assert answer.status == 1
    assert "10 of 10 runs failed" in answer.err
    what = ("--lecture", 16, "--algorithm", "ReliableSanders", "--seeds", 2)
    lines = sweep(*what, "--max-rounds", 9).err.splitlines()
    assert len(lines) == 2
    assert all(line.startswith("Not implemented yet: ReliableSanders") for line in lines)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("option", "typed", "values"),
    [
        ("devices", "3:5,9", [3, 4, 5, 9]),
        ("devices", "2:9:3", [2, 5, 8]),
        ("devices", "2:16:x2", [2, 4, 8, 16]),
        ("devices", "3,2,3", [3, 2]),
        ("duplicate", "0:0.3:0.1", [0, 0.1, 0.2, 0.3]),
        ("duplicate", "0:1", [step / 10 for step in range(11)]),
        ("latency", "1:3,2,1:5:4", ["1:3", 2, 1, 5]),
        ("type", "sync,async", ["sync", "async"]),
        ("topology", "none,star", ["none", "star"]),
        ("crash", "none,2@9", ["none", "2@9"]),
        ("fifo", "no,yes", ["no", "yes"]),
        ("max-rounds", "5:6", [5, 6]),
    ],
)
def test_an_option_of_a_run_takes_lists_and_ranges(option, typed, values):
    found = tree(*PING, f"--{option}", typed, "--seeds", 1)["rows"]
    assert [row["options"][option] for row in found] == values


@pytest.mark.parametrize(
    ("typed", "values"),
    [
        ("COPIES=1:3", [1, 2, 3]),
        ("PAIR=(1,2),(1,3)", [[1, 2], [1, 3]]),
        ("TEXT=1:3", ["1:3"]),
        ("TEXT=a,b", ["a", "b"]),
    ],
)
def test_a_constant_takes_lists_and_a_number_takes_ranges(typed, values, program):
    found = tree(*program("Copies"), "--set", typed, "--seeds", 1)["rows"]
    assert [row["settings"][typed.partition("=")[0]] for row in found] == values


@pytest.mark.slow
def test_algorithms_of_two_lectures_are_compared():
    words = ("--lecture", "4,16", "--algorithm", "TokenRing,Sanders", "--max-rounds", 5)
    found = [row["options"] for row in tree(*words, "--seeds", 1)["rows"]]
    assert [(row["lecture"], row["algorithm"]) for row in found] == [
        (4, "TokenRing"),
        (16, "Sanders"),
    ]


def test_sizes_that_an_algorithm_cannot_have_are_left_out_with_a_warning():
    words = ("--lecture", 10, "--algorithm", "BlockchainNetwork", "--max-rounds", 1, "--seeds", 1)
    _, out, err = sweep(*words, "--devices", "3:6", "--quiet")
    assert [line.split()[0] for line in out.splitlines()] == ["devices", "4", "6"]
    assert "are left out: 3, 5" in err
    assert "needs an even number" in refusal("sweep", *words, "--devices", "3,5")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("--devices 9:3", "the lower value must come first, as in 3:9"),
        ("--devices 3:9:0", "is not an increasing range"),
        ("--devices 3:9:x1", "is not an increasing range"),
        ("--devices 3:9:0.5", "'3.5' is not a whole number"),
        ("--devices 2:999999999999", "too many rows"),
        ("--loss 0:2", "is not a probability"),
        ("--algorithm PingPang", "takes one value, but got PingPong and PingPang"),
        ("--type sync,process", "--type sync or async"),
        ("--fifo maybe", "neither no nor yes"),
        ("--measures messages,,rounds", "an empty name"),
        ("--by los --loss 0,0.1", "did you mean loss?"),
        ("--plot figure.gif", "must end in .svg, .png or .pdf"),
        ("--plot figure.svg --by devices --max-rounds 1:30", "too many curves"),
        ("--csv mine.py", "is a program"),
        ("--csv same --json same", "named twice"),
        ("--csv .", "it is a folder"),
        ("--csv README.md/table.csv", "cannot write"),
    ],
)
def test_wrong_input_is_refused_before_anything_runs(words, said):
    assert said in refusal("sweep", *PING, *words.split())


def test_an_unknown_algorithm_in_a_list_is_refused():
    program = ("--lecture", 0, "--algorithm", "PingPong,PingPang")
    assert "no algorithm 'PingPang'" in refusal("sweep", *program)


def test_a_failing_run_has_its_seed_and_a_command_that_plays_it(program):
    answer = sweep(*program("FailsSometimes"), "--set", "TEXT=a b,c", "--seeds", 4, "--json")
    row, _ = json.loads(answer.out)["rows"]
    assert answer.status == 1
    assert 0 < row["failed"] == len(row["bad_runs"]) < 4
    for run in row["bad_runs"]:
        played = command(*words_of(run["command"])[2:])
        assert played.status == 1
        assert f"seed {run['seed']}" in played.out
        assert "ValueError: a b" in run["problem"]


def test_failing_runs_do_not_count_for_a_mean(program):
    (row,) = tree(*program("FailsSometimes"), "--measures", "messages,failure_rate")["rows"]
    assert (row["messages"]["min"], row["messages"]["runs"]) == (3, 10 - row["failed"])
    assert row["failure_rate"]["mean"] == row["failed"] / 10 > 0


@pytest.mark.slow
def test_of_many_failing_runs_each_row_names_one(program):
    out = sweep(*program("FailsSometimes"), "--devices", "3,4", "--seeds", 30).out
    assert "devices 3, seed" in out
    assert "devices 4, seed" in out
    assert out.count("--seed ") == 10
    assert "more such runs" in out


def test_an_asynchronous_network_has_no_column_of_rounds():
    assert "rounds" not in sweep(*PING, "--type", "async").out
    _, out, err = sweep(*PING, "--type", "async", "--measures", "messages,rounds")
    assert "rounds" not in out
    assert err == "rounds is left out: it needs a synchronous network\n"
