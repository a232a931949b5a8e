"""A case is its sentence, its points and its needs; a suite may ask about all schedules."""

import pytest

from emulators.api.suites import Submission, case
from emulators.execution.runs.run import open_recording
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.mutants import SOLUTIONS, load_mutants
from emulators.teaching.grading.outcome import CouldNotRun, Failed, NotYetImplemented


def works(submission):
    """{algorithm} works."""


def test_what_was_given_is_worth_nothing():
    assert get_cases(case("One", given=True, points=5)(works))[0].points == 0


@pytest.mark.parametrize(
    ("judge", "needs", "words"),
    [(lambda submission: None, [], "no docstring"), (works, [print], "is not a case")],
)
def test_a_case_has_a_sentence_and_needs_cases(judge, needs, words):
    with pytest.raises(TypeError, match=words):
        case("One", needs=needs)(judge)


# -- all schedules


def judge(folder, out=None):
    @case("RicartAgrawala", given=True, hint="who lets whom go first?")
    def nobody_meets(submission):
        """RicartAgrawala: no schedule lets two devices in."""
        submission.schedules(states=2_000).satisfy("mutual_exclusion")

    (made,) = get_cases(nobody_meets)
    made.function(Submission(4, folder, out=out).for_case(made))


@pytest.mark.slow
def test_a_schedule_that_violates_a_property_fails_with_a_recording_of_it(tmp_path):
    mutant = next(mutant for mutant in load_mutants(4) if mutant.name == "tie_break_by_stamp_only")
    wrong = mutant.write(tmp_path)
    said = []
    for out in (None, tmp_path / "out"):
        with pytest.raises(Failed) as failed:
            judge(wrong, out)
        said.append((failed.value.happened, failed.value.evidence.trace().lines))
    assert said[0] == said[1]
    assert said[0][1]
    assert "critical section" in said[0][0]
    evidence = failed.value.evidence
    assert evidence.run == "RicartAgrawala, 2 devices, in an order of events found by search"
    assert f"--replay {evidence.recording.as_posix()}" in evidence.replay.replace("'", "")
    open_recording(evidence.recording, wrong)[1].close()


SHARED = """
SEEN = []
class RicartAgrawala(RicartAgrawala):
    def run(self):
        SEEN.append(self.index)
        super().run()
"""


@pytest.mark.slow
@pytest.mark.parametrize("more", ["", SHARED], ids=["right", "the search cannot tell"])
def test_what_is_not_known_to_be_wrong_passes(more, tmp_path):
    source = (SOLUTIONS / "exercise4.py").read_text(encoding="utf-8")
    (tmp_path / "exercise4.py").write_text(source + more, encoding="utf-8")
    judge(tmp_path)


BREAKS = "from emulators.Device import Device\nclass RicartAgrawala(Device): pass\n1 / 0\n"


@pytest.mark.parametrize(("source", "outcome"), [("", NotYetImplemented), (BREAKS, CouldNotRun)])
def test_schedules_of_a_class_that_is_not_there_are_not_searched(source, outcome, tmp_path):
    (tmp_path / "exercise4.py").write_text(source, encoding="utf-8")
    with pytest.raises(outcome):
        judge(tmp_path)
