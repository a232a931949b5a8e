"""Changes to provided code are noted, and a declared harness cannot be edited to demand less."""

import ast
import csv
import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from emulators.api.suites import Submission, case
from emulators.engine.inspection.file_parts import split_into_parts
from emulators.execution.course.catalog import BUILTIN_COURSE, using_course
from emulators.execution.course.templates.harness import (
    changed_harness_parts,
    tree_with_provided_harness,
)
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports import student_page
from emulators.teaching.grading.reports.json_report import format_json
from emulators.teaching.grading.verdicts.provided_changes import describe_provided_changes
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.retests import retest_with_provided_harness
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.ui.checklists.checklist import Checklist
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import command

TEMPLATE = '''
import random

from emulators.api.students import Device, MessageStub, System, invoke, respond, todo

OPERATIONS = (("write", 7), ("read", None))
PATIENCE = 3


class Note(MessageStub):
    def __init__(self, source, destination, value):
        super().__init__(source, destination)
        self.value = value


class Server(Device):
    serves = True

    def run(self):
        todo("answer each message with the register's value, within PATIENCE rounds")


def operations():
    return OPERATIONS


class Client(Device):
    def run(self):
        for name, value in operations():
            invoke(self, name, value)
            answer = self.ask(value)
            respond(self, answer)

    def ask(self, value):
        """Ask the server."""
        self.medium.send(Note(self.index, random.choice([0]), value))
        return self.medium.wait_for_message().value


class Store(System):
    roles = {Server: 1, Client: 1}
'''
SUITE = '''
from emulators.api.suites import case

@case("Store")
def test_linearizable(submission):
    """The register is linearizable."""
    submission.runs(devices=(2,), seeds=1).satisfy("linearizable")
'''
TODO = """todo("answer each message with the register's value, within PATIENCE rounds")"""
SERVE = """value = None
        while True:
            message = self.medium.wait_for_message()
            value = {}
            self.medium.send(Note(0, message.source, value))"""
RIGHT = TEMPLATE.replace(TODO, SERVE.format("message.value or value"))
FORGETFUL = TEMPLATE.replace(TODO, SERVE.format("None"))
HARNESS = "harness=('Client',)"
STORE = "class Store(System):"
ASK = "    def ask(self, value):"
SHORTEN = """def shorten():
    global OPERATIONS
    OPERATIONS = OPERATIONS[1:]
"""
ONLY_READ = """def run(self):
        invoke(self, "read", None)
        respond(self, self.ask(None))
"""


@pytest.fixture
def hand_in(tmp_path):
    """Makes a course with lecture 42, and returns a function that makes a submission for it."""

    def write(name, text):
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    def submit(text, declared="", solution=RIGHT):
        declaration = f"from emulators.api.lectures import Lecture\nLECTURE = Lecture({declared})"
        write("lectures/lecture42/__init__.py", declaration)
        write("tests/solutions/exercise42.py", solution)
        write("class/dan/exercise42.py", text)
        return Submission(42, tmp_path / "class" / "dan", out=tmp_path / "grading")

    write("exercises/exercise42.py", TEMPLATE)
    write("tests/lectures/test_lecture42.py", SUITE)
    submit(TEMPLATE)
    with using_course(tmp_path):
        yield submit


def edited(old, new, text=RIGHT):
    assert text.count(old) == 1
    return text.replace(old, new)


def changes(submission):
    note = describe_provided_changes(submission, load_cases(submission.lecture))
    return note.removeprefix("Provided code was changed: ")


