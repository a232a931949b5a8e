"""The report of a failure names only the exemptions of the check that has failed."""

import json

import pytest

from emulators.api.lectures import Property
from emulators.api.suites import case
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.mutants import load_mutants
from tests.framework.command_line import command
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts
from tests.framework.teaching.grading.test_what_was_checked import verdict_of

PROPERTIES = """
from emulators.api.lectures import Property

class Lenient(Property):
    "Anything goes."
    def end(self, run): pass
    def exempt(self): return {0: "it lies", 1: "it need not decide"}

class Strict(Property):
    "Device 1 decides."
    def end(self, run): self.violated("device 1 never decides")
    def exempt(self): return {0: "it lies"}
"""


class Lenient(Property):
    """Anything goes."""

    def end(self, run):
        pass

    def exempt(self):
        return {1: "it need not decide"}


class Strict(Property):
    """Device 1 decides."""

    def end(self, run):
        self.violated("device 1 never decides")

    def exempt(self):
        return {0: "it lies"}


def lenient(run):
    run.exempt(1, "it need not decide")


def strict(run):
    run.exempt(0, "it lies")
    return "device 1 never decides"


@pytest.mark.parametrize(
    "checks", [(Lenient, Strict), (Lenient, strict), (lenient, Strict), (strict, lenient)]
)
def test_failed_case_names_only_its_own_exemptions(checks, tmp_path):
    verdict = verdict_of(handed_in(tmp_path), *checks)
    assert verdict.evidence.exempt == "device 0 (it lies)"
    assert "need not" not in verdict.looked_at


def test_exception_has_no_exemptions(tmp_path):
    verdict = verdict_of(handed_in(tmp_path, then="1 / 0"), Lenient, lenient)
    assert verdict.evidence.exempt == ""


def test_loop_over_runs_keeps_its_exemptions(tmp_path):
    @case("PingPong")
    def test_it(submission):
        """Nothing is sent."""
        runs = submission.runs(devices=(2,), seeds=1).with_checks(lenient)
        for run in runs:
            run.exempt(0, "it lies")
            raise runs.blame(run, violation=run.wrong("device 1 sends"))

    [verdict] = verdicts(handed_in(tmp_path), get_cases(test_it))
    assert verdict.evidence.exempt == "device 0 (it lies)"


@pytest.mark.parametrize(
    ("names", "then", "exempt"),
    [
        (["Lenient"], "pass", {0, 1}),
        (["Lenient", "Strict"], "pass", {0}),
        (["Lenient"], "1 / 0", set()),
    ],
)
def test_failed_run_exempts_only_blameless_devices(names, then, exempt, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    handed_in(tmp_path, then=then)
    (tmp_path / "checks.py").write_text(PROPERTIES, encoding="utf-8")
    checks = ",".join(f"checks.py:{name}" for name in names)
    options = ("--lecture=0", "--algorithm=PingPong", "--exercises=.", "--json=run.json")
    answer = command(*options, "--check", checks)
    properties = json.loads((tmp_path / "run.json").read_text(encoding="utf-8"))["properties"]
    assert {entry["device"] for verdict in properties for entry in verdict["exempt"]} == exempt
    assert ("need not" in answer.out) == (1 in exempt)


@pytest.mark.very_slow
def test_bank_that_fails_for_not_deciding_is_not_exempt(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    [mutant] = [
        mutant for mutant in load_mutants(19) if mutant.name == "only_a_commit_is_passed_on"
    ]
    mutant.write(tmp_path)
    options = ("--lecture=19", "--algorithm=CooperativeCommit", "--exercises=.")
    report = command("grade", *options)
    replay = command("--replay", min(tmp_path.glob("grading/*.jsonl")), "--exercises=.")
    for answer in (report, replay):
        assert "never commits or aborts" in answer.out
        assert "need not decide" not in answer.out
