"""Command-line options of a run, with their types and help texts."""

from __future__ import annotations

import argparse
import ast
from typing import TYPE_CHECKING, Any, NoReturn

from emulators import __version__
from emulators.start.file_locations import PROGRAM, command
from emulators.usage_error import UsageError

if TYPE_CHECKING:
    from collections.abc import Iterable
    from pathlib import Path


class Parser(argparse.ArgumentParser):
    """Parser of command-line options that reports an error in one line."""

    def error(self, message: str) -> NoReturn:
        """Raise a `UsageError` instead of printing the usage."""
        typed = self.prog.replace(PROGRAM, command(), 1)
        start = "unrecognized arguments: "
        if message.startswith(start):
            unknown = message[len(start) :].split(maxsplit=1)[0]
            message = f"unknown argument {unknown}"
            if meant := suggestion(unknown, self._option_string_actions):
                raise UsageError(f"{message}. Did you mean {meant}?")
        raise UsageError(f"{message}; {typed} --help shows all options")

    def format_help(self) -> str:
        """Return the help text, with two examples first."""
        name = self.prog.removeprefix(PROGRAM).strip()
        typed = [command(*f"{name} {one}".split()) for one in _EXAMPLES.get(name, ())]
        if all(action.option_strings for action in self._actions):
            self.usage = "%(prog)s [options]"
        return "\n".join(["Examples:", *(f"  {one}" for one in typed), "", super().format_help()])

    def _print_message(self, message: str, file: Any = None) -> None:
        """Print a help text; raise `OSError` where argparse would lose it without a word."""
        print(end=message, file=file, flush=True)


_EXAMPLES = {
    "": (
        "--lecture 1 --algorithm Gossip --type async --devices 5",
        "--lecture 4 --algorithm TokenRing --check all --quiet",
    ),
    "explore": (
        "--lecture 4 --algorithm TokenRing --devices 3",
        "--lecture 4 --algorithm Maekawa --devices 2 --save run.jsonl",
    ),
    "grade": ("--lecture 1", "--lecture 1 --submissions handed-in --gradebook grades.csv"),
    "sweep": (
        "--lecture 4 --algorithm RicartAgrawala --devices 3,6 --seeds 10",
        "--lecture 1 --algorithm Gossip --devices 3,6,12 --measures messages,rounds",
    ),
    "game": ("", "--seeds 3 --set level=2"),
    "export": ("run.jsonl --to run.html", "run.jsonl --to run.svg"),
    "keys": ("keys --devices 3", "secret --devices 5"),
    "join": ("run.jsonl part-0 part-1", "whole.jsonl part-*"),
    "new": ("", "my-course"),
    "site": ("my-course", "--open"),
}
"""For each command two that work, as they are typed after it."""

_MEANT = {
    **dict.fromkeys(("stepping", "step", "steps", "debug", "stepwise"), "--type stepping"),
    **dict.fromkeys(("async", "sync", "process", "zeromq"), "--type {}"),
    **dict.fromkeys(("grade", "test", "tests"), "{program} grade --lecture 1"),
    **dict.fromkeys(("explore", "sweep"), "{program} {} --lecture 1 --algorithm Gossip"),
    **dict.fromkeys(("lectures", "algorithms", "ls"), "--list"),
    **dict.fromkeys(("window", "ui"), "--gui"),
    **dict.fromkeys(("verbose", "all"), "--show-all"),
    **dict.fromkeys(("silent", "q"), "--quiet"),
    **dict.fromkeys(("nodes", "n", "processes"), "--devices"),
}
"""What is meant by words that are no options and no commands."""