DEMANDS_LESS = {
    "method": ("in operations():", "in operations()[1:]:", "Client.run"),
    "constant": ('("write", 7), ("read", None)', '("read", None),', "OPERATIONS"),
    "function": ("return OPERATIONS", "return OPERATIONS[1:]", "operations"),
    "second method": (ASK, f"    {ONLY_READ}\n{ASK}", "Client.run"),
    "second constant": (STORE, f"OPERATIONS = OPERATIONS[1:]\n{STORE}", "OPERATIONS"),
    "patch": (STORE, f"{ONLY_READ}Client.run = run\n{STORE}", "Client.run"),
    "setattr": (STORE, f"{ONLY_READ}setattr(Client, 'run', run)\n{STORE}", "Client.run"),
    "global": (STORE, f"{SHORTEN}shorten()\n{STORE}", "OPERATIONS"),
    "second class": (
        STORE,
        f"class Client(Client):\n    {ONLY_READ}{STORE}",
        "Client, Client.run, Client.ask",
    ),
    "subclass": (
        f"{STORE}\n    roles = {{Server: 1, Client: 1}}",
        f"class Lazy(Client):\n    {ONLY_READ}{STORE}\n    roles = {{Server: 1, Lazy: 1}}",
        "Lazy.run, Store.roles",
    ),
}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        *DEMANDS_LESS.values(),
        ("            respond(self, answer)", "        respond(self, answer)", "Client.run"),
        (ASK, f"    def __init__(self, *given): self.x = 1\n{ASK}", "Client.__init__"),
        (ASK, "    def other(self, value):", "Client.ask"),
        (ASK, f"    def skip(self): self.x = 1\n{ASK}\n        self.skip()", "Client.ask"),
        ("def operations():", "def other():", "operations"),
        (STORE, f"from mine import Client\n{STORE}", "Client"),
        (STORE, f"def respond(*given): pass\n{STORE}", "respond"),
        (STORE, f"random.choice = min\n{STORE}", "random.choice"),
    ],
)
def test_a_change_to_provided_code_is_named(hand_in, old, new, expected):
    assert changes(hand_in(edited(old, new))) == expected


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ('"""Ask the server."""', "# asks"),
        (ASK, "    def ask(self, value: int | None) -> int:"),
        ("OPERATIONS = (", "OPERATIONS: tuple = (\n"),
        ("            respond(", "            print(answer)\n            respond("),
        ("            respond(", "            if answer: self.medium.log(1)\n            respond("),
        ("            respond(", "            sys.stderr.write('.')\n            respond("),
        (ASK, f"    def trace(self): print(self.index)\n{ASK}\n        self.trace()"),
        (ASK, f"    def helper(self): return 1\n{ASK}"),
        (ASK, f"    def print_result(self): print(self.index + 1)\n{ASK}"),
        ("PATIENCE = 3", "PATIENCE = 4"),
        ("        self.value = value", "        self.value, self.number = value, 0"),
        ("    serves = True", "    serves = True\n    def __init__(self, *given): self.x = 1"),
        ("import random", "import random\nfrom emulators.operations import invoke"),
        (STORE, f"if __name__ == '__main__':\n    OPERATIONS = ()\n{STORE}"),
    ],
)
def test_a_harmless_or_requested_change_is_not_noted(hand_in, old, new):
    assert changes(hand_in(edited(old, new))) == ""


def test_what_the_lecture_declares_editable_is_not_noted(hand_in):
    text = edited("random.choice([0])", "0")
    assert changes(hand_in(text, "editable=('Client.ask',)")) == ""


def test_what_the_reference_solution_changes_is_not_noted(hand_in):
    solution = edited("random.choice([0])", "int()")
    assert changes(hand_in(edited("random.choice([0])", "0"), "harness=()", solution)) == ""


def test_a_file_that_imports_its_template_has_deleted_nothing(hand_in):
    text = "import exercises.exercise42 as given\nclass Store(given.Store): pass\n"
    assert changes(hand_in(text)) == ""


def test_a_patch_of_the_imported_template_is_named(hand_in):
    text = "import exercises.exercise42 as given\ngiven.OPERATIONS = ()\n"
    assert changes(hand_in(text)) == "OPERATIONS"


def test_a_file_that_does_not_parse_gets_no_note(hand_in):
    assert changes(hand_in(RIGHT + "def")) == ""


def graded(submission):
    judging = Grader(load_cases(42), submission)
    (verdict,) = judging.grade_all()
    return verdict, judging.note


def without_writes(program):
    return edited(*DEMANDS_LESS["method"][:2], program)


def test_harness_is_all_finished_code_by_default(hand_in):
    verdict, _ = graded(hand_in(without_writes(FORGETFUL)))
    assert (verdict.points, verdict.needs_own_harness) == (0, True)


