"""Plugin for pytest that grades the submission in ``--exercises DIR``, for ``--lecture N``.

A case needs no pytest, and `exercise_runner.py grade` works without it. Here a test function that
is a case is collected once for each of its algorithms, and its verdict becomes pytest's.
"""

from __future__ import annotations

from collections.abc import Generator
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Any

import pytest

from emulators.course.catalog import current_course, using_course
from emulators.course.earlier_templates import TEMPLATES
from emulators.errors import UsageError
from emulators.grading.grader import Judging, prepare_data
from emulators.grading.reports.text_and_json import text_of
from emulators.grading.submission import Submission
from emulators.grading.suites import cases_of, lecture_of, names_for, suite
from emulators.grading.verdict import Outcome, Verdict

_judgings = pytest.StashKey[dict[int, Judging]]()
_OPTIONS: dict[str, dict[str, Any]] = {
    "--exercises": {"metavar": "DIR", "help": "folder of the exercise files to grade"},
    "--lecture": {"metavar": "N", "type": int, "help": "grade this lecture only"},
    "--algorithm": {
        "action": "append",
        "metavar": "NAME",
        "help": "as for exercise_runner.py grade",
    },
    "--template": {"choices": TEMPLATES, "help": "as for exercise_runner.py grade"},
    "--grading-seeds": {"metavar": "N", "type": int, "help": "how many runs of each test"},
    "--grading-out": {"metavar": "DIR", "help": "folder for the recordings of what failed"},
}


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that say which submission and lecture to grade."""
    group = parser.getgroup("grading", "grading of exercise files")
    for name, how in _OPTIONS.items():
        group.addoption(name, **how)


def _option(config: pytest.Config, name: str) -> Any:
    return config.getoption(name, None)  # None where the tests of the framework run too


@pytest.fixture
def submission(request: pytest.FixtureRequest) -> Any:
    """Fixture: the case to test."""
    return request.param


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Ignore the suites of all lectures except the chosen one."""
    wanted, lecture = _option(config, "--lecture"), lecture_of(collection_path)
    if wanted is None or lecture is None or lecture == wanted:
        return None
    return True


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Create one test for each algorithm of a case."""
    cases = cases_of(metafunc.function)
    if cases:
        ids = [case.algorithm for case in cases]
        metafunc.parametrize("submission", cases, ids=ids, indirect=True)


def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Test a case with the grader, instead of calling its function."""
    if not cases_of(pyfuncitem.function):
        return None
    case: Any = pyfuncitem.callspec.params["submission"]
    with _in_course_of(pyfuncitem.path):
        judging = _judging(pyfuncitem.config, lecture_of(pyfuncitem.path) or 0)
        if not judging.is_asked_for(case):
            pytest.skip("--algorithm asks for another one")
        _end_test(judging.verdict(case))
    return True


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Import a suite within its course, and report a mistake in it in one line."""
    lecture = lecture_of(collector.path)
    if lecture is None:
        return (yield)
    with _in_course_of(collector.path):
        report = yield
        try:
            if report.failed:
                suite(lecture)
        except UsageError as error:
            report.longrepr = str(error)
    return report


def _in_course_of(file: Path) -> AbstractContextManager[object]:
    """Return a context manager for the course in which a suite lies."""
    folder = file.resolve().parent.parent.parent
    is_known = any(folder.samefile(home) for home in current_course().homes)
    return (
        using_course(folder) if not is_known and (folder / "exercises").is_dir() else nullcontext()
    )


def _judging(config: pytest.Config, lecture: int) -> Judging:
    made = config.stash.setdefault(_judgings, {})
    if lecture not in made:
        made[lecture] = _new_judging(config, lecture)
    return made[lecture]


def _new_judging(config: pytest.Config, lecture: int) -> Judging:
    out = _option(config, "--grading-out")
    submission = Submission(
        lecture,
        Path(_option(config, "--exercises") or current_course().exercises),
        seeds=_option(config, "--grading-seeds"),
        out=Path(out) if out else None,
        rests_on=_option(config, "--template") or "",
        pages=False,
    )
    names: dict[str, str] = {}
    try:
        cases = suite(lecture)
        for asked in _option(config, "--algorithm") or ():
            names |= names_for(asked, cases, submission.algorithms())
    except UsageError as error:
        raise pytest.UsageError(str(error)) from None
    prepare_data(lecture)
    return Judging(cases, submission.named(names))


def _end_test(verdict: Verdict) -> None:
    """End the test as passed, failed or skipped, according to a verdict."""
    if verdict.outcome is Outcome.PASSED:
        return
    if verdict.outcome in (Outcome.NOT_YET_IMPLEMENTED, Outcome.NOT_ASKED):
        pytest.skip(f"{verdict.outcome}: {verdict.happened}")
    text = text_of(verdict)
    pytest.fail(f"{verdict.outcome}\n{text}", pytrace=False)


def pytest_report_teststatus(report: Any, config: pytest.Config) -> tuple[str, str, str] | None:
    """Count cases that are not implemented yet separately from skipped ones."""
    reason = report.longrepr[2] if report.skipped and isinstance(report.longrepr, tuple) else ""
    words = str(Outcome.NOT_YET_IMPLEMENTED)
    if words in reason:
        return words, "t", words.upper()
    return None


def pytest_report_header(config: pytest.Config) -> str | None:
    """Return the line that says which submission is graded."""
    lecture = _option(config, "--lecture")
    folder = _option(config, "--exercises")
    if folder is None and lecture is None:
        return None
    titles = {known.number: known.title for known in current_course().usable()}
    title = f", lecture {lecture}: {titles[lecture]}" if lecture in titles else ""
    return f"submission: {folder or current_course().exercises}{title}"
