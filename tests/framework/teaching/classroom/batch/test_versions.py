"""Work that was changed on its way to the grader, and then does not load, needs a look."""

from dataclasses import replace

import pytest

from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.batch.versions import choose_version

PASSED = ("passed", "")
WRONG = ("failed", "device 1 knows too little")
BROKEN = ("could not run", "invalid syntax")
LACKING = ("failed", "NameError: name 'N'")


def record(ends):
    verdicts = [
        {"name": str(number), "outcome": outcome, "happened": happened}
        | {"most": 1, "points": int(outcome == "passed")}
        for number, (outcome, happened) in enumerate(ends)
    ]
    return GradingRecord("anna", "", 1, "", verdicts, problem="" if ends else "its process ended")


@pytest.mark.parametrize("is_extract", [True, False])
@pytest.mark.parametrize(
    ("versions", "is_unloaded"),
    [
        ([[BROKEN, ("not asked", "")]], True),
        ([[]], True),
        ([[PASSED, LACKING]], True),
        ([[BROKEN], [BROKEN]], True),
        ([[PASSED, WRONG], [BROKEN, BROKEN]], True),
        ([[PASSED], [BROKEN]], False),
        ([[WRONG, BROKEN]], False),
    ],
)
def test_only_changed_work_that_does_not_load_needs_a_look(versions, is_unloaded, is_extract):
    entries = [Entry("anna", claim=(n,), is_extract=is_extract) for n in range(len(versions))]
    result = choose_version(entries, list(map(record, versions)))
    assert result.undecided == (is_extract and is_unloaded)


@pytest.mark.parametrize(("ends", "is_open"), [([PASSED], False), ([PASSED, WRONG], True)])
def test_a_rival_that_times_out_matters_only_if_it_could_do_better(ends, is_open):
    entries = [Entry("anna", file="new.py", claim=(0,)), Entry("anna", file="old.py", claim=(1,))]
    result = choose_version(entries, [record(ends), replace(record([]), timed_out=True)])
    assert (result.timed_out, "old.py" in result.problem) == (is_open, is_open)


def test_rival_that_lacks_a_module_keeps_its_name():
    entries = [Entry("anna", file="new.py", claim=(0,)), Entry("anna", file="old.py", claim=(1,))]
    rival = replace(record([BROKEN]), missing_modules=["plots"])
    result = choose_version(entries, [record([WRONG]), rival])
    assert (result.needs_a_look, result.missing_modules) == (True, ["plots"])
