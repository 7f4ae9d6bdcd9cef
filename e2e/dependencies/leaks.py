"""Plants markers in each namespace, and finds them in other namespaces' Incidents and pages."""

import json
import random
from collections.abc import Iterable

from e2e.harness.api import Json


class Markers:
    """The private strings of all namespaces."""

    def __init__(self) -> None:
        self._owners: dict[str, tuple[str, str]] = {}

    def create(self, namespace: str) -> str:
        """Return a marker for configuration values. Services log it in reverse, which is the marker for logs."""
        # It is pronounceable, so that redaction of secrets does not hide a leak.
        marker = "".join(random.choice("bdfgklmnprstvz") + random.choice("aeiou") for _ in range(5))
        self.add(namespace, "configuration value", marker)
        self.add(namespace, "log line", marker[::-1])
        return marker

    def add(self, namespace: str, kind: str, text: str) -> None:
        self._owners[text] = (namespace, kind)

    def find_leaks(self, incidents: Iterable[Json], pages: Iterable[Json]) -> set[str]:
        """Describe each marker that appears outside its namespace."""
        documents = [("Incident", incident["metadata"], json.dumps(incident)) for incident in incidents]
        documents += [("page for", page, json.dumps(page)) for page in pages]
        return {
            f"{title} {names['namespace']}/{names.get('name')} has a {kind} of {owner} ({marker})"
            for title, names, text in documents
            for marker, (owner, kind) in self._owners.items()
            if owner != names["namespace"] and marker in text
        }
