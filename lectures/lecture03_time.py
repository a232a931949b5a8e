"""Declaration of lecture 3, whose tasks are done on paper."""

from emulators.course import Lecture

LECTURE = Lecture("Time and network types", file="")
