"""Finds the edits to a workload's Helm template whose effect is known without rendering. Pure."""

from __future__ import annotations

import fnmatch
import re
from collections.abc import Sequence

from incident_commander.errors import Refusal
from incident_commander.gitops.documents import Keys, Node
from incident_commander.ports import Object

_ACTION = re.compile(r"(?s)\{\{-?\s*+(/\*.*?(?:\*/|\Z))?(.*?)(?:\}\}|\Z)")
_UNKNOWN = "\ue000"
"""Replaces the output of a template action. YAML treats this private-use character as a letter."""
_CONTAINERS = ("spec", "template", "spec", "containers")


def list_literal_edits(obj: Object, old: Sequence[Node], new: Sequence[Node]) -> list[Keys]:
    """Return the fields in which the workload's template gained or lost a literal, unconditional value.

    ``old`` and ``new`` are all of the chart's templates. The result is empty unless exactly one renders the workload.
    """
    live = Node("", (), obj)
    before, after = _find_outline(live, old), _find_outline(live, new)
    if before is None or after is None:
        return []
    edits = _list_literals(after) - _list_literals(before) - _list_literals(live)
    if _list_actions(old) == _list_actions(new):  # Otherwise an action may now produce the removed value.
        edits |= _list_literals(before) - _list_literals(after)
    return [keys for keys, _ in edits]


def _list_actions(files: Sequence[Node]) -> list[str]:
    return [match[2] for file in files for match in _ACTION.finditer(file.text())]


def _list_literals(manifest: Node) -> set[tuple[Keys, str]]:
    """Return each literal with its keys. List positions are left out, because actions shift them."""
    return {
        (tuple(key for key in keys if isinstance(key, str)), str(leaf.value))
        for keys, leaf in manifest.iter_leaves()
        if leaf.value is not None and not any(_UNKNOWN in str(part) for part in (*keys, leaf.value))
    }


def _find_outline(live: Node, files: Sequence[Node]) -> Node | None:
    """Return the one template that fits the workload, as a manifest with its first container's name filled in."""
    documents: list[Node] = []
    for file in files:
        outline = _mask_actions(file.text().lstrip("\ufeff"))
        if re.search(rf"(?m)^kind: *[\"']?({re.escape(live.text('kind'))}|{_UNKNOWN})", outline):
            try:
                documents += Node(file.file, (), outline).parse()
            except Refusal:
                return None
    matches = [document for document in documents if _may_render(document, live)]
    # `{{ .Release.Name }}` fits every name, so `{{ .Release.Name }}-worker` takes precedence.
    matches = [match for match in matches if match.text("metadata", "name").strip(f"{_UNKNOWN}-")] or matches
    if len(matches) != 1 or not (container := matches[0].get(*_CONTAINERS, 0)).text("name"):
        return None
    container.value["name"] = live.text(*_CONTAINERS, 0, "name")
    return matches[0]


def _may_render(outline: Node, live: Node) -> bool:
    """Return True unless the template's kind, name, first container or literal labels contradict the workload."""
    labels = (keys for keys, _ in _list_literals(outline) if keys[:2] == ("metadata", "labels"))
    identity: list[Keys] = [("metadata", "name"), (*_CONTAINERS, 0, "name"), *labels]
    return outline.text("kind") in (live.text("kind"), _UNKNOWN) and all(
        fnmatch.fnmatchcase(live.text(*keys), outline.text(*keys).replace(_UNKNOWN, "*") or "*") for keys in identity
    )


def _mask_actions(template: str) -> str:
    """Replace each action and block with ``_UNKNOWN``, except a block around a whole manifest, and drop such lines."""
    parts: list[str] = []
    blocks: list[int] = []
    position, manifest_at = 0, -1
    for match in _ACTION.finditer(template):
        text, action, position = template[position : match.start()], match[2].strip(), match.end()
        manifest_at = len(parts) if "\nkind:" in text else manifest_at
        parts.append(text)
        if re.match(r"(if|with|range|define|block)\b", action):
            blocks.append(len(parts))
        elif re.match(r"end\b", action) and blocks:
            if (start := blocks.pop()) > manifest_at:
                parts[start:] = [_UNKNOWN]
        elif not match[1] and "nindent" not in action:
            parts.append(_UNKNOWN)
    lines = "".join([*parts, template[position:]]).splitlines()
    return "\n".join(line for line in lines if line.strip(f"{_UNKNOWN} \t"))
