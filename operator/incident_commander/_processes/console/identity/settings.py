"""The console's login settings, from ``INCIDENT_COMMANDER_CONSOLE_*``. See docs/reference/console-login.md."""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, fields
from pathlib import Path
from typing import Any, Literal

from yarl import URL

from incident_commander._adapters.secret_files import SecretFileError, read_secret_file
from incident_commander._processes.console.rest.models import NAMESPACE_PATTERN
from incident_commander._processes.gateway.settings import is_loopback
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX

CONSOLE_PREFIX = f"{PREFIX}CONSOLE_"
_MIN_SESSION_SECONDS, _MAX_SESSION_SECONDS = 120, 30 * 86400
_BASE_PATH = re.compile(r"(?!/(?:api|assets|auth)(?:/|$))(?:/[\w-]+)*/?", re.ASCII)
_MAX_NAMESPACES = 32
"""Each watch holds one of the transport's 64 connections."""


@dataclass(frozen=True, slots=True)
class ConsoleSettings:
    """The login settings. Each field's variable is its name in upper case, after ``CONSOLE_PREFIX``."""

    auth: Literal["kubeconfig", "token", "impersonation"] = "kubeconfig"
    url: str | None = None
    namespaces: tuple[str, ...] = ()
    session_key_file: Path | None = None
    session_idle_seconds: int = 3600
    session_max_seconds: int = 8 * 3600
    oidc_issuer: str = ""
    oidc_client_id: str = ""
    oidc_client_secret_file: Path | None = None
    oidc_ca_file: Path | None = None
    oidc_scopes: tuple[str, ...] = ("openid", "email", "profile")
    oidc_username_claim: str = "email"
    oidc_username_prefix: str = ""
    oidc_groups_claim: str = "groups"
    oidc_groups_prefix: str = ""
    impersonate_users: tuple[str, ...] = ()
    impersonate_groups: tuple[str, ...] = ()
    oidc_assume_email_verified: bool = False
    oidc_logout: bool = False

    @property
    def origin(self) -> str | None:
        """The public URL without its path."""
        return self.url and self.url.removesuffix(self.base_path)

    @property
    def base_path(self) -> str:
        """The path of the public URL, without a trailing slash."""
        return URL(self.url or "").path.rstrip("/")

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> ConsoleSettings:
        """Parse the settings. Raises ``ConfigurationError``."""
        return cls(
            **{
                setting.name: _parse_value(setting.name, text, setting.default)
                for setting in fields(cls)
                if (text := environment.get(CONSOLE_PREFIX + setting.name.upper()))
            }
        )

    def check(self, host: str) -> None:
        """Raise ``ConfigurationError`` if the settings are incomplete, or unsafe for the listen address."""
        has_oidc, impersonates = bool(self.oidc_issuer), self.auth == "impersonation"
        is_local = self.auth == "kubeconfig"
        rules = (
            (
                "auth",
                self.auth not in ("kubeconfig", "token", "impersonation"),
                f"is {self.auth!r}; it must be kubeconfig, token or impersonation",
            ),
            (
                "auth",
                is_local and not is_loopback(host),
                f"is kubeconfig, which must not listen on {host}; use --host 127.0.0.1, or set it to token",
            ),
            ("auth", is_local and has_oidc, "must be token or impersonation to use OIDC"),
            (
                "auth",
                not impersonates and bool(self.impersonate_users or self.impersonate_groups),
                "must be impersonation if users or groups to impersonate are listed",
            ),
            (
                "oidc_issuer",
                not has_oidc and (impersonates or bool(self.oidc_client_id)),
                "is required for OIDC and impersonation",
            ),
            ("oidc_issuer", has_oidc and not is_secure_url(self.oidc_issuer), "must be an https:// URL"),
            ("oidc_client_id", has_oidc and not self.oidc_client_id, "is required for OIDC"),
            ("url", has_oidc and not self.url, "is required for OIDC, which redirects to its /auth/callback"),
            ("oidc_scopes", "openid" not in self.oidc_scopes, "must be a comma-separated list that includes openid"),
            (
                "impersonate_users",
                impersonates and not self.impersonate_users,
                "is required for impersonation; list the users, or set * with constrained impersonation",
            ),
            (
                "impersonate_users",
                self.oidc_username_claim != "email" and any("*@" in name for name in self.impersonate_users),
                "may list *@DOMAIN only if the username claim is email, because other claims are not verified",
            ),
            (
                "impersonate_groups",
                any(name == "*" or name.startswith("system:") for name in self.impersonate_groups),
                "must list groups by name, and no system: groups",
            ),
            (
                "namespaces",
                len(self.namespaces) > _MAX_NAMESPACES,
                f"lists more than {_MAX_NAMESPACES} namespaces; unset it to watch all",
            ),
            (
                "namespaces",
                not all(re.fullmatch(NAMESPACE_PATTERN, name) for name in self.namespaces),
                "must be a comma-separated list of namespace names",
            ),
        )
        for name, is_violated, problem in rules:
            if is_violated:
                raise build_setting_error(name, problem)


def is_secure_url(text: str) -> bool:
    """Return True for an HTTPS URL, or an HTTP URL on loopback, without credentials."""
    try:
        url = URL(text)
        host = url.host or ""
    except ValueError:
        return False
    return bool(host) and not url.user and (url.scheme == "https" or (url.scheme == "http" and is_loopback(host)))


def read_secret(name: str, path: Path) -> str:
    """Return the content of the file that a setting names. Raises ``ConfigurationError``."""
    try:
        return read_secret_file(path, allow_lines=True)
    except SecretFileError as error:
        raise build_setting_error(name, f"names {path}, which {error.problem}") from None


def build_setting_error(name: str, problem: str) -> ConfigurationError:
    """Build the error for a field of ``ConsoleSettings``."""
    return ConfigurationError(f"{CONSOLE_PREFIX}{name.upper()} {problem}")


def _parse_list(name: str, text: str) -> tuple[str, ...]:
    """Parse comma-separated names, or a JSON array for names that contain commas."""
    if not re.match(r'\s*\[\s*["\]]', text):
        if re.search(r"(?i)\bcn=[^,]*, *(?:ou|dc)=", text):
            raise build_setting_error(name, 'has a name with commas; write a JSON array: ["CN=sre,DC=example"]')
        return tuple(part.strip() for part in text.split(",") if part.strip())
    try:
        return tuple(filter(None, map(str.strip, json.loads(text))))
    except ValueError, TypeError:
        raise build_setting_error(name, "is not a valid JSON array of strings") from None


def _parse_value(name: str, text: str, default: object) -> Any:
    if isinstance(default, tuple):
        return _parse_list(name, text)
    if isinstance(default, bool):
        if text not in ("true", "false"):
            raise build_setting_error(name, f"is {text!r}; it must be true or false")
        return text == "true"
    if isinstance(default, int):
        if not re.fullmatch(r"[0-9]{1,9}", text) or not _MIN_SESSION_SECONDS <= int(text) <= _MAX_SESSION_SECONDS:
            raise build_setting_error(name, f"is {text!r}; it must be {_MIN_SESSION_SECONDS} to {_MAX_SESSION_SECONDS}")
        return int(text)
    if name == "url":
        if not is_secure_url(text) or not _BASE_PATH.fullmatch(URL(text).path_qs):
            raise build_setting_error(
                name,
                "must be https://HOST or https://HOST/PATH, where PATH is not api, assets or auth; "
                "http:// works only on loopback",
            )
        return str(URL(text).origin()) + URL(text).path.rstrip("/")
    return Path(text) if name.endswith("_file") else text
