"""How a failure is put into words: where, what, what to try."""

import json
from pathlib import Path

import pytest

from emulators.engine.kernel.decisions import Recording
from emulators.engine.simulation.hints.error_hints import hint_for_error
from emulators.support.base.errors import (
    Failure,
    StudentError,
    format_grouped_failures,
    location_of_error,
)
from emulators.support.base.source_locations import SourceLocation
from tests.framework.command_line import ROOT

HERE = Path(__file__).relative_to(ROOT).as_posix()
BROKEN = ROOT / "homework.py"


@pytest.fixture(autouse=True)
def in_the_project(monkeypatch):
    monkeypatch.chdir(ROOT)


# -- places


@pytest.mark.parametrize(
    ("mistake", "place"),
    [
        (lambda: int("x" + str(1 / 0)), HERE),
        (lambda: json.loads("{"), HERE),
        (lambda: Recording(None).below(3), HERE),
        (lambda: compile("x = 1\ny = = 2\n", str(BROKEN), "exec"), "homework.py, line 2"),
    ],
    ids=["their own", "of a library", "of the framework", "syntax"],
)
def test_an_error_is_placed_where_the_student_wrote_or_called_it(mistake, place):
    with pytest.raises(BaseException) as caught:  # noqa: PT011
        mistake()
    assert str(location_of_error(caught.value)).startswith(place)
    assert location_of_error(StudentError("made here, raised nowhere")) is None


# -- reports

PLACE = SourceLocation(HERE, 1, "run")


def test_the_same_mistake_of_many_is_one_short_report():
    same = [Failure(device, "in round 1", f"KeyError: {device}", PLACE) for device in range(100)]
    other = Failure(3, "in round 1", "it bent", PLACE)
    first, second = format_grouped_failures([*same, other])
    assert first.endswith("\n  the same in devices 1, 2, 3, 4, 5, 6, 7, 8, 9, 10 and 89 more")
    assert second.startswith("Device 3 failed")


@pytest.mark.parametrize(("failing", "ending"), [((4, 4), ""), ((4, 2, 4, 2), "in device 2")])
def test_a_report_names_a_device_that_repeats_its_mistake_only_once(failing, ending):
    failures = [Failure(device, "in round 1", "it bent", PLACE) for device in failing]
    (report,) = format_grouped_failures(failures)
    assert report.partition("the same ")[2] == ending


# -- words


def test_who_opens_a_file_of_the_project_from_elsewhere_is_told_where_to_start():
    hints = [
        hint_for_error(FileNotFoundError(2, "", name)) for name in ("ex9data/books.zip", "no/such")
    ]
    assert hints == ["start the run in the project folder, where ex9data/books.zip is", ""]
