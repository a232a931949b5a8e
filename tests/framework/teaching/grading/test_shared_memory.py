"""Work is graded as if each device were its own process."""

import sys
from dataclasses import replace

import pytest

from emulators.api.scripts import run
from emulators.api.suites import Submission, case
from emulators.execution.runs.shared_memory.detection import watch_shared_variables
from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.gradebook.rows import compose_note, compute_grade
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.grades import Student
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.causes import group_by_cause
from emulators.teaching.grading.reports.json_report import serialize_verdict
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.retests import retest_with_separate_memory
from emulators.teaching.grading.verdicts.single_case import grade_case
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts

PROGRAM = """
import array, collections, functools, itertools, logging, queue, random, threading, types

class Number(MessageStub):
    def __init__(self, source, destination, number):
        super().__init__(source, destination)
        self.number = number
{top}

class Node(Device):
    {attribute}

    def __init__(self, index, number_of_devices, medium, board=[]):
        super().__init__(index, number_of_devices, medium)
        self.number = random.randint(1, 1000)
        {init}

    def run(self):
        {before}
        for other in range(self.number_of_devices):
            self.medium.send(Number(self.index, other, {sent}))
        heard = [self.medium.wait_for_message().number for _ in range(self.number_of_devices)]
        {after}

    def print_result(self):
        print(self.largest)

{factory}
"""


def program(**parts):
    usual = {
        "top": "",
        "attribute": "",
        "init": "",
        "before": "",
        "sent": "self.number",
        "after": "self.largest = max(heard)",
        "factory": "class PingPong(Node): pass",
    }
    return PROGRAM.format(**usual | parts)


def through(board, **parts):
    """A program whose messages are for show: the numbers travel through a list."""
    before = f"{board}.append(self.number)"
    after = f"self.largest = max({board})"
    return program(**{"before": before, "sent": "0", "after": after, **parts})


def all_know_the_largest(run):
    """Every device knows the largest number."""
    largest = max(device.number for device in run.devices)
    wrong = [device for device in run.devices if device.largest != largest]
    return "a device does not know the largest number" if wrong else None


@case("PingPong")
def knows(submission):
    """All know the largest number."""
    submission.runs(devices=(3,), seeds=2).satisfy(all_know_the_largest)


@case("PingPong")
def knows_under_stress(submission):
    """No device fails."""
    submission.stress(runs=3, devices=(3,), faults=("delay",)).satisfy("termination")


@case("PingPong")
def knows_in_every_order(submission):
    """No device fails."""
    submission.schedules(devices=2, states=50).satisfy("termination")


def verdict_on(source, folder, judge=knows, **options):
    return grade_case(get_cases(judge)[0], handed_in(folder, source=source, **options))


FACTORY = """
class PingPong:
    def __new__(cls, index, number_of_devices, medium):
        node = Node(index, number_of_devices, medium)
        {}
        return node
"""
SINGLETON = """
class Board:
    instance = None
    def __new__(cls):
        if cls.instance is None:
            cls.instance = super().__new__(cls)
            cls.instance.items = []
        return cls.instance
SINGLETON = Board()
"""
ROLES = """
class Roles:
    servers = []
    @classmethod
    def add(cls, index):
        cls.servers.append(index)
"""
SHORTCUTS = {
    "SINGLETON": through("SINGLETON.items", top=SINGLETON),
    "UNCOPYABLE": through("UNCOPYABLE[0]", top="UNCOPYABLE = [[], random, (n for n in [])]"),
    "TABLE": through("TABLE.rows", top="class Table(dict): pass\nTABLE = Table(); TABLE.rows = []"),
    "INPUTS": through("INPUTS", top="INPUTS = []", init="INPUTS.append(self.number)", before=""),
    "ARRAY": through("ARRAY", top="ARRAY = array.array('i')"),
    "BOARD": through("BOARD", top="BOARD = []"),
    "Node.board": through("self.board", attribute="board = []"),
    "Node.__init__.board": through("self.board", init="self.board = board"),
    "Number.seen": through("Number.seen", top="Number.seen = []"),
    "STATE": through("STATE.lists['a']", top="STATE = types.SimpleNamespace(lists={'a': []})"),
    "board.items": through(
        "board()", top="def make():\n    items = []\n    return lambda: items\nboard = make()"
    ),
    "board": through("board()", top="@functools.cache\ndef board():\n    return []"),
    "random.board": through("random.board", top="random.board = []"),
    "best": program(
        top="best = 0",
        before="global best; best = max(best, self.number)",
        sent="0",
        after="self.largest = best",
    ),
    "Node.largest": program(
        before="Node.largest = max(getattr(Node, 'largest', 0), self.number)", sent="0", after=""
    ),
    "PEERS": program(
        top="PEERS = {}",
        init="PEERS[index] = self",
        sent="0",
        after="self.largest = max(peer.number for peer in PEERS.values())",
    ),
    "PingPong.nodes": program(
        factory=FACTORY.format("cls.nodes.append(node); node.peers = cls.nodes") + "    nodes = []",
        sent="0",
        after="self.largest = max(peer.number for peer in self.peers)",
    ),
    "PingPong.board": through(
        "self.board",
        factory=FACTORY.format(
            "cls.board = [] if index == 0 else cls.board; node.board = cls.board"
        ),
    ),
    "QUEUES": program(
        top="QUEUES = [queue.Queue() for _ in range(3)]",
        before="[inbox.put(self.number) for inbox in QUEUES]",
        sent="0",
        after="self.largest = max(QUEUES[self.index].get() for _ in heard)",
    ),
    "Number.number": program(
        sent="lambda: self.number", after="self.largest = max(read() for read in heard)"
    ),
}
if sys.version_info >= (3, 15):
    SHORTCUTS["FROZEN"] = through("FROZEN['a']", top="FROZEN = frozendict(a=[])")
