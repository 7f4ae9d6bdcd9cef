"""Recognise the "no such route" errors of web frameworks."""

from incident_commander._facts.logs.lexicon import get_phrases

UNKNOWN = get_phrases("UnknownPath")


def extract_unknown_path(line: str) -> str:
    """Return the unknown path in a log line, or an empty string.

    Quoted text is searched too: loggers quote requests.
    """
    match = UNKNOWN.search(line)
    return match["path"] if match is not None else ""
