"""``logging`` shows the virtual time, is new in each run, and changes none."""

import io
import json
import logging

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from tests.framework.command_line import command
from tests.framework.device_runs import both, loaded, run
from tests.framework.engine.stand_ins.calls_in_a_run import of, program

ABOVE = "import io, logging, logging.config, logging.handlers, time\nout = io.StringIO()\n"
FORMAT = "%(asctime)s %(threadName)s %(message)s"
SET_UPS = {
    "basicConfig": f"logging.basicConfig(stream=out, level='INFO', format={FORMAT!r})",
    "by hand": f"""
handler = logging.StreamHandler(out)
handler.setFormatter(logging.Formatter({FORMAT!r}))
logging.getLogger("node").addHandler(logging.handlers.MemoryHandler(1, target=handler))
logging.getLogger("node").setLevel("INFO")""",
    "dictConfig": f"""
logging.config.dictConfig({{
    "version": 1,
    "formatters": {{"f": {{"format": {FORMAT!r}}}}},
    "handlers": {{"h": {{"class": "logging.StreamHandler", "formatter": "f", "stream": out}}}},
    "root": {{"level": "INFO", "handlers": ["h"]}},
}})""",
}


@pytest.mark.parametrize("set_up", SET_UPS.values(), ids=SET_UPS)
def test_each_run_logs_each_line_once_with_its_own_time(tmp_path, set_up):
    source = program("time.sleep(10)", "logging.getLogger('node').info('up')", above=ABOVE + set_up)
    for _ in range(2):
        module = loaded(tmp_path, exercise1=source)
        assert run(AsyncEmulator, module.Kind, 1).problems == []
        assert module.out.getvalue() == "2024-01-01 00:00:10,000 device 0 up\n"


def test_what_a_run_sets_reaches_neither_the_next_one_nor_the_process(tmp_path):
    source = "import logging\nlogging.disable()\nlogging.addLevelName(5, 'TRACE')"
    loaded(tmp_path, exercise1=source)
    for module in (loaded(tmp_path, "plain", plain="import logging").logging, logging):
        assert (module.root.manager.disable, module.getLevelName(5)) == (0, "Level 5")


@both
def test_a_line_of_logging_does_not_change_the_run(tmp_path, emulator):
    def events(name, line):
        lines = line, "self.medium.log(threading.Thread().name + str(time.time()))"
        source = program(*lines, above=f"{ABOVE}import threading\n{SET_UPS['basicConfig']}")
        return run(emulator, loaded(tmp_path, name, **{name: source}).Kind).events

    assert events("with_it", "logging.info('here')") == events("without", "pass")


def test_a_script_hears_what_a_program_logs_without_a_handler(tmp_path, caplog):
    caplog.set_level("INFO")
    source = program("logging.getLogger('node').info('up')", above=ABOVE)
    run(AsyncEmulator, loaded(tmp_path, exercise1=source).Kind, 1)
    assert caplog.record_tuples == [("node", logging.INFO, "up")]


def test_an_imported_file_logs_the_time_of_the_run_only_during_the_run():
    out = io.StringIO()
    log = logging.Logger("imported")  # noqa: LOG001
    log.addHandler(handler := logging.StreamHandler(out))
    handler.setFormatter(logging.Formatter("%(asctime)s %(relativeCreated)d"))
    of(lambda: log.warning(""))
    log.warning("")
    during, after = out.getvalue().splitlines()
    assert during == "2024-01-01 00:00:00,000 0" != after


def test_a_search_is_the_same_with_logging(tmp_path):
    def report(*lines):
        talk = "self.medium.broadcast(MessageStub(self.index, 0))", "self.medium.wait_for_message()"
        above = "import logging\nlog = logging.root\nlog.addHandler(out := logging.StreamHandler())"
        file = tmp_path / f"lines{len(lines)}.py"
        file.write_text(program(*lines, *talk, *lines[-1:], above=above), encoding="utf-8")
        answer = command("explore", "--file", file, "--algorithm", "Kind", "--devices", 2, "--json")
        assert answer.status == 0, answer.out + answer.err
        return json.loads(answer.out)["states"]

    own = (
        "self.log = logging.getLogger(str(self.index))",
        "self.log.addHandler(logging.NullHandler())",
    )
    lines = *own, "assert len(self.log.handlers) == 1", "log.info('here')"
    assert report(*lines) == report()
