"""Adds flags to a parser, so that all commands spell and explain their shared options alike."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING, Any

from emulators.engine.options.declaration import Option, options_of
from emulators.engine.options.run_options import RunOptions
from emulators.engine.options.single_value import StoreOnce
from emulators.engine.options.values import output_path

if TYPE_CHECKING:
    OptionGroup = argparse._ActionsContainer
    """A parser, or a group of its options."""


def add_declared_option(group: OptionGroup, option: Option) -> None:
    """Add the flags of a declared option, or a positional argument if it has no flags.

    When the user leaves it out, its parsed value is None or an empty list, except for a switch.
    The declared default is only applied later, when the request is built.
    """
    value_settings: dict[str, Any] = {"type": option.convert, "metavar": option.metavar}
    if not option.flags:
        group.add_argument(option.name, nargs="?", help=option.help, **value_settings)
        return
    if option.is_repeated:
        settings = value_settings | {"action": "append", "default": []}
    elif option.is_switch:
        settings = {"action": "store_false" if option.default else "store_true"}
    elif option.metavar in ("FILE", "DIR") or "," in option.metavar:
        # A second number overrides the first, but a second file or list looks like an addition.
        settings = value_settings | {"action": StoreOnce}
    else:
        settings = value_settings
    add_option_with_aliases(group, *option.flags, help=option.help, dest=option.name, **settings)


def add_option_with_aliases(group: OptionGroup, *names: str, help: str, **more: Any) -> None:  # noqa: A002
    """Add an option under the first of `names`, and under the others as aliases.

    The help has only one entry, which mentions the aliases. `more` is passed to `add_argument`.
    """
    flag, *aliases = names
    help_text = help
    if aliases:
        help_text += f"; also spelled {' or '.join(aliases)}"
    escaped_help = help_text.replace("%", "%%")  # argparse treats the help as a format string
    action = group.add_argument(flag, help=escaped_help, **more)
    alias_settings: dict[str, Any] = more | {"dest": action.dest}
    for alias in aliases:
        group.add_argument(alias, help=argparse.SUPPRESS, **alias_settings)


def add_program_options(group: OptionGroup, file_help: str | None = None) -> None:
    """Add ``--exercises`` and ``--file``, which exclude each other and both set `exercises`.

    `file_help` replaces the help text that ``--file`` has in the `run` command.
    """
    exclusive_group = group.add_mutually_exclusive_group()
    run_options = options_of(RunOptions)
    for name in ("exercises", "file"):
        option = run_options[name]._replace(name="exercises")
        if name == "file" and file_help:
            option = option._replace(help=file_help)
        add_declared_option(exclusive_group, option)


class _JsonAction(argparse.Action):
    """Sets `json_file` for ``--json FILE``, and `json` for a bare ``--json`` or ``--json -``."""

    def __call__(self, parser: Any, options: Any, file: Any, option_string: Any = None) -> None:
        uses_stdout = file is None or f"{file}" == "-"
        earlier_file = options.json_file
        if earlier_file not in (None, file) or (options.json and not uses_stdout):
            raise argparse.ArgumentError(self, "is given twice, but has only one destination")
        options.json = uses_stdout
        options.json_file = None if uses_stdout else file


def add_json_option(group: OptionGroup, what: str) -> None:
    """Add ``--json [FILE]``. `what` names the content in the help, as in "the results"."""
    group.add_argument(
        "--json",
        dest="json_file",
        action=_JsonAction,
        nargs="?",
        type=output_path,
        metavar="FILE",
        help=f"write {what} to FILE as JSON; without FILE, print only the JSON",
    )
    group.set_defaults(json=False)


def add_quiet_option(group: OptionGroup, what: str = "print only errors and warnings") -> None:
    """Add ``--quiet``, with `what` as its help text."""
    group.add_argument("--quiet", action="store_true", help=what)
