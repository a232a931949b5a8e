"""The facts about a step from which its headline and its aside are composed.

Some facts become known only later, such as why a device never answered a message. The narrator
therefore keeps the drafts of recent steps, adds to them, and composes their headlines again.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import Struct

from emulators.support.base.device_names import Names
from emulators.views.visualization.description import DeviceView, EventRow
from emulators.views.visualization.narration.broadcasts import SendSeries
from emulators.views.visualization.narration.reasons import Silence


class HeadlineDraft(Struct, frozen=True):
    """Everything that is known about a step and may appear in its sentences."""

    events: Sequence[EventRow]
    names: Names
    actor: DeviceView | None = None
    mark_templates: Mapping[str, str] | None = None
    """The lecture's `Picture.sentences`, but only if the step has changed an annotation."""
    send_series: SendSeries = SendSeries()
    """What the device sends, and why."""
    device_count: int = 0
    silence: Silence | None = None
    """What the device does instead of answering."""
    pending_handovers: Sequence[EventRow] = ()
    """Later sends of items, such as a token, that the picture still shows at the device, although
    its code has already given them away."""
    batch: Sequence[EventRow] = ()
    """The receipts that are shown as one group, including those of later steps."""
    cause: EventRow | None = None
    """The receipt of the message that the device is handling when it sends."""
    dequeued_messages: Sequence[EventRow] = ()
    """Earlier messages that the device takes out of a queue."""
    earlier_work: HeadlineDraft | None = None
    """What the device does before its work on the step's message."""
    later_work: HeadlineDraft | None = None
    """What the device does after that work."""
    may_name_attributes: bool = True
    """Whether the attributes that change in `later_work` may be named."""
    network_text: str = ""
    """The state of the network, if the step has partitioned or healed it."""
    lecture_templates: Mapping[str, str] = {}
    """The lecture's `Picture.sentences`."""
    follows_takeover: bool = False
    """Whether this is the first step that the schedule of a search has chosen."""
