"""The laws can fail. Each gets a framework with a fault, or the output of one."""

import io
import json
from dataclasses import dataclass, replace
from pathlib import Path
from unittest import mock

import pytest

from tests.framework.combinations import laws, trial
from tests.framework.combinations.cases import KINDS, SOLUTIONS, Step, draw_case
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


def make_result(text, status=1, tone="bad", line="", **data):
    defaults = {"verdict": {"text": text, "tone": tone}, "properties": [], "failures": []}
    defaults["ended"] = "done"
    return laws.Result(line, Output(status, text, ""), defaults | data)


def make_grade(outcome, points=0):
    case = {"name": "all_agree", "outcome": outcome, "points": 0, "bonus": False, "given": False}
    case["happened"] = "nothing"
    result = make_result(f"{points} of 1 points: …", cases=[case], points=points)
    result.data["tone"] = "bad"
    return result


def make_round_trip(answer):
    parts = ["", "pongs 1\n", f"{answer}\n", "pongs 2\n", ""]
    return Output(0, f"There is no command '{laws.FENCE}'\n".join(parts), "")


@dataclass
class CannedShell(Shell):
    """It gives the same answer to every command."""

    answer: laws.Result | None = None

    def execute(self, words, typed, fresh):
        Path("out/result.json").write_text(json.dumps(self.answer.data), "utf-8")
        return self.answer.output


@pytest.mark.slow
@pytest.mark.parametrize("step", [RUN, STEPPING, SEARCH], ids=lambda step: step.kind)
def test_a_case_holds_without_a_fault(step):
    assert try_case(FaultyShell(), [step]) == trial.Trial(done=[step.kind])


FAULTY_COMMANDS = [
    (laws.no_hang, RUN, {"status": -9}),
    (laws.status_is_documented, RUN, {"status": 3}),
    (laws.no_framework_error, RUN, {"replacement": ("Results", "Traceback (most recent")}),
    (laws.no_python_jargon, RUN, {"replacement": ("Results", "<Ping object at 0x7f>")}),
    (laws.run_can_be_explained, RUN, {"replacement": ("Results", "It could not be traced")}),
    (laws.replay_does_not_depart, RUN, {"replacement": ("Results", "The replay departs from")}),
    (laws.text_json_and_status_agree, RUN, {"status": 1}),
    (laws.replay_has_the_same_verdict, RUN, {"trigger": "--replay", "status": 2}),
    (laws.stepping_changes_nothing, STEPPING, {"extra_options": ("--latency", "3:3")}),
    (laws.search_has_the_status_of_its_verdict, SEARCH, {"trigger": "explore", "status": 1}),
    (
        laws.complete_search_covers_plain_runs,
        SEARCH,
        {"trigger": "--max-rounds", "extra_options": ("--crash", "0@0r")},
    ),
]

RECORDING = "out/0.jsonl"
GOOD = make_result("Finished", 0, "good")
NO_CRASHES = f"{laws.EXCUSE}no crashes"
DEADLOCK = make_result("Deadlock")
OFFER = make_result(f"python3 exercise_runner.py --replay {RECORDING}")
AGREEMENT = make_result("agreement is violated", counterexample={"property": "agreement"})
VALIDITY = make_result("Finished, but…", properties=[{"name": "validity", "outcome": "violated"}])
TYPED_SEARCH = make_result(f"{laws.SEARCH_HAS_FOUND}\nDeadlock\nFinished", 0, "good")
EVIDENCE = {"name": "all_agree", "happened": "nothing", "evidence": {"replay": OFFER.output.out}}
GRADING = Step("grade", "--lecture 6")
SOLUTION = replace(GRADING, submission="solution")
FAILED = make_grade("failed")
TODO_UNLISTED = replace(
    make_result(f"{laws.UNFINISHED} vote; count", 0, "open"),
    output=Output(0, f"{laws.UNFINISHED}\n  vote (exercise6.py, line 9)\n", ""),
)

