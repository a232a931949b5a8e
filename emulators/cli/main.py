"""Entry point: runs the command that was typed, and returns its exit status."""

from __future__ import annotations

import contextlib
import errno
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.base import input_limits
from emulators.base.usage_error import UnknownArgument, UsageError
from emulators.bootstrap.file_locations import JOB_VARIABLE, PROGRAM_NAME, command
from emulators.cli.handlers.command_table import COMMANDS, collect_commands
from emulators.cli.host import Host
from emulators.cli.options.course_option import select_course
from emulators.course.catalog import current_course

if TYPE_CHECKING:
    from argparse import Namespace

    from emulators.cli.options.parser import CommandParser
    from emulators.commands.result import CommandResult


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command that was typed, print errors in one line, and return the exit status."""
    given = list(sys.argv[1:] if arguments is None else arguments)
    host = Host()
    options: Mapping[str, Any] = {}
    try:
        if arguments is None:
            _answer_interrupts()
            _prepare_process()
            if JOB_VARIABLE in os.environ:
                from emulators.cli.job_host import JobHost

                host = JobHost()
                options = host.options
        status = get_exit_status(
            dispatch_command(given, host, options, is_own_process=arguments is None)
        )
        if sys.stdout is not None:
            sys.stdout.flush()
        return status
    except UsageError as error:
        host.on_error(error)
        print(f"{PROGRAM_NAME}: {_one_line(str(error))}", file=sys.stderr)
        return 2
    except MemoryError:
        print(
            f"{PROGRAM_NAME}: there is not enough memory for this; try a smaller run",
            file=sys.stderr,
        )
        return 2
    except KeyboardInterrupt:
        print("Interrupted", file=sys.stderr)
        return 130
    except BrokenPipeError:
        _silence_stdout()
        return 1
    except Exception as error:
        return _explain(error)


def get_exit_status(result: CommandResult | int) -> int:
    """Return the exit status of a command."""
    return result if isinstance(result, int) else result.status


def _explain(error: Exception) -> int:
    """Say what an unexpected exception means, and return the exit status."""
    from emulators.bootstrap.install_problems import explain_unloadable_package

    if isinstance(error, OSError) and error.errno in _OF_THE_MACHINE:
        where = f" {error.filename}" if error.filename else " the output"
        print(f"{PROGRAM_NAME}: cannot write{where}: {error.strerror}", file=sys.stderr)
        _silence_stdout()
        return 1
    if isinstance(error, OSError) and error.errno in (errno.EMFILE, errno.ENFILE):
        advice = "use fewer devices or jobs, or raise the limit with `ulimit -n`"
        print(f"{PROGRAM_NAME}: too many open files; {advice}", file=sys.stderr)
        return 2
    if reason := explain_unloadable_package(error):
        print(reason, file=sys.stderr)
        return 2
    if sys.flags.dev_mode:  # python -X dev: whoever mends it wants the traceback
        raise error
    from emulators.base.blame import framework_failure

    print(framework_failure(error), file=sys.stderr)
    return 1


def _one_line(text: str, most: int = 1200) -> str:
    """Return an error without the middle of a very long input that it quotes."""
    return text if len(text) <= most else f"{text[: most // 4]} … {text[-most // 4 :]}"


_OF_THE_MACHINE = (errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO)
"""Errors of a disk that is full or may not be written, and of a terminal that is gone."""


def _answer_interrupts() -> None:
    """Let Ctrl-C raise KeyboardInterrupt again, after the start of the program."""
    import signal

    if signal.getsignal(signal.SIGINT) == signal.SIG_DFL:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    if hasattr(signal, "pthread_sigmask"):
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})


def _print_even_without_a_console() -> None:
    """Replace missing output streams, as under `pythonw`, by ones that discard everything."""
    for name in ("stdout", "stderr"):
        if getattr(sys, name) is None:
            setattr(sys, name, open(os.devnull, "w", encoding="utf-8"))  # noqa: SIM115


def _print_whatever_the_encoding() -> None:
    """Print characters that the terminal cannot show as escape codes."""
    reconfigure = getattr(sys.stdout, "reconfigure", None)
    if reconfigure is not None:
        reconfigure(errors="backslashreplace")


def _show_colors() -> None:
    """Switch on colors in an old Windows console."""
    if sys.platform == "win32":
        import ctypes

        kernel = ctypes.windll.kernel32
        for stream in (-11, -12):  # standard output and error; 7 turns the codes on
            kernel.SetConsoleMode(kernel.GetStdHandle(stream), 7)


def _silence_stdout() -> None:
    """Redirect standard output to nothing, because its reader has closed the pipe."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def dispatch_command(
    given: list[str], host: Host, options: Mapping[str, Any], is_own_process: bool = False
) -> CommandResult | int:
    """Do and print the command that was typed, with further `options` by their names.

    Returns its result, or only the exit status of one that has none. Raises `UsageError`.
    """
    for argument in given:
        most = input_limits.MAX_ARGUMENT_LENGTH
        input_limits.check_limit(len(argument), most, "characters in one argument")
        input_limits.check_digits(argument, "the command line")
    with select_course(given) as others:
        try:
            return _command(others, host, options, is_own_process)
        except UnknownArgument as unknown:
            host.check_allowed(unknown.suggestion)
            owners = " and to ".join(_commands_with(unknown.option))
            belongs = f": it belongs to {owners}" if owners else ""
            raise UsageError(unknown.problem + belongs + unknown.advice) from None
        except (UsageError, OSError, MemoryError):
            raise
        except Exception as error:
            from emulators.course.course_errors import describe_course_error

            if mistake := describe_course_error(error):
                raise UsageError(mistake) from None
            raise


