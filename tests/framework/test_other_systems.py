"""What differs on Windows and macOS, tried with the means of whichever system runs the tests."""

import os
import struct
import subprocess
import sys
import time
from types import SimpleNamespace

import psutil
import pytest

from emulators.engine.simulation import memory
from emulators.execution.processes.process_tree import ProcessTree
from tests.framework.command_line import PING, ROOT, command, process, write_exercise

# -- text files

NO_UTF8 = {"LC_ALL": "C", "PYTHONCOERCECLOCALE": "0", "PYTHONUTF8": "0"}
"""Python's own encoding is then ASCII, or the code page of Windows."""
READER = """
import io, pathlib
from emulators.Device import Device

BOOK = pathlib.Path(__file__).with_name("book.txt")

def texts():
    with open(BOOK) as one, io.open(BOOK, "rt") as other:
        return {one.read(), other.read(), BOOK.read_text()}

AT_LOAD = texts() if __name__ != "__main__" else set()

class Reader(Device):
    def run(self):
        self.read = texts()

    def print_result(self):
        print(ascii(self.read | AT_LOAD))
"""
SCRIPT = """
import locale
from emulators.AsyncEmulator import AsyncEmulator

emulator = AsyncEmulator(2, Reader)
emulator.run()
emulator.print_result()
with open(BOOK) as own:
    assert own.encoding == locale.getpreferredencoding(False)
"""
TEXT = "\u201dJ\xfcrgen\u201d"


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["async", "process"])
def test_a_program_reads_utf8_whatever_the_encoding_of_the_system(tmp_path, kind):
    (tmp_path / "book.txt").write_text(TEXT, "utf-8")
    given = [*write_exercise(tmp_path, READER), "--algorithm", "Reader", "--type", kind]
    done = process("exercise_runner.py", *given, environment=NO_UTF8)
    assert (done.returncode, ascii({TEXT}) in done.stdout) == (0, True), done


@pytest.mark.slow
def test_the_devices_of_a_script_read_utf8_and_the_script_keeps_its_encoding(tmp_path):
    (tmp_path / "book.txt").write_text(TEXT, "utf-8")
    (tmp_path / "script.py").write_text(READER + SCRIPT)
    done = process(str(tmp_path / "script.py"), environment={**NO_UTF8, "PYTHONPATH": str(ROOT)})
    assert (done.returncode, ascii({TEXT}) in done.stdout) == (0, True), done


# -- output


def test_a_recording_may_be_thrown_away():
    assert command(*PING, "--record", os.devnull).status == 0


@pytest.mark.slow
@pytest.mark.parametrize("before", ["pass", "vars(signal).pop('SIGPIPE', None)"])
def test_a_closed_pipe_ends_a_run_without_a_word_with_or_without_sigpipe(before):
    code = f"import signal; {before}; from emulators.ui.cli.main import main; main()"
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb") as output:
        typed = [sys.executable, "-u", "-c", code, *PING]
        done = subprocess.run(typed, cwd=ROOT, stdout=output, stderr=subprocess.PIPE)
    assert (done.stderr, done.returncode != 0) == (b"", True)


# -- memory


@pytest.mark.slow
def test_growth_is_measured_without_the_files_of_linux(monkeypatch, tmp_path):
    monkeypatch.setattr(memory, "_STATM_PATH", tmp_path / "none")
    with memory.track_memory_growth() as growth:
        kept = b"x" * 100_000_000
        assert growth() > len(kept) / 2


@pytest.mark.parametrize("status", [0, -1])
def test_a_mac_is_asked_for_the_footprint_which_includes_compressed_pages(monkeypatch, status):
    def proc_pid_rusage(pid, flavor, buffer):
        assert (pid, flavor) == (7, 0)
        struct.pack_into("16s10Q", buffer, 0, b"", *[0] * 6, 1000, 5000, 0, 0)
        return status

    monkeypatch.setattr(memory, "_proc_pid_rusage", proc_pid_rusage)
    child = SimpleNamespace(pid=7, memory_info=lambda: SimpleNamespace(rss=1000))
    assert memory.physical_memory(child) == (5000 if status == 0 else 1000)


def test_the_peak_of_memory_is_known_without_psutil():
    assert 0.9 * psutil.Process().memory_info().rss <= memory.peak_memory() < 10**11


@pytest.mark.parametrize(("least", "is_short"), [(1, False), (10**18, True)])
def test_a_search_learns_that_memory_is_short(monkeypatch, least, is_short):
    monkeypatch.setattr(memory, "_MIN_AVAILABLE_MEMORY", least)
    assert memory.is_memory_low() == is_short


@pytest.mark.slow
def test_a_plain_run_does_not_import_psutil():
    code = (
        "import sys; from emulators.ui.cli.main import main; main(); print('psutil' in sys.modules)"
    )
    arguments = ["--lecture", "4", "--algorithm", "Centralised", "--seed", "1"]
    assert process("-c", code, *arguments).stdout.splitlines()[-1] == "False"


# -- processes

WAITING = "import os, time; print(os.getpid(), flush=True); time.sleep(600)"


def has_ended(pid):
    """Wait for the end of a process that is no child of this one."""
    for _ in range(3000):
        try:
            if psutil.Process(pid).status() == psutil.STATUS_ZOMBIE:
                return True
        except psutil.NoSuchProcess:
            return True
        time.sleep(0.01)
    psutil.Process(pid).kill()
    return False


@pytest.mark.slow
def test_a_tree_of_processes_is_killed_whole_even_after_its_root_has_ended():
    code = f"import subprocess, sys; subprocess.run([sys.executable, '-c', {WAITING!r}])"
    with subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.PIPE) as root:
        leaf = int(root.stdout.readline())
        tree = ProcessTree(root.pid)
        root.kill()
    tree.kill()
    assert has_ended(leaf)


@pytest.mark.slow
def test_a_restarted_command_ends_with_the_process_that_was_started():
    restarted = [sys.executable, "-c", WAITING]
    code = f"from emulators.support.bootstrap.restart import restart; restart({restarted!r}, {{}})"
    with subprocess.Popen([sys.executable, "-c", code], cwd=ROOT, stdout=subprocess.PIPE) as root:
        leaf = int(root.stdout.readline())
        root.kill()
    assert has_ended(leaf)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no limit on open files to set")
@pytest.mark.parametrize(("hard", "status"), [("hard", 0), (16, 2)])
def test_real_processes_raise_the_limit_on_open_files_or_name_it(hard, status):
    code = f"""import resource, sys
from emulators.ui.cli.main import main
hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (16, {hard}))
sys.exit(main())"""
    done = process("-c", code, *PING[:4], "--type", "process", "--devices", "7")
    assert (done.returncode, "ulimit -n" in done.stderr) == (status, status == 2), done.stderr
