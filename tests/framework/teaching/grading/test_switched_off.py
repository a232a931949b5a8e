"""A device that a suite only keeps out of a run is not said to crash."""

import json

import pytest

from emulators.api.suites import case
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.reports.text_report import format_verdict
from tests.framework.command_line import command, words_of
from tests.framework.teaching.grading.small_submissions import all_say_the_same, handed_in, verdicts


def describe_failure(folder, **crash):
    """Return what the report, its page and its replay say about a run without device 2."""

    @case("PingPong")
    def test_without_one(submission):
        """All devices say the same."""
        network = {"crash": [{"device": 2, "at": "0r", **crash}]}
        submission.runs(devices=(3,), seeds=1, network=network).satisfy(all_say_the_same)

    submission = handed_in(folder, says="self.index", out=folder / "out")
    [verdict] = verdicts(submission, get_cases(test_without_one))
    replay = command(*words_of(verdict.evidence.replay)[2:], "--show-all")
    assert replay.status == 1
    page = json.dumps(verdict.evidence.played, default=repr)
    return format_verdict(verdict), page, replay.out


@pytest.mark.parametrize("more", [{}, {"recovery": "1r"}], ids=["for good", "for a while"])
def test_a_switched_off_device_is_not_said_to_crash(tmp_path, more):
    report, page, replay = describe_failure(tmp_path, off=True, **more)
    for text in (report, page, replay):
        assert "crash" not in text.replace(tmp_path.name, "")
    assert "switched off" not in report
    assert "restart" not in report + replay
    assert ("is switched on" in page) == bool(more)
    assert "Device 2 is switched off" in replay


def test_a_real_crash_at_the_start_is_shown(tmp_path):
    report, page, replay = describe_failure(tmp_path)
    assert "Device 2 crashes" in report
    assert "crashed" in page
    assert "Device 2 crashes" in replay
