"""The laws can fail. These tests give them a framework with a fault, and run it in this process."""

import io
import json
from dataclasses import dataclass, replace
from pathlib import Path
from unittest import mock

import pytest

from tests.framework.combinations import laws, trial
from tests.framework.combinations.cases import KINDS, Step, draw_case
from tests.framework.combinations.shell import Output, Shell
from tests.framework.combinations.trial import shrink, try_case, try_seeds
from tests.framework.command_line import PING, in_one_process

RUN = Step("run", " ".join(PING))
STEPPING = Step("stepping", RUN.subject, typed=("goto 3", "BACK"))
SEARCH = Step("explore", RUN.subject, ("--devices 2",))


@dataclass
class FaultyShell(Shell):
    """In each command that has the word `trigger`, it adds options or replaces some output."""

    trigger: str | None = None
    extra_options: tuple[str, ...] = ()
    replacement: tuple[str, str] = ("", "")
    status: int | None = None

    def execute(self, words, typed, fresh):
        is_faulty = self.trigger in words
        extra_options = self.extra_options if is_faulty else ()
        with mock.patch("sys.stdin", io.StringIO("".join(f"{line}\n" for line in typed))):
            output = Output(*in_one_process(*words[1:], *extra_options))
        if not is_faulty:
            return output
        status = output.status if self.status is None else self.status
        return Output(status, output.out.replace(*self.replacement, 1), output.err)


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def make_result(text, status=1, **data):
    return laws.Result("", Output(status, text, ""), {"verdict": {"text": text}, **data})


@pytest.mark.slow
@pytest.mark.parametrize("step", [RUN, STEPPING, SEARCH], ids=lambda step: step.kind)
def test_a_case_holds_without_a_fault(step):
    assert try_case(FaultyShell(), [step]) == trial.Trial(done=[step.kind])


@pytest.mark.parametrize(
    ("law", "step", "fault"),
    [
        (laws.no_hang, RUN, {"status": -9}),
        (laws.status_is_documented, RUN, {"status": 3}),
        (laws.no_framework_error, RUN, {"replacement": ("Results", "Traceback (most recent")}),
        (laws.no_python_jargon, RUN, {"replacement": ("Results", "<Ping object at 0x7f>")}),
        (laws.text_json_and_status_agree, RUN, {"status": 1}),
        (laws.replay_has_the_same_verdict, RUN, {"trigger": "--replay", "status": 2}),
        (laws.stepping_changes_nothing, STEPPING, {"extra_options": ("--latency", "3:3")}),
        (laws.search_has_the_status_of_its_verdict, SEARCH, {"trigger": "explore", "status": 1}),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_a_fault_breaks_its_law(law, step, fault):
    shell = FaultyShell(**{"trigger": "--record", **fault})
    assert try_case(shell, [step]).fault.law == law.__name__


def test_a_step_back_that_changes_a_device_is_a_fault():
    looks = ["", "pongs 1\n", "Back to step 2\n", "pongs 2\n", ""]
    output = Output(0, f"There is no command '{laws.FENCE}'\n".join(looks), "")
    with pytest.raises(laws.Fault, match="pongs 1 <> pongs 2"):
        laws.back_and_forward_restore(Shell(), output)


@pytest.mark.parametrize(
    "verdicts",
    [
        ("Deadlock; Ring is not meant to survive crashes", "Deadlock"),
        ("Deadlock", "Deadlock; Ring may assume that at most 1 device crashes"),
        ("not meant to survive crashes and delays", "not meant to survive crashes"),
    ],
)
def test_an_excuse_on_one_side_only_is_a_fault(verdicts):
    with pytest.raises(laws.Fault):
        laws.replay_names_the_same_excuse(Shell(), *map(make_result, verdicts))


def test_a_replay_that_violates_another_property_is_a_fault():
    search = make_result("agreement is violated", counterexample={"property": "agreement"})
    violation = {"name": "validity", "outcome": "violated", "reason": "nobody proposed 7"}
    replay = make_result("Finished, but nobody proposed 7", properties=[violation])
    with pytest.raises(laws.Fault, match="agreement <> "):
        laws.replay_names_the_same_violation(Shell(), search, replay)


def test_other_points_in_a_class_are_a_fault():
    case = {"name": "all_agree", "outcome": "failed", "points": 0}
    stored = Path("out/grades.results/ada.json")
    stored.parent.mkdir(parents=True)
    stored.write_text(json.dumps({"verdicts": [{**case, "points": 0.75}]}), "utf-8")
    shell = Shell()
    shell.execute = lambda *_: Output(0, "1 graded", "")
    grade = make_result("0 of 1 points", cases=[case], points=0)
    with pytest.raises(laws.Fault, match="all_agree"):
        laws.class_gives_the_same_grade(shell, Step("grade", "--lecture 6"), grade)


def test_shrinking_keeps_only_the_option_that_matters():
    shell = FaultyShell(trigger="--fifo", status=3)
    steps = [replace(RUN, options=("--quiet", "--fifo", "--check all")), SEARCH]
    fault = shrink(shell, steps, try_case(shell, steps).fault)
    assert f"{RUN.subject} --fifo --record" in fault.commands[-1]


@pytest.mark.parametrize(("refused_count", "passes"), [(1, True), (2, False)])
def test_a_batch_fails_if_most_of_its_cases_are_refused(refused_count, passes, monkeypatch, capsys):
    refused = replace(RUN, options=("--loss 7",))
    monkeypatch.setattr(trial, "draw_case", lambda seed: [refused if seed < refused_count else RUN])
    assert try_seeds(FaultyShell(), range(3)) == passes
    assert f"Refused: run {refused_count}" in capsys.readouterr().out


@pytest.mark.slow
def test_a_seed_gives_the_same_case_again():
    assert all(draw_case(seed) == draw_case(seed) for seed in range(len(KINDS)))
