"""Formats the logs of all servers as a table, which reports show below a violation."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Any

from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.server_state import ServerState, read_state

_MAX_COLUMNS = 8
_MAX_COMMAND_WIDTH = 12
_LEGEND = "(an entry is command:term; those before | are committed)"


def format_logs(
    devices: Iterable[Any], crashed: Collection[int] = (), around: int | None = None
) -> str:
    """Return a table with the logs of those devices that are servers.

    `crashed` has the indices of the servers that are down. Long logs are cut to the entries near
    the index `around`.
    """
    states = [read_state(device) for device in devices if isinstance(device, BaseServer)]
    return format_log_table(states, crashed, around)


def format_log_table(
    servers: Iterable[ServerState], crashed: Collection[int] = (), around: int | None = None
) -> str:
    """Return a table with a row for each server. `crashed` has the indices of those that are down.

    Long logs are cut to the entries near the index `around`. By default, that is the first index at
    which the logs differ.
    """
    states = sorted(servers, key=lambda state: state.device)
    indices = _choose_indices(states, around)
    rows = [_build_row(state, indices, is_crashed=state.device in crashed) for state in states]
    if not indices:
        return _align_columns(rows)
    # The columns are: name, role, term, omitted start, one for each index, and omitted end.
    header = ["", "", "index", "", *map(str, indices), ""]
    table = _align_columns([header, *rows])
    return f"{table}\n{_LEGEND}"


def _choose_indices(states: Sequence[ServerState], center: int | None) -> range:
    """Return the log indices that get a column: a window around `center`, within the logs.

    By default, the center is where the logs first differ. Empty logs give an empty range.
    """
    last_index = max((state.last_index for state in states), default=0)
    if center is None:
        center = _find_first_difference(states, last_index)
    centered_start = center - _MAX_COLUMNS // 2
    latest_start = last_index - _MAX_COLUMNS + 1
    start = max(1, min(centered_start, latest_start))
    return range(start, min(start + _MAX_COLUMNS, last_index + 1))


def _find_first_difference(states: Sequence[ServerState], last_index: int) -> int:
    """Return the first index at which the logs differ, or `last_index` if they are all equal."""
    for index in range(1, last_index + 1):
        terms = {state.term_at(index) for state in states if index > state.snapshot_index}
        if len(terms) > 1:
            return index
    return last_index


def _build_row(state: ServerState, indices: range, is_crashed: bool) -> list[str]:
    """Return a server's cells: its name, role and term, and its entries at these indices.

    The cells just before and after the entries stand for the parts of the log that are left out.
    """
    role = "crashed" if is_crashed else state.role
    prefix = "…" if indices.start > 1 else ""
    if indices and state.commit_index < indices.start:
        prefix += "|"  # The bar that ends the committed entries lies before the window.
    cells = [_format_cell(state, index) for index in indices]
    suffix = f"… up to {state.last_index}" if state.last_index >= indices.stop else ""
    if suffix and state.commit_index >= indices.stop:  # The bar lies after the window.
        committed = f"… up to {state.commit_index} |"
        suffix = committed if state.commit_index == state.last_index else f"{committed} {suffix}"
    return [f"device {state.device}", role, f"term {state.term}", prefix, *cells, suffix]


def _format_cell(state: ServerState, index: int) -> str:
    """Return the text for a server's entry at an index, with a bar after the last committed one."""
    entry = state.entry_at(index)
    if entry is not None:
        command = str(entry)[:_MAX_COMMAND_WIDTH]
        text = f"{command}:{entry.term}"
    elif index <= state.snapshot_index:
        text = "snapshot"
    else:
        text = ""
    return f"{text} |" if index == state.commit_index else text


def _align_columns(rows: Sequence[Sequence[str]]) -> str:
    """Join rows of cells into a left-aligned table, leaving out the columns that are empty."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = []
    for row in rows:
        cells = [cell.ljust(width) for cell, width in zip(row, widths, strict=True) if width > 0]
        lines.append("  ".join(cells).rstrip())
    return "\n".join(lines)
