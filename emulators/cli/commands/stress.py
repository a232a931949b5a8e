"""Command `stress`: lets an adversary attack an algorithm, and tells a failing run in short."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from emulators.base.errors import SourceLocation
from emulators.base.usage_error import UsageError
from emulators.check.judgement import BAD, OPEN
from emulators.cli.caller import hand_over_run, hand_over_verdict
from emulators.cli.commands.listing import print_if_asked
from emulators.cli.options.options_to_config import config_from, prepare_data
from emulators.cli.options.parser import write_json
from emulators.cli.options.stress_options import (
    bounds_from,
    check_options,
    models_from,
    parser,
    usual_budget,
)
from emulators.cli.options.suggestions import used_up
from emulators.cli.terminal.last_line import print_last
from emulators.cli.terminal.stuck_run import OutputOfOneThread
from emulators.explore.answer import commands
from emulators.network.fault_kinds import FAULTS
from emulators.processes.child_process import cores
from emulators.runs.config import RunConfig
from emulators.runs.recording_reader import following, read_recording
from emulators.runs.signal_handlers import ENDINGS, handling, suspend
from emulators.runs.stuck_code import last_words
from emulators.start.file_locations import command
from emulators.start.progress import Progress
from emulators.stress import answer as words
from emulators.stress.finds import Find, made_short, shorten
from emulators.stress.model import Model
from emulators.stress.search import Answer, stress
from emulators.stress.series import Attacker
from emulators.stress.story import save, story_of

_SHORTENING = "Making it short"
_STATUSES = {words.UNBROKEN: 0, words.BROKEN: 1, words.UNKNOWN: 3}


def main(arguments: list[str]) -> int:
    """Run the command `stress`: search or shorten, print the answer, return the exit status."""
    options = parser().read(arguments)
    if not options.list and print_if_asked(options):
        return 0
    check_options(options)
    work = _Command(arguments, options)
    if options.html is None:
        return work.do()
    from emulators.cli.commands.export import with_page

    return with_page(options, options.html, work.do)


class _Patience:
    """Progress of long work, which Ctrl-C ends after the present run; a second one at once."""

    def __init__(self) -> None:
        self.is_over = False

    def _interrupt(self, number: int, frame: object) -> None:
        if self.is_over:
            raise KeyboardInterrupt
        self.is_over = True

    def deferring(self) -> contextlib.AbstractContextManager[None]:
        """Return a context manager in which the first Ctrl-C is only noted."""
        return handling(dict.fromkeys(ENDINGS, self._interrupt))

    @contextlib.contextmanager
    def for_runs(
        self, title: str, total: int | None = None, budget: float | None = None
    ) -> Iterator[Callable[..., bool]]:
        """Context manager: yield what counts runs (or one more), and says whether to go on."""
        progress = Progress(title, total, "runs", budget=budget)

        def go_on(runs: int | None = None) -> bool:
            progress.n = progress.n + 1 if runs is None else min(runs, total or runs)
            return not self.is_over

        with progress, self.deferring():
            yield go_on


class _Command:
    """One call of the command. A recording that is only made for a page is not named."""

    def __init__(self, arguments: list[str], options: argparse.Namespace) -> None:
        self._arguments, self._options = arguments, options
        self._is_kept = "record" in options.typed
        has_limit = options.runs is not None or options.budget is not None
        self._budget = options.budget if has_limit else usual_budget()
        self._is_brief = options.quiet or options.json
        self._patience, self._stdout = _Patience(), sys.stdout

    def do(self) -> int:
        """Search, or make one run short; return the exit status."""
        with last_words(self._give_up), handling({"SIGTSTP": suspend}):
            return (
                self._shorten() if self._options.shorten or self._options.replay else self._search()
            )

    def _give_up(self, place: SourceLocation) -> None:
        """Print the last line for code that catches even what ends an endless loop."""
        sys.stdout = OutputOfOneThread(self._stdout)
        text = f"Broken: the code at {place} does not end, and cannot be interrupted."
        self._end(text, BAD, {"verdict": words.BROKEN, "find": None})

    def _answer(self, models: Sequence[Model]) -> Answer:
        options, budget = self._options, self._budget
        with self._patience.for_runs("Searching", options.runs, budget) as go_on:
            answer = stress(
                models,
                seed=options.seed or 0,
                runs=options.runs,
                seconds=budget,
                effort=0,
                jobs=options.jobs or cores(),
                cluster=options.cluster or "",
                go_on=go_on,
            )
        if answer.found is not None:
            with self._patience.for_runs(_SHORTENING) as go_on:
                answer.find = made_short(answer.found, Attacker(models), go_on=go_on)
        return answer

    def _search(self) -> int:
        models = models_from(self._options)
        self._say(_heading(models, self._options))
        answer = self._answer(models)
        if self._patience.is_over and not answer.tally.runs:
            raise KeyboardInterrupt
        verdict = words.verdict_of(answer)
        result = {"verdict": verdict, **words.as_dict(answer), "find": None}
        if answer.find is not None:
            result["find"] = self._show(answer.find, self._again(answer))
        elif answer.found is not None:
            self._say([f"  try: {_NOT_DETERMINISTIC}"])
        elif answer.tally.runs and not answer.tally.todos:
            self._say(
                [
                    *words.tried_lines(answer),
                    "The same runs again:",
                    f"  {command(*self._again(answer))}",
                ]
            )
        text, tone = words.last_line(answer), words.tone_of(answer)
        self._end(text, tone, result)
        if verdict == words.UNBROKEN:
            text += f" Tried: {_scope(models)}."
        hand_over_verdict(text, tone, self._hint(answer))
        return 130 if self._patience.is_over and answer.found is None else _STATUSES[verdict]

    def _hint(self, answer: Answer) -> str:
        """Return what to try after a search."""
        if answer.found is not None:
            return answer.find.run.flaw.violation.hint if answer.find else _NOT_DETERMINISTIC
        is_complete = answer.tally.todos or answer.tally.runs == self._options.runs
        return "" if is_complete or self._budget is None else used_up(self._budget)

    def _shorten(self) -> int:
        """Make the run of a seed or a recording short, and print it."""
        options = self._options
        config = self._given_run()
        prepare_data(config)
        self._say([f"{config.heading}: making a run of {config.devices} devices short"])
        with self._patience.for_runs(_SHORTENING) as go_on:
            find = shorten(config, go_on=go_on, **bounds_from(options))
        if find is None:
            text = "That run does not fail, so there is nothing to make short."
            if not config.checks:
                text += " A property that its lecture does not promise needs --check."
            self._end(text, OPEN, {"verdict": words.UNBROKEN, "find": None})
            return 0
        shown = self._show(find, ["stress", *self._arguments])
        self._end(words.find_line(find), BAD, {"verdict": words.BROKEN, "find": shown})
        return 1

    def _given_run(self) -> RunConfig:
        options = self._options
        if options.replay is None:
            return config_from(options, None, "stress")
        with contextlib.closing(read_recording(options.replay, options.exercises)) as recorded:
            return following(config_from(options, recorded), recorded)

    def _show(self, find: Find, again: Sequence[str]) -> dict[str, Any]:
        """Print a find, and record it; return it for JSON. `again` finds it once more."""
        options, config = self._options, find.run.config
        options.checks = [*find.checks]  # for the page
        with Progress("Repeating the run that was found"), self._patience.deferring():
            story = story_of(config)
            is_saved = bool(options.record) and self._saved(replace(config, checks=find.checks))
        if not options.json:
            print(
                *words.find_lines(find, None if options.quiet else story, options.show_all),
                sep="\n",
            )
        if is_saved:
            hand_over_run(options.record, options.exercises, find.checks)
        if is_saved and self._is_kept:
            self._say(commands(options.record, config.exercises, find.checks))
        else:
            self._say(["To keep it as a recording:", f"  {command(*again, '--save', 'run.jsonl')}"])
        recording = str(options.record) if is_saved and self._is_kept else None
        return {**words.find_as_dict(find, story), "recording": recording}

    def _saved(self, config: RunConfig) -> bool:
        try:
            save(config, self._options.record)
        except UsageError as error:
            print(f"Not saved: {error}", file=sys.stderr)
            return False
        return True

    def _again(self, answer: Answer) -> list[str]:
        """Return the words of the command that makes the same runs."""
        limits = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
        limits.add_argument("--budget", "--time", "--runs", "--seed", "--jobs", "--cluster")
        _, others = limits.parse_known_args(self._arguments)
        runs = answer.found.number if answer.found else answer.tally.runs
        return ["stress", *others, "--seed", str(answer.seed), "--runs", str(runs)]

    def _say(self, lines: Iterator[str] | Sequence[str]) -> None:
        if not self._is_brief:
            print(*lines, sep="\n", flush=True)

    def _end(self, text: str, tone: str, result: dict[str, Any]) -> None:
        hand_over_verdict(text, tone)
        is_early = self._patience.is_over
        if is_early:
            print("Interrupted: this is the answer so far", file=sys.stderr)
        if not self._options.json:
            print_last(text, tone)
        write_json(self._options, {**result, "interrupted": is_early, "text": text, "tone": tone})


_NOT_DETERMINISTIC = (
    "look for the order of a set of objects, id(), os.urandom, a real clock, or a file"
)


def _heading(models: Sequence[Model], options: argparse.Namespace) -> Iterator[str]:
    """Return what is going to be tried, and what is missing for that."""
    config = models[0].config
    yield f"{config.heading}: {_scope(models)}"
    if not models[0].faults and options.faults is None:
        yield f"{config.algorithm} is not declared to survive any fault; --faults names some"
    if not config.checks:
        yield f"{config.algorithm} promises nothing; --check names properties"


def _scope(models: Sequence[Model]) -> str:
    """Return in words how many devices are tried, and against which faults."""
    config, allowed = models[0].config, models[0].faults
    sizes = words.span(model.config.devices for model in models)
    rounds = " in rounds" * (config.type == "sync")
    faults = ", ".join(fault for fault in FAULTS if fault in allowed)
    against = f"against {faults}" if faults else "without faults"
    return f"{sizes} devices{rounds}, {against}"
