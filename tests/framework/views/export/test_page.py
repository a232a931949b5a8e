"""The page of a run carries the run, and nothing of it becomes markup, a formula or a command."""

import csv
import hashlib
import io
import json
import re
import subprocess
import sys
from types import ModuleType
from xml.etree import ElementTree as ET

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT, NETWORK_FAULT_EVENTS
from emulators.views.visualization.failure.indicators import list_indicator_labels
from tests.framework.command_line import PING, ROOT, command, refusal, write_exercise
from tests.framework.views.export.window_and_page_texts import RUN, story_in, words

TALK = """
from emulators.Device import Device
from emulators.engine.inspection.attributes import LABEL_BY_CLASS
from emulators.MessageStub import MessageStub

class Word(MessageStub):
    def __init__(self, sender, destination, text):
        super().__init__(sender, destination)
        self.text = text
    def __str__(self):
        return f"WordMessage {self.source} -> {self.destination}: {self.text}"

LABEL_BY_CLASS[Word] = "{text}"  # as a lecture may declare it: any text can end up on a page

class Talker(Device):
    def run(self):
        self.heard = []
        for text in TEXTS:
            if self.index == SENDER:
                self.medium.send(Word(0, 1, text))
            else:
                self.heard.append(self.medium.wait_for_message().text)
"""
RAISES = """
from emulators.Device import Device

class Raising(Device):
    def run(self):
        return 4711 // self.index
"""
SCRIPT = "</script><script>alert(1)</script>"
HOSTILE = [SCRIPT, "=A1+1", "a;b#c: d", "end", "%% --> x", "@SUM(A1)", "{text}"]
FORMATS = ("html", "svg", "mmd", "log", "csv")


def exported(folder, texts, sender=0, network="sync"):
    """Run a talk; return it in every format, and what its page carries."""
    source = TALK.replace("TEXTS", repr(texts)).replace("SENDER", str(sender))
    talk = (*write_exercise(folder, source), "--algorithm", "Talker", "--devices", 2, "--seed", 1)
    command(*talk, "--type", network, "--record", folder / "run.jsonl")
    made = {}
    for ending in FORMATS:
        file = folder / f"run.{ending}"
        command("export", folder / "run.jsonl", "--to", file, *talk[:2])
        made[ending] = file.read_bytes().decode()
    return {**made, "story": story_at(folder / "run.html")}


def story_at(file):
    return story_in(file.read_text(encoding="utf-8"))


@pytest.fixture(scope="module")
def hostile(tmp_path_factory):
    return exported(tmp_path_factory.mktemp("talk"), HOSTILE)


@pytest.mark.parametrize(
    ("folder", "page"), [("player", "player.html"), ("site", "site/player.html")]
)
def test_the_built_player_is_that_of_its_sources(folder, page):
    digest = hashlib.sha256()
    for file in sorted((ROOT / "web" / "player" / "src").iterdir(), key=lambda path: path.name):
        digest.update(file.read_bytes().replace(b"\r\n", b"\n"))
    built = (ROOT / "emulators/views/export" / page).read_text(encoding="utf-8")
    assert digest.hexdigest()[:16] in built, (
        f"type: cd web/{folder} && npm install && npm run build"
    )


def test_typescript_has_no_list_of_faults():
    for file in ROOT.glob("web/*/src/**/*.ts"):
        for listing in re.findall(r'\[\s*"[\w",\s]+\]', file.read_text("utf-8")):
            words = re.findall(r"\w+", listing)
            faults = {FAULT_BY_EVENT[word].name for word in words if word in FAULT_BY_EVENT}
            assert len(faults) < 2, f"{file.name} should take {listing} from PLAYER_EVENT_KINDS"


@pytest.mark.slow
def test_a_page_carries_the_kinds_of_events(hostile):
    kinds = json.loads(hostile["html"].partition('id="kinds">')[2].partition("</script>")[0])
    assert kinds["network_changes"] == sorted(NETWORK_FAULT_EVENTS)


def test_the_player_has_less_than_150_kb():
    assert (ROOT / "emulators/views/export/player.html").stat().st_size < 150_000


@pytest.mark.slow
def test_texts_of_messages_stay_texts(hostile):
    (carried,) = RUN.findall(hostile["html"])
    assert not set("<>&") & set(carried)
    assert set(HOSTILE) <= {row.text for row in hostile["story"].rows}


def test_what_cannot_be_written_is_replaced_in_every_format(tmp_path):
    odd = exported(tmp_path, ["half \ud800 a \u202e word"])
    for ending in FORMATS:
        assert "half \ufffd a" in odd[ending].replace("#65533;", "\ufffd")


