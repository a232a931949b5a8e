"""The requests that a user can give a client in a live run: to pay, and to look at the chain."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, words
from lectures.lecture10_blockchain.chains import list_transactions

_TIMEOUT_ROUNDS = 20


def _send_payment(client: Any) -> None:
    """Make a client send a transaction.

    The method is looked up on the class, because a live run may have muted it on the instance.
    """
    type(client).send_transaction(client)


def _fetch_chain(client: Any) -> str:
    """Ask the client's miner for its chain, and describe the answer."""
    client.request_blockchain()
    answer = live.await_answer(client, lambda message: hasattr(message, "chain"), _TIMEOUT_ROUNDS)
    if answer is None:
        return "gets no answer from its miner"
    if hasattr(client, "confirmed"):  # The original client would start work of its own.
        client.handle_ingoing(answer)
    chain = getattr(answer.chain, "chain", answer.chain)  # It may be a whole `Blockchain`.
    blocks = words.plural(len(chain), "block")
    transactions = words.plural(len(list_transactions(chain)), "transaction")
    return f"sees {blocks}, {transactions}"


def _let_miner_rest(device: Any) -> None:
    """Override a miner's `may_stop`, so that the miner can be idle in a live run.

    The original method counts quiet rounds, which changes the miner's state in every round. The
    override calls it only once some client is done. Other devices are left as they are.
    """

    def may_stop() -> bool:
        return bool(device.miners_done) and type(device).may_stop(device)

    if hasattr(device, "miners_done") and hasattr(device, "may_stop"):
        device.may_stop = may_stop


def _keep_mining(miner: Any) -> None:
    """Let a miner that has stopped go on, as if no client had quit yet."""
    if hasattr(miner, "miners_done"):  # The original `run` would begin a second chain.
        miner.miners_done.clear()
        miner.run()


def _finish_client(device: Any) -> None:
    """Let a client send nothing more, wait until its transactions are in the chain, and quit."""
    if not hasattr(device, "my_miner"):
        return
    live.mute(device, "send_transaction")
    if hasattr(device, "confirmed"):
        device.is_done = lambda: device.confirmed == len(device.sent)
    device.run()


WORKLOAD = Workload(
    {
        "pay": ClientRequest(
            _send_payment,
            to=lambda device: hasattr(device, "send_transaction"),
            words="send a transaction",
        ),
        "look": ClientRequest(
            _fetch_chain,
            to=lambda device: hasattr(device, "request_blockchain"),
            words="ask for the chain",
        ),
    },
    clients=("BlockchainClient",),
    stop=_let_miner_rest,
    finish=_finish_client,
    resume=_keep_mining,
)
