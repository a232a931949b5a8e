"""A wrong solution costs little: runs that flood, never end or have failed are not done in full."""

from contextlib import nullcontext

import pytest

from emulators.api.lectures import Limits
from emulators.api.suites import Submission
from emulators.execution.properties.property import Property
from emulators.SyncEmulator import SyncEmulator
from emulators.teaching.grading.execution import resource_limits
from emulators.teaching.grading.outcome import Failed
from tests.framework.teaching.grading.small_submissions import CASES, handed_in

SENDS = "self.medium.send(MessageStub(self.index, 0))"
FLOOD = f"while True: {SENDS}"
STAYS = "for _ in range(10**9): self.medium.wait_for_next_round()"
TEN = {"types": ("sync",), "devices": (2,), "seeds": 10}
BUDGETS = {
    "series.long_runs.TOLERATED_WASTE": 500,
    "series.long_runs.SHARED_BUDGET": 1_200,
    "series.long_runs.MIN_RUN_BUDGET": 20,
    "series.run_batches._MAX_FAILED_WORK": 500,
    "failures.short_runs.MAX_SHRINKABLE_MESSAGES": 300,
    "execution.resource_limits.VIOLATION_CHECK_INTERVAL": 200,
}
CUT_SHORT = "some runs with lower limits, after others were very long"


@pytest.fixture(autouse=True)
def done(monkeypatch):
    """All simulations that are run; the budgets are a tenth of the real ones."""
    for name, value in BUDGETS.items():
        monkeypatch.setattr(f"emulators.teaching.grading.{name}", value)
    made = []
    run = SyncEmulator.run
    monkeypatch.setattr(SyncEmulator, "run", lambda self: (made.append(self), run(self))[1])
    return made


def submitted(folder, then, **options):
    return handed_in(folder, then, **options).for_case(CASES[0])


def failed(asked, *judgements):
    with pytest.raises(Failed) as error:
        asked.satisfy(*judgements)
    return error.value


def sent(done):
    return [run.sent for run in done]


def test_after_a_flood_that_passes_the_other_runs_are_short_and_the_verdict_says_so(tmp_path, done):
    submission = submitted(tmp_path, FLOOD)
    submission.runs(**TEN, max_messages=1_000).satisfy(lambda run: None)
    assert sent(done) == [1_000] + [120] * 9
    assert str(submission.coverage) == f"10 runs, sync, 2 devices; {CUT_SHORT}"


def test_after_a_run_that_should_have_ended_the_others_get_less_time(tmp_path, done):
    submitted(tmp_path, STAYS).runs(**TEN, max_rounds=2_000).satisfy(lambda run: None)
    assert [run.statistics.rounds for run in done] == [2_000] + [300] * 9


def test_runs_that_need_not_end_keep_their_time(done):
    Submission(4).runs("TokenRing", **{**TEN, "seeds": 2}, max_rounds=1_300).satisfy()
    assert [run.statistics.rounds for run in done] == [1_300, 1_300]


def test_a_run_is_not_cut_below_twice_the_longest_that_has_ended(tmp_path, done):
    flood = f"while self.number_of_devices > 2: {SENDS}\n        for _ in range(99): {SENDS}"
    asked = submitted(tmp_path, flood).runs(**{**TEN, "devices": (2, 3)}, max_messages=1_500)
    asked.satisfy(lambda run: None)
    assert sent(done) == [200] * 10 + [1_500] + [400] * 9


def test_what_only_a_cut_run_does_wrong_costs_no_point(tmp_path):
    asked = submitted(tmp_path, FLOOD).runs(**{**TEN, "seeds": 3}, max_messages=600)
    asked.satisfy(lambda run: "too few" if run.statistics.sent < 600 else None)


def test_after_a_cut_that_was_too_short_runs_of_that_kind_are_not_done_twice(tmp_path, done):
    asked = submitted(tmp_path, FLOOD).runs(**{**TEN, "seeds": 4}, max_messages=600)
    asked.satisfy(lambda run: "too few" if run.statistics.sent < 600 else None)
    assert sent(done) == [600, 200, 600, 600, 600]


def test_many_small_messages_exceed_the_limit_on_bytes(tmp_path, monkeypatch):
    monkeypatch.setattr(resource_limits, "MAX_BYTES", 1_000)
    chatter = f"while True: {SENDS}; self.medium.wait_for_next_round(); self.medium.receive_all()"
    error = failed(submitted(tmp_path, chatter, evidence=False).runs(**TEN))
    assert error.happened.endswith("1,000 are enough for a whole run")


@pytest.mark.slow
def test_a_mistake_at_the_beginning_of_a_later_run_is_still_found(tmp_path):
    asked = submitted(tmp_path, FLOOD).runs(**TEN, max_messages=600)
    error = failed(asked, lambda run: "bad luck" if run.config.seed == 7 else None)
    assert error.evidence.run.endswith("seed 7; fails in 1 of 7 runs with 2 devices")