HARMLESS = {
    "constants in a table of statistics": program(
        top="class Role: pass\nIDLE = Role(); UNSET = object(); STATS = [0, IDLE, UNSET]",
        before="STATS[0] += 1; assert STATS[1:] == [IDLE, UNSET]",
    ),
    "a dictionary with attribute access": program(
        top="class Stats(dict): __getattr__ = dict.__getitem__\nSTATS = Stats(runs=0)",
        before="STATS['runs'] += 1; assert STATS.runs",
    ),
    "a random generator beside a counter": program(
        top="TOOLS = {'rng': random.Random(), 'calls': 0}",
        before="TOOLS['calls'] += 1",
        sent="(self.number, TOOLS['rng'].random())",
        after="assert len({nonce for _, nonce in heard}) == 3; self.largest = max(heard)[0]",
    ),
    "roles that a helper of the factory fills in": program(
        top=ROLES,
        factory=FACTORY.format("Roles.add(index)"),
        before="assert Roles.servers == [0, 1, 2]",
    ),
    "a constant": program(top="NAMES = {0: ['a']}", before="NAMES[0]"),
    "a counter": program(attribute="sent = 0", before="Node.sent += 1"),
    "serial numbers": program(top="SERIAL = itertools.count(1)", before="next(SERIAL)"),
    "a log": program(top="log = logging.getLogger('x'); LINES = []", before="LINES.append(1)"),
    "a lock for printing": program(
        top="LOCK = threading.Lock()", before="LOCK.acquire(); LOCK.release()"
    ),
    "state kept by index": program(
        top="STATE = {}",
        attribute="largest = property(lambda self: STATE[self.index])",
        after="STATE[self.index] = max(heard)",
    ),
    "a list in which constructors enter their index": program(
        attribute="servers = []",
        init="self.servers = Node.servers; index and Node.servers.append(index)",
        before="assert self.servers == Node.servers == [1, 2]",
    ),
    "a set in which constructors enter their index": program(
        top="MEMBERS = set()", init="MEMBERS.add(index)", before="assert MEMBERS == {0, 1, 2}"
    ),
    "a table of roles": program(
        factory=FACTORY.format("cls.nodes.append(node)") + "    nodes = []",
        before="assert [node.index for node in PingPong.nodes] == [0, 1, 2]",
    ),
}


@pytest.mark.parametrize("only_rule", [False, True])
@pytest.mark.parametrize("outcome", [Outcome.FRAMEWORK_ERROR, Outcome.SUITE_ERROR])
def test_an_error_in_the_retest_is_the_verdict(tmp_path, outcome, only_rule):
    passed = verdict_on(program(), tmp_path, evidence=False)
    first = replace(passed, outcome=Outcome.FAILED, only_rule=True) if only_rule else passed
    error = replace(passed, outcome=outcome)
    submission = handed_in(tmp_path, source=program())
    assert retest_with_separate_memory(first, ["BOARD"], submission, lambda _: error) == error


