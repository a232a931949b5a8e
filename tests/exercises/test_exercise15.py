"""Lecture 15: the servers, the game, and how a register that is wrong is shown."""

from inspect import signature

import pytest

from emulators.api.suites import Submission
from emulators.engine.scenarios.network import Network
from emulators.execution.course.templates.harness import changed_harness_parts
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import Mutant
from emulators.teaching.grading.verdicts.provided_changes import describe_provided_changes
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.ui.cli import main as command_line
from lectures.lecture15_game.server import Server
from tests.exercise_runs import EXERCISES, run

pytestmark = pytest.mark.slow
KINDS = ["sync", "async"]
BRIEF = {"OPERATIONS_PER_CLIENT": 4}


def played(algorithm="ReplicationNetwork", kind="async", devices=8, seed=1, **settings):
    """Run an algorithm of the reference solutions; nothing may fail."""
    result = run(15, algorithm, kind, devices, seed, solution=True, settings=settings)
    assert (result.failures, result.ended) == ([], "done")
    return result


def points(result):
    return result.devices[0].score.points()


# -- the servers


def test_the_usual_patience_is_long_enough_for_late_messages():
    patience = signature(Server.send_message).parameters["timeout"].default
    late = Network.load("game-2").plain()["latency"]["delay"]
    assert patience > 2 * int(late.removesuffix("r"))


SERVERS = """
from exercises.exercise15 import *
class Question(ServerMessage): pass
class Special(Question): pass
class Answer(ServerMessage):
    def __init__(self, text):
        super().__init__()
        self.text = text
class Base(Server):
    ticks = 0
    @endpoint(Question)
    def process_question(self, request):
        return Answer(f"base {self.index}")
    @every(5)
    def tick(self):
        self.ticks += 1
class Answering(Base):
    def process_question(self, request):
        self.pause(10 * self.index)
        return Answer(f"slow {self.index}") if self.index != 3 else None
class Asking(Base):
    def work(self):
        self.late = self.send_message(2, Question(), 5).wait()
        requests = [self.send_message(one, Special(), 60) for one in (1, 2, 3)]
        began = self.medium.now
        self.first = [answer.text for answer in wait_any(requests)]
        self.two = [answer.text for answer in wait_any(requests, 2)]
        self.all = [answer.text for answer in wait_all(requests)]
        self.base = self.send_message(0, Question()).wait().text
        for index in range(4):
            self.send_message(index, QuitMessage())
        self.pause(5)
        self.stop()
class Quitting(Answering):
    @endpoint(QuitMessage)
    def quit(self, message):
        self.stop()
class Mixed:
    def __new__(cls, index, number_of_devices, medium):
        return (Quitting if index else Asking)(index, number_of_devices, medium)
class Deaf(Server):
    def work(self):
        self.send_message(1 - self.index, Question()).wait()
        self.stop()
class Plain(Server):
    @endpoint(Question)
    def process(self, request):
        return 5
    def work(self):
        self.send_message(1 - self.index, Question()).wait()
        self.stop()
"""


@pytest.fixture
def servers(tmp_path):
    (tmp_path / "exercise15.py").write_text(SERVERS, encoding="utf-8")
    return lambda algorithm, kind="async", devices=4: run(
        15, algorithm, kind, devices, exercises=tmp_path, settings={"level": 1}, max_time=100
    )


@pytest.mark.parametrize("kind", KINDS)
def test_one_waits_for_one_for_some_and_for_all_answers(servers, kind):
    asking = servers("Mixed", kind).devices[0]
    assert asking.late is None
    assert asking.first == ["slow 1"]
    assert asking.two == asking.all == ["slow 1", "slow 2"]


@pytest.mark.parametrize("kind", KINDS)
def test_endpoints_are_inherited_and_a_method_of_the_same_name_takes_their_place(servers, kind):
    result = servers("Mixed", kind)
    assert result.devices[0].base == "base 0"
    assert result.devices[0].first == ["slow 1"]


@pytest.mark.parametrize("kind", KINDS)
def test_timers_go_on_while_handlers_wait(servers, kind):
    result = servers("Mixed", kind)
    assert all(device.ticks > 5 for device in result.devices)


def test_a_message_without_an_endpoint_is_a_failure_that_says_what_to_write(servers):
    result = servers("Deaf", devices=2)
    assert "mark the method that handles it with @endpoint(Question)" in result.failures[0].text


def test_an_answer_that_is_no_message_is_a_failure_that_names_the_method(servers):
    result = servers("Plain", devices=2)
    assert "process returned 5, which is neither a ServerMessage" in result.failures[0].text


