"""Stand-ins that skip commands such as ``os.system("cls")`` where nobody looks at a console.

Such a command would wipe the report, start a process in each of hundreds of runs, and be blocked
when a class is graded. So it succeeds without being executed. Any other command goes to the real
function, and is as forbidden in the sandbox as it is without a stand-in.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import cache, wraps
from types import ModuleType
from typing import Any, Self

from emulators.engine.stand_ins.debuggers import is_unattended

MODULES = ("os", "subprocess")
is_confined = False
"""Whether programs may start no process now, so that these commands are skipped anywhere."""
_CONSOLE_COMMAND = re.compile(
    r"""
    (cmd(\.exe)?\ /c\ | (/usr)?/bin/)?
    ( cls | clear(\ -x)? | reset | tput\ (clear|reset) | color(\ \w+)? | chcp\ \d+ | title\ [^<>]*
    | (printf|echo\ -[en]+)\ ['"]? ((\x1b|\\033|\\e) (c|\[\d?[HJ]))+ ['"]?  # clears the screen too
    )?
    (\ ?2?>\ ?(nul|/dev/null))?
    """,
    re.IGNORECASE | re.VERBOSE,
)


@cache  # a search compares functions by identity
def console_replacements(real: ModuleType) -> dict[str, Any]:
    """Return the replacements for whatever executes a command in one of the `MODULES`."""
    if real.__name__ == "os":
        # Like a built-in, it must get no `self` if a program stores it in a class.
        return {"system": staticmethod(_succeed_if_skipped(real.system))}

    @wraps(real.run)
    def run(args: Any, *arguments: Any, **options: Any) -> Any:
        if _is_skipped(args):
            return real.CompletedProcess(args, 0, *_SkippedProcess(options).communicate())
        return real.run(args, *arguments, **options)

    class Popen(real.Popen):  # type: ignore[name-defined, misc]
        def __new__(cls, args: Any = None, *arguments: Any, **options: Any) -> Any:
            return _SkippedProcess(options) if _is_skipped(args) else super().__new__(cls)

    return {
        "call": _succeed_if_skipped(real.call),
        "check_call": _succeed_if_skipped(real.check_call),
        "run": run,
        "Popen": Popen,
    }


def _succeed_if_skipped(execute: Callable[..., int]) -> Callable[..., int]:
    @wraps(execute)
    def stand_in(*arguments: Any, **options: Any) -> int:
        command = arguments[0] if arguments else options.get("command", options.get("args"))
        return 0 if _is_skipped(command) else execute(*arguments, **options)

    return stand_in


def _is_skipped(command: object) -> bool:
    if isinstance(command, (list, tuple)):
        command = " ".join(map(str, command))
    if not isinstance(command, str) or not (is_confined or is_unattended()):
        return False
    parts = re.split("[;&|\n]", command)  # as in "cls || clear"
    return all(_CONSOLE_COMMAND.fullmatch(part.strip()) for part in parts)


class _SkippedProcess:
    """Takes the place of a `subprocess.Popen` that has succeeded without any output."""

    returncode = 0

    def __init__(self, options: dict[str, Any]) -> None:
        is_text = any(map(options.get, ("text", "encoding", "universal_newlines")))
        self._output = "" if is_text else b""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        pass

    def wait(self, timeout: float | None = None) -> int:
        return self.returncode

    poll = wait

    def communicate(self, *arguments: Any, **options: Any) -> tuple[str | bytes, str | bytes]:
        return self._output, self._output
