"""Cached authentication and access reviews by the API server."""

import asyncio
from typing import Any

import structlog

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._processes.console.rest.backend import Caller
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander.api import kinds
from incident_commander.errors import ClusterError

CACHE_SECONDS = 20.0
"""Together with the stream's recheck interval and the timeout, this applies a revocation within 30 s."""
_TIMEOUT_SECONDS = 5.0
_MAX_CACHED_USERS, _MAX_CACHED_REVIEWS = 4096, 65_536
_MAX_CONCURRENT_REVIEWS = 16
_log = structlog.get_logger(__name__)


class Reviewer:
    """Reviews that are cached by credential, including refusals. A failed review raises a 503, and is not cached."""

    def __init__(self, clock: Clock) -> None:
        self._users: LoadingCache[str, Object | None] = LoadingCache(clock, _MAX_CACHED_USERS, lambda _: CACHE_SECONDS)
        self._access: LoadingCache[tuple[str, str, str | None], bool] = LoadingCache(
            clock, _MAX_CACHED_REVIEWS, lambda _: CACHE_SECONDS
        )
        # Separate limits keep invalid tokens from delaying the reviews of authenticated users.
        self._user_slots = asyncio.Semaphore(_MAX_CONCURRENT_REVIEWS)
        self._access_slots = asyncio.Semaphore(_MAX_CONCURRENT_REVIEWS)

    async def identify(self, key: str, cluster: Cluster) -> Caller:
        """Return the user whom the API server authenticates for a client. Raises ``ApiError``."""
        status = await self._users.get(
            key, lambda: _create_review(self._user_slots, cluster, kinds.SELF_SUBJECT_REVIEW)
        )
        user = (status or {}).get("userInfo") or {}
        if user.get("username", "") in ("", "system:anonymous"):
            raise build_credentials_error()
        groups = tuple(user.get("groups") or ())
        return Caller(user["username"], cluster, groups, key, uid=user.get("uid") or "", extra=user.get("extra") or {})

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None, delegate: Cluster | None) -> bool:
        """Review access to Incidents. The caller's client sends the review, unless a ``delegate`` is given."""
        return await self._access.get(
            (caller.key, verb, namespace), lambda: self._review_access(caller, verb, namespace, delegate)
        )

    async def _review_access(self, caller: Caller, verb: str, namespace: str | None, delegate: Cluster | None) -> bool:
        resource = {"group": kinds.INCIDENT.group, "resource": kinds.INCIDENT.plural}
        spec: Object = {"resourceAttributes": {**resource, "verb": verb, "namespace": namespace or ""}}
        cluster, kind = caller.cluster, kinds.SELF_SUBJECT_ACCESS_REVIEW
        if delegate is not None:
            cluster, kind = delegate, kinds.SUBJECT_ACCESS_REVIEW
            spec |= {"user": caller.name, "groups": [*caller.groups, "system:authenticated"]}
        status = await _create_review(self._access_slots, cluster, kind, spec=spec)
        if status is None:
            self._users.forget(caller.key)
            raise build_credentials_error()
        return status.get("allowed") is True


def build_credentials_error() -> ApiError:
    """Build the 401 for credentials that the API server does not accept."""
    detail = "the Kubernetes API server does not accept the credentials"
    return ApiError(401, "InvalidCredentials", detail, "log in with a current token for this cluster")


async def _create_review(slots: asyncio.Semaphore, cluster: Cluster, kind: kinds.Kind, **body: Any) -> Object | None:
    """Return the review's status, or None if the API server rejects the credentials."""
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS), slots:
            return (await cluster.create(kind, None, kind.body(**body))).get("status") or {}
    except (ClusterError, TimeoutError) as error:
        if isinstance(error, ClusterError) and error.status == 401:
            return None
        # The message may name another team's namespace, so only the log gets it.
        _log.warning("Review failed; denying the request", kind=kind.kind, error=str(error) or "timeout")
        detail = f"the API server did not complete a {kind.kind}"
        raise ApiError(503, "ReviewFailed", detail, "retry, or check the console's log") from error
