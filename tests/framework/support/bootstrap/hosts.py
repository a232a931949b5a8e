"""Real hosts, used as a student uses them. Each function runs a file and returns what is shown."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

from tests.framework.command_line import ROOT

TIMEOUT = 200
PRESS_RUN_IN_IDLE = """
import sys
from idlelib import pyshell

def press_run():
    for editor in list(pyshell.flist.dict.values()):
        editor.text.event_generate("<<run-module>>")
    wait_for_prompt()

def wait_for_prompt():
    shell = pyshell.flist.pyshell
    if shell.executing:
        pyshell.root.after(50, wait_for_prompt)
    else:
        print(shell.text.get("1.0", "end"), file=sys.__stdout__)
        pyshell.flist.close_all_callback()

def mainloop(root):
    root.after(0, press_run)
    root.tk.mainloop()

pyshell.Tk.mainloop = mainloop
pyshell.main()
"""


def build_environment(home):
    """Return the environment of a student who has set nothing."""
    environment = {**os.environ, "HOME": str(home), "PYTHONIOENCODING": "utf-8"}
    for name in ("PYTHONHASHSEED", "NO_COLOR", "TERM", "XDG_CONFIG_HOME"):
        environment.pop(name, None)
    return environment


def run_in_terminal(file, home, python=sys.executable):
    return capture([python, file], home)


def run_in_idle(file, home, python=sys.executable):
    if not (find_spec("_tkinter") and find_spec("idlelib") and shutil.which("xvfb-run")):
        is_required = os.environ.get("CI") and sys.platform == "linux"
        give_up = pytest.fail if is_required else pytest.skip
        give_up("needs IDLE and Xvfb (Debian: apt-get install idle xvfb)")
    return capture(["xvfb-run", "--auto-servernum", python, "-c", PRESS_RUN_IN_IDLE, file], home)


def capture(command, home):
    environment = build_environment(home)
    return subprocess.check_output(command, env=environment, encoding="utf-8", timeout=TIMEOUT)


def run_in_thonny(file, home, python=sys.executable):
    from thonny.common import MESSAGE_MARKER, ToplevelCommand, parse_message, serialize_message

    launcher = Path(find_spec("thonny").origin).parent / "plugins/cpython_backend/cp_launcher.py"
    with subprocess.Popen(
        [python, "-u", "-B", launcher, Path(file).parent, "{}"],
        env={**build_environment(home), "THONNY_USER_DIR": str(home / "thonny")},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        encoding="utf-8",
    ) as back_end:
        press = ToplevelCommand("Run", args=[str(file)], tty_mode=True)
        print(serialize_message(press), file=back_end.stdin, flush=True)
        shown = ""
        for line in back_end.stdout:
            if not line.startswith(MESSAGE_MARKER):
                continue
            message = parse_message(line)
            if message.event_type == "ToplevelResponse":
                break
            if message.event_type == "ProgramOutput":
                shown += message.data
        back_end.kill()  # before any assertion: it does not end when its input does
    assert not message.get("user_exception")
    return shown


def run_in_notebook(file, home):
    with open_notebook(home) as run_cell:
        return run_cell(Path(file).read_text(encoding="utf-8"))


@contextlib.contextmanager
def open_notebook(home):
    """Start a Jupyter kernel in the project's folder. Yield a function that runs a cell in it."""
    from jupyter_client.kernelspec import KernelSpecManager
    from jupyter_client.manager import KernelManager

    # To find its default kernel, Jupyter would import ipykernel, and make this process a notebook.
    command = [sys.executable, "-m", "ipykernel_launcher", "-f", "{connection_file}"]
    (home / "course").mkdir()
    (home / "course" / "kernel.json").write_text(json.dumps({"argv": command}), encoding="utf-8")
    kernels = KernelSpecManager(kernel_dirs=[str(home)], ensure_native_kernel=False)
    manager = KernelManager(kernel_name="course", kernel_spec_manager=kernels)
    manager.start_kernel(cwd=str(ROOT), env=build_environment(home))
    client = manager.client()
    client.start_channels()

    def run_cell(code):
        shown = []

        def show(message):
            content = message["content"]
            shown.append(content.get("text") or content.get("data", {}).get("text/html", ""))

        reply = client.execute_interactive(code, output_hook=show, timeout=TIMEOUT)["content"]
        assert reply["status"] == "ok", reply
        return "".join(shown)

    try:
        client.wait_for_ready(TIMEOUT)
        yield run_cell
    finally:
        client.stop_channels()
        manager.shutdown_kernel(now=True)