@pytest.mark.slow
def test_runs_against_the_adversary_are_cut_short_too(tmp_path, done):
    submission = submitted(tmp_path, f"self.medium.receive_all()\n        {STAYS}")
    bounds = {"types": ("sync",), "devices": (2,), "faults": (), "limits": Limits(rounds=2_000)}
    submission.stress(runs=10, **bounds).satisfy("none")
    assert [run.number_of_rounds for run in done[-10:]] == [2_000] + [300] * 9
    assert CUT_SHORT in str(submission.coverage)


class Quiet(Property):
    name = "quiet"

    def on_send(self, event):
        self.violated("somebody sends", event)


def test_a_run_that_has_failed_for_good_is_stopped_and_so_is_its_repetition(tmp_path, done):
    asked = submitted(tmp_path, FLOOD).runs(**TEN, max_messages=50_000)
    error = failed(asked, Quiet, lambda run: pytest.fail("what is not over is not judged"))
    assert error.happened == "somebody sends"
    assert error.evidence.run.endswith("fails in every run tried with 2 devices")
    assert max(sent(done)) < 300


@pytest.mark.slow
def test_a_long_run_is_repeated_only_to_be_recorded(tmp_path, done):
    asked = submitted(tmp_path, FLOOD).runs(**TEN, max_messages=600)
    assert failed(asked, "termination").evidence.played
    assert sent(done) == [600, 600]


def test_a_very_long_run_is_not_repeated_but_has_its_command(tmp_path, done, monkeypatch):
    monkeypatch.setattr("emulators.teaching.grading.failures.evidence.MAX_REPEATED_MESSAGES", 500)
    asked = submitted(tmp_path, FLOOD).runs(**TEN, max_messages=600)
    assert "--seed 1 --max-messages 600" in failed(asked, "termination").evidence.replay
    assert sent(done) == [600, 100]  # The page plays its beginning.


def test_a_state_that_grows_is_stopped(tmp_path, monkeypatch):
    monkeypatch.setattr(resource_limits, "_SAMPLE_INTERVAL", 0)
    monkeypatch.setattr(resource_limits, "MAX_MEMORY_GROWTH", 20_000_000)
    grows = "self.kept = b'x' * 40_000_000; self.medium.wait_for_next_round()"
    error = failed(submitted(tmp_path, grows).runs(**TEN))
    assert error.happened.startswith("a run takes more than 20 MB of memory")


@pytest.mark.slow
def test_a_loop_that_was_endless_once_is_not_waited_for_again(tmp_path, monkeypatch):
    asked = submitted(tmp_path, "for _ in range(10**9): self.index + 1").runs(**TEN)
    monkeypatch.setattr("emulators.engine.simulation.watchdog._MAX_STALL_TIMEOUT", 0.3)
    first = failed(asked)
    for name in ("STALL_TIMEOUT", "_MAX_STALL_TIMEOUT"):
        monkeypatch.setattr(f"emulators.engine.simulation.watchdog.{name}", float("inf"))
    assert failed(asked).happened == first.happened
    assert "ran too long" in first.happened


def test_runs_that_end_by_themselves_are_never_cut_however_much_they_send(tmp_path, done):
    submission = submitted(tmp_path, f"for _ in range(399): {SENDS}")
    submission.runs(**TEN, max_messages=1_000).satisfy(lambda run: None)
    assert sent(done) == [800] * 10


def test_a_state_that_grows_without_any_event_is_stopped(tmp_path, monkeypatch):
    # A negative limit would be reached while the file is loaded, when there is no run to stop.
    growth = nullcontext(lambda: 1)
    monkeypatch.setattr("emulators.engine.simulation.watchdog.track_memory_growth", lambda: growth)
    monkeypatch.setattr(resource_limits, "MAX_MEMORY_GROWTH", 0)
    monkeypatch.setattr(resource_limits, "_SAMPLE_INTERVAL", 1e9)
    asked = submitted(tmp_path, STAYS).runs(types=("async",), devices=(2,), seeds=1, max_time=1e9)
    assert "MB of memory" in failed(asked).happened


def test_the_command_of_a_run_leaves_out_limits_that_it_has_not_reached(tmp_path, monkeypatch):
    monkeypatch.setattr("emulators.teaching.grading.failures.evidence.MAX_REPEATED_MESSAGES", -1)
    source = FLOOD.replace("self.medium.send(", "{}[0]; self.medium.send(")
    asked = submitted(tmp_path, source).runs(**TEN, max_messages=600)
    replay = failed(asked, "termination").evidence.replay
    assert ("--seed 1" in replay, "--max" in replay) == (True, False)
