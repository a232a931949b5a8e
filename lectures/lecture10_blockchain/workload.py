"""Workload of lecture 10: the transactions of clients, and their look at the chain."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live
from lectures.lecture10_blockchain.properties import counted, transactions

_PATIENCE = 20
"""Rounds for which a client waits for the chain."""


def _pay(client: Any) -> None:
    type(client).send_transaction(client)


def _look(client: Any) -> str:
    client.request_blockchain()
    answer = live.await_answer(client, lambda message: hasattr(message, "chain"), _PATIENCE)
    if answer is None:
        return "gets no answer from its miner"
    if hasattr(client, "confirmed"):  # the original client would go on with work of its own
        client.handle_ingoing(answer)
    chain = getattr(answer.chain, "chain", answer.chain)
    return (
        f"sees {counted(len(chain), 'block')}, {counted(len(transactions(chain)), 'transaction')}"
    )


def _stop(device: Any) -> None:
    """Let a miner rest: it counts quiet rounds only once a client is done."""
    if hasattr(device, "miners_done") and hasattr(device, "may_stop"):
        device.may_stop = lambda: bool(device.miners_done) and type(device).may_stop(device)


def _finish(device: Any) -> None:
    """Let a client wait until its transactions are in the chain, and quit."""
    if not hasattr(device, "my_miner"):
        return
    live.mute(device, "send_transaction")
    if hasattr(device, "confirmed"):
        device.is_done = lambda: device.confirmed == len(device.sent)
    device.run()


OF_CLIENTS = Workload(
    {
        "pay": ClientRequest(
            _pay, to=lambda device: hasattr(device, "send_transaction"), words="send a transaction"
        ),
        "look": ClientRequest(
            _look,
            to=lambda device: hasattr(device, "request_blockchain"),
            words="ask for the chain",
        ),
    },
    clients=("BlockchainClient",),
    stop=_stop,
    finish=_finish,
)
