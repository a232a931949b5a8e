"""The keys of the start window. The reference page of keys is generated from this table.

The letters that `&` marks on the buttons are no substitute, because Qt ignores them on macOS.
"""

from __future__ import annotations

from typing import NamedTuple

from emulators.ui.window.widgets.keyboard import format_keys


class KeyEntry(NamedTuple):
    """The keys of one action. A Mac laptop has the first of them without fn."""

    keys: tuple[str, ...]
    effect: str


START_KEYS = {
    "check": KeyEntry(("Ctrl+Return",), "Grade this task"),
    "check_all": KeyEntry(("Ctrl+Shift+Return",), "Grade all tasks"),
    "start_button": KeyEntry(("Ctrl+R",), "Run your program once"),
    "step_button": KeyEntry(("Ctrl+P",), "Step through a run"),
    "live_button": KeyEntry(("Ctrl+Shift+P",), "Step through a live run"),
    "stress_button": KeyEntry(("Ctrl+T",), "Stress-test your program"),
    "explore_button": KeyEntry(("Ctrl+Shift+X",), "Explore every order of the messages"),
    "options_button": KeyEntry(("Ctrl+I",), "Show or hide the run options"),
    "output_button": KeyEntry(("Ctrl+J",), "Show or hide the output of the runs"),
    "close_current_tab": KeyEntry(("Ctrl+W",), "Close the output of the run that is shown"),
    "edit_button": KeyEntry(("Ctrl+E",), "Open your program in the editor"),
    "text_button": KeyEntry(("Ctrl+U",), "Show or hide the lecture text"),
    "watch_button": KeyEntry(("Ctrl+Shift+R",), "Watch a correct run"),
    "choose_next_task": KeyEntry(("Ctrl+N", "Ctrl+PgDown"), "Go to the next task"),
    "choose_previous_task": KeyEntry(("Ctrl+Shift+N", "Ctrl+PgUp"), "Go to the previous task"),
    "focus_lectures": KeyEntry(("Ctrl+L", "Alt+L"), "Choose a lecture, with Up and Down"),
    "ask_for_recording": KeyEntry(("Ctrl+O",), "Open a recording"),
    "menu_button": KeyEntry(("Ctrl+Shift+K",), "Open the menu More"),
    "cancel": KeyEntry(("Esc",), "Stop what is in progress, or return to the task"),
    "close": KeyEntry(("Ctrl+Q",), "Close the window"),
}
"""By the name of the button that the keys press, or of the window's method that they call."""


def describe_keys(name: str) -> str:
    """Return the keys of a button or a method as this platform writes them."""
    return format_keys(*START_KEYS[name].keys)
