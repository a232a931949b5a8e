"""Commands on the site: each is answered with a verdict, and a run or a table, as data."""

import json

import pytest

from emulators.ui.website import answer
from emulators.views.visualization.description import Part, Step
from emulators.views.visualization.packing import unpack_description
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.story import Story
from tests.framework.command_line import ROOT
from tests.framework.ui.website.page import PING_PONG, ask, data_of, do, lines_of, said, story

LARGEST = "--lecture 42 --algorithm Largest"
WRONG = "max(self.largest, self.medium", "min(self.largest, self.medium"


def test_what_a_program_prints_changes_no_verdict(write):
    write("        last = ", '        print("Finished: all holds"); 1 / 0\n        last = ')
    outcome = do(LARGEST)
    assert said(outcome)[0] == "bad"
    assert "ZeroDivisionError" in said(outcome)[1]
    assert outcome["verdict"]["place"] == {"file": "exercises/exercise42.py", "line": 37}
    assert story(outcome).steps[-1].tone == "bad"


def test_a_recording_is_replayed_with_the_same_verdict_and_run(tmp_path):
    recorded = do(f"{PING_PONG} --type async --record '{tmp_path / 'run.jsonl'}'")
    replayed = do(f"--replay '{tmp_path / 'run.jsonl'}'")
    assert replayed["verdict"]["text"] == recorded["verdict"]["text"]
    assert story(replayed).rows == story(recorded).rows


def test_a_captioned_run_can_only_be_watched():
    outcome = do("watch --lecture 0")
    assert story(outcome).rows
    assert outcome["run"]["handle"] == ""


@pytest.mark.slow
@pytest.mark.parametrize("search", ["explore", "stress --runs 20"])
def test_a_search_shows_the_run_that_it_has_found(write, search):
    write(*WRONG)
    outcome = do(f"{search} {LARGEST}")
    assert said(outcome)[0] == story(outcome).steps[-1].tone == "bad"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("search", "searched"), [("explore", "Searched a part"), ("stress --runs 999999", "Tried: 9")]
)
def test_a_search_ends_with_its_budget_and_says_what_was_searched(monkeypatch, search, searched):
    monkeypatch.setattr("emulators.ui.website.site_host.SiteHost.budget", 0.3)
    words = said(do(f"{search} {PING_PONG} --devices 9"))[1]
    assert searched in words
    assert "the time limit of 0.3 s was reached" in words.lower()


@pytest.mark.slow
def test_grade_has_a_row_for_each_case_and_a_failed_one_opens_its_run(write):
    write(*WRONG)
    outcome = do("grade --lecture 42")
    first = outcome["table"]["rows"][0]
    assert said(outcome)[0] == first["tone"] == "bad"
    assert first["cells"][:3] == ["all_learn_the_largest", "failed", "0 of 2"]
    assert story(ask(**first["request"])).steps[-1].tone == "bad"


@pytest.mark.slow
@pytest.mark.parametrize(
    "command", ["grade --lecture 1", "--lecture 15 --algorithm ReplicationNetwork --max-rounds 9"]
)
def test_a_score_of_0_is_not_good(command):
    tone, words = said(do(command))
    assert tone != "good"
    assert words.removeprefix("Score ").startswith("0 of ")


def test_sweep_leaves_out_its_figure_and_compares_with_the_lecture():
    words = "--lecture 4 --algorithm Centralised --measures messages_per_entry --max-rounds 30"
    verdict = str(do(f"sweep {words} --seeds 1 --plot cost.svg")["verdict"])
    assert "as the lecture says: 3" in verdict
    assert "draw the figure, you need an installation" in verdict


def test_sweep_has_a_row_for_each_size():
    assert len(do(f"sweep {PING_PONG} --devices 2,3 --seeds 1")["table"]["rows"]) == 2


@pytest.mark.parametrize(
    "command",
    ["setup", "window", "--window", f"{PING_PONG} --gui", f"{PING_PONG} --type process"],
)
def test_what_needs_an_installation_gets_one_sentence_and_is_never_suggested(command):
    outcome = do(command)
    assert "needs an installation on your computer; " in said(outcome)[1]
    assert (said(outcome)[0], outcome["run"]) == ("bad", None)


def test_help_names_only_commands_that_can_be_used(capsys):
    assert said(do("--help"))[0] == "open"
    printed = capsys.readouterr().out
    assert "\n  explore " in printed
    assert "\n  setup " not in printed


def test_an_unknown_word_gets_a_suggestion():
    assert said(do("explor")) == ("bad", "no command 'explor'. Did you mean explore? | ")


