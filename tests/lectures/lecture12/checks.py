"""The checks of the suite of lecture 12: requests are flooded and arrive, and the run ends.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from emulators.api.lectures import about, frozen, words
from lectures.lecture12_aodv.discovery import list_informed_replies
from lectures.lecture12_aodv.hops import (
    ADDRESS_FIELDS,
    DATA,
    REPLY,
    REQUEST,
    find_early_quitters,
    get_neighbors,
    list_discovery_hops,
    list_hops,
    list_original_requests,
    locate_stalled_discovery,
)
from lectures.lecture12_aodv.offline_devices import drop_excused_hops
from lectures.lecture12_aodv.original_checks import all_data_arrives, excuse_running_devices
from lectures.lecture12_aodv.properties import DataArrives
from lectures.lecture12_aodv.rules import FloodRule

DISTANT_DATA_HINT = "some data has to be for a device that is not a neighbor of its sender"

# -- task 2: the request


def somebody_asks(run):
    """Devices ask for routes."""
    if list_original_requests(run):
        return None
    reason = "no device sends an AodvRreqMessage with its own index as `first`"
    hint = "rule 1: a device that has data but no route asks all its neighbors"
    return run.wrong(reason, hint=hint, about=about.missing(None, REQUEST))


def floods_end(run):
    """No device keeps sending the same request to the same neighbor."""
    # Unlike the property alone, `list_hops` finds `first` and `last` whatever they are called.
    rule = FloodRule()
    for hop in list_hops(run, "send", REQUEST):
        rule.count(hop.event, hop.first, hop.last)
    return rule.violation


def own_requests_are_dropped(run):
    """A device drops its own request if that comes back to it."""

    def read_fields(hop):
        fields = hop.event.envelope.fields
        return {(name, frozen(fields[name])) for name in fields.keys() - ADDRESS_FIELDS}

    requests = list_original_requests(run)
    for echo in list_hops(run, "receive", REQUEST):
        if echo.device != echo.first:
            continue
        sends = [request for request in requests if request.ends == echo.ends]
        earlier_fields = [read_fields(send) for send in sends if send.event.time < echo.event.time]
        # This leaves out what has changed on the way, such as a hop count. It keeps the broadcast
        # id, which tells a copy from a new attempt.
        request_id = read_fields(echo) & set().union(*earlier_fields)
        for send in sends:
            if (
                request_id
                and send.event.time == echo.event.time
                and request_id <= read_fields(send)
            ):
                return run.wrong(
                    f"device {echo.device} receives its own request, and sends it out again",
                    echo.event,
                    send.event,
                    hint="rule 2: a device drops any request that it has seen, including its own",
                    about=about.message(send.event),
                )
    return None


def requests_arrive(run):
    """Every route request reaches its destination, unless a device with a route answers it."""
    lost_requests = list_lost_requests(run)
    if not lost_requests:
        return None
    if not run.is_original:
        return build_lost_request_violation(run, lost_requests[0])
    # The original course lets a device go offline, which excuses the requests that it blocks.
    if unexcused_requests := drop_excused_hops(run, lost_requests, deaf_to=[REQUEST]):
        return build_lost_request_violation(run, unexcused_requests[0])
    if lost_requests == list_original_requests(run):
        return run.nothing_to_judge("no request had a route")
    return None


def a_request_is_forwarded(run):
    """A request for a device that is out of range is passed on."""
    if any(hop.device != hop.first for hop in list_hops(run, "send", REQUEST)):
        return None
    reason = "no device ever forwards the request of another one"
    return run.wrong(reason, hint=DISTANT_DATA_HINT, about=about.missing(None, REQUEST))


def no_request_is_lost(run):
    """Every route request reaches its destination or is answered."""
    # Unlike `requests_arrive`, this takes no offline device as an excuse.
    return "a request is lost" if list_lost_requests(run) else None


def list_lost_requests(run):
    """Return the requests that neither reach their destination nor are answered on its behalf.

    An answer counts only if its sender can really know a route to the destination.
    """
    receipts = list_hops(run, "receive", REQUEST)
    arrived_ends = {hop.ends for hop in receipts if hop.device == hop.last}
    stopped_requests = [hop for hop in list_original_requests(run) if hop.ends not in arrived_ends]
    if not stopped_requests:  # Replies belong to the next task, so read them only if necessary.
        return []
    answered_ends = {reply.ends for reply in list_informed_replies(run)}
    return [request for request in stopped_requests if request.ends not in answered_ends]


def build_lost_request_violation(run, request):
    """Return the violation for a request that does not arrive, with its likeliest cause."""
    event, first, last = request
    reason = f"the request of {first} for {last} does not reach device {last}"
    if early_quitters := sorted(find_early_quitters(run)):
        reason += f"; {words.devices(early_quitters)} ended without a QuitMessage"
        return run.wrong(reason, event, at_end=True, about=about.device(early_quitters[0]))
    if receipt := find_dead_end(run, request):
        hint = (
            f"it is new to device {receipt.device}, which forwards no request of {first} for {last}"
        )
        subject = about.ignored(receipt.event)
        return run.wrong(reason, event, receipt.event, hint=hint, at_end=True, about=subject)
    return run.wrong(reason, event, at_end=True, about=locate_stalled_discovery(run, request))


def find_dead_end(run, request):
    """Return the receipt at which the flood of a request has wrongly stopped, or None.

    That is the first receipt by a device that does not forward the request, although it has a
    neighbor that the request never reaches.
    """
    receipts = list_discovery_hops(run, "receive", REQUEST, request)
    senders = {hop.device for hop in list_discovery_hops(run, "send", REQUEST, request)}
    reached_devices = senders | {receipt.device for receipt in receipts}
    for receipt in receipts:
        if receipt.device in senders:
            continue
        unreached_neighbors = get_neighbors(run, receipt.device) - reached_devices
        if unreached_neighbors:
            return receipt
    return None


# -- task 3: the reply and the data


def choose_arrival_check(submission):
    """Return the check that all data arrives, in the form that suits the submission's template."""
    return all_data_arrives if submission.is_original else DataArrives


