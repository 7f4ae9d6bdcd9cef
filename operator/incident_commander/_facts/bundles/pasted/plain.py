"""Removal of formatting added by terminals, editors and chat clients."""

import re
from collections.abc import Sequence
from textwrap import dedent

from incident_commander._facts.text.decoding import decode_log

_SPACES = dict.fromkeys(map(ord, "\u00a0\u2002\u2003\u2007\u2009\u202f\u3000"), " ")
_INVISIBLE = dict.fromkeys(map(ord, "\u200b\u200c\u200d\u200e\u200f\u2060\ufeff\u00ad"), None)
_QUOTES = dict.fromkeys(map(ord, "\u201c\u201d\u201e\u201f"), '"') | dict.fromkeys(
    map(ord, "\u2018\u2019\u201a\u201b"), "'"
)
_TYPED = _QUOTES | dict.fromkeys((0x2013, 0x2014), "--")
_CHANGED = _SPACES | _INVISIBLE
_SEQUENCES = re.compile(r"\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b\[[0-?]*[ -/]*[@-~]|\x1b[@-Z\\-_]")
"""Terminal escape sequences (ECMA-48): titles, colours and movements of the cursor."""
_COLOUR = re.compile(r"\[(?:(?:[0-24-9]|[2-4]\d|9[0-7]|10[0-7])(?:;\d{1,3})*)m(?!\])")
"""Colours and weights where the escape character was lost; ``[5m]`` is a range of Prometheus."""
_BOLD = re.compile(r"(?<!\S)\*\*(\w[^*\n]*)\*\*(?!\S)")
_CODE_SPAN = re.compile(r"^( *)`([^`\n]+)`(?=\s*$)", re.MULTILINE)
_SHORT_PASTE_LINES = 4
_QUOTED = re.compile(r"(?:> ?)+")
_SPEAKER = re.compile(r"(?:\[?\d{1,2}:\d{2}(?::\d{2})?\]? +)?(<[^<>\s]{1,40}>)(?: |$)")
"""An IRC-style prefix such as ``[10:42] <alice>``."""


def plain_lines(content: bytes) -> list[str]:
    """Decode text into lines without colours, emphasis, invisible characters, quote markers or special spaces."""
    text = decode_log(content)
    if "\x1b" in text:
        text = _SEQUENCES.sub("", text)
    if "**" in text or "`" in text:
        text = _CODE_SPAN.sub(r"\1\2", _BOLD.sub(r"\1", text))
    lines = [
        line.rstrip() for line in _COLOUR.sub("", text if text.isascii() else text.translate(_CHANGED)).splitlines()
    ]
    if len(lines) > _SHORT_PASTE_LINES and not any(
        lines[1::2]
    ):  # an empty line after each, as some editors and chats add them
        lines = lines[::2]
    return dedent("\n".join(_strip_chat_prefixes(_strip_quote_markers(lines)))).split("\n")


def normalise_punctuation(text: str) -> str:
    """Replace typographic quotes and dashes with ASCII."""
    return text if text.isascii() else text.translate(_TYPED)


def _strip_quote_markers(lines: Sequence[str]) -> list[str]:
    """Remove ``>`` quote markers if most lines have them."""
    non_empty = [line for line in lines if line]
    if 2 * sum(line.startswith(">") for line in non_empty) <= len(non_empty):
        return list(lines)
    return [_QUOTED.sub("", line, count=1) if line.startswith(">") else line for line in lines]


def _strip_chat_prefixes(lines: Sequence[str]) -> list[str]:
    """Remove chat prefixes if every line has the same sender."""
    speakers = [_SPEAKER.match(line) for line in lines if line]
    if len({match[1] if match else "" for match in speakers}) != 1 or not speakers or speakers[0] is None:
        return list(lines)
    return [_SPEAKER.sub("", line, count=1) for line in lines]
