"""A refused operation has had no effect."""

import pytest

from emulators.api.scripts import explore, run
from emulators.execution.properties.linearizability.linearizable import Linearizable
from emulators.operations import Invocation
from tests.framework.command_line import in_one_process

CLIENT = """
from emulators.api.students import Device, invoke, refuse, respond

READ = None

class Client(Device):
    def run(self):
        if self.index == 0:
            invoke(self, "write", 7)
            refuse(self, "not the {leader}")
            invoke(self, "read")
            respond(self, READ)
"""
WRITE = Invocation("write", 7)
READ = Invocation("read")


@pytest.fixture
def client(tmp_path):
    (file := tmp_path / "client.py").write_text(CLIENT)
    return {"file": file, "devices": 2, "checks": ["linearizable"]}


def judged(*events):
    judge = Linearizable()
    for time, (kind, device, subject) in enumerate(events):
        getattr(judge, f"on_{kind}")((kind, time, device, subject))
    judge.end(None)
    return judge


def test_a_value_that_was_read_before_its_write_is_refused_is_a_violation():
    read = ("invoke", 0, WRITE), ("invoke", 1, READ), ("respond", 1, 7)
    assert judged(*read).violation is None
    assert "which was refused for device 0" in judged(*read, ("refuse", 0, None)).violation.reason


def test_another_write_of_the_same_value_explains_a_read():
    writes = ("invoke", 0, WRITE), ("invoke", 2, WRITE)
    read = ("invoke", 1, READ), ("respond", 1, 7)
    assert judged(*writes, *read, ("refuse", 0, None), ("respond", 2, None)).violation is None


def test_a_history_that_refusals_make_short_again_is_judged():
    waiting = [("invoke", client, READ) for client in range(1, 45)]
    refusals = [("refuse", client, None) for client in range(1, 45)]
    assert judged(*waiting, ("invoke", 0, READ), ("respond", 0, 7), *refusals).violation


def test_a_refusal_without_an_operation_is_ignored():
    judge = judged(("invoke", 0, WRITE), ("respond", 0, None), ("refuse", 0, None))
    assert judge.looked_at() == "1 of 1 operations answered"


@pytest.mark.parametrize("kind", ["sync", "async", pytest.param("process", marks=pytest.mark.slow)])
@pytest.mark.parametrize("read", [None, 7])
def test_a_run_and_its_replay_judge_a_refusal(client, kind, read, tmp_path):
    file = tmp_path / "run.jsonl"
    first = run("Client", type=kind, settings={"READ": read}, record=file, **client)
    again = run(file=client["file"], replay=file, checks=client["checks"])
    assert {bool(result.properties[0].violation) for result in (first, again)} == {read == 7}


def test_explore_judges_a_refusal(client):
    assert explore("Client", settings={"READ": 7}, **client).counterexample is not None


def test_a_page_tells_a_refusal_with_its_reason(client, tmp_path):
    options = "--algorithm", "Client", "--set", "READ=7", "--check", "linearizable"
    in_one_process("--file", client["file"], *options, "--html", page := tmp_path / "run.html")
    assert "write 7 is refused: not the {leader}" in page.read_text(encoding="utf-8")
