"""Reads what the user types while stepping: single keys in a terminal, or lines from a pipe."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from functools import partial
from queue import SimpleQueue
from typing import Protocol, TextIO

from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import MAX_ARGUMENT_LENGTH
from emulators.support.bootstrap.status_line import hide_status_line
from emulators.ui.cli.stepping.step_commands import (
    complete_command,
    execute_line,
    print_keys,
    print_notice,
)
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from emulators.ui.window.key_listener import RemoteKey
from emulators.ui.window.presenter_remote import DuplicateKeys

FAST_FORWARD_PAUSE = 0.03
"""The default number of seconds between two steps of a fast-forward."""
_REMOTE_POLL_INTERVAL = 0.05
"""The seconds for which the keyboard is read before the presenter remote is checked again."""
_MAX_KEY_REPEAT_DELAY = 0.8
"""The seconds after which a key that is held down has certainly begun to repeat."""
_MAX_KEY_REPEAT_INTERVAL = 0.25
"""The longest time, in seconds, between two repetitions of a key that is held down."""

_MAX_ANSWER_LENGTH = 1000
_DIRECTION_BY_KEY = {
    "space": RemoteKey.STEP,
    "right": RemoteKey.STEP,
    "page down": RemoteKey.STEP,
    "left": RemoteKey.BACK,
    "page up": RemoteKey.BACK,
}
"""The keys that a presenter remote reports too, with its report for each."""


def read_commands(walk: TerminalStepper, stream: TextIO | None) -> None:
    """Carry out each line of a stream on the terminal's stepper, `walk`, until the user leaves."""
    if stream is None:
        return
    if hasattr(stream, "reconfigure"):
        stream.reconfigure(errors="replace")
    is_interactive = not stream.closed and stream.isatty()
    if is_interactive:
        print("An empty line takes one step; help shows the commands")

    while not walk.has_user_left:
        if is_interactive:
            print("> ", end="", flush=True)
        line = _read_line(stream)
        if not line:
            return
        if not line.strip() and walk.stepper.ended:
            return  # Otherwise, an endless stream of empty lines would be read forever.
        try:
            execute_line(walk, line)
        except UsageError as error:
            print_notice(error)
        sys.stdout.flush()


def _read_line(stream: TextIO) -> str:
    """Return the next line, or an empty string if the stream has ended or cannot be read."""
    try:
        with hide_status_line():
            return stream.readline(MAX_ARGUMENT_LENGTH)
    except OSError, ValueError:
        return ""


class KeySource(Protocol):
    """Anything from which single keys can be read, such as a `TerminalKeyboard`."""

    def read(self, timeout: float | None = None) -> str:
        """Wait for a key and return its name, or an empty string after `timeout` seconds."""


