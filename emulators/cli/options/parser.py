"""The parser that every command uses."""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Mapping
from itertools import pairwise
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from emulators.base.usage_error import UnknownArgument, UsageError, warn
from emulators.bootstrap.file_locations import PROGRAM_NAME, command
from emulators.cli.handlers.command_table import collect_commands
from emulators.cli.host import Host
from emulators.cli.options.suggestions import fill_example, suggest_correction, suggest_joined_list
from emulators.cli.terminal.closed_pipe import outlive_reader
from emulators.commands.example_commands import find_example_runs
from emulators.options.declaration import Option, options_of
from emulators.options.run_options import RunOptions
from emulators.options.values import BadValue, output_path

if TYPE_CHECKING:
    from collections.abc import Sequence

    from emulators.commands.request import Request

    Options = argparse._ActionsContainer

_Request = TypeVar("_Request", bound="Request")


class CommandParser(argparse.ArgumentParser):
    """CommandParser of the options of the command `name`, which reports an error in one line.

    `statuses` says what exit statuses mean, beside those that all commands have. The options that
    it returns have `typed`: for each that was given, its name.
    """

    def __init__(self, name: str, description: str, statuses: str = "0 success", more: str = ""):
        self._command = name
        self._groups: dict[str, Options] = {}
        self._declared: dict[str, Option] = {}
        self.abbreviated: set[str] = set()
        """The options that win where a beginning, such as ``--dev``, fits several."""
        meanings = [*sorted([*statuses.split("; "), "2 invalid input"]), "130 interrupted"]
        super().__init__(
            prog=PROGRAM_NAME if name == "run" else f"{PROGRAM_NAME} {name}",
            description=description,
            epilog=f"{more} Exit status: {'; '.join(meanings)}.".strip(),
            add_help=False,  # adding it here would import what measures the terminal
        )

    def add_help_option(self, group: Options) -> None:
        """Add ``--course`` and ``--help``, which all commands have, to a group of options."""
        course = "the course folder (default: the current folder)"
        group.add_argument("--course", type=_written_in_full, metavar="DIR", help=course)
        group.add_argument("-h", "--help", action="help", help="show this help")

    def group(self, title: str) -> Options:
        """Return the group of options with a title; a new one comes last in the help."""
        if title not in self._groups:
            self._groups[title] = self.add_argument_group(title)
        return self._groups[title]

    def declare(self, declared: Iterable[Option], others: Options) -> None:
        """Add the flags of some options, each to its own group, or else to that of the `others`."""
        for known in (known for known in declared if known.is_on_command_line):
            self._declared[known.name] = known
            group = self.group(known.group) if known.group else others
            if known.name == "exercises":
                add_program_options(group)
            elif known.name != "file":
                _add(group, known)

    def read(
        self, arguments: Sequence[str], given: Mapping[str, Any] | None = None
    ) -> argparse.Namespace:
        """Return the options in a command line, beside some that are `given` by their names.

        Raises `UsageError`.
        """
        before = argparse.Namespace()
        for name, value in (given or {}).items():
            setattr(before, "exercises" if name == "file" else name, self._given(name, value))
        options, unknown = self.parse_known_args(arguments, before)
        if unknown:
            self._refuse(unknown[0], list(arguments))
        typed = [action for action in self._actions if _is_given(action, options)]
        options.typed = {action.dest: _name(action) for action in reversed(typed)}
        options.host = Host()
        if any(action.type is output_path for action in typed):
            outlive_reader()
        return options

    def _given(self, name: str, value: Any) -> Any:
        """Return the value of an option as if it had been typed."""
        if (known := self._declared.get(name)) is None:
            return value
        checked = known.parse(value)
        return (
            [*(checked.items() if isinstance(checked, dict) else checked)]
            if known.is_repeated
            else checked
        )

    def error(self, message: str) -> NoReturn:
        """Raise a `UsageError` instead of printing the usage."""
        raise UsageError(message + self._help)

    def _refuse(self, word: str, arguments: list[str]) -> NoReturn:
        """Raise a `UsageError` for an unknown argument, which says what may be meant."""
        message = f"unknown argument {' '.join(word.split()) or repr(word)}"
        known, option = self._option_string_actions, word.partition("=")[0]
        lists = [name for name, action in known.items() if "," in str(action.metavar)]
        if joined := suggest_joined_list(word, arguments, lists):
            self.error(f"{message}: write a list with commas and no spaces, as in {joined}")
        if option == "--seed" and self._command == "grade":
            raise UsageError(
                f"{message}: the grader chooses its own seeds, and --seeds sets how many. To "
                "repeat a run, use the command shown with a failed case, or leave out the "
                "word grade: " + command(*_of_run(arguments))
            )
        meant = suggest_correction(word, known)
        if meant.split(" ")[0] in arguments and word.isdecimal():
            meant = ""
        advice = f". Did you mean {meant}?" if meant else self._help
        raise UnknownArgument(option, message, advice, meant)

    @property
    def _help(self) -> str:
        return f"; {command(self._command)} --help shows all options"

    def format_help(self) -> str:
        """Return the help text, with examples first."""
        name = [] if self._command == "run" else [self._command]
        task = find_example_runs()[1]
        typed = [
            command(*name, *fill_example(example, task).split())
            for example in collect_commands()[self._command].examples or ("",)
        ]
        places = [one for one in self._actions if not one.option_strings]
        words = (
            {"?": "[{}]", "+": "{} ..."}.get(str(one.nargs), "{}").format(one.metavar)
            for one in places
        )
        self.usage = " ".join(["%(prog)s", *words, "[options]"])
        return "\n".join(["Examples:", *(f"  {one}" for one in typed), "", super().format_help()])

    def _get_option_tuples(self, option_string: str) -> list[Any]:
        """Return the options that begin with a text; `abbreviated` ones come before all others."""
        found = super()._get_option_tuples(option_string)
        return [one for one in found if one[1] in self.abbreviated] or found

    def _get_value(self, action: argparse.Action, text: str) -> Any:
        """Return the value of an option; an error in it names the option."""
        try:
            return super()._get_value(action, text)
        except BadValue as error:
            raise argparse.ArgumentError(action, str(error)) from None

    def _print_message(self, message: str, file: Any = None) -> None:
        """Print a help text; raise `OSError` where argparse would lose it without a word."""
        print(end=message, file=file, flush=True)


