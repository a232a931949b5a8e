"""Entry point of the command line: finds the command that was typed, runs it, and reports errors.

Nearly all imports are inside functions. A command should only load what it needs, and ``--help``
and ``--list`` have to work before any package is installed.
"""

from __future__ import annotations

import contextlib
import errno
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.execution.course.catalog import current_course
from emulators.support.base import input_limits
from emulators.support.base.files import redirect_to_null
from emulators.support.base.usage_error import UnknownArgument, UsageError
from emulators.support.base.user_paths import keeping_users_folder
from emulators.support.bootstrap.file_locations import JOB_VARIABLE, PROGRAM_NAME, command
from emulators.support.bootstrap.required_packages import SetupError
from emulators.ui.cli.command_table import (
    COMMANDS,
    EXIT_FAILURE,
    EXIT_INTERRUPTED,
    EXIT_INVALID_INPUT,
    HEADING_BY_COMMAND,
    collect_commands,
)
from emulators.ui.cli.host import Host
from emulators.ui.cli.options.course_option import select_course

if TYPE_CHECKING:
    from argparse import Namespace

    from emulators.commands.result import CommandResult
    from emulators.ui.cli.options.parser import CommandParser

_MAX_ERROR_LENGTH = 1200
_WRITE_ERRNOS = (errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO)
"""The errors for a full or read-only disk, and for a terminal that has been closed."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command line, report any error briefly, and return the exit status.

    Without `arguments`, the command line comes from `sys.argv`. The command then owns the process,
    and also sets up its signals and streams.
    """
    owns_process = arguments is None
    words = list(sys.argv[1:] if arguments is None else arguments)
    host = Host()
    preset_options: Mapping[str, Any] = {}
    try:
        if owns_process:
            _prepare_process()
            if JOB_VARIABLE in os.environ:  # the start window has launched this process
                from emulators.ui.cli.job_host import JobHost

                host = JobHost()
                preset_options = host.options
        result = dispatch_command(words, host, preset_options, owns_process=owns_process)
        status = get_exit_status(result)
        if sys.stdout is not None:
            sys.stdout.flush()
        return status
    except UsageError as error:
        host.on_error(error)
        _print_error(_shorten_error(str(error)))
        return EXIT_INVALID_INPUT
    except MemoryError:
        _print_error("there is not enough memory for this; try a smaller run")
        return EXIT_INVALID_INPUT
    except KeyboardInterrupt:
        print("Interrupted", file=sys.stderr)
        return EXIT_INTERRUPTED
    except BrokenPipeError:
        _silence_stdout()
        return EXIT_FAILURE
    except Exception as error:
        return _report_unexpected_error(error)


def dispatch_command(
    arguments: list[str], host: Host, options: Mapping[str, Any], owns_process: bool = False
) -> CommandResult | int:
    """Run a command line and print its output. Raises `UsageError`.

    `options` are further options by name, which are treated as if they had been typed.
    `owns_process` says that the process ends after this command. The result is that of the
    command, or just the exit status for a command that has no result object.
    """
    max_length = input_limits.MAX_ARGUMENT_LENGTH
    for argument in arguments:
        input_limits.check_limit(len(argument), max_length, "characters in one argument")
        input_limits.check_digits(argument, "the command line")

    with keeping_users_folder(), select_course(arguments) as remaining_arguments:
        try:
            return _Dispatcher(host, options, owns_process).dispatch(remaining_arguments)
        except UnknownArgument as error:
            host.check_allowed(error.suggestion)  # never suggest what the host would refuse
            problem = error.problem
            if other_commands := _find_commands_with_flag(error.option):
                problem += f": it belongs to {' and to '.join(other_commands)}"
            raise UsageError(problem + error.advice) from None
        except SetupError as error:
            raise UsageError(str(error)) from None
        except UsageError, OSError, MemoryError:
            raise  # these have messages of their own, and are not blamed on the course
        except Exception as error:
            from emulators.execution.course.course_errors import describe_course_error

            if description := describe_course_error(error):
                raise UsageError(description) from None
            raise


def get_exit_status(result: CommandResult | int) -> int:
    """Return the exit status for what a command has returned, which may already be a status."""
    return result if isinstance(result, int) else result.status