def test_a_request_that_comes_twice_is_handled_once():
    result = played(level=6, seed=3)
    doubled = [event for event in result.trace if event.kind == "duplicate"]
    assert doubled
    writes = [event for event in result.trace.of("send") if "WriteRequest" in str(event.message)]
    forwarded = [event.message.value for event in writes if event.device == 0]
    assert len(forwarded) == len(set(forwarded))


# -- the template


@pytest.mark.parametrize("clients", [1, 5])
def test_the_number_of_clients_can_be_set(clients):
    result = played(devices=clients + 4, NUMBER_OF_CLIENTS=clients, **BRIEF)
    assert points(result).operations == 4 * clients
    assert points(result).points == 100


@pytest.mark.parametrize(
    ("devices", "settings", "text"),
    [
        (4, {}, "at least 5 devices: a gateway, 3 clients, a node"),
        (9, {"NUMBER_OF_CLIENTS": 6}, "1 to 5 clients"),
        (8, {"level": 7}, "no file or scenario game-7"),
    ],
)
def test_what_cannot_be_played_is_refused(devices, settings, text):
    with pytest.raises(UsageError, match=text):
        run(15, "ReplicationNetwork", devices=devices, settings=settings)


def test_a_leader_gets_all_requests_once_it_has_announced_itself(tmp_path):
    (tmp_path / "exercise15.py").write_text(
        "import exercises.exercise15 as given\n"
        "from exercises.exercise15 import *\n"
        "class Leading(Node):\n"
        "    def work(self):\n"
        "        if self.index == 5:\n"
        "            self.send_message(0, LeaderMessage())\n"
        "class LeaderNetwork(ReplicationNetwork):\n"
        "    node = Leading\n",
        encoding="utf-8",
    )
    settings = {"ROUTING": "leader", **BRIEF}
    result = run(15, "LeaderNetwork", "sync", 8, exercises=tmp_path, settings=settings)
    sent = [event.message for event in result.trace.of("send") if event.device == 0]
    asked = [message.destination for message in sent if "Request" in type(message).__name__]
    assert set(asked[3:]) == {5}


def test_devices_show_their_state():
    result = played(level=1, **BRIEF)
    gateway, client, node = (result.devices[index].appearance() for index in (0, 1, 7))
    assert gateway["text"] == "gateway"
    assert client["text"] == result.devices[1].last != "nothing yet"
    assert node["text"] == str(result.devices[7].value) != "None"


# -- registers that are wrong


def test_a_conflict_is_shown_on_a_timeline_and_costs_all_points():
    output = played("WriteAllNetwork", seed=1, level=2).output
    assert "NOT linearizable: device 2 reads 201 after it read the newer 102" in output
    assert "client 1  write 102 -> ?     |----------------->" in output
    assert "Score: 0 of 100" in output


def test_a_conflict_violates_the_property(capsys):
    arguments = ["--exercises", "tests/solutions", "--lecture", "15", "--devices", "8", "--quiet"]
    arguments += ["--algorithm", "WriteAllNetwork", "--type", "async", "--set", "level=2"]
    assert command_line.main([*arguments, "--seed", "1", "--check", "linearizable"]) == 1
    assert "linearizable is violated: The clients' operations fit" in "".join(capsys.readouterr())


# -- the game


