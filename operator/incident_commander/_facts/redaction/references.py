"""Tell a container's ``$(NAME)`` references from credentials, by the kubelet's rules of expansion.

Each ``$(NAME)`` is replaced with a stand-in that the patterns treat like any other literal. A credential that consists
only of stand-ins for defined variables is a reference, and stays.
"""

import re
from collections.abc import Callable, Iterator
from functools import partial
from itertools import count
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.redactor import Redactor

_EXPRESSION = re.compile(r"\$\$|\$\((?P<name>(?![<(])[^\s)]{1,253})\)")
"""An escaped dollar sign, or a reference. A shell's ``$(cat FILE)`` and ``$(<FILE)`` are neither."""
_CONVENTIONAL_NAME = re.compile(r"[A-Z]+|[A-Z0-9]*_[A-Z0-9_]+")
_EXPANDED_FIELDS = ("env", "command", "args")


def uses_references(value: Object) -> bool:
    """Return True for a container with ``$(`` in a field that the kubelet expands."""
    return "image" in value and any("$(" in str(value.get(key)) for key in _EXPANDED_FIELDS)


class ReferenceRedactor(Redactor):
    """A redactor for a JSON value in which it has replaced the references with stand-ins."""

    def __init__(self, redactor: Redactor, value: object) -> None:
        super().__init__(keep_emails=redactor.keeps_emails)
        self._redactor = redactor
        taken = set(re.findall(r"zq\d+x", str(value)))
        self._prefix = next(prefix for number in count() if (prefix := f"zq{number}x") not in taken)
        stand_in = rf"{self._prefix}\d{{4,}}z"
        self._stand_in = re.compile(stand_in)
        self._only_stand_ins = re.compile(rf"\s*(?:(?:Bearer|Basic) )?(?:{stand_in}:)?({stand_in})[\s;,&|)]*")
        self._names: dict[str, str] = {}
        self._undefined: set[str] = set()
        self.secret_variables: set[str] = set()
        """The variables that were referred to in the place of a credential."""

    def _substitute(self, value: Any, is_defined: Callable[[str], bool]) -> Any:
        """Return the JSON value with stand-ins. A name that is a credential by its format stays visible."""

        def replace(match: re.Match[str]) -> str:
            name = match["name"]
            if name is None or self._redactor.text(name) != name:
                return match[0]
            stand_in = f"{self._prefix}{len(self._names):04d}z"
            self._names[stand_in] = name
            if not is_defined(name):
                self._undefined.add(stand_in)
            return stand_in

        return _map_strings(value, partial(_EXPRESSION.sub, replace))

    def substitute_container(self, container: Object) -> Object:
        """Return the container with stand-ins. A variable sees only earlier ones, and the command line sees all."""
        defined: set[str] = set()

        def is_defined(name: str) -> bool:
            return name in defined or _may_be_imported(name, container)

        result = dict(container)
        if isinstance(container.get("env"), list):
            result["env"] = []
            for variable in container["env"]:
                value = fields.text(variable, "value")
                result["env"].append(variable | {"value": self._substitute(value, is_defined)} if value else variable)
                defined.add(fields.text(variable, "name"))
        return result | {key: self._substitute(result[key], is_defined) for key in ("command", "args") if key in result}

    def substitute_patch(self, patch: Any, pod_spec: Object) -> Any:
        """Return a patch with stand-ins. It is incomplete, so a name that it or any container defines is valid."""
        mappings = list(_iter_mappings([patch, pod_spec]))
        names = {fields.text(mapping, "name") for mapping in mappings}
        importers = [mapping for mapping in mappings if "envFrom" in mapping]
        return self._substitute(patch, lambda name: name in names or any(_may_be_imported(name, c) for c in importers))

    def restore(self, value: Any) -> Any:
        """Return the JSON value with references in the place of the stand-ins."""
        return _map_strings(value, partial(self._stand_in.sub, lambda match: f"$({self._names[match[0]]})"))

    def hide(self, secret: str, kind: str) -> str:
        """Return the redaction marker for a secret, or the secret itself if it is only a reference."""
        stand_ins = self._stand_in.findall(secret)
        if stand_ins and kind == "email":  # A template such as $(TEAM)@example.org is not an address.
            return secret
        if (match := self._only_stand_ins.fullmatch(secret)) and self._undefined.isdisjoint(stand_ins):
            self.secret_variables.add(self._names[match[1]])
            return secret
        return self._redactor.hide(self.restore(secret), kind)

    def hide_secret_variables(self, redacted: Any) -> None:
        """Redact, in place, the literal value of each variable that is used as a credential, whatever its name."""
        for variable in reversed(list(_iter_mappings(redacted))):
            value = fields.text(variable, "value")
            if fields.text(variable, "name") in self.secret_variables and holds_secret("password", value):
                variable["value"] = self.hide(value, "named")


def _may_be_imported(name: str, container: Object) -> bool:
    """Return True if ``envFrom`` can define the name. Secrets are never read, so it must look like a variable's."""
    prefixes = (fields.text(source, "prefix") for source in fields.items(container, "envFrom"))
    return any(
        _CONVENTIONAL_NAME.fullmatch(key) or (not re.search(r"[^A-Za-z_.-]", key) and holds_secret(key, "unknown"))
        for key in (name.removeprefix(prefix) for prefix in prefixes if name.startswith(prefix))
    )


def _iter_mappings(value: Any) -> Iterator[Object]:
    if isinstance(value, dict):
        yield value
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from _iter_mappings(child)


def _map_strings(value: Any, rewrite: Callable[[str], str]) -> Any:
    if isinstance(value, dict):
        return {key: _map_strings(child, rewrite) for key, child in value.items()}
    if isinstance(value, list):
        return [_map_strings(item, rewrite) for item in value]
    return rewrite(value) if isinstance(value, str) else value