class _Dispatcher:
    """Finds the handler of a command, and calls it with the parsed options."""

    def __init__(self, host: Host, preset_options: Mapping[str, Any], owns_process: bool) -> None:
        self._host = host
        self._preset_options = preset_options
        self._owns_process = owns_process

    def dispatch(self, arguments: list[str]) -> CommandResult | int:
        """Run the command that the first argument names. The default command is `run`."""
        if arguments in ([], ["-h"], ["--help"], ["help"]):
            _print_overview(self._host)
            return 0
        if arguments in (["--help-all"], ["--help", "all"]):
            _print_overview(self._host)
            print("\nThe rest is about run, the default command.\n")
            arguments = ["--help-all"]
        if arguments[0].startswith("-"):
            arguments = ["run", *arguments]

        name, *command_arguments = arguments
        self._host.check_allowed(name)
        if name == "run":
            return self._list_or_run(command_arguments)
        if name in COMMANDS:
            module_name, _, attribute = COMMANDS[name].home.partition(":")
            handler = self._import_module(f"emulators.ui.cli.handlers.{module_name}")
            if attribute:  # the module is shared, so it has not imported this command's own code
                handler = getattr(handler, attribute)
                self._import_module(handler.command_module)
            return self._call_handler(handler, name, command_arguments)
        return self._run_lecture_command(name, command_arguments)

    def _list_or_run(self, arguments: list[str]) -> CommandResult | int:
        """Handle the `run` command: print a list for an option such as ``--list``, or else run.

        The lists are printed without importing the simulator.
        """
        from emulators.ui.cli.handlers import listing

        # Building the parser would take longer than printing the common lists.
        match arguments:
            case ["--list"]:
                listing.print_lectures()
                return 0
            case ["--list", "--lecture", number] if number.isdecimal():
                listing.print_lectures(number=int(number))
                return 0
        from emulators.ui.cli.options.run_options import build_parser

        options = self._parse_options("run", build_parser(), arguments)
        if listing.print_list_if_asked(options):
            return 0
        with _monitor_command():
            handler = self._import_module("emulators.ui.cli.handlers.run")
            result: CommandResult | int = handler.execute(options)
        return result

    def _run_lecture_command(self, name: str, arguments: list[str]) -> CommandResult | int:
        """Run a command that a lecture declares, either as a request class or as a function."""
        declaration = collect_commands().get(name)
        if declaration is None:
            raise _build_unknown_command_error(name, self._host)
        # The command's location is written "module:attribute", or "module" for its `main`.
        module_name, _, attribute = declaration.home.partition(":")
        module = self._import_module(module_name)
        implementation = getattr(module, attribute or "main")
        if not isinstance(implementation, type):
            # A function may use the terminal in any way, so it gets no status line.
            status = implementation(arguments)
            return int(status or 0)  # returning None means success
        from emulators.ui.cli.handlers.lecture_command import LectureCommandHandler

        handler = LectureCommandHandler(implementation, name)
        return self._call_handler(handler, name, arguments)

    def _call_handler(self, handler: Any, name: str, arguments: list[str]) -> CommandResult | int:
        """Run the command `name` through its handler, a module or an object.

        A handler either has `build_parser` and `execute`, or a `main` that does its own parsing.
        """
        with _monitor_command():
            if not hasattr(handler, "execute"):
                return int(handler.main(arguments))
            options = self._parse_options(name, handler.build_parser(), arguments)
            result: CommandResult | int = handler.execute(options)
            return result

    def _parse_options(self, name: str, parser: CommandParser, arguments: list[str]) -> Namespace:
        options = parser.read(arguments, self._preset_options)
        options.host = self._host
        self._host.adjust_options(name, options)
        return options

    def _import_module(self, name: str) -> Any:
        """Import the module of a command, as fast as possible if we own the process."""
        import gc
        from importlib import import_module

        if not self._owns_process:
            return import_module(name)
        # What is imported now lives until the process ends, so the collector need not scan it.
        gc.disable()
        module = import_module(name)
        gc.freeze()
        gc.enable()
        return module


@contextlib.contextmanager
def _monitor_command() -> Iterator[None]:
    """Show a status line while a command works, and end it if the student's code is stuck."""
    from emulators.execution.runs.stuck_code import on_stuck_code, print_stuck_code
    from emulators.support.bootstrap.progress import Progress

    with on_stuck_code(print_stuck_code), Progress("Working"):
        yield


