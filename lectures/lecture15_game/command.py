"""The `game` command, which plays all levels of the replication game with several seeds each.

Its defaults are those in the text of lecture 15.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain
from typing import Any

from emulators.api.lectures import UsageError, commands, textbook, words
from lectures.lecture15_game.score import FULL_POINTS, GameResult, Score

LECTURE = 15

# The tones in which a result is shown.
BAD = "bad"
OPEN = "open"
GOOD = "good"
_TONES_FROM_WORST = (BAD, OPEN, GOOD)

_MIN_AVAILABLE_SHARE = 0.5
"""For a level to be good, the register has to be available in this share of its runs."""
_COLUMNS = ("Level", "Linearizable", "Answered", "Rounds each", "Messages each", "Points")


@dataclass
class LevelResult:
    """The results and the failures of all runs on one level of the game."""

    number: int
    title: str
    runs: dict[int, GameResult] = field(default_factory=dict)
    """The result of each run, by seed."""
    failures: list[str] = field(default_factory=list)
    todos: list[str] = field(default_factory=list)
    """The unfinished parts of the program that the runs have reached."""
    failed_seeds: list[int] = field(default_factory=list)
    """The seeds of the runs that have `failures`."""

    @property
    def tone(self) -> str:
        """How the level's result is shown: `BAD`, `OPEN` or `GOOD`.

        It is bad if a run failed or was not linearizable. It is open if the program is unfinished,
        or was available in too few runs.
        """
        if self.nonlinearizable_seeds or self.failed_seeds:
            return BAD
        if self.todos or self.mean("is_available") < _MIN_AVAILABLE_SHARE:
            return OPEN
        return GOOD

    @property
    def nonlinearizable_seeds(self) -> list[int]:
        """The seeds of the runs that were not linearizable."""
        return [seed for seed, result in self.runs.items() if result.conflict]

    @property
    def answered_percentage(self) -> float:
        """The percentage of the operations in all runs that got a response."""
        operation_count = sum(result.operations for result in self.runs.values())
        answered_count = sum(result.answered for result in self.runs.values())
        return 100 * answered_count / operation_count if operation_count else 0.0

    def mean(self, name: str) -> float:
        """Return the mean over all runs of the `GameResult` attribute with this name."""
        values = [float(getattr(result, name)) for result in self.runs.values()]
        return sum(values) / len(values)

    def format_linearizable_share(self) -> str:
        """Return how many runs were linearizable, as in "9 of 10"."""
        linearizable_count = len(self.runs) - len(self.nonlinearizable_seeds)
        return f"{linearizable_count} of {len(self.runs)}"

    def as_dict(self) -> dict[str, Any]:
        """Return the result of the level as a dictionary for JSON."""
        return {
            "level": self.number,
            "title": self.title,
            "runs": len(self.runs),
            "not_linearizable": self.nonlinearizable_seeds,
            "answered": self.answered_percentage,
            "latency": self.mean("mean_latency"),
            "messages": self.mean("messages_each"),
            "points": self.mean("points"),
            "failures": self.failures,
        }


@dataclass(frozen=True, kw_only=True)
class Game(commands.LectureCommand):
    """Plays all levels of the replication game from lecture 15."""

    command = "game"
    what = "a game"
    statuses = "0 success; 1 a run failed or was not linearizable"
    helps = {
        "lecture": "not needed, because the game is that of lecture 15",
        "algorithm": "the class to run, from the exercise file (default: ReplicationNetwork)",
        "type": "the network model: async (default) or sync",
        "devices": "the number of devices (default: 8)",
        "seed": "the first seed (default: 1)",
        "settings": "override a constant of the exercise file, or play one level with level=N",
        # An empty text hides an option that does not apply to a game.
        "checks": "",
        "load": "",
        "script": "",
    }

    lecture: int | None = LECTURE
    algorithm: str | None = "ReplicationNetwork"
    type: str | None = "async"
    devices: int | None = 8
    seed: int = 1
    seeds: int = commands.option(
        10, "the number of runs per level (default: 10)", commands.values.number_of_seeds, "N"
    )

    def do(self, listener: commands.Listener) -> commands.CommandResult:
        """Play each level with all seeds, and return the verdict with a table of the levels."""
        self._check_options()
        levels = self._select_levels()
        with commands.Progress("Playing", len(levels) * self.seeds, "runs") as progress:
            for level in levels:
                for seed in range(self.seed, self.seed + self.seeds):
                    self._play(level, seed)
                    progress.update()
        runs = "1 run" if self.seeds == 1 else f"{self.seeds} runs"
        listener.announce(
            f"The replication game: {self.algorithm}, {self.devices} devices, {self.type} network, "
            f"{runs} of each level, seeds from {self.seed}"
        )
        worst_tone = min((level.tone for level in levels), key=_TONES_FROM_WORST.index)
        return commands.CommandResult(
            f"{_format_total(levels)}. {_describe_outcome(levels)}",
            worst_tone,
            report=_build_report(levels),
            table=commands.Table(_COLUMNS, [self._build_row(level) for level in levels]),
            data=[level.as_dict() for level in levels],
        )

    def _check_options(self) -> None:
        """Raise `UsageError` for options that rule out a game, and warn of those it ignores."""
        if self.lecture != LECTURE:
            raise UsageError(f"the game belongs to lecture {LECTURE}: omit --lecture")
        if self.type not in ("sync", "async"):
            raise UsageError("a game is simulated and runs unattended: use --type sync or async")
        self.warn_of(("checks", "load"), "in a game")

    def _select_levels(self) -> list[LevelResult]:
        """Return an empty result for each level to play.

        All levels are played, unless `--set level=…` selects one. Raises `UsageError` if that level
        does not exist, or if the program defines no levels.
        """
        titles: dict[int, str] = self.constant("LEVELS")
        if not titles:
            raise UsageError(f"{self.algorithm} has no LEVELS: the game is played in exercise15.py")
        levels = [LevelResult(number, title) for number, title in titles.items()]
        chosen_number = self.settings.get("level")
        if chosen_number is None:
            return levels
        if chosen_number not in titles:
            choices = ", ".join(str(number) for number in titles)
            raise UsageError(f"there is no level {chosen_number}; there are {choices}")
        return [level for level in levels if level.number == chosen_number]

    def _build_run_options(self, level: LevelResult, seed: int) -> dict[str, Any]:
        """Return the options in which one run differs from those of the whole command."""
        return {"seed": seed, "settings": {**self.settings, "level": level.number}, "load": None}

    def _play(self, level: LevelResult, seed: int) -> None:
        """Perform one run, and add its score and its failures to the result of its level."""
        result = self.run(**self._build_run_options(level, seed), checks="none")
        if result.failures:
            level.failures.extend(failure.text for failure in result.failures)
            level.failed_seeds.append(seed)
        level.todos.extend(result.todos)
        scores = [observer for observer in result.observers if isinstance(observer, Score)]
        if not scores:
            raise UsageError(f"{self.algorithm} has no Gateway that keeps the score")
        level.runs[seed] = scores[0].points()

    def _build_row(self, level: LevelResult) -> commands.Row:
        """Return the table row for a level.

        The row links to the level's first run that went wrong, or to its first run if none did.
        """
        if len(level.runs) > 1:
            linearizability = level.format_linearizable_share()
        else:
            linearizability = "no" if level.nonlinearizable_seeds else "yes"
        cells = (
            f"{level.number} {level.title}",
            linearizability,
            f"{level.answered_percentage:.0f} %",
            f"{level.mean('mean_latency'):.1f}",
            f"{level.mean('messages_each'):.1f}",
            f"{level.mean('points'):.0f}",
        )
        bad_seeds = level.nonlinearizable_seeds + level.failed_seeds
        seed = min(bad_seeds) if bad_seeds else min(level.runs)
        request = self.one_run(**self._build_run_options(level, seed), checks=())
        return commands.Row(cells, level.tone, request)


def _format_total(levels: Sequence[LevelResult]) -> str:
    """Return the sum of the levels' mean points, as in "Total: 540 of 600 points"."""
    total = sum(level.mean("points") for level in levels)
    return f"Total: {total:.0f} of {FULL_POINTS * len(levels)} points"


