"""Actions of the window: one table that defines menus, keys and the page of all keys.

`method` is one of the window, or of a part of it, as in ``session.step``. An action that
`holds` is on as long as its key is pressed; one that is `checked` goes on and off.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from html import escape
from typing import TYPE_CHECKING, Any

from PyQt6.QtCore import QObject, Qt
from PyQt6.QtGui import QAction, QKeySequence
from PyQt6.QtWidgets import QInputDialog, QMenu, QWidget

from emulators.properties import subjects
from emulators.runs.stepping.action_syntax import ACTION_SYNTAX
from emulators.window.widgets import theme as themes
from emulators.window.widgets.theme import Theme, short

if TYPE_CHECKING:
    from emulators.window.model.session import Session
    from emulators.window.model.snapshot import MessageInTransit


@dataclass(frozen=True)
class ActionEntry:
    """Definition of one action: its name, keys and texts."""

    id: str
    text: str
    keys: tuple[str, ...]
    tip: str
    method: str
    menu: str
    checked: bool = False
    holds: bool = False
    begins_on: bool = False
    arguments: tuple[Any, ...] = ()

    def is_offered(self, is_story: bool) -> bool:
        """Return whether the action can do something in a story, or in a run of a program."""
        is_of_program = self.id in _OF_PROGRAMS or (self.menu == "Network" and self.id != "queue")
        return not is_of_program if is_story else self.id not in _OF_STORIES


_OF_PROGRAMS = frozenset(
    {
        *("round", "until", "avoid", "why", "why-typed", "why-back", "restart", "new-seed"),
        *("history", "breakpoints", "output", "open", "save", "side"),
        *("bookmark", "unbookmark"),
    }
)
_OF_STORIES = frozenset({"single", "single-back"})


def _theme(name: str, number: int) -> ActionEntry:
    title = themes.theme(name).title
    keys = (f"Ctrl+{number}",)
    tip = f"Switch to the “{title}” color theme"
    return ActionEntry(
        f"theme-{name}", title, keys, tip, "session.set_theme", "Theme", arguments=(name,)
    )


# fmt: off
ACTIONS: tuple[ActionEntry, ...] = (
    ActionEntry("step", "Next", ("Space",),
          "Go to the next step (a send or a receive), or to the next caption in a captioned run",
          "session.step", "Run"),
    ActionEntry("back", "Back", ("B",),
          "Go to the previous step, or to the previous caption in a captioned run",
          "session.back", "Run"),
    ActionEntry("bookmark", "Bookmark this step …", ("*", "F2"),
          "Bookmark this step and type its caption, or edit the existing caption",
          "editor.begin", "Bookmarks"),
    ActionEntry("unbookmark", "Remove the bookmark", ("Shift+F2",),
          "Remove the bookmark from this step", "editor.remove", "Bookmarks"),
    ActionEntry("turn", "Next bookmark", ("PgDown",),
          "Reveal the answer or go to the next bookmark; if there are no bookmarks, go to the "
          "next step. Clickers send this key",
          "session.turn", "Bookmarks", arguments=(True,)),
    ActionEntry("turn-back", "Previous bookmark", ("PgUp",),
          "Go to the previous bookmark or question; if there are no bookmarks, go to the previous "
          "step",
          "session.turn", "Bookmarks", arguments=(False,)),
    ActionEntry("single", "One step forward", (".",),
          "In a captioned run, go forward a single step", "session.request", "Run",
          arguments=("single", True)),
    ActionEntry("single-back", "One step back", (",",),
          "In a captioned run, go back a single step", "session.request", "Run",
          arguments=("single", False)),
    ActionEntry("change", "Next change", ("C",),
          "Go to the next step that changes a device's annotations", "session.request", "Run",
          arguments=("change", True)),
    ActionEntry("change-back", "Previous change", ("Shift+C",),
          "Go to the previous step that changed a device's annotations",
          "session.request", "Run", arguments=("change", False)),
    ActionEntry("broadcasts", "Broadcast as one step", ("K",),
          "Treat a device's broadcast to several devices as a single step",
          "session.join_broadcasts", "Run", checked=True),
    ActionEntry("only", "Only the selected device", ("D",),
          "Stop only at messages to or from the selected device; press again to stop at all steps",
          "session.follow_device", "Run"),
    ActionEntry("round", "Next round", ("Shift+Space",),
          "Go to the first message of the next round", "session.request", "Run",
          arguments=("next_round",)),
    ActionEntry("run", "Play or pause", ("R", "F5"),
          "Play or pause the run. Playback stops at breakpoints. You can still perform actions "
          "while the run is playing",
          "session.toggle_running", "Run"),
    ActionEntry("fast", "Fast-forward", ("F",),
          "Fast-forward while you hold down the key. The menu item turns fast-forward on and off",
          "session.fast_forward", "Run", checked=True, holds=True),
    ActionEntry("next", "Next message of the selected device", ("N",),
          "Go to the next message that the selected device sends or receives",
          "session.next_of_device", "Run"),
    ActionEntry("end", "Run to the end", ("Return", "Enter"),
          "Go to the end of the run. A live run finishes without waiting for further requests, "
          "and reports whether it passed",
          "session.request", "Run", arguments=("finish",)),
    ActionEntry("until", "Run until …", ("U",),
          "Run until a condition is met. Type a role, a message type, a round or an expression",
          "footer.ask_until", "Run"),
    ActionEntry("avoid", "Find a run without the violation", ("W",),
          "Look for a message that, if delayed, would prevent the violation, and compare the two "
          "runs",
          "session.request", "Run",
          arguments=("avoid",)),
    ActionEntry("why", "Why?", ("Y",),
          "Explain the selected message, this step or the failure; press again to trace the cause "
          "further back",
          "questions.ask_again", "Why"),
    ActionEntry("why-typed", "Type a question …", ("Shift+Y",),
          "Type a question about any value, annotation or message, as in the terminal",
          "ask_why", "Why"),
    ActionEntry("why-back", "Back to the question", ("Backspace",),
          "Return to the step where you asked the question", "questions.back", "Why"),
    ActionEntry("start", "Go to the start", ("Ctrl+Home",),
          "Go back to the start of this branch", "session.request", "Run",
          arguments=("go_to", 0)),
    ActionEntry("restart", "Restart", ("Ctrl+R",),
          "Restart with the same seed but without your actions; the old run stays in History",
          "session.request", "Run", arguments=("restart", False)),
    ActionEntry("new-seed", "Restart with a new seed", ("Ctrl+Shift+R",),
          "Restart the run with a different random seed",
          "session.request", "Run", arguments=("restart", True)),
    ActionEntry("device", "Act on a device …", ("X",),
          "Open the selected device's menu (requests, timeout, faults), or a list of all devices",
          "network.open_menu", "Network"),
    ActionEntry("partition", "Partition …", ("P",),
          "Cut some devices off from the others. You can also drag a line between them",
          "ask_partition", "Network"),
    ActionEntry("clients", "Clients: automatic ⇄ by hand", ("V",),
          "Switch between automatic and manual clients. With manual clients, the run is live: it "
          "waits for you to send requests",
          "session.switch_clients", "Network"),
    ActionEntry("undo", "Undo", ("Ctrl+Z",),
          "Undo your last action; the run with that action stays in History", "session.request",
          "Network", arguments=("undo",)),
    ActionEntry("swap", "Sync ⇄ async", ("E",),
          "Switch between the synchronous and the asynchronous network",
          "session.request", "Network",
          arguments=("act", "swap", 0)),
    ActionEntry("queue", "Messages in transit", ("Tab",),
          "Show or hide the list of messages that have been sent but not yet received",
          "switch_queue", "Network"),
    ActionEntry("pick", "Deliver this message next", ("S",),
          "Deliver the selected message before any other message in transit",
          "act_on_message", "Network", arguments=("pick",)),
    ActionEntry("drop", "Lose the selected message", ("Delete",),
          "Drop the selected message so that it never arrives", "act_on_message", "Network",
          arguments=("drop",)),
    ActionEntry("duplicate", "Duplicate the selected message", ("Ctrl+D",),
          "Put a second copy of the selected message in transit", "act_on_message",
          "Network", arguments=("duplicate",)),
    ActionEntry("delay", "Delay the selected message", ("Ctrl+L",),
          "Make the selected message arrive later", "act_on_message", "Network",
          arguments=("delay",)),
    ActionEntry("hold", "Hold back the selected message", ("Ctrl+J",),
          "Keep the selected message from arriving until you release it", "act_on_message",
          "Network", arguments=("hold",)),
    ActionEntry("release", "Release the held messages", ("Ctrl+Shift+J",),
          "Release all the messages that you are holding back", "session.request", "Network",
          arguments=("act_as_typed", "release")),
    ActionEntry("crash", "Crash the selected device", ("Ctrl+K",),
          "Stop the selected device, as if it had crashed", "act_on_device", "Network",
          arguments=("crash",)),
    ActionEntry("revive", "Restart the selected device", ("Ctrl+Shift+K",),
          "Restart the selected device as if it were recovering from a crash",
          "act_on_device", "Network", arguments=("restart",)),
    ActionEntry("isolate", "Isolate the selected device", ("Ctrl+I",),
          "Cut the selected device off from all the others", "act_on_device", "Network",
          arguments=("isolate",)),
    ActionEntry("heal", "Heal the network", ("Ctrl+Shift+I",),
          "Heal all partitions, cancel all fault rules, and release the held messages",
          "session.request", "Network", arguments=("act_as_typed", "heal")),
    ActionEntry("type", "Type an action …", ("Ctrl+T",),
          "Type any action that the terminal accepts, for example to partition the network, cut a "
          "link in one direction or call a device's method",
          "ask_action", "Network"),
    ActionEntry("messages", "All events", ("M",),
          "Show a table of all the events in this run", "show_panel", "View",
          arguments=("Events",)),
    ActionEntry("history", "History", ("H",),
          "Show the tree of all the branches you have tried", "show_panel", "View",
          arguments=("History",)),
    ActionEntry("breakpoints", "Breakpoints", ("Ctrl+B",),
          "Show and edit the conditions that pause the run", "show_panel", "View",
          arguments=("Breakpoints",)),
    ActionEntry("output", "Output and results", ("O",),
          "Show what the run has printed", "show_panel", "View", arguments=("Output",)),
    ActionEntry("open", "Open a run …", ("Ctrl+O",),
          "Open a saved or recorded run and step through it", "ask_open", "File"),
    ActionEntry("save", "Save the run …", ("Ctrl+S",),
          "Save this run to a file, with your actions and bookmarks", "ask_save", "File"),
    ActionEntry("picture", "Export …", ("Ctrl+P",),
          "Export the bookmarked steps as slides or an animation, or the run as an HTML replay or "
          "image",
          "ask_picture", "File"),
    ActionEntry("close", "Close", ("Ctrl+W", "Ctrl+Q"),
          "End the run and close the window", "close", "File"),
    ActionEntry("clocks", "Clocks: none, Lamport, vector", ("L",),
          "Show no clocks, Lamport clocks or vector clocks in the diagram", "next_clocks",
          "View"),
    ActionEntry("follow", "Follow the newest event", ("Ctrl+F",),
          "Scroll the diagram to keep the newest event in view",
          "spacetime.set_follow", "View", checked=True,
          begins_on=True),
    ActionEntry("whole", "Show the whole run, or the last events", ("0",),
          "Fit the whole run into the diagram; press again to return to the normal size",
          "spacetime.show_all", "View"),
    ActionEntry("motion", "Watch messages move", ("A",),
          "Animate messages in transit during single steps and slow playback",
          "network.animate", "View", checked=True, begins_on=True),
    ActionEntry("properties", "Properties", ("I",),
          "List the properties that are checked in this run, and the status of each",
          "header.open_listing", "View"),
    ActionEntry("layout", "Next network layout", ("G",),
          "Arrange the devices in a circle, a line, a star or a grid", "next_layout", "View"),
    ActionEntry("present", "Full-screen presentation", ("F11",),
          "Show the diagrams full screen in large type; move the pointer to the bottom of the "
          "screen to reveal the buttons",
          "present", "View", checked=True),
    ActionEntry("theme", "Next theme", ("T",),
          "Cycle through the light, dark and high-contrast themes", "next_theme", "View"),
    ActionEntry("remote", "Presenter remote", ("F9",),
          "Step with a clicker while your slides have the focus. Keystrokes in other applications "
          "are monitored only while this mode is on",
          "session.set_remote", "View", checked=True),
    ActionEntry("panel", "Next panel", ("F6",),
          "Move the keyboard focus to the next panel", "next_panel", "View"),
    ActionEntry("side", "State and code", ("F7",),
          "Show or hide a device's state and the line of code that it is executing",
          "show_side", "View",
          checked=True, begins_on=True),
    ActionEntry("bottom", "Lists", ("F8",),
          "Show or hide the lists: events, messages in transit, history, output and more",
          "show_lists", "View", checked=True),
    ActionEntry("controls", "All keys", ("F1",),
          "Show all actions and their keys", "show_panel", "Help", arguments=("Keys",)),
    *(_theme(name, number) for number, name in enumerate(themes.NAMES, start=1)),
)
# fmt: on


def shortcut_text(entry: ActionEntry) -> str:
    """Return the keys of an action as text."""
    keys = [
        QKeySequence(key).toString(QKeySequence.SequenceFormat.NativeText) for key in entry.keys
    ]
    return " or ".join(keys) + (" (hold)" if entry.holds else "")


class Actions(QObject):
    """Creates the actions of one window from the table."""

    def __init__(
        self, call: Callable[[ActionEntry, bool], None], parent: QObject, is_story: bool = False
    ) -> None:
        super().__init__(parent)
        self._made: dict[str, QAction] = {entry.id: self._make(entry, call) for entry in ACTIONS}
        for entry, action in self:
            action.setVisible(entry.is_offered(is_story))

    def _make(self, entry: ActionEntry, call: Callable[[ActionEntry, bool], None]) -> QAction:
        action = QAction(entry.text, self)
        action.setObjectName(entry.id)
        action.setShortcuts([QKeySequence(key) for key in entry.keys])
        action.setShortcutContext(Qt.ShortcutContext.WindowShortcut)
        action.setToolTip(f"{entry.tip}\n{shortcut_text(entry)}")
        action.setStatusTip(entry.tip)
        action.setCheckable(entry.checked)
        action.setChecked(entry.begins_on)
        action.setAutoRepeat(entry.id in ("step", "back", "turn", "turn-back", *_OF_STORIES))
        if entry.checked:
            action.toggled.connect(lambda on: call(entry, on))
        else:
            action.triggered.connect(lambda: call(entry, True))
        return action

    def __getitem__(self, name: str) -> QAction:
        return self._made[name]

    def __iter__(self) -> Iterator[tuple[ActionEntry, QAction]]:
        return ((entry, self._made[entry.id]) for entry in ACTIONS)


def controls_as_html(theme: Theme, is_story: bool = False) -> str:
    """Return the page that explains all controls, as HTML."""
    rows = "".join(
        f"<tr><td><b>{shortcut_text(entry)}</b>&nbsp;&nbsp;</td><td>{entry.text}</td>"
        f"<td><span style='color:{theme.muted}'>&nbsp;&nbsp;{entry.tip}</span></td></tr>"
        for entry in ACTIONS
        if entry.is_offered(is_story)
    )
    return f"<table cellspacing='2'>{rows}</table>"


_ON_MESSAGES = (
    ("pick", "Deliver this message next"),
    ("drop", "Lose"),
    ("duplicate", "Duplicate"),
    ("delay", "Delay"),
    ("hold", "Hold back"),
    ("release", "Release"),
)
_MOST = 12
"""So many messages have a menu each where several are at one place."""


def message_menu(session: Session, messages: Sequence[MessageInTransit], parent: QWidget) -> QMenu:
    """Return the entries of the menu for messages, such as to drop one."""
    menu = QMenu(parent)
    menu.setFont(parent.font())
    if session.story is not None:
        return menu
    if len(messages) == 1:
        _fill(menu, session, messages[0].serial)
        return menu
    for message in messages[:_MOST]:
        title = short(f"{message.serial}: {message.text}").replace("&", "&&")
        inner = QMenu(title, menu)
        inner.setFont(parent.font())
        menu.addMenu(inner)
        _fill(inner, session, message.serial)
    if len(messages) > _MOST:
        rest = menu.addAction(f"and {len(messages) - _MOST} more")
        assert rest is not None
        rest.setEnabled(False)
    return menu


def action_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return the dialog in which any action can be typed, with an example of each."""
    dialog = QInputDialog(parent)
    rows = "".join(
        f"<tr><td><b>{syntax.keyword} {syntax.usage}</b>&nbsp;&nbsp;</td>"
        f"<td>{_as_html(syntax.description)}&nbsp;&nbsp;</td>"
        f"<td><i>{escape(syntax.example)}</i></td></tr>"
        for syntax in ACTION_SYNTAX.values()
    )
    dialog.setWindowTitle("Type an action")
    dialog.setLabelText(f"<table>{rows}</table>")
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    dialog.textValueSelected.connect(lambda line: session.request("act_as_typed", line))
    return dialog


