"""Declaration of lecture 43, with data, a picture and a given module."""

from emulators.api.lectures import Algorithm, Lecture, Picture


def _properties():
    from lectures.lecture43_ring.properties import right_name

    return (right_name,)


def _requires(devices, module):
    return "" if devices == 4 else "needs 4 devices, one for each name"


def _in_a_row(devices):
    return [(index / (len(devices) - 1), 0.5) for index in range(len(devices))]


LECTURE = Lecture(
    "Greetings",
    algorithms={"Greeter": Algorithm(("right_name", "termination"), requires=_requires)},
    properties=_properties,
    reads=("heard",),
    picture=Picture(places=_in_a_row),
    data=("data/*.txt",),
)
