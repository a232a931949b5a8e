"""The checks of task 4, which ask a program's *rule* whether a routing table is complete.

The rule is the method `routing_table_complete`. After a run, the checks put a table of their choice
into a device, and call the rule. Some rules say yes only once, and remember that in an attribute.
The checks therefore also set the device's *flags*: all its integer and Boolean attributes.
"""

from functools import partial

from emulators.api.lectures import Missing, about, index_of, peek, table
from emulators.api.suites import CouldNotRun
from lectures.lecture02_routing import original
from lectures.lecture02_routing.network import compute_distances
from lectures.lecture02_routing.tables import get_distance, is_pair
from tests.lectures.lecture02.rings import build_ring_of_size, set_table
from tests.lectures.lecture02.tables import (
    make_ring_reader,
    make_table_recorder,
    select_finite_routes,
)

# -- the checks


def complete_in_the_end(run):
    """`routing_table_complete` returns True once the table is correct."""
    read_table = make_ring_reader(run)
    rule_name = find_rule_name(run)
    for device in run.devices:
        repair_table(run, device, read_table)
        if not ask_rule(device, rule_name, choose_flags(device, rule_name)):
            return run.wrong(
                f"the table of device {index_of(device)} is complete, "
                "but routing_table_complete() returns False",
                about=about.call(index_of(device), rule_name),
            )
    return None


def not_complete_at_first(run):
    """`routing_table_complete` returns False while a device knows only the nearer devices."""
    size = run.config.devices
    if size < 5:
        return run.nothing_to_judge("on so small a ring, nearly all devices are neighbors")

    # Give device 0 tables with more and more of its final rows, and ask its rule about each table.
    device = run.devices[0]
    rule_name = find_rule_name(run)
    all_rows = table(device, "routing_table")
    nearest_first = list(measure_ring_distances(run, 0))  # This begins with device 0 itself.
    # At least two rows are missing, because a rule that counts rows may expect one for device 0.
    for count in range(2, size - 2):
        known_devices = nearest_first[: count + 1]
        set_table(device, {index: all_rows[index] for index in known_devices if index in all_rows})
        if ask_rule(device, rule_name, read_initial_flags(device)):
            return run.wrong(
                f"device 0 knows {count} of {size - 1} destinations, "
                "but routing_table_complete() returns True",
                hint="a complete table has a row for every other device",
                about=about.call(0, rule_name),
            )
    return None


def make_early_completion_checks():
    """Return a property and a check that test whether a table is called complete too early.

    The property records each routing table during a run. Afterward, the check calls the program's
    `routing_table_complete` on those tables, so both must be applied to the same run.
    """
    history = []

    def never_complete_too_early(run):
        """`routing_table_complete` returns False while a distance is still wrong."""
        return check_unfinished_tables(run, history)

    return make_table_recorder(history), never_complete_too_early


def check_unfinished_tables(run, history):
    """Return a violation if `routing_table_complete` accepts a table with a wrong or missing row.

    The method is tried on the tables in `history`, which pairs each send event of the run with the
    table that its device had at the time, and on made-up tables that contain a detour.
    """
    read_table = make_ring_reader(run)
    rule_name = find_rule_name(run)
    for device in run.devices:
        repair_table(run, device, read_table)
    # The method may say yes only once, so its device's attributes are reset before each trial.
    flags = [choose_flags(device, rule_name) for device in run.devices]
    # A trial has a device, a table, and the event at which the device had that table, if any.
    trials = [(event.device, rows, event) for event, rows in history]
    trials += [(0, rows, None) for rows in build_tables_with_detours(run)]

    has_asked = False
    for index, rows, event in trials:
        excused_rows = set()
        if run.is_original:
            excused_rows = original.find_excused_rows(index, rows, run.config.devices)
        defect = describe_wrong_row(run, index, read_table(rows), excused_rows)
        if not defect or has_impossible_route(run, index, read_table(rows)):
            continue
        has_asked = True
        set_table(run.devices[index], rows)
        if ask_rule(run.devices[index], rule_name, flags[index]):
            return build_early_completion_violation(
                run, defect, event, about.call(index, rule_name)
            )
    return None if has_asked else run.nothing_to_judge("no table was ever incomplete")


def build_early_completion_violation(run, defect, event, rule_call):
    """Return the violation for a `routing_table_complete` that accepts a faulty table.

    `defect` says what is wrong with the table. `event` is a send at which the device had that
    table, or None if the suite has made it up. `rule_call` is the call that the report points at.
    """
    reason = f"{defect}, but its rule says that the table is complete"
    if event is None:
        return run.wrong(f"with a table of the grader's choice, {reason}", about=rule_call)
    return run.wrong(reason, event, about=rule_call)


# -- calling the rule


def find_rule_name(run):
    """Return the name of the student's method that says whether a routing table is complete.

    That is `routing_table_complete`, except that a file from the original course may use any name.
    Raises `Missing` or `NotYetImplemented` if there is no such method.
    """
    device_class = type(run.devices[0])
    if run.is_original:
        return original.find_rule_name(device_class, partial(acts_as_rule, run))
    if not hasattr(device_class, "routing_table_complete"):
        raise Missing(device_class.__name__, "routing_table_complete")
    return "routing_table_complete"


def acts_as_rule(run, name):
    """Return whether the method `name` behaves like `routing_table_complete`.

    It must return True for the final table of device 0, and False for an empty table.
    """
    device = run.devices[0]
    final_answer = try_method(device, name, table(device, "routing_table"))
    empty_answer = try_method(device, name, {})
    return final_answer is True and empty_answer is False


