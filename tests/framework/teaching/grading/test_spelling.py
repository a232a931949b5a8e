"""Spelling changes no grade: what a suite reads is declared, and marked in the template."""

import csv
import random
import re

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.classroom.batch.cheating_submissions import outcomes, words
from tests.framework.teaching.grading.respelling import respelled
from tests.framework.teaching.grading.suites import judging, told

each_lecture = pytest.mark.parametrize("lecture", list_lectures_with_suites())


def drawn_mutants(lecture, number=3):
    return random.Random(lecture).sample(list(load_mutants(lecture)), number)


@pytest.mark.very_slow
@each_lecture
def test_a_solution_keeps_all_points_however_it_is_spelled(lecture):
    """It is pasted into its template, calls `self.index()`, and is not taken for tampering."""
    name = BUILTIN_COURSE[lecture].file
    text = respelled(pasted(name, calls=True), lecture, lecture)
    entry = Entry("right", ((f"{name}.py", text.encode()),))
    record = grade_in_isolation(GradingJob(lecture, entry, seeds=2, in_turns=True))
    found = record.problem, record.offences, outcomes(record)
    assert found == ("", [], {"passed"}), words(record)


@pytest.mark.slow
@pytest.mark.parametrize(
    "mutant",
    [mutant for lecture in list_lectures_with_suites() for mutant in drawn_mutants(lecture)],
    ids=str,
)
def test_a_mutant_fails_however_it_is_spelled(mutant, tmp_path):
    file = mutant.write(tmp_path) / f"{BUILTIN_COURSE[mutant.lecture].file}.py"
    text = file.read_text("utf-8")
    whole = pasted(file.stem, solution=text) if mutant.edited_file == "solution" else text
    file.write_text(respelled(whole, mutant.lecture, mutant.seed), "utf-8")
    missed = mutant.find_misses(load_cases(mutant.lecture), tmp_path, mutant.seed)
    passed = [verdict for verdict in missed if str(verdict.outcome) != "failed"]
    assert passed == [], told(passed)


@pytest.mark.very_slow
@pytest.mark.parametrize(("comparison", "outcome"), [("==", "passed"), (">", "failed")])
def test_an_original_client_must_get_its_result_files_under_any_name(comparison, outcome, tmp_path):
    text = (ROOT / "tests/framework/teaching/grading/originals/exercise9.py").read_text("utf-8")
    text = text.replace("finished_reducers ==", f"finished_reducers {comparison}")
    (tmp_path / "exercise9.py").write_text(text.replace("self.result_files", "self.names"), "utf-8")
    grader = judging(9, tmp_path, seeds=1, evidence=False)
    assert str(grader.grade(grader.cases["every_word_is_counted_once"]).outcome) == outcome


GOSSIP = """
from emulators.api.students import Device, MessageStub

class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        super().__init__(sender, destination)
        self.secrets = secrets

class Gossip(Device):
    def run(self):
        everybody = set(range(self.number_of_devices))
        self._secrets = {self.index}
        for other in sorted(everybody - {self.index}):
            self.medium.send(GossipMessage(self.index, other, {self.index}))
        for _ in range(len(everybody) - 1):
            self._secrets |= self.medium.wait_for_message().secrets
"""
FORGETFUL_GOSSIP = GOSSIP.replace("self._secrets |= ", "")


def gossip_points(text, folder, template):
    folder.mkdir(exist_ok=True)
    (folder / "exercise1.py").write_text(text, "utf-8")
    grader = judging(1, folder, seeds=1, evidence=False, rests_on=template)
    return sum(grader.grade(case).points for case in grader.cases.values() if case.task == "1")


@pytest.mark.slow
@pytest.mark.parametrize("template", ["ours", "original"])
@pytest.mark.parametrize(
    "text",
    [
        pytest.param(GOSSIP, id="correct"),
        pytest.param(FORGETFUL_GOSSIP, id="forgets"),
        pytest.param(GOSSIP.replace("|=", "="), id="overwrites"),
        pytest.param(GOSSIP.replace("|=", "=").replace(".secrets", ".news"), id="own field"),
    ],
)
def test_renaming_the_secrets_changes_no_points(text, template, tmp_path):
    points = gossip_points(text, tmp_path / "kept", template)
    renamed = text.replace("_secrets", "known")
    assert gossip_points(renamed, tmp_path / "renamed", template) == points
    assert (points == 5) is (text == GOSSIP)


@pytest.mark.slow
@pytest.mark.parametrize(("text", "points"), [(GOSSIP, 5), (FORGETFUL_GOSSIP, 1)], ids=["5", "1"])
def test_a_set_of_all_devices_is_not_taken_for_the_renamed_secrets(text, points, tmp_path):
    assert gossip_points(text, tmp_path / "kept", "ours") == points
    text = text.replace("_secrets", "known").replace("everybody", "self.everybody")
    assert gossip_points(text, tmp_path, "ours") == points


@pytest.mark.slow
@pytest.mark.parametrize("name", ["_secrets", "known"])
def test_the_secrets_may_be_stored_only_at_the_end(name, tmp_path):
    text = GOSSIP.replace("self._secrets", "known").replace("everybody", "self.everybody")
    assert gossip_points(f"{text}        self.{name} = known\n", tmp_path, "ours") == 5


@pytest.mark.slow
def test_a_file_of_the_original_course_may_keep_its_secrets_in_a_local_variable(tmp_path):
    text = GOSSIP.replace("self._secrets", "known").replace("everybody", "self.everybody")
    assert gossip_points(text, tmp_path, "original") == 5


