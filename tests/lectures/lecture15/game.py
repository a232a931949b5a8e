"""The devices of the replication game, and predicates with which stories select their messages."""

from emulators.api.lectures import parts, peek

GATEWAY = 0
CLIENT_COUNT = 3
FIRST_NODE = GATEWAY + CLIENT_COUNT + 1
CLIENTS = range(GATEWAY + 1, FIRST_NODE)

REQUEST_CLASSES = {"read": "ClientReadRequest", "write": "ClientWriteRequest"}
RESPONSE_CLASSES = {"read": "ClientReadResponse", "write": "ClientWriteResponse"}

TAKEOVER_ROUNDS = 150
"""The time that the other nodes have to recover from a crash."""

FIRST_VALUES = frozenset({101, 102, 103, 201, 202, 203, 301, 302, 303})
"""The values of the first three writes of each provided client."""


def is_between_nodes(message):
    """Return whether a message goes from one node to another. Clients talk only to the gateway."""
    ends = (message.source, message.destination)
    return message.source != message.destination and GATEWAY not in ends


def spreads_value(message, values=FIRST_VALUES):
    """Return whether a message between two nodes contains one of `values`, at any depth."""
    if not is_between_nodes(message):
        return False
    # The server counts requests in `number` and `answers`, which may equal a value by chance.
    payload = [value for name, value in vars(message).items() if name not in ("number", "answers")]
    return any(type(part) is int and part in values for part in parts(payload))


def list_sends(story, class_name, since=0):
    """Return the send events of all messages of a class in a story, from the time `since` on."""
    return story.sent(lambda message: peek.is_a(message, class_name), since)


def lose_all_between_nodes(story):
    """Drop all messages between nodes from now on, and return the rule that does so."""
    return story.lose(is_between_nodes, "all messages between nodes")
