"""What the command lines of the benchmarks have in common."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable, Sequence

from emulators.support.base.errors import UsageError


def make_parser(benchmark: str, description: str | None) -> argparse.ArgumentParser:
    """Return a parser for ``python3 benchmarks NAME``, whose help shows `description` as is."""
    return argparse.ArgumentParser(
        f"python3 benchmarks {benchmark}",
        description=description,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )


def parse_positive_integer(text: str) -> int:
    """Convert the value of an option to an integer of at least 1, for `argparse`."""
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive integer")
    return int(text)


def split_at_commas(text: str) -> list[str]:
    """Convert the value of an option such as ``--only a,b`` to a list, for `argparse`."""
    return text.split(",")


def run_main(main: Callable[[Sequence[str]], None]) -> None:
    """Call `main` with the command-line arguments. Report a `UsageError` without a traceback."""
    try:
        main(sys.argv[1:])
    except UsageError as error:
        print(error, file=sys.stderr)
        sys.exit(2)
