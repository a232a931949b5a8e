"""Entry point of `exercise-runner`, of `python -m emulators` and of exercise_runner.py.

The packages that a run needs are installed first, if they are missing. Everything else is in
emulators/cli/main.py.
"""

import _signal  # `signal` itself takes a while to import
import sys

from emulators.bootstrap.dependencies import ensure, library_first
from emulators.bootstrap.hashing import fix_hashes

_WITHOUT_PACKAGES = {"--list", "--help", "-h", "--version"}


def main(arguments=None):  # type: (list[str] | None) -> int
    """Run the command that was typed, or the one in `arguments`; return its exit status."""
    given = sys.argv[1:] if arguments is None else arguments
    if arguments is None:
        library_first()
    is_command = bool(given) and not given[0].startswith("-")
    runs = is_command or _WITHOUT_PACKAGES.isdisjoint(given)
    ensure("run" if runs else "")
    if runs and given and arguments is None:
        fix_hashes()
    if arguments is None and _signal.getsignal(_signal.SIGINT) is _signal.default_int_handler:
        _signal.signal(_signal.SIGINT, _signal.SIG_DFL)  # until Ctrl-C can be answered
    from emulators.cli.main import main as run

    return run(arguments)


def run_file(path):  # type: (str) -> int
    """Run the algorithm of an exercise file that was started by itself; return the status."""
    ensure("run")
    from emulators.bootstrap.file_locations import command
    from emulators.bootstrap.hashing import fix_hashes
    from emulators.cli.options.suggestions import suggestion

    fix_hashes()
    options = suggestion(path, ()).split()
    if not options:
        sys.stderr.write("This file contains no devices to run\n")
        return 2
    print("This file contains devices. To run them, and for more options, type:")
    print("  %s\n" % command(*options))
    sys.argv[1:] = options
    return main()


if __name__ == "__main__":
    sys.exit(main())
