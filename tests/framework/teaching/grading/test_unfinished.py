"""Tells what a student has not written yet from what is written, and right or wrong."""

import pytest

from emulators.engine.inspection.class_source import used_classes
from emulators.execution.course.templates.stubs import find_stubs
from emulators.execution.course.templates.unchanged import find_duplicated_class, is_unchanged_class
from emulators.execution.runs.run import EXERCISES
from tests.framework.teaching.grading.suites import Outcome, judging

SOLUTIONS = EXERCISES.parent / "tests/solutions"
EMPTY_HOOK = """
class FifoTOSEQMulticast(TOSEQMulticast):
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.numbered = Counter()

    def give_order(self, message_id):
        pass

    def try_deliver(self):
        for sender in range(self.number_of_devices if self.index == 0 else 0):
            while (due := (sender, self.numbered[sender] + {step})) in self._received:
                self.numbered[sender] += 1
                super().give_order(due)
        super().try_deliver()
"""


@pytest.mark.parametrize(("step", "outcome"), [(1, Outcome.PASSED), (2, Outcome.FAILED)])
def test_empty_method_leaves_the_outcome_to_the_runs(tmp_path, step, outcome):
    template = (EXERCISES / "exercise5.py").read_text("utf-8")
    (tmp_path / "exercise5.py").write_text(template + EMPTY_HOOK.format(step=step), "utf-8")
    grader = judging(5, tmp_path, seeds=1, evidence=False)
    assert grader.grade(grader.cases["everything_is_delivered_once"]).outcome is outcome


@pytest.mark.parametrize(("template", "count"), [("original", 1), ("ours", 0)])
def test_empty_method_is_a_stub_only_if_the_template_had_it_so(tmp_path, template, count):
    file = tmp_path / "exercise6.py"
    file.write_text("class King:\n    def run(self): pass\n", "utf-8")
    assert len(find_stubs(6, file, "King", template)) == count


@pytest.mark.parametrize(("lecture", "algorithm"), [(1, "Gossip"), (6, "King")])
def test_unreached_todo_does_not_let_another_class_stand_in(tmp_path, lecture, algorithm):
    source = (SOLUTIONS / f"exercise{lecture}.py").read_text("utf-8")
    source = source.replace(f"class {algorithm}(", "class Finished(")
    source = source.replace(f"({algorithm}):", "(Finished):") + (
        f"class {algorithm}(Finished):\n    def unused(self): todo('later')\n"
        "from emulators.api.students import Device, todo\n"
        "class Sketch(Device):\n    def run(self): self.medium.receive()\n"
    )
    (tmp_path / f"exercise{lecture}.py").write_text(source, "utf-8")
    assert judging(lecture, tmp_path).submission.name_of(algorithm) == algorithm


@pytest.mark.parametrize("name", ["exercise2.py", "routing.py"])
@pytest.mark.parametrize("index", ["self.index", "self.index()"])
def test_the_original_template_is_still_open(tmp_path, index, name):
    source = f"""
class RipCommunication(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = []  # of my own
        self.routing_table = dict()

    def run(self):
        self.start({index})
"""
    (tmp_path / name).write_text(source, encoding="utf-8")
    stubs = find_stubs(2, tmp_path / name, "RipCommunication")
    assert list(map(str, stubs)) == [
        f"RipCommunication.__init__ is still as in the template ({name}, line 3)"
    ]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("lecture", "classes", "found", "others"),
    [
        (1, "-Gossip GossipEverybody", {"Gossip": "GossipEverybody"}, ()),
        (1, "Everybody", {"Gossip": "Everybody"}, ()),
        (1, "Gossip GossipCircle BetterGossip", {}, ("GossipCircle", "BetterGossip")),
        (5, "TotalFifo", {"FifoTOSEQMulticast": "TotalFifo"}, ()),
        (12, "AodvNode RepairingNode", {}, ("RepairingNode",)),
    ],
)
def test_a_class_that_earns_nothing_stands_in_only_if_no_other_is_left(
    tmp_path, lecture, classes, found, others
):
    """In `classes`, a class with a minus is empty."""
    source = "from emulators.Device import Device\n"
    for name in classes.split():
        does = "return" if name[0] == "-" else "self.medium.receive()"
        source += f"class {name.strip('-')}(Device):\n    def run(self): {does}\n"
    (tmp_path / f"exercise{lecture}.py").write_text(source, encoding="utf-8")
    submission = judging(lecture, tmp_path).submission
    assert (dict(submission.stand_ins), submission.ungraded_classes) == (found, others)


