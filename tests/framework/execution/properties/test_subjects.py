"""Our properties and suites say what their violations are about."""

import ast

import pytest

from emulators.execution.properties import subjects as about
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.series.runs import Runs
from tests.framework.command_line import ROOT

FOLDERS = ("emulators/execution/properties/textbook", "lectures", "tests/lectures")


@pytest.mark.slow
def test_every_report_of_a_violation_names_subjects_or_events():
    texts = {
        path: path.read_text("utf-8") for name in FOLDERS for path in (ROOT / name).rglob("*.py")
    }
    bare = [
        f"{path.relative_to(ROOT)}:{call.lineno}"
        for path, text in texts.items()
        if ".violated(" in text or ".wrong(" in text
        for call in ast.walk(ast.parse(text))
        if isinstance(call, ast.Call)
        and getattr(call.func, "attr", "") in ("violated", "wrong")
        and ast.unparse(call.func) in ("self.violated", "run.wrong")
        and len(call.args) < 2
        and not any(keyword.arg == "about" for keyword in call.keywords)
    ]
    assert bare == []


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("lecture", "name", "kinds"),
    [
        (1, "stops_one_short", [about.DEVICE, about.IGNORED]),
        (2, "new_rows_only", [about.VALUE, about.IGNORED]),
        (3, "compares_as_lists", [about.CALL]),
        (6, "decision_is_not_told", [about.MISSING, about.DEVICE]),
        (7, "answers_do_not_silence", [about.IGNORED, about.MESSAGE]),
    ],
)
def test_a_failed_case_passes_on_what_it_is_about(lecture, name, kinds, tmp_path, monkeypatch):
    blamed = []
    blame = Runs.blame

    def noting(runs, run, *more, **named):
        blamed.append(run)
        return blame(runs, run, *more, **named)

    monkeypatch.setattr(Runs, "blame", noting)
    mutant = next(mutant for mutant in load_mutants(lecture) if mutant.name == name)
    assert mutant.find_misses(load_cases(lecture), mutant.write(tmp_path), mutant.seed) == []
    assert [subject.kind for subject in blamed[0].violations[0].about] == kinds