def _prepare_process() -> None:
    """Let Ctrl-C raise KeyboardInterrupt, and set up the streams and the environment."""
    import signal

    # During start-up, Ctrl-C was blocked or ended the process without a traceback.
    if signal.getsignal(signal.SIGINT) == signal.SIG_DFL:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    if hasattr(signal, "pthread_sigmask"):
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})

    from emulators.ui.cli.terminal.process_setup import drop_missing_plot_backend, prepare_streams

    prepare_streams()
    drop_missing_plot_backend()


def _print_overview(host: Host) -> None:
    from emulators.commands.example_commands import find_example_runs

    # Both have the form ["--lecture", N, "--algorithm", NAME].
    first_run, graded_run = find_example_runs()
    title = current_course().title or "distributed algorithms in a simulated network"
    print(f"Exercise Runner: {title}")
    print(f"  List algorithms  {command('--list')}")
    print(f"  Run one of them  {command(*first_run)}")
    print(f"  Test your work   {command('grade', *graded_run[:2])}")

    lines_by_heading: dict[str, list[str]] = {}
    for name, declaration in collect_commands().items():
        if host.find_objection(name) is None:
            heading = HEADING_BY_COMMAND.get(name, "For students:")
            lines_by_heading.setdefault(heading, []).append(f"  {name:<8} {declaration.purpose}")
    for heading, lines in lines_by_heading.items():
        print(heading, *lines, sep="\n")
    print("Add --help to a command for its main options, or --help-all for all of them.")


# -- errors


def _build_unknown_command_error(name: str, host: Host) -> UsageError:
    """Return the error for an unknown command, with the command or option that is probably meant.

    If the host does not support that suggestion, its objection is raised instead.
    """
    from emulators.ui.cli.options.run_options import build_parser
    from emulators.ui.cli.options.suggestions import suggest_correction

    known_words = [*collect_commands(), *build_parser().actions_by_flag]
    suggestion = suggest_correction(name, known_words)
    host.check_allowed(suggestion)
    if suggestion:
        hint = f"Did you mean {suggestion}?"
    else:
        hint = f"{command('--help')} lists the commands"
    return UsageError(f"no command {name!r}. {hint}")


def _find_commands_with_flag(flag: str) -> list[str]:
    """Return the commands that accept a flag, among those that run algorithms.

    If `run` accepts it, the others are not listed.
    """
    from emulators.ui.cli.options import run_options

    if flag in run_options.build_parser().actions_by_flag:
        return ["run"]
    try:
        from emulators.ui.cli.handlers import grade, search, sweep
    except ImportError:  # the packages that they need are not installed yet
        return []
    parsers = {
        "grade": grade.build_parser(),
        "explore": search.EXPLORE.build_parser(),
        "stress": search.STRESS.build_parser(),
        "sweep": sweep.build_parser(),
    }
    return [name for name, parser in parsers.items() if flag in parser.actions_by_flag]


def _report_unexpected_error(error: Exception) -> int:
    """Explain an exception that no command has handled, and return the exit status."""
    from emulators.support.bootstrap.install_problems import explain_unloadable_package

    if isinstance(error, OSError) and error.errno in _WRITE_ERRNOS:
        target = error.filename or "the output"
        _print_error(f"cannot write {target}: {error.strerror}")
        _silence_stdout()
        return EXIT_FAILURE
    if isinstance(error, OSError) and error.errno in (errno.EMFILE, errno.ENFILE):
        advice = "use fewer devices or jobs, or raise the limit with `ulimit -n`"
        _print_error(f"too many open files; {advice}")
        return EXIT_INVALID_INPUT
    if explanation := explain_unloadable_package(error):
        print(explanation, file=sys.stderr)
        return EXIT_INVALID_INPUT
    if sys.flags.dev_mode:  # a developer who runs `python -X dev` wants the traceback
        raise error
    from emulators.support.base.blame import framework_failure

    print(framework_failure(error), file=sys.stderr)
    return EXIT_FAILURE


def _print_error(message: str) -> None:
    print(f"{PROGRAM_NAME}: {message}", file=sys.stderr)


def _shorten_error(message: str) -> str:
    if len(message) <= _MAX_ERROR_LENGTH:
        return message
    part_length = _MAX_ERROR_LENGTH // 4
    return f"{message[:part_length]} … {message[-part_length:]}"


def _silence_stdout() -> None:
    """Redirect standard output to the null device, so that the flush at exit cannot fail again."""
    redirect_to_null(sys.stdout.fileno())
