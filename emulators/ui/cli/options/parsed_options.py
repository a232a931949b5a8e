"""Helpers that act on parsed options: they build requests, warn, and obey ``--quiet``.

The options come from `CommandParser.read`. Their attribute `typed` maps the name of each option
that the user has passed to its flag.
"""

from __future__ import annotations

import argparse
from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING, Any

from emulators.engine.options.declaration import options_of
from emulators.support.base.usage_error import UsageError, warn

if TYPE_CHECKING:
    from emulators.commands.request import Request


def build_request[RequestT: Request](
    options: argparse.Namespace, request_class: type[RequestT]
) -> RequestT:
    """Create a request from parsed options. Raises `UsageError` if they are invalid.

    Options without a value are left out, so that the defaults of `request_class` apply.
    """
    values: dict[str, Any] = {}
    for name in options_of(request_class):
        if name == "course":  # it was selected before the other options were parsed
            continue
        value = getattr(options, name, None)
        if value not in (None, []):
            values[name] = value
    # The request must know which options were passed explicitly, even with their default value.
    explicit_names = values.keys() & options.typed.keys()
    values["named"] = tuple(explicit_names)
    return request_class(**values)


def refuse_options(options: argparse.Namespace, names: Iterable[str], reason: str) -> None:
    """Raise `UsageError` if the user has switched on one of the options in `names`.

    `reason` completes the message, as in "--log *does not work while stepping*".
    """
    for name in names:
        if name in options.typed and getattr(options, name) is not False:  # False is --no-gui
            raise UsageError(f"{options.typed[name]} {reason}")


def warn_of_ignored(options: argparse.Namespace, names: Iterable[str], where: str) -> None:
    """Warn that the options in `names` have no effect, if the user has typed them.

    `where` completes the warning, as in "--log is ignored *while stepping*".
    """
    for name in names:
        if name in options.typed:
            warn(f"{options.typed[name]} is ignored {where}")


def warn_of_unused(options: argparse.Namespace, used_names: Collection[str], where: str) -> None:
    """Like `warn_of_ignored`, but for all options other than those in `used_names`."""
    unused_names = [name for name in options.typed if name not in used_names]
    warn_of_ignored(options, unused_names, where)


def get_typed_flag(options: argparse.Namespace, name: str) -> str:
    """Return the flag of the option `name`, which the user has passed, for use in a message."""
    if name == "json":  # `typed` lacks it, because the flag is registered under `json_file`
        return "--json"
    return str(options.typed[name])


def print_unless_quiet(options: argparse.Namespace, *lines: str) -> None:
    """Print some lines, unless the user has passed ``--quiet``."""
    if not options.quiet:
        print(*lines, sep="\n", flush=True)