def test_a_long_chain_of_objects_can_be_retested(tmp_path):
    source = program(
        top="LOG = []\nclass Block:\n    def __init__(self, previous): self.previous = previous",
        init="self.head = functools.reduce(lambda head, _: Block(head), range(1000), None)",
        before="LOG.append(len(LOG))",
    )
    verdict = verdict_on(source, tmp_path, evidence=False)
    assert (verdict.outcome, verdict.notes) == (Outcome.PASSED, ())


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("variable", SHORTCUTS)
def test_a_program_that_needs_shared_memory_fails_and_the_variable_is_named(variable, tmp_path):
    verdict = verdict_on(SHORTCUTS[variable], tmp_path, evidence=False)
    assert verdict.outcome is Outcome.FAILED
    assert verdict.happened.startswith(f"it works only because the devices share {variable};")


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("sharing", HARMLESS)
def test_harmless_sharing_costs_nothing(sharing, tmp_path):
    verdict = verdict_on(HARMLESS[sharing], tmp_path)
    assert verdict.outcome is Outcome.PASSED, verdict.happened


HELPERS = {
    "shelf.py": "items = []\ndef add(item): items.append(item)",
    "queues.py": "import queue\nQUEUES = [queue.Queue() for _ in range(3)]",
    "plugin.py": "import shelf\nshelf.add('plugin')",
    "alias.py": "from exercises.demo import STATE",
    "tools/__init__.py": "from . import shelf",
    "tools/shelf.py": "class Shelf:\n    items = []",
    "folder/shelf.py": "items = []",
}
LATE_SHORTCUTS = [
    ("shelf.items", through("shelf.items", before="import shelf; shelf.add(self.number)")),
    ("shelf.items", through("self.items", init="from shelf import items; self.items = items")),
    ("shelf.items", through("importlib.import_module('shelf').items", top="import importlib")),
    ("shelf.items", through("__import__('shelf').items")),
    ("shelf.items", through("get()", top="def get():\n from .shelf import items\n return items")),
    ("tools.shelf.Shelf.items", through("__import__('tools').shelf.Shelf.items")),
    ("folder.shelf.items", through("__import__('folder.shelf').shelf.items")),
    ("shelf.items", through("folder.shelf.items", top="import shelf, folder.shelf")),
    (
        "queues.QUEUES",
        program(
            before="from queues import QUEUES; [inbox.put(self.number) for inbox in QUEUES]",
            sent="0",
            after="self.largest = max(QUEUES[self.index].get() for _ in heard)",
        ),
    ),
    (
        "time.best",
        program(
            before="import time; time.best = max(getattr(time, 'best', 0), self.number)",
            sent="0",
            after="self.largest = time.best",
        ),
    ),
]
LATE_HARMLESS = {
    "a log": program(before="import shelf; shelf.add(self.index)"),
    "a plugin that registers itself": program(
        before="import shelf; import plugin; assert shelf.items == ['plugin']"
    ),
    "a registry that a plugin and the devices both add to": program(
        before="import shelf; shelf.add(self.index); import plugin; assert 'plugin' in shelf.items"
    ),
    "a second name": program(
        top="STATE = {}",
        after="STATE[self.index] = max(heard); import alias; "
        "self.largest = alias.STATE[self.index]",
    ),
    "roles that the factory fills in": program(
        factory=FACTORY.format("from shelf import add; add(index)"),
        before="import shelf; assert shelf.items == [0, 1, 2]",
    ),
    "a list of members": program(
        init="import shelf; shelf.add(index)",
        before="import shelf; assert shelf.items == [0, 1, 2]",
    ),
    "a class that is pickled": program(
        before="import pickle, tools; pickle.dumps(tools.shelf.Shelf())"
    ),
}


@pytest.fixture
def with_helpers(tmp_path):
    for name, text in HELPERS.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(("variable", "source"), LATE_SHORTCUTS, ids=range(len(LATE_SHORTCUTS)))
