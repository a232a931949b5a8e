"""The requests of lectures 0 to 12 with other programs, with bad values, and among faults."""

import pytest

from emulators.execution.runs.run import EXERCISES
from emulators.support.base.outcomes import BAD, GOOD
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.mutants import load_mutants
from emulators.views.visualization.narration.controls import ControlTracker
from tests.exercises.workloads.cases import Case, played
from tests.exercises.workloads.lectures_0_to_12 import CASES
from tests.framework.command_line import ROOT
from tests.untouched import find_changed_exercises

pytestmark = pytest.mark.slow
FIRST = {case.lecture: case for case in reversed(CASES)}
ORIGINALS = ROOT / "tests" / "framework" / "teaching" / "grading" / "originals"


def ended(case, scratch, script=None, **changes):
    """Return the verdict of a live run of a case."""
    with played(case._replace(**changes).config(scratch), script or f"live; {case.script}") as run:
        run.stepper.finish()
        return run.verdict


@pytest.mark.parametrize("lecture", [3, 5, 6, 7, 8, 9, 10, 11, 12])
def test_a_template_says_what_is_not_implemented(lecture, tmp_path):
    if f"exercise{lecture}.py" in find_changed_exercises():
        pytest.skip("the template has been worked on")
    scripts = {7: "request 0 elect", 8: "request 5 append", 12: "request 1 send"}
    script = f"live; {scripts.get(lecture, FIRST[lecture].script)}"
    found = ended(FIRST[lecture], tmp_path, script, exercises=EXERCISES)
    assert str(found).startswith("Not implemented yet")
    assert found.tone != BAD


@pytest.mark.parametrize(
    ("lecture", "algorithm", "script", "judged"),
    [
        (2, "RipCommunication", "wait; request 1 send 4 seven", "shortest_routes holds"),
        (5, "TotalFifo", "wait; request 1 multicast; wait", "integrity holds (3 deliveries)"),
        (7, "Bully", "crash 3; request 0 start", "leader_known holds (3 of 3"),
        (8, "GfsNetwork", "request 5 append; wait; request 5 append", "ok for 2 of 2 records"),
        (10, "BlockchainNetwork", "request 1 pay; request 1 look", "1 of 1 in a chain"),
        (11, "ChordNetwork", "request 0 put; wait; request 0 put", "2 of 2 at their owners"),
        (12, "AodvNode", "request 1 send; wait; request 2 send", "2 of 2 arrived"),
    ],
)
def test_a_file_on_the_original_template_takes_them(lecture, algorithm, script, judged, tmp_path):
    changes = {"algorithm": algorithm, "exercises": ORIGINALS}
    found = ended(FIRST[lecture], tmp_path, f"live; {script}", **changes)
    assert found.tone != BAD
    assert judged in "; ".join(map(str, found.judgements))


@pytest.mark.parametrize(
    ("lecture", "mistake"),
    [
        (2, "next_hop_is_the_destination"),
        (3, "compares_as_lists"),
        (5, "counts_from_zero"),
        (6, "accepted_value_is_forgotten"),
        (7, "leader_in_secret"),
        (8, "answers_at_once"),
        (9, "first_answer_is_enough"),
        (10, "pool_is_emptied"),
        (11, "node_before_owns"),
        (12, "data_waits_for_ever"),
    ],
)
def test_they_show_a_mistake(lecture, mistake, tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(lecture) if mutant.name == mistake)
    script = {3: "live; request 0 send 2; request 1 send 2; wait"}.get(lecture)
    assert ended(FIRST[lecture], tmp_path, script, exercises=mutant.write(tmp_path)).tone == BAD


