"""The reference of the fields that a proposed patch may change."""

from collections.abc import Iterator, Mapping

from incident_commander._fixes.actions.patch.apply import MAX_JSON_OPERATIONS
from incident_commander._fixes.actions.patch.document import MAX_DEPTH
from incident_commander._fixes.actions.patch.table import (
    ALLOWED_FIELDS,
    POD_TEMPLATE,
    Containers,
    Keys,
    Rule,
    describe_protected,
)
from incident_commander._fixes.actions.restore.diff import MAX_CHANGED_FIELDS
from incident_commander.api.fix_proposal import MAX_PATCH_LENGTH

_HEAD = f"""\
# Patchable fields

<!-- Made by `make generate` from operator/incident_commander/_fixes/actions/patch/table.py; change that. -->

A patch in a [FixProposal](fixproposals.md) may change only the fields on this page, and nothing in a system namespace.
The operator checks them when it plans the patch and on the result of each dry run. The admission policy
`patch-fields-only` checks the write itself. It recognises a patch by the request option `fieldValidation=Strict`, so it
limits proposers, but not a compromised executor, which is held to the [fields of a revert](restores.md#admission).

## Formats

| `patchType` | Result |
|---|---|
| `strategic`, `merge`, `json` | As with `kubectl patch --type`. An HTTPRoute needs `merge` or `json`. |
| `manifest`, from `kubectl get -o yaml` | As with `kubectl replace`. It is refused if the object has changed since. |
| `manifest`, from a repository | As with `kubectl apply`. It is refused if it would revert an edit made since the \
last client-side apply. An outdated checkout cannot be detected, so read the diff. Without the last-applied \
annotation, no edit is detected and no field is removed. |
| `text` | Replaces lines in the entries of one ConfigMap. |

## Editing a file in a ConfigMap

This patch changes one line of `config.yml`:

```json
{{"key": "config.yml", "old": "addr: cache:6379", "new": "addr: redis:6379"}}
```

`old` is one or more whole lines, and must occur exactly once. If you omit the first line's indentation, it is retained.
An empty `new` deletes the lines. A file with CRLF line endings retains them, whichever you send.
Only a FixProposal manifest or a Runbook needs to state the type.

To make up to 16 edits in one ConfigMap, pass a list. Each edit applies to the result of the previous one, and all are
previewed, written and undone together. If one edit is refused, nothing changes.

```json
[{{"key": "config.yml", "old": "addr: cache:6379", "new": "addr: redis:6379"}},
 {{"key": "config.yml", "old": "timeout: 1s", "new": "timeout: 5s"}},
 {{"key": "limits.yml", "old": "rate: 5", "new": "rate: 50"}}]
```

A line with a recognisable credential never matches, and an edit is refused if it would change how such a line is
redacted. The plan stores the edited lines, and salted digests in place of the lines around them.

## Limits

- A patch has at most {MAX_PATCH_LENGTH:,} characters, {MAX_DEPTH} levels and {MAX_JSON_OPERATIONS} JSON operations.
  In a FixProposal manifest or a Runbook, it has no YAML aliases, tags or repeated keys, and only YAML 1.1's numbers.
  It changes at most {MAX_CHANGED_FIELDS} fields; each named list item that it edits counts as one more.
- It may not contain, test, copy, change or remove a credential. Use `text` for a file with a password in it.
- Replicas, CPU and memory stay within the policy's `spec.limits`, so a CPU or memory limit cannot be removed.
- One patch cannot both lower `replicas` and change the pod template.
- If a container defines a variable twice, it gets the last entry. A change to only an earlier one is refused.
- To deliver ConfigMap data, follow the patch with a RestartRollout step for each reader. The undo restores the data and
  then reverts the restarts.

## Mutating webhooks

A webhook may set the object's own labels and annotations, which an undo leaves in place. The admission policy uses
`metadata.managedFields` to distinguish them from the patch's. If a webhook changes anything else, the patch is refused
with the names of those fields, because they would be neither approved nor undone.

On GKE Autopilot, a manifest's resources are unchanged if Autopilot has adjusted them to the live values. If it would
adjust new values, the refusal lists the adjusted ones for you to propose.
"""


def page() -> str:
    """Render the page."""
    sections = {kind.kind: rule for kind, rule in ALLOWED_FIELDS.items()} | {"Pod template": POD_TEMPLATE}
    return _HEAD + "".join(f"\n## {title}\n\n{''.join(_iter_lines(rule))}" for title, rule in sections.items())


def _iter_lines(rule: Rule, indent: str = "") -> Iterator[str]:
    """Yield a nested list, with one item for the fields that share a rule."""
    members = rule if isinstance(rule, Mapping) else {}
    for nested in {id(member): member for member in members.values()}.values():
        item = f"{indent}- " + ", ".join(f"`{name}`" for name in sorted(members) if members[name] is nested)
        if nested is POD_TEMPLATE:
            yield f"{item}: see [Pod template](#pod-template)\n"
        elif nested is None or isinstance(nested, Mapping):
            yield f"{item}{', only:' if nested else ''}\n"
            yield from _iter_lines(nested, indent + "    ")
        elif isinstance(nested, Containers):
            yield f"{item}, only these fields of existing items:\n"
            yield from _iter_lines(nested.rule, indent + "    ")
        elif isinstance(nested, Keys):
            yield f"{item}, only the keys that match `{nested.pattern}`\n"
        else:
            yield f"{item}, except the items that {describe_protected(nested)}\n"
