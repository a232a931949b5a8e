"""What a sweep measures, and how sure it is of a mean."""

import pytest
from scipy.special import stdtrit

from tests.framework.command_line import ROOT, command, refusal
from tests.framework.search.experiments.programs import PING, sweep, tree

MUTEX = ("--lecture", 4, "--seeds", 2, "--max-rounds", 60)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("measure", "value"),
    [
        ("messages.Hello", 4),
        ("messages.Unused", 0),
        ("messages/operations", 4),
        ("busiest", 2),
        ("hops", 4),
        ("waiting_time", 0.4),
        ("time", 0.4),
        ("number", 6),
        ("max:number", 3),
        ("mean:number", 1.5),
        ("hidden", 8),
        ("_hidden", 8),
        ("shown_value", 20),
        ("min:knows", 2),
    ],
)
def test_a_measure_has_its_value(measure, value, program):
    (row,) = tree(*program("Relay"), "--devices", 4, "--seeds", 1, "--measures", measure)["rows"]
    assert row[measure]["mean"] == value


def test_messages_by_class_has_a_column_for_each_class():
    words = (*MUTEX, "--algorithm", "SuzukiKasami", "--measures", "messages,messages_by_class")
    (row,) = tree(*words)["rows"]
    parts = [row[f"messages.{name}"]["mean"] for name in ("SKToken", "StampedMessage")]
    assert min(parts) > 0
    assert sum(parts) == row["messages"]["mean"]


def test_an_attribute_keeps_its_name_against_a_general_measure(program):
    (row,) = tree(*program("WithClock"), "--measures", "time", "--seeds", 1)["rows"]
    assert row["time"]["mean"] == 21


def test_a_number_of_one_algorithm_is_empty_for_another(program):
    rows = tree(*program("Copies,Relay"), "--measures", "number", "--seeds", 1)["rows"]
    assert [row["number"] and row["number"]["mean"] for row in rows] == [None, 3]


@pytest.mark.parametrize("name", ["messages.Helo", "median:number", "number/none"])
def test_what_is_no_number_is_no_measure(name, program):
    answer = sweep(*program("Relay"), "--measures", name)
    assert (answer.status, answer.out) == (2, "")
    assert "there is no measure" in answer.err


def test_a_number_may_appear_only_in_larger_runs(program):
    rows = tree(*program("Late"), "--devices", "3,4", "--measures", "late", "--seeds", 1)["rows"]
    assert [row["late"] and row["late"]["mean"] for row in rows] == [None, 4]


def test_other_columns_are_said_to_be_at_low_load_too():
    words = (*MUTEX, "--algorithm", "TokenRing", "--measures", "entries,messages_per_entry")
    assert "All columns are at low load" in sweep(*words).err


def test_a_score_is_that_of_the_lecture():
    words = ("--lecture", 15, "--algorithm", "ReplicationNetwork", "--max-rounds", 20)
    words += ("--exercises", ROOT / "tests" / "solutions")
    (row,) = tree(*words, "--seeds", 1, "--measures", "score")["rows"]
    assert f"Score: {row['score']['mean']:.0f} of" in command(*words, "--seed", 1, "--quiet").out


@pytest.mark.parametrize("kind", ["sync", "async"])
def test_messages_per_entry_are_those_of_the_textbook(kind):
    algorithms = ("--algorithm", "Centralised,RicartAgrawala,Maekawa", "--type", kind)
    rows = tree(*MUTEX, *algorithms, "--devices", 9, "--measures", "messages_per_entry")["rows"]
    assert [row["messages_per_entry"]["mean"] for row in rows] == pytest.approx(
        [3, 16, 15], rel=0 if kind == "sync" else 0.1
    )


@pytest.mark.slow
def test_requests_that_pile_up_at_high_load_do_not_count():
    words = ("--lecture", 4, "--algorithm", "RicartAgrawala", "--devices", 16, "--load", "high")
    found = tree(*words, "--seeds", 4, "--measures", "messages_per_entry,messages/entries")
    (row,) = found["rows"]
    assert row["messages_per_entry"]["mean"] == pytest.approx(30, abs=0.1)
    assert row["messages/entries"]["mean"] > 34


def test_in_a_run_that_ends_all_messages_count_for_its_entries():
    words = (
        "--lecture",
        14,
        "--algorithm",
        "MonitorDevice",
        "--exercises",
        ROOT / "tests/solutions",
    )
    found = tree(*words, "--seeds", 1, "--measures", "messages_per_entry,messages/entries")
    (row,) = found["rows"]
    assert row["messages_per_entry"] == row["messages/entries"] is not None


def test_runs_without_a_value_are_counted(program):
    err = sweep(
        *program("Counted"), "--set", "NOISE=2", "--seeds", 10, "--measures", "rounds/messages"
    ).err
    assert "of 10 runs have no rounds/messages" in err


def test_the_heading_names_the_load_only_where_it_matters():
    measure = ("--measures", "messages_per_entry")
    assert "low load" in sweep(*MUTEX, "--algorithm", "TokenRing", *measure).out
    assert "high load" in sweep(*MUTEX, "--algorithm", "TokenRing", *measure, "--load", "high").out
    assert "load" not in sweep(*PING, *measure).out


@pytest.mark.slow
def test_a_run_at_low_load_is_recorded_as_such(tmp_path):
    words = ("--lecture", 4, "--algorithm", "Maekawa", "--seed", 1)
    file = tmp_path / "run.jsonl"
    assert command(*words, "--quiet").status == 1  # the deadlock needs two requests
    assert command(*words, "--quiet", "--load", "low", "--record", file).status == 0
    assert command("--replay", file, "--quiet").status == 0


@pytest.mark.parametrize("words", ["explore", "stress", "run --type process"])
def test_what_has_no_low_load_refuses_it(words):
    program = ("--lecture", 4, "--algorithm", "TokenRing")
    assert "--load" in refusal(*words.split(), *program, "--load", "low")


def test_a_property_is_measured_as_the_share_of_runs_in_which_it_holds():
    words = (*PING, "--loss", "0,0.2", "--measures", "termination")
    safe, lossy = tree(*words)["rows"]
    (always,) = safe["properties"]
    (sometimes,) = lossy["properties"]
    assert always["share"]["mean"] == 1
    assert always["share"]["low"] == pytest.approx(0.7225, abs=1e-4)  # Wilson, 10 of 10
    assert 0 < sometimes["share"]["mean"] == 1 - lossy["failed"] / 10 < 1


def test_no_property_holds_of_a_run_in_which_a_device_fails(program):
    (row,) = tree(*program("FailsSometimes"), "--check", "deadlock")["rows"]
    assert row["properties"][0]["held"] == 10 - row["failed"] < 10


@pytest.mark.sampled(every=3, rest="very_slow")
@pytest.mark.parametrize("seeds", [3, 12, 31, 45, 200])
def test_the_interval_is_that_of_student(seeds, program):
    (row,) = tree(*program("Noisy"), "--devices", 2, "--seeds", seeds)["rows"]
    told = row["messages"]
    margin = stdtrit(seeds - 1, 0.975) * told["sd"] / seeds**0.5
    assert told["high"] - told["mean"] == pytest.approx(margin, rel=1e-3)
