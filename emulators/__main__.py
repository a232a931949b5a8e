"""The entry point of `exercise-runner`, `python -m emulators` and exercise_runner.py.

It prepares the process, which includes installing missing packages, and then hands over to
emulators/ui/cli/main.py. Old versions of Python must be able to parse this file.
"""

import _signal  # `signal` itself takes a while to import
import sys

from emulators.support.bootstrap import host
from emulators.support.bootstrap.dependencies import ensure, library_first
from emulators.support.bootstrap.hashing import restart_with_fixed_hashes

_EXIT_USAGE_ERROR = 2

_INFORMATION_FLAGS = {"--list", "--help", "--help-all", "-h", "--version"}
"""Without a subcommand, these flags only print something, and need no packages."""


def main(arguments=None):  # type: (list[str] | None) -> int
    """Run the command that was typed, or the one in `arguments`, and return its exit status."""
    # If a caller passes arguments, leave its import path, hashes and signal handlers alone.
    owns_process = arguments is None
    words = sys.argv[1:] if arguments is None else arguments
    if owns_process:
        host.command_owns_process = True
        library_first()

    has_subcommand = bool(words) and not words[0].startswith("-")
    needs_packages = has_subcommand or _INFORMATION_FLAGS.isdisjoint(words)
    package_group = "run" if needs_packages else ""  # the empty group has no packages
    ensure(package_group)
    if owns_process and needs_packages and words:
        restart_with_fixed_hashes()  # so that seeded runs are reproducible

    if owns_process and _signal.getsignal(_signal.SIGINT) is _signal.default_int_handler:
        # Until the command line installs its handler, Ctrl-C ends the process without a traceback.
        _signal.signal(_signal.SIGINT, _signal.SIG_DFL)
    from emulators.ui.cli.main import main as run_command_line

    return run_command_line(arguments)


def run_file(path):  # type: (str) -> int
    """Run the algorithm of an exercise file that was started directly. Return the exit status."""
    ensure("run")
    from emulators.support.bootstrap.file_locations import command
    from emulators.ui.cli.options.suggestions import suggest_correction

    restart_with_fixed_hashes()
    # For a file name typed as a command, the suggested correction is the options that run it.
    options = suggest_correction(path, known=()).split()
    if not options:
        sys.stderr.write("This file contains no devices to run\n")
        return _EXIT_USAGE_ERROR
    print("This file contains devices. To run them, and for more options, type:")
    print("  %s\n" % command(*options))
    sys.argv[1:] = options
    return main()


if __name__ == "__main__":
    sys.exit(main())
