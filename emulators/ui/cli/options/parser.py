"""The argument parser that every command uses.

It extends argparse with one-line errors that suggest a correction, a help text that starts with
examples, and flags that are generated from the declared options of a request.

``--help-all`` shows everything. ``--help`` fits on one screen: it shows the command's `main_flags`,
each with its help text up to the first semicolon.
"""

from __future__ import annotations

import argparse
import copy
from collections.abc import Iterable, Mapping
from itertools import pairwise, permutations
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

from emulators.commands.example_commands import find_example_runs
from emulators.engine.options.declaration import Option
from emulators.engine.options.values import BadValue, output_path
from emulators.support.base.usage_error import UnknownArgument, UsageError
from emulators.support.bootstrap.file_locations import PROGRAM_NAME, command
from emulators.ui.cli.command_table import collect_commands
from emulators.ui.cli.host import Host
from emulators.ui.cli.options.flags import (
    add_declared_option,
    add_program_options,
    add_quiet_option,
)
from emulators.ui.cli.options.suggestions import (
    fill_example,
    suggest_correction,
    suggest_joined_list,
)
from emulators.ui.cli.terminal.closed_pipe import outlive_reader

if TYPE_CHECKING:
    from collections.abc import Sequence

    from emulators.ui.cli.options.flags import OptionGroup


def _create_formatter(prog: str) -> argparse.HelpFormatter:
    from shutil import get_terminal_size  # slow to import, and a run does not need it

    return argparse.HelpFormatter(prog, width=min(80, get_terminal_size().columns))


class _FullHelpAction(argparse.Action):
    def __call__(self, parser: Any, options: Any, values: Any, option_string: Any = None) -> None:
        print(parser.format_full_help(), end="", flush=True)
        parser.exit()


