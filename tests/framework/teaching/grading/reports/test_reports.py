"""Every form of a report fits what its readers document."""

import json
import re
import xml.etree.ElementTree as ET
from dataclasses import replace
from html.parser import HTMLParser
from unittest.mock import ANY

import pytest

from emulators.support.base.errors import UsageError
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.course_platforms import REPORT_FORMATS, write_report
from emulators.teaching.grading.reports.text_report import format_summary
from emulators.views.export.html_page import encode_json_for_html, render_player
from tests.framework.command_line import command
from tests.framework.teaching.grading.small_submissions import handed_in, report


@pytest.fixture
def failed(tmp_path):
    return report(handed_in(tmp_path, says="f'<b>&\\x01{self.index}'"))


@pytest.fixture
def passed(tmp_path):
    return report(handed_in(tmp_path))


def values(made, form):
    return json.loads(REPORT_FORMATS[form](made))


class Page(HTMLParser):
    """Notes texts and attributes of a page, whose tags must be closed in order."""

    def __init__(self, text):
        super().__init__()
        self.open = []
        self.text = ""
        self.attributes = []
        self.feed(text)
        assert self.open == []

    def handle_starttag(self, tag, attrs):
        self.attributes += attrs
        if tag not in ("meta", "rect", "path", "circle", "polygon"):
            self.open.append(tag)

    def handle_startendtag(self, tag, attrs):
        self.attributes += attrs

    def handle_endtag(self, tag):
        assert self.open.pop() == tag

    def handle_data(self, data):
        self.text += data


UNUSUAL = {
    "emoji": "'😀' + str(self.index)",
    "half a character": "'\\ud800' + str(self.index)",
    "what terminals obey": "'\\x1b[2J\\x00\\u202e' + str(self.index)",
    "the end of marked text": "']]></pre></script>```' + str(self.index)",
    "a megabyte": "'x' * 999_000 + str(self.index)",
}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("says", UNUSUAL.values(), ids=UNUSUAL)
def test_whatever_a_device_prints_can_be_written_and_read_in_every_form(says, tmp_path):
    made = report(handed_in(tmp_path, says=says))
    embedded_player = encode_json_for_html(render_player())
    for form in REPORT_FORMATS:
        write_report(made, form, tmp_path / "report")
        text = (tmp_path / "report").read_text(encoding="utf-8")
        assert len(text) < 20_000 + (len(embedded_player) if form == "html" else 0)
        assert not re.search("[\x00-\x08\x0b-\x1f\u202e]", text)
        {"junit": ET.fromstring, "html": Page}.get(form, json.loads)(text)


def test_a_file_that_cannot_be_written_is_one_line(passed, tmp_path):
    with pytest.raises(UsageError, match="cannot write"):
        write_report(passed, "json", tmp_path)


@pytest.mark.parametrize(
    ("then", "counts", "tags"),
    [("pass", "101", ["failure", "skipped"]), ("todo('say it')", "101", ["failure", "skipped"])],
)
def test_junit_counts_what_it_lists(then, counts, tags, tmp_path):
    """After the schema of Surefire, surefire-test-report.xsd. The second case is a bonus."""
    made = report(handed_in(tmp_path, then, says="f'<b>&\\x01{self.index}'"))
    root = ET.fromstring(REPORT_FORMATS["junit"](made))
    (suite,) = root
    numbers = dict(zip(("failures", "errors", "skipped"), counts, strict=True))
    assert root.tag == "testsuites"
    assert suite.attrib == {"name": "lecture 0", "tests": "2", "time": ANY, **numbers}
    cases = suite.findall("testcase")
    assert [set(case.attrib) for case in cases] == [{"name", "classname", "time"}] * 2
    assert [part.tag for case in cases for part in case] == tags
    if then == "pass":
        assert cases[0][0].get("message").startswith("failed: the devices say <b>&\ufffd0")


@pytest.mark.slow
def test_gradescope_adds_a_bonus_on_top(passed, failed):
    """After "Autograder Specifications", output format."""
    of_each = {"status": "passed", "tags": ["PingPong"], "visibility": "visible"}
    first = {"score": 2, "max_score": 2, "name": "All devices say the same thing."}
    second = {"score": 1, "max_score": 0, "name": "All devices say seven."}
    assert values(passed, "gradescope") == {
        "score": 3,
        "execution_time": ANY,
        "output": ANY,
        **dict.fromkeys(("output_format", "test_output_format", "test_name_format"), "text"),
        "visibility": "visible",
        "tests": [
            {**entry, **of_each, "output": ANY, "extra_data": ANY} for entry in (first, second)
        ],
        "extra_data": {"lecture": 0},
    }
    assert {test["status"] for test in values(failed, "gradescope")["tests"]} == {"failed"}


