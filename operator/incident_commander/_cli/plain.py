"""An encoding error handler that substitutes ASCII on terminals without Unicode."""

import codecs

lazy from incident_commander._facts.metrics.series.plotting import PLAIN
lazy from incident_commander._facts.text.phrases import ASCII_FALLBACKS
lazy from incident_commander._facts.text.sparklines import BLOCKS

NAME = "plain"
"""The handler's name, for a stream's ``errors`` argument."""


def _substitute_ascii(error: UnicodeError) -> tuple[str, int]:
    """Handle a codec error by replacing unencodable characters with ASCII equivalents or ``?``."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    substitutes = {**ASCII_FALLBACKS, **dict(zip(BLOCKS, PLAIN, strict=True))}
    return "".join(substitutes.get(char, "?") for char in error.object[error.start : error.end]), error.end


codecs.register_error(NAME, _substitute_ascii)
