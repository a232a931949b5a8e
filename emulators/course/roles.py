"""Roles: the classes of devices that are parts of an algorithm, and do not run by themselves."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from emulators.course.declaration import Lecture


def roles_in(lecture: Lecture, bases: Mapping[str, Sequence[str]]) -> dict[str, str]:
    """Return the roles of a lecture, each with the algorithm that it is a part of.

    A class that extends a role has that role; `bases` are those of the classes in a file.
    """
    roles = {role: whole for whole, known in lecture.algorithms.items() for role in known.roles}
    for name, extended in bases.items():
        for base in filter(roles.__contains__, extended):
            roles.setdefault(name, roles[base])
    return roles