def try_method(device, name, rows):
    """Return the result of the method `name` on a fresh copy of a device whose table is `rows`.

    The method may be any method of the student's class. If it raises an exception, the result is
    None.
    """
    try:
        new_device = recreate_device(device)
        new_device._medium = None  # A method that is not the rule must neither send nor wait.
        set_table(new_device, dict(rows))
        return call_rule(new_device, name)
    except Exception:
        return None


def recreate_device(device):
    """Return a new instance of a device's class, with the same index and medium."""
    device_class = type(device)
    return device_class(index_of(device), peek.number_of_devices(device), device._medium)


def ask_rule(device, rule_name, flags):
    """Return whether a device considers its table complete, according to its method `rule_name`.

    The device's attributes are first set to the values in `flags`, since the method may depend on
    them.
    """
    vars(device).update(flags)
    return call_rule(device, rule_name)


def call_rule(device, name):
    """Return what a device's completeness rule, the attribute `name`, says about its table.

    Students write the rule as a property, as a method without parameters, or as a method that takes
    the table. The forms are tried in this order. A `TypeError` from the call itself means that the
    form does not fit, whereas one from inside the rule is the student's error.
    """
    rule = getattr(device, name)
    if not callable(rule):
        return rule
    try:
        return rule()
    except TypeError as error:
        if is_raised_in_callee(error):
            raise
    try:
        return rule(table(device, "routing_table"))
    except TypeError as error:
        if is_raised_in_callee(error):
            raise
    raise CouldNotRun(f"{name} must take no parameters other than self")


def is_raised_in_callee(error):
    """Return whether a caught `TypeError` was raised inside the called function.

    If the arguments did not fit, the function never started, and the traceback has only one frame.
    """
    return error.__traceback__.tb_next is not None


def read_initial_flags(device):
    """Return the values that a device's integer and Boolean attributes have in a new device."""
    new_device = recreate_device(device)
    names = [name for name, value in vars(device).items() if isinstance(value, int)]
    return {name: getattr(new_device, name, False) for name in names}


def choose_flags(device, rule_name):
    """Return attribute values with which a device's method `rule_name` can accept its table.

    The device must have a complete table, and only its integer and Boolean attributes are
    considered. A method that returns True only once needs their initial values. If the method
    returns False with those, it depends on what the device has counted, and needs the current
    values.
    """
    initial_flags = read_initial_flags(device)
    current_flags = {name: vars(device)[name] for name in initial_flags}
    return initial_flags if ask_rule(device, rule_name, initial_flags) else current_flags


# -- right and wrong tables


def measure_ring_distances(run, device):
    """Return the true distance from a device to each device on the ring, nearest first."""
    return compute_distances(build_ring_of_size(run.config.devices), device)


def describe_wrong_row(run, device, rows, excused_rows=()):
    """Describe the first row of a table that is missing or has a wrong distance, or return None.

    The rows for the destinations in `excused_rows` are not checked.
    """
    for destination, shortest_distance in measure_ring_distances(run, device).items():
        if destination == device or destination in excused_rows:
            continue
        if destination not in rows:
            return f"device {device} has no route to device {destination}"
        if not is_pair(rows[destination]):
            return f"device {device} has no next hop and distance for device {destination}"
        distance = get_distance(rows[destination])
        if distance != shortest_distance:
            return f"device {device} believes that device {destination} is {distance} links away"
    return None


def has_impossible_route(run, device, rows):
    """Return whether a table has a route that is shorter than the true distance on the ring.

    Such a route is a mistake in the merge, which the test for completeness need not notice.
    """
    shortest_distances = measure_ring_distances(run, device)
    routes = select_finite_routes(rows, run.config.devices)
    return any(
        distance < shortest_distances.get(destination, 0)
        for destination, (_, distance) in routes.items()
    )


def repair_table(run, device, read_table):
    """Replace the wrong rows in a device's routing table with the true routes on the ring.

    A mistake in the merge should not count against `routing_table_complete`. `read_table` converts
    between the program's form of rows and (next hop, distance) pairs.
    """
    rows = table(device, "routing_table")
    index = index_of(device)
    if describe_wrong_row(run, index, read_table(rows)):
        # If the program has the distance first, the reader swaps the new rows into that order.
        right_rows = read_table(build_right_table(run, index))
        set_table(device, rows | right_rows)


def build_right_table(run, device):
    """Return the (next hop, distance) pair for each other device on the ring."""
    size = run.config.devices
    rows = {}
    for destination, distance in measure_ring_distances(run, device).items():
        if destination != device:
            direction = 1 if (device + distance) % size == destination else -1
            rows[destination] = ((device + direction) % size, distance)
    return rows


def build_tables_with_detours(run):
    """Return copies of device 0's table in which one far route goes the long way around.

    There is one table for each direction around the ring. The list is empty if the ring is too
    small, or if the rows are objects of the student's own class, which the suite cannot create.
    """
    rows = table(run.devices[0], "routing_table")
    read_table = make_ring_reader(run)
    size = run.config.devices
    distance = (size - 1) // 2  # The largest for which the two ways around differ in length.
    tables = []
    for direction in (1, -1):
        destination = (direction * distance) % size
        row_type = type(rows.get(destination))
        if distance > 1 and row_type in (tuple, list):
            wrong_neighbor = -direction % size
            detour = row_type((wrong_neighbor, size - distance))
            # If the program has the distance first, the reader swaps the new row into that order.
            tables.append(rows | read_table({destination: detour}))
    return tables
