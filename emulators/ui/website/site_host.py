"""The site as the host of the command line: what it refuses, and how it adjusts the options."""

from __future__ import annotations

import argparse
from pathlib import Path

from emulators.commands.result import CommandResult
from emulators.commands.run_request import RunRequest
from emulators.execution.runs.config import REAL_PROCESS_TYPES
from emulators.execution.runs.schedule import SIMULATED_TYPES
from emulators.support.base.usage_error import UsageError, warn
from emulators.ui.checklists.verdicts import build_verdict, summarize_command
from emulators.ui.cli.host import Host
from emulators.ui.website.messages import Judged, UpdateCallback, ignore_update

_USE_EDITOR = "on this site, you write in the editor and save your program from the File menu"
_USE_SIMULATION = "on this site, the devices are simulated with --type sync or async"
_USE_PICTURE = "on this site, you can step through any run in its picture"
_CANNOT_SAVE_FILES = "the site cannot save files to your computer"

_ADVICE_BY_COMMAND = {
    "setup": "this site needs no setup and works offline after the first visit",
    "new": _USE_EDITOR,
    "handout": _USE_EDITOR,
    "site": "you are already on a course site",
    "keys": _USE_SIMULATION,
    "join": _USE_SIMULATION,
    "export": "on this site, --replay FILE shows a recording",
}
"""The commands that need an installation, each with what to do on the site instead."""
_INSTRUCTOR_OPTIONS = (
    "submissions",
    "gradebook",
    "results",
    "decisions",
    "again",
    "fill",
    "feedback",
    "gradescope",
    "classroom",
    "classroom50",
    "mutants",
    "mutant_seeds",
)
_ADVICE_BY_OPTION = {
    "gui": _USE_PICTURE,
    "remote": _USE_PICTURE,
    "hosts": _USE_SIMULATION,
    "index": _USE_SIMULATION,
    "cluster": "leave it out to run everything in your browser",
    **dict.fromkeys(_INSTRUCTOR_OPTIONS, "on this site, grade --lecture N tests your own program"),
}
"""The same for options, under the names that they have after parsing."""
_OUTPUT_FILE_OPTIONS = ("html", "log", "json_file", "junit", "csv")
"""The options for files that no other command reads, and that are therefore useless here."""


class SiteHost(Host):
    """The host in a browser, which has one process, no window, and no files that a student sees.

    Runs are recorded in `folder`, and `tell` sends updates to the page.
    """

    budget = 20.0
    """The real seconds that a search takes, unless the student gives another budget."""
    is_confined = True

    def __init__(self, folder: Path, tell: UpdateCallback = ignore_update) -> None:
        super().__init__()
        self._send_update = tell
        self.scratch = folder / "run.jsonl"
        self.options = argparse.Namespace()
        """The options of the command, once they have been parsed."""
        self.file_notes: list[str] = []
        """What has become of the files that the command was to write."""
        self.live_request: RunRequest | None = None
        """The request of the command, if it is for a live run."""

    def find_objection(self, words: str) -> UsageError | None:
        """Return the error for a command or an option that needs an installation, or else None."""
        if words in _ADVICE_BY_COMMAND:
            return _make_installation_error(f"The command {words}", _ADVICE_BY_COMMAND[words])
        if any(words == f"--type {network_type}" for network_type in REAL_PROCESS_TYPES):
            return _make_installation_error(words, _USE_SIMULATION)
        if not words.startswith("--"):
            return None
        option = words.removeprefix("--").replace("-", "_")
        if option in _OUTPUT_FILE_OPTIONS:
            return _make_installation_error(words, _CANNOT_SAVE_FILES)
        if option in _ADVICE_BY_OPTION:
            return _make_installation_error(words, _ADVICE_BY_OPTION[option])
        return None

    def on_verdict(self, result: CommandResult) -> None:
        """Send the page the verdict on a failed run early, so that Stop loses only its picture."""
        if result.failed:
            verdict = build_verdict(summarize_command(result))
            self._send_update(Judged(verdict))

    def takes_live_run(self, request: RunRequest) -> bool:
        """Keep the request of a live run, and return True, because the site plays it itself."""
        if request.replay:
            raise UsageError("--live starts a new run; to make a replay live, click Go live in it")
        self.live_request = request
        return True

    def adjust_options(self, command: str, options: argparse.Namespace) -> None:
        """Refuse the options that need an installation, and adapt the others to a browser."""
        self.options = options
        _refuse_unavailable_options(command, options)
        self._drop_output_files(options)
        if "jobs" in options:
            if options.jobs is not None and options.jobs > 1:
                warn("--jobs is ignored in a browser, which has one process")
            options.jobs = 1
        if command in ("explore", "stress") and options.budget is None:
            # Even a search with ``--runs`` gets a limit. A single schedule or run needs none.
            if command == "explore":
                is_single_run = options.schedule
            else:
                is_single_run = options.shorten or options.replay
            if not is_single_run:
                options.budget = self.budget
        if command == "run" and options.type == "stepping":
            options.type = None  # Every run on the site can be stepped through.

    def _drop_output_files(self, options: argparse.Namespace) -> None:
        """Switch off the options that write files for the student, and add a note about each."""
        for name in _OUTPUT_FILE_OPTIONS:
            if name in options.typed:
                setattr(options, name, None)
                flag = options.typed[name]
                self.file_notes.append(f"{flag} wrote nothing because {_CANNOT_SAVE_FILES}")
        if "plot" in options.typed:
            options.plot = []
            self.file_notes.append("to draw the figure, you need an installation on your computer")
        if "record" in options.typed:
            self.file_notes.append(
                f"the recording {options.record} is not a file on your computer: --replay may no "
                "longer find it after you edit your program, press Stop or leave the page"
            )


def _refuse_unavailable_options(command: str, options: argparse.Namespace) -> None:
    if getattr(options, "type", None) in REAL_PROCESS_TYPES:
        raise _make_installation_error(f"--type {options.type}", _USE_SIMULATION)
    if command == "run" and options.type is not None and options.type not in SIMULATED_TYPES:
        raise UsageError(f"there is no network type {options.type!r}; {_USE_SIMULATION}")
    for name, flag in options.typed.items():
        # Switching an option off, as with ``--no-gui``, is always possible.
        if name in _ADVICE_BY_OPTION and getattr(options, name) is not False:
            raise _make_installation_error(flag, _ADVICE_BY_OPTION[name])
    if command == "watch" and options.record:
        raise _make_installation_error("--record", "on this site, watch plays the stored run")


def _make_installation_error(subject: str, advice: str) -> UsageError:
    return UsageError(f"{subject} needs an installation on your computer; {advice}")
