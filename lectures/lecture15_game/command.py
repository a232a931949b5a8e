"""Command `game`: plays the replication game on all its levels, with several seeds each.

Options that are not given are as in the text of lecture 15.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from emulators.api.lectures import UsageError, commands, textbook, words
from lectures.lecture15_game.score import FULL_POINTS, GameResult, Score

LECTURE = 15
BAD, OPEN, GOOD = TONES = ("bad", "open", "good")
_COLUMNS = ("Level", "Linearizable", "Answered", "Rounds each", "Messages each", "Points")


@dataclass
class Level:
    """Result of one level of the game: points and failures of all its runs."""

    number: int
    title: str
    runs: dict[int, GameResult] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)
    todos: dict[str, None] = field(default_factory=dict)
    failed: list[int] = field(default_factory=list)
    """Seeds of the runs that have `failures`."""

    @property
    def tone(self) -> str:
        """Bad if a run is lost or has failed; good if the program is whole and mostly answers."""
        if self.lost or self.failed:
            return BAD
        return GOOD if not self.todos and self.mean("is_available") >= 0.5 else OPEN

    @property
    def lost(self) -> list[int]:
        """Seeds of the runs that were not linearizable."""
        return [seed for seed, points in self.runs.items() if points.conflict]

    def mean(self, name: str) -> float:
        """Return the mean of one kind of points over all runs."""
        return sum(float(getattr(points, name)) for points in self.runs.values()) / len(self.runs)

    @property
    def answered(self) -> float:
        """Percentage of all operations that got a response."""
        asked = sum(points.operations for points in self.runs.values())
        return 100 * sum(points.answered for points in self.runs.values()) / asked if asked else 0.0

    def as_dict(self) -> dict[str, Any]:
        """Return the result of the level as a dictionary for JSON."""
        return {
            "level": self.number,
            "title": self.title,
            "runs": len(self.runs),
            "not_linearizable": self.lost,
            "answered": self.answered,
            "latency": self.mean("mean_latency"),
            "messages": self.mean("messages_each"),
            "points": self.mean("points"),
            "failures": self.failures,
        }


@dataclass(frozen=True, kw_only=True)
class Game(commands.LectureCommand):
    """Plays all levels of the replication game from lecture 15."""

    command, what = "game", "a game"
    statuses = "0 success; 1 a run failed or was not linearizable"
    helps = {
        "lecture": "always 15",
        "algorithm": "the class to run, from the exercise file (default: ReplicationNetwork)",
        "type": "the network model: async (default) or sync",
        "devices": "the number of devices (default: 8)",
        "seed": "the first seed (default: 1)",
        **dict.fromkeys(("checks", "load", "script"), ""),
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
        """Play each level with all seeds."""
        if self.lecture != LECTURE:
            raise UsageError(f"the game belongs to lecture {LECTURE}: omit --lecture")
        if self.type not in ("sync", "async"):
            raise UsageError("a game is simulated and runs unattended: use --type sync or async")
        self.warn_of(("checks", "load"), "in a game")
        levels = self._levels()
        with commands.Progress("Playing", len(levels) * self.seeds, "runs") as progress:
            for level in levels:
                for seed in range(self.seed, self.seed + self.seeds):
                    self._play(level, seed)
                    progress.update()
        runs = "1 run" if self.seeds == 1 else f"{self.seeds} runs"
        listener.announce(
            f"The replication game: {self.algorithm}, {self.devices} devices, "
            f"{self.type} network, {runs} of each level, seeds from {self.seed}"
        )
        return commands.CommandResult(
            _verdict(levels),
            min((level.tone for level in levels), key=TONES.index),
            report=[*_report(levels)],
            table=commands.Table(_COLUMNS, [*map(self._row, levels)]),
            data=[level.as_dict() for level in levels],
        )

    def _levels(self) -> list[Level]:
        titles: dict[int, str] = self.constant("LEVELS")
        if not titles:
            raise UsageError(f"{self.algorithm} has no LEVELS: the game is played in exercise15.py")
        asked = self.settings.get("level")
        if asked is not None and asked not in titles:
            raise UsageError(f"there is no level {asked}; there are {', '.join(map(str, titles))}")
        return [Level(number, title) for number, title in titles.items() if asked in (None, number)]

    def _options(self, level: Level, seed: int) -> dict[str, Any]:
        return {"seed": seed, "settings": {**self.settings, "level": level.number}, "load": None}

    def _play(self, level: Level, seed: int) -> None:
        """Do one run of a level, and enter its results."""
        result = self.run(**self._options(level, seed), checks="none")
        level.failures += [failure.text for failure in result.failures]
        level.failed += [seed] if result.failures else []
        level.todos.update(dict.fromkeys(result.todos))
        scores = [observer for observer in result.observers if isinstance(observer, Score)]
        if not scores:
            raise UsageError(f"{self.algorithm} has no Gateway that keeps the score")
        level.runs[seed] = scores[0].points()

    def _row(self, level: Level) -> commands.Row:
        """Return the row of a level. It leads to the first run that went wrong, if one did."""
        runs, seed = len(level.runs), min(level.lost + level.failed or level.runs)
        cells = (
            f"{level.number} {level.title}",
            f"{runs - len(level.lost)} of {runs}" if runs > 1 else "no" if level.lost else "yes",
            f"{level.answered:.0f} %",
            *(f"{level.mean(name):.1f}" for name in ("mean_latency", "messages_each")),
            f"{level.mean('points'):.0f}",
        )
        return commands.Row(
            cells, level.tone, self.one_run(**self._options(level, seed), checks=())
        )


def _verdict(levels: Sequence[Level]) -> str:
    """Return the total, and the first thing that is wrong with the program."""
    todos = dict.fromkeys(text for level in levels for text in level.todos)
    findings = {
        "A run fails": [level for level in levels if level.failed],
        "Not linearizable": [level for level in levels if level.lost],
        "Too few reads or writes are answered": [level for level in levels if level.tone == OPEN],
    }
    if todos:
        return f"{_total(levels)}. Not implemented yet: {'; '.join(todos)}"
    for finding, found in findings.items():
        if found:
            numbers = words.listed(str(level.number) for level in found)
            return f"{_total(levels)}. {finding} on level{'s' * (len(found) > 1)} {numbers}"
    return f"{_total(levels)}. Every run is linearizable"


def _total(levels: Sequence[Level]) -> str:
    total = sum(level.mean("points") for level in levels)
    return f"Total: {total:.0f} of {FULL_POINTS * len(levels)} points"


def _report(levels: Sequence[Level]) -> Iterator[str]:
    """Return the table of all levels, the first conflict, and the first failure."""
    runs = len(levels[0].runs)
    yield "level                   linearizable  answered   latency  messages  points"
    for level in levels:
        good = f"{runs - len(level.lost)} of {runs}"
        yield (
            f"{level.number} {level.title:22}{good:>12}{level.answered:>8.1f} %"
            f"{level.mean('mean_latency'):>10.1f}{level.mean('messages_each'):>10.1f}"
            f"{level.mean('points'):>8.0f}"
        )
    yield "(latency in rounds, messages per operation)"
    for level in [level for level in levels if level.lost][:1]:
        seed = level.lost[0]
        conflict = textbook.explain(level.runs[seed].conflict)
        yield f"Level {level.number}, seed {seed}, is not linearizable: {conflict}"
        yield f"To see it again, add --set level={level.number} --seed {seed} to a run"
    yield from [text for level in levels for text in level.failures][:1]