def data_is_relayed(run):
    """Some data is for a device that is out of range, and takes more than one hop."""
    if any(hop.receiver not in (hop.device, hop.last) for hop in list_hops(run, "send", DATA)):
        return None
    reason = "no data ever takes more than one hop"
    return run.wrong(reason, hint=DISTANT_DATA_HINT, about=about.missing(None, DATA))


def a_request_is_answered(run):
    """A route request is answered with a route reply."""
    for send in run.trace.of("send"):
        # A message of the student's own class may be a reply too.
        if send.envelope.cls.__name__ not in (REQUEST, DATA, "QuitMessage"):
            return None
    hint = "a destination need not have data of its own, so only its reply shows the route"
    return run.wrong("no device ever sends a reply", hint=hint, about=about.missing(None, REPLY))


def most_data_arrives(run):
    """The data of more than half of the devices arrives."""
    arrivals = {
        (hop.last, repr(hop.event.envelope.field("data")))
        for hop in list_hops(run, "receive", DATA)
        if hop.device == hop.last
    }
    if 2 * len(arrivals) > run.config.devices:
        return None
    reason = f"the data of {len(arrivals)} of {run.config.devices} devices arrives"
    return run.wrong(reason, at_end=True, about=about.missing(None, DATA))


def the_run_ends(run):
    """Every device ends once all data has arrived."""
    ended_devices = {event.device for event in run.trace.of("end")}
    running_devices = set(range(run.config.devices)) - ended_devices
    if not running_devices:
        return None
    if run.is_original and excuse_running_devices(run, running_devices):
        return None
    reason = f"{words.devices(sorted(running_devices))} had not ended when the run was over"
    return run.wrong(reason, about=about.device(min(running_devices)))


# -- task 5: others may answer


def has_answer_on_behalf(run):
    """Return whether some device answers a route request on behalf of its destination.

    Such a device sends a reply although it is not the destination, and is not just forwarding a
    reply that it has received.
    """
    received_replies = {(hop.device, hop.ends) for hop in list_hops(run, "receive", REPLY)}
    for reply in list_hops(run, "send", REPLY):
        is_forwarded = (reply.device, reply.ends) in received_replies
        if reply.device != reply.last and not is_forwarded:
            return True
    return False


def list_answerable_requests(run):
    """Return the requests that their receivers could have answered on behalf of the destination.

    The receiver of such a request had already learned a route to the destination from a reply. Only
    the first receipt of a request at each device counts.
    """
    learning_times = {}  # When a reply first showed a route, by device and destination.
    for reply in list_hops(run, "receive", REPLY):
        learning_times.setdefault((reply.device, reply.last), reply.event.time)
    first_receipts = {}
    for request in list_hops(run, "receive", REQUEST):
        first_receipts.setdefault((request.device, request.ends), request)

    def is_answerable(request):
        learning_time = learning_times.get((request.device, request.last))
        had_route = learning_time is not None and learning_time < request.event.time
        return had_route and request.device != request.first

    return [request for request in first_receipts.values() if is_answerable(request)]