@pytest.mark.parametrize(
    "template",
    [
        edited(TODO, "raise NotImplementedError", TEMPLATE),
        f"{TEMPLATE}def serve():\n    raise NotImplementedError('task 2')\n",
    ],
    ids=["method", "function"],
)
def test_stub_that_raises_is_not_in_the_default_harness(hand_in, tmp_path, template):
    (tmp_path / "exercises/exercise42.py").write_text(template, "utf-8")
    submission = hand_in(f"{RIGHT}def serve():\n    return 1\n")
    assert changed_harness_parts(42, submission.file) == []


def test_abstract_base_of_a_client_is_in_the_default_harness(hand_in, tmp_path):
    def with_abstract_base(text):
        abstract = f"{ASK}\n        raise NotImplementedError\n\nclass Client(Base):\n{ASK}"
        return edited(ASK, abstract, edited("class Client(", "class Base(", text))

    (tmp_path / "exercises/exercise42.py").write_text(with_abstract_base(TEMPLATE), "utf-8")
    submission = hand_in(with_abstract_base(without_writes(RIGHT)))
    assert changed_harness_parts(42, submission.file) == ["Base.run"]


@pytest.mark.parametrize(
    ("body", "parts"),
    [
        ("try: super().run()\n        except AssertionError: pass", ["Quiet.run"]),
        ("with suppress(AssertionError): Client.run(self)", ["Quiet.run"]),
        ("try: super().run()\n        finally: self.is_done = True", []),
    ],
)
def test_subclass_that_catches_what_the_harness_raises_changes_it(hand_in, body, parts):
    subclass = f"class Quiet(Client):\n    def run(self):\n        {body}\n"
    submission = hand_in(edited(STORE, subclass + STORE, edited("Client: 1", "Quiet: 1")))
    assert changed_harness_parts(42, submission.file) == parts


def test_with_an_empty_harness_a_change_costs_nothing(hand_in):
    verdict, note = graded(hand_in(without_writes(FORGETFUL), "harness=()"))
    assert (verdict.points, note) == (1, "Provided code was changed: Client.run")


@pytest.mark.slow
@pytest.mark.parametrize("way", DEMANDS_LESS)
def test_a_harness_that_demands_less_hides_no_bug(hand_in, way):
    old, new, _ = DEMANDS_LESS[way]
    verdict, _ = graded(hand_in(edited(old, new, FORGETFUL), HARNESS))
    assert verdict.outcome is Outcome.FAILED
    assert verdict.happened.startswith("it passes only because provided code was changed (")


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("way", DEMANDS_LESS)
def test_a_correct_program_keeps_its_points_with_a_changed_harness(hand_in, way):
    old, new, _ = DEMANDS_LESS[way]
    verdict, _ = graded(hand_in(edited(old, new), HARNESS))
    assert verdict.points == 1


def test_a_search_is_repeated_with_the_templates_harness(hand_in):
    @case("Store")
    def test_every_schedule(submission):
        """The register is linearizable in every schedule."""
        submission.schedules(devices=2).satisfy("linearizable")

    (search,) = get_cases(test_every_schedule)
    verdict = grade_case(search, hand_in(without_writes(FORGETFUL), HARNESS))
    assert verdict.happened.startswith("it passes only because provided code was changed")


def test_a_finished_checklist_has_the_note(hand_in, tmp_path):
    checklist = Checklist(hand_in(without_writes(RIGHT)))
    cases = list(checklist.cases.values())
    checklist.check(cases, lambda news: None, tmp_path)
    assert "Provided code was changed: Client.run" in checklist.summarize_passed_cases(cases).hint


@pytest.mark.slow
def test_the_harness_gets_back_the_imports_that_it_needs(hand_in):
    text = edited("import random\n", "", edited("random.choice([0])", "0", FORGETFUL))
    verdict, _ = graded(hand_in(without_writes(text), HARNESS))
    assert verdict.outcome is Outcome.FAILED


@pytest.mark.parametrize(
    ("program", "points"), [(RIGHT, 1), (FORGETFUL, 0)], ids=["right", "wrong"]
)
def test_the_harness_gets_back_a_deleted_helper_and_its_constant(hand_in, program, points):
    text = edited("def operations():\n    return OPERATIONS", "", edited(CONSTANT, "", program))
    text = edited("in operations():", "in [('read', None)]:", text)
    verdict, _ = graded(hand_in(text, HARNESS))
    assert verdict.points == points
    assert "NameError" not in verdict.happened


