"""Shared helpers for models hosted on AWS."""

import asyncio
import json
import re
from collections.abc import Callable
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.llm.failures import classify_error
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Options, Question
from incident_commander.errors import ConfigurationError, ModelFailure, NotAnswered

_REGION = re.compile(r"[a-z]+(-[a-z]+)+-[0-9]{1,2}")
_BILLED_TIMEOUT_CODES = ("ModelTimeoutException", "ReadTimeoutError")
"""Timeouts after which the request may still be billed."""


def get_region(options: Options) -> str:
    """Return the region option. Raises ``ConfigurationError`` if it is malformed, since requests would time out."""
    name = require_option(options, "region")
    if "url" not in options and _REGION.fullmatch(name) is None:
        raise ConfigurationError(f"region is {name!r}; it must be an AWS Region, for example eu-central-1")
    return name


async def invoke_aws(
    options: Options,
    service: str,
    operation: str,
    arguments: dict[str, Any],
    seconds: float,
    read: Callable[[dict[str, Any]], dict[str, Any]] = dict,
) -> dict[str, Any]:
    """Call an AWS operation with a timeout. Raises ``NotAnswered``.

    ``read`` consumes a streaming response in the request's thread.
    """
    try:
        async with asyncio.timeout(seconds):
            return await aws.request(
                options, service, options["region"], operation, arguments, seconds=seconds, read=read
            )
    except TimeoutError as error:
        raise NotAnswered(f"{service} timed out after {seconds:g} s", charged=True) from error
    except aws.ServiceError as error:
        failure = ModelFailure.TRANSIENT if error.throttled else classify_error(error.status, str(error))
        raise NotAnswered(str(error), charged=error.code in _BILLED_TIMEOUT_CODES, failure=failure) from error


def build_single_prompt(question: Question) -> str:
    """Build a single prompt for services that support neither system prompts nor schemas."""
    form = f"Answer with one JSON object of this schema, and nothing else:\n{json.dumps(question.schema)}"
    return f"{question.system}\n{form}\n\n{question.evidence}"