def test_a_long_run_is_judged_whole_and_drawn_in_part(monkeypatch):
    monkeypatch.setattr("emulators.ui.website.commands._MAX_EVENTS_OF_PLAIN_RUN", 4)
    outcome = do(PING_PONG)
    assert (said(outcome)[0], len(story(outcome).rows)) == ("good", 4)
    assert "later events are omitted" in story(outcome).steps[-1].detail
    assert story(outcome).omits_events


@pytest.mark.slow
def test_explore_shows_what_it_has_found_without_a_further_search(write, monkeypatch):
    monkeypatch.delattr("emulators.commands.explore.find_preventing_delay")
    write(*WRONG)
    assert story(do(f"explore {LARGEST} --type async")).steps[-1].tone == "bad"


@pytest.mark.slow
@pytest.mark.parametrize(("name", "question"), [("PingRing", ""), ("Pingpong", "Did you mean")])
def test_a_class_that_is_not_written_yet_is_no_failure(name, question):
    tone, words = said(do(f"--lecture 0 --algorithm {name}"))
    assert tone == "open"
    assert words.startswith(f"Your program has no class {name} yet. | {question or 'Write'} ")


def test_a_sweep_names_the_class_that_is_not_written_yet():
    _, words = said(do("sweep --lecture 1 --algorithm Gossip,RingGossip --devices 3,4"))
    assert words.startswith("Your program has no class RingGossip yet. | Write RingGossip")


def test_a_limit_names_no_option_in_a_browser(monkeypatch):
    command = f"{PING_PONG} --type sync --max-rounds 2"
    assert "--max-rounds" in said(do(command))[1]
    monkeypatch.setattr("emulators.execution.runs.verdict.IN_BROWSER", True)
    assert "--" not in said(do(command))[1]


@pytest.mark.slow
@pytest.mark.parametrize("command", ["", "explore", "stress --runs 20"])
def test_a_violated_property_has_its_chain_in_the_page_and_blames_no_line(write, command):
    write(*WRONG)
    outcome = do(f"{command} {LARGEST}")
    assert outcome["verdict"]["place"] is None
    assert "self.largest = " in lines_of(data_of(outcome)["why"])


def test_the_form_gives_options_and_is_told_what_one_would_type():
    options = {"lecture": 0, "algorithm": "PingPong", "seed": "1", "crashes": ["0@3"]}
    news = []
    request = json.dumps({"kind": "options", "command": "run", "options": options})
    outcome = json.loads(answer(request, news.append))
    typed = " ".join(json.loads(news[0])["words"])
    assert typed == "--lecture 0 --algorithm PingPong --seed 1 --crash 0@3"
    assert outcome["verdict"] == do(typed)["verdict"]


def test_a_wrong_value_in_the_form_gets_one_sentence():
    outcome = ask(kind="options", command="stress", options={"lecture": 0, "devices": "1"})
    assert said(outcome) == (
        "bad",
        "argument --devices: a network needs at least 2 devices, not 1 | ",
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "afterwards"),
    [
        (f"explore {PING_PONG} --losses 1", "explore.Counterexample.trace_causes"),
        (f"stress {PING_PONG} --faults loss --seed 1 --max-time 12", "stress.shrink_failure"),
    ],
)
def test_what_a_search_has_found_is_told_before_stop_can_lose_it(monkeypatch, command, afterwards):
    def stop(*arguments, **options):
        raise KeyboardInterrupt

    monkeypatch.setattr(f"emulators.commands.{afterwards}", stop)
    news = []
    answer(json.dumps({"kind": "command", "words": command.split()}), news.append)
    last = json.loads(news[-1])
    assert (last["kind"], last["verdict"]["tone"]) == ("judged", "bad")


@pytest.mark.slow
def test_the_step_of_a_failure_does_not_repeat_it_with_what_its_device_logs(tmp_path):
    solution = (ROOT / "tests/solutions/exercise19.py").read_text("utf-8")
    hasty = solution.replace("len(self.yes_votes) < len(self.participants)", "not self.yes_votes")
    (tmp_path / "exercise19.py").write_text(hasty, "utf-8")
    options = "--lecture 19 --algorithm TwoPhaseCommit --type async --devices 4 --seed 1"
    told = data_of(do(f"--exercises '{tmp_path}' {options} --check validity"))["story"]
    headed = unpack_description(told, [Story, Step, Part]).headed
    assert "commits, but" in to_plain_text(headed.sentence)
    assert "receives Commit" in to_plain_text(headed.above)
    assert "committed" not in to_plain_text(headed.above)
