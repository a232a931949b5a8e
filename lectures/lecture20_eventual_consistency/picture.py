"""How a run of lecture 20 is drawn: the positions and roles of devices, and the message labels.

The provided classes show their own values through `appearance`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence, Sized
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments

_HOME_POSITIONS = [(0.1, 0.1), (0.5, 0.0), (0.9, 0.1)]
_STAND_IN_POSITIONS = [(0.3, 1.0), (0.7, 1.0)]
_NODE_POSITIONS = _HOME_POSITIONS + _STAND_IN_POSITIONS
_CLIENT_Y = 0.55
_PROVIDED_FIELDS = ("index", "number_of_replicas")


# -- devices


def _annotate_device(device: object) -> dict[str, Any]:
    """Return an annotation with the role of a device in Dynamo. A replica gets none."""
    if peek.is_a(device, "StorageNode"):
        index = peek.index(device) or 0
        is_home = index < len(_HOME_POSITIONS)
        return {"role": "home" if is_home else "stand-in"}
    if peek.is_a(device, "Shopper"):
        return {"role": "client"}
    return {}


def _arrange_devices(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the position of each device, or an empty list for the default layout.

    Replicas form a column, so that their contents are easy to compare. Dynamo has its home nodes at
    the top, its stand-ins at the bottom, and its clients in between.
    """
    if all(peek.is_a(device, "Replica") for device in devices):
        from emulators.api.lectures import layout

        return list(layout.column(devices))
    client_count = sum(1 for device in devices if peek.is_a(device, "Shopper"))
    node_count = len(devices) - client_count
    if client_count == 0 or node_count != len(_NODE_POSITIONS):
        return []
    gap_count = max(1, client_count - 1)
    client_positions = [(number / gap_count, _CLIENT_Y) for number in range(client_count)]
    return _NODE_POSITIONS + client_positions


# -- labels


def _label_state(message: Any) -> str:
    """Label a message that carries a state or a delta with the attributes of its data.

    The value of the data would not do as a label, because it does not show removals.
    """
    data = message.data
    fields = {name: data[name] for name in data if name not in _PROVIDED_FIELDS}
    if any(_is_collection(value) for value in fields.values()):
        # Leave out empty fields. Leave out integers too, since next to a collection they most
        # likely just number the tags.
        fields = {name: value for name, value in fields.items() if value and type(value) is not int}
    if not fields:
        return f"Empty {message.class_name.lower()}"
    contents = "; ".join(f"{name} {_format_field(value)}" for name, value in fields.items())
    return f"{message.class_name} ({contents})"


def _is_collection(value: object) -> bool:
    return isinstance(value, Sized) and not isinstance(value, str)


def _format_field(value: Any) -> str:
    """Format pairs of an element and a tag as ``milk, 2 × tea``, and anything else with `repr`."""
    elements = _list_tagged_elements(value)
    if not elements:
        return repr(value)
    counts = Counter(_format_element(element) for element in elements)
    parts = []
    for element, count in sorted(counts.items()):
        parts.append(element if count == 1 else f"{count} × {element}")
    return ", ".join(parts)


def _list_tagged_elements(value: Any) -> list[str]:
    """Return the elements in a collection of (element, tag) pairs.

    `value` is an attribute of a student's data type, and may have any shape. The result is empty
    unless it consists of pairs whose first items are strings.
    """
    try:
        pairs = list(value)
        if any(isinstance(pair, str) for pair in pairs):
            return []  # A string of two letters would unpack like a pair.
        elements = [element for element, _tag in pairs]
    except LookupError, TypeError, ValueError:
        return []
    if all(isinstance(element, str) for element in elements):
        return elements
    return []


def _format_element(element: object) -> str:
    """Format an element of a set. The empty string is quoted to make it visible."""
    return str(element) or '""'


def _label_elements(elements: Any) -> str:
    """Label the snapshot of a set, as in ``{jam, tea}``."""
    return "{" + ", ".join(_format_element(element) for element in elements) + "}"


def _format_versions(message: Any) -> str:
    """List the values of the versions in a message, without their vectors."""
    return ", ".join(str(version.value) for version in message.versions) or "nothing"


def _label_store(store: Any) -> str:
    """Label a request to store a version, with the home nodes in its hint, if it has any."""
    label = f"Store #{store.request} ({store.version.value})"
    if not store.hint:
        return label
    home_nodes = ", ".join(map(str, store.hint))
    return f"{label} for {home_nodes}"


def _create_key_moments() -> KeyMoments:
    """Create the finder of key moments. It is imported late, since it loads the provided code."""
    from lectures.lecture20_eventual_consistency.key_moments import ReplicaMoments

    return ReplicaMoments()


PICTURE = Picture(
    results=dict.fromkeys(("value", "versions"), "{devices} ended with {value}"),
    key_moments=_create_key_moments,
    hidden_timers=("Watched._keep_looking", "Replica._use"),
    places=_arrange_devices,
    marks=_annotate_device,
    sentences={
        "value": "{device} now shows {value}",
        "versions": "{device} stores {value}",
        "invoke:add": "{device} adds {value}",
        "invoke:remove": "{device} removes {value}",
        "invoke:increment": "{device} increments by {value}",
        "invoke:decrement": "{device} decrements by {value}",
        "invoke:write": "{device} writes {value}",
        "invoke:get": "{device} asks for the cart",
        "invoke:put": "{device} starts to put {value}",
        "respond:add": "{device} has added {value} and shows {result}",
        "respond:remove": "{device} has removed {value} and shows {result}",
        "respond:increment": "{device} has incremented by {value} and shows {result}",
        "respond:decrement": "{device} has decremented by {value} and shows {result}",
        "respond:write": "{device} has written {value}",
        "respond:get": "{device} finds {result} in the cart",
        "respond:put": "{device} has put {value}",
    },
    labels={
        "State": _label_state,
        "Delta": _label_state,
        "Elements": _label_elements,
        "Version": "{value} {vector}",
        "Fetch": "Fetch #{request}",
        "Store": _label_store,
        "Answer": lambda answer: f"Answer #{answer.request} ({_format_versions(answer)})",
        "Offer": lambda offer: f"Offer {_format_versions(offer)}",
        "Taken": lambda taken: f"Taken {_format_versions(taken)}",
    },
)
