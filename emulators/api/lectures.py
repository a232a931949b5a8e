"""For the author of a lecture: its declaration, properties, picture, measures and given code."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.api.namespaces import (
        about,
        commands,
        consensus,
        election,
        layout,
        live,
        mix,
        multicast,
        peek,
        textbook,
        words,
    )
    from emulators.base.cannot_tell import CannotTell, Missing
    from emulators.base.errors import StudentError
    from emulators.base.usage_error import UsageError
    from emulators.check.factories import Declared, PropertyFactory, configured
    from emulators.check.property import Property, frozen, when_quiet
    from emulators.check.sharing import SharingProperty
    from emulators.course.declaration import (
        Algorithm,
        Assumptions,
        Command,
        Constant,
        Lecture,
        Measure,
        MeasuredRun,
        Picture,
        Score,
    )
    from emulators.course.earlier_templates import EarlierTemplates
    from emulators.inspection.legacy_syntax import index_for
    from emulators.inspection.readers import attribute, index_of, parts, required, table
    from emulators.kernel.time_units import ROUND, Limits, seconds, ticks
    from emulators.network.byzantine import Liar
    from emulators.network.corners import Corner
    from emulators.network.scenario import Network
    from emulators.network.workload import ClientRequest, Workload
    from emulators.simulation.given_code import draw, observe
    from emulators.simulation.run_view import RunView
    from emulators.trace.causality import happened_before
    from emulators.trace.events import Envelope, Event
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "ROUND",
    "Algorithm",
    "Assumptions",
    "CannotTell",
    "ClientRequest",
    "Command",
    "Constant",
    "Corner",
    "Declared",
    "EarlierTemplates",
    "Envelope",
    "Event",
    "Lecture",
    "Liar",
    "Limits",
    "Measure",
    "MeasuredRun",
    "Missing",
    "Network",
    "Picture",
    "Property",
    "PropertyFactory",
    "RunView",
    "Score",
    "SharingProperty",
    "StudentError",
    "UsageError",
    "Workload",
    "about",
    "attribute",
    "commands",
    "configured",
    "consensus",
    "draw",
    "election",
    "frozen",
    "happened_before",
    "index_for",
    "index_of",
    "layout",
    "live",
    "mix",
    "multicast",
    "observe",
    "parts",
    "peek",
    "required",
    "seconds",
    "table",
    "textbook",
    "ticks",
    "when_quiet",
    "words",
]
