"""Asking why on the site: a click in the player is answered by a replay of its run."""

import json

import msgspec
import pytest

from emulators.ui.website import answer
from emulators.views.visualization.packing import unpack_description
from tests.framework.ui.website.page import act, ask, data_of, do, lines_of
from tests.framework.views.export.window_and_page_texts import KINDS

PROGRAM = """from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Offer(MessageStub):
    def __init__(self, source, price):
        super().__init__(source, 0)
        self.price = price

class Auction(Device):
    def run(self):
        self.best = {"tea": 0}
        if self.index:
            self.medium.send(Offer(1, 5))
            self.medium.send(Offer(1, 3))
        for _ in range(0 if self.index else 2):
            offer = self.medium.wait_for_message()
            if offer.price > self.best["tea"]:
                self.best["tea"] = offer.price

    def appearance(self):
        return {"values": {"price": getattr(self, "best", {}).get("tea")}}
"""
RUN = "--lecture 42 --algorithm Auction --type sync --devices 2 --seed 1 --check none"
WRITES = 'self.best["tea"] = offer.price'


@pytest.fixture
def outcome(course):
    (course / "exercises/exercise42.py").write_text(PROGRAM, "utf-8")
    return do(RUN)


def why(outcome, step, **question):
    asked = msgspec.json.encode(question).decode()
    answered = ask(kind="ask", handle=outcome["run"]["handle"], step=step, question=asked)
    assert answered["verdict"] is answered["run"] is None
    return answered["answer"]["why"]


def receiver(outcome, step):
    return unpack_description(data_of(outcome)["story"], KINDS).steps[step].devices[0]


def test_a_value_leads_to_the_step_that_wrote_it_and_its_message_to_the_sender(outcome):
    view = receiver(outcome, 4)
    written = why(
        outcome, 4, about="value", view=msgspec.structs.replace(view, state=view.state[:1])
    )
    assert (written["step"], WRITES in lines_of(written)) == (3, True)
    sent = why(outcome, 3, about="message", serial=written["message"])
    assert (sent["step"], "Offer(1, 5)" in lines_of(sent)) == (1, True)


def test_a_mark_leads_to_the_line_that_wrote_what_it_shows(outcome):
    assert WRITES in lines_of(why(outcome, 4, about="mark", device=0, name="price"))


def test_a_message_that_changed_nothing_leads_to_the_condition_that_turned_it_away(outcome):
    ignored = why(outcome, 4, about="message", serial=2, receiver=receiver(outcome, 4))
    assert any(
        line["is_marked"] and "if offer.price >" in line["code"] for line in ignored["lines"]
    )


def test_a_question_is_about_the_run_with_the_actions_of_the_student(outcome):
    acted = act(outcome, 2, "drop", 1)
    assert "wait_for_message" in lines_of(data_of(acted)["why"])
    assert why(acted, 3, about="mark", device=0, name="price")["steps"][-1]["message"] == 2


def test_a_run_that_passes_has_no_chain(outcome):
    assert "why" not in data_of(outcome)


@pytest.mark.parametrize(
    "question", [{}, {"about": "mark"}, {"about": "value", "view": {"index": 0, "label": ""}}]
)
def test_what_is_no_question_gets_an_answer_that_says_so(outcome, question):
    assert why(outcome, 1, **question)["problem"].startswith("That cannot be asked")


def test_stop_has_the_verdict_on_a_run_that_is_being_traced(course, monkeypatch):
    news = []
    known = []
    (course / "exercises/exercise42.py").write_text(PROGRAM.replace(WRITES, "1 / 0"), "utf-8")
    monkeypatch.setattr(
        "emulators.views.explanation.queries.trace", lambda *given: known.extend(news)
    )
    answer(json.dumps({"kind": "command", "words": RUN.split()}), news.append)
    assert json.loads(known[-1])["kind"] == "judged"
    assert "ZeroDivisionError" in known[-1]
