"""The pane that shows the attributes and local variables of a device as a tree."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape
from typing import NamedTuple

from PyQt6.QtCore import QUrl

from emulators.support.base.device_names import NO_NAMES, Names, explain_indices
from emulators.ui.window.views.paragraph_view import HEADING_SEPARATOR, ParagraphView
from emulators.ui.window.views.rich_text import format_breakable, format_link, format_paragraph
from emulators.ui.window.widgets.labels import shorten_label
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import Theme
from emulators.views.visualization.description import DeviceView, StateLine
from emulators.views.visualization.narration.state import name_devices_in_route
from emulators.views.visualization.why_questions.question_parser import (
    format_question,
    make_line_subject,
)

StatePath = tuple[str, ...]
"""The names that lead from the root of the tree to a line, including that line's own name."""

_MAX_OLD_VALUE_LENGTH = 60
_MAX_UNWRAPPED_LENGTH = 20
"""An old value of up to this many characters stays on one line."""
_WHY_PREFIX = "why/"
"""The target of a link is the index of a line. With this prefix it asks why, and else it folds."""


class _Content(NamedTuple):
    """What the view shows. It is kept so that the view can show it again with other folds."""

    device: DeviceView
    theme: Theme
    names: Names


class StateView(ParagraphView):
    """Shows the state of a device as a tree, and highlights what the last step has changed.

    A click on a value asks why. A click on a name with children folds or unfolds them, but those
    that have changed stay visible.
    """

    asked = signal(object)

    def __init__(self) -> None:
        super().__init__(
            "State", "Attributes and local variables. Up and Down select one; Shift+Return asks why"
        )
        self._folded_paths: set[StatePath] = set()
        self._content: _Content | None = None
        self.anchorClicked.connect(self._on_link_clicked)
        self.describe_link = self._describe_state_link

    def show_state(self, device: DeviceView, theme: Theme, names: Names = NO_NAMES) -> None:
        """Show the state of a device, and scroll to the lines that have changed."""
        self._content = _Content(device, theme, names)
        paths = _list_paths(device.state)
        old_values = {change.line: change.before for change in device.changed}
        em = self.fontInfo().pixelSize()
        paragraphs: list[str] = []
        headings = []
        changed_paragraphs = []

        # The values refer to devices by their indices, even where the devices have names.
        if note := explain_indices([device.index], names):
            style = f"color:{theme.muted}"
            paragraphs.append(format_paragraph(escape(note), hanging_indent=em, style=style))
            headings.append("")

        value_color = theme.muted if device.is_down else theme.text
        for index in self._list_visible_lines(device, paths):
            path = paths[index]
            if index in old_values:
                changed_paragraphs.append(len(paragraphs))
            name = _format_name(device.state, index, theme, is_folded=path in self._folded_paths)
            line = device.state[index]
            value = _format_value(line.text, old_values.get(index), theme, names)
            value_link = format_link(f"{_WHY_PREFIX}{index}", value, value_color)
            paragraphs.append(format_paragraph(f"{name}  {value_link}", line.depth * em, em))
            headings.append(HEADING_SEPARATOR.join(path[:-1]))

        self.show_html("".join(paragraphs) or "Nothing to show", changed_paragraphs, headings)

    def _list_visible_lines(self, device: DeviceView, paths: Sequence[StatePath]) -> list[int]:
        """Return the indices of the lines that are not folded away, or that lead to a change."""
        paths_to_changes = set()
        for change in device.changed:
            changed_path = paths[change.line]
            paths_to_changes.add(changed_path)
            paths_to_changes.update(_list_ancestors(changed_path))
        return [
            index
            for index, path in enumerate(paths)
            if path in paths_to_changes or self._folded_paths.isdisjoint(_list_ancestors(path))
        ]

    def _on_link_clicked(self, url: QUrl) -> None:
        if self._content is None:
            return
        device, theme, names = self._content
        target = url.toString()
        index = int(target.removeprefix(_WHY_PREFIX))
        if target.startswith(_WHY_PREFIX):
            self.asked.emit(make_line_subject(device, index))
            return

        # Fold or unfold the line's children.
        path = _list_paths(device.state)[index]
        if path in self._folded_paths:
            self._folded_paths.remove(path)
        else:
            self._folded_paths.add(path)
        self.show_state(device, theme, names)

    def _describe_state_link(self, target: str) -> str:
        if self._content is None or not target.startswith(_WHY_PREFIX):
            return "Click to collapse or expand this"
        index = int(target.removeprefix(_WHY_PREFIX))
        subject = make_line_subject(self._content.device, index)
        return f"Click to ask: {format_question(subject, self._content.names)}"


def _list_paths(lines: Sequence[StateLine]) -> list[StatePath]:
    """Return the path of each line of a tree whose lines are in depth-first order."""
    paths = []
    path: StatePath = ()
    for line in lines:
        parent_path = path[: line.depth]
        path = (*parent_path, line.name)
        paths.append(path)
    return paths


def _list_ancestors(path: StatePath) -> list[StatePath]:
    """Return the paths of a line's ancestors, the outermost first."""
    return [path[:length] for length in range(1, len(path))]


def _format_name(lines: Sequence[StateLine], index: int, theme: Theme, *, is_folded: bool) -> str:
    """Return the name of a line as a link, which folds its children or, without any, asks why."""
    line = lines[index]
    name = escape(line.name)
    if line.is_function:
        name = f"<b>{name}</b>"
    has_children = index + 1 < len(lines) and lines[index + 1].depth > line.depth
    if not has_children:
        return format_link(f"{_WHY_PREFIX}{index}", name, theme.muted)
    arrow = "▸" if is_folded else "▾"
    return format_link(str(index), f"{arrow} {name}", theme.muted)


def _format_value(value: str, old_value: str | None, theme: Theme, names: Names) -> str:
    """Return a value as HTML. If there is an `old_value`, highlight it and say what it was."""
    html = format_breakable(name_devices_in_route(value, names))
    if old_value is None:
        return html
    note = _format_old_value(name_devices_in_route(old_value, names))
    return (
        f"<span style='background:{theme.lit}'>&nbsp;<b><u>{html}</u></b>&nbsp;</span>"
        f"  <span style='color:{theme.muted}'>{note}</span>"
    )


def _format_old_value(old_value: str) -> str:
    if not old_value:
        return "new"
    html = escape(shorten_label(old_value, _MAX_OLD_VALUE_LENGTH))
    if len(old_value) <= _MAX_UNWRAPPED_LENGTH:
        html = html.replace(" ", "&nbsp;")
    return f"was&nbsp;{html}"
