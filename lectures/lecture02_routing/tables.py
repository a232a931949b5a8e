"""Reads the routing tables of a program, whatever form it has given to their rows.

In the template, a row is the pair (next hop, distance). Students also swap the two, or use a
dictionary or a class of their own. The properties and the suite convert such rows to pairs first.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Mapping, Sequence
from typing import Any

from emulators.api.lectures import index_of, peek, table
from lectures.lecture02_routing.network import Network

INFINITY = 16
"""The distance that means "unreachable" (RFC 1058, section 3.2)."""

Tables = Mapping[int, Mapping[Any, Any]]
"""The routing table of each device, by its index."""


def is_pair(row: object) -> bool:
    """Return whether a row of a routing table is a list or a tuple with two items."""
    return isinstance(row, (list, tuple)) and len(row) == 2


def get_distance(row: Any) -> Any:
    """Return the distance in a (next hop, distance) pair. Any other row is returned unchanged."""
    if not is_pair(row):
        return row
    _next_hop, distance = row
    return distance


def read_tables(devices: Sequence[Any]) -> Tables:
    """Return the routing table of each device, with the rows as the program stores them."""
    return {index_of(device): table(device, "routing_table") for device in devices}


def make_table_reader(
    devices: Sequence[Any], network: Network
) -> Callable[[Mapping[Any, Any]], dict[Any, Any]]:
    """Return a function that converts the rows of a routing table to (next hop, distance) pairs.

    The form of a row is inferred from the tables of `devices`. A row that does not have that form
    is left unchanged.
    """
    tables = read_tables(devices)
    is_swapped = _has_distance_first(tables, network)
    hop_field, distance_field = _infer_field_names(tables, network)

    def convert_row(row: Any) -> Any:
        if isinstance(row, (list, tuple)):
            return row[::-1] if is_swapped else row
        fields = _get_numeric_fields(row)
        if hop_field in fields and distance_field in fields:
            return fields[hop_field], fields[distance_field]
        return row

    def read_table(rows: Mapping[Any, Any]) -> dict[Any, Any]:
        return {destination: convert_row(row) for destination, row in rows.items()}

    return read_table


def _has_distance_first(tables: Tables, network: Network) -> bool:
    """Return whether the program stores its rows as (distance, next hop).

    The rows for direct neighbors show that, since each must then be (1, neighbor). The result is
    False for a network without links.
    """
    has_links = False
    for device, rows in tables.items():
        for neighbor in network[device]:
            has_links = True
            if rows.get(neighbor) not in ((1, neighbor), [1, neighbor]):
                return False
    return has_links


def _infer_field_names(tables: Tables, network: Network) -> tuple[Hashable, Hashable]:
    """Guess the names of the next hop and the distance in rows that are dictionaries or objects.

    The next hop is the field that most often holds a neighbor. Of the others, the distance is the
    one that is most often 1 in the row for a neighbor. A name is None if there is no such field.
    """
    hop_scores: Counter[Hashable] = Counter()
    distance_scores: Counter[Hashable] = Counter()
    for device, rows in tables.items():
        for destination, row in rows.items():
            for name, number in _get_numeric_fields(row).items():
                # A field with a score of 0 is a candidate too.
                hop_scores.setdefault(name, 0)
                distance_scores.setdefault(name, 0)
                if number in network[device]:
                    hop_scores[name] += 1
                if number == 1 and destination in network[device]:
                    distance_scores[name] += 1

    hop_field = max(hop_scores, key=lambda name: hop_scores[name], default=None)
    distance_scores.pop(hop_field, None)
    distance_field = max(distance_scores, key=lambda name: distance_scores[name], default=None)
    return hop_field, distance_field


def _get_numeric_fields(row: Any) -> dict[Hashable, Any]:
    """Return the numbers in a row that is a dictionary or an object, by their names."""
    if isinstance(row, (list, tuple)):
        return {}
    fields = row if isinstance(row, dict) else peek.variables_of(row)
    return {
        name: value
        for name, value in fields.items()
        if isinstance(value, (int, float)) and not isinstance(value, bool)
    }
