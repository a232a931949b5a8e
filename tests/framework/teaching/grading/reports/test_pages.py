"""A student's page tells each cause once, for the student's computer; the class's page groups."""

import html
import re
import shlex
import sys
import tempfile
import weakref
from dataclasses import replace
from pathlib import Path

import pytest

from emulators.support.bootstrap.file_locations import format_command_line
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.gradebook.rows import withhold_grade
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.execution.unfinished_parts import describe_missing_class
from emulators.teaching.grading.grades import Adjustment, Grade, Status, Student
from emulators.teaching.grading.outcome import Evidence, Outcome
from emulators.teaching.grading.reports import class_page, student_page
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import ONLY_RULE_PREFIX, Verdict
from emulators.views.visualization.packing import pack_description
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.grading.small_submissions import CASES as SMALL_CASES
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts

FIRST = Case("first", "The first holds.", print, "Gossip", points=2, hint="who begins?")
SECOND = Case("second", "The second holds.", print, "Gossip", needs=("first",))
THIRD = Case("third", "The third holds.", print, "RingGossip")
CASES = [FIRST, SECOND, THIRD]
RAISED = (
    "Device {} failed at 0.5 virtual seconds: KeyError: {}, at submission/exercise1.py, line {}"
)


def failed(case, happened, hint=""):
    played = {"story": pack_description((happened, "exercise1.py"))}
    run = Evidence("Gossip, async", (happened,), Path("results/ida/run.jsonl"), played=played)
    return Verdict(case, Outcome.FAILED, happened, hint=hint, evidence=run)


def report_of(*verdicts):
    known = {verdict.case.name: verdict for verdict in verdicts}
    every = (known.get(case.name, Verdict(case, Outcome.PASSED)) for case in CASES)
    return Report(Submission(1, Path("ida")), tuple(every))


def grade_of(report, name="Ida", status=Status.GRADED, **more):
    student = Student(f"{name}_1", name=name)
    return Grade(
        student, status, report.max_points, report.points, **{"total": report.points, **more}
    )


def page_of(report, file="exercise1.py", **more):
    return student_page.render_student_page(report, grade_of(report, **more), file)


def read(page):
    """The text that a page shows when all is unfolded."""
    body = re.sub(r"<(script|style).*?</\1>|</?span.*?>", "", page, flags=re.DOTALL)
    return " ".join(html.unescape(re.sub("<.*?>", " ", body)).split())


def causes_in(page):
    return page.count('class="case cause')


def read_all(start_tag, page):
    """The texts of the elements that begin with a tag, such as ``span class="points"``."""
    name, _, _ = start_tag.partition(" ")
    return [read(body) for body in re.findall(f"<{start_tag}>(.*?)</{name}>", page, re.DOTALL)]


def groups_in(page):
    """The members and the comment of each group of the overview."""
    pattern = r"<dd>((?:(?!<dd>).)*)</dd><dt>[^<]*</dt><dd><span>([^<]*)</span>\s*<button"
    return [(read(members), read(comment)) for members, comment in re.findall(pattern, page)]


def commands_in(page):
    return [read(code) for code in re.findall("<code>(<span>.*?)</code>", page)]


# -- the page of a student


def test_a_file_that_does_not_load_is_said_once(snapshot):
    verdicts = (Verdict(case, Outcome.COULD_NOT_RUN, "line 3: invalid syntax") for case in CASES)
    page = page_of(report_of(*verdicts))
    text = read(page)
    _cause, fold = read_all("summary", page)
    assert text.count("invalid syntax") == 1
    assert text.index("invalid syntax") < text.index(fold) < text.index("The first")
    assert "3" in fold
    assert fold == snapshot


def test_a_missing_class_comes_with_advice_that_a_student_in_a_class_can_follow(snapshot):
    missing = describe_missing_class(Path("exercise1.py"), "RingGossip", ["Mine"])
    page = page_of(report_of(Verdict(THIRD, Outcome.NOT_YET_IMPLEMENTED, missing)))
    advice, *_cases = read_all('span class="sentence"', page)
    assert ("RingGossip" in advice, "Mine" in advice) == (True, True)
    assert advice == snapshot


def test_a_case_that_could_not_run_is_folded_below_the_one_that_it_needs(snapshot):
    blocked = Verdict(SECOND, Outcome.COULD_NOT_RUN, "has to pass first")
    page = page_of(report_of(failed(FIRST, "nobody sends"), blocked))
    assert causes_in(page) == 1
    cost, *_ = read_all('span class="points"', page)
    [fold] = read_all('details class="fold"', page)
    assert ("3" in cost, SECOND.sentence in fold, THIRD.sentence in fold) == (True, True, False)
    [summary] = re.findall('class="fold"><summary>(.*?)</summary>', page)
    assert [cost, summary, *read_all("h2", page)] == snapshot


