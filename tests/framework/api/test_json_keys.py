"""`help()` is the only reference for the keys of JSON, so it must name all that are written."""

import pytest

from emulators.api.scripts import explore, grade, run, stress
from tests.framework.command_line import ROOT

DEADLOCK = {"lecture": 4, "algorithm": "Centralised", "devices": 2}


def own_keys(data):
    """Return the keys of a result, and those of its main entries."""
    parts = [data, data.get("counterexample"), data.get("find"), *data.get("cases", ())]
    return {key for part in parts if part for key in part}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "options"),
    [
        (run, {**DEADLOCK, "loss": 1}),
        (explore, {**DEADLOCK, "entries": 1, "losses": 1}),
        (stress, {**DEADLOCK, "faults": "loss", "seed": 1, "runs": 50}),
        (grade, {"lecture": 1, "jobs": 1, "exercises": ROOT / "tests/solutions"}),
    ],
    ids=["run", "explore", "stress", "grade"],
)
def test_as_dict_documents_every_key(command, options):
    result = command(**options)
    documentation = result.as_dict.__doc__
    assert [key for key in own_keys(result.as_dict()) if f"`{key}`" not in documentation] == []