def test_a_helper_is_watched_wherever_it_is_imported(variable, source, with_helpers):
    verdict = verdict_on(source, with_helpers, evidence=False)
    assert verdict.happened.startswith(f"it works only because the devices share {variable};")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("sharing", LATE_HARMLESS)
def test_harmless_use_of_a_helper_that_a_function_imports_costs_nothing(sharing, with_helpers):
    verdict = verdict_on(LATE_HARMLESS[sharing], with_helpers)
    assert verdict.outcome is Outcome.PASSED, verdict.happened


@pytest.mark.parametrize("is_installed", [False, True])
def test_a_helper_on_sys_path_is_watched_unless_pip_has_put_it_there(
    is_installed, tmp_path, monkeypatch
):
    monkeypatch.setattr(sys, "path", list(sys.path))
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib" / "far_shelf.py").write_text("items = []")
    if is_installed:
        (tmp_path / "lib" / "far_shelf-1.0.dist-info").mkdir()
    top = f"import sys; sys.path.insert(0, {str(tmp_path / 'lib')!r}); import far_shelf"
    source = through("far_shelf.items", top=top, init="far_shelf.items.clear()")
    verdict = verdict_on(source, tmp_path, evidence=False)
    assert (sys.modules.pop("far_shelf", None) is not None) == is_installed
    assert ("devices share far_shelf.items;" in verdict.happened) != is_installed


@pytest.mark.parametrize("where", ["top", "before"])
def test_a_plain_run_warns_of_a_helpers_variable_wherever_it_is_imported(where, with_helpers):
    after = "items.append(1); self.largest = 0"
    handed_in(with_helpers, source=program(**{where: "from shelf import items"}, after=after))
    result = run(lecture=0, algorithm="PingPong", exercises=with_helpers)
    assert str(result).count("all devices share one list") == 1


def test_a_harmless_counter_beside_the_guilty_variable_is_not_named(tmp_path):
    source = through("BOARD", top="BOARD = []", attribute="built = 0", init="Node.built += 1")
    assert "share BOARD;" in verdict_on(source, tmp_path, evidence=False).happened


@pytest.mark.slow
def test_a_shared_variable_is_one_failure_and_is_named_in_the_gradebook(tmp_path):
    source = through("BOARD", top="BOARD = []", after="assert len(BOARD) > 1; self.largest = 1000")
    cases = [*get_cases(knows_under_stress), *get_cases(knows_in_every_order)]
    found = verdicts(handed_in(tmp_path, source=source, evidence=False), cases)
    record = GradingRecord(
        "ann", "", 0, "", [serialize_verdict(verdict) for verdict in found], done=True
    )
    assert len(group_by_cause(found)) == 1
    assert compose_note(record) == found[0].shortcut
    assert "BOARD" in compose_note(record)


def test_the_note_on_a_zero_names_the_variable_once(tmp_path):
    submission = handed_in(tmp_path, source=SHORTCUTS["BOARD"], evidence=False)
    verdict = grade_case(get_cases(knows)[0], submission)
    record = GradingRecord(
        "ann", "", 0, "", [serialize_verdict(verdict)], done=True, file="demo.py"
    )
    grade = compute_grade(Student("ann"), record, Report(submission, (verdict,)))
    assert grade.note.count("BOARD") == 1


@pytest.mark.parametrize(
    ("lecture", "algorithm", "variable"),
    [
        (5, "BasicMulticast", "BasicMulticast.random"),  # the template imports `random`
        (6, "King", "King._consensus"),  # `SimpleRequester._consensus` is provided
        (6, "King", "TRAITOR"),  # a constant that the template imports
        (7, "Bully", "FAILED"),
    ],
)
def test_a_name_that_the_template_uses_for_something_else_is_no_excuse(
    lecture, algorithm, variable, tmp_path, pytestconfig
):
    file = f"exercise{lecture}.py"
    source = (pytestconfig.rootpath / "exercises" / file).read_text(encoding="utf-8")
    source += f"""
def run(self):
    global FAILED, TRAITOR
    {variable} = 99
{algorithm}.run = run
"""
    (tmp_path / file).write_text(source, encoding="utf-8")
    with watch_shared_variables(lecture) as changed:
        list(Submission(lecture, tmp_path).runs(algorithm, devices=(5,), seeds=1, types=("sync",)))
    assert variable in changed