@pytest.mark.parametrize(("line", "causes"), [(20, 1), (21, 2)])
def test_an_exception_at_one_line_is_one_cause(line, causes):
    verdicts = failed(FIRST, RAISED.format(0, 1, 20)), failed(THIRD, RAISED.format(3, 4, line))
    assert causes_in(page_of(report_of(*verdicts))) == causes


def test_what_needs_a_look_has_the_reason_and_no_points(snapshot):
    report = report_of(*(Verdict(case, Outcome.COULD_NOT_RUN, "two versions") for case in CASES))
    page = page_of(report, "", status=Status.NEEDS_A_LOOK, total=None, note="ask her")
    text = " ".join(read_all("p", page))
    assert read(page).endswith(text)
    assert ("two versions" in text, "ask her" in text, re.findall(r"\d", text)) == (True, False, [])
    assert text == snapshot


def test_the_header_has_what_a_person_decided_and_the_file_but_not_the_note(snapshot):
    late = (Adjustment("late <i>", add=-2.5),)
    page = page_of(report_of(), "a.zip/<b>.py", total=1.5, adjustments=late, note="ask her")
    assert re.search(r"1\.5\D+4\b.*a\.zip/<b>\.py.*late <i>", read(page))
    assert read_all("header", page) == snapshot
    assert "ask her" not in page


@pytest.mark.parametrize(
    ("file", "option"),
    [
        ("code/exercise1.py", ""),
        ("code.zip/src/exercise1 (1).py", ' --file "exercises/exercise1 (1).py"'),
        ("$(mine).py", ""),
        ("week.ipynb", ""),
    ],
)
def test_commands_name_the_students_file_if_they_can(file, option):
    report = report_of(failed(FIRST, "nobody sends"))
    page = student_page.render_student_page(report, grade_of(report), file, 3, "ours")
    assert commands_in(page) == [
        f"python3 exercise_runner.py grade --lecture 1 --seeds 3 --template ours{option}",
        f"python3 exercise_runner.py --replay grading/run.jsonl --gui{option}",
    ]


def test_a_hidden_case_has_no_command():
    assert commands_in(page_of(report_of(failed(replace(FIRST, hidden=True), "no")))) == []


@pytest.mark.parametrize("folder", [ROOT, sys.prefix, sys.base_prefix, tempfile.gettempdir()])
def test_no_path_of_the_grader_is_in_the_page(folder):
    path = Path(folder, "lib", "x.py")
    options = format_command_line(["--course", folder, "--gui"])
    said = f"in {folder}, {str(path)!r}, at submission/exercise1.py; {options}"
    verdict = replace(failed(FIRST, said, said), details=(said,))
    page = page_of(report_of(verdict), "mine.py")
    assert not [
        word for word in (str(folder), "submission/", "--course", "results") if word in page
    ]
    assert "x.py', at mine.py; --gui" in read(page)


@pytest.mark.very_slow
def test_the_commands_show_the_failure_with_an_own_class_in_an_own_file(tmp_path, monkeypatch):
    template = (ROOT / "exercises" / "exercise1.py").read_text("utf-8")
    program = re.sub(r"todo\(.*", "{}[7]", template.replace("class Gossip(", "class Mine("))
    record = grade_in_isolation(
        GradingJob(1, Entry("ida", (("exercise1.py", program.encode()),)), seeds=1)
    )
    report = record.to_report(load_cases(1), tmp_path / "results")
    page = student_page.render_student_page(report, grade_of(report), "a.zip/my work.py", seeds=1)
    (tmp_path / "exercises").mkdir()
    (tmp_path / "exercises" / "my work.py").write_text(program, "utf-8")
    monkeypatch.chdir(tmp_path)
    for line in commands_in(page):
        answer = command(*shlex.split(line.replace(" --gui", ""))[2:])
        assert (answer.status, "KeyError: 7" in answer.out + answer.err) == (1, True)
    assert len(commands_in(page)) == 2


def test_a_played_run_has_the_failing_line_of_a_file_in_the_users_folder(
    tmp_path, monkeypatch, snapshot
):
    monkeypatch.chdir(tmp_path)
    [verdict] = verdicts(handed_in(tmp_path, "{}['no such key']"), SMALL_CASES[:1])
    texts = [text for text in verdict.evidence.played["story"]["pool"] if isinstance(text, str)]
    line = str(verdict.place.line)
    labels = [text for text in texts if line in text and text != line and "demo.py" not in text]
    assert labels
    assert labels == snapshot


def test_partial_points_are_explained_beside_the_number():
    verdict = replace(failed(FIRST, "too many"), only_rule=True, details=("It keeps most.",))
    page = page_of(report_of(verdict))
    case, explanation, *_ = read_all("dd", page)
    assert ("1.5/2" in case, explanation) == (True, "It keeps most.")
    assert read(page).count("It keeps most.") == 1


# -- the page of a class


def overview_of(*reports):
    overview = class_page.ClassOverview(1, CASES)
    for number, report in enumerate(reports):
        overview.add(grade_of(report, f"S{number}"), report, b"pass", f"S #{number}.html")
    return overview


