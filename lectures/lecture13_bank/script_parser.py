"""The parser for the scripts that the bank's master executes in lecture 13.

A script has one command per line. ``#`` starts a comment, and blank lines are skipped. A syntax
error does not raise an exception, because the master reports it when it reaches that line.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from emulators.api.lectures import words

_BYTE_ORDER_MARK = "\ufeff"  # Some editors put it at the start of a file.
_MAX_DIGITS = 15


class Syntax(NamedTuple):
    """The names of a command's `arguments`, of which the first `least` are required."""

    least: int
    arguments: tuple[str, ...]


COMMANDS = {
    "StartMaster": Syntax(0, ()),
    "CreateNode": Syntax(2, ("node", "balance")),
    "Send": Syntax(3, ("from", "to", "amount")),
    "Receive": Syntax(1, ("to", "from")),
    "ReceiveAll": Syntax(0, ()),
    "BeginSnapshot": Syntax(1, ("node",)),
    "CollectState": Syntax(0, ("snapshot",)),
    "PrintSnapshot": Syntax(0, ("snapshot",)),
    "KillAll": Syntax(0, ()),
}


@dataclass(frozen=True)
class Line:
    """A script command, together with its line number and source text.

    `problem` describes the syntax error, if there is one.
    """

    number: int
    text: str
    name: str
    arguments: tuple[int, ...] = ()
    problem: str = ""


def parse_script(script: str) -> list[Line]:
    """Parse a script and return its commands in order."""
    lines = []
    for number, text in enumerate(script.splitlines(), start=1):
        code, _, _comment = text.lstrip(_BYTE_ORDER_MARK).partition("#")
        if command := code.strip():
            lines.append(_parse_line(number, command))
    return lines


def count_nodes(script: str) -> int:
    """Return the number of nodes that a script creates."""
    node_numbers = set()
    for line in parse_script(script):
        if line.name == "CreateNode" and not line.problem:
            number, _balance = line.arguments
            node_numbers.add(number)
    return len(node_numbers)


def _parse_line(number: int, text: str) -> Line:
    """Parse the command in the line with this number. A syntax error becomes its `problem`."""
    name, *operands = text.split()
    if problem := _find_syntax_error(name, operands):
        return Line(number, text, name, problem=problem)
    return Line(number, text, name, tuple(int(operand) for operand in operands))


def _find_syntax_error(name: str, operands: list[str]) -> str:
    """Return what is wrong with a command, or an empty string if it is well formed."""
    syntax = COMMANDS.get(name)
    if syntax is None:
        if suggestion := words.closest_match(name, COMMANDS):
            return f"there is no command {name}; did you mean {suggestion}?"
        return f"there is no command {name}; the commands are {', '.join(COMMANDS)}"
    if not syntax.least <= len(operands) <= len(syntax.arguments):
        return f"the syntax is {format_usage(name)}"
    for operand, argument_name in zip(operands, syntax.arguments, strict=False):
        if not _is_whole_number(operand):
            return f"'{argument_name}' must be a whole number, 0 or more, not {operand}"
    return ""


def _is_whole_number(word: str) -> bool:
    """Return whether a word consists of ASCII digits, and is not unreasonably long."""
    return word.isascii() and word.isdecimal() and len(word) <= _MAX_DIGITS


def format_usage(name: str) -> str:
    """Return a command's usage string, such as ``Receive to [from]``."""
    required_count, arguments = COMMANDS[name]
    required_arguments = arguments[:required_count]
    optional_arguments = [f"[{argument}]" for argument in arguments[required_count:]]
    return " ".join([name, *required_arguments, *optional_arguments])