class CommandParser(argparse.ArgumentParser):
    """The parser for one command. It raises `UsageError` where argparse would print and exit."""

    def __init__(
        self, name: str, description: str, statuses: str = "0 success", more: str = ""
    ) -> None:
        """Create the parser for the command `name`.

        `more` is a text for the end of the help. `statuses` explains the command's own exit
        statuses, separated by semicolons, as in "0 success; 1 a run failed".
        """
        self._command = name
        self._groups_by_title: dict[str, OptionGroup] = {}
        self._declared_options: dict[str, Option] = {}
        self.main_flags = ""
        """The flags that ``--help`` shows, separated by spaces. By default, it shows all."""
        status_texts = sorted([*statuses.split("; "), "2 invalid input"])
        status_texts.append("130 interrupted")
        super().__init__(
            prog=PROGRAM_NAME if name == "run" else f"{PROGRAM_NAME} {name}",
            description=description,
            epilog=f"{more} Exit status: {'; '.join(status_texts)}.".strip(),
            formatter_class=_create_formatter,
            add_help=False,  # `add_help_option` puts it into a group
        )

    @property
    def actions_by_flag(self) -> Mapping[str, argparse.Action]:
        """The action for each flag that the command accepts, including aliases."""
        return self._option_string_actions

    def add_help_option(self, group: OptionGroup) -> None:
        """Add ``--course``, ``--help`` and ``--help-all``, which all commands have, to a group."""
        group.add_argument(
            "--course",
            type=_refuse_abbreviated_course,
            metavar="DIR",
            help="the course folder (default: the current folder)",
        )
        group.add_argument("-h", "--help", action="help", help="show the help")
        group.add_argument("--help-all", action=_FullHelpAction, nargs=0, help=argparse.SUPPRESS)

    def ensure_group(self, title: str) -> OptionGroup:
        """Return the group of options with a title. If it is new, it comes last in the help."""
        if title not in self._groups_by_title:
            self._groups_by_title[title] = self.add_argument_group(title)
        return self._groups_by_title[title]

    def add_declared_options(self, options: Iterable[Option], default_group: OptionGroup) -> None:
        """Add the flags of declared options. Those that name no group go into `default_group`."""
        options = list(options)
        file_help = next((option.help for option in options if option.name == "file"), None)
        for option in options:
            if not option.is_on_command_line:
                continue
            self._declared_options[option.name] = option
            group = self.ensure_group(option.group) if option.group else default_group
            if option.name == "exercises":
                add_program_options(group, file_help)  # this adds --file as well
            elif option.name != "file":
                add_declared_option(group, option)

    def read(
        self, arguments: Sequence[str], preset_options: Mapping[str, Any] | None = None
    ) -> argparse.Namespace:
        """Parse a command line, and return its options. Raises `UsageError`.

        `preset_options` are further options by name, which are treated as if they had been typed.
        Besides the options, the result has a default `host`, and `typed`, which maps the name of
        each option that was passed to its flag.
        """
        presets = self._parse_presets(preset_options or {})
        options, unknown_arguments = self.parse_known_args(arguments, presets)
        if unknown_arguments:
            self._refuse_unknown_argument(unknown_arguments[0], list(arguments))
        used_actions = [action for action in self._actions if _was_passed(action, options)]
        # Aliases come after the main flag, so in reverse order the main flag overwrites them.
        options.typed = {action.dest: _get_label(action) for action in reversed(used_actions)}
        options.host = Host()
        writes_files = any(action.type is output_path for action in used_actions)
        if writes_files:
            _check_outputs(used_actions, options)
            outlive_reader()  # a closed pipe must not keep the files from being written
        return options

    def _parse_presets(self, preset_options: Mapping[str, Any]) -> argparse.Namespace:
        """Return a namespace with the preset options, as if argparse had parsed their values."""
        namespace = argparse.Namespace()
        for name, value in preset_options.items():
            option = self._declared_options.get(name)
            parsed_value = value if option is None else _parse_preset(option, value)
            destination = "exercises" if name == "file" else name  # --file is stored there too
            setattr(namespace, destination, parsed_value)
        return namespace

    # -- errors

    def error(self, message: str) -> NoReturn:
        """Raise a `UsageError` instead of printing the usage."""
        raise UsageError(message + self._help_hint)

    def _refuse_unknown_argument(self, word: str, arguments: list[str]) -> NoReturn:
        """Raise a `UsageError` for the unknown `word` in `arguments`, with a likely correction.

        Three mistakes get messages of their own: a list that is written with spaces, a flag of
        which only the negation exists, and ``grade --seed``. For any other word, the error suggests
        a similar flag or points to the help.
        """
        single_line_word = " ".join(word.split())
        problem = f"unknown argument {single_line_word or repr(word)}"
        flag, _, _ = word.partition("=")

        list_flags = [
            name for name, action in self.actions_by_flag.items() if "," in str(action.metavar)
        ]
        if joined_list := suggest_joined_list(word, arguments, list_flags):
            self.error(f"{problem}: write a list with commas and no spaces, as in {joined_list}")
        if f"--no-{flag.removeprefix('--')}" in self.actions_by_flag:
            raise UsageError(f"{problem}: that is the default, so leave it out")
        if flag == "--seed" and self._command == "grade":
            run_command = command(*_extract_run_arguments(arguments))
            raise UsageError(
                f"{problem}: the grader chooses its own seeds, and --seeds sets how many. To "
                "repeat a run, use the command shown with a failed case, or leave out the "
                f"word grade: {run_command}"
            )

        suggestion = suggest_correction(word, self.actions_by_flag)
        suggested_flag, _, _ = suggestion.partition(" ")
        if word.isdecimal() and suggested_flag in arguments:
            suggestion = ""  # a stray number is not the lecture if --lecture is already there
        advice = f". Did you mean {suggestion}?" if suggestion else self._help_hint
        raise UnknownArgument(flag, problem, advice, suggestion)

    @property
    def _help_hint(self) -> str:
        return f"; {command(self._command)} --help-all shows all options"

    # -- help

    def format_help(self) -> str:
        """Return the text for ``--help``."""
        if not self.main_flags:
            return self.format_full_help()
        actions = [action for action in self._actions if not action.option_strings]
        actions += [self.actions_by_flag[flag] for flag in self.main_flags.split()]
        formatter = self._get_formatter()
        formatter.add_text(self.description)
        formatter.start_section(None)
        for action in actions:
            if action.help is not argparse.SUPPRESS:
                summary = copy.copy(action)
                summary.help, _, _ = (action.help or "").partition("; ")
                formatter.add_argument(summary)
        formatter.end_section()
        formatter.add_text("--help-all shows all options in full, and the exit statuses.")
        return f"{self._format_examples()}\n\n{formatter.format_help()}"

    def format_full_help(self) -> str:
        """Return the text for ``--help-all``."""
        positionals = [
            _format_positional(action) for action in self._actions if not action.option_strings
        ]
        self.usage = " ".join(["%(prog)s", *positionals, "[options]"])
        return f"{self._format_examples()}\n\n{super().format_help()}"

    def _format_examples(self) -> str:
        _, graded_run = find_example_runs()
        lines = ["Examples:"]
        for template in collect_commands()[self._command].examples or [""]:
            arguments = fill_example(template, graded_run).split()
            if self._command != "run":  # the default command is written without its name
                arguments.insert(0, self._command)
            lines.append(f"  {command(*arguments)}")
        return "\n".join(lines)

    # -- overrides of argparse's private methods

    def _get_value(self, action: argparse.Action, text: str) -> Any:
        """Convert a value, and let a `BadValue` name its option."""
        try:
            return super()._get_value(action, text)
        except BadValue as error:
            raise argparse.ArgumentError(action, str(error)) from None

    def _print_message(self, message: str, file: Any = None) -> None:
        """Print the help. argparse would silently ignore an `OSError`."""
        print(message, end="", file=file, flush=True)


