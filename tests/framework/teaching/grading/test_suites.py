"""The suites pass right solutions in whatever style, spare the template and catch mistakes."""

import os
import re
import shutil
import tomllib
from dataclasses import replace
from pathlib import Path

import pytest

from emulators.api.suites import Submission
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import EXERCISES
from emulators.support.base.errors import UsageError
from emulators.support.base.time_units import Limits
from emulators.teaching.grading.cases.suite_files import SUITES, list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.mutants import MUTANTS, SOLUTIONS, load_mutants, write_seed
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.series.stress_runs import Stress
from emulators.teaching.grading.verdicts.single_case import grade_case
from ex9data.unpack import ensure_books
from tests.framework.teaching.grading.suites import Outcome, all_pass, judging, task_of, told
from tests.lectures.lecture02.checks import the_tables_come_to_rest
from tests.lectures.lecture02.runs import build_runs as lecture2_runs
from tests.windows_lacks import need_rust

pytestmark = pytest.mark.usefixtures("by_name_only")
HERE = Path(__file__).parent
each_lecture = pytest.mark.parametrize("lecture", list_lectures_with_suites())


@pytest.mark.slow
def test_a_copy_of_the_project_without_the_suites_is_told_so(tmp_path):
    with pytest.raises(UsageError, match="there are no tests: copy the folder"):
        load_cases(1, tmp_path)


# -- the reference solution and the template


@pytest.mark.slow
@pytest.mark.parametrize("lecture", [1, 2, 7, 13])
def test_the_reference_solution_passes(lecture):
    """Slower tests grade the other reference solutions, in a sandbox and within tight limits."""
    all_pass(judging(lecture, SOLUTIONS, seeds=1, in_turns=True).grade_all())


@pytest.mark.sampled(every=10)
@each_lecture
def test_the_template_is_not_yet_implemented_and_nothing_else(lecture):
    verdicts = list(judging(lecture, EXERCISES, seeds=1, in_turns=True).grade_all())
    to_do = Outcome.NOT_YET_IMPLEMENTED
    expected = [Outcome.PASSED if verdict.case.given else to_do for verdict in verdicts]
    assert [verdict.outcome for verdict in verdicts] == expected, told(verdicts)


@pytest.mark.slow
@each_lecture
def test_programs_that_do_nothing_get_no_points(lecture, tmp_path):
    classes = dict.fromkeys(case.algorithm for case in load_cases(lecture) if not case.given)
    source = "from emulators.Device import WorkerDevice\n" + "".join(
        f"class {name}(WorkerDevice):\n    def run(self): self.done = True\n" for name in classes
    )
    (tmp_path / f"{BUILTIN_COURSE[lecture].file}.py").write_text(source, encoding="utf-8")
    verdicts = judging(lecture, tmp_path, seeds=1, in_turns=True).grade_all()
    assert [verdict.case.name for verdict in verdicts if verdict.points] == []


@pytest.mark.slow
def test_tables_that_flood_the_network_are_judged_in_few_and_short_runs(tmp_path):
    text = (HERE / "originals" / "exercise2.py").read_text(encoding="utf-8")
    made = []
    for end in ("return new_table if changed else None", "return new_table"):
        text = text.replace("return new_table if changed else None", end)
        (tmp_path / "exercise2.py").write_text(text, encoding="utf-8")
        submission = Submission(2, tmp_path, algorithm="RipCommunication")
        made.append(
            lecture2_runs(submission, devices=(10,), seeds=5, limits=Limits(messages=4_000))
        )
    right, flooding = ((len(runs), runs.configs[0].max_messages) for runs in made)
    assert (right, flooding) == ((10, 4_000), (4, 1_000))


FLOOD_WITHOUT_TABLES = """
from emulators.api.students import Device, MessageStub
from exercises.exercise2 import RipMessage

class RipCommunication(Device):
    def run(self):
        while True:
            self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_message()
"""


@pytest.mark.slow
def test_a_flood_of_other_messages_is_not_blamed_on_tables(tmp_path):
    (tmp_path / "exercise2.py").write_text(FLOOD_WITHOUT_TABLES, encoding="utf-8")
    submission = Submission(2, tmp_path, algorithm="RipCommunication")
    run = submission.runs(devices=(2,), limits=Limits(messages=50)).first_run()
    assert "no device has sent a table" in the_tables_come_to_rest(run).reason


