"""Log files: one for each device, with the lines that it logs."""

from __future__ import annotations

from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.events.model import Observer, RawEvent
from emulators.kernel.time_units import seconds


class LogLine(str):
    """Line that a device logs, with the `name` of its log file."""

    __slots__ = ("name",)
    name: str


def make_log_line(text: str, name: str) -> str:
    """Return a line for the log file called `name`, or the text itself without a name."""
    if not name:
        return text
    line = LogLine(text)
    line.name = name
    return line


class LogFileWriter(Observer):
    """Writes the lines that devices log to files such as ``device-2.log``.

    Each line begins with the round or the virtual time in seconds, and the device. Files of an
    earlier run are replaced. When the disk is full, `write_error` says so, and nothing more is written.
    Raises `UsageError` if the folder cannot be made.
    """

    def __init__(self, folder: Path) -> None:
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise UsageError(f"cannot write to {folder}: {error.strerror}") from None
        self._folder = folder
        self._round = 0
        self._begun: set[str] = set()
        self.write_error = ""

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round."""
        self._round = event[3]

    def on_log(self, event: RawEvent) -> None:
        """Append a line to its log file."""
        _, time, device, text = event
        name = getattr(text, "name", "") or f"device-{device}"
        when = f"round {self._round}" if self._round else f"{seconds(time):.6f} s"
        mode = "a" if name in self._begun else "w"
        self._begun.add(name)
        path = self._folder / f"{name}.log"
        if self.write_error:
            return
        try:
            with path.open(mode, encoding="utf-8", errors="backslashreplace") as file:
                file.write(f"{when}, device {device}: {text}\n")
        except OSError as error:
            self.write_error = f"{error.strerror}, in {path}"
