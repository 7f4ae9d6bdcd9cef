"""Amazon's services: who we are, one request, and what a refusal says."""

from __future__ import annotations

import asyncio
import functools
import importlib
import os
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

from incident_commander.adapters.options import address, installed
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.errors import ConfigurationError, IncidentCommanderError
from incident_commander.ports import Options

SETTINGS = {
    "credentialsFile": "a file like ~/.aws/credentials; without it the pod's own role is used, or what the SDK finds",
    "profile": "which profile of that file, or of ~/.aws/config",
    "url": "the service's address, for example of a VPC endpoint",
}
STORE_ATTEMPTS = 5
"""Attempts per request for memory stores, which have no retry queue of their own."""
_TRANSIENT_CODES = ("ExpiredToken", "IDPCommunicationError", "InvalidIdentityToken", "RequestExpired", "RequestTimeout")
_AMBIENT_PROVIDERS = ("env", "ec2-credentials-file", "boto-config", "container-role", "iam-role")


class ServiceError(IncidentCommanderError):
    """A service refused, or did not answer.

    ``status`` is that of HTTP, and ``code`` the service's; 0: no answer came, and ``code`` is the SDK's error.
    """

    def __init__(self, message: str, *, status: int = 0, code: str = "") -> None:
        super().__init__(message[:500])
        self.status = status
        self.code = code

    @property
    def throttled(self) -> bool:
        """Some services throttle with 400, and say so in the code only."""
        return self.status == 429 or "Throttl" in self.code

    @property
    def is_transient(self) -> bool:
        """Whether a retry may succeed, for example once temporary credentials have been refreshed."""
        return not 0 < self.status < 500 or self.throttled or self.code.startswith(_TRANSIENT_CODES)


def check(options: Options) -> None:
    """Raises ``ConfigurationError``."""
    installed("botocore", "aws")
    installed("boto3", "aws")
    importlib.import_module("boto3")  # which takes a while: now, and not for the first request
    if "url" in options:
        address(options["url"])
    if "credentialsFile" in options and not Path(options["credentialsFile"]).is_file():
        raise ConfigurationError(f"credentialsFile: {options['credentialsFile']} is not there")


Read = Callable[[dict[str, Any]], dict[str, Any]]


async def request(
    options: Options,
    service: str,
    region: str,
    operation: str,
    arguments: dict[str, Any],
    *,
    seconds: float,
    read: Read = dict,
    attempts: int = 1,
) -> dict[str, Any]:
    """Send a request, up to ``attempts`` times with backoff, and return the response. Raises ``ServiceError``.

    ``read`` is for answers that come in pieces: it waits for them in the thread of the request.
    """
    return await asyncio.to_thread(_request, options, service, region, operation, arguments, seconds, read, attempts)


def _request(
    options: Options,
    service: str,
    region: str,
    operation: str,
    arguments: dict[str, Any],
    seconds: float,
    read: Read,
    attempts: int,
) -> dict[str, Any]:
    from botocore.exceptions import BotoCoreError, ClientError
    from urllib3.exceptions import HTTPError

    credentials = options.get("credentialsFile", "")
    try:
        written = Path(credentials).stat().st_mtime_ns if credentials else 0
        client = _client(
            service, region, options.get("url"), options.get("profile"), credentials, written, seconds, attempts
        )
        return read(getattr(client, operation)(**arguments))
    except ClientError as error:
        said = error.response["Error"]
        # One that comes amid a stream of events has no status of its own.
        status = error.response.get("ResponseMetadata", {}).get("HTTPStatusCode", 0)
        code = said.get("Code", "")
        source = "sts" if error.operation_name.startswith("AssumeRole") else service
        message = f"{source} answered {status}: {code}: {said.get('Message', '')}"
        raise ServiceError(message, status=status, code=code) from error
    except (BotoCoreError, HTTPError, OSError) as error:
        raise ServiceError(f"{service}: {error}", code=type(error).__name__) from error


@functools.lru_cache(maxsize=16)
def _client(
    service: str,
    region: str,
    url: str | None,
    profile: str | None,
    credentials: str,
    written: int,
    seconds: float,
    attempts: int,
) -> Any:
    """Made once: that takes ten times as long as a request. ``written``: a Secret that is rotated is read again."""
    import boto3
    import botocore.session
    from botocore.config import Config

    session = botocore.session.Session(profile=profile)
    session.register_component("data_loader", _definitions())
    config: dict[str, Any] = {"retries": {"mode": "standard", "total_max_attempts": attempts}}
    if credentials:
        _restrict_to_file(session, credentials, profile, region)
        if service.startswith("bedrock"):
            config["signature_version"] = "v4"  # otherwise AWS_BEARER_TOKEN_BEDROCK takes precedence
    if url and environment_proxy(url) is None:
        config["proxies"] = {}  # the SDK does not understand CIDR ranges in NO_PROXY
    return boto3.Session(botocore_session=session).client(
        service, region, endpoint_url=url, config=Config(connect_timeout=seconds, read_timeout=seconds, **config)
    )


def _restrict_to_file(session: Any, path: str, profile: str | None, region: str) -> None:
    """Make a credentials file the session's only source of credentials."""
    from botocore.credentials import create_credential_resolver

    session.set_config_variable("credentials_file", path)
    if profile is None:
        session.set_config_variable("config_file", os.devnull)
        # With an explicit profile the SDK ignores the environment variables of IRSA.
        inherited = session.get_config_variable("profile")
        session.set_config_variable("profile", inherited if inherited in session.available_profiles else "default")
    resolver = create_credential_resolver(session, region_name=region)
    for provider in _AMBIENT_PROVIDERS:
        resolver.remove(provider)
    session.register_component("credential_provider", resolver)


@functools.cache
def _definitions() -> Any:
    """What the SDK knows of the services. Read once, a client costs a sixth of the time."""
    from botocore.loaders import create_loader

    return create_loader()


async def all_pages(ask: Callable[..., Awaitable[dict[str, Any]]], member: str) -> list[dict[str, Any]]:
    """That member of each answer of an operation that goes on by ``nextToken``."""
    answer = await ask()
    found = [*answer[member]]
    while token := answer.get("nextToken"):
        answer = await ask(nextToken=token)
        found += answer[member]
    return found
