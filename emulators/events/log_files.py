"""Log files: the lines that devices log, written to one file for each device or log name."""

from __future__ import annotations

from pathlib import Path

from emulators.base.time_units import seconds
from emulators.base.usage_error import UsageError
from emulators.events.model import Observer, RawEvent


class LogLine(str):
    """A line that a device logs to the log file called `name`, rather than to its own."""

    __slots__ = ("name",)
    name: str


def make_log_line(text: str, name: str) -> str:
    """Return `text` as a line for the log file called `name`, or unchanged if `name` is empty."""
    if not name:
        return text
    line = LogLine(text)
    line.name = name
    return line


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
