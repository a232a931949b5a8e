"""Picture of lecture 20: the value of each replica, and the parts of the nodes in the bonus."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence, Sized
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments

_PARTS = ("home", "home", "home", "stand-in", "stand-in")


def _marks(device: object) -> dict[str, Any]:
    if peek.is_a(device, "StorageNode"):
        return {"role": _PARTS[min(peek.index(device) or 0, len(_PARTS) - 1)]}
    return {"role": "client"} if peek.is_a(device, "Shopper") else {}


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the home nodes at the top, the stand-ins at the bottom, and the clients between.

    Replicas stand one below the other, so that what they hold can be compared.
    """
    if all(peek.is_a(device, "Replica") for device in devices):
        from emulators.api.lectures import layout

        return [*layout.column(devices)]
    clients = sum(peek.is_a(device, "Shopper") for device in devices)
    if not clients or len(devices) - clients != len(_PARTS):
        return []
    between = [(number / max(1, clients - 1), 0.55) for number in range(clients)]
    return [(0.1, 0.1), (0.5, 0.0), (0.9, 0.1), (0.3, 1.0), (0.7, 1.0), *between]


# -- labels

_PROVIDED_FIELDS = ("index", "number_of_replicas")


def _label_state(message: Any) -> str:
    """Return what a state holds, and not its value, in which a removal would not be seen."""
    data = message.data
    fields = {name: data[name] for name in data if name not in _PROVIDED_FIELDS}
    if any(isinstance(value, Sized) and not isinstance(value, str) for value in fields.values()):
        # Beside collections, a single number only counts tags.
        fields = {name: value for name, value in fields.items() if value and type(value) is not int}
    if not fields:
        return f"Empty {message.class_name.lower()}"
    contents = "; ".join(f"{name} {_format_contents(value)}" for name, value in fields.items())
    return f"{message.class_name} ({contents})"


def _format_contents(value: Any) -> str:
    """Return pairs of an element and a tag as ``milk, 2 × tea``, and anything else as it is."""
    try:
        elements = [element for element, _tag in _items_of(value)]
    except (LookupError, TypeError, ValueError):
        return repr(value)
    if not elements or not all(isinstance(element, str) for element in elements):
        return repr(value)
    counts = Counter(element or '""' for element in elements)
    return ", ".join(
        element if count == 1 else f"{count} × {element}"
        for element, count in sorted(counts.items())
    )


def _items_of(collection: Any) -> list[Any]:
    """Return the items of a collection, unless they are strings, which unpack into letters."""
    items = list(collection)
    if any(isinstance(item, str) for item in items):
        raise TypeError("not a collection of pairs")
    return items


def _label_elements(elements: Any) -> str:
    return "{" + ", ".join(str(element) or '""' for element in elements) + "}"


def _format_versions(message: Any) -> str:
    return ", ".join(str(version.value) for version in message.versions) or "nothing"


def _label_store(store: Any) -> str:
    label = f"Store #{store.request} ({store.version.value})"
    return f"{label} for {', '.join(map(str, store.hint))}" if store.hint else label


def _key_moments() -> KeyMoments:
    from lectures.lecture20_eventual_consistency.key_moments import ReplicaMoments

    return ReplicaMoments()


PICTURE = Picture(
    key_moments=_key_moments,
    hidden_timers=("Watched._keep_looking", "Replica._use"),
    places=_places,
    marks=_marks,
    sentences={
        "value": "{device} now shows {value}",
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
