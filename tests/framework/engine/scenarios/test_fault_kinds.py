"""What a new fault needs beside its row in the table. Each failure here names what is missing.

`engine/events/test_wording.py` and `views/export/test_frozen_text.py` check its events' sentences.
"""

import re
from dataclasses import replace

import pytest

from emulators.engine.events.model import Event, Trace
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT, FAULT_KINDS
from emulators.engine.scenarios.network import FAULT_BY_TABLE, Network
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run import prepared
from emulators.execution.runs.untolerated_faults import list_untolerated_faults
from emulators.search.explore.fault_model import FaultModel, Faults, fault_model_of
from emulators.support.base.errors import UsageError
from tests.framework.command_line import ROOT, command
from tests.framework.recordings import record

EXAMPLES = {
    "corrupt": [{"probability": 0.5}],
    "partition": [{"groups": "halves", "start": 0, "heal": "34r"}],
    "crash": [{"device": 1, "at": 0, "recovery": "34r"}],
    "pause": [{"device": 1, "from": 0, "to": "34r"}],
    "byzantine": [{"device": 1, "behaviour": "equivocate"}],
}
"""A table of each kind. An outage lasts from the start until after the first messages are due."""
ALL_FAULTS = Network.parse(EXAMPLES)
SOLUTIONS = ROOT / "tests/solutions"
OUTAGE_TABLES = [table for table, kind in FAULT_BY_TABLE.items() if not kind.affects_message]


def example_of(table):
    return Network(**{table: getattr(ALL_FAULTS, table)})


def run_in_rounds(network):
    """Return the result and the kinds of events of a run that outlasts the `EXAMPLES`."""
    trace = Trace()
    slow_network = replace(network, latency=Network.parse({"latency": "30r"}).latency)
    config = RunConfig(0, "PingPong", "sync", 4, 1, network=slow_network)
    with prepared(config, quiet=True, observers=[trace]) as run:
        return run.go(), {event.kind for event in trace}


@pytest.mark.parametrize("name", FAULT_KINDS)
def test_fault_has_a_cause(name):
    kind = FAULT_KINDS[name]
    assert kind in FAULT_BY_TABLE.values() or kind.attacks or kind.actions, (
        "give it a table in scenarios/network.py, an attack or an action"
    )


@pytest.mark.parametrize("event", FAULT_BY_EVENT)
def test_fault_event_is_printed(event):
    assert hasattr(ConsolePrinter(), f"on_{event}")


@pytest.mark.parametrize("event", FAULT_BY_EVENT)
def test_fault_event_is_documented(event):
    assert f"`{event}`" in Event.__doc__, "add it to the docstring of Event in events/model.py"


@pytest.mark.parametrize("table", FAULT_BY_TABLE)
def test_fault_table_has_an_example(table):
    assert getattr(ALL_FAULTS, table), "add one to EXAMPLES"


@pytest.mark.parametrize("key", {**Network.load("chaos").plain(), **EXAMPLES})
def test_scenario_key_is_documented(key):
    page = (ROOT / "docs/reference/scenarios.md").read_text("utf-8")
    assert re.search(rf"^(\[\[{key}\]\]|{key} =)", page, re.MULTILINE)


@pytest.mark.parametrize("table", OUTAGE_TABLES)
def test_fault_table_causes_its_events(table):
    _, events = run_in_rounds(example_of(table))
    assert set(FAULT_BY_TABLE[table].events) <= events, "inject it in simulation/faults/"


@pytest.mark.parametrize("table", OUTAGE_TABLES)
def test_fault_table_is_named_in_the_verdict(table):
    network = example_of(table)
    result, _ = run_in_rounds(network)
    # Bully survives none of these. The latency is left out, since it is a delay too.
    config = replace(result.config, lecture=4, algorithm="Bully", network=network)
    kind = FAULT_BY_TABLE[table]
    note = " ".join(list_untolerated_faults(config, result.statistics, liars=()))
    assert FAULT_KINDS[kind.counts_as or kind.name].label in note


@pytest.mark.parametrize("table", FAULT_BY_TABLE)
def test_fault_table_is_not_ignored_by_a_search(table):
    model = fault_model_of(example_of(table), Faults(), devices=4, seed=1)
    is_delay = FAULT_BY_TABLE[table].counts_as == "delay"  # A search tries all delays anyway.
    assert is_delay or model != FaultModel(Faults()), "model it or describe it in fault_model.py"


@pytest.mark.slow
@pytest.mark.parametrize("table", OUTAGE_TABLES)
def test_fault_table_allows_a_search_from_within_its_outage(table, tmp_path):
    config = RunConfig(1, "Gossip", "sync", 3, 1, SOLUTIONS, network=example_of(table))
    recording = tmp_path / "run.jsonl"
    record(config, recording)
    answer = command("explore", "--replay", recording, "--exercises", SOLUTIONS, "--step", 1)
    assert answer.status in (0, 1), "see `blocks` and `end_timed_faults` in fault_injector.py"


@pytest.mark.parametrize(
    ("key", "table"),
    [
        ("link", {"to": [0, 7], "loss": 0.5}),
        ("corrupt", {"from": 7, "probability": 0.5}),
        ("partition", {"groups": [[0], [1, 7]]}),
        ("partition", {"link": [0, 7]}),
        ("crash", {"device": 7, "at": 9}),
        ("pause", {"device": 7, "to": 9}),
        ("byzantine", {"device": 7, "behaviour": "equivocate"}),
        ("clock", {"device": 7, "offset": 9}),
    ],
)
def test_table_with_a_missing_device_is_refused(key, table):
    network = Network.parse({key: [table]})
    network.validate(devices=8)
    with pytest.raises(UsageError, match=re.escape(f"[[{key}]] names device 7")):
        network.validate(devices=7)
