"""Log levels."""

import enum


class LogLevel(enum.StrEnum):
    """The minimum severity that is logged."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"
