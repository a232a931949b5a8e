"""The built-in Byzantine classes, which scenarios and recordings name as ``module:Class``."""

from emulators.engine.scenarios.byzantine import (
    Divider,
    DoubleVoter,
    Liar,
    Pretender,
    Stubborn,
    TwoFaced,
)

__all__ = ["Divider", "DoubleVoter", "Liar", "Pretender", "Stubborn", "TwoFaced"]
