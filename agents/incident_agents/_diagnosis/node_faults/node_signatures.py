"""Known node errors and their remedies, loaded from ``node_errors.toml``."""

from functools import cache
from pathlib import Path

from incident_agents._diagnosis.symptoms.known_errors import KnownError, read
from incident_commander._facts.logs.matcher import Phrases

_FILE = Path(__file__).with_name("node_errors.toml")


@cache
def load_node_errors() -> tuple[KnownError, ...]:
    """Return the known node errors in file order, which is also their matching priority."""
    return tuple(read(_FILE))


@cache
def get_node_error_patterns() -> Phrases:
    """Return the combined patterns of all known node errors."""
    return Phrases(pattern for error in load_node_errors() for pattern in error.phrases.patterns)


def match_node_error(line: str) -> KnownError | None:
    """Return the first known node error that matches the line, or None."""
    low = line.lower()
    if not any(text in low for text in get_node_error_patterns().texts):
        return None
    return next((error for error in load_node_errors() if error.phrases.search(line)), None)


def format_node_remedy(error: KnownError, node: str, *, otherwise: str = "that node") -> str:
    """Return the remedy with the node name filled in. Without a name, text uses ``otherwise`` and commands NODE."""
    return error.remedy.replace("{node}", node or otherwise).replace("{NODE}", node or "NODE")