def test_a_harness_cannot_be_edited_to_avoid_a_todo(hand_in):
    text = TEMPLATE.replace(TODO, SERVE.format("message.value and todo('write')"))
    verdict, _ = graded(hand_in(without_writes(text), HARNESS))
    assert verdict.outcome is Outcome.FAILED


@pytest.mark.slow
@pytest.mark.parametrize("way", ["method", "constant", "subclass"])
@pytest.mark.parametrize("declared", [HARNESS, ""])
def test_an_exception_does_not_excuse_a_change_to_the_harness(hand_in, declared, way):
    old, new, _ = DEMANDS_LESS[way]
    fails_to_write = TEMPLATE.replace(TODO, SERVE.format("message.value and {}['key']"))
    verdict, _ = graded(hand_in(edited(old, new, fails_to_write), declared))
    assert verdict.points == 0
    assert "with the template's version" in verdict.happened
    assert "KeyError" in verdict.happened


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new"), [("Note", "Letter"), ("Client", "Asker")])
def test_a_renamed_class_does_not_excuse_a_changed_harness(hand_in, old, new):
    verdict, _ = graded(hand_in(without_writes(FORGETFUL).replace(old, new), HARNESS))
    assert verdict.points == 0
    assert verdict.shortcut


@pytest.mark.slow
def test_a_correct_program_keeps_its_points_with_a_renamed_harness(hand_in):
    verdict, _ = graded(hand_in(RIGHT.replace("Client", "Asker"), HARNESS))
    assert verdict.points == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "points"), [(RIGHT, 1), (FORGETFUL, 0)], ids=["right", "wrong"]
)
def test_a_restored_harness_fits_the_names_of_the_student(hand_in, program, points):
    text = without_writes(program).replace("Note", "Letter").replace("value", "content")
    verdict, _ = graded(hand_in(text, HARNESS))
    assert verdict.points == points
    assert "Error" not in verdict.happened


@pytest.mark.parametrize(
    ("old", "new", "own_code"),
    [
        ("answer", "f", "KEPT = f'{1}'"),
        ("answer", "n", r"KEPT = '\n'"),
        ("ask", "get", "KEPT = {}.get(1)"),
        ("value", "key", "KEPT = max([1], key=abs)"),
        ("Note", "Letter", "KEPT = 'a Note, or a Letter'"),
        ("Note", "Ask", "KEPT = 'the name is in a docstring of the template'"),
        (".value", ".content", "KEPT = lambda value, content: value"),
        ("ask", "choice", "KEPT = random.choice([1])"),
    ],
)
def test_a_renaming_reaches_the_restored_harness_and_no_other_code(hand_in, old, new, own_code):
    file = hand_in(without_writes(RIGHT).replace(old, new) + own_code, HARNESS).file
    restored = split_into_parts(ast.unparse(tree_with_provided_harness(42, file)).encode(), "")
    expected = split_into_parts((RIGHT.replace(old, new) + own_code).encode(), "")
    assert restored.bindings.keys() == expected.bindings.keys()
    for part, bindings in expected.bindings.items():
        assert restored.bindings[part][-1].fingerprint == bindings[-1].fingerprint


@pytest.mark.parametrize(
    ("text", "part"),
    [
        (RIGHT.replace("run", "go"), "Client.run"),
        (RIGHT.replace("ask", "go") + "setattr(Client, 'go', print)", "Client.ask"),
        (RIGHT.replace("Client", "Asker") + "from mine import Asker", "Client"),
        ((RIGHT + SHORTEN).replace("OPERATIONS", "STEPS"), "OPERATIONS"),
    ],
    ids=["hook", "setattr", "import", "global"],
)
def test_a_renaming_hides_no_change_to_the_harness(hand_in, text, part):
    assert part in changed_harness_parts(42, hand_in(text, HARNESS).file)


