"""A lecture with clients and servers, and with given code in its folder, in every command."""

import pytest

from tests.framework.command_line import ROOT, command, process, refusal

TICKETS = ("--file", ROOT / "docs/examples/tickets.py", "--algorithm", "Tickets")
GIVEN = """
import time
from random import randrange
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Client(Device):
    def run(self):
        time.sleep(50)
        self.medium.send(MessageStub(self.index, 0))
        print(f"client {self.index} drew {randrange(10**9)}")
"""
TEMPLATE = """
from emulators.Device import Device
from emulators.System import System
from lectures.lecture42_shop.given import Client

CLIENTS = 3

class Server(Device):
    serves = True

    def run(self):
        while True:
            self.medium.wait_for_message()

class Shop(System):
    roles = {Server: ..., Client: CLIENTS}
"""
DECLARATION = """
from emulators.api.lectures import Assumptions, Lecture

LECTURE = Lecture(
    "Shop", promises=("termination",), survives=("restart",), assumes=Assumptions(("Server",))
)
"""


@pytest.fixture
def shop(tmp_path):
    files = {
        "exercises/exercise42.py": TEMPLATE,
        "lectures/lecture42_shop/given.py": GIVEN,
        "lectures/lecture42_shop/__init__.py": DECLARATION,
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return ("--course", str(tmp_path), "--lecture", "42", "--algorithm", "Shop")


def said(*arguments):
    return process("exercise_runner.py", *arguments).stdout


@pytest.mark.slow
def test_given_code_draws_by_the_seed_and_sleeps_in_virtual_time(shop):
    first, second = (said(*shop, "--type", "async", "--seed", "1", "--quiet") for _ in range(2))
    drawn = [[line for line in text.splitlines() if "drew" in line] for text in (first, second)]
    assert len(drawn[0]) == 3
    assert drawn[0] == drawn[1]
    assert "Simulated time 50." in first


@pytest.mark.slow
def test_victims_are_named_by_their_class_and_a_changed_constant_counts_in_the_roles(shop):
    text = said("stress", *shop, "--set", "CLIENTS=1", "--devices", "3", "--runs", "2", "--jobs=1")
    assert "victims 0,1;" in text


def test_too_few_devices_for_the_roles_are_refused_in_one_line(tmp_path):
    file = tmp_path / "shop.py"
    file.write_text(TEMPLATE.replace("from lectures.lecture42_shop.given import Client", GIVEN))
    told = refusal("--file", file, "--algorithm", "Shop", "--devices", 3)
    assert told == "Shop needs at least 4 devices (1 × Server, 3 × Client); this run has 3"


def test_the_roles_are_evaluated_once_in_a_run_without_settings(tmp_path):
    file = tmp_path / "shop.py"
    source = TEMPLATE.replace("from lectures.lecture42_shop.given import Client", GIVEN)
    file.write_text(f"{source}\ndel CLIENTS\n")
    output = command("--file", file, "--algorithm", "Shop", "--devices", 4).out
    assert output.count("drew") == 3


def test_a_system_that_is_defined_again_does_not_keep_its_first_roles(tmp_path):
    file = tmp_path / "shop.py"
    source = TEMPLATE.replace("from lectures.lecture42_shop.given import Client", GIVEN)
    source += "class Kiosk(System): roles = {Server: ..., Client: 1}\nclass Shop(Kiosk): pass\n"
    file.write_text(source)
    options = ("--algorithm", "Shop", "--devices", 4, "--set", "CLIENTS=2")
    assert command("--file", file, *options).out.count("drew") == 1


def test_the_roles_of_a_system_are_not_offered_as_algorithms():
    assert (
        "Tickets\n        roles in Tickets: Server, Client" in command("--list", *TICKETS[:2]).out
    )


def test_a_search_finds_no_deadlock_in_a_server_that_waits():
    status, out, _ = command("explore", *TICKETS, "--check", "termination,deadlock", "--losses", 1)
    assert status == 0
    assert "Searched everything" in out


@pytest.mark.very_slow
def test_a_run_in_processes_and_its_replay_end_when_only_the_server_is_left(tmp_path):
    file = tmp_path / "run.jsonl"
    check = ("--check", "termination", "--quiet")
    real = command(*TICKETS, "--type", "process", "--record", file, *check)
    again = command(*TICKETS[:2], "--replay", file, *check)
    for answer in (real, again):
        assert answer.out.endswith("Finished: termination holds.\n")


PAIRS = """
from emulators.api.students import Device, System

class Member(Device):
    def __init__(self, index, number_of_devices, medium, partner):
        super().__init__(index, number_of_devices, medium)
        self.partner = partner

    def run(self):
        print(f"{self.index} works with {self.partner}")

class Pairs(System):
    @classmethod
    def create_device(cls, index, number_of_devices, medium):
        return Member(index, number_of_devices, medium, partner=index ^ 1)

class MorePairs(Pairs):
    pass

class Forgetful(Pairs):
    @classmethod
    def create_device(cls, index, number_of_devices, medium):
        super().create_device(index, number_of_devices, medium)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("algorithm", "expected"),
    [
        ("Pairs", "2 works with 3"),
        ("MorePairs", "2 works with 3"),
        ("Forgetful", "make its create_device return a Device"),
    ],
)
def test_a_system_that_overrides_create_device_needs_no_roles(algorithm, expected, tmp_path):
    file = tmp_path / "pairs.py"
    file.write_text(PAIRS)
    options = ("--algorithm", algorithm, "--type", "sync", "--devices", "4")
    finished = process("exercise_runner.py", "--file", str(file), *options)
    assert expected in finished.stdout + finished.stderr
