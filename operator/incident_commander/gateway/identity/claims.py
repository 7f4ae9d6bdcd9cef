"""The mapping from ID token claims to the Kubernetes user to impersonate. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from incident_commander.gateway.identity.settings import CONSOLE_PREFIX, ConsoleSettings
from incident_commander.gateway.rest.problems import ApiError


def map_claims(claims: Mapping[str, Any], settings: ConsoleSettings) -> tuple[str, tuple[str, ...]]:
    """Return the user name and the listed groups of validated claims. Raises ``ApiError``."""
    claim = settings.oidc_username_claim
    name = claims.get(claim)
    if not isinstance(name, str) or not name or name != name.strip() or not name.isprintable():
        advice = f"have the provider include it, or correct {CONSOLE_PREFIX}OIDC_USERNAME_CLAIM or OIDC_SCOPES"
        raise ApiError(401, "MissingClaim", f"the ID token has no usable {claim!r} claim", advice)
    # As in the API server, a missing email_verified claim is accepted.
    if claim == "email" and claims.get("email_verified", True) is not True:
        raise ApiError(401, "EmailNotVerified", "your email address is not verified", "verify it with your provider")
    claimed = claims.get(settings.oidc_groups_claim)
    names = claimed if isinstance(claimed, list) else [claimed]
    groups = [settings.oidc_groups_prefix + group for group in names if isinstance(group, str)]
    return restrict_identity(settings.oidc_username_prefix + name, groups, settings)


def restrict_identity(user: str, groups: Sequence[str], settings: ConsoleSettings) -> tuple[str, tuple[str, ...]]:
    """Drop unlisted groups. Raises ``ApiError`` for a user whom the console must not impersonate."""
    if not user or user.startswith("system:") or {"*", user}.isdisjoint(settings.impersonate_users):
        advice = f"ask an administrator to check {CONSOLE_PREFIX}IMPERSONATE_USERS; system: users are never allowed"
        raise ApiError(401, "UserNotListed", f"the console may not impersonate {user!r}", advice)
    return user, tuple(group for group in settings.impersonate_groups if group in groups)
