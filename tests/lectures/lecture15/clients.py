"""Lets a story decide which operations the provided clients perform, and at which nodes.

The run has to set `IDLE_CLIENTS`, so that the clients do nothing by themselves.
"""

from itertools import cycle, islice

from emulators.api.lectures import about
from tests.lectures.lecture15.game import (
    CLIENTS,
    FIRST_NODE,
    GATEWAY,
    REQUEST_CLASSES,
    RESPONSE_CLASSES,
    list_sends,
)

IDLE_CLIENTS = {"LONGEST_BREAK": 10**9}
"""The settings with which a client pauses for the whole run before its first operation."""

OPERATION_SECONDS = 9
"""Every operation ends within this time, because a client gives up sooner."""
FORWARDING_SECONDS = 0.15
"""The time in which a request reaches the gateway, and is forwarded."""
ATTEMPTS = 15
"""A node need not answer every request, so a story repeats an operation up to this often."""


class ClientDriver:
    """Directs the provided clients and their gateway in a story.

    An `operation` is "read" or "write". If the nodes have a leader, the gateway sends every request
    there, whichever node the story has chosen.
    """

    def __init__(self, story):
        self.story = story
        self.nodes = list(range(FIRST_NODE, len(story.devices)))
        story.call("client", CLIENTS)
        story.call("node", self.nodes)
        if not self._can_be_directed():
            story.nothing_to_judge("the gateway or the clients differ from the template")

    def _can_be_directed(self):
        """Return whether the gateway and the clients have the members that this class uses."""
        if not hasattr(self.story.device(GATEWAY), "next_node"):
            return False
        client = self.story.device(CLIENTS[0])
        return all(hasattr(client, name) for name in ("read", "write", "last"))

    def list_other_nodes(self, node):
        return [other for other in self.nodes if other != node]

    def is_idle(self, client):
        """Return whether a client is free to begin an operation.

        While the provided client waits for a response, its attribute `last` ends with "…".
        """
        return not str(self.story.device(client).last).endswith("…")

    def list_idle_clients(self):
        return [client for client in CLIENTS if self.is_idle(client)]

    # -- operations

    def begin(self, operation, node):
        """Let the first idle client begin an operation at a node, and return that client."""
        story = self.story
        idle_clients = story.wait(OPERATION_SECONDS, lambda _devices: self.list_idle_clients())
        if not idle_clients:
            story.nothing_to_judge("all clients wait")
        client = idle_clients[0]
        with story.told_as(f"{story.name(client)} starts to {operation}"):
            self._route_next_request(node)
            story.cue(client, operation)
            if self.is_idle(client):
                story.nothing_to_judge("the clients do not show that they wait")
            story.wait(FORWARDING_SECONDS)
        return client

    def _route_next_request(self, node):
        """Advance the gateway, which takes the nodes in turn, until `node` is the next one."""
        # Each call of `next_node` advances the gateway, so stop at the node just before `node`.
        previous_node = self.nodes[self.nodes.index(node) - 1]
        for _ in self.nodes:
            if self.story.cue(GATEWAY, "next_node") == previous_node:
                break

    def perform(self, operation, node, within=OPERATION_SECONDS):
        """Begin an operation at a node, and wait up to `within` seconds for its end."""
        client = self.begin(operation, node)
        self.wait_for(client, within)

    def wait_for(self, client, within):
        """Wait up to `within` seconds for the end of a client's operation."""
        self.story.wait(within, lambda _devices: self.is_idle(client))

    def wait_for_all(self):
        """Wait for the end of all operations."""
        self.story.wait(OPERATION_SECONDS, lambda _devices: all(map(self.is_idle, CLIENTS)))

    def read_everywhere(self):
        """Wait for the end of all operations, and then let each node serve a read."""
        self.wait_for_all()
        for node in self.nodes:
            self.begin("read", node)
        self.wait_for_all()

    def require_answer(self, operation, nodes):
        """Fail the case unless an operation is answered within `ATTEMPTS` attempts.

        The attempts go to each of the `nodes` in turn.
        """
        story = self.story
        start_time = story.now
        for node in islice(cycle(nodes), ATTEMPTS):
            self.perform(operation, node, within=3)
            requests = list_sends(story, REQUEST_CLASSES[operation], since=start_time)
            if any(self._is_answered(request) for request in requests):
                return
        is_node_missing = len(nodes) < len(self.nodes)
        story.fail(
            f"none of {ATTEMPTS} {operation}s at {story.name(*nodes)} is answered",
            f"a {operation} is answered",
            hint="no single node may be indispensable" if is_node_missing else "",
            about=about.missing(nodes[0], RESPONSE_CLASSES[operation]),
        )

    def _is_answered(self, request):
        """Return whether `request` is a client's send to which the gateway has since responded."""
        if request.device not in CLIENTS:
            return False
        # The gateway sends a client nothing but responses.
        gateway_sends = self.story.sent(lambda message: message.source == GATEWAY)
        return any(
            send.envelope.destination == request.device and send.time > request.time
            for send in gateway_sends
        )
