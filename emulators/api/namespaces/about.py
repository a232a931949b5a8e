"""The subjects of a violation: the values, messages and calls that its report traces back to the
program.

Pass one subject or a list as `about=`, with the most informative subject first, as in
`self.violated(reason, about=about.value(event.device, "_leader"))`. The events of the violation
also count as subjects, and come after the ones that you pass.

Many bugs leave no trace in a value, so name the message that should have had an effect whenever you
know it. Use only names that the exercise prescribes, so that the subjects fit every solution.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.execution.properties.subjects import (
        Subject,
        call,
        device,
        event,
        ignored,
        message,
        missing,
        value,
    )
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["value", "message", "ignored", "event", "call", "missing", "device", "Subject"]
