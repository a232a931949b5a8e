"""A packed description stores each distinct value once, and unpacks to the same values."""

from emulators.views.visualization.description import Cell, Part, Place
from emulators.views.visualization.packing import pack_description, unpack_description


def test_references_of_three_digits_lead_to_their_values():
    places = tuple(Place("a.py", line) for line in range(1, 1500))
    assert unpack_description(pack_description(places), [Place]) == places


def test_equal_structs_share_an_entry_only_within_a_class():
    values = (Part("a"), Part("a"), Cell("a"))
    packed = pack_description(values)
    _, first, second, third = packed["pool"][-1]
    assert first == second != third
    assert unpack_description(packed, [Part, Cell]) == values
