"""The kinds of reports that the thread of a run sends to the window, each with one value."""

from enum import StrEnum, auto


class RunReport(StrEnum):
    """What a report to the session is about."""

    # The session handles these itself.
    SNAPSHOT = auto()
    CONFIG = auto()
    IDLE = auto()
    FILTER_CHECKED = auto()
    SEARCHED = auto()
    RUNNING = auto()

    # It passes these on, as its signal of the same name.
    ACTED = auto()
    ANSWERED = auto()
    BREAKPOINTS_CHANGED = auto()
    COMPARED = auto()
    CONDITIONS_FOUND = auto()
    FAILED = auto()
    LOOKED_AHEAD = auto()
    NOTED = auto()
    PROGRAM_MISSING = auto()
    PROGRESSED = auto()
    REFUSED = auto()
    RESTART_NEEDED = auto()
    SAVED = auto()
    SLIDES_WANTED = auto()