def suggestion(typed: str, known: Iterable[str]) -> str:
    """Return what is probably meant by an unknown option or command, or an empty text."""
    from emulators.usage_error import closest_match

    word = typed.partition("=")[0].lstrip("-")
    if word.isdecimal():
        return f"--lecture {word}"
    exact = next((one for one in known if one.lstrip("-") == word.lower()), "")
    meant = _MEANT.get(word.lower(), "").format(word.lower(), program=command())
    misspelt = closest_match(word, known, 0.9)
    nearest = (
        meant
        or _file_or_algorithm(word)
        or closest_match(word, known, 0.75 if typed[:1] == "-" else 0.66)
    )
    return exact or misspelt or nearest


def _file_or_algorithm(word: str) -> str:
    """Return the options that run an exercise file or an algorithm, or an empty text."""
    import os

    from emulators.course.lectures import LECTURES, find_algorithms
    from emulators.start.file_locations import PROJECT

    name = os.path.basename(word).removesuffix(".py")
    for lecture in LECTURES.values():
        file = os.path.join(PROJECT, "exercises", f"{lecture.file}.py")
        try:
            found = find_algorithms(file) if lecture.file else []
        except (OSError, SyntaxError, ValueError):
            continue
        chosen = {one.lower(): one for one in found}.get(name.lower(), "")
        if found and name == lecture.file:
            chosen = next((one for one in found if one in lecture.networks), found[0])
        if chosen:
            return f"--lecture {lecture.number} --algorithm {chosen}"
    return ""


_LONGEST = 1_000_000_000
"""The longest time that can be asked for, in seconds or rounds."""


