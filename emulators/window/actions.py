"""Actions of the window: one table that defines menus, keys and the page of all keys.

`method` is one of the window, or of a part of it, as in ``session.step``. An action that
`holds` is on as long as its key is pressed; one that is `checked` goes on and off.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from html import escape
from typing import TYPE_CHECKING, Any

from PyQt6.QtCore import QObject, Qt
from PyQt6.QtGui import QAction, QKeySequence
from PyQt6.QtWidgets import QInputDialog, QMenu, QWidget

from emulators.check import subjects
from emulators.runs.stepping.action_syntax import SYNTAX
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
    tip = f"Use the colours of the theme “{title}”"
    return ActionEntry(
        f"theme-{name}", title, keys, tip, "session.set_theme", "Theme", arguments=(name,)
    )


# fmt: off
ACTIONS: tuple[ActionEntry, ...] = (
    ActionEntry("step", "Next", ("Space",),
          "One step: a message is sent or received. In a run with captions: the next one",
          "session.step", "Run"),
    ActionEntry("back", "Back", ("B",),
          "Go back as far as Next goes on", "session.back", "Run"),
    ActionEntry("bookmark", "Bookmark this step …", ("*", "F2"),
          "Bookmark this step and type its caption, or change that", "editor.begin", "Bookmarks"),
    ActionEntry("unbookmark", "Remove the bookmark", ("Shift+F2",),
          "Remove the bookmark of this step", "editor.remove", "Bookmarks"),
    ActionEntry("turn", "Next bookmark", ("PgDown",),
          "What a clicker does: go to the next bookmark or answer; without any, one step",
          "session.turn", "Bookmarks", arguments=(True,)),
    ActionEntry("turn-back", "Previous bookmark", ("PgUp",),
          "Go back to the last bookmark or question; without any, one step",
          "session.turn", "Bookmarks", arguments=(False,)),
    ActionEntry("single", "One step", (".",),
          "Go one step on, also between two captions", "session.request", "Run",
          arguments=("single", True)),
    ActionEntry("single-back", "One step back", (",",),
          "Go one step back, also between two captions", "session.request", "Run",
          arguments=("single", False)),
    ActionEntry("change", "Next change", ("C",),
          "Go on to the next step that changes what a device shows", "session.request", "Run",
          arguments=("change", True)),
    ActionEntry("change-back", "Previous change", ("Shift+C",),
          "Go back to the last step that changes what a device shows", "session.request", "Run",
          arguments=("change", False)),
    ActionEntry("broadcasts", "A broadcast is one step", ("K",),
          "Tell the messages that a device sends to several others as one step",
          "session.join_broadcasts", "Run", checked=True),
    ActionEntry("only", "Only the selected device", ("D",),
          "Stop only at messages from or to the selected device; again: at all",
          "session.follow_device", "Run"),
    ActionEntry("round", "Next round", ("Shift+Space",),
          "Go on to the first message of the next round", "session.request", "Run",
          arguments=("next_round",)),
    ActionEntry("run", "Play or pause", ("R", "F5"),
          "Keep the run going while you act, or pause; stops at breakpoints",
          "session.toggle_running", "Run"),
    ActionEntry("fast", "Fast-forward", ("F",),
          "Go on fast while the key is held, or until the next click",
          "session.fast_forward", "Run", checked=True, holds=True),
    ActionEntry("next", "Next of the selected device", ("N",),
          "Go on to the next message that the selected device sends or receives",
          "session.next_of_device", "Run"),
    ActionEntry("end", "Run to the end", ("Return", "Enter"),
          "Go to the end of the run; a live run stops waiting for you, and is judged",
          "session.request", "Run", arguments=("finish",)),
    ActionEntry("until", "Run until …", ("U",),
          "Write a condition: a role, a message type, a round, an expression over the devices",
          "footer.ask_until", "Run"),
    ActionEntry("avoid", "A run without the violation", ("W",),
          "Look for a message that only has to come later, and compare both runs",
          "session.request", "Run",
          arguments=("avoid",)),
    ActionEntry("why", "Why?", ("Y",),
          "Ask why: of the selected message, of this step or failure; again: follow its message",
          "questions.ask_again", "Why"),
    ActionEntry("why-typed", "Type a question …", ("Shift+Y",),
          "Ask why of any value, mark or message, as in the terminal", "ask_why", "Why"),
    ActionEntry("why-back", "Back to the question", ("Backspace",),
          "Return to the step at which you have asked why", "questions.back", "Why"),
    ActionEntry("start", "To the beginning", ("Ctrl+Home",),
          "Go back to the beginning of this branch", "session.request", "Run",
          arguments=("go_to", 0)),
    ActionEntry("restart", "Restart", ("Ctrl+R",),
          "Begin again with the same seed and without interference; the old way stays in History",
          "session.request", "Run", arguments=("restart", False)),
    ActionEntry("new-seed", "Restart with a new seed", ("Ctrl+Shift+R",),
          "Begin again with another seed", "session.request", "Run", arguments=("restart", True)),
    ActionEntry("device", "Act on a device …", ("X",),
          "Open the menu of the selected device, or of all: requests, a timeout, faults",
          "network.open_menu", "Network"),
    ActionEntry("partition", "Partition …", ("P",),
          "Cut some devices off from the others; or drag a line between them", "ask_partition",
          "Network"),
    ActionEntry("clients", "Clients: automatic ⇄ by hand", ("V",),
          "By hand, the run is live: it waits for your requests, and does not end by itself",
          "session.switch_clients", "Network"),
    ActionEntry("undo", "Undo", ("Ctrl+Z",),
          "Take back your last action; the run with it stays in History", "session.request",
          "Network", arguments=("undo",)),
    ActionEntry("swap", "Sync ⇄ async", ("E",),
          "Change between the synchronous and the asynchronous network",
          "session.request", "Network",
          arguments=("act", "swap", 0)),
    ActionEntry("queue", "Messages in transit", ("Tab",),
          "Show the messages that were sent and not received; again: hide them",
          "switch_queue", "Network"),
    ActionEntry("pick", "Deliver this message next", ("S",),
          "Let the selected message in transit be the next that is received",
          "act_on_message", "Network", arguments=("pick",)),
    ActionEntry("drop", "Lose the selected message", ("Delete",),
          "Lose the selected message in transit", "act_on_message", "Network",
          arguments=("drop",)),
    ActionEntry("duplicate", "Duplicate the selected message", ("Ctrl+D",),
          "Put a second copy of the selected message on its way", "act_on_message",
          "Network", arguments=("duplicate",)),
    ActionEntry("delay", "Delay the selected message", ("Ctrl+L",),
          "Let the selected message arrive later", "act_on_message", "Network",
          arguments=("delay",)),
    ActionEntry("hold", "Hold the selected message back", ("Ctrl+J",),
          "Keep the selected message from arriving until it is released", "act_on_message",
          "Network", arguments=("hold",)),
    ActionEntry("release", "Release the held messages", ("Ctrl+Shift+J",),
          "Let all messages go on that you hold back", "session.request", "Network",
          arguments=("act_as_typed", "release")),
    ActionEntry("crash", "Crash the selected device", ("Ctrl+K",),
          "Let the selected device stop working", "act_on_device", "Network",
          arguments=("crash",)),
    ActionEntry("revive", "Restart the selected device", ("Ctrl+Shift+K",),
          "Let the selected device begin anew", "act_on_device", "Network",
          arguments=("restart",)),
    ActionEntry("isolate", "Isolate the selected device", ("Ctrl+I",),
          "Cut the selected device off from all others", "act_on_device", "Network",
          arguments=("isolate",)),
    ActionEntry("heal", "Heal the network", ("Ctrl+Shift+I",),
          "End all partitions and rules, and let the held messages go on", "session.request",
          "Network", arguments=("act_as_typed", "heal")),
    ActionEntry("type", "Type an action …", ("Ctrl+T",),
          "Type an action as in the terminal: a partition into groups, a one-way cut, a cue",
          "ask_action", "Network"),
    ActionEntry("messages", "All events", ("M",),
          "Show the table of all events of this run", "show_panel", "View",
          arguments=("Events",)),
    ActionEntry("history", "History", ("H",),
          "Show the tree of everything that was tried", "show_panel", "View",
          arguments=("History",)),
    ActionEntry("breakpoints", "Breakpoints", ("Ctrl+B",),
          "Show and change where running stops", "show_panel", "View",
          arguments=("Breakpoints",)),
    ActionEntry("output", "Output and results", ("O",),
          "Show what the run has printed", "show_panel", "View", arguments=("Output",)),
    ActionEntry("open", "Open a run …", ("Ctrl+O",),
          "Walk through a run that was saved or recorded", "ask_open", "File"),
    ActionEntry("save", "Save the run …", ("Ctrl+S",),
          "Write this run, with your actions and bookmarks, to a file", "ask_save", "File"),
    ActionEntry("picture", "Export …", ("Ctrl+P",),
          "Write the bookmarked steps as slides or an animation, or the run as a page or picture",
          "ask_picture", "File"),
    ActionEntry("close", "Close", ("Ctrl+W", "Ctrl+Q"),
          "End the run and close the window", "close", "File"),
    ActionEntry("clocks", "Clocks: none, Lamport, vector", ("L",),
          "Show no clocks, Lamport clocks or vector clocks in the diagram", "next_clocks",
          "View"),
    ActionEntry("follow", "Follow the newest event", ("Ctrl+F",),
          "Keep the newest event of the diagram in sight",
          "spacetime.set_follow", "View", checked=True,
          begins_on=True),
    ActionEntry("whole", "Show the whole run, or the last events", ("0",),
          "Make the whole run fit into the diagram; again: back to the usual size",
          "spacetime.show_all", "View"),
    ActionEntry("motion", "Watch messages move", ("A",),
          "Let a message be seen on its way, when you step by hand or run slowly",
          "network.animate", "View", checked=True, begins_on=True),
    ActionEntry("properties", "Properties", ("I",),
          "List the properties of this run, and what is known of each", "header.open_listing",
          "View"),
    ActionEntry("layout", "Next layout of the network", ("G",),
          "Devices in a circle, a line, a star or a grid", "next_layout", "View"),
    ActionEntry("present", "Full screen presentation", ("F11",),
          "Large type and the diagrams; the buttons show when the mouse is at the bottom",
          "present", "View", checked=True),
    ActionEntry("theme", "Next theme", ("T",),
          "Light, dark, high contrast", "next_theme", "View"),
    ActionEntry("remote", "Presenter remote", ("F9",),
          "Step with a presenter's keys while the slides have the focus; listens only while on",
          "session.set_remote", "View", checked=True),
    ActionEntry("panel", "Next panel", ("F6",),
          "Move the keyboard to the next panel", "next_panel", "View"),
    ActionEntry("side", "State and code", ("F7",),
          "Show or hide the state of a device and its line of code", "show_side", "View",
          checked=True, begins_on=True),
    ActionEntry("bottom", "Lists", ("F8",),
          "Show or hide events, messages in transit, history, output and more",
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
        f"<tr><td><b>{syntax.word} {syntax.takes}</b>&nbsp;&nbsp;</td><td>{escape(syntax.does)}"
        f"&nbsp;&nbsp;</td><td><i>{escape(syntax.example)}</i></td></tr>"
        for syntax in SYNTAX.values()
    )
    dialog.setWindowTitle("Type an action")
    dialog.setLabelText(f"<table>{rows}</table>")
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    dialog.textValueSelected.connect(lambda line: session.request("act_as_typed", line))
    return dialog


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
    ("1 table[5]", "why device 1 has this value, or shows a mark of that name"),
    ("message 7", "why message 7 was sent"),
    ("not 7", "why message 7 has had no effect"),
    ("not 1 Vote", "why device 1 has sent no Vote"),
    ("1", "where device 1 waits"),
)


def _fill(menu: QMenu, session: Session, serial: int) -> None:
    menu.addAction("Deliver now", lambda: session.request("deliver", serial))
    for kind, text in _ON_MESSAGES:
        menu.addAction(text, lambda kind=kind: session.request("act", kind, serial))
    menu.addAction("Why was it sent?", lambda: session.ask(subjects.message(serial)))
