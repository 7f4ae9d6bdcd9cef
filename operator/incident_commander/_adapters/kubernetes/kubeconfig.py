"""Kubeconfig loading with kubectl's merge rules (client-go, ``tools/clientcmd/loader.go``).

The first file to define a context, cluster, user or ``current-context`` wins. Missing files are skipped, and paths are
relative to their file. The Python client uses the last ``current-context`` and could select a different cluster.
"""

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from incident_commander._adapters.text_files import read_text_file
from incident_commander._facts.kube.manifests.loader import TYPED_FILE, DocumentError, load_document
from incident_commander.errors import ConfigurationError

_SECTIONS = {"clusters": "cluster", "contexts": "context", "users": "user"}
_PATHS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
_IMPERSONATION = ("as", "as-uid", "as-groups", "as-user-extra")
_PROXIES = ("http://", "https://")
_ADVICE = "Set KUBECONFIG or --kubeconfig to a file that kubectl accepts, or run in a pod with a ServiceAccount"

Settings = dict[str, Any]


def find_kubeconfig(explicit_path: str | None, context: str | None) -> str | None:
    """Return the kubeconfig path list in ``$KUBECONFIG`` format, or None to use the pod's ServiceAccount."""
    paths = explicit_path or os.environ.get("KUBECONFIG")
    if not paths and context is None and os.environ.get("KUBERNETES_SERVICE_HOST"):
        return None
    return paths or str(Path.home() / ".kube" / "config")


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    """Merged kubeconfig files. Invalid content raises a ``ConfigurationError`` that names the file."""

    paths: str
    current_context: str
    clusters: Mapping[str, Settings]
    contexts: Mapping[str, Settings]
    users: Mapping[str, Settings]

    @classmethod
    def read(cls, path_list: str) -> Kubeconfig:
        """Load and merge the files in a ``$KUBECONFIG``-style path list."""
        paths = [Path(path).expanduser() for path in path_list.split(os.pathsep) if path]
        files = [(path, content) for path in paths if (content := _load(path)) is not None]
        if not files:
            raise ConfigurationError(f"no API server: there is no kubeconfig {path_list}. {_ADVICE}")
        merged: dict[str, dict[str, Settings]] = {section: {} for section in _SECTIONS}
        for path, content in files:
            for section, known in merged.items():
                known |= {
                    name: entry for name, entry in _parse_section(path, content, section).items() if name not in known
                }
        current = next((str(c["current-context"]) for _, c in files if c.get("current-context")), "")
        return cls(path_list, current, **merged)

    def context_name(self, requested: str | None) -> str:
        """Return the requested context's name, defaulting to the current context."""
        name = requested or self.current_context
        if name not in self.contexts:
            problem = f"has no context {name!r}" if name else "names no current-context"
            raise ConfigurationError(
                f"no API server: kubeconfig {self.paths} {problem}. "
                f"Select one with --context; available: {', '.join(self.contexts) or 'none'}"
            )
        return name

    def extract_context(self, context: str) -> Settings:
        """Return a single-context kubeconfig with absolute paths for the client library."""
        settings = self.contexts[self.context_name(context)]
        cluster, user = settings.get("cluster"), settings.get("user")
        server = self.clusters.get(str(cluster), {})
        if not server.get("server"):
            raise self._unusable_error(f"context {context!r} refers to cluster {cluster!r}, which has no server")
        if not str(server.get("proxy-url") or _PROXIES[0]).startswith(_PROXIES):
            raise self._unusable_error(
                f"cluster {cluster!r} uses the proxy {server['proxy-url']}; only http:// and https:// proxies are "
                "supported"
            )
        login = self.users.get(str(user), {})
        if any(login.get(field) for field in _IMPERSONATION):
            raise self._unusable_error(
                f"user {user!r} acts as {login.get('as')!r} (impersonation), which is not supported; ignoring it "
                "could grant more permissions than intended. Use a user without impersonation"
            )
        return {
            "current-context": context,
            "contexts": [{"name": context, "context": {"cluster": context, "user": context}}],
            "clusters": [{"name": context, "cluster": server}],
            "users": [{"name": context, "user": login}],
        }

    def _unusable_error(self, reason: str) -> ConfigurationError:
        return ConfigurationError(f"no API server: kubeconfig {self.paths} cannot be used: {reason}")


def _load(path: Path) -> Settings | None:
    """Parse a kubeconfig file, or return None if it does not exist."""
    try:
        content = load_document(read_text_file(path), TYPED_FILE)
    except DocumentError as error:
        raise ConfigurationError(f"no API server: kubeconfig {path} is not YAML: {error}") from None
    except FileNotFoundError:
        return None
    except OSError as error:
        raise ConfigurationError(f"no API server: kubeconfig {path} cannot be read: {error}. {_ADVICE}") from error
    if content is None:
        return {}
    if not isinstance(content, dict):
        raise _malformed_error(path, f"it holds {_describe_type(content)} instead of clusters, contexts and users")
    return content


def _parse_section(path: Path, content: Settings, section: str) -> dict[str, Settings]:
    """Return a section's entries by name, with paths resolved relative to the file."""
    entries: dict[str, Settings] = {}
    listed, part = content.get(section) or [], _SECTIONS[section]
    if not isinstance(listed, list):
        raise _malformed_error(path, f"{section} is {_describe_type(listed)} instead of a list")
    for index, entry in enumerate(listed):
        if not isinstance(entry, dict) or "name" not in entry:
            raise _malformed_error(path, f"{section}[{index}] has no name")
        settings = entry.get(part) or {}
        if not isinstance(settings, dict):
            raise _malformed_error(
                path, f"{part} of {section}[{index}] is {_describe_type(settings)} instead of its settings"
            )
        if str(entry["name"]) in entries:
            raise _malformed_error(path, f"{section} names {entry['name']!r} twice")
        entries[str(entry["name"])] = _resolve_paths(settings, path.absolute().parent)
    return entries


def _resolve_paths(settings: Settings, folder: Path) -> Settings:
    absolute: Settings = {name: str(folder / settings[name]) for name in _PATHS if settings.get(name)}
    plugin = settings.get("exec")
    if isinstance(plugin, dict) and os.sep in str(plugin.get("command")):
        absolute["exec"] = plugin | {"command": str(folder / plugin["command"])}
    return settings | absolute


def _malformed_error(path: Path, problem: str) -> ConfigurationError:
    return ConfigurationError(f"{path} is not a valid kubeconfig: {problem}. Use a file that kubectl accepts")


def _describe_type(value: Any) -> str:
    if isinstance(value, str):
        return "a string"
    return "a list" if isinstance(value, list) else "a map" if isinstance(value, dict) else f"{value!r}"[:40]