WRONG_OUTPUTS = [
    # the law, its arguments, the answer to its own commands, and a part of what it observes
    (laws.json_is_written, [Path("missing.json"), GOOD.output], None, "Finished"),
    (laws.follow_up_is_refused_for_a_reason, [laws.Refused("damaged")], None, "damaged"),
    (laws.text_json_and_status_agree, [TODO_UNLISTED], None, "count <> Not implemented yet: vote"),
    (laws.green_means_right, [make_result("Finished, but…", 0)], None, "status 0, bad"),
    (laws.green_means_right, [make_result("Not finished", 0, "open")], None, "status 0, open"),
    (laws.green_means_right, [make_result("", 0, "open", ended="failed")], None, "ended failed"),
    (
        laws.verdict_names_a_missed_crash,
        [make_result("Finished", line="--crash 1@5", statistics={"crashes": 0})],
        None,
        "Finished",
    ),
    (
        laws.sweep_has_the_status_of_its_runs,
        [RUN, make_result("", 0, seed=1, seeds=2)],
        DEADLOCK,
        "0 <> [1, 1]",
    ),
    (laws.printed_command_works, [OFFER], GOOD, "<> Finished"),
    (laws.replay_has_the_same_verdict, [RUN, GOOD, RECORDING], DEADLOCK, "Finished <> Deadlock"),
    (laws.same_seed_gives_same_bytes, [GOOD, (), RECORDING], DEADLOCK, "Finished <> Deadlock"),
    (laws.solution_is_not_blamed, [Step("run", SOLUTIONS), DEADLOCK], GOOD, "Deadlock"),
    (laws.back_and_forward_restore, [make_round_trip("Back to step 2")], None, "1 <> pongs 2"),
    (laws.undo_and_redo_restore, [make_round_trip("Undone")], None, "1 <> pongs 2"),
    (laws.fruitless_typed_search_changes_nothing, [make_round_trip("Cannot tell")], None, "1 <>"),
    (
        laws.typed_search_leads_to_its_failure,
        [replace(STEPPING, typed=("EXPLORE",)), TYPED_SEARCH],
        None,
        "Deadlock <> Finished",
    ),
    (laws.saved_run_replays, [STEPPING], make_result("damaged", 2), "refused"),
    (laws.fruitless_search_leaves_the_file_alone, [RECORDING, b"earlier"], None, "has changed"),
    (
        laws.failing_run_can_be_shrunk,
        [Step("stress", f"--replay {RECORDING}"), make_result("It cannot be shrunk", 3)],
        DEADLOCK,
        "shrunk <> Deadlock",
    ),
    (laws.counterexample_replays, [AGREEMENT, GOOD], None, "<> Finished"),
    (laws.todo_is_no_counterexample, [AGREEMENT, make_result(laws.UNFINISHED)], None, "<> Not"),
    (laws.replay_names_the_same_violation, [AGREEMENT, VALIDITY], None, "agreement <> "),
    (laws.replay_names_the_same_excuse, [DEADLOCK, make_result(NO_CRASHES)], None, "<> the"),
    (laws.sweep_has_the_status_of_its_rows, [make_result("", 0, rows=[{"failed": 1}])], None, "0"),
    (laws.export_is_written, [Path("out/empty.svg"), GOOD.output], None, "no element"),
    (laws.grade_adds_up, [make_grade("failed", points=1)], None, "1 of 1"),
    (laws.template_does_not_fail, [replace(GRADING, submission="template"), FAILED], None, "all_"),
    (laws.solution_passes, [SOLUTION, make_grade("could not run")], None, "could not run"),
    (laws.solution_passes, [SOLUTION, make_grade("passed")], None, "0 of 1"),
    (laws.mutant_fails, [replace(GRADING, must_fail=True), make_grade("passed")], None, "0 of 1"),
    (laws.evidence_shows_the_failure, [EVIDENCE], GOOD, "<> Finished"),
    (laws.pytest_gives_the_same_grade, [GRADING, FAILED], GOOD, "<> status 0"),
    (laws.class_gives_the_same_grade, [GRADING, FAILED], GOOD, "0.75"),
]


def name_law(value):
    return getattr(value, "__name__", "")


def test_each_law_is_broken_here():
    assert {law.__name__ for law, *_ in FAULTY_COMMANDS + WRONG_OUTPUTS} == set(laws.LAW_NAMES)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("law", "step", "fault"), FAULTY_COMMANDS, ids=name_law)
def test_a_fault_breaks_its_law(law, step, fault):
    shell = FaultyShell(**{"trigger": "--record", **fault})
    assert try_case(shell, [step]).fault.law == law.__name__


@pytest.mark.slow
@pytest.mark.parametrize("step", [RUN, STEPPING], ids=lambda step: step.kind)
def test_a_broken_invariant_is_a_fault(step, monkeypatch):
    monkeypatch.setattr(
        "emulators.engine.simulation.timing.round_timing.RoundTiming.put", mock.Mock()
    )
    fault = try_case(FaultyShell(), [step]).fault
    assert fault.law == laws.no_framework_error.__name__


@pytest.mark.parametrize(("law", "arguments", "answer", "observation"), WRONG_OUTPUTS, ids=name_law)
def test_wrong_output_breaks_its_law(law, arguments, answer, observation):
    stored = Path("out/grades.results/ada.json")
    stored.parent.mkdir(parents=True)
    case = {"name": "all_agree", "outcome": "failed", "points": 0.75}
    stored.write_text(json.dumps({"verdicts": [case]}), "utf-8")
    for name in (RECORDING, laws.SAVED_RUN, "out/empty.svg"):
        Path(name).touch()

    with pytest.raises(laws.Fault) as raised:
        law(CannedShell(answer=answer), *arguments)
    assert raised.value.law == law.__name__
    assert observation in raised.value.observation


@pytest.mark.slow
@pytest.mark.parametrize(
    ("step", "confirmation"),
    [
        (replace(SEARCH, options=("--losses 1",)), "search.explore.run_search.confirm_by_replay"),
        (Step("stress", RUN.subject, ("--faults loss",)), "commands.stress.confirm"),
    ],
    ids=["explore", "stress"],
)
def test_a_counterexample_that_is_not_confirmed_is_a_fault(step, confirmation):
    with mock.patch(f"emulators.{confirmation}", return_value=None):
        assert try_case(FaultyShell(), [step]).fault.law == laws.replay_does_not_depart.__name__


def test_only_some_reasons_excuse_the_refusal_of_a_follow_up():
    assert try_case(FaultyShell(), [RUN, Step("explore", "--step 999")]).fault is None
    fault = try_case(FaultyShell(), [RUN, Step("explore", "--step 0 --losses many")]).fault
    assert fault.law == laws.follow_up_is_refused_for_a_reason.__name__


@pytest.mark.parametrize(
    "verdicts",
    [
        (f"Deadlock; {NO_CRASHES}", "Deadlock"),
        ("Deadlock", f"Deadlock; {laws.EXCUSE}that at most 1 device crashes"),
        (f"{NO_CRASHES} and no delays", NO_CRASHES),
    ],
)
def test_an_excuse_on_one_side_only_is_a_fault(verdicts):
    with pytest.raises(laws.Fault):
        laws.replay_names_the_same_excuse(Shell(), *map(make_result, verdicts))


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
