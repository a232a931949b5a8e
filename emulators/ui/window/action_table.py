"""The table of all actions of the main window, with their keys, labels and tooltips.

`views.menus` puts some of them into menus, and `action_states` says when one cannot be used.
"All keys" and the reference page of keys are generated from this table.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from emulators.engine.events.wording import format_action_title
from emulators.ui.window.widgets.theme import THEME_NAMES, get_theme

# A window shows either the run of a program, or a story: a captioned run without its program.
PROGRAM = "program"
STORY = "story"


@dataclass(frozen=True)
class ActionEntry:
    """The definition of one action."""

    id: str
    text: str
    keys: tuple[str, ...]
    """The menu shows the first key, so it has to be one that a Mac laptop has without fn."""
    tip: str
    method: str
    """The method to call, as an attribute path from the main window, such as ``session.step``."""
    arguments: tuple[Any, ...] = ()
    only_for: str = ""
    """`PROGRAM` or `STORY`, if the action makes no sense for the other."""
    is_switch: bool = False
    """Whether the action is either on or off. Its method is then called with the new state."""
    begins_on: bool = False
    needs_key_held: bool = False
    """Whether the switch is on only while its key is held down."""
    repeats: bool = False
    """Whether the action is repeated while its key is held down."""

    def is_offered(self, is_story: bool) -> bool:
        """Return whether a window has this action, depending on whether it shows a story."""
        if not self.only_for:
            return True
        window_kind = STORY if is_story else PROGRAM
        return self.only_for == window_kind


def _create_theme_entry(name: str, number: int) -> ActionEntry:
    """Return the action that switches to a theme. Its key is Ctrl and the number."""
    title = get_theme(name).title
    return ActionEntry(
        id=f"theme-{name}",
        text=title,
        keys=(f"Ctrl+{number}",),
        tip=f"Switch to the “{title}” color theme",
        method="session.set_theme",
        arguments=(name,),
    )


# fmt: off
ACTIONS: tuple[ActionEntry, ...] = (
    # -- The keys of the original course, which lead the list of all keys
    ActionEntry("step", "Next", ("Space",),
        "Go to the next step (a send, receive or fault), or to the next caption in a captioned run",
        "session.step", repeats=True),
    ActionEntry("fast", "Fast-forward", ("F",),
        "Fast-forward while you hold down the key, or from the menu until you pause",
        "session.fast_forward", is_switch=True, needs_key_held=True),
    ActionEntry("end", "Run to the end", ("Return", "Enter"),
        "Go to the end of the run. A live run finishes without waiting for further requests, "
        "and reports whether it passed", "session.request", ("finish",)),
    ActionEntry("queue", "Messages in transit", ("Tab",),
        "Show or hide the list of messages that have been sent but not yet received",
        "toggle_queue"),
    ActionEntry("pick", format_action_title("pick"), ("S",),
        "Deliver the selected message before any other message in transit",
        "act_on_message", ("pick",), only_for=PROGRAM),
    ActionEntry("swap", "Swap sync and async", ("E",),
        "Switch between the synchronous and the asynchronous network",
        "session.request", ("act", "swap", 0), only_for=PROGRAM),
    # -- Run
    ActionEntry("back", "Back", ("B",),
        "Go to the previous step, or to the previous caption in a captioned run",
        "session.back", repeats=True),
    ActionEntry("single", "One step forward", (".",),
        "In a captioned run, go forward a single step",
        "session.request", ("go_one_step", True), only_for=STORY, repeats=True),
    ActionEntry("single-back", "One step back", (",",),
        "In a captioned run, go back a single step",
        "session.request", ("go_one_step", False), only_for=STORY, repeats=True),
    ActionEntry("run", "Play or pause", ("R", "F5"),
        "Play or pause the run. Playback stops at breakpoints. You can still perform actions "
        "while the run is playing", "session.toggle_running"),
    ActionEntry("broadcasts", "Broadcast as one step", ("K",),
        "Treat a device's broadcast to several devices as a single step",
        "session.join_broadcasts", is_switch=True),
    ActionEntry("only", "Messages of the selected device", ("D",),
        "Stop only at messages to or from the selected device; press again to stop at all steps",
        "session.follow_device"),
    ActionEntry("restart", "Restart", ("Ctrl+R",),
        "Restart with the same seed but without your actions; the old run stays in History",
        "session.request", ("restart", False), only_for=PROGRAM),
    ActionEntry("new-seed", "Restart with a new seed", ("Ctrl+Shift+R",),
        "Restart the run with a different random seed",
        "session.request", ("restart", True), only_for=PROGRAM),
    # -- Go
    ActionEntry("moment", "Next key moment", ("Z",),
        "Go to the next step that the lecture is about, or to the next change if the run has no "
        "key moments", "session.request", ("go_to_key_moment",)),
    ActionEntry("moment-back", "Previous key moment", ("Shift+Z",),
        "Go to the previous step that the lecture is about, or to the previous change if the run "
        "has no key moments", "session.request", ("go_to_previous_key_moment",)),
    ActionEntry("moment-clicker", "Next key moment, by clicker", (".",),
        "The same as Z, except in a captioned run. Many clickers send this key to blank the screen",
        "session.request", ("go_to_key_moment",), only_for=PROGRAM),
    ActionEntry("change", "Next change", ("C",),
        "Go to the next key moment, or the next step that changes a device's annotations",
        "session.request", ("go_to_change", True)),
    ActionEntry("change-back", "Previous change", ("Shift+C",),
        "Go to the previous key moment, or the previous step that changed a device's annotations",
        "session.request", ("go_to_change", False)),
    ActionEntry("round", "Next round", ("Shift+Space",),
        "Go to the first message of the next round",
        "session.request", ("run_to_next_round",), only_for=PROGRAM),
    ActionEntry("next", "Next message of the selected device", ("N",),
        "Go to the next message that the selected device sends or receives",
        "session.run_to_device_event"),
    ActionEntry("turn", "Next bookmark", ("J", "PgDown"),
        "Reveal the answer or go to the next bookmark; if there are no bookmarks, go to the "
        "next step. Clickers send Page Down", "session.turn_page", (True,), repeats=True),
    ActionEntry("turn-back", "Previous bookmark", ("Shift+J", "PgUp"),
        "Go to the previous bookmark or question; if there are no bookmarks, go to the previous "
        "step", "session.turn_page", (False,), repeats=True),
    ActionEntry("start", "Go to the start", ("Shift+B", "Ctrl+Home"),
        "Go back to the start of this branch", "session.request", ("go_to", 0)),
    ActionEntry("until", "Run until …", ("U",),
        "Run until a condition is met. Type a role, a message, a round or an expression",
        "footer.ask_until", only_for=PROGRAM),
    # -- Act
    ActionEntry("device", "Act on a device …", ("X",),
        "Open the selected device's menu (requests, timeout, faults), or a list of all devices",
        "network.open_menu", only_for=PROGRAM),
    ActionEntry("crash", format_action_title("crash"), ("Ctrl+K",),
        "Stop the selected device, as if it had crashed",
        "act_on_device", ("crash",), only_for=PROGRAM),
    ActionEntry("revive", "Restart after a crash", ("Ctrl+Shift+K",),
        "Restart the selected device as if it were recovering from a crash",
        "act_on_device", ("restart",), only_for=PROGRAM),
    ActionEntry("isolate", format_action_title("isolate"), ("Ctrl+I",),
        "Cut the selected device off from all the others",
        "act_on_device", ("isolate",), only_for=PROGRAM),
    ActionEntry("drop", format_action_title("drop"), ("Shift+Backspace", "Delete"),
        "Lose the selected message so that it never arrives",
        "act_on_message", ("drop",), only_for=PROGRAM),
    ActionEntry("duplicate", format_action_title("duplicate"), ("Ctrl+D",),
        "Put a second copy of the selected message in transit",
        "act_on_message", ("duplicate",), only_for=PROGRAM),
    ActionEntry("delay", format_action_title("delay"), ("Ctrl+L",),
        "Make the selected message arrive later",
        "act_on_message", ("delay",), only_for=PROGRAM),
    ActionEntry("hold", format_action_title("hold"), ("Ctrl+J",),
        "Keep the selected message from arriving until you release it",
        "act_on_message", ("hold",), only_for=PROGRAM),
    ActionEntry("partition", "Partition …", ("P",),
        "Cut some devices off from the others. You can also drag a line between them",
        "ask_partition", only_for=PROGRAM),
    ActionEntry("heal", format_action_title("heal"), ("Ctrl+Shift+I",),
        "Heal all partitions, cancel all delivery rules, and release the held messages",
        "session.request", ("act_as_typed", "heal"), only_for=PROGRAM),
    ActionEntry("release", "Release the held messages", ("Ctrl+Shift+J",),
        "Release all the messages that you are holding back",
        "session.request", ("act_as_typed", "release"), only_for=PROGRAM),
    ActionEntry("clients", "Live", ("V",),
        "Go on without automatic clients, and wait for you instead of ending. If the run has to "
        "start over for that, you are asked first",
        "session.set_live", only_for=PROGRAM, is_switch=True),
    ActionEntry("type", "Type a command …", ("Ctrl+T",),
        "Type any command of the terminal, for example to go to a step, cut a link in one "
        "direction or call a device's method", "ask_command", only_for=PROGRAM),
    # -- Edit
    ActionEntry("undo", "Undo", ("Ctrl+Z",),
        "Undo the last thing that you did: an action, a restart, or a change to a bookmark",
        "session.undo", only_for=PROGRAM),
    ActionEntry("redo", "Redo", ("Ctrl+Shift+Z", "Ctrl+Y"),
        "Do again what you have just undone", "session.redo", only_for=PROGRAM),
    ActionEntry("bookmark", "Bookmark this step …", ("*", "F2"),
        "Bookmark this step and type its caption, or edit the existing caption",
        "editor.begin", only_for=PROGRAM),
    ActionEntry("unbookmark", "Remove the bookmark", ("Ctrl+Shift+B", "Shift+F2"),
        "Remove the bookmark from this step", "editor.remove", only_for=PROGRAM),
    # -- Why
    ActionEntry("why", "Why?", ("Y",),
        "Explain the selected message, this step or the failure; press again to trace the cause "
        "further back", "questions.ask_again", only_for=PROGRAM),
    ActionEntry("why-typed", "Type a question …", ("Shift+Y",),
        "Type a question about any value, annotation or message, as in the terminal",
        "ask_question", only_for=PROGRAM),
    ActionEntry("why-back", "Back to the question", ("Backspace",),
        "Return to the step where you asked the question, and from there to the previous answer",
        "questions.back", only_for=PROGRAM),
    ActionEntry("properties", "Properties", ("I",),
        "List the properties that are checked in this run, and the status of each",
        "header.open_listing"),
    ActionEntry("avoid", "Find a run without the violation", ("W",),
        "Look for a message that, if delayed, would prevent the violation, and compare the two "
        "runs", "session.request", ("avoid_violation",), only_for=PROGRAM),
    ActionEntry("explore", "Can anything go wrong from here?", ("Shift+W",),
        "Try every order of messages from this step on, and open a run that goes wrong as a new "
        "branch", "session.explore", only_for=PROGRAM),
    # -- View
    ActionEntry("lecture", "Lecture view", ("Shift+L", "F4"),
        "Switch between the lecture view, which is meant for a class, and the full view",
        "show_lecture_view", is_switch=True),
    ActionEntry("present", "Full screen", ("Shift+F", "F11"),
        "Fill the screen and use large type", "set_full_screen", is_switch=True),
    ActionEntry("remote", "Presenter remote", ("Ctrl+Shift+P", "F9"),
        "Step with a clicker while your slides have the focus. Keystrokes in other applications "
        "are monitored only while this mode is on", "session.set_remote", is_switch=True),
    ActionEntry("side", "Device details", ("Shift+D", "F7"),
        "Show or hide a device's state and, unless the code is hidden, the line that it is "
        "executing", "show_side", only_for=PROGRAM, is_switch=True, begins_on=True),
    ActionEntry("code", "Show the code", ("Ctrl+U",),
        "Show or hide the program's code, also in the answers to “why”. The code of a reference "
        "solution is hidden until you switch this on",
        "session.show_code", only_for=PROGRAM, is_switch=True),
    ActionEntry("bottom", "Show the lists", ("Shift+M", "F8"),
        "Show or hide the lists: events, messages in transit, history, output and more",
        "show_lists", is_switch=True),
    ActionEntry("messages", "Events", ("M",),
        "Show a table of all the events in this run", "show_panel", ("Events",)),
    ActionEntry("history", "History", ("H",),
        "Show the tree of all the branches you have tried",
        "show_panel", ("History",), only_for=PROGRAM),
    ActionEntry("output", "Output and results", ("O",),
        "Show what the run has printed", "show_panel", ("Output",), only_for=PROGRAM),
    ActionEntry("breakpoints", "Breakpoints", ("Ctrl+B",),
        "Show and edit the conditions that pause the run",
        "show_panel", ("Breakpoints",), only_for=PROGRAM),
    ActionEntry("whole", "Show the whole run, or the last events", ("0",),
        "Fit the whole run into the diagram; press again to return to the normal size",
        "spacetime.show_all"),
    ActionEntry("follow", "Follow the newest event", ("Ctrl+F",),
        "Scroll the diagram to keep the newest event in view",
        "spacetime.set_follow", is_switch=True, begins_on=True),
    ActionEntry("clocks", "Clocks: none, Lamport, vector", ("L",),
        "Show no clocks, Lamport clocks or vector clocks in the diagram", "cycle_clocks"),
    ActionEntry("layout", "Next network layout", ("G",),
        "Arrange the devices in a circle, a line, a star or a grid",
        "cycle_layout"),
    ActionEntry("motion", "Animate messages", ("A",),
        "Animate messages in transit during single steps and slow playback",
        "network.animate", is_switch=True, begins_on=True),
    *(_create_theme_entry(name, number) for number, name in enumerate(THEME_NAMES, start=1)),
    ActionEntry("theme", "Next theme", ("T",),
        "Cycle through the light, dark and high-contrast themes", "cycle_theme"),
    ActionEntry("panel", "Focus the next pane", ("Ctrl+G", "F6"),
        "Move the keyboard focus to the next pane, or to the buttons", "focus_next_pane"),
    ActionEntry("panel-back", "Focus the previous pane", ("Ctrl+Shift+G", "Shift+F6"),
        "Move the keyboard focus to the previous pane, or to the buttons",
        "focus_previous_pane"),
    # -- File
    ActionEntry("open", "Open a run …", ("Ctrl+O",),
        "Open a saved or recorded run and step through it", "ask_open", only_for=PROGRAM),
    ActionEntry("save", "Save the run …", ("Ctrl+S",),
        "Save this run to a file, with your actions and bookmarks", "ask_save", only_for=PROGRAM),
    ActionEntry("picture", "Export …", ("Ctrl+P",),
        "Export the bookmarked steps as slides or an animation, or the run as an HTML replay or "
        "image", "ask_export"),
    ActionEntry("close", "Close", ("Ctrl+W", "Ctrl+Q"),
        "End the run and close the window", "close"),
    # -- Help
    ActionEntry("controls", "All keys", ("?", "F1"),
        "Show all actions and their keys", "show_keys"),
)
# fmt: on