def test_the_whole_game_is_one_command(capsys):
    arguments = ["game", "--exercises", "tests/solutions", "--seeds", "1", "--set"]
    assert command_line.main([*arguments, "OPERATIONS_PER_CLIENT=4"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert [line[0] for line in lines[2:8]] == list("123456")
    assert all("1 of 1" in line for line in lines[2:8])


def test_a_lost_game_says_how_to_see_it_again(capsys):
    arguments = ["game", "--exercises", "tests/solutions", "--algorithm", "WriteAllNetwork"]
    assert command_line.main([*arguments, "--seeds", "1", "--set", "level=2"]) == 1
    output = capsys.readouterr().out
    assert "Level 2, seed 1, is not linearizable" in output
    assert "add --set level=2 --seed 1 to a run" in output


@pytest.mark.parametrize(
    ("arguments", "text"),
    [
        (["--set", "level=9"], "there is no level 9; there are 1, 2, 3, 4, 5, 6"),
        (["--seeds", "none"], "is not a whole number"),
        (["--type", "stepping"], "--type sync or async"),
        (["--pace", "1"], "--pace is for a single run"),
    ],
)
def test_a_game_that_cannot_be_played_is_refused_in_one_line(arguments, text, capsys):
    assert command_line.main(["game", *arguments]) == 2
    (line,) = capsys.readouterr().err.splitlines()
    assert text in line


@pytest.mark.very_slow
def test_half_of_the_nodes_with_a_tie_breaker_breaks_only_a_rule(tmp_path):
    with_tie_breaker = "2 * len(answers()) + (self.nodes[0] in answers()) > len(self.nodes)"
    edit = ("len(answers()) >= count", with_tie_breaker)
    folder = Mutant(15, "tie_breaker", "", "solution", (edit,), (), "").write(tmp_path)
    name = "nothing_is_answered_without_a_majority"
    (case,) = (case for case in load_cases(15) if case.name == name)
    verdict = grade_case(case, Submission(15, folder, evidence=False))
    assert (verdict.only_rule, verdict.points) == (True, 0.75)


@pytest.mark.very_slow
def test_a_leader_may_need_the_values_of_a_majority_to_take_over(tmp_path):
    heartbeat_with_value = (
        "self.send_message(node, AliveMessage())",
        "alive = AliveMessage(); alive.value = self.value; self.send_message(node, alive)",
    )
    alive = "sum(self.beats - seen <= SILENCE for seen in self.last_seen.values())"
    needs_majority = (
        "if self.leader() == self.index:",
        f"if self.leader() == self.index and {alive} >= self.quorum():",
    )
    edits = (heartbeat_with_value, needs_majority)
    folder = Mutant(15, "careful_leader", "", "solution", edits, (), "").write(tmp_path)
    (case,) = (case for case in load_cases(15) if case.name == "two_leaders_do_no_harm")
    assert grade_case(case, Submission(15, folder, evidence=False)).has_full_points


# -- the provided modules


ONE_NODE = "    def next_node(self):\n        return self.nodes[0]\n"


@pytest.mark.parametrize("imports_template", [False, True])
@pytest.mark.parametrize(
    ("addition", "part"),
    [
        (f"class Mine(Gateway):\n{ONE_NODE}", "Mine.next_node"),
        (f"class Mine(BaseGateway):\n{ONE_NODE}", "Mine.next_node"),
        ("class Mine(Client):\n    def write(self):\n        self.read()\n", "Mine.write"),
        ("BaseGateway.next_node = lambda self: 4\n", "BaseGateway.next_node"),
        ("ReplicationNetwork.gateway = Server\n", "ReplicationNetwork.gateway"),
        ("LONGEST_BREAK = 10**9\n", "LONGEST_BREAK"),
        ("level = 4\nROUTING = 'leader'\n", None),
    ],
)
def test_a_change_to_the_gateway_or_the_clients_is_noticed(
    tmp_path, imports_template, addition, part
):
    template = (EXERCISES / "exercise15.py").read_text(encoding="utf-8")
    start = "from exercises.exercise15 import *\n" if imports_template else template
    file = tmp_path / "exercise15.py"
    file.write_text(start + addition, encoding="utf-8")
    assert changed_harness_parts(15, file) == ([part] if part else [])


def test_a_network_that_creates_its_own_devices_is_noted(tmp_path):
    template = (EXERCISES / "exercise15.py").read_text(encoding="utf-8")
    source = f"{template}    def __new__(cls, *arguments):\n        return Node(*arguments)\n"
    (tmp_path / "exercise15.py").write_text(source, encoding="utf-8")
    note = describe_provided_changes(Submission(15, tmp_path), load_cases(15))
    assert note == "Provided code was changed: ReplicationNetwork.__new__"


WRITE_TO_ALL = """
@dataclass
class StoreRequest(ServerMessage):
    value: Any

class WriteAll(Node):
    def process_read_request(self, request):
        return ClientReadResponse(self.value)

    def process_write_request(self, request):
        wait_all([self.send_message(node, StoreRequest(request.value)) for node in self.nodes])
        return ClientWriteResponse()

    @endpoint(StoreRequest)
    def process_store(self, request):
        self.value = request.value
        return ServerMessage()

ReplicationNetwork.node = WriteAll
"""


def test_the_messages_of_task_2_work_and_are_explained_without_unrelated_constants(
    tmp_path, capsys
):
    template = (EXERCISES / "exercise15.py").read_text(encoding="utf-8")
    (tmp_path / "exercise15.py").write_text(template + WRITE_TO_ALL, encoding="utf-8")
    arguments = ["--exercises", str(tmp_path), "--lecture", "15", "--devices", "8", "--quiet"]
    arguments += ["--type", "async", "--set", "level=2", "--set", "OPERATIONS_PER_CLIENT=8"]
    arguments += ["--algorithm", "ReplicationNetwork", "--seed", "3"]
    assert command_line.main([*arguments, "--check", "linearizable"]) == 1
    explanation = "".join(capsys.readouterr()).partition("Turn by turn")[2]
    assert "sends Reply to node" in explanation
    assert "ROUTING" not in explanation