LEADER = """
class LeaderNode(Node):
    beats = 0
class {}(ReplicationNetwork):
    node = LeaderNode
"""


def test_a_class_that_extends_a_maker_of_devices_in_its_file_is_not_missing(tmp_path):
    template = (EXERCISES / "exercise15.py").read_text(encoding="utf-8")
    file = tmp_path / "exercise15.py"
    file.write_text(template + LEADER.format("LeaderNetwork"), encoding="utf-8")
    submission = judging(15, tmp_path).submission
    assert (submission.has("LeaderNetwork"), submission.stand_in_note) == (True, "")


def test_a_class_that_an_attribute_names_is_used(tmp_path):
    (tmp_path / "leader.py").write_text(LEADER.format("Led"), encoding="utf-8")
    assert used_classes(tmp_path / "leader.py", "Led") == {"LeaderNode"}


OVERRIDES = """
class Gossip(Base):
    def run(self): raise ValueError({})

class StandIn(Base):
    def run(self):
        for other in self.medium.ids:
            self.medium.send(GossipMessage(self.index, other, self._secrets))
        while len(self._secrets) < self.number_of_devices:
            self._secrets |= self.medium.wait_for_message().secrets
"""


@pytest.mark.parametrize("argument", ["", "Base.__name__"])
def test_a_class_that_overrides_a_todo_of_its_base_is_judged_itself(argument, tmp_path):
    base = (EXERCISES / "exercise1.py").read_text("utf-8").replace("class Gossip(", "class Base(")
    (tmp_path / "exercise1.py").write_text(base + OVERRIDES.format(argument), encoding="utf-8")
    made = judging(1, tmp_path, seeds=1, evidence=False)
    assert "ValueError" in made.grade(made.cases["everybody_knows_everything"]).happened


@pytest.mark.parametrize(
    ("source", "base"),
    [
        ("class Mine(TokenRing):\n    pass\n", "TokenRing"),
        ("class Mine(TokenRing):\n    def never_called(self): return 1\n", "TokenRing"),
        ("class Mine(TokenRing):\n    def run(self): super().run()\n", ""),
        ("@threaded\nclass Mine(TokenRing):\n    pass\n", ""),
        ("class Mine(TokenRing, metaclass=Threaded):\n    pass\n", ""),
        ("class Mine(TokenRing):\n    pass\nMine.do_work = start_thread\n", ""),
        ("class Mine(TokenRing):\n    pass\nTokenRing.do_work = start_thread\n", ""),
        ("class Mine(TokenRing):\n    pass\ninstall_threads(Mine)\n", ""),
        ("class Mine(TokenRing):\n    pass\nfor c in [Mine]:\n    c.do_work = work\n", ""),
        ("class Mine(TokenRing):\n    pass\nMaekawa.do_work = start_thread\n", "TokenRing"),
        ("class TokenRing:\n    pass\nclass Mine(TokenRing):\n    pass\n", ""),
    ],
)
def test_an_empty_subclass_of_a_given_class_is_no_solution(tmp_path, source, base):
    (tmp_path / "exercise4.py").write_text(source, encoding="utf-8")
    assert (
        find_duplicated_class(tmp_path / "exercise4.py", "Mine", EXERCISES / "exercise4.py") == base
    )