def whole_number(text: str) -> int:
    """Convert the text of an option to an integer."""
    try:
        return int(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number") from None


def positive_number(text: str) -> int:
    """Convert the text of an option to an integer of 1 or more."""
    number = whole_number(text)
    if number < 1:
        raise argparse.ArgumentTypeError(f"{number} is not positive")
    return number


def seconds(text: str) -> float:
    """Convert the text of an option to a number of seconds."""
    try:
        value = float(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of seconds") from None
    if not 0 <= value < float("inf"):
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of seconds from 0 up")
    if value > _LONGEST:
        raise argparse.ArgumentTypeError(f"{text!r} is too long: at most {_LONGEST:,}")
    return value


def _probability(text: str) -> float:
    try:
        value = float(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number from 0 to 1") from None
    if not 0 <= value <= 1:
        raise argparse.ArgumentTypeError(f"{text!r} is not a probability from 0 to 1")
    return value


def _range(text: str) -> tuple[float, float]:
    low, colon, high = text.partition(":")
    values = (seconds(low), seconds(high if colon else low))
    if values[0] > values[1]:
        raise argparse.ArgumentTypeError(f"{text!r}: the lowest comes first, as in 0.1:0.5")
    return values


def path(text: str) -> Path:
    """Convert the text of an option to a path."""
    from pathlib import Path

    return Path(text)


def _setting(text: str) -> tuple[str, Any]:
    name, equals, value = text.partition("=")
    if not equals or not name.isidentifier():
        raise argparse.ArgumentTypeError(f"{text!r} is not NAME=VALUE")
    try:
        return name, ast.literal_eval(value)
    except (ValueError, SyntaxError):
        return name, value


def parser() -> argparse.ArgumentParser:
    """Return the parser for the command-line options of a run."""
    made = Parser(
        prog=PROGRAM,
        description="Runs an algorithm of a lecture in a simulated network.",
        epilog="Exit status: 0 done, 1 a failure or violation, 2 wrong input, 130 interrupted.",
        add_help=False,  # adding it here would import what measures the terminal
    )
    what = made.add_argument_group("what to run")
    what.add_argument("--lecture", type=whole_number, metavar="N", help="number of the lecture")
    what.add_argument("--algorithm", metavar="NAME", help="class of the exercise file to run")
    what.add_argument(
        "--type",
        metavar="TYPE",
        help="sync (default), async, stepping; real processes: process, zeromq",
    )
    what.add_argument("--devices", type=whole_number, metavar="N", help="how many (default: 3)")
    what.add_argument(
        "--seed", type=whole_number, metavar="S", help="repeat a run: the number that it printed"
    )
    what.add_argument("--exercises", type=path, metavar="DIR", help="folder of the exercise files")
    what.add_argument(
        "--set",
        dest="settings",
        type=_setting,
        action="append",
        default=[],
        metavar="NAME=VALUE",
        help="another value for a constant of the exercise file",
    )
    what.add_argument("--script", type=path, metavar="FILE", help="commands for lecture 13")
    what.add_argument("--list", action="store_true", help="show lectures and algorithms")
    what.add_argument("--version", action="version", version=f"{PROGRAM} {__version__}")
    what.add_argument("-h", "--help", action="help", help="show this help message and exit")
    _add_network(made.add_argument_group("network and limits"))
    _add_hosts(made.add_argument_group("several machines, with --type zeromq"))
    _add_checks(made.add_argument_group("properties"))
    _add_output(made.add_argument_group("output"))
    return made


def _add_network(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--network", metavar="FILE", help="a scenario: a TOML file, or a name of --network list"
    )
    group.add_argument(
        "--topology", metavar="SHAPE", help="complete, ring, line, star, grid, tree, random:P, FILE"
    )
    group.add_argument(
        "--latency",
        type=_range,
        metavar="LOW:HIGH",
        help="in transit: virtual seconds (0:0.05), or rounds in sync (1:1)",
    )
    group.add_argument("--loss", type=_probability, metavar="P", help="share of lost messages")
    group.add_argument(
        "--duplicate", type=_probability, metavar="P", help="share of messages that come twice"
    )
    group.add_argument(
        "--crash",
        dest="crashes",
        action="append",
        default=[],
        metavar="DEVICE@WHEN[:RECOVERY]",
        help="stop a device, as 2@5 or 2@0.5s; back after RECOVERY",
    )
    group.add_argument(
        "--cut",
        dest="cuts",
        action="append",
        default=[],
        metavar="A-B@WHEN[:HEAL]",
        help="cut the link of two devices, as 0-9@50; mended at HEAL",
    )
    group.add_argument(
        "--fifo", action="store_true", help="messages from A to B arrive in the order sent"
    )
    group.add_argument(
        "--max-rounds", type=positive_number, metavar="R", help="stop after R rounds of 0.1 s"
    )
    group.add_argument("--max-time", type=seconds, metavar="T", help="stop at T virtual seconds")
    group.add_argument(
        "--max-messages", type=positive_number, metavar="M", help="stop at M messages"
    )


def _add_hosts(group: argparse._ArgumentGroup) -> None:
    group.add_argument("--hosts", type=path, metavar="FILE", help="where the devices are, in TOML")
    group.add_argument("--index", type=whole_number, metavar="I", help="which device runs here")


def _add_checks(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--check",
        dest="checks",
        action="append",
        default=[],
        metavar="NAME",
        help="judge the run by a property, as in mutual_exclusion,fifo; all: those of the "
        "algorithm; list shows them",
    )


def _add_output(group: argparse._ArgumentGroup) -> None:
    group.add_argument("--quiet", action="store_true", help="no messages: results and verdict only")
    group.add_argument("--show-all", action="store_true", help="every line of a long run")
    group.add_argument("--json", action="store_true", help="print the result as JSON only")
    group.add_argument("--pace", type=seconds, metavar="SECONDS", help="wait at every message")
    group.add_argument("--record", type=path, metavar="FILE", help="write the run to a file")
    group.add_argument("--html", type=path, metavar="FILE", help="write a page that plays the run")
    group.add_argument("--log", type=path, metavar="DIR", help="write what devices log to files")
    group.add_argument("--replay", type=path, metavar="FILE", help="run a recording again")
    group.add_argument(
        "--gui",
        action=argparse.BooleanOptionalAction,
        help="step in a window or the terminal (--type stepping: a window if there is a display)",
    )
    group.add_argument("--remote", action="store_true", help="step with a presenter remote, too")
    group.add_argument(
        "--check-determinism", action="store_true", help="run twice and compare every event"
    )