@pytest.mark.slow
def test_routers_that_never_stop_leave_no_check_open_for_which_a_flood_would_be_redone():
    (case,) = (case for case in load_cases(2) if case.name == "the_tables_are_right")
    verdict = grade_case(case, Submission(2, SOLUTIONS, seeds=1, in_turns=True))
    assert verdict.outcome is Outcome.PASSED
    assert "all_routes" not in verdict.looked_at


@pytest.mark.very_slow
def test_a_total_order_that_is_given_gets_no_points(tmp_path):
    text = (EXERCISES / "exercise5.py").read_text(encoding="utf-8")
    task = """todo("FifoTOSEQMulticast: preserve each sender's order")"""
    text = text.replace(task, "print(message_id)")
    (tmp_path / "exercise5.py").write_text(text, encoding="utf-8")
    made = judging(5, tmp_path)
    total, fifo = map(
        made.grade,
        (made.cases[f"the_{suffix}"] for suffix in ("order_is_total", "total_order_is_fifo")),
    )
    assert total.outcome is fifo.outcome is Outcome.FAILED
    assert total.expected == fifo.expected


# -- right solutions of others, in their own style: each folder has one file for a lecture

OTHER_STYLES = [
    path.relative_to(HERE) for path in sorted(HERE.glob("other_styles/**/exercise*.py"))
]


@pytest.mark.very_slow
@pytest.mark.parametrize("file", OTHER_STYLES, ids=str)
def test_a_correct_solution_in_another_style_passes(file):
    lecture = int(re.findall(r"\d+", file.name)[0])
    folder = (HERE / file).parent
    verdicts = judging(lecture, folder, seeds=3, in_turns=True).grade_all()
    left_out = ("has no class", "it needs")  # of a task that is asked for under a name of its own
    all_pass(
        verdict for verdict in verdicts if not any(words in verdict.happened for words in left_out)
    )


@pytest.mark.very_slow
def test_the_finished_bank_passes():
    (folder,) = BUILTIN_COURSE.spoiler_paths(13)
    all_pass(judging(13, folder, seeds=3, in_turns=True).grade_all())


# -- solutions on the template of the original course, with its quirks: clients that end the run for
# all, texts that are sent again and again, results beside the books. Older files call self.index()

WORKER = os.environ.get("PYTEST_XDIST_WORKER", "")
ORIGINALS = (1, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12)
SEEDS = {4: 2, 9: 2, 10: 2, 12: 2}  # whose suites take long; 6 for others
LAST_BLOCK = "if {} <= len(ingoing.chain)"  # of lecture 10; most mistakes show in a short chain
ORIGINAL_FILES = [
    *((lecture, HERE / "originals") for lecture in ORIGINALS),
    # The bonus tasks that the files above leave out.
    (4, HERE / "originals" / "ring"),
    (6, HERE / "originals" / "paxos"),
    (11, HERE / "originals" / "join"),
]
VARIANTS = [
    pytest.param(lecture, source, variant, id=f"{lecture}-{name}")
    for lecture, source in ORIGINAL_FILES
    for name, variant in tomllib.loads(
        (source / f"variants{lecture}.toml").read_text("utf-8")
    ).items()
]


def in_calls(text):
    """The same file as one of the first generation, in which these are methods."""
    return re.sub(r"self\.(index|number_of_devices|medium)\b(?! = )", r"self.\1()", text)


def on_original(lecture, folder, change, seeds=2, about=(), source=HERE / "originals"):
    """What is said of a file: of all its classes, or of those that the named cases judge."""
    name = f"exercise{lecture}.py"
    text = change((source / name).read_text(encoding="utf-8"))
    text = text.replace('f"part{', f'f"{WORKER}part{{')  # results of tests that run side by side
    (folder / name).write_text(text, encoding="utf-8")
    cases = load_cases(lecture)
    judged = {case.algorithm for case in cases if case.name in about or not about}
    submission = Submission(lecture, folder, seeds=seeds, in_turns=True, evidence=False)
    # These files have the style of the original template, but little of its code.
    if lecture == 5 or source.name != "originals":
        submission = replace(submission, rests_on="original")
    found = Grader([case for case in cases if case.algorithm in judged], submission).grade_all()
    return [verdict for verdict in found if verdict.outcome is not Outcome.NOT_YET_IMPLEMENTED]