def test_a_class_from_a_lectures_module_may_share_only_its_own_variables(tmp_path, pytestconfig):
    source = (pytestconfig.rootpath / "exercises" / "exercise6.py").read_text(encoding="utf-8")
    source += """
def run(self):
    SimpleRequester.added = True
    self._application.consensus_reached(1)
King.run = run
"""
    (tmp_path / "exercise6.py").write_text(source, encoding="utf-8")
    with watch_shared_variables(6) as changed:
        list(Submission(6, tmp_path).runs("King", devices=(5,), seeds=1, types=("sync",)))
    assert changed == {"SimpleRequester.added"}


def test_what_a_repair_sets_is_not_taken_for_shared_memory(tmp_path):
    def repair(devices):
        type(devices[0]).is_repaired = True

    @case("PingPong")
    def repaired(submission):
        """No device fails."""
        replace(submission.runs(devices=(2,), seeds=1), repair=repair).satisfy("none")

    source = program(attribute="is_repaired = False", before="assert self.is_repaired")
    assert verdict_on(source, tmp_path, repaired).outcome is Outcome.PASSED


@pytest.mark.slow
def test_a_variable_that_only_one_size_of_many_needs_is_noticed(tmp_path):
    @case("PingPong")
    def knows_in_any_size(submission):
        """All know the largest number."""
        runs = submission.runs(types=("async",), devices=(2, 3, 4, 5), seeds=1, mix=())
        runs.satisfy(all_know_the_largest)

    source = program(
        top="board = []",
        before="if self.number_of_devices == 5: board.append(self.number)",
        sent="0 if self.number_of_devices == 5 else self.number",
        after="self.largest = max(board or heard)",
    )
    assert "share board" in verdict_on(source, tmp_path, knows_in_any_size).happened


def test_a_variable_that_ends_as_it_began_is_noticed(tmp_path):
    waits = "self.medium.wait_for_next_round(); " * 30
    after = f"self.largest = max(BOARD); {waits}BOARD.clear()"
    source = through("BOARD", top="BOARD = []", after=after)
    assert "share BOARD;" in verdict_on(source, tmp_path, evidence=False).happened


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("judge", [knows_under_stress, knows_in_every_order])
def test_an_adversary_and_a_search_do_not_overlook_shared_memory(judge, tmp_path):
    source = through("BOARD", top="BOARD = []", after="assert len(BOARD) > 1; self.largest = 0")
    assert "share BOARD;" in verdict_on(source, tmp_path, judge, evidence=False).happened


def test_a_global_does_not_survive_a_crash(tmp_path, capsys):
    start = "STARTS.append(1); print('start', len(STARTS)); self.medium.wait_for_next_round()"
    source = program(top="STARTS = []", before=start)
    handed_in(tmp_path, source=source)
    run(
        lecture=0,
        algorithm="PingPong",
        exercises=tmp_path,
        separate=["STARTS"],
        crashes=["1@2:1"],
        seed=1,
    )
    assert capsys.readouterr().out.count("start 1") == 4


@pytest.mark.slow
def test_the_run_with_separate_memory_can_be_replayed(tmp_path):
    source = through(
        "BOARD", top="BOARD = []", after="assert len(BOARD) > 1; self.largest = max(BOARD)"
    )
    evidence = verdict_on(source, tmp_path, out=tmp_path / "out").evidence
    replayed = run(replay=evidence.recording, exercises=tmp_path)
    assert "AssertionError" in replayed.summary


def test_a_variable_of_an_unknown_class_is_refused(tmp_path):
    handed_in(tmp_path, source=program())
    with pytest.raises(UsageError, match="no class or function Nod"):
        run(lecture=0, algorithm="PingPong", exercises=tmp_path, separate=["Nod.board"])


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices"),
    [(6, "King", 5), (8, "GfsNetwork", 7), (11, "ChordNetwork", 6), (12, "AodvNode", 6)],
)
@pytest.mark.parametrize(
    "folder", ["tests/solutions", "tests/framework/teaching/grading/originals"]
)
def test_what_provided_code_shares_is_left_alone(lecture, algorithm, devices, folder, pytestconfig):
    submission = Submission(lecture, pytestconfig.rootpath / folder)
    with watch_shared_variables(lecture) as changed:
        assert list(submission.runs(algorithm, devices=(devices,), seeds=1, types=("sync",)))
    assert not changed
