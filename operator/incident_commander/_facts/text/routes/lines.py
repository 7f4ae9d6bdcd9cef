"""Extract route names, paths and addresses line by line, for any configuration format."""

import re

_NAME = re.compile(r"""^\s*(?:-\s*)?(?:id|name)\s*[:=]\s*["']?(?P<v>[A-Za-z][A-Za-z0-9_.-]{0,62})["']?\s*$""")
_PATH = re.compile(
    r"""(?:location\s+(?:[=~^*]{1,2}\s+)?\^?|Path=|PathPrefix\(`|(?:path|prefix|match)\s*:\s*["']?)"""
    r"""(?P<v>/[A-Za-z0-9_./*{}-]{0,200})"""
)
_TO = re.compile(
    r"(?<![\w@])(?P<v>(?:https?|lb|grpc|h2c|ws)://[a-z0-9][a-z0-9.-]{0,252}(?::\d{2,5})?"
    r"|(?<=_pass )\$\{[A-Z_][A-Z0-9_]{0,100}\})(?![^\s/]*@)"
)
"""An upstream URL, or the variable that holds it in an nginx template."""
_MAX_LINES, _MAX_ENTRIES = 5000, 300


def parse_route_lines(text: str) -> list[str]:
    """Return ``name``, ``path`` and ``to`` entries in file order; empty if there is no upstream address."""
    entries: list[str] = []
    for line in text.split("\n", _MAX_LINES)[:_MAX_LINES]:
        for keyword, pattern in (("name", _NAME), ("path", _PATH), ("to", _TO)):
            entries += [f"{keyword} {m['v']}" for m in pattern.finditer(line[:1000])]
        if len(entries) >= _MAX_ENTRIES:
            break
    return entries[:_MAX_ENTRIES] if any(entry.startswith("to ") for entry in entries) else []
