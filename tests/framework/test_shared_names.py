"""The player and the site call each command and each outcome what Python calls it."""

from __future__ import annotations

import json
import re

import pytest

from emulators.support.base import outcomes
from emulators.teaching.grading.outcome import Outcome
from tests.framework.command_line import ROOT


def source_of(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def typescript_table(name: str) -> dict[str, str]:
    match = re.search(
        rf"const {name} = (\{{.*?\}});", source_of("web/player/src/names.ts"), re.DOTALL
    )
    assert match is not None
    return dict(json.loads(match[1]))


def test_typescript_has_the_signs_and_the_names_of_outcomes():
    assert typescript_table("SIGNS").items() <= outcomes.SIGNS.items()
    for value, name in typescript_table("OUTCOMES").items():
        assert outcomes.outcome_name(value) == name


def test_the_start_window_has_a_button_with_the_name_of_each_command():
    labels = re.findall(
        r'button\(\s*"([^"]+)"', source_of("emulators/ui/window/start/window_layout.py")
    )
    names = {label.replace("&", "").removeprefix("▶ ") for label in labels}
    assert set(typescript_table("COMMANDS").values()) <= names


@pytest.mark.parametrize(
    ("button", "command"),
    [
        ("main", "grade"),
        ("go", "run"),
        ("go-live", "live"),
        ("explore", "explore"),
        ("stress", "stress"),
        ("watch", "watch"),
        ("show-log", "output"),
    ],
)
def test_a_button_of_the_site_has_the_name_of_its_command(button, command):
    match = re.search(rf'<button id="{button}"[^>]*>([^<]+)', source_of("web/site/src/index.html"))
    assert match is not None
    assert match[1].strip() == typescript_table("COMMANDS")[command]


def test_an_unfinished_case_is_named_like_an_unfinished_run_and_keeps_its_value():
    outcome = Outcome.NOT_YET_IMPLEMENTED
    assert outcomes.format_not_implemented("run").lower() == f"{outcome.label}: run"
    assert (outcome.value, str(outcome)) == ("not yet implemented", "not yet implemented")


def test_a_case_that_could_not_run_is_red_everywhere():
    assert Outcome.COULD_NOT_RUN.tone == outcomes.BAD
    assert '"could not run": BAD' in source_of("emulators/ui/window/start/case_summary.py")
    assert '"could not run": SIGNS.bad' in source_of("web/site/src/screen/task_card.ts")
    assert re.search(
        r"could-not-run[^{]*\{[^}]*--error",
        source_of("emulators/teaching/grading/reports/page.css"),
    )
