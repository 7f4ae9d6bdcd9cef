"""The kinds of failure that a cause can produce."""

from enum import Flag, auto


class Impact(Flag):
    """How a failure shows. A symptom of unknown kind, such as a custom alert, can be any."""

    PODS = auto()
    """Pods are missing, unready or restarting."""
    ERRORS = auto()
    SLOWNESS = auto()
    ANY = PODS | ERRORS | SLOWNESS
