"""Entry point: runs the command that was typed, and returns its exit status."""

from __future__ import annotations

import errno
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.start.file_locations import PROGRAM, command
from emulators.usage_error import UsageError

if TYPE_CHECKING:
    from pathlib import Path

_COMMANDS: dict[str, str] = {
    "run": "",
    "grade": "grade",
    "sweep": "sweep",
    "game": "run_replication_game",
    "explore": "explore",
    "export": "export",
    "keys": "run_processes:make_keys",
    "join": "run_processes:join_recordings",
    "bank": "",
    "setup": "",
    "new": "copy_exercises",
    "site": "course_website",
}
"""The commands, each with the module beside this one, and its function if that is not `main`."""


_HELP = {
    "bank": """Examples:
  {0} --type async --devices 6
  {0} exercises/bank.txt

Runs the finished bank of lecture 13, each node in a process of its own. With a FILE it does what
that script says. Options of a run may follow.""",
    "setup": "{0}\n\nInstalls the packages of all commands, so that later no network is needed.",
}
"""The help of commands without options of their own."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command that was typed, print errors in one line, and return the exit status."""
    given = list(sys.argv[1:] if arguments is None else arguments)
    try:
        if arguments is None:
            _answer_interrupts()
        status = _main(given, arguments is None)
        if sys.stdout is not None:
            sys.stdout.flush()
        return status
    except UsageError as error:
        print(f"{PROGRAM}: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("Interrupted", file=sys.stderr)
        return 130
    except BrokenPipeError:
        _silence_stdout()
        return 1
    except OSError as error:
        if error.errno not in _OF_THE_MACHINE:
            raise
        where = f" {error.filename}" if error.filename else " the output"
        print(f"{PROGRAM}: cannot write{where}: {error.strerror}", file=sys.stderr)
        _silence_stdout()
        return 1


_OF_THE_MACHINE = (errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO)
"""Errors of a disk that is full or may not be written, and of a terminal that is gone."""


def _answer_interrupts() -> None:
    """Let Ctrl-C raise KeyboardInterrupt again, after the start of the program."""
    import signal

    if signal.getsignal(signal.SIGINT) == signal.SIG_DFL:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    if hasattr(signal, "pthread_sigmask"):
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})


def _end_quietly_with_a_closed_pipe() -> None:
    """End without an error message when a pipe such as `| head` is closed."""
    import signal

    if hasattr(signal, "SIGPIPE"):
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)


def _print_even_without_a_console() -> None:
    """Replace missing output streams, as under `pythonw`, by ones that discard everything."""
    import os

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
    import os

    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _main(given: list[str], arguments_of_process: bool) -> int:
    if given in ([], ["-h"], ["--help"], ["help"]):
        return _show_the_way()
    return _run_command(["--help"] if given == ["--help", "all"] else given, arguments_of_process)


def _run_command(given: list[str], arguments_of_process: bool) -> int:
    if given and not given[0].startswith("-"):
        if given[0] not in _COMMANDS:
            from emulators.cli.run_options import parser, suggestion

            known = [*_COMMANDS, *parser()._option_string_actions]
            meant = suggestion(given[0], known)
            hint = f"Did you mean {meant}?" if meant else f"{command('--help')} shows what there is"
            raise UsageError(f"no command {given[0]!r}. {hint}")
        name, *given = given
        if name in _HELP and given in (["-h"], ["--help"]):
            print(_HELP[name].format(command(name)))
            return 0
        if name == "setup":
            return _install_all_packages(given)
        if _COMMANDS[name]:
            return _do(name, given, arguments_of_process)
        if name == "bank":
            given = _options_of_bank(given)
    if given == ["--list"]:  # what is mostly asked for without options needs no parser of them
        return _list()
    from emulators.cli.run_options import parser

    options = parser().parse_args(given)
    if options.list:
        return _list(options.exercises, options.lecture)
    if options.checks == ["list"]:
        return _list_properties(options.lecture, options.algorithm)
    status: int = _module_of("run", arguments_of_process).run(options)
    return status


def _show_the_way() -> int:
    """Print an overview of the main commands, each with an example; return exit status 0."""
    gossip = ("--lecture", 1, "--algorithm", "Gossip")
    ways = {
        "Run an algorithm": command("--lecture", 0, "--algorithm", "PingPong"),
        "Watch it step by step": command(*gossip, "--type", "stepping"),
        "Would my solution pass?": command("grade", "--lecture", 1),
        "Try all orders of messages": command("explore", *gossip),
        "Lectures and algorithms": command("--list"),
        "All options": command("--help", "all"),
    }
    print("Distributed algorithms in a simulated network\n")
    for what, typed in ways.items():
        print(f"  {what:<28}{typed}")
    print(f"\nOther commands: {', '.join(name for name in _COMMANDS if name != 'run')}")
    print(f"Options of one: {command('grade', '--help')}")
    return 0


def _do(command: str, given: list[str], arguments_of_process: bool) -> int:
    module, _, function = _COMMANDS[command].partition(":")
    run = getattr(_module_of(module, arguments_of_process), function or "main")
    status: int = run(given)
    return status


def _module_of(name: str, arguments_of_process: bool) -> Any:
    """Import the module of a command.

    In a process of its own nothing that is imported is ever garbage, so it is not searched for it.
    """
    import gc
    from importlib import import_module

    if not arguments_of_process:
        return import_module(f"emulators.cli.{name}")
    _prepare_process()
    gc.disable()
    module = import_module(f"emulators.cli.{name}")
    gc.freeze()
    gc.enable()
    return module


def _options_of_bank(given: list[str]) -> list[str]:
    """Return the options of a run for ``bank [FILE]``; further ones may follow the file."""
    import os

    from emulators.start.file_locations import PACKAGE

    program = os.path.join(PACKAGE, "course", "finished_bank")
    run = ["--exercises", program, "--lecture", "13", "--algorithm", "Bank", "--type", "process"]
    has_script = given and not given[0].startswith("-")
    return [*run, "--quiet", *(["--script"] if has_script else []), *given]


def _install_all_packages(given: list[str]) -> int:
    """Run the command `setup`: install all packages, so that later no network is needed."""
    from emulators.start.bootstrap import ensure

    if given:
        raise UsageError(f"setup takes no options: {given[0]}")
    ensure("all")
    print(f"The packages of all commands are installed for {sys.executable}")
    return 0


def _prepare_process() -> None:
    _print_even_without_a_console()
    _end_quietly_with_a_closed_pipe()
    _print_whatever_the_encoding()
    _show_colors()


def _list(exercises: Path | None = None, lecture: int | None = None) -> int:
    from emulators.course.lectures import print_list

    print_list(exercises, lecture)
    return 0


def _list_properties(lecture: int | None, algorithm: str | None) -> int:
    from emulators.course.property_registry import print_properties

    print_properties(lecture, algorithm)
    return 0
