"""Rule 4 of GFS, judged by what the replicas hold at the moment when a client is told ok."""

from __future__ import annotations

from emulators.api.lectures import Event, attribute
from lectures.lecture08_gfs.properties import Acknowledged, Request, as_text, content


class StoredWhenAcknowledged(Acknowledged):
    """Property of acknowledged records, for which it is not enough that a replica has received one.

    A replica must have stored the record, not just received it, and the primary must have heard
    from that replica. The primary may store its own copy right after it replies. A reply that is
    neither `ok` nor `fail` counts as `ok`, unless a client retries after receiving it. A replica
    that has crashed is not checked.
    """

    events_only = True
    watches = ("localchunks",)

    def __init__(self) -> None:
        super().__init__()
        self.held: dict[int, dict[object, str]] = {}  # server -> handle -> content
        self.stored: dict[int, dict[Request, int]] = {}  # a replica's count when it stored each

    def on_change(self, event: Event) -> None:
        """Note what a server holds, and since when."""
        server = event.device
        chunks = attribute(self.device[server], "localchunks")
        if not isinstance(chunks, dict):
            return
        self.held[server] = {handle: as_text(content(copy)) for handle, copy in chunks.items()}
        stored = self.stored.setdefault(server, {})
        for request in self.numbers:
            if request not in stored and self._holds(server, request):
                stored[request] = self.heard_from(server, server)

    def _holds(self, server: int, request: Request) -> bool:
        _, record, handle = request
        return record in self.held[server].get(handle, "")

    def doubt(self, server: int, request: Request) -> str:
        """Return why a server cannot say that all replicas hold a record, or an empty text."""
        if doubt := super().doubt(server, request):
            return doubt
        for replica in self.replicas_for(request):
            if replica == server or replica not in self.held:
                continue
            if not self._holds(replica, request):
                return f"device {replica} does not hold it"
            if self.heard_from(server, replica) < self.stored[replica].get(request, 0):
                return f"it has not heard that device {replica} has it"
        return ""