def test_a_new_constant_in_place_of_a_deleted_one_is_not_restored(hand_in):
    text = edited('OPERATIONS = (("write", 7), ("read", None))', "LIMIT = 5")
    text = edited("return OPERATIONS", "return [('write', 7), ('read', None)]", text)
    namespace = {}
    exec(ast.unparse(tree_with_provided_harness(42, hand_in(text, HARNESS).file)), namespace)
    assert namespace["LIMIT"] == 5


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "points"), [(RIGHT, 1), (FORGETFUL, 0)], ids=["right", "wrong"]
)
def test_a_renamed_algorithm_is_tested_with_the_restored_harness(hand_in, program, points):
    text = edited(STORE, "class Mine(System):", edited("Server: 1", "Server: ...", program))
    verdict, _ = graded(hand_in(without_writes(text), HARNESS))
    assert (verdict.points, bool(verdict.shortcut)) == (points, not points)


def test_a_renamed_constant_of_the_harness_gets_the_name_by_which_a_suite_sets_it(hand_in):
    file = hand_in(RIGHT.replace("OPERATIONS", "STEPS"), HARNESS).file
    assert ast.dump(tree_with_provided_harness(42, file)) == ast.dump(ast.parse(RIGHT))


def test_a_renamed_constant_may_be_editable(hand_in):
    declared = f"{HARNESS}, editable=('OPERATIONS',)"
    file = hand_in(RIGHT.replace("OPERATIONS", "STEPS"), declared).file
    assert changed_harness_parts(42, file) == []


def test_a_long_expression_hides_no_change_to_the_harness(hand_in):
    text = without_writes(RIGHT) + "def total(): return " + "1 + " * 400 + "1"
    assert changed_harness_parts(42, hand_in(text, HARNESS).file) == ["Client.run"]


@pytest.mark.slow
@pytest.mark.parametrize("declared", [HARNESS, ""])
def test_a_copy_of_the_harness_hides_no_bug(hand_in, declared):
    copy = without_writes(CLIENT_CODE).replace("Client", "Lazy").replace("def operations", "def _")
    text = edited(STORE, copy + STORE, edited("Client: 1", "Lazy: 1", FORGETFUL))
    verdict, _ = graded(hand_in(text, declared))
    assert verdict.shortcut.endswith("(Store.roles)")


@pytest.mark.parametrize(
    "roles", ["{Mine: 1, Client: 1}", "{Mine: 1, Chatty: 1}", "with_client(Mine)"]
)
def test_roles_that_still_use_the_harness_may_have_own_classes(hand_in, roles):
    own_code = (
        "class Mine(Server): ...\nclass Chatty(Client): ...\n"
        "def with_client(server): return {server: 1, Client: 1}\n"
    )
    text = edited(STORE, own_code + STORE, edited("{Server: 1, Client: 1}", roles))
    assert changed_harness_parts(42, hand_in(text, HARNESS).file) == []


def test_roles_that_extend_those_of_the_template_still_use_the_harness(hand_in):
    text = (
        "import exercises.exercise42 as given\n"
        "class Store(given.Store):\n    roles = {**given.Store.roles, Logger: 1}\n"
    )
    assert changed_harness_parts(42, hand_in(text, HARNESS).file) == []


@pytest.mark.slow
@pytest.mark.parametrize(("declared", "points"), [(HARNESS, 1), ("harness=('Store',)", 0)])
def test_no_class_stands_in_for_one_in_the_harness(hand_in, declared, points):
    text = edited(STORE, "class Mine(System):", edited("Server: 1", "Server: ..."))
    verdict, _ = graded(hand_in(text, declared))
    assert verdict.points == points


@pytest.mark.parametrize("lecture", [9, 11, 12])
def test_harness_follows_the_chosen_tasks_and_not_the_looks_of_a_file(lecture, tmp_path):
    original = Path(__file__).with_name("originals") / f"exercise{lecture}.py"
    name = BUILTIN_COURSE[lecture].harness[0]
    file = tmp_path / original.name
    file.write_text(f"{original.read_text('utf-8')}\n{name} = None\n", "utf-8")
    assert name in changed_harness_parts(lecture, file, "ours")
    assert changed_harness_parts(lecture, file, "original") == []


def test_a_framework_error_with_the_templates_harness_is_the_verdict(hand_in):
    submission = hand_in(without_writes(RIGHT), HARNESS)
    passed = Verdict(load_cases(42)[0], Outcome.PASSED)
    error = replace(passed, outcome=Outcome.FRAMEWORK_ERROR)
    assert retest_with_provided_harness(passed, submission, lambda _: error) == error


