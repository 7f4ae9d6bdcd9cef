"""Finds the edits to a workload's Helm template whose effect is known without rendering. Pure."""

import fnmatch
import re
from collections import Counter
from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.documents import Keys, Node
from incident_commander._fixes.gitops.layers import Layer
from incident_commander.errors import Refusal

_ACTION = re.compile(r"(?s)\{\{-?\s*+(/\*.*?(?:\*/|\Z))?(.*?)(?:\}\}|\Z)")
_UNKNOWN = "\ue000"
"""Replaces the output of a template action. YAML treats this private-use character as a letter."""
_POD = ("spec", "template", "spec")
_CONTAINERS = (*_POD, "containers")
_API_DEFAULTS = {"apiVersion": "v1", "defaultMode": 0o644, "optional": False, "protocol": "TCP", "readOnly": False}
_TOKEN = re.compile(r"[^\W\d]+|\d+(?:\.\d+)*")
_COMMENT_OR_REFERENCE = re.compile(r"(?<!\S)#.*|\.Values[.\w]*")
_INCLUDE = re.compile(r'\b(include|template) "[^"]*" [.$][\s}]')


class Chart:
    """A chart at one revision. A refactoring moves tokens between its files, while a fix changes their counts."""

    def __init__(self, templates: Sequence[Node], layers: Sequence[Layer]) -> None:
        self.templates = templates
        self.actions = Counter(m[2].strip("- ") for file in templates for m in _ACTION.finditer(file.text()))
        texts = [_ACTION.sub(r" \2 ", file.text()) for file in templates]
        for layer in layers:
            if not layer.is_template:
                texts += (f"{keys[-1]} {leaf.value}" for keys, leaf in layer.node.iter_leaves(("",)))
        self.tokens = Counter(_tokenise("\n".join(texts)))

    def has_more(self, value: object, than: Chart) -> bool:
        """Return True if a token of the value occurs more often in this revision than in the other."""
        return any(self.tokens[token] > than.tokens[token] for token in _tokenise(value))


def list_literal_edits(obj: Object, old: Chart, new: Chart) -> list[Keys]:
    """Return the fields in which the workload's template gained or lost a literal, unconditional value.

    The result is empty unless exactly one template renders the workload.
    """
    live = Node("", (), obj)
    first, second = _find_outline(live, old.templates), _find_outline(live, new.templates)
    if first is None or second is None or first.file != second.file:
        return []
    if len(first.items(*_CONTAINERS)) != len(second.items(*_CONTAINERS)):
        return []  # The first container may be another one now.
    before, after = _list_literals(first), _list_literals(second)
    removed = before.keys() - after.keys()
    if any(keys[-3:] == ("env", name, "name") and not old.has_more(name, new) for keys, name in removed):
        return []  # A variable moved, so a new `envFrom` may only bring it back.
    edits = [x for x in after.keys() - before.keys() - _list_literals(live).keys() if new.has_more(after[x], old)]
    if old.actions - new.actions:  # A literal may be a removed action's output, which a rolled-back workload lacks.
        edits = [x for x in edits if not all(old.tokens[token] for token in _tokenise(after[x]))]
    if old.actions == new.actions:  # Otherwise an action may now produce the removed value.
        edits += (x for x in removed if old.has_more(before[x], new))
    return [keys for keys, _ in edits]


def _tokenise(value: object) -> list[str]:
    """Return the words and numbers in a value, with YAML's spelling of booleans."""
    tokens = _TOKEN.findall(_COMMENT_OR_REFERENCE.sub("", str(value)))
    return [token.lower() if token in ("True", "False") else token for token in tokens]


def _list_literals(manifest: Node) -> dict[tuple[Keys, object], str]:
    """Map each literal's keys and canonical value to its text. List positions are left out: actions shift them."""
    mounts = {mount.text("name"): mount.text("mountPath") for mount in manifest.items(*_CONTAINERS, 0, "volumeMounts")}
    literals: dict[tuple[Keys, object], str] = {}
    for path, leaf in manifest.iter_leaves():
        keys, text = tuple(key for key in path if isinstance(key, str)), str(leaf.value)
        if not keys or leaf.value in (None, _API_DEFAULTS.get(keys[-1])) or _UNKNOWN in "".join((*keys, text)):
            continue
        if at := next((i for i, key in enumerate(keys[:-1], 1) if key in ("volumes", "volumeMounts")), 0):
            # The first container sees only the volumes that it mounts, and not their names.
            if keys[at] not in mounts or keys[at + 1 :] == ("name",):
                continue
            keys = (*keys[:at], mounts[keys[at]], *keys[at + 1 :])
        literals[keys, ("resources" in keys and fields.quantity(text)) or text] = text
    return literals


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
        elif not outline and "/_" not in file.file and _INCLUDE.search(file.text()):
            documents.append(Node(file.file, (), {"kind": _UNKNOWN}))  # A library chart may render the workload.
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
        elif re.match(r"else\b", action) and blocks and blocks[-1] <= manifest_at:
            parts.append("\n---\n")  # Each branch is a manifest of its own.
        elif not match[1] and "nindent" not in action:
            parts.append(_UNKNOWN)
    lines = "".join([*parts, template[position:]]).splitlines()
    return "\n".join(line for line in lines if line.strip(f"{_UNKNOWN} \t"))
