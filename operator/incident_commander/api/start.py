"""What the diagnosis reports about a start that takes unusually long, and how long such a start is left alone."""

import enum
from datetime import timedelta

START_STATE = "startState"
"""The fact of the top hypothesis that holds a ``StartState``."""
SILENT_START_GRACE = timedelta(seconds=200)
"""From the release. It leaves time for a fix before a five-minute alert fires."""
MIN_LOOP_RESTARTS = 2
"""From this restart on, the diagnosis judges a starting container by why it exits."""


class StartState(enum.StrEnum):
    """The state of new pods that have never been ready."""

    PROGRESSING = "Progressing"
    """A log or an Event shows work that will end, such as a migration or an image pull."""
    SILENT = "Silent"
    """Nothing shows progress or a fault."""
    RESTARTING = "Restarting"
    """A container keeps exiting, and a dependency that is still starting may explain that."""
    FAILING = "Failing"
    """An error or the pod's status shows that waiting will not help."""