def test_reasons_that_differ_in_numbers_and_devices_are_one_group_with_one_run(snapshot):
    reasons = ("nobody sends", "device 0 lacks {1, 2}", "devices 3, 4 and 11 lacks {5}")
    page = overview_of(*(report_of(failed(FIRST, text, "why?")) for text in reasons)).render()
    (members, comment), _other_group = groups_in(page)
    assert members == "S1 device 0 lacks {1, 2} S2 devices 3, 4 and 11 lacks {5}"
    assert ("why?" in comment, "lacks" in comment) == (True, False)
    assert [read_all('span class="points"', page)[0], comment] == snapshot
    assert (page.count('class="run"'), page.count('id="player"')) == (2, 1)
    assert 'href="S%20%231.html"' in page


def test_an_exception_is_one_group_in_whatever_case_and_line(snapshot):
    verdicts = failed(FIRST, RAISED.format(0, 1, 20)), failed(THIRD, RAISED.format(3, 4, 77))
    [(members, comment)] = groups_in(overview_of(*map(report_of, verdicts)).render())
    assert (members, "KeyError" in comment) == ("S0 KeyError: 1 S1 KeyError: 4", True)
    assert comment == snapshot


def test_a_comment_quotes_a_reason_that_all_members_share(snapshot):
    reports = [report_of(failed(FIRST, "device 0 lacks 1"))] * 2
    page = overview_of(*reports).render()
    [(_, comment)] = groups_in(page)
    assert "device 0 lacks 1" in comment
    assert comment == snapshot(name="comment")
    before_group, _, _ = page.partition('<details class="case')
    assert read_all("p", before_group)[-1] == snapshot(name="caveat")


def test_a_comment_has_no_hint_that_fits_only_some():
    verdicts = failed(FIRST, "silence", "is it sent?"), failed(FIRST, "silence", "is it read?")
    [(_, comment)] = groups_in(overview_of(*map(report_of, verdicts)).render())
    assert "is it" not in comment


def test_a_broken_rule_is_grouped_with_the_same_failure_that_costs_more():
    verdicts = failed(FIRST, "no king"), failed(FIRST, f"{ONLY_RULE_PREFIX}no king")
    [(members, _)] = groups_in(overview_of(*map(report_of, verdicts)).render())
    assert members == "S0 · S1"


def test_the_overview_begins_with_a_linked_row_for_each_student():
    page = overview_of(report_of(), report_of(failed(THIRD, "no"))).render()
    assert "student points bonus total status S0 4 4 graded S1 3 3 graded" in read(page)
    assert '<td><a href="S%20%230.html">S0</a>' in page


def test_the_count_of_a_case_selects_its_students():
    page = overview_of(report_of(), report_of(failed(THIRD, "no"))).render()
    link = rf'data-case="(\d)" data-outcome="(.)" title="[^"]*{Outcome.FAILED.label}'
    [(case, code)] = re.findall(link, page)
    rows = re.findall(r'data-outcomes="(\w+)"><td><a [^>]*>(\w+)', page)
    assert [name for codes, name in rows if codes[int(case)] == code] == ["S1"]


def test_similar_programs_are_mentioned_at_the_top():
    overview = class_page.ClassOverview(1, CASES)
    program = (ROOT / "tests" / "solutions" / "exercise1.py").read_bytes()
    for name in ("Ida", "Bo"):
        overview.add(grade_of(report_of(), name), report_of(), program, "")
    header, _, _ = overview.render().partition("</header>")
    [link] = read_all('a href="#similar"', header)
    assert re.findall(r"\d+", link) == ["2"]


def test_who_needs_a_look_is_named_and_is_in_no_figure(snapshot):
    overview = overview_of(report_of(), report_of(failed(THIRD, "no")))
    report = report_of(failed(FIRST, "no"))
    unsure = withhold_grade(grade_of(report, "<Ben>"), "two versions")
    overview.add(unsure, report, b"pass", "")
    page = overview.render()
    text = read(page)
    assert re.search(r"graded: 2 · needs a look: 1.*<Ben> needs a look: two versions", text)
    [figures] = re.findall(r'<p>((?:(?!<p>).)*)</p>\s*<ol class="histogram">', page, re.DOTALL)
    assert "3.5" in figures
    assert read(figures) == snapshot
    assert re.search(r"The third holds\. third, .* 1 1 The first holds.* 2 The second", text)


def test_only_the_largest_groups_keep_a_run():
    overview = class_page.ClassOverview(1, CASES)
    runs = []
    for reason in [*("x" * length for length in range(1, 100)), "common", "common"]:
        report = report_of(failed(FIRST, reason))
        overview.add(grade_of(report, f"S{len(runs)}"), report, b"pass", "")
        runs.append(weakref.ref(report.verdicts[0].evidence))
    assert sum(run() is not None for run in runs) == 40
    assert '"pool":["common",' in overview.render()
