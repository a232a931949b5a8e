"""The site as the host of commands: what it refuses, and how it changes their options."""

from __future__ import annotations

import argparse
from pathlib import Path

from emulators.base.usage_error import UsageError, warn
from emulators.checklists.verdicts import ending_of, verdict_from
from emulators.cli.host import Host
from emulators.commands.result import CommandResult
from emulators.commands.run_request import RunRequest
from emulators.runs.config import REAL_PROCESS_TYPES
from emulators.runs.schedule import SIMULATED_TYPES
from emulators.website.messages import Judged, Tell

_EDITOR = "on this site, you write in the editor and save your program from the File menu"
_SIMULATED = "on this site, the devices are simulated with --type sync or async"
_PICTURE = "on this site, you can step through any run in its picture"
_OWN_WORK = "on this site, grade --lecture N tests your own program"
_NO_FILES = "the site cannot save files to your computer"
_INSTEAD_OF_COMMANDS = {
    "setup": "this site needs no setup and works offline after the first visit",
    "new": _EDITOR,
    "handout": _EDITOR,
    "site": "you are already on a course site",
    "keys": _SIMULATED,
    "join": _SIMULATED,
    "export": "on this site, --replay FILE shows a recording",
}
_INSTEAD_OF_OPTIONS = {
    "gui": _PICTURE,
    "remote": _PICTURE,
    "hosts": _SIMULATED,
    "index": _SIMULATED,
    "cluster": "leave it out to run everything in your browser",
    **dict.fromkeys(("submissions", "gradebook", "results", "decisions", "again"), _OWN_WORK),
    **dict.fromkeys(("fill", "feedback", "gradescope", "classroom", "classroom50"), _OWN_WORK),
    **dict.fromkeys(("mutants", "mutant_seeds"), _OWN_WORK),
}
"""By the names that options have when they are read."""
_FILES = ("html", "log", "json_file", "junit", "csv")
"""Options for files that no other command reads."""


class SiteHost(Host):
    """Host in a browser, which has one process, no window, and no files that a student sees.

    Runs are recorded in a `folder`. `remarks` say what has become of the files that were asked for.
    `options` are those of the command, and `live` is its request if that is for a live run.
    """

    budget = 20.0
    """Real seconds of a search for which none are given."""
    is_confined = True

    def __init__(self, folder: Path, tell: Tell = lambda news: None) -> None:
        super().__init__()
        self._tell = tell
        self.scratch = folder / "run.jsonl"
        self.remarks: list[str] = []
        self.options = argparse.Namespace()
        self.live: RunRequest | None = None

    def objection(self, words: str) -> UsageError | None:
        """Return that a command or an option needs an installation, if it does."""
        if words in _INSTEAD_OF_COMMANDS:
            return _needs_installation(f"The command {words}", _INSTEAD_OF_COMMANDS[words])
        if words in (f"--type {kind}" for kind in REAL_PROCESS_TYPES):
            return _needs_installation(words, _SIMULATED)
        name = words.removeprefix("--").replace("-", "_") if words.startswith("--") else ""
        instead = _NO_FILES if name in _FILES else _INSTEAD_OF_OPTIONS.get(name)
        return None if instead is None else _needs_installation(words, instead)

    def judged(self, result: CommandResult) -> None:
        """Tell the page the verdict on a failed run, so that Stop loses only its picture."""
        if result.failed:
            self._tell(Judged(verdict_from(ending_of(result))))

    def takes_live_run(self, request: RunRequest) -> bool:
        """Keep the request of a live run, which is played in its picture."""
        if request.replay:
            raise UsageError("--live starts a new run; to make a replay live, click Go live in it")
        self.live = request
        return True

    def adjust(self, command: str, options: argparse.Namespace) -> None:
        """Refuse options that need an installation, and keep a command short."""
        self.options = options
        _refuse(command, options)
        self._leave_out_files(options)
        if "jobs" in options:
            if (options.jobs or 1) > 1:
                warn("--jobs is ignored in a browser, which has one process")
            options.jobs = 1
        if command in ("explore", "stress") and options.budget is None:  # also with --runs
            options.budget = None if getattr(options, "schedule", None) else self.budget
        if command == "run" and options.type == "stepping":
            options.type = None

    def _leave_out_files(self, options: argparse.Namespace) -> None:
        for name in _FILES:
            if name in options.typed:
                setattr(options, name, None)
                self.remarks.append(f"{options.typed[name]} wrote nothing because {_NO_FILES}")
        if "plot" in options.typed:
            options.plot = []
            self.remarks.append("to draw the figure, you need an installation on your computer")
        if "record" in options.typed:
            self.remarks.append(
                f"the recording {options.record} is not a file on your computer: --replay may no "
                "longer find it after you edit your program, press Stop or leave the page"
            )


def _refuse(command: str, options: argparse.Namespace) -> None:
    if getattr(options, "type", None) in REAL_PROCESS_TYPES:
        raise _needs_installation(f"--type {options.type}", _SIMULATED)
    if command == "run" and options.type not in (None, *SIMULATED_TYPES):
        raise UsageError(f"there is no network type {options.type!r}; {_SIMULATED}")
    for name, typed in options.typed.items():
        if name in _INSTEAD_OF_OPTIONS and getattr(options, name) is not False:
            raise _needs_installation(typed, _INSTEAD_OF_OPTIONS[name])
    if command == "watch" and options.record:
        raise _needs_installation("--record", "on this site, watch plays the stored run")


def _needs_installation(what: str, instead: str) -> UsageError:
    return UsageError(f"{what} needs an installation on your computer; {instead}")
