"""Bearer token authentication and authorisation, delegated to the API server."""

import asyncio
import hashlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api.kinds import INCIDENT, SUBJECT_ACCESS_REVIEW, TOKEN_REVIEW, Kind

_MAX_CACHED_TOKENS = 256
_MAX_CACHED_ACCESS_REVIEWS = 2048
_CACHE_TTL_SECONDS = 10.0
"""How long successful reviews are cached."""


@dataclass(frozen=True, slots=True)
class User:
    """An authenticated user. ``key`` is the token's hash and is never displayed."""

    name: str
    key: str
    review: Mapping[str, Any] = field(default_factory=dict)
    """``status.user`` of the TokenReview."""


class ClusterReviewer:
    """Access checks by TokenReview and SubjectAccessReview.

    Only successes are cached, for up to 10 s, keyed by the token's SHA-256. A failed API call raises ``ClusterError``.
    Tokens must be issued for ``audience`` or, if that is empty, for the API server.
    """

    def __init__(self, cluster: Cluster, clock: Clock, settings: GatewaySettings, audience: str = "") -> None:
        self._cluster = cluster
        self._audience = audience
        self._slots = asyncio.Semaphore(settings.api_concurrency)
        self._users: LoadingCache[str, User | None] = LoadingCache(
            clock, _MAX_CACHED_TOKENS, lambda user: _CACHE_TTL_SECONDS if user is not None else 0.0
        )
        self._access: LoadingCache[tuple[str, str], bool] = LoadingCache(
            clock, _MAX_CACHED_ACCESS_REVIEWS, lambda allowed: _CACHE_TTL_SECONDS if allowed else 0.0
        )

    async def authenticate(self, token: str) -> User | None:
        """Return the token's user, or None if the token is invalid."""
        key = hashlib.sha256(token.encode("utf-8", "surrogatepass")).hexdigest()
        return await self._users.get(key, lambda: self._review_token(token, key))

    async def may_create(self, user: User, namespace: str) -> bool:
        """Return True if the user may create Incidents in the namespace."""
        return await self._access.get((user.key, namespace), lambda: self._review_access(user, namespace))

    async def _review_token(self, token: str, key: str) -> User | None:
        audiences = {"audiences": [self._audience]} if self._audience else {}
        status = await self._create_review(TOKEN_REVIEW, {"token": token, **audiences})
        # An authenticator that ignores audiences returns none.
        if status.get("authenticated") is not True or (audiences and self._audience not in status.get("audiences", ())):
            return None
        user = status.get("user") or {}
        return User(str(user.get("username", "")), key, user)

    async def _review_access(self, user: User, namespace: str) -> bool:
        spec = {
            "resourceAttributes": {
                "group": INCIDENT.group,
                "version": INCIDENT.version,
                "resource": INCIDENT.plural,
                "verb": "create",
                "namespace": namespace,
            },
            "user": user.name,
            **{name: user.review[name] for name in ("uid", "groups", "extra") if user.review.get(name)},
        }
        return (await self._create_review(SUBJECT_ACCESS_REVIEW, spec)).get("allowed") is True

    async def _create_review(self, review: Kind, spec: dict[str, Any]) -> Mapping[str, Any]:
        async with self._slots:
            return (await self._cluster.create(review, None, review.body(spec=spec))).get("status") or {}