@pytest.mark.slow
def test_the_run_that_fails_with_the_templates_harness_replays(hand_in, tmp_path):
    verdict, _ = graded(hand_in(without_writes(FORGETFUL), HARNESS))
    recording = verdict.evidence.recording
    answer = command("--replay", recording, "--exercises", tmp_path / "class" / "dan")
    assert answer.status == 1
    assert "linearizable is violated" in answer.out


@pytest.mark.parametrize("form", [format_json, student_page.render_local_page])
def test_a_written_report_has_the_note(hand_in, form):
    report = Report(hand_in(RIGHT), (), note="Provided code was changed: Client.run")
    assert report.note in form(report)


@pytest.mark.very_slow
def test_the_gradebook_has_the_note(hand_in, tmp_path):
    hand_in(without_writes(RIGHT))
    gradebook = tmp_path / "grades.csv"
    command("grade", "--lecture", 42, "--submissions", tmp_path / "class", "--gradebook", gradebook)
    assert "Provided code was changed: Client.run" in gradebook.read_text("utf-8")


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("lecture", range(1, 22))
def test_a_reference_solution_gets_no_note_even_where_it_is_not_known(lecture):
    submission = Submission(lecture, BUILTIN_COURSE.solution_path(lecture).parent)
    assert describe_provided_changes(submission, load_cases(lecture), solution_edits=()) == ""


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("lecture", range(1, 22))
def test_a_declaration_names_only_parts_that_its_template_has(lecture):
    template = BUILTIN_COURSE.template_path(lecture)
    parts = split_into_parts(template.read_bytes(), template.stem).bindings
    declaration = BUILTIN_COURSE[lecture]
    assert [name for name in declaration.harness if name not in parts] == []


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    "lecture", [number for number in BUILTIN_COURSE if BUILTIN_COURSE[number].harness]
)
def test_the_harness_of_each_lecture_is_restored(lecture, tmp_path):
    template = BUILTIN_COURSE.template_path(lecture)
    file = tmp_path / template.name
    patches = [f"{name}.run = None" for name in BUILTIN_COURSE[lecture].harness if "." not in name]
    patches += [f"{name} = None" for name in BUILTIN_COURSE[lecture].harness]
    file.write_text("\n".join([template.read_text("utf-8"), *patches]), encoding="utf-8")
    assert changed_harness_parts(lecture, file)
    tree = tree_with_provided_harness(lecture, file)
    restored = split_into_parts(ast.unparse(tree).encode(), template.stem)
    given = split_into_parts(template.read_bytes(), template.stem)
    for name in BUILTIN_COURSE[lecture].harness:
        assert restored.bindings[name][-1].fingerprint == given.bindings[name][-1].fingerprint


# -- a harness in a per-run module

MODULE = "lectures.lecture42.given"
CLIENT_CODE = TEMPLATE[TEMPLATE.index("def operations") : TEMPLATE.index(STORE)]
CONSTANT = 'OPERATIONS = (("write", 7), ("read", None))\n'
GIVEN = TEMPLATE[: TEMPLATE.index("class Server")] + CLIENT_CODE + "__per_run__ = True"
PATCHES = {
    f"import {MODULE} as g\n{ONLY_READ}g.Client.run = run": "Client.run",
    f"import {MODULE} as g\ng.OPERATIONS = g.OPERATIONS[1:]": "OPERATIONS",
    f"import {MODULE}\n{MODULE}.operations = lambda: [('read', None)]": "operations",
    "from lectures.lecture42 import given\nOPERATIONS = [('read', None)]\n"
    "given.OPERATIONS = OPERATIONS": "OPERATIONS",
    f"from {MODULE} import Client as Asker\n{ONLY_READ}Asker.run = run": "Client.run",
}


def with_harness_in_module(text):
    text = edited(CLIENT_CODE, "", text)
    return edited(CONSTANT, f"from {MODULE} import Client\n", text)


@pytest.fixture
def hand_in_with_module(hand_in, tmp_path):
    (tmp_path / "lectures/lecture42/given.py").write_text(GIVEN)
    (tmp_path / "exercises/exercise42.py").write_text(with_harness_in_module(TEMPLATE))

    def submit(text, addition):
        solution = with_harness_in_module(RIGHT)
        return hand_in(with_harness_in_module(text) + addition, HARNESS, solution)

    return submit


