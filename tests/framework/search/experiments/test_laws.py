"""The law of a sweep, beside the one that its lecture declares."""

import pytest

from tests.framework.command_line import refusal
from tests.framework.search.experiments.programs import SOURCE, sweep, tree

DECLARATION = """
from emulators.api.lectures import Algorithm, Lecture, Measure

def greeted(run):
    return len([*run.trace.of("send")]) / len(run.devices) * run.constant("COPIES", 0)

LECTURE = Lecture(
    algorithms={{"Counted": Algorithm(laws={{"messages": {law!r}, "rouds": "1"}})}},
    measures={{"hops": Measure(greeted), "wrong": Measure(lambda run: run.devices[99])}}
    | {{"text": Measure(lambda run: "many")}},
)
"""


@pytest.fixture
def lecture(tmp_path):
    """A function that returns the options for a lecture that declares a law."""

    def declare(law):
        for folder in ("exercises", "lectures"):
            (tmp_path / folder).mkdir()
        (tmp_path / "exercises" / "exercise42.py").write_text(SOURCE, "utf-8")
        (tmp_path / "lectures" / "lecture42.py").write_text(DECLARATION.format(law=law), "utf-8")
        return "--course", tmp_path, "--lecture", 42, "--algorithm", "Counted"

    return declare