def test_classroom_has_the_fields_of_version_1(passed, failed):
    told = values(passed, "classroom")
    assert told == {"version": 1, "status": "pass", "max_score": 2, "tests": [ANY, ANY]}
    assert {"name", "status", "score", "message", "test_code"} <= set(told["tests"][0])
    assert [(test["status"], test["score"]) for test in told["tests"]] == [("pass", 2), ("pass", 1)]
    told = values(failed, "classroom")
    assert [told["status"], *(test["status"] for test in told["tests"])] == ["fail"] * 3


def test_classroom_has_the_reason_and_the_total_in_the_field_that_its_reporter_prints(failed):
    first, last = values(failed, "classroom")["tests"]
    assert first["message"]
    assert first["test_code"].endswith(first["message"])
    assert "Your result: 0 of 2 points" in last["test_code"]


@pytest.mark.parametrize("form", ["classroom", "classroom50"])
def test_a_hidden_case_keeps_its_points_for_breaking_only_a_rule(failed, form):
    def scores(hidden):
        verdict = failed.verdicts[0]
        verdict = replace(verdict, case=replace(verdict.case, hidden=hidden), only_rule=True)
        tests = values(replace(failed, verdicts=(verdict,)), form)["tests"]
        return [test["score"] for test in tests]

    assert scores(hidden=True) == scores(hidden=False) != [0]


@pytest.mark.parametrize("outcome", [Outcome.FRAMEWORK_ERROR, Outcome.SUITE_ERROR])
def test_the_total_is_not_final_after_an_error_of_the_grader(passed, outcome):
    first, *others = passed.verdicts
    with_error = replace(passed, verdicts=(replace(first, outcome=outcome), *others))
    assert "not final" in format_summary(with_error)
    assert "not final" not in format_summary(passed)


def test_classroom50_has_all_fields_and_no_other(passed, monkeypatch):
    names = ("CLASSROOM", "ASSIGNMENT", "OWNER", "SUBMISSION_TAG", "COMMIT_URL", "RELEASE_URL")
    for name in names:
        monkeypatch.setenv(name, name.lower())
    told = values(passed, "classroom50")
    assert re.fullmatch(r"[\d-]{10}T[\d:]{8}Z", told.pop("datetime"))
    assert [(test["passed"], test["score"], test["max-score"]) for test in told.pop("tests")] == [
        (True, 2, 2),
        (True, 1, 1),
    ]
    assert told == {
        "schema": "classroom50/result/v1",
        "classroom": "classroom",
        "assignment": "assignment",
        "assignment_type": "individual",
        "owner": "owner",
        "submission": "submission_tag",
        "commit": "commit_url",
        "release": "release_url",
        "review": "commit_url",
        "score": 3,
        "max-score": 3,
    }


def test_classroom50_has_whole_numbers_of_the_same_share(failed):
    first, second = failed.verdicts
    thirds = replace(first, case=replace(first.case, points=1 / 3), outcome=Outcome.PASSED)
    halves = replace(second, case=replace(second.case, points=1.5))
    told = values(replace(failed, verdicts=(thirds, halves)), "classroom50")
    assert (told["score"], told["max-score"]) == (2, 11)


def test_the_page_is_whole_and_asks_for_nothing_from_elsewhere(failed):
    text = REPORT_FORMATS["html"](replace(failed, verdicts=failed.verdicts * 2))
    page = Page(text)
    assert text.count("<title>A run") == 0  # the player is there once, as text
    assert text.count("\\u003ctitle\\u003eA run") == 1
    assert "prefers-color-scheme: dark" in text
    assert not [attribute for attribute in page.attributes if attribute[0] in ("src", "href")]
    assert "the devices say <b>&" in page.text


def test_the_list_of_cases_has_a_long_sentence_whole(tmp_path):
    (tmp_path / "exercise12.py").write_text("")
    listed = command("grade", "--lecture", 12, "--exercises", tmp_path, "--show-all").out
    assert "until it reaches its destination." in " ".join(listed.split())