def _command(
    given: list[str], host: Host, more: Mapping[str, Any], is_own_process: bool
) -> CommandResult | int:
    if given in ([], ["-h"], ["--help"], ["help"]):
        return _show_the_way(host)
    if given == ["--help", "all"]:
        given = ["--help"]
    name, *words = ["run", *given] if given[0].startswith("-") else given
    host.check_allowed(name)
    if name == "run":
        return _run(words, host, more, is_own_process)
    described = COMMANDS.get(name) or collect_commands().get(name)
    if described is None:
        raise _unknown(name, host)
    home, _, inner = described.home.partition(":")
    found = _module_of(
        f"emulators.cli.handlers.{home}" if name in COMMANDS else home, is_own_process
    )
    if name not in COMMANDS:
        found = getattr(found, inner or "main")
        if not isinstance(found, type):  # a function, which may use the terminal in any way
            return int(found(words) or 0)
        from emulators.cli.handlers.lecture_command import OfLecture

        found = OfLecture(found, name)
    with _working():
        if not hasattr(found, "show"):  # it only writes files
            return int(found.main(words))
        result: CommandResult | int = found.show(
            _read(name, found.build_parser(), words, host, more)
        )
        return result


def _read(
    name: str, parser: CommandParser, words: list[str], host: Host, more: Mapping[str, Any]
) -> Namespace:
    options = parser.read(words, more)
    options.host = host
    host.adjust_options(name, options)
    return options


@contextlib.contextmanager
def _working() -> Iterator[None]:
    """Context manager: show that a command is alive, and end it if student code is stuck."""
    from emulators.bootstrap.progress import Progress
    from emulators.runs.stuck_code import on_stuck_code, print_stuck_code

    with on_stuck_code(print_stuck_code), Progress("Working"):
        yield


def _unknown(name: str, host: Host) -> UsageError:
    from emulators.cli.options.run_options import build_parser
    from emulators.cli.options.suggestions import suggest_correction

    meant = suggest_correction(name, [*collect_commands(), *build_parser()._option_string_actions])
    host.check_allowed(meant)
    hint = f"Did you mean {meant}?" if meant else f"{command('--help')} lists the commands"
    return UsageError(f"no command {name!r}. {hint}")


def _commands_with(option: str) -> list[str]:
    """Return which of the commands that make runs have an option; only `run` if that has it."""
    from emulators.cli.options import run_options

    if option in run_options.build_parser()._option_string_actions:
        return ["run"]
    try:
        from emulators.cli.handlers import explore, grade, stress, sweep
    except ImportError:  # their packages are not installed yet
        return []
    homes = {"grade": grade, "explore": explore, "stress": stress, "sweep": sweep}
    return [
        name for name, home in homes.items() if option in home.build_parser()._option_string_actions
    ]


def _run(
    given: list[str], host: Host, more: Mapping[str, Any], is_own_process: bool
) -> CommandResult | int:
    """Print a list, for which no package has to be installed, or run an algorithm."""
    from emulators.cli.handlers import listing

    match given:  # the usual lists need no parser, which takes longer than they do
        case ["--list"]:
            listing.print_lectures()
            return 0
        case ["--list", "--lecture", number] if number.isdecimal():
            listing.print_lectures(number=int(number))
            return 0
    from emulators.cli.options.run_options import build_parser

    options = _read("run", build_parser(), given, host, more)
    if listing.print_if_asked(options):
        return 0
    with _working():
        module = _module_of("emulators.cli.handlers.run", is_own_process)
        result: CommandResult | int = module.show(options)
    return result


def _show_the_way(host: Host) -> int:
    """Print examples to begin with, and a line for each command; return exit status 0."""
    from emulators.commands.example_commands import find_example_runs

    first, task = find_example_runs()
    ways = {
        "Run an algorithm": command(*first),
        "Watch it step by step": command(*task, "--type", "stepping"),
        "Test your solution": command("grade", *task[:2]),
        "Explore all message orders": command("explore", *task),
        "List the algorithms": command("--list"),
    }
    print(
        "Exercise Runner: "
        f"{current_course().title or 'distributed algorithms in a simulated network'}"
    )
    for what, typed in ways.items():
        print(f"  {what:<28}{typed}")
    print(f"\nCommands (each has its own help, as in {command('run', '--help')}):")
    for name, described in collect_commands().items():
        if host.find_objection(name) is None:
            print(f"  {name:<9}{described.purpose}")
    return 0


def _module_of(name: str, is_own_process: bool) -> Any:
    """Import the module of a command.

    In a process of its own nothing that is imported is ever garbage, so it is not searched for it.
    """
    import gc
    from importlib import import_module

    if not is_own_process:
        return import_module(name)
    gc.disable()
    module = import_module(name)
    gc.freeze()
    gc.enable()
    return module


def _prepare_process() -> None:
    from emulators.cli.terminal.closed_pipe import end_with_reader

    _print_even_without_a_console()
    end_with_reader()
    _print_whatever_the_encoding()
    _show_colors()
    _forget_missing_backend()


def _forget_missing_backend() -> None:
    """Drop a notebook's backend for matplotlib if this Python lacks it: no import would work."""
    kind, _, module = os.environ.get("MPLBACKEND", "").partition("://")
    if kind == "module":
        from importlib.machinery import PathFinder

        if PathFinder.find_spec(module.partition(".")[0]) is None:
            del os.environ["MPLBACKEND"]
