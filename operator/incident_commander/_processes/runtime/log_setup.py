"""JSON logging to standard error, including library logs. The work queue binds the component and Incident."""

import logging
import sys

import structlog
from structlog.typing import Processor

from incident_commander._facts.redaction.outbound import redact
from incident_commander.log_level import LogLevel

_NOISY_LOGGERS = ("kopf", "aiohttp", "uvicorn", "kubernetes", "asyncio")
"""Libraries that log only warnings and errors unless the level is debug."""


class _KopfApiErrorFilter(logging.Filter):
    """A filter for Kopf's API error tracebacks, which duplicate what ``watcher`` logs."""

    def filter(self, record: logging.LogRecord) -> bool:
        """Return True to keep the record."""
        error = record.exc_info[1] if record.exc_info else None
        is_api_error = isinstance(error, OSError) or type(error).__module__.startswith(("kopf.", "aiohttp."))
        return not (record.name.startswith("kopf") and error is not None and is_api_error)


def configure(level: LogLevel) -> None:
    """Set up structlog and the standard library's logging for this process."""
    number = logging.getLevelNamesMapping()[level.value.upper()]
    shared: list[Processor] = [
        structlog.contextvars.merge_contextvars,
        structlog.stdlib.add_log_level,
        structlog.stdlib.add_logger_name,
        structlog.processors.TimeStamper(fmt="iso", utc=True, key="time"),
        structlog.processors.format_exc_info,
        structlog.processors.EventRenamer("message"),
    ]
    structlog.configure(
        processors=[*shared, structlog.stdlib.ProcessorFormatter.wrap_for_formatter],
        wrapper_class=structlog.make_filtering_bound_logger(number),
        logger_factory=structlog.stdlib.LoggerFactory(),
        cache_logger_on_first_use=False,
    )
    formatter = structlog.stdlib.ProcessorFormatter(
        foreign_pre_chain=shared,
        processors=[
            structlog.stdlib.ProcessorFormatter.remove_processors_meta,
            lambda _logger, _method, record: redact(record),
            structlog.processors.JSONRenderer(sort_keys=True, default=lambda value: redact(str(value))),
        ],
    )
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(formatter)
    if level is not LogLevel.DEBUG:
        handler.addFilter(_KopfApiErrorFilter())
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(number)
    for name in _NOISY_LOGGERS:
        logging.getLogger(name).setLevel(number if level is LogLevel.DEBUG else max(number, logging.WARNING))
