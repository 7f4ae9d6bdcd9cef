"""AWS credentials, requests and error mapping."""

import asyncio
import functools
import importlib
import os
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

lazy import boto3
lazy import botocore.session
lazy from botocore.config import Config
lazy from botocore.credentials import create_credential_resolver
lazy from botocore.exceptions import BotoCoreError, ClientError
lazy from botocore.loaders import create_loader
lazy from urllib3.exceptions import HTTPError

from incident_commander._adapters.options import parse_address, require_installed
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.telemetry.tracing import trace_call
from incident_commander._core.ports import Options
from incident_commander.errors import ConfigurationError, IncidentCommanderError

SETTINGS = {
    "credentialsFile": (
        "file in the format of ~/.aws/credentials; defaults to the SDK's credential chain, such as the pod's IAM role"
    ),
    "profile": "profile in credentialsFile or ~/.aws/config",
    "url": "custom endpoint URL, such as a VPC endpoint",
}
STORE_ATTEMPTS = 5
"""Attempts per request for memory stores, which have no retry queue of their own."""
_TRANSIENT_CODES = ("ExpiredToken", "IDPCommunicationError", "InvalidIdentityToken", "RequestExpired", "RequestTimeout")
_AMBIENT_PROVIDERS = ("env", "ec2-credentials-file", "boto-config", "container-role", "iam-role")


class ServiceError(IncidentCommanderError):
    """A failed AWS request.

    ``status`` is the HTTP status and ``code`` the AWS error code. Without a response, ``status`` is 0 and ``code``
    names the SDK exception.
    """

    def __init__(self, message: str, *, status: int = 0, code: str = "") -> None:
        super().__init__(message[:500])
        self.status = status
        self.code = code

    @property
    def throttled(self) -> bool:
        """Whether the request was throttled. Some services report throttling as a 400 with an error code."""
        return self.status == 429 or "Throttl" in self.code

    @property
    def is_transient(self) -> bool:
        """Whether a retry may succeed, for example once temporary credentials have been refreshed."""
        return not 0 < self.status < 500 or self.throttled or self.code.startswith(_TRANSIENT_CODES)


def check(options: Options) -> None:
    """Validate the common AWS options. Raises ``ConfigurationError``."""
    require_installed("botocore", "aws")
    require_installed("boto3", "aws")
    importlib.import_module("boto3")  # the import is slow; keep it out of the first request
    if "url" in options:
        parse_address(options["url"])
    if "credentialsFile" in options and not Path(options["credentialsFile"]).is_file():
        raise ConfigurationError(f"credentialsFile: {options['credentialsFile']} does not exist")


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

    ``read`` consumes a streaming response in the request's thread.
    """
    with trace_call(f"aws {service} {operation}", {"cloud.region": region}):
        return await asyncio.to_thread(
            _request, options, service, region, operation, arguments, seconds, read, attempts
        )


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
    """Make a blocking AWS API call, converting botocore and network errors into ``ServiceError``."""
    credentials = options.get("credentialsFile", "")
    try:
        mtime = Path(credentials).stat().st_mtime_ns if credentials else 0
        client = _get_client(
            service, region, options.get("url"), options.get("profile"), credentials, mtime, seconds, attempts
        )
        return read(getattr(client, operation)(**arguments))
    except ClientError as error:
        details = error.response["Error"]
        # Errors inside an event stream have no HTTP status.
        status = error.response.get("ResponseMetadata", {}).get("HTTPStatusCode", 0)
        code = details.get("Code", "")
        source = "sts" if error.operation_name.startswith("AssumeRole") else service
        message = f"{source} returned {status}: {code}: {details.get('Message', '')}"
        raise ServiceError(message, status=status, code=code) from error
    except (BotoCoreError, HTTPError, OSError) as error:
        raise ServiceError(f"{service}: {error}", code=type(error).__name__) from error


@functools.lru_cache(maxsize=16)
def _get_client(
    service: str,
    region: str,
    url: str | None,
    profile: str | None,
    credentials: str,
    mtime: int,
    seconds: float,
    attempts: int,
) -> Any:
    """Return a cached client, because creating one takes ten times as long as a request.

    ``mtime`` is part of the cache key, so a rotated Secret is reloaded.
    """
    session = botocore.session.Session(profile=profile)
    session.register_component("data_loader", _get_model_loader())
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
def _get_model_loader() -> Any:
    """Return a shared service model loader, which makes client creation six times faster."""
    return create_loader()


async def all_pages(fetch_page: Callable[..., Awaitable[dict[str, Any]]], member: str) -> list[dict[str, Any]]:
    """Return the ``member`` items from all pages of an operation paginated by ``nextToken``."""
    response = await fetch_page()
    items = [*response[member]]
    while token := response.get("nextToken"):
        response = await fetch_page(nextToken=token)
        items += response[member]
    return items
