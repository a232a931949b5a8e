"""A live run starts after its set-up."""

from contextlib import closing

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.run import RunConfig, in_steps

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"


@pytest.fixture
def bank():
    _, stepper = in_steps(RunConfig(13, "Bank", "sync", 5, 1, SOLUTIONS))
    with closing(stepper):
        yield stepper


def test_a_run_that_starts_over_live_opens_after_its_set_up(bank):
    bank.restart(live=True)
    assert bank.is_waiting
    assert [node.balance for node in bank.emulator.devices[:3]] == [1000, 1000, 1000]


def test_the_set_up_can_be_stepped_through_afterward(bank):
    bank.restart(live=True)
    bank.go_to(0)
    bank.step()
    assert bank.last.message.name == "Create"


def test_a_run_with_automatic_clients_starts_at_its_first_step(bank):
    bank.skip_set_up()
    assert bank.position == 0


def test_a_program_that_fails_in_its_set_up_stays_at_the_start(tmp_path):
    source = (SOLUTIONS / "exercise13.py").read_text(encoding="utf-8")
    (tmp_path / "exercise13.py").write_text(
        f"{source}\nBankNode._connect = lambda *arguments: 1 / 0\n", encoding="utf-8"
    )
    _, stepper = in_steps(RunConfig(13, "Bank", "sync", 5, 1, tmp_path))
    with closing(stepper):
        stepper.restart(live=True)
        assert (stepper.position, stepper.ended) == (0, False)