@pytest.mark.slow
@pytest.mark.parametrize("patch", PATCHES, ids=PATCHES.values())
def test_a_patch_through_the_provided_module_is_named_and_hides_no_bug(hand_in_with_module, patch):
    verdict, note = graded(hand_in_with_module(FORGETFUL, patch))
    assert note == f"Provided code was changed: {PATCHES[patch]}"
    assert verdict.happened.startswith("it passes only because provided code was changed (")


def test_a_name_that_the_provided_module_also_has_is_no_change(hand_in_with_module):
    verdict, note = graded(hand_in_with_module(RIGHT, "def operations(): return 0"))
    assert (verdict.points, note) == (1, "")


@pytest.mark.slow
def test_an_own_message_class_does_not_excuse_a_changed_harness(hand_in_with_module, tmp_path):
    note_class = TEMPLATE[TEMPLATE.index("class Note") : TEMPLATE.index("class Server")]
    template = edited(note_class, f"from {MODULE} import Note\n", with_harness_in_module(TEMPLATE))
    (tmp_path / "exercises/exercise42.py").write_text(template)
    verdict, _ = graded(hand_in_with_module(FORGETFUL, next(iter(PATCHES))))
    assert verdict.shortcut


def test_a_class_keeps_its_own_bases_if_only_a_member_is_in_the_harness(hand_in):
    own_header = "class Client(Helper, Device):"
    text = edited("class Client(Device):", f"class Helper: ...\n{own_header}")
    text = edited("in operations():", "in operations()[1:]:", text)
    tree = tree_with_provided_harness(42, hand_in(text, "harness=('Client.run',)").file)
    assert own_header in ast.unparse(tree)


# -- work on another template

OTHER_TEMPLATE = edited("random.choice([0]), value)", '0, {"value": value})', TEMPLATE)
RIGHT_ON_OTHER_TEMPLATE = edited(
    TODO, SERVE.format('message.value["value"] or value'), OTHER_TEMPLATE
)


def grade_class(folder):
    """Return the row of the only student."""
    gradebook = folder / "grades.csv"
    command("grade", "--lecture", 42, "--submissions", folder / "class", "--gradebook", gradebook)
    (row,) = csv.DictReader(gradebook.read_text("utf-8-sig").splitlines())
    return row


def test_class_needs_a_look_if_only_the_provided_code_costs_points(hand_in, tmp_path, snapshot):
    hand_in(RIGHT_ON_OTHER_TEMPLATE, HARNESS)
    row = grade_class(tmp_path)
    assert (row["status"], row["total"]) == ("needs a look", "")
    assert "Client.ask" in row["note"]
    assert row["note"] == snapshot


@pytest.mark.very_slow
def test_class_gets_its_points_once_the_course_has_its_template(hand_in, tmp_path):
    hand_in(RIGHT_ON_OTHER_TEMPLATE, HARNESS)
    grade_class(tmp_path)
    (tmp_path / "exercises/exercise42.py").write_text(OTHER_TEMPLATE)
    row = grade_class(tmp_path)
    assert (row["status"], row["total"], row["note"]) == ("graded", "1", "")


@pytest.mark.very_slow
def test_class_grades_a_program_that_also_fails_with_its_own_provided_code(hand_in, tmp_path):
    hand_in(edited(TODO, SERVE.format("None"), OTHER_TEMPLATE), HARNESS)
    row = grade_class(tmp_path)
    assert (row["status"], row["total"]) == ("graded", "0")


@pytest.mark.very_slow
def test_class_compares_files_that_need_a_look_for_copies(hand_in, tmp_path):
    own_work = "".join(f"TOTAL = abs({'-' * count}sum([1, 2]))\n" for count in range(30))
    folder = hand_in(RIGHT_ON_OTHER_TEMPLATE + own_work, HARNESS).folder
    shutil.copytree(folder, folder.with_name("eve"))
    options = ("--submissions", folder.parent, "--gradebook", tmp_path / "grades.csv")
    command("grade", "--lecture", 42, *options)
    _, _, similar = (tmp_path / "grades.html").read_text("utf-8").partition('id="similar"')
    assert (f">{folder.name}<" in similar, ">eve<" in similar) == (True, True)