def test_a_deeply_nested_assignment_does_not_stop_grading(tmp_path):
    file = tmp_path / "exercise4.py"
    file.write_text("class Mine(TokenRing):\n    pass\nnode" + ".next" * 600 + " = 1\n", "utf-8")
    assert find_duplicated_class(file, "Mine", EXERCISES / file.name) == ""


def test_a_class_from_a_lectures_module_counts_as_given_too(tmp_path):
    module = EXERCISES.parent / "lectures/lecture05_multicast/reliable_and_causal.py"
    copy = module.read_text(encoding="utf-8").replace("class COMulticast(", "class Mine(")
    file = tmp_path / "exercise5.py"
    for source in ("class Mine(COMulticast):\n    pass\n", copy):
        file.write_text(source, encoding="utf-8")
        assert find_duplicated_class(file, "Mine", EXERCISES / file.name) == "COMulticast"


def test_a_copy_that_prints_more_is_no_solution(tmp_path):
    file = tmp_path / "exercise4.py"
    text = (EXERCISES / file.name).read_text(encoding="utf-8")
    text = text.replace("class TokenRing(", "class Mine(")
    file.write_text(
        text.replace("if self._has_token:", "if self._has_token:\n# mine\n                print()")
    )
    assert find_duplicated_class(file, "Mine", EXERCISES / file.name) == "TokenRing"


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("old", "new", "given"),
    [
        ("_has_token", "holds_it", True),
        ("if self._has_token:", "if self._has_token:\n                time.sleep(1)", True),
        ("if self._has_token:", "if self._has_token:\n                self.visits += 1", True),
        ("if self._has_token:", "if self._has_token:\n                if LOUD: print()", True),
        ("if self._has_token:", "if self._has_token:\n                self.evil = True", True),
        ("if self._has_token:", "if self.holds_it:", False),
        ("self._has_token = False", "self.holds_it = False", False),
    ],
    ids=["renamed", "sleeps", "counts", "prints", "unused", "reads another", "writes another"],
)
def test_a_class_that_is_only_studied_is_still_the_given_one(tmp_path, old, new, given):
    file = tmp_path / "exercise4.py"
    template = EXERCISES / "exercise4.py"
    file.write_text(template.read_text(encoding="utf-8").replace(old, new), encoding="utf-8")
    assert is_unchanged_class(file, "TokenRing", template) is given


@pytest.mark.slow
def test_a_given_class_that_sleeps_is_not_broken(tmp_path):
    text = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    text = text.replace("if self._has_token:", "if self._has_token:\n                sleep(9)")
    (tmp_path / "exercise4.py").write_text(f"{text}from time import sleep\n", encoding="utf-8")
    made = judging(4, tmp_path, seeds=1)
    verdict = made.grade(made.cases["everyone_gets_in[TokenRing]"])
    assert verdict.outcome is Outcome.NOT_YET_IMPLEMENTED
    assert "unchanged, but too slow" in verdict.happened


RING = """
from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub

class Alive(MessageStub):
    pass

class TokenRing(WorkerDevice):
    def run(self):
        after = (self.index + 1) % self.number_of_devices
        has_token = self.index == 0
        while True:
            has_token |= any(type(one) is MessageStub for one in self.medium.receive_all())
            self.medium.send(Alive(self.index, after))
            if has_token:
                if self.has_work:
                    self.do_work()
                self.medium.send(MessageStub(self.index, after))
                has_token = False
            self.medium.wait_for_next_round()
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "outcome"),
    [
        (RING, Outcome.PASSED),
        (RING.replace("self.medium.send(Alive", "(Alive"), Outcome.NOT_YET_IMPLEMENTED),
    ],
    ids=["with heartbeats", "without"],
)
def test_a_given_class_counts_as_improved_if_it_does_more(tmp_path, text, outcome):
    (tmp_path / "exercise4.py").write_text(text, encoding="utf-8")
    made = judging(4, tmp_path, seeds=1, in_turns=True)
    assert made.grade(made.cases["the_ring_works_while_nobody_fails"]).outcome is outcome
