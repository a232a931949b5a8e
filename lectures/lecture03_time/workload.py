"""Workload of lecture 3: messages that get stamps, and the user of a physical clock."""

from functools import partial
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live
from emulators.api.students import invoke, respond
from lectures.lecture03_time.chat import Chatter
from lectures.lecture03_time.time_service import TimeServer


def _send(chatter: Chatter, receiver: int) -> None:
    chatter._send(receiver)
    chatter._compare()


def _listen(chatter: Chatter) -> None:
    if (chat := chatter.medium.wait_for_message()) is not None:
        chatter._receive(chat)
        chatter._compare()


def _listen_on(chatter: Chatter) -> None:
    while True:
        _listen(chatter)


_SEND = ClientRequest(
    _send,
    {"receiver": live.others},
    to=("Chatter",),
    words="send a message to device {receiver}",
    refuses=live.not_another,
)
OF_CHAT = Workload({"send": _SEND}, clients=("Chatter",), idle=_listen, finish=_listen_on)


def _read(client: Any) -> None:
    invoke(client, "clock")
    respond(client, round(client.corrected_time(), 3))


def _pause(client: Any, seconds: float) -> None:
    """Do what `TimeClient.pause` does, but only as long as nobody asks to synchronize."""
    end, client.is_pausing = client.medium.now + seconds, True
    while client.is_pausing and client.medium.now < end:
        client.medium.wait_for_next_round()
        client.medium.receive_all()
    client.is_pausing = False


def _synchronize(client: Any) -> None:
    client.is_pausing = False


def _is_busy(client: Any) -> str:
    busy = f"device {client.index} does not wait in self.pause at this step; step on first"
    return "" if getattr(client, "is_pausing", False) else busy


def _stop(device: Any) -> None:
    if hasattr(device, "_read_clock"):
        live.mute(device, "_read_clock")
        device.pause = partial(_pause, device)


def _answer(server: TimeServer) -> None:
    if (request := server.medium.wait_for_message()) is not None:
        server.handle(request)


_CLIENTS = ("TimeClient",)
OF_CLOCKS = Workload(
    {
        "read": ClientRequest(_read, to=_CLIENTS, words="read its clock"),
        "synchronize": ClientRequest(
            _synchronize,
            to=_CLIENTS,
            words="synchronize its clock",
            refuses=_is_busy,
            only_live=True,
        ),
    },
    clients=("TimeServer",),  # whose `run` would end the whole run after a minute
    idle=_answer,
    stop=_stop,
    from_start=True,
)