class KeyDispatcher:
    """Reads single keys from `keys`, and carries them out on the terminal's stepper, `walk`.

    `pause` is the number of seconds between two steps of a fast-forward.
    """

    def __init__(
        self,
        walk: TerminalStepper,
        keys: KeySource,
        pause: float = FAST_FORWARD_PAUSE,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.remote_requests: SimpleQueue[RemoteKey] | None = None
        """The queue into which a presenter remote puts its keys, if one is on."""
        self._terminal = walk
        self._keys = keys
        self._pause = pause
        self._clock = clock
        self._duplicate_keys = DuplicateKeys(clock)
        self._has_reported_end = False
        self._handlers: dict[str, Callable[[], object]] = {
            "space": self._step,
            "right": self._step,
            "page down": self._step,
            "b": walk.back,
            "left": walk.back,
            "page up": walk.back,
            "n": partial(walk.step, to_change=True),
            "z": walk.go_to_key_moment,
            "t": walk.toggle_broadcasts,
            "o": self._prompt_for_filter,
            "f": self._fast_forward,
            "enter": walk.leave,
            "c": walk.leave,
            "end": walk.leave,
            "q": walk.quit,
            "tab": walk.print_queue,
            "s": self._prompt_for_message,
            "e": partial(walk.act, "swap"),
            "p": self._prompt_for_device,
            "w": self._prompt_for_question,
            ":": self._prompt_for_command,
            "?": print_keys,
        }

    def run(self) -> None:
        """Read keys and carry them out, until the user leaves or the input ends."""
        print("Keys: space step, b back, enter finish, q quit, : command, ? all keys", flush=True)
        try:
            while not self._terminal.has_user_left:
                self._handle_key(self._read_key())
        except EOFError:
            return

    def _handle_key(self, key: str) -> None:
        handler = self._handlers.get(key)
        if handler is not None:
            try:
                handler()
            except UsageError as error:
                print_notice(error)
        elif key not in ("other", "escape"):
            print_notice(f"{key} does nothing; ? shows the keys")
        sys.stdout.flush()

    def _read_key(self) -> str:
        """Return the next key of the keyboard or the remote. If both report it, it counts once."""
        if self.remote_requests is None:
            return self._keys.read()
        while True:
            if not self.remote_requests.empty():
                direction = self.remote_requests.get()
                if self._duplicate_keys.is_new("remote", direction):
                    return "space" if direction == RemoteKey.STEP else "b"
            elif key := self._keys.read(_REMOTE_POLL_INTERVAL):
                meaning = _DIRECTION_BY_KEY.get(key, key)
                if self._duplicate_keys.is_new("keyboard", meaning):
                    return key

    def _step(self) -> bool:
        """Take one step, and return whether the run can go on. Its end is reported only once."""
        is_over = self._terminal.stepper.ended
        if is_over and self._has_reported_end:
            return False
        self._has_reported_end = is_over
        return self._terminal.step()

    def _fast_forward(self) -> None:
        """Take steps while ``f`` is held down, or after a tap until another key is pressed.

        A terminal does not report the release of a key. So ``f`` counts as held if it soon repeats,
        and as released when the repetitions stop.
        """
        start_time = self._clock()
        last_repeat_time = start_time
        is_held = False
        while self._step():
            sys.stdout.flush()
            key = self._keys.read(self._pause)
            now = self._clock()
            may_be_repeat = is_held or now - start_time < _MAX_KEY_REPEAT_DELAY
            if key == "f" and may_be_repeat:
                is_held = True
                last_repeat_time = now
                while key == "f":  # Skip the repetitions that have piled up during the step.
                    key = self._keys.read(timeout=0)
            is_released = is_held and now - last_repeat_time > _MAX_KEY_REPEAT_INTERVAL
            if key or is_released:
                return

    # -- keys that ask for the argument of a command

    def _prompt_for_message(self) -> None:
        self._terminal.print_queue()
        default = self._terminal.find_first_message()
        answer = self._prompt(f"Pick which message? (enter: {default}) ")
        if answer is not None:
            execute_line(self._terminal, f"pick {answer or default}")

    def _prompt_for_device(self) -> None:
        """Ask for a device and print its state. If one digit is enough, Enter is not needed."""
        devices = self._terminal.shown_devices
        default = devices.spell(self._terminal.get_acting_device())
        last_index = len(self._terminal.stepper.emulator.ids) - 1
        is_one_digit_enough = len(str(last_index)) == 1 and not devices.hides_indices
        max_length = 1 if is_one_digit_enough else _MAX_ANSWER_LENGTH
        answer = self._prompt(f"State of which device? (enter: {default}) ", max_length)
        if answer is not None:
            execute_line(self._terminal, f"state {answer or default}")

    def _prompt_for_filter(self) -> None:
        answer = self._prompt("Show only which device or message class? (enter: all) ")
        if answer is not None:
            execute_line(self._terminal, f"only {answer}")

    def _prompt_for_question(self) -> None:
        prompt = "Why what? (such as 1 table[5], or not; enter: this) "
        answer = self._prompt(prompt, command_prefix="why ")
        if answer is not None:
            execute_line(self._terminal, f"why {answer}")

    def _prompt_for_command(self) -> None:
        line = self._prompt(":", command_prefix="")
        if line:
            execute_line(self._terminal, line)

    def _prompt(
        self, prompt: str, max_length: int = _MAX_ANSWER_LENGTH, command_prefix: str | None = None
    ) -> str | None:
        """Print a prompt, and return the text that the user types, or None if they cancel.

        The answer ends by itself at `max_length` characters. With a `command_prefix`, Tab completes
        it as the rest of a command that begins with that text.
        """
        print(prompt, end="", flush=True)
        answer = ""
        while len(answer) < max_length:
            key = self._keys.read()
            if key in ("escape", "end"):
                print(flush=True)
                return None
            if key == "enter":
                break
            answer = self._edit_answer(answer, key, command_prefix)
        print(flush=True)
        return answer

    def _edit_answer(self, answer: str, key: str, command_prefix: str | None) -> str:
        """Return an answer as it is after one more key, and echo the change."""
        if key == "backspace":
            if answer:
                print("\b \b", end="", flush=True)  # Overwrite the last character with a space.
            return answer[:-1]

        if key == "tab" and command_prefix is not None:
            addition = complete_command(self._terminal, command_prefix + answer)
        elif key == "space":
            addition = " "
        elif len(key) == 1:
            addition = key
        else:  # Other special keys, such as the arrows, do nothing here.
            addition = ""
        print(addition, end="", flush=True)
        return answer + addition
