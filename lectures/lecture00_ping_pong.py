"""Declaration of lecture 0, a first look."""

from emulators.course import Lecture

LECTURE = Lecture("A first look: ping and pong", promises=("termination",), file="demo")
