"""Parsing of driver options. Secrets are read from files on each use to support rotation."""

import importlib.util
import os.path
from pathlib import Path

from yarl import URL

from incident_commander._adapters.secret_files import SecretFileError, read_secret_file
from incident_commander._core.ports import Options
from incident_commander.errors import ConfigurationError


class NotInstalled(ConfigurationError):
    """An optional dependency is not installed."""


def require_option(options: Options, name: str) -> str:
    """Return an option, or raise ``ConfigurationError`` if it is missing."""
    if name not in options:
        raise ConfigurationError(f"{name} is missing")
    return options[name]


def read_secret(options: Options, name: str) -> str:
    """Read the secret file named by an option. Raises ``ConfigurationError`` without revealing the content."""
    path = require_option(options, name)
    try:
        return read_secret_file(Path(path))
    except SecretFileError as error:
        # Any other value may be the secret itself, pasted in place of its path.
        is_path = path.startswith(("/", ".", "~/")) or os.path.exists(path)
        subject = path if is_path else "the value must be the path of a file, but"
        raise ConfigurationError(f"{name}: {subject} {error.problem}") from None


def parse_address(text: str, name: str = "url") -> URL:
    """Parse an HTTP(S) URL. Raises ``ConfigurationError`` without revealing the URL, which may be secret."""
    try:
        url = URL(text)
    except ValueError:
        url = URL()
    if url.scheme not in ("http", "https") or not url.host:
        raise ConfigurationError(f"{name} is not an http or https URL")
    return url


def parse_choice(options: Options, name: str, *among: str) -> str:
    """Return an option that must be in ``among``, defaulting to the first. Raises ``ConfigurationError``."""
    value = options.get(name, among[0])
    if value not in among:
        raise ConfigurationError(f"{name} is {value!r}; it must be one of {', '.join(among)}")
    return value


def require_installed(module: str, extra: str) -> None:
    """Raise ``NotInstalled`` if an optional dependency is missing. The container image includes all of them."""
    try:
        is_installed = importlib.util.find_spec(module) is not None
    except ModuleNotFoundError:  # Its parent package is missing.
        is_installed = False
    if not is_installed:
        raise NotInstalled(f"{module} is missing: pip install 'incident-commander[{extra}]'")
