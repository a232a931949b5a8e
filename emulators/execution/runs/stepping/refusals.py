"""The words in which the terminal, the window and the site refuse what the user has asked for.

Why an action is impossible in the run itself is said by the emulator, and in advance by
`emulators.views.visualization.device_menu`.
"""

from __future__ import annotations

from emulators.support.base.usage_error import UsageError

NOTHING_TO_UNDO = "you have not changed this run yet"
NOTHING_TO_REDO = "there is nothing to redo"
NO_MESSAGE_IN_TRANSIT = "no message is in transit"
NO_BOOKMARKS = "There are no bookmarks; bookmark TEXT sets one"


def check_device_index(index: int, device_count: int) -> None:
    """Raise `UsageError` unless a run with this many devices has one with this index."""
    if not 0 <= index < device_count:
        raise UsageError(f"there is no device {index}; the devices are 0 to {device_count - 1}")