def test_a_spreadsheet_calculates_nothing(hostile):
    rows = list(csv.DictReader(io.StringIO(hostile["csv"][1:], newline="")))
    said = [row["text"] for row in rows if row["kind"] == "send"]
    assert said == ["'" + text if text[0] in "=@" else text for text in HOSTILE]


def test_a_sequence_diagram_has_an_arrow_for_each_message_and_marks_in_none(hostile):
    arrows = [line.split(": ", 1)[1] for line in hostile["mmd"].splitlines() if "->>" in line]
    assert len(arrows) == len(HOSTILE)
    assert [text for text in arrows if set("<>{}%;#") & set(re.sub(r"#\d+;", "", text))] == []


def test_shiviz_reads_each_event_with_its_clock(hostile):
    pattern, empty, *lines = hostile["log"].splitlines()
    assert empty == ""
    found = re.findall(pattern.replace("(?<", "(?P<"), "\n".join(lines))
    assert len(found) == sum(row.kind != "round" for row in hostile["story"].rows)
    last = json.loads(found[-1][2])
    assert last == {"device0": 7, "device1": 8}


@pytest.mark.slow
def test_servers_that_have_nothing_more_to_do_are_not_stuck(tmp_path):
    rip = ("--exercises", ROOT / "tests/solutions", "--lecture", 2, "--algorithm")
    command(
        *rip, "RipCommunication", "--type", "async", "--devices", 5, "--html", tmp_path / "a.html"
    )
    end = story_at(tmp_path / "a.html").steps[-1]
    assert (end.tone, end.failure) == ("good", None)
    assert words(end.sentence).startswith("Stopped after")


@pytest.mark.slow
def test_a_message_shows_its_label_or_its_fields_but_never_its_own_text(tmp_path):
    rows = exported(tmp_path, ["ping", ""])["story"].rows
    texts = [row.text for row in rows if row.kind == "send"]
    assert texts == ["ping", "Word(text='')"]


@pytest.mark.parametrize(
    ("name", "says"),
    [("run.htm", "mean run.html?"), ("run", "try: run.html"), ("no/run.svg", "no folder")],
)
def test_a_file_that_cannot_be_written_is_refused_before_the_run(tmp_path, name, says):
    assert says in refusal("export", tmp_path / "missing.jsonl", "--to", tmp_path / name)


def test_a_picture_is_well_formed_whatever_the_messages_say(hostile):
    texts = [element.text for element in ET.fromstring(hostile["svg"]).iter()]
    assert SCRIPT in texts


def test_a_run_writes_its_page_and_prints_what_it_always_does(tmp_path):
    page = tmp_path / "run.html"
    ran = command("--lecture", 0, "--algorithm", "PingPong", "--type", "async", "--html", page)
    assert (ran.status, ran.err) == (0, "")
    assert f"HTML replay: {page}" in ran.out
    assert story_at(page).title == "PingPong"


@pytest.mark.very_slow
def test_a_search_writes_the_page_of_its_counterexample(tmp_path):
    page = tmp_path / "run.html"
    search = ("explore", "--exercises", ROOT / "tests/solutions", "--lecture", 4)
    assert command(*search, "--algorithm", "Maekawa", "--devices", 3, "--html", page).status == 1
    end = story_at(page).steps[-1]
    assert end.verdict == "Deadlock: devices 0, 1 and 2 wait forever"
    assert (end.failure.title, end.is_focused) == ("deadlock", True)


def test_a_page_that_finds_no_room_costs_no_results(monkeypatch):
    def full(data, path):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("emulators.views.export.formats.write_export", full)
    ran = command("--lecture", 0, "--algorithm", "PingPong", "--html", "run.html")
    assert (ran.status, "got 2 of 2 pongs" in ran.out) == (1, True)
    assert ran.err == "run.html could not be written: No space left on device\n"


def test_a_notebook_plays_a_run_and_a_script_records_nothing(monkeypatch):
    script = AsyncEmulator(2, Device, quiet=True)
    script.run()
    monkeypatch.setitem(sys.modules, "ipykernel", ModuleType("ipykernel"))
    notebook = AsyncEmulator(2, Device, quiet=True)
    notebook.run()
    assert "<table>" in script._repr_html_()
    assert "<iframe" not in script._repr_html_()
    assert notebook._repr_html_().startswith('<iframe sandbox="allow-scripts"')


def test_a_notebook_judges_a_class_of_an_exercise_file_by_its_promises(monkeypatch):
    from exercises.exercise1 import Gossip

    class Mute(Gossip):
        def run(self):
            self.medium.receive_all()

    monkeypatch.setitem(sys.modules, "ipykernel", ModuleType("ipykernel"))
    notebook = AsyncEmulator(3, Mute, quiet=True)
    notebook.run()
    assert "Finished, but device 0" in notebook._repr_html_()
    assert notebook.properties == []


