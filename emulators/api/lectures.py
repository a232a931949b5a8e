"""Everything that you need to write a lecture: its declaration, properties, visualization, measures
and provided code.

A namespace is imported like any other name, and used with a dot, as in `textbook.Fifo`.

Most lectures need only `Lecture`, `Property`, `Event` and `Limits` from this page.
"""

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
    from emulators.engine.events.causality import happened_before
    from emulators.engine.events.envelopes import Envelope
    from emulators.engine.events.model import Event
    from emulators.engine.inspection.call_spelling import index_for
    from emulators.engine.inspection.tolerant_readers import (
        attribute,
        index_of,
        parts,
        required,
        table,
    )
    from emulators.engine.scenarios.byzantine import Liar
    from emulators.engine.scenarios.corners import Corner
    from emulators.engine.scenarios.network import Network
    from emulators.engine.scenarios.workload import ClientRequest, Workload
    from emulators.engine.simulation.provided_code_api import choosing, draw, observe
    from emulators.engine.simulation.run_view import RunView
    from emulators.execution.course.declaration import (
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
    from emulators.execution.course.earlier_templates import EarlierTemplates
    from emulators.execution.course.key_moments import KeyMoments, Turn
    from emulators.execution.properties.factories import Declared, PropertyFactory, configured
    from emulators.execution.properties.property import Property, frozen, when_quiet
    from emulators.execution.properties.sharing import SharingProperty
    from emulators.support.base.cannot_tell import CannotTell, Missing
    from emulators.support.base.errors import StudentError
    from emulators.support.base.time_units import ROUND, Limits, seconds, ticks
    from emulators.support.base.usage_error import UsageError
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    # The declaration
    "Lecture",
    "Algorithm",
    "Assumptions",
    "Corner",
    "Limits",
    "Picture",
    "KeyMoments",
    "Turn",
    "Score",
    "Workload",
    "ClientRequest",
    "Measure",
    "MeasuredRun",
    "Command",
    "EarlierTemplates",
    "Constant",
    "Network",
    "UsageError",
    # Properties
    "Property",
    "Declared",
    "when_quiet",
    "SharingProperty",
    "configured",
    "PropertyFactory",
    "Event",
    "Envelope",
    "RunView",
    "CannotTell",
    "Missing",
    # Reading devices, messages and times
    "required",
    "attribute",
    "table",
    "index_of",
    "parts",
    "frozen",
    "ROUND",
    "seconds",
    "ticks",
    "happened_before",
    # Provided code and liars
    "StudentError",
    "choosing",
    "draw",
    "observe",
    "index_for",
    "Liar",
    # Namespaces
    "about",
    "textbook",
    "consensus",
    "election",
    "multicast",
    "words",
    "peek",
    "layout",
    "mix",
    "live",
    "commands",
]