@pytest.mark.very_slow
@pytest.mark.parametrize("change", [str, in_calls])
@pytest.mark.parametrize("lecture", ORIGINALS)
def test_a_right_solution_on_the_original_template_gets_all_points(lecture, change, tmp_path):
    verdicts = on_original(lecture, tmp_path, change)
    all_pass(verdict for verdict in verdicts if verdict.outcome is not Outcome.NOT_ASKED)


@pytest.mark.very_slow
def test_our_mapreduce_passes_the_original_tasks():
    grader = judging(9, SOLUTIONS, seeds=1, evidence=False, rests_on="original")
    all_pass([grader.grade(grader.cases["every_word_is_counted_once"])])


@pytest.mark.slow
def test_a_routing_table_may_be_private(tmp_path):
    all_pass(on_original(2, tmp_path, lambda text: re.sub(r"\b(routing_table)\b", r"_\1", text)))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "outcome"),
    [("gives_up_after_one_try", Outcome.NOT_YET_IMPLEMENTED), ("waits_for_all", Outcome.FAILED)],
)
def test_the_original_paxos_needs_a_majority_but_no_second_try(name, outcome, tmp_path):
    folder = next(mutant for mutant in load_mutants(6) if name in str(mutant)).write(tmp_path)
    (case,) = (case for case in load_cases(6) if case.name == "paxos_survives_a_crash")
    submission = Submission(6, folder, evidence=False, rests_on="original")
    assert grade_case(case, submission).outcome is outcome


@pytest.mark.slow
def test_a_late_miner_starts_in_time_on_any_seed():
    made = judging(10, HERE / "originals", first=301, seeds=2, evidence=False)
    all_pass([made.grade(made.cases["a_longer_chain_is_taken"])])


@pytest.mark.very_slow
def test_miners_of_the_first_template_need_not_take_transactions(tmp_path):
    takes = """        elif isinstance(ingoing, TransactionMessage):
            self.blockchain.add_new_transaction(ingoing.transaction)
"""
    *others, last = on_original(10, tmp_path, lambda text: in_calls(text.replace(takes, "")))
    assert last.outcome is Outcome.NOT_ASKED
    assert sum(verdict.points for verdict in (*others, last)) == 7


@pytest.fixture
def short_books(tmp_path, monkeypatch):
    """The first lines of each book, which each working folder gets in place of the whole."""
    books = tmp_path / "ex9data" / "books"
    books.mkdir(parents=True)
    books.with_name("results").mkdir()
    for book in ensure_books().glob("*.txt"):
        (books / book.name).write_bytes(book.read_bytes()[:3000].rpartition(b"\n")[0])
    monkeypatch.setattr("ex9data.files.PROJECT", tmp_path)
    monkeypatch.setattr("ex9data.unpack.ensure_books", lambda folder=books: ensure_books(folder))


@pytest.mark.slow
@pytest.mark.usefixtures("short_books")
def test_unlisted_results_are_found_in_the_working_folder_of_a_sandbox(tmp_path, monkeypatch):
    monkeypatch.setattr("ex9data.files.PROJECT", tmp_path / "project")
    source = (HERE / "originals" / "exercise9.py").read_text("utf-8")
    source = source.replace("self.result_files", "self.outputs")
    source = source.replace("in self.R_counts:", "in list(self.R_counts):")
    source = source.replace("{self.R_counts[word]}", "{self.R_counts.pop(word)}")
    (tmp_path / "exercise9.py").write_text(source, encoding="utf-8")
    (case,) = (case for case in load_cases(9) if case.name == "every_word_is_counted_once")
    all_pass([grade_case(case, Submission(9, tmp_path, seeds=1, evidence=False))])


