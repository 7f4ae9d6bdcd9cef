"""Sparklines in text. Separate from ``series``, so that a report without plots does not import NumPy."""

import re

BLOCKS = "▁▂▃▄▅▆▇█"
_INLINE = re.compile(rf" ?\[[{BLOCKS}| ]+\]")


def without_plot(text: str) -> str:
    """Remove inline sparklines from a text, for views that draw a full plot."""
    return _INLINE.sub("", text)