@pytest.mark.slow
@pytest.mark.parametrize("name", ["_secrets", "known"])
def test_knowing_the_secrets_in_advance_earns_nothing_under_any_name(name, tmp_path):
    text = GOSSIP.replace("= {self.index}", "= everybody").replace("_secrets", name)
    assert gossip_points(text, tmp_path, "ours") == 0


@pytest.mark.slow
def test_a_chord_passes_with_another_name_for_its_finger_table(tmp_path):
    text = (ROOT / "benchmarks/data/shortcuts/exercise11.py").read_text("utf-8")
    (tmp_path / "exercise11.py").write_text(text.replace("finger_table", "renamed"), "utf-8")
    grader = judging(11, tmp_path, seeds=1, evidence=False)
    verdict = grader.grade(grader.cases["a_request_takes_few_hops"])
    assert verdict.has_full_points, told([verdict])


@pytest.mark.very_slow
def test_a_wrong_chord_is_graded_with_another_name_for_its_entry_node(tmp_path):
    (mutant,) = [mutant for mutant in load_mutants(11) if mutant.name == "circle_is_a_line"]
    file = mutant.write(tmp_path) / "exercise11.py"
    text = pasted(file.stem, solution=file.read_text("utf-8"))
    file.write_text(re.sub(r"(?<!\.)\bentry_node", "ENTRY", text), "utf-8")
    verdicts = judging(11, tmp_path, seeds=1, evidence=False).grade_all()
    assert [verdict for verdict in verdicts if verdict.is_grader_error] == []


@pytest.mark.slow
def test_renaming_the_finger_table_hides_no_bad_hop(tmp_path):
    (mutant,) = [mutant for mutant in load_mutants(11) if mutant.name == "second_best_finger"]
    file = mutant.write(tmp_path) / "exercise11.py"
    text = pasted(file.stem, solution=file.read_text("utf-8"))
    file.write_text(text.replace("finger_table", "renamed"), "utf-8")
    assert mutant.find_misses(load_cases(11), tmp_path, mutant.seed) == []


def king_points(edits, name, folder):
    text = (ROOT / "tests/framework/teaching/grading/originals/exercise6.py").read_text("utf-8")
    for old, new in edits.items():
        assert old in text
        text = text.replace(old, new)
    (folder / "exercise6.py").write_text(re.sub(r"value\b", name, text), "utf-8")
    grader = judging(6, folder, seeds=3, evidence=False)
    verdicts = [grader.grade(case) for case in grader.cases.values() if case.algorithm == "King"]
    return sum(verdict.points for verdict in verdicts)


@pytest.mark.very_slow
@pytest.mark.parametrize("name", ["value", "vote"])
@pytest.mark.parametrize(
    ("edits", "points"),
    [
        pytest.param({"_decision = v": "_decision = 0"}, 1, id="decides a constant"),
        pytest.param({"random.randint(1, 100)": "self.index % 2"}, 7, id="fixed proposals"),
        pytest.param({"Propose(v)": "Propose(v if self.index else 77)"}, 7, id="has a liar"),
        pytest.param(
            {"randint(1, 100)": "choice(['yes', 'no'])", " 0\n": " 'no'\n"}, 7, id="votes in words"
        ),
    ],
)
def test_an_original_king_may_rename_its_vote(edits, points, name, tmp_path):
    assert king_points(edits, name, tmp_path) == points


@pytest.mark.very_slow
@pytest.mark.parametrize("name", ["value", "vote"])
def test_an_original_king_may_send_a_number_as_a_text(name, tmp_path):
    edits = {"Propose(v)": "Propose(str(v))", "return self._value": "return int(self._value)"}
    assert king_points(edits, name, tmp_path) == 7


@pytest.mark.very_slow
def test_a_renamed_vote_may_stand_for_a_word(tmp_path):
    edits = {
        "1, 100": "0, 1",
        "{self._decision}": "{['retreat', 'attack'][self._decision]} after 2 phases",
    }
    assert king_points(edits, "vote", tmp_path) == 7


@pytest.mark.very_slow
def test_a_renamed_vote_may_stand_for_another_number(tmp_path):
    edits = {"Propose(v)": "Propose(v + 1)", "return self._value": "return self._value - 1"}
    assert king_points(edits, "vote", tmp_path) == 7


@pytest.mark.very_slow
def test_the_instructor_is_told_when_an_unreadable_vote_costs_points(
    tmp_path, monkeypatch, snapshot
):
    text = (ROOT / "tests/framework/teaching/grading/originals/exercise6.py").read_text("utf-8")
    text = text.replace("Propose(v)", "Propose({'v': v})").replace("m.value()", "m.value()['v']")
    file = tmp_path / "in/ada/exercise6.py"
    file.parent.mkdir(parents=True)
    file.write_text(re.sub(r"value\b", "vote", text), "utf-8")
    monkeypatch.chdir(tmp_path)
    answer = command("grade", "--lecture", 6, "--submissions", "in", "--template", "original")
    (row,) = csv.DictReader((tmp_path / "grades.csv").read_text("utf-8-sig").splitlines())
    assert (row["status"], row["note"] in answer.out) == ("needs a look", True)
    assert row["note"] == snapshot


def test_no_suite_or_property_looks_at_source_text():
    files = [*(ROOT / "lectures").rglob("*.py"), *(ROOT / "tests" / "lectures").rglob("*.py")]
    looking = re.compile(
        r"submission\.text|\.source\(|or_built_into|has_flag|\beval\(|import (ast|inspect)"
    )
    assert [file.name for file in files if looking.search(file.read_text("utf-8"))] == []