@pytest.mark.slow
@pytest.mark.usefixtures("short_books")
def test_a_mapper_may_store_a_token_that_repeats_a_word(tmp_path):
    """The original template splits books at spaces, and an instructor's books may have anything."""
    for book in (tmp_path / "ex9data" / "books").glob("*.txt"):
        book.write_text("they met face-to-face\n", encoding="utf-8")
    name = "the_shuffle_gives_each_word_its_partition"
    (case,) = (case for case in load_cases(9) if case.name == name)
    submission = Submission(9, HERE / "originals", seeds=1, evidence=False)
    all_pass([grade_case(case, submission)])


@pytest.mark.very_slow
@pytest.mark.usefixtures("short_books")
@pytest.mark.parametrize(("lecture", "source", "variant"), VARIANTS)
def test_a_variant_loses_the_points_of_its_mistake_only(lecture, source, variant, tmp_path):
    old, new = (
        edit if isinstance(edit, list) else [edit] for edit in (variant["old"], variant["new"])
    )

    def mistaken(text):
        for before, after in zip(old, new, strict=True):
            assert text.count(before) == 1
            text = text.replace(before, after)
        return text.replace(LAST_BLOCK.format(20), LAST_BLOCK.format(variant.get("blocks", 10)))

    seeds = variant.get("seeds", SEEDS.get(lecture, 6))
    about = variant.get("about", variant["fails"])
    found = on_original(lecture, tmp_path, mistaken, seeds, about, source)
    failed = {
        verdict.case.name: verdict.happened
        for verdict in found
        if verdict.outcome is Outcome.FAILED
    }
    assert sorted(failed) == sorted(variant["fails"])
    assert not failed or any(variant["reason"] in happened for happened in failed.values()), failed
    if "points" in variant:
        assert sum(verdict.points for verdict in found) == variant["points"], told(found)


def text_of_suite(lecture):
    """The source of a suite, together with that of its helpers."""
    files = [SUITES / f"test_lecture{lecture}.py", *SUITES.glob(f"lecture{lecture:02}/*.py")]
    return "".join(file.read_text(encoding="utf-8") for file in files)


def failures_of_smaller_runs(lecture, folder, monkeypatch):
    """What is wrong in the smaller runs of a suite, which are done in place of its own runs."""
    found = []

    def satisfy(runs, *judgements, each=False, rules=(), fallback=()):
        checks = (*rules, *fallback, *judgements, *runs.always)
        for make in runs.smaller:
            done = list(replace(runs, smaller=[make]).iter_smaller_runs(checks))
            found.extend(violation.reason for run, _ in done for violation in run.violations)
            found.extend([] if done else [f"{runs.case.name}: a smaller run cannot be done"])

    monkeypatch.setattr(Runs, "satisfy", satisfy)
    monkeypatch.setattr(
        Stress,
        "satisfy",
        lambda stress, *asked, **options: satisfy(stress.plain, *asked or ["all"], **options),
    )
    for case in load_cases(lecture):
        grade_case(case, Submission(lecture, folder, evidence=False))
    return found


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "lecture",
    [n for n in list_lectures_with_suites() if re.search('smaller["=]', text_of_suite(n))],
)
def test_the_reference_passes_the_smaller_runs(lecture, monkeypatch):
    assert failures_of_smaller_runs(lecture, SOLUTIONS, monkeypatch) == []


# -- wrong solutions: each fails in the cases meant for it, for a reason that is about its mistake

ALL = list(load_mutants())


def choose_mutants_to_grade():
    """Return the mutants that need a later seed, and one more for each case that is left over.

    Those with a bug in an edge case are left to test_fair_points.py, which grades them too.
    """
    edge_mutants = [mutant for mutant in ALL if mutant.name.startswith("edge_")]
    chosen = [mutant for mutant in ALL if mutant.seed > 1 and mutant not in edge_mutants]
    reached = {
        (mutant.lecture, name) for mutant in edge_mutants + chosen for name in mutant.caught_by
    }
    for mutant in ALL:
        cases = {(mutant.lecture, name) for name in mutant.caught_by}
        if not cases <= reached:
            chosen.append(mutant)
            reached |= cases
    return chosen


@pytest.mark.sampled(every=250)
@pytest.mark.parametrize("mutant", ALL, ids=str)
def test_a_mutant_is_caught_on_its_seed(mutant, tmp_path):
    assert mutant.caught_by
    if mutant.lecture == 10:
        need_rust("cryptography")
    missed = mutant.find_misses(load_cases(mutant.lecture), mutant.write(tmp_path), mutant.seed)
    assert missed == [], told(missed)