def build_simple_parser(
    name: str, description: str, statuses: str = "0 success", more: str = ""
) -> CommandParser:
    """Return a parser that has ``--course``, ``--help`` and ``--quiet``, and no option groups.

    The parameters are those of `CommandParser`.
    """
    parser = CommandParser(name, description, statuses, more)
    parser.add_help_option(parser)
    add_quiet_option(parser)
    return parser


def _parse_preset(option: Option, value: Any) -> Any:
    """Validate the value of an option, and return it in the form that argparse would store."""
    parsed_value = option.parse(value)
    if not option.is_repeated:
        return parsed_value
    # For a repeated option, argparse has a list with one item for each occurrence.
    if isinstance(parsed_value, dict):
        return list(parsed_value.items())
    return list(parsed_value)


def _extract_run_arguments(grade_arguments: list[str]) -> list[str]:
    """Pick the arguments of a `grade` command that make up the corresponding `run` command."""
    # Turn each --flag=value into two words.
    words = []
    for argument in grade_arguments:
        if argument.startswith("--"):
            words.extend(argument.split("=", maxsplit=1))
        else:
            words.append(argument)

    # A run needs a lecture and an algorithm, so these have placeholders.
    value_by_flag = {"--lecture": "N", "--algorithm": "NAME"}
    value_by_flag.update(pairwise(words))  # the value of a flag is the word that follows it
    run_arguments = []
    for flag in ("--lecture", "--algorithm", "--exercises", "--file", "--seed"):
        if flag in value_by_flag:
            run_arguments += [flag, value_by_flag[flag]]
    return run_arguments


def _refuse_abbreviated_course(text: str) -> NoReturn:
    """Reject any value of ``--course``. This is that option's argparse `type`.

    `select_course` removes the full flag before parsing, so argparse only sees abbreviations.
    """
    raise argparse.ArgumentTypeError("write the name of this option in full")


def _check_outputs(used_actions: list[argparse.Action], options: argparse.Namespace) -> None:
    """Raise `UsageError` if an output would replace an input, another output or a foreign file."""
    from emulators.support.base.output_checks import check_output_file, is_same_file

    path_by_name = {name: value for name, value in vars(options).items() if isinstance(value, Path)}
    output_names = [action.dest for action in used_actions if action.type is output_path]
    for name, other_name in permutations(path_by_name, 2):
        if (name, other_name) == ("record", "replay"):
            continue  # Each command decides that: `stress` can shrink a recording in place.
        path = path_by_name[name]
        if name in output_names and is_same_file(path, path_by_name[other_name]):
            raise UsageError(f"{path} is named twice: choose a different output file")
    # In `bank --json script.txt`, argparse takes the input file for the value of --json.
    if "json_file" in path_by_name:
        check_output_file(options.json_file, ".json")


def _was_passed(action: argparse.Action, options: argparse.Namespace) -> bool:
    """Return whether the user has passed an option, judging by a value other than the default."""
    value = getattr(options, action.dest, action.default)
    return bool(value != action.default)


def _get_label(action: argparse.Action) -> str:
    return action.option_strings[0] if action.option_strings else str(action.metavar)


def _format_positional(action: argparse.Action) -> str:
    if action.nargs == argparse.OPTIONAL:
        return f"[{action.metavar}]"
    if action.nargs == argparse.ONE_OR_MORE:
        return f"{action.metavar} ..."
    return str(action.metavar)
