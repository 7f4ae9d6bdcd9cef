"""Classify the field path of an Object citation. Signed statements store only the path, so it is interpreted here."""

import enum


class CitedField(enum.Enum):
    """A class of Kubernetes fields, for ``Citation.has_field``. The value is a pattern to search for in the path."""

    STATUS = r"^status"
    CONDITION = r"^status\.conditions"
    OBSERVATION = r"^(?:status(?!\.(?:capacity|allocatable|podIP|startTime))|spec\.renewTime|metadata\.deletion)"
    """State that can show a failure, unlike a setting or a fixed attribute."""
    ROUTINE_STATUS = r"\.(?:restartCount|ready|startedAt)$"
    """Container status that healthy pods have too."""
    LAST_STATE = r"\.lastState\."
    MESSAGE = r"message$"
    TERMINATION_MESSAGE = r"terminated\.message$"
    TENANT_CONTENT = r"^data|\.(?:env|args|command|annotations|terminated\.message)"
    """Configuration and application output, which other namespaces must not see."""
    LABELS = r"metadata\.labels$"
    ENV_CONFIG_MAP = r"\.configMapRef\.name$"
    ENV_SOURCE = r"\.valueFrom$"