@pytest.mark.very_slow
@pytest.mark.parametrize("mutant", choose_mutants_to_grade(), ids=str)
def test_a_mutant_is_caught_as_a_submission_is_graded(mutant, tmp_path):
    """A grading reaches each case, and has the seeds that a mistake needs beyond the first."""
    folder = mutant.write(tmp_path)

    def missed(**seeds):
        def judge(case, submission):
            few = seeds if case.name in mutant.caught_by else {"seeds": 2, "in_turns": True}
            return grade_case(case, replace(submission, **few))

        made = Grader(
            load_cases(mutant.lecture), Submission(mutant.lecture, folder, evidence=False), judge
        )
        verdicts = [made.grade(made.cases[name]) for name in mutant.caught_by]
        return [verdict for verdict in verdicts if not mutant.is_caught(verdict)]

    found = missed(seeds=min(mutant.seed, 10), until_failure=True) and missed()
    assert found == [], told(found)


SHORTCUTS = [mutant for mutant in ALL if mutant.name.startswith("shortcut_")]
ALLOWED_IN_ORIGINAL = (
    "1-shortcut_timetable",  # That course explains unbounded delays only in lecture 3.
    "11-shortcut_answers_are_made_up",  # It does not ask for GET.
    "11-shortcut_entry_node_keeps_a_copy",
)


@pytest.mark.very_slow
@pytest.mark.parametrize("mutant", SHORTCUTS, ids=str)
def test_a_shortcut_earns_at_most_half_of_its_task(mutant, tmp_path):
    made = judging(mutant.lecture, mutant.write(tmp_path), evidence=False, until_failure=True)
    loses_half(mutant, made)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "mutant",
    [
        mutant
        for mutant in SHORTCUTS
        if mutant.lecture in ORIGINALS and str(mutant) not in ALLOWED_IN_ORIGINAL
    ],
    ids=str,
)
@pytest.mark.usefixtures("short_books")
def test_a_shortcut_earns_at_most_half_of_the_original_task(mutant, tmp_path):
    loses_half(mutant, judging_as_original(mutant.lecture, mutant.write(tmp_path)))


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("mutant", "source"),
    [
        pytest.param(mutant, source, id=f"{source.name}-{mutant}")
        for lecture, source in ORIGINAL_FILES
        for mutant in load_mutants(lecture, source / "mutants")
    ],
)
@pytest.mark.usefixtures("short_books")
def test_a_shortcut_on_the_original_template_earns_at_most_half(mutant, source, tmp_path):
    folder = mutant.write(tmp_path, solution=source / f"exercise{mutant.lecture}.py")
    made = judging_as_original(mutant.lecture, folder)
    verdicts = [made.grade(made.cases[name]) for name in mutant.caught_by]
    assert all(map(mutant.is_caught, verdicts)), told(verdicts)
    loses_half(mutant, made)


def judging_as_original(lecture, folder):
    return judging(lecture, folder, evidence=False, until_failure=True, rests_on="original")


def loses_half(mutant, made):
    """Assert that the grader `made` gives a mutant at most half of the task that it skips."""
    caught = made.cases[mutant.caught_by[0]]
    task = [
        case
        for case in made.cases.values()
        if (task_of(case), case.algorithm) == (task_of(caught), caught.algorithm)
    ]
    task.sort(key=lambda case: case.name not in mutant.caught_by)
    half = sum(case.points for case in task) / 2
    lost = 0
    for case in task:
        lost += case.points - made.grade(case).points
        if lost >= half:  # the remaining cases cannot bring these points back
            break
    assert lost >= half, told(made.known_verdicts.values())


@pytest.mark.slow
def test_a_seed_is_written_in_the_place_of_the_one_before(tmp_path):
    shutil.copytree(MUTANTS / "lecture1", tmp_path / "lecture1")
    before = list(load_mutants(1, tmp_path))
    for mutant in before:
        write_seed(mutant, 77, tmp_path)
    assert list(load_mutants(1, tmp_path)) == [replace(mutant, seed=77) for mutant in before]
