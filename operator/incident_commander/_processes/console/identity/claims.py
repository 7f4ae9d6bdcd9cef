"""The mapping from OIDC claims to the Kubernetes user to impersonate. Pure."""

from collections.abc import Mapping, Sequence
from typing import Any

from incident_commander._facts.kube import fields
from incident_commander._processes.console.identity.settings import CONSOLE_PREFIX, ConsoleSettings
from incident_commander._processes.console.rest.problems import ApiError

_VERIFICATION_CLAIMS = ("email_verified", "xms_edov")
"""The standard claim, and Entra ID's "email domain owner verified"."""


def map_claims(claims: Mapping[str, Any], settings: ConsoleSettings) -> tuple[str, tuple[str, ...]]:
    """Return the user name and the listed groups of validated claims. Raises ``ApiError``."""
    claim = settings.oidc_username_claim
    name = _read_claim(claims, claim)
    if not isinstance(name, str) or not name or name != name.strip() or not name.isprintable():
        advice = f"have the provider include it, or correct {CONSOLE_PREFIX}OIDC_USERNAME_CLAIM or OIDC_SCOPES"
        raise ApiError(401, "MissingClaim", f"neither the ID token nor UserInfo has a usable {claim!r} claim", advice)
    user = settings.oidc_username_prefix + name
    if claim == "email":
        check_email(claims, assume_verified=settings.oidc_assume_email_verified)
        user = _normalize_email(name, settings)
    if settings.impersonate_groups:
        check_group_overage(claims, settings)
    return restrict_identity(user, list_claimed_groups(claims, settings), settings)


def restrict_identity(user: str, groups: Sequence[str], settings: ConsoleSettings) -> tuple[str, tuple[str, ...]]:
    """Drop unlisted groups. Raises ``ApiError`` for a user whom the console must not impersonate."""
    entries = {"*", user}
    if settings.oidc_username_claim == "email" and "@" in user:
        domain = f"*@{user.rpartition('@')[2]}"
        entries |= {domain, settings.oidc_username_prefix + domain}
    if not user or user.startswith("system:") or entries.isdisjoint(settings.impersonate_users):
        advice = f"ask an administrator to check {CONSOLE_PREFIX}IMPERSONATE_USERS; system: users are never allowed"
        raise ApiError(401, "UserNotListed", f"the console may not impersonate {user!r}", advice)
    return user, tuple(group for group in settings.impersonate_groups if group in groups)


def list_claimed_groups(claims: Mapping[str, Any], settings: ConsoleSettings) -> list[str]:
    """Return the prefixed groups. A path such as ``/sre`` loses its first slash if only that form is listed."""
    claimed, prefix, groups = _read_claim(claims, settings.oidc_groups_claim), settings.oidc_groups_prefix, []
    for name in claimed if isinstance(claimed, list) else [claimed]:
        if isinstance(name, str):
            forms = (prefix + name, prefix + name.removeprefix("/"))
            groups.append(next((form for form in forms if form in settings.impersonate_groups), forms[0]))
    return groups


def check_email(claims: Mapping[str, Any], *, assume_verified: bool) -> None:
    """Raise ``ApiError`` unless the address is verified. ``assume_verified`` applies if the provider does not say."""
    is_verified = _read_verification(claims)
    if is_verified is False:
        raise ApiError(401, "EmailNotVerified", "your email address is not verified", "verify it with your provider")
    if is_verified is None and not assume_verified:
        advice = (
            "ask an administrator to add the email_verified claim (Entra ID: xms_edov) or use another username claim; "
            f"if users cannot choose their address, set {CONSOLE_PREFIX}OIDC_ASSUME_EMAIL_VERIFIED"
        )
        raise ApiError(401, "EmailNotVerified", "the provider does not confirm your email address", advice)


def check_group_overage(claims: Mapping[str, Any], settings: ConsoleSettings) -> None:
    """Raise ``ApiError`` if the provider replaced the groups with a reference, as Entra ID does above 200."""
    claim = settings.oidc_groups_claim
    is_omitted = claim in fields.mapping(claims, "_claim_names") or (claim == "groups" and claims.get("hasgroups"))
    if is_omitted and _read_claim(claims, claim) is None:
        advice = "ask an administrator to send only the groups assigned to the application, or to use app roles"
        raise ApiError(401, "GroupOverage", "you are in too many groups, so the provider sent none of them", advice)


def needs_user_info(claims: Mapping[str, Any], settings: ConsoleSettings) -> bool:
    """Return True if the ID token lacks a claim that impersonation uses."""
    names = [settings.oidc_username_claim, *([settings.oidc_groups_claim] if settings.impersonate_groups else [])]
    is_unconfirmed = settings.oidc_username_claim == "email" and _read_verification(claims) is None
    return settings.auth == "impersonation" and (is_unconfirmed or any(_read_claim(claims, n) is None for n in names))


def merge_user_info(claims: Mapping[str, Any], user_info: Mapping[str, Any]) -> dict[str, Any]:
    """Add UserInfo's claims to the ID token's. A verification claim applies only to the address that came with it."""
    if user_info.get("sub") != claims["sub"]:
        raise ApiError(502, "ProviderError", "UserInfo describes another user than the ID token", "check the provider")
    email = claims.get("email", user_info.get("email"))
    return {
        name: value
        for source in (user_info, claims)
        for name, value in source.items()
        if name not in _VERIFICATION_CLAIMS or source.get("email") == email
    }


def _read_claim(claims: Mapping[str, Any], path: str) -> Any:
    """Return a claim by its name or dotted path. Names may contain dots, as URLs and client IDs do."""
    if path in claims:
        return claims[path]
    parents = (name for name, value in claims.items() if path.startswith(f"{name}.") and isinstance(value, dict))
    values = (_read_claim(claims[name], path[len(name) + 1 :]) for name in parents)
    return next((value for value in values if value is not None), None)


def _read_verification(claims: Mapping[str, Any]) -> bool | None:
    values = [str(claims[name]).lower() in ("true", "1") for name in _VERIFICATION_CLAIMS if name in claims]
    return all(values) if values else None


def _normalize_email(address: str, settings: ConsoleSettings) -> str:
    """Return the user name as it is listed, or else in lower case, because RBAC is case-sensitive."""
    prefix, listed = settings.oidc_username_prefix, settings.impersonate_users
    # Lowering maps some non-ASCII letters to ASCII ones, which would match another user's address.
    if not address.isascii() or "*" in listed or prefix + address in listed:
        return prefix + address
    return next((name for name in listed if name.lower() == (prefix + address).lower()), prefix + address.lower())