def _as_html(text: str) -> str:
    """Return a help text as HTML, with the examples between backticks in italics."""
    return re.sub("`([^`]*)`", r"<i>\1</i>", escape(text))


def question_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return the dialog in which any question can be typed, with an example of each kind."""
    dialog = QInputDialog(parent)
    rows = (f"<tr><td><b>{text}</b>&nbsp;&nbsp;</td><td>{asks}</td></tr>" for text, asks in _ASKS)
    dialog.setWindowTitle("Why …")
    dialog.setLabelText(f"<table>{''.join(rows)}</table>")
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    dialog.textValueSelected.connect(lambda line: session.ask(line.strip().removeprefix("why ")))
    return dialog


_ASKS = (
    ("1 table[5]", "why device 1 has this value, or why it shows the annotation with this name"),
    ("message 7", "why message 7 was sent"),
    ("not 7", "why message 7 had no effect"),
    ("not 1 Vote", "why device 1 has not sent a Vote"),
    ("1", "where device 1 is waiting"),
)


def _fill(menu: QMenu, session: Session, serial: int) -> None:
    menu.addAction("Deliver now", lambda: session.request("deliver", serial))
    for kind, text in _ON_MESSAGES:
        menu.addAction(text, lambda kind=kind: session.request("act", kind, serial))
    menu.addAction("Why was it sent?", lambda: session.ask(subjects.message(serial)))