@pytest.mark.parametrize(
    ("lecture", "script", "refusal"),
    [
        (2, "request 0 send 3", "has no route to device 3 yet"),
        (2, "request 0 send 6", "there is no device 6, only 0 to 5"),
        (3, "request 0 send -1", "there is no device -1"),
        (3, "request 1 send 1", "that is device 1 itself"),
        (6, "request 1 propose; wait; request 1 propose", "has already proposed"),
        (7, "request 1 elect; wait 0.01; request 1 elect", "is already taking part in an election"),
        (7, "request 1 elect; request 2 start", "has already started; go back to its beginning"),
        (8, "request 5 append ''", "cannot be empty"),
        (9, "request 0 count 999", "books must be a number from 1 to"),
        (9, "request 0 count 1 5", "5 workers can take 1 to 4 partitions"),
        (11, "request 0 get 64", "an address from 0 to 63"),
        (11, "request 0 put 5; wait; request 0 put 5", "already has data"),
        (11, "request 0 join; wait; request 0 join", "already been asked to join"),
        (12, "request 0 send 9", "there is no device 9"),
    ],
)
def test_what_cannot_be_done_is_refused(lecture, script, refusal, tmp_path):
    with pytest.raises(UsageError, match=refusal):
        ended(FIRST[lecture], tmp_path, f"live; {script}")


@pytest.mark.parametrize("lecture", FIRST)
def test_a_live_run_without_a_request_breaks_no_promise(lecture, tmp_path):
    assert ended(FIRST[lecture], tmp_path, "live; wait 1").tone != BAD


@pytest.mark.parametrize(
    ("lecture", "request_", "message"),
    [
        (2, "1 send 2", "RoutableMessage"),
        (3, "1 send", "Chat"),
        (5, "1 multicast", "MulticastMessage"),
        (6, "1 propose", "PrepareMessage"),
        (8, "5 append", "RecordAppendReqMessage"),
        (10, "1 pay", "TransactionMessage"),
        (11, "0 put", "PutMessage"),
        (12, "1 send", "DataMessage"),
    ],
)
def test_a_device_that_restarts_makes_no_work_but_takes_some(lecture, request_, message, tmp_path):
    device = request_.split()[0]
    script = f"live; wait 1; crash {device}; restart {device}; wait 2"
    with played(FIRST[lecture].config(tmp_path), script) as run:
        assert not run.sent(message)
        run.play(f"request {request_}; wait 3")
        assert run.sent(message)


def test_the_application_of_a_multicast_is_stopped_in_the_middle_of_a_run(tmp_path):
    with played(FIRST[5].config(tmp_path), "wait 1; live") as run:
        before = [device._application._mid for device in run.devices]
        run.play("wait")
        assert run.stepper.is_waiting
        assert [device._application._mid for device in run.devices] == before != [0, 0, 0]


def test_a_request_for_the_beginning_makes_a_run_begin_again_live(tmp_path):
    with played(FIRST[9].config(tmp_path), "wait 0.2; request 0 count 1 1; wait") as run:
        assert (run.stepper.is_live, len(run.devices[0].result_files)) == (True, 1)


def test_a_key_may_be_looked_up_before_it_has_data(tmp_path):
    found = ended(FIRST[11], tmp_path, "live; request 0 get 5; wait; request 0 put 5; wait")
    assert found.tone != BAD


def test_the_key_that_was_put_last_is_offered_for_a_lookup(tmp_path):
    with played(FIRST[11].config(tmp_path), "live; request 0 put 9") as run:
        controls = ControlTracker(run.stepper.emulator)
        controls.note_event("request")
        controls.list_requests()
        run.stepper.step()
        controls.note_event("send")
        assert [view.values for view in controls.list_requests() if view.name == "get"] == [("9",)]


def test_a_ring_that_nobody_asks_to_enter_carries_on(tmp_path):
    ring = {"algorithm": "HeartbeatTokenRing", "devices": 2, "type": "sync"}
    assert ended(FIRST[4], tmp_path, "live; request 0 enter; wait", **ring).tone == GOOD


@pytest.mark.parametrize(("lecture", "algorithm"), [(0, "PingPong"), (1, "Gossip")])
def test_a_lecture_without_work_waits_at_its_end_and_is_judged(lecture, algorithm, tmp_path):
    case = Case(lecture, algorithm, 3, "wait", bool)
    found = ended(case._replace(exercises=EXERCISES) if lecture == 0 else case, tmp_path)
    assert "termination holds" in "; ".join(map(str, found.judgements))
