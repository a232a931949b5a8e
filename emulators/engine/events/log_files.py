"""Log files: the lines that devices log, written to one file for each device or log name."""

from __future__ import annotations

from pathlib import Path

from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.events.value_text import format_value
from emulators.support.base.phrases import remove_addresses
from emulators.support.base.time_units import seconds
from emulators.support.base.usage_error import UsageError

_MAX_VALUE_LENGTH = 300


class LogLine(str):
    """A logged line that also names its log file, and has a separate text for display."""

    __slots__ = ("name", "shown")
    name: str
    """The log file to write to, or an empty string for the device's own."""
    shown: str
    """The text for users. It differs if the device has logged a value rather than a string."""


def make_log_line(text: str, name: str, shown: str = "") -> str:
    """Return `text` as a line for the log file `name`, or for the device's log if `name` is empty.

    `shown` is a different text to display to users, if there is one. The result is a `LogLine` only
    if a plain string would lose `name` or `shown`. Memory addresses are removed, because they would
    keep a replay from matching its recording.
    """
    text = remove_addresses(text)
    shown = shown or text
    if not name and shown == text:
        return text
    line = LogLine(text)
    line.name = name
    line.shown = shown
    return line


def make_value_line(value: object, name: str) -> str:
    """Return the line for a logged value that is not a string."""
    return make_log_line(str(value), name, format_value(value, _MAX_VALUE_LENGTH, exact=True))


def format_log_line(line: str) -> str:
    """Return a logged line as users see it."""
    return line.shown if isinstance(line, LogLine) else line


class LogFileWriter(Observer):
    """An observer that writes the lines that devices log to files such as ``device-2.log``.

    Each line begins with the round or the virtual time in seconds, followed by the device. The
    files of an earlier run are replaced. If writing fails, for example on a full disk, the reason
    is stored in `write_error` and nothing more is written.

    Raises `UsageError` if the folder cannot be created.
    """

    def __init__(self, folder: Path) -> None:
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise UsageError(f"cannot write to {folder}: {error.strerror}") from None
        self._folder = folder
        self._round = 0  # stays 0 in a run without rounds
        self._started_logs: set[str] = set()
        self.write_error = ""
        """Why writing has failed, or an empty string."""

    def on_round(self, event: RawEvent) -> None:
        """Remember the number of the current round."""
        _, _, _, round_number = event
        self._round = round_number

    def on_log(self, event: RawEvent) -> None:
        """Append a line to its log file. After an error, set `write_error` and write no more."""
        if self.write_error:
            return
        _, time, device, text = event
        name = getattr(text, "name", "") or f"device-{device}"  # a `LogLine` names its own file
        path = self._folder / f"{name}.log"
        timestamp = f"round {self._round}" if self._round else f"{seconds(time):.6f} s"

        # The first line replaces the file of an earlier run.
        mode = "a" if name in self._started_logs else "w"
        self._started_logs.add(name)
        try:
            with path.open(mode, encoding="utf-8", errors="backslashreplace") as file:
                file.write(f"{timestamp}, device {device}: {text}\n")
        except OSError as error:
            self.write_error = f"{error.strerror}, in {path}"
