"""Progress bar with the interface of tqdm, for programs of earlier releases; see `Progress`."""

from __future__ import annotations

from emulators.bootstrap.progress import Progress


class _TqdmProgress(Progress):
    """A `Progress` with the methods of tqdm that older programs call."""

    def set_postfix(self, refresh: bool = True, **values: object) -> None:
        """Show named values after the count. `refresh` is ignored."""
        self.details = lambda: ", ".join(f"{name} {value}" for name, value in values.items())

    def close(self) -> None:
        """Remove the progress bar."""
        self.__exit__()

    def __enter__(self) -> _TqdmProgress:  # noqa: PYI034  (Python 3.10 has no Self)
        """Do nothing, because a tqdm bar is visible from the moment it is created."""
        return self


def progress_bar(
    shown: bool = True, desc: str = "", total: int | None = None, unit: str = "", **looks: object
) -> _TqdmProgress:
    """Return a progress bar that is visible until it is closed, unless `shown` is false.

    `desc`, `total` and `unit` are as in tqdm. Its styling options, `looks`, are ignored.
    """
    bar = _TqdmProgress(desc or "Working", total, unit.strip())
    if shown:
        Progress.__enter__(bar)
    return bar