def _of_run(arguments: list[str]) -> list[str]:
    """Return those of the arguments of `grade` that say which run to make."""
    words = [part for word in arguments for part in word.split("=", word.startswith("--"))]
    typed = {"--lecture": "N", "--algorithm": "NAME", **dict(pairwise(words))}
    names = ("--lecture", "--algorithm", "--exercises", "--file", "--seed")
    return [word for name in names if name in typed for word in (name, typed[name])]


def _written_in_full(text: str) -> NoReturn:
    """Refuse a beginning of ``--course``: main.py reads that option before all others."""
    raise argparse.ArgumentTypeError("write the name of this option in full")


def _is_given(action: argparse.Action, options: argparse.Namespace) -> bool:
    return bool(getattr(options, action.dest, action.default) != action.default)


def _name(action: argparse.Action) -> str:
    return action.option_strings[0] if action.option_strings else str(action.metavar)


def warn_of_ignored(options: argparse.Namespace, names: Iterable[str], where: str) -> None:
    """Warn of each of some options that was given, because it has no effect `where`."""
    for name in names:
        if name in options.typed:
            warn(f"{options.typed[name]} is ignored {where}")


def build_request(options: argparse.Namespace, kind: type[_Request]) -> _Request:
    """Return the request that some options make. Raises `UsageError`."""
    found = {name: getattr(options, name, None) for name in options_of(kind) if name != "course"}
    given: dict[str, Any] = {
        name: value for name, value in found.items() if value not in (None, [])
    }
    given["named"] = tuple(given.keys() & options.typed.keys())
    return kind(**given)


def _add(group: Options, known: Option) -> None:
    """Add the flags of an option. Unless it is typed, it is None, False or an empty list."""
    more: dict[str, Any] = {"type": known.convert, "metavar": known.metavar}
    if not known.flags:
        group.add_argument(known.name, nargs="?", help=known.help, **more)
        return
    if known.is_repeated:
        more |= {"action": "append", "default": []}
    elif known.is_switch:
        more = {"action": "store_true"}
    add_option_with_aliases(group, *known.flags, help=known.help, dest=known.name, **more)


# -- one name for one thing


def add_option_with_aliases(group: Options, *names: str, help: str, **more: Any) -> None:  # noqa: A002
    """Add an option under its name, the first one, and under its other spellings."""
    name, *others = names
    about = f"{help}; also spelled {' or '.join(others)}" if others else help
    action = group.add_argument(name, help=about.replace("%", "%%"), **more)
    for other in others:
        group.add_argument(other, help=argparse.SUPPRESS, **{**more, "dest": action.dest})


def add_program_options(group: Options) -> None:
    """Add ``--exercises`` and ``--file``, which both set `exercises`."""
    either, declared = group.add_mutually_exclusive_group(), options_of(RunOptions)
    for name in ("exercises", "file"):
        _add(either, declared[name]._replace(name="exercises"))


class _Json(argparse.Action):
    """``--json`` sets `json`, and ``--json FILE`` sets `json_file`."""

    def __call__(self, parser: Any, options: Any, file: Any, option: Any = None) -> None:
        options.json = file is None or str(file) == "-"
        options.json_file = None if options.json else file


def add_json_option(group: Options, what: str) -> None:
    """Add ``--json``, with and without a file."""
    group.add_argument(
        "--json",
        dest="json_file",
        action=_Json,
        nargs="?",
        type=output_path,
        metavar="FILE",
        help=f"write {what} to FILE as JSON; without FILE, print only the JSON",
    )
    group.set_defaults(json=False)


def add_quiet_option(group: Options, what: str = "print only errors and warnings") -> None:
    """Add ``--quiet``."""
    group.add_argument("--quiet", action="store_true", help=what)


def build_simple_parser(
    name: str, description: str, statuses: str = "0 success", more: str = ""
) -> CommandParser:
    """Return the parser of a command that writes files, and prints only that it has done so."""
    parser = CommandParser(name, description, statuses, more)
    parser.add_help_option(parser)
    add_quiet_option(parser)
    return parser


def print_unless_quiet(options: argparse.Namespace, *lines: str) -> None:
    """Print what a command has done, unless it shall be quiet."""
    if not options.quiet:
        print(*lines, sep="\n", flush=True)


def write_json(options: argparse.Namespace, value: Any) -> None:
    """Print a result as JSON, or write it to a file, as the options say."""
    import json

    from emulators.base.usage_error import write_text

    if options.json:
        print(json.dumps(value, indent=2))
    elif options.json_file is not None:
        write_text(options.json_file, json.dumps(value, indent=2) + "\n")
