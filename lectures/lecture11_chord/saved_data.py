"""Reads what the nodes have stored, in the various forms that students give `saved_data`."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Missing, attribute, required

Item = tuple[Any, Any]
"""A guid and its data. The guid is None if the node has stored the data without it."""
RestingPuts = dict[int, list[Any]]
"""By device: the guids of the PUTs that it has received and not passed on."""


def list_saved_items(device: Any) -> list[Item]:
    """Return the (guid, data) pairs that a device stores.

    Raises `Missing` if a node in the ring has no `saved_data`. For a device outside the ring, such
    as the client, the result is then an empty list.
    """
    is_in_ring = attribute(device, "routing_data") is not None
    if is_in_ring:
        return parse_items(required(device, "saved_data"))
    return parse_items(attribute(device, "saved_data"))


def parse_items(stored: Any) -> list[Item]:
    """Return the (guid, data) pairs in `stored`, or an empty list if it is not a collection."""
    if isinstance(stored, dict):
        return [_parse_item(entry) for entry in stored.items()]
    if isinstance(stored, (list, tuple, set)):
        return [_parse_item(entry) for entry in stored]
    return []


def _parse_item(entry: Any) -> Item:
    """Return the guid and the data of one entry in a student's `saved_data`.

    The entry may be a pair in either order, or an object with the attributes `guid` and `data`,
    such as a message. A missing attribute gives None, so a bare string gives (None, None). A guid
    that is a string of digits is converted to an integer.
    """
    if not isinstance(entry, (tuple, list)) or len(entry) != 2:
        return attribute(entry, "guid"), attribute(entry, "data")
    guid, data = entry
    if type(guid) is str and type(data) is int:
        guid, data = data, guid
    if str(guid).isdecimal():
        guid = int(guid)
    return guid, data


def track_put(ended: RestingPuts, device: int, guid: Any, *, sent: bool) -> None:
    """Record that a device has received a PUT or, with `sent`, has passed it on.

    This updates `ended`, which maps each device to the guids of the PUTs that have ended there.
    """
    guids = ended.setdefault(device, [])
    if not sent:
        guids.append(guid)
    elif guid in guids:
        guids.remove(guid)


def list_saved_guids(device: Any, ended: RestingPuts) -> list[Any]:
    """Return the guids of the data that a device stores.

    Raises `Missing` if the device stores some data without its guid. `ended` is not used: it only
    gives this function the same signature as `original.infer_saved_guids`.
    """
    guids = [guid for guid, _ in list_saved_items(device)]
    if None in guids:
        raise Missing(type(device).__name__, "saved_data", "pairs (guid, data) in saved_data")
    return guids
