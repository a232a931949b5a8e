"""Progress bar with the interface of tqdm, for programs of earlier releases; see `Progress`."""

from __future__ import annotations

from emulators.bootstrap.progress import Progress


class _Bar(Progress):
    def set_postfix(self, refresh: bool = True, **values: object) -> None:
        """Show some values behind the count."""
        self.details = lambda: ", ".join(f"{name} {value}" for name, value in values.items())

    def close(self) -> None:
        """Show it no more."""
        self.__exit__()

    def __enter__(self) -> _Bar:  # noqa: PYI034  (Self is younger than Python 3.10)
        return self


def progress_bar(
    shown: bool = True, desc: str = "", total: int | None = None, unit: str = "", **looks: object
) -> _Bar:
    """Return a `Progress` that is `shown` from now on, until it is closed. All look alike."""
    bar = _Bar(desc or "Working", total, unit.strip())
    if shown:
        Progress.__enter__(bar)
    return bar
