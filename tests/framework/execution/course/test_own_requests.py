"""An instructor declares requests, and is told of mistakes in them."""

import io
import re
import shutil

import pytest

from tests.framework.command_line import ROOT, command

DECLARATION = """\
from emulators.api.lectures import ClientRequest, Lecture, Workload


def draw(client):
    client.run()
    return f"has ticket {client.ticket}"


DRAW = ClientRequest(draw, to=("Client",), words="draw a ticket")
LECTURE = Lecture(workload=Workload({"draw": DRAW}, clients=("Client",)))
"""


@pytest.fixture
def typed(tmp_path, monkeypatch):
    """Return a function that types lines into a live run of a course, and returns all output."""

    def run(lines, *arguments):
        monkeypatch.setattr("sys.stdin", io.StringIO(f"{lines}\nexit\n"))
        _, output, errors = command(
            *arguments, "--course", tmp_path, "--live", "--no-gui", "--seed", 1
        )
        return output + errors

    return run


def tickets(course, declaration):
    for folder in ("exercises", "lectures"):
        (course / folder).mkdir()
    shutil.copy(ROOT / "docs" / "examples" / "tickets.py", course / "exercises" / "exercise43.py")
    (course / "lectures" / "lecture43.py").write_text(declaration, "utf-8")
    return "--lecture", 43, "--algorithm", "Tickets"


def test_a_declared_request_is_offered_and_carried_out(typed, tmp_path):
    output = typed("menu 2\nrequest 2 draw", *tickets(tmp_path, DECLARATION))
    assert "Draw a ticket" in output
    assert "Client 1 has ticket None\nClient 2 has ticket 1" in output


def test_a_request_sleeps_in_virtual_time(typed, tmp_path):
    sleeper = "import time\n" + DECLARATION.replace("client.run()", "time.sleep(9); client.run()")
    assert "Simulated time 1" in typed("request 2 draw", *tickets(tmp_path, sleeper))


@pytest.mark.slow
def test_a_search_says_that_it_cannot_end_threads(typed, tmp_path):
    source = DECLARATION.replace("client.run()", "client.run(); live.end_threads(client, client)")
    lecture = tickets(tmp_path, "from emulators.api.lectures import live\n" + source)
    recording = tmp_path / "run.jsonl"
    typed("request 2 draw", *lecture, "--record", recording)
    output = command("explore", "--course", tmp_path, "--replay", recording, "--step", 2).out
    assert "device 2 ends threads" in output


@pytest.mark.parametrize(
    ("right", "wrong", "words"),
    [
        ("client.run()", "client.rnu()", r"cannot draw a ticket: .*'rnu'.*line 5 of .*lecture43"),
        ('to=("Client",)', 'to=("Cleint",)', "which is for the class Cleint"),
        ('to=("Client",)', "to=lambda device: oops", r"NameError.*line 9 of .*lecture43"),
        ("draw(client)", "draw()", r"your declaration: request 'draw': do must be a function"),
    ],
)
def test_a_mistake_is_named_and_not_held_against_the_program(right, wrong, words, typed, tmp_path):
    output = typed("request 2 draw", *tickets(tmp_path, DECLARATION.replace(right, wrong)))
    assert re.search(words, output)
    assert "Failed" not in output


def test_a_new_lecture_has_a_request(typed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command("new", "--lecture", 42, "The largest number")
    solved = "--lecture", 42, "--algorithm", "Largest", "--exercises", "tests/solutions"
    assert typed("request 1 begin", *solved).count("the largest is 100") == 3
