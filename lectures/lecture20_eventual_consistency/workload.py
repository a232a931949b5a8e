"""The requests that a user can make while stepping: updates of a replica, and gets and puts."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from emulators.api.lectures import ClientRequest, Workload
from lectures.lecture20_eventual_consistency.given import (
    GROCERIES,
    BaseCounter,
    BaseRegister,
    BaseSet,
    DataType,
    GrowingSet,
    Replica,
    Shopper,
    snapshot,
)

_ELEMENTS = (*GROCERIES, "milk", "eggs", "rice", "salt", "oil", "figs")
_DEFAULT_ELEMENT = _ELEMENTS[0]
_AMOUNTS = (1, 2, 5, 10)


def _build_update_request(
    method: str,
    data_types: tuple[type[DataType], ...],
    parameter: str,
    suggestions: Sequence[Any] | Callable[[Replica], Sequence[Any]],
) -> ClientRequest:
    """Return the request that calls an update method at replicas with one of these data types.

    `parameter` is the name of the method's only parameter. `suggestions` are the values that the
    user is offered for it, or a function that returns them for a replica.
    """

    def update(replica: Replica, argument: Any) -> None:
        replica.do_update(method, argument)

    def has_data_type(device: object) -> bool:
        return isinstance(device, Replica) and isinstance(device.data, data_types)

    return ClientRequest(update, values={parameter: suggestions}, to=has_data_type)


def _build_counter_request(method: str) -> ClientRequest:
    """Return the request to increment or to decrement a counter."""
    request = _build_update_request(method, (BaseCounter,), "amount", _AMOUNTS)
    return request._replace(words=f"{method} by {{amount}}", refuses=_explain_invalid_amount)


def _explain_invalid_amount(replica: Replica, amount: int) -> str:
    """Return why an amount is refused, or an empty string if it is valid.

    As a `refuses` callback, this also receives the replica, which it does not need.
    """
    if amount < 1:
        return f"an amount must be at least 1, not {amount}"
    return ""


def _suggest_elements_to_add(replica: Replica) -> Sequence[str]:
    """Return the elements that a user is offered for an add.

    A set that supports removal is always offered the same element, so that adds and removes
    conflict. A growing set is offered all elements.
    """
    if isinstance(replica.data, GrowingSet):
        return _ELEMENTS
    return [_DEFAULT_ELEMENT]


def _suggest_elements_to_remove(replica: Replica) -> Sequence[str]:
    """Return the element to offer for a remove: the set's first, or a default if it is empty."""
    elements = list(snapshot(replica.value()))
    return [str(elements[0])] if elements else [_DEFAULT_ELEMENT]


def _resend_data(replica: Replica) -> None:
    """Make a `SendOnce` replica send its whole state, as it does after an update."""
    replica.updated(None)  # There is no delta, since nothing has changed.


def _get_cart(client: Shopper) -> None:
    client.user_gets()


def _put_cart(client: Shopper, value: str) -> None:
    client.user_puts(value)


def _stop_random_updates(device: object) -> None:
    """Keep a replica from making updates of its own, so that only the user makes any."""
    if isinstance(device, Replica):
        device.dismiss_user()


WORKLOAD = Workload(
    {
        "increment": _build_counter_request("increment"),
        "decrement": _build_counter_request("decrement"),
        "write": _build_update_request("write", (BaseRegister,), "value", _ELEMENTS),
        "add": _build_update_request(
            "add", (BaseSet, GrowingSet), "element", _suggest_elements_to_add
        ),
        "remove": _build_update_request(
            "remove", (BaseSet,), "element", _suggest_elements_to_remove
        ),
        "share": ClientRequest(_resend_data, to=("SendOnce",), words="send its data again"),
        "get": ClientRequest(_get_cart, to=("Shopper",), words="get the cart"),
        "put": ClientRequest(_put_cart, values={"value": _ELEMENTS}, to=("Shopper",)),
    },
    clients=("Shopper",),
    stop=_stop_random_updates,
)