@pytest.mark.very_slow
def test_class_is_graded_on_a_template_that_imports_provided_code_indirectly(tmp_path):
    course = tmp_path / "course"
    (course / "exercises").mkdir(parents=True)
    (course / "exercises/exercise15.py").write_text("from exercises.server import Server\n")
    (course / "class/dan").mkdir(parents=True)
    (course / "class/dan/exercise15.py").write_text(pasted("exercise15"), "utf-8")
    options = ("--course", course, "--submissions", course / "class", "--seeds", 1)
    command("grade", "--lecture", 15, *options, "--gradebook", course / "grades.csv")
    (row,) = csv.DictReader((course / "grades.csv").read_text("utf-8-sig").splitlines())
    assert (row["status"], row["total"]) == ("graded", "20")


@pytest.mark.very_slow
def test_autograder_says_that_other_provided_code_needs_a_look(hand_in, tmp_path, snapshot):
    folder = hand_in(RIGHT_ON_OTHER_TEMPLATE, HARNESS).folder
    results = tmp_path / "results.json"
    options = ("--course", tmp_path, "--exercises", folder, "--gradescope", results)
    command("grade", "--lecture", 42, *options)
    assert json.loads(results.read_text("utf-8"))["output"] == snapshot


# -- all finished code as the harness

STAR = "harness=('*',)"


@pytest.mark.slow
@pytest.mark.parametrize("way", ["method", "constant", "subclass"])
def test_a_star_protects_a_finished_client(hand_in, way):
    old, new, _ = DEMANDS_LESS[way]
    verdict, _ = graded(hand_in(edited(old, new, FORGETFUL), STAR))
    assert verdict.shortcut
    assert "editable" not in verdict.hint


def with_lists_as_values():
    """Return a correct program that raises an exception with the template's client."""
    return edited(".value or", ".value[0] or", edited("random.choice([0]), value)", "0, [value])"))


def test_second_test_that_cannot_run_leaves_no_points(hand_in):
    submission = hand_in(without_writes(RIGHT), STAR)
    passed = Verdict(load_cases(42)[0], Outcome.PASSED)
    not_run = replace(passed, outcome=Outcome.COULD_NOT_RUN)
    assert retest_with_provided_harness(passed, submission, lambda _: not_run).points == 0


@pytest.mark.very_slow
def test_class_needs_a_look_if_the_second_test_raises(hand_in, tmp_path):
    hand_in(with_lists_as_values())
    row = grade_class(tmp_path)
    assert (row["status"], row["total"]) == ("needs a look", "")


@pytest.mark.slow
def test_editable_code_gets_no_second_test(hand_in):
    verdict, _ = graded(hand_in(with_lists_as_values(), "editable=('Client.ask',)"))
    assert verdict.points == 1


@pytest.mark.slow
@pytest.mark.parametrize("patch", PATCHES, ids=PATCHES.values())
@pytest.mark.usefixtures("hand_in_with_module")
def test_a_star_protects_a_per_run_module(hand_in, patch):
    submission = hand_in(with_harness_in_module(RIGHT) + patch, STAR)
    assert changed_harness_parts(42, submission.file) == [PATCHES[patch]]


@pytest.mark.parametrize(
    "addition",
    [
        "Note.__init__ = None",
        "Store.roles = {Server: 1, Client: 2}",
        "Server.serves = False",
        "PATIENCE = 4",
        "class Server(Client):\n    def ask(self): return 1",
    ],
)
def test_a_star_leaves_messages_roles_and_tasks_to_the_student(hand_in, addition):
    assert changed_harness_parts(42, hand_in(RIGHT + addition, STAR).file) == []


def test_a_star_leaves_the_base_of_a_task_to_the_student(hand_in, tmp_path):
    task = "class Cache(Client):\n    def ask(self, value): todo('remember')"
    (tmp_path / "exercises/exercise42.py").write_text(TEMPLATE + task)
    assert changed_harness_parts(42, hand_in(without_writes(RIGHT), STAR).file) == []


def test_an_author_whose_solution_needs_a_change_is_led_to_editable(hand_in, tmp_path):
    hand_in(RIGHT, STAR, solution=without_writes(FORGETFUL))
    verdict, _ = graded(Submission(42, tmp_path / "tests/solutions", evidence=False))
    assert "editable=('Client.run',)" in verdict.hint
