"""An option of a run is declared once; everything else that knows it follows."""

import contextlib
import json
import re

import pytest

from emulators.api.scripts import UsageError, run
from emulators.commands.run_request import RunRequest
from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import ConfigOptions
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.ui.cli.handlers.watch import build_watch_config
from emulators.ui.cli.options.parsed_options import build_request
from emulators.ui.cli.options.run_options import build_parser
from emulators.views.export.watch_file import WatchFile
from tests.framework.command_line import PING, command, in_one_process, refusal

OPTIONS = options_of(ConfigOptions)
_TEXTS = ("1", "0.5")


def other_value(option):
    """Return a value that an option takes, and that is not its default."""
    words = re.findall(r"\w+", option.help)
    for text in [True] if option.is_switch else [*_TEXTS, *words]:
        with contextlib.suppress(UsageError):
            if not option.is_default(value := option.parse(text)):
                return value
    pytest.fail(f"no value is known for {option.flag}")


@pytest.fixture(params=OPTIONS)
def option(request):
    return OPTIONS[request.param]


@pytest.mark.sampled(every=4)
def test_it_is_in_the_help_of_the_commands_that_take_it(option):
    for name in ("run", "explore", "stress", "sweep"):
        is_listed = f"\n  {option.flag} " in command(name, "--help-all").out
        assert is_listed == (name not in option.not_for)


def test_a_command_that_it_is_not_for_refuses_it(option):
    for name in {"explore", "stress"}.intersection(option.not_for):
        assert option.flag in refusal(name, *PING, *option.to_arguments(other_value(option)))


def test_a_recording_keeps_it(option, tmp_path):
    value = other_value(option)
    file = tmp_path / "run.jsonl"
    run(0, type="async", record=file, **{option.name: value})
    assert getattr(run(replay=file).run.config, option.name) == value


def test_a_sweep_varies_it(option):
    flags = option.to_arguments(other_value(option))
    swept = in_one_process("sweep", *PING, "--type", "async", "--seeds", 1, *flags, "--json")
    assert option.flag.removeprefix("--") in json.loads(swept.out)["rows"][0]["options"]


def test_a_captioned_run_can_have_it(option, tmp_path):
    value = other_value(option)
    watched = WatchFile("PingPong", 3, "async", 1, tuple(option.to_arguments(value)))
    assert getattr(build_watch_config(BUILTIN_COURSE[0], watched, tmp_path), option.name) == value


def test_a_request_is_made_again_from_its_words_and_from_its_json():
    settings = {"A": "word", "B": "3", "C": (1, 2), "D": "two words", "E": -1.5, "F": "True"}
    request = RunRequest(
        lecture=1, seed=-4, settings=settings, latency=(1, 2.5), crashes=["1@2", "0@3"], fifo=True
    )
    assert (
        build_request(build_parser().read(request.to_arguments()), RunRequest).given_options()
        == request.given_options()
    )
    assert (
        RunRequest(**json.loads(json.dumps(request.to_json()))).given_options()
        == request.given_options()
    )


def test_a_sweep_compares_an_option_with_its_absence():
    swept = in_one_process("sweep", *PING, "--max-messages", "none,1", "--seeds", 1, "--json")
    assert [row["messages"]["mean"] for row in json.loads(swept.out)["rows"]] == [4, 1]


def test_an_option_is_refused_by_its_declaration(monkeypatch):
    def check(value, config):
        return "needs more devices" if config.devices < 4 else ""

    monkeypatch.setitem(OPTIONS, "fifo", OPTIONS["fifo"]._replace(not_for=["sync"], check=check))
    assert refusal(*PING, "--fifo") == "--fifo needs another type of network: choose --type async"
    assert refusal(*PING, "--fifo", "--type", "async") == "--fifo: needs more devices"