def _describe_outcome(levels: Sequence[LevelResult]) -> str:
    """Return the most serious problem of the program, or say that every run is linearizable."""
    todos = chain.from_iterable(level.todos for level in levels)
    if distinct_todos := list(dict.fromkeys(todos)):
        return f"Not implemented yet: {'; '.join(distinct_todos)}"
    levels_by_problem = {
        "A run fails": [level for level in levels if level.failed_seeds],
        "Not linearizable": [level for level in levels if level.nonlinearizable_seeds],
        "Too few reads or writes are answered": [level for level in levels if level.tone == OPEN],
    }
    for problem, affected_levels in levels_by_problem.items():
        if affected_levels:
            noun = "levels" if len(affected_levels) > 1 else "level"
            numbers = words.listed(level.number for level in affected_levels)
            return f"{problem} on {noun} {numbers}"
    return "Every run is linearizable"


def _build_report(levels: Sequence[LevelResult]) -> list[str]:
    """Return the lines for the terminal: a table, the first conflict, and the first failure."""
    lines = list(_format_table(levels))
    nonlinearizable_levels = [level for level in levels if level.nonlinearizable_seeds]
    if nonlinearizable_levels:
        lines.extend(_describe_first_conflict(nonlinearizable_levels[0]))
    failed_levels = [level for level in levels if level.failures]
    if failed_levels:
        lines.append(failed_levels[0].failures[0])
    return lines


def _format_table(levels: Sequence[LevelResult]) -> Iterator[str]:
    """Yield the lines of a plain-text table with a row for each level."""
    yield "level                   linearizable  answered   latency  messages  points"
    for level in levels:
        yield (
            f"{level.number} {level.title:22}"
            f"{level.format_linearizable_share():>12}"
            f"{level.answered_percentage:>8.1f} %"
            f"{level.mean('mean_latency'):>10.1f}"
            f"{level.mean('messages_each'):>10.1f}"
            f"{level.mean('points'):>8.0f}"
        )
    yield "(latency in rounds, messages per operation)"


def _describe_first_conflict(level: LevelResult) -> Iterator[str]:
    """Yield lines that explain a level's first run that is not linearizable, and how to see it."""
    seed = level.nonlinearizable_seeds[0]
    conflict = textbook.explain(level.runs[seed].conflict)
    yield f"Level {level.number}, seed {seed}, is not linearizable: {conflict}"
    yield f"To see it again, add --set level={level.number} --seed {seed} to a run"
