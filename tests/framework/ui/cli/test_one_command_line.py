"""One thing has one name in all commands; each explains itself, and says what it ignores."""

import json
import re

import pytest

from tests.framework.command_line import COMMANDS, PING, command, refusal

GOAL = ("explore", *PING, "--goal", "True")
GRADE = ("grade", "--lecture", 7, "--seeds", 1)
WITH_RESULTS = {
    "run": PING,
    "bank": ("bank", "--type", "async", "--devices", 4, "--seed", 1),
    "explore": GOAL,
    "sweep": ("sweep", *PING, "--seeds", 1),
    "game": ("game", "--seeds", 1, "--set", "level=1", "--max-time", 2),
    "grade": GRADE,
}


def test_the_first_help_has_a_line_for_each_command():
    assert (
        tuple(re.findall(r"^  ([a-z]+) +\w+ \w+", command("--help").out, re.MULTILINE)) == COMMANDS
    )


@pytest.mark.parametrize("name", COMMANDS)
def test_the_help_of_a_command_has_quiet_and_its_exit_statuses(name):
    text = " ".join(command(name, "--help-all").out.split())
    assert "--quiet" in text
    assert re.search(r"Exit status: 0 .* 2 invalid input; .*130 interrupted", text)


@pytest.mark.parametrize("name", WITH_RESULTS)
def test_the_help_of_a_command_begins_with_what_a_student_needs(name):
    options = re.findall(r"^  (--[a-z-]+)", command(name, "--help-all").out, re.MULTILINE)
    assert options[:2] == ["--lecture", "--algorithm"]
    assert {"--json", "--exercises"} <= {*options}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", WITH_RESULTS)
def test_json_is_printed_alone_or_written_beside_the_usual_output(name, tmp_path):
    printed = json.loads(command(*WITH_RESULTS[name], "--json").out)
    usual = command(*WITH_RESULTS[name], "--json", tmp_path / "result.json").out
    written = json.loads((tmp_path / "result.json").read_text("utf-8"))
    assert list(written) == list(printed)
    assert usual[0].isalpha()


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted({*WITH_RESULTS} - {"bank"}))
def test_quiet_prints_less_and_still_the_result(name):
    usual, quiet = (command(*WITH_RESULTS[name], *more).out for more in ((), ["--quiet"]))
    assert 0 < quiet.count("\n") < usual.count("\n")


@pytest.mark.parametrize("spelling", ["--record", "--save", "--out"])
@pytest.mark.parametrize("arguments", [PING, GOAL], ids=["run", "explore"])
def test_every_spelling_records(arguments, spelling, tmp_path):
    command(*arguments, spelling, tmp_path / "run.jsonl")
    assert command("--replay", tmp_path / "run.jsonl").status == 0


@pytest.mark.parametrize("spelling", ["--budget", "--time"])
def test_real_time_is_the_budget_of_a_search_and_of_a_submission(spelling):
    assert command("explore", *PING, spelling, 0).status == 3
    assert "no suite for lecture 99" in command("grade", "--lecture", 99, spelling, 5).err


def test_abbreviated_flag_is_refused_only_if_it_matches_several():
    assert "of 2 devices" in command(*GOAL, "--dev", 2).out
    assert "--dup could match --duplicate, --duplicates" in refusal(*GOAL, "--dup", 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "option"),
    [
        ((*GRADE, "--memory", 500), ""),
        (("--list",), "--algorithm"),
    ],
)
def test_an_option_that_has_no_effect_gets_a_warning(arguments, option):
    _, _, err = command(*arguments, *([option, "z.html"] if option else []))
    assert f"Warning: {option or '--memory'} is ignored" in err


@pytest.mark.slow
@pytest.mark.parametrize("name", WITH_RESULTS)
def test_options_that_have_an_effect_get_no_warning(name):
    assert "Warning" not in command(*WITH_RESULTS[name], "--quiet").err


@pytest.mark.parametrize("text", ["", "# nothing yet\n"])
def test_an_empty_script_is_refused(tmp_path, text):
    (file := tmp_path / "empty.txt").write_text(text)
    assert "has no commands" in refusal("bank", file, "--type", "async", "--devices", 4)


@pytest.mark.parametrize(
    ("arguments", "option"),
    [(WITH_RESULTS["sweep"], "--html"), (WITH_RESULTS["game"], "--log"), (GOAL, "--log")],
)
def test_an_output_that_would_not_be_written_is_refused(arguments, option):
    assert f"{option} is for a single run" in refusal(*arguments, option, "z.html")


def test_json_does_not_take_the_script_of_the_bank_for_its_file(tmp_path):
    script = tmp_path / "bank.txt"
    script.write_text("StartMaster")
    assert "is not a .json file" in refusal("bank", "--json", script)