def law(*words, count="n", noise=0, devices="3:48:x2", seeds=2):
    settings = ("--set", f"COUNT={count!r}", "--set", f"NOISE={noise}", "--measures", "messages")
    (found,) = tree(*words, *settings, "--devices", devices, "--seeds", seeds)["laws"]
    return found


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("noise", [0, pytest.param(0.05, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("count", "growth"),
    [
        ("40", "constant"),
        ("20 * log2(n)", "logarithmic"),
        ("20 * sqrt(n)", "square root"),
        ("10 * n - 10", "linear"),
        ("4 * n * log2(n)", "n log n"),
        ("n * (n - 1)", "quadratic"),
    ],
)
def test_a_program_with_a_known_law_is_named_rightly(count, growth, noise, program):
    sizes = {"devices": "4,6,8,12,16,24,32,48,64", "seeds": 12 if noise else 1}
    assert law(*program("Counted"), count=count, noise=noise, **sizes)["growth"] == growth


@pytest.mark.slow
def test_the_mutex_algorithms_follow_their_lecture():
    words = ("--lecture", 4, "--algorithm", "Centralised,RicartAgrawala,Maekawa", "--seeds", 2)
    sizes = ("--devices", "4,9,16,25,36", "--max-rounds", 40)
    out = sweep(*words, *sizes, "--measures", "messages_per_entry").out
    assert out.splitlines()[-3:] == [
        "Centralised      3         constant      as the lecture says: 3",
        "RicartAgrawala   2n - 2    linear        as the lecture says: 2(n - 1)",
        "Maekawa          6√n - 3   square root   as the lecture says: about 3(2√n - 1)",
    ]


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("declared", "count", "agrees"),
    [
        ("n(n - 1)/2", "n * (n - 1) / 2", True),
        ("n⌈log₂ n⌉", "n * ceil(log2(n))", True),
        ("2(n - 1)", "2 * n", False),
        ("about 20n", "21 * n", True),
        ("about 20n", "30 * n", False),
        ("at most n²", "n", True),
        ("at most n", "n + 1", False),
        ("linear", "3 * n + 1", True),
        ("linear", "n * n", False),
    ],
)
def test_a_declared_law_is_compared(declared, count, agrees, lecture):
    assert law(*lecture(declared), count=count)["agrees"] is agrees


def test_a_bound_that_is_kept_is_not_called_agreement(lecture):
    out = sweep(*lecture("at most n²"), "--set", "COUNT='0'", "--seeds", 2).out
    assert "within the lecture's bound: at most n²" in out


def test_a_difference_from_the_lecture_is_named(lecture):
    out = sweep(*lecture("2n"), "--devices", "3,5", "--seeds", 2).out
    assert "not as the lecture says: 2n (5, not 10, for n = 5)" in out


def test_algorithms_at_one_size_are_each_compared_with_their_law():
    words = ("--lecture", 4, "--algorithm", "Centralised,RicartAgrawala", "--max-rounds", 40)
    found = tree(*words, "--seeds", 1, "--measures", "messages_per_entry")["laws"]
    assert [(entry["declared"], entry["agrees"]) for entry in found] == [
        ("3", True),
        ("2(n - 1)", True),
    ]


def test_a_wide_interval_confirms_no_law(lecture):
    assert law(*lecture("20n"), count="20 * n", noise=0.3)["agrees"] is None


@pytest.mark.slow
def test_a_limit_makes_no_law(program):
    found = law(*program("Counted"), "--max-messages", 100, count="10 * n", devices="3:40")
    assert found["growth"] in ("linear", None)
    assert "cut short by --max-messages" in found["caveat"]


def test_few_sizes_cannot_tell(program):
    assert "cannot tell from 3 values" in sweep(*program("Copies"), "--devices", "3:5").out


def test_a_program_that_is_not_written_yet_has_no_law():
    words = ("--lecture", 16, "--algorithm", "ReliableSanders", "--max-rounds", 2)
    found = tree(*words, "--devices", "2:8", "--seeds", 1)["laws"]
    assert {entry["doubt"] for entry in found} == {
        "cannot tell: the program is not implemented yet"
    }


def test_a_law_can_be_in_a_constant(program):
    words = ("--set", "COPIES=1:6", "--devices", "2,3", "--measures", "messages", "--seeds", 1)
    found = tree(*program("Copies"), *words)["laws"]
    assert [(entry["options"]["devices"], entry["growth"]) for entry in found] == [
        (2, "linear"),
        (3, "linear"),
    ]
    assert "COPIES" in found[0]["formula"]


def test_without_numpy_there_is_still_the_table(program, monkeypatch):
    monkeypatch.setattr("emulators.commands.sweep.IN_BROWSER", True)
    status, out, err = sweep(*program("Copies"), "--devices", "3:9", "--seeds", 1)
    assert (status, len(out.splitlines())) == (0, 9)
    assert "no growth rate was fitted" in err


def test_a_measure_of_a_lecture_takes_the_place_of_a_general_one(lecture):
    words = (*lecture("n"), "--set", "COPIES=7", "--measures", "hops", "--seeds", 1)
    assert tree(*words)["rows"][0]["hops"]["mean"] == 7


@pytest.mark.slow
def test_a_mistake_in_a_measure_names_its_line(lecture):
    said = refusal("sweep", *lecture("n"), "--measures", "wrong", "--jobs", 1)
    assert said.startswith("your declaration, line 9")
    assert said.endswith("(with --devices 3 --seed 1)")


def test_a_measure_that_is_no_number_is_a_mistake_of_the_declaration(lecture):
    assert "text must be a number, not str" in sweep(*lecture("n"), "--measures", "text").err


def test_a_law_for_a_misspelt_measure_is_pointed_out(lecture):
    assert (
        "expected cost for 'rouds', which is not measured; is it rounds?"
        in sweep(*lecture("n")).err
    )


def test_the_limit_of_an_endless_algorithm_is_no_law_of_its_rounds():
    words = ("--lecture", 4, "--algorithm", "TokenRing", "--max-rounds", 5, "--seeds", 1)
    (found,) = tree(*words, "--devices", "2:8", "--measures", "rounds")["laws"]
    assert found["doubt"] == "cannot tell: runs are cut short by --max-rounds"


@pytest.mark.parametrize("text", ["2m", "n +", "__import__('os')", "", "cubic", 3])
def test_a_law_that_is_no_formula_is_a_mistake_of_the_declaration(text, lecture):
    assert f"{text!r} is neither" in refusal("sweep", *lecture(text))
