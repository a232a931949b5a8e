"""An argparse action for options of which a second value must not replace the first unnoticed."""

from __future__ import annotations

import argparse
from typing import Any


class StoreOnce(argparse.Action):
    """Stores the value of an option, and refuses another one."""

    def __call__(self, parser: Any, options: Any, value: Any, option_string: Any = None) -> None:
        """Store a value, unless the option already has a different one."""
        earlier_value = getattr(options, self.dest, None)
        if earlier_value not in (None, self.default, value):
            raise argparse.ArgumentError(
                self, f"takes one value, but got {earlier_value} and {value}"
            )
        setattr(options, self.dest, value)
