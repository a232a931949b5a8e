"""The table of lectures fits the exercise files and the texts."""

import pytest

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import ROOT, refusal
from tests.untouched import read_published_digests


def test_lectures_are_listed_in_the_order_of_their_numbers_and_have_all_files():
    files = {name.removesuffix(".py") for name in read_published_digests()} - {
        "__init__",
        "server",
        "emulators",
    }
    assert list(BUILTIN_COURSE) == sorted(BUILTIN_COURSE)
    assert files == {lecture.file for lecture in BUILTIN_COURSE.values()} - {""}


@pytest.mark.parametrize("number", BUILTIN_COURSE)
def test_every_lecture_has_a_text_its_file_its_limits_and_its_networks(number):
    lecture = BUILTIN_COURSE[number]
    assert lecture.number == number
    assert (ROOT / "docs" / "lectures" / f"{number:02}.md").is_file()
    assert lecture.limits.rounds
    assert lecture.limits.time
    assert lecture.limits.messages
    if lecture.file:
        there = find_algorithms(ROOT / "exercises" / f"{lecture.file}.py")
        assert set(lecture.fixed_size_algorithms[:1]) <= set(there), "the site opens with this one"


def test_a_requirement_follows_the_settings_of_the_run():
    given = ("--lecture", 8, "--algorithm", "GfsNetwork", "--devices", 6)
    assert "needs at least 12 devices: 1 master, 10 chunk servers" in refusal(
        *given, "--set", "NUMBER_OF_CHUNKSERVERS=10"
    )