@pytest.mark.slow
def test_a_notebook_needs_to_import_no_more_than_an_emulator():
    code = """
import sys
from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
AsyncEmulator(2, Device, quiet=True).run()
assert "emulators.views.export" not in sys.modules
sys.modules["ipykernel"] = sys
(emulator := AsyncEmulator(2, Device, quiet=True)).run()
assert emulator._repr_html_().startswith("<iframe")
"""
    subprocess.run([sys.executable, "-c", code], cwd=ROOT, check=True, capture_output=True)


def test_the_diagram_of_a_correct_run_has_its_verdict_in_green(tmp_path):
    command(*PING, "--record", tmp_path / "run.jsonl")
    command("export", tmp_path / "run.jsonl", "--to", tmp_path / "run.svg")
    lines = (tmp_path / "run.svg").read_text(encoding="utf-8").splitlines()
    (result,) = (line for line in lines if "Finished: device 0 got" in line)
    (verdict,) = (line for line in lines if "✓ both properties hold" in line)
    assert 'fill="#08694a"' not in result
    assert 'fill="#08694a"' in verdict


def test_a_property_that_had_nothing_to_check_is_counted_and_does_not_hold(tmp_path):
    command(*PING, "--check", "mutual_exclusion,termination", "--html", tmp_path / "a.html")
    end = story_at(tmp_path / "a.html").steps[-1]
    assert ([light.holds for light in end.lights], end.tone) == ([None, True], "good")
    assert list_indicator_labels(end.lights, has_ended=True)[0].text == "✓ 1 property holds"


@pytest.mark.slow
def test_a_failure_of_the_whole_run_names_no_device(tmp_path):
    stuck = exported(tmp_path, ["one"], sender=2, network="async")
    assert ",failure,,,,,all devices wait forever (deadlock)," in stuck["csv"]


def test_a_recording_is_exported_by_the_ending_of_the_file(tmp_path):
    run = ("--lecture", "0", "--algorithm", "PingPong", "--devices", "3", "--seed", "1")
    command(*run, "--record", tmp_path / "run.jsonl")
    for name, begins in (
        ("a.html", "<!doctype html>"),
        ("a.svg", "<svg "),
        ("a.csv", "\ufeffstep,"),
    ):
        assert command("export", tmp_path / "run.jsonl", "--to", tmp_path / name).status == 0
        assert (tmp_path / name).read_text(encoding="utf-8").startswith(begins)


def test_a_title_does_not_repeat_the_name_of_the_algorithm(tmp_path):
    page = tmp_path / "run.html"
    command("--lecture", 1, "--algorithm", "Gossip", "--devices", 3, "--seed", 1, "--html", page)
    assert "<title>Gossip: 3 devices" in page.read_text("utf-8")


def test_the_indicator_of_a_page_turns_red_at_an_exception(tmp_path):
    page = tmp_path / "run.html"
    command(*write_exercise(tmp_path, RAISES), "--algorithm", "Raising", "--html", page)
    labels = story_at(page).labels
    assert "bad" not in [label.tone for label in labels[0][0]]
    assert [(label.text, label.tone) for label in labels[-1][0]] == [("✗ error", "bad")]


@pytest.mark.parametrize(("folder", "has_code"), [("tests/solutions", False), ("exercises", True)])
def test_a_page_has_no_code_of_a_reference_solution(tmp_path, folder, has_code):
    (tmp_path / "course.toml").write_text('title = "Errors"', encoding="utf-8")
    (tmp_path / folder).mkdir(parents=True)
    page = tmp_path / "run.html"
    command(*write_exercise(tmp_path / folder, RAISES), "--algorithm", "Raising", "--html", page)
    carried = RUN.search(page.read_text("utf-8"))[1]
    assert json.loads(carried)["why"]["steps"]
    assert ("4711 // self.index" in carried) == has_code


def test_the_page_of_a_failed_run_says_why_and_keeps_its_lines_as_text(tmp_path):
    page = tmp_path / "run.html"
    source = (
        "from emulators.Device import Device\n"
        "class Closing(Device):\n"
        "    def run(self):\n"
        "        int('</script><b>')\n"
    )
    command(*write_exercise(tmp_path, source), "--algorithm", "Closing", "--html", page)
    why = json.loads(RUN.search(page.read_text("utf-8"))[1])["why"]
    assert "int('</script><b>')" in [line["code"].strip() for line in why["lines"]]
