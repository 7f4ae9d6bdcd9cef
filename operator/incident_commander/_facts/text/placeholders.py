"""Expand environment placeholders in configuration files, such as ``${ORDERS_URL:http://orders:8080}``.

Defaults follow ``:`` in Spring and Quarkus, and ``:-`` in shells, Compose and envsubst. Caddy uses ``{$NAME}``.
https://docs.spring.io/spring-boot/reference/features/external-config.html
https://caddyserver.com/docs/caddyfile/concepts#environment-variables
"""

import re
from collections.abc import Mapping

_NAME = r"[A-Za-z_][\w.-]{0,100}"
_PLACEHOLDER = re.compile(rf"\$\{{(?P<name>{_NAME})(?::-?(?P<default>[^{{}}\n]{{0,400}}))?\}}")
_CADDY = re.compile(rf"\{{(?:\$(?P<name>{_NAME})(?P<default>:[^{{}}\n]{{0,400}})?|env\.(?P<other>{_NAME}))\}}")


def normalise_placeholders(text: str) -> str:
    """Convert Caddy placeholders to the ``${NAME}`` syntax."""
    if "{$" not in text and "{env." not in text:
        return text
    return _CADDY.sub(lambda m: f"${{{m['name'] or m['other']}{m['default'] or ''}}}", text)


def to_env_name(name: str) -> str:
    """Return the environment variable that Spring and MicroProfile bind to a property such as ``orders.base-url``."""
    return re.sub(r"\W+", "_", name.replace("-", "")).upper()


def expand_placeholders(text: str, variables: Mapping[str, str]) -> str:
    """Expand placeholders from ``variables`` or their defaults, leaving unresolved ones unchanged.

    Keys must be normalised with ``to_env_name``. Two passes resolve one level of nesting.
    """
    for _ in range(2):
        if "${" not in text:
            break
        text = _PLACEHOLDER.sub(lambda m: variables.get(to_env_name(m["name"]), m["default"] or m[0]), text)
    return text


def expand_known_placeholders(text: str, known: Mapping[str, str]) -> str:
    """Expand only the placeholders in ``known``, without applying defaults."""
    return _PLACEHOLDER.sub(lambda m: known.get(to_env_name(m["name"]), m[0]), text) if "${" in text else text


def list_placeholder_variables(text: str) -> list[str]:
    """Return the environment variables that a text's placeholders refer to."""
    return [to_env_name(m["name"]) for m in _PLACEHOLDER.finditer(text)] if "${" in text else []
