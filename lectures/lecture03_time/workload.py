"""The workloads of lecture 3: a user can send chat messages, or read and synchronize a clock."""

from functools import partial
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live
from emulators.api.students import invoke, respond
from lectures.lecture03_time.chat import Chatter
from lectures.lecture03_time.time_service import TimeServer

_SYNCHRONIZE_TIMEOUT = 5.0
"""The seconds for which a request to synchronize waits until the client pauses."""


# -- logical clocks


def _send_chat(chatter: Chatter, receiver: int) -> None:
    """Send a stamped message, and update the device's comparisons of all the stamps it knows."""
    chatter._send(receiver)
    chatter._compare()


def _receive_chat(chatter: Chatter) -> None:
    """Wait for one message, stamp its receipt, and update the device's comparisons of stamps."""
    chat = chatter.medium.wait_for_message()
    if chat is not None:
        chatter._receive(chat)
        chatter._compare()


def _receive_chats_forever(chatter: Chatter) -> None:
    while True:
        _receive_chat(chatter)


_SEND = ClientRequest(
    _send_chat,
    {"receiver": live.others},
    to=("Chatter",),
    words="send a message to device {receiver}",
    refuses=live.not_another,
)
CHAT_WORKLOAD = Workload(
    {"send": _SEND}, clients=("Chatter",), idle=_receive_chat, finish=_receive_chats_forever
)


# -- physical clocks


def _read_clock(client: Any) -> None:
    """Record a reading of the client's corrected clock, to the millisecond."""
    invoke(client, "clock")
    respond(client, round(client.corrected_time(), 3))


def _take_synchronize_request(client: Any) -> bool:
    """Return whether a client has been asked to synchronize, and remove that request."""
    return bool(vars(client).pop("is_asked", False))


def _pause_until_asked(client: Any, seconds: float) -> None:
    """Wait like `TimeClient.pause`, but return early if the client is asked to synchronize."""
    deadline = client.medium.now + seconds
    while client.medium.now < deadline and not _take_synchronize_request(client):
        client.medium.wait_for_next_round()
        client.medium.receive_all()


def _synchronize(client: Any) -> str:
    """Make a client synchronize its clock now, by cutting short its current or next pause.

    Returns an empty string on success, and a note for the user if the client does not pause in
    time.
    """
    deadline = client.medium.now + _SYNCHRONIZE_TIMEOUT
    client.is_asked = True
    # The client removes the attribute when it ends its pause, in `_pause_until_asked`.
    while hasattr(client, "is_asked") and client.medium.now < deadline:
        client.medium.wait_for_next_round()
    was_ignored = _take_synchronize_request(client)
    # Recordings store these words, and a replay compares them.
    return "does not wait in self.pause, and goes on as before" if was_ignored else ""


def _hand_control_to_user(device: Any) -> None:
    """Stop the periodic readings of a client, and let the user end its pauses."""
    is_client = hasattr(device, "_read_clock")
    if is_client:
        live.mute(device, "_read_clock")
        device.pause = partial(_pause_until_asked, device)


def _answer_request(server: TimeServer) -> None:
    request = server.medium.wait_for_message()
    if request is not None:
        server.handle(request)


_CLIENT_CLASSES = ("TimeClient",)
CLOCK_WORKLOAD = Workload(
    {
        "read": ClientRequest(_read_clock, to=_CLIENT_CLASSES, words="read the clock"),
        "synchronize": ClientRequest(
            _synchronize, to=_CLIENT_CLASSES, words="synchronize the clock", only_live=True
        ),
    },
    # The workload replaces the server's `run`, which would end the whole run after a minute.
    clients=("TimeServer",),
    idle=_answer_request,
    stop=_hand_control_to_user,
    from_start=True,
)
