"""Render a GitOps proposal as Kustomize patches."""

import json
from collections.abc import Iterator
from typing import Any

import yaml

from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.write import RESTORING_ACTIONS
from incident_commander._reporting.formatting.git import describe_commit
from incident_commander._reporting.views.plan import build_plan_view
from incident_commander.api.gitops import GitSource
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.api.plan import ActionName, Op, Operation, Plan, Step

_NOT_IN_GIT = frozenset({"kubectl.kubernetes.io/restartedAt", ANNOTATION_RESTARTED_AT})
"""Restart annotations, which do not belong in a repository."""


def kustomize_patches(plan: Plan) -> str:
    """Return ASCII YAML for Kustomize's ``patches`` field, or an empty string if the plan has no proposal.

    Each entry is a JSON Patch with a target. A leading comment gives the reason.
    """
    steps = [step for step in plan.steps if step.action is ActionName.GITOPS_PROPOSAL]
    if not steps:
        return ""
    comments = [plan.proposal_reason, *(step.summary for step in steps)]
    head = "".join(f"# {_to_ascii(line)}\n" for line in comments if line)
    body = {"patches": [_build_patch(step) for step in steps]}
    return head + yaml.dump(body, Dumper=_BlockDumper, sort_keys=False, width=100)


def describe_source_change(plan: Plan, source: GitSource | None) -> str:
    """Return YAML comments that locate the proposal in git and list its values, which also suits a Helm chart."""
    lines = [f"Repository: {' '.join(filter(None, (source.repository, source.branch, source.path)))}"] if source else []
    steps = [step for step in plan.steps if step.action is ActionName.GITOPS_PROPOSAL]
    if (
        source
        and (commit := source.commit)
        and any(step.parameters.get("action") in RESTORING_ACTIONS for step in steps)
    ):
        lines.append(f"Last change: {describe_commit(commit)}")
        lines.append(f"Check it with `git show {commit.sha[:12]}`, and undo it with `git revert {commit.sha[:12]}`.")
    if plan.repository_change and plan.repository_change.diff:
        lines += plan.repository_change.diff.splitlines()
    for step in (step for step in build_plan_view(plan).steps if step.action is ActionName.GITOPS_PROPOSAL):
        if source and (files := (source.files or {}).get(str(step.target))):
            lines.append(f"{'Files, highest precedence first' if files[1:] else 'File'}: {', '.join(files)}")
        lines.append(f"Change the manifest or Helm values so that {step.target} has:")
        lines += [f"  {line.mark:1} {line.text}" for part in step.diff for line in part]
    return "".join(
        f"# {_to_ascii(line)}\n" for line in (*lines, "With Kustomize, you can add the patch below instead.")
    )


class _BlockDumper(yaml.SafeDumper):
    """Writes multi-line strings as literal blocks."""

    def represent_scalar(self, tag: str, value: Any, style: str | None = None) -> yaml.ScalarNode:
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def _build_patch(step: Step) -> dict[str, Any]:
    target = step.target
    group, _, version = target.api_version.rpartition("/")
    before = {field.path: json.loads(field.value) for field in step.pre_image if field.value is not None}
    written = [op for op in step.operations if op.path.rpartition("/")[2].replace("~1", "/") not in _NOT_IN_GIT]
    changed = {op.path for op in written}
    # Test container names, so that the patch fails if the repository orders containers differently.
    operations: list[dict[str, Any]] = [
        {"op": "test", "path": path, "value": name}
        for path, name in before.items()
        if path.endswith("/name") and path not in changed
    ]
    operations += [entry for op in written for entry in _minimize_operation(op, before.get(op.path))]
    selected = {"group": group, "version": version, "kind": target.kind, "namespace": target.namespace}
    selector = {key: value for key, value in {**selected, "name": target.name}.items() if value}
    return {"target": selector, "patch": yaml.safe_dump(operations, sort_keys=False, width=100)}


def _minimize_operation(operation: Operation, before: Any) -> list[dict[str, Any]]:
    """Return operations for the changed fields only, since the others may be API server defaults."""
    if operation.op is not Op.REMOVE and before is not None:
        differences = list(_diff_values(operation.path, before, json.loads(operation.value or "null")))
        if differences:
            return differences
    return [{"op": operation.op.value, "path": operation.path, **_value(operation)}]


def _diff_values(path: str, old: Any, new: Any) -> Iterator[dict[str, Any]]:
    """Yield a JSON Patch from ``old`` to ``new``. None means absent; "add" also replaces a value (RFC 6902)."""
    old, new = _strip_runtime_fields(old), _strip_runtime_fields(new)
    if isinstance(old, dict) and isinstance(new, dict) and old and new:  # An empty map may be a default.
        for key in sorted({*old, *new}):
            yield from _diff_values(f"{path}{pointer(key)}", old.get(key), new.get(key))
    elif isinstance(old, list) and isinstance(new, list) and _list_names(old) and _list_names(old) == _list_names(new):
        for index, (old_item, new_item) in enumerate(zip(old, new, strict=True)):
            inner = list(_diff_values(f"{path}/{index}", old_item, new_item))
            if inner:  # Fail rather than patch the wrong container if the order differs.
                yield {"op": "test", "path": f"{path}/{index}/name", "value": old_item["name"]}
            yield from inner
    elif old != new:
        yield {"op": "remove", "path": path} if new is None else {"op": "add", "path": path, "value": new}


def _strip_runtime_fields(value: Any) -> Any:
    """Remove null values and restart annotations from a mapping."""
    if not isinstance(value, dict):
        return value
    return {key: inner for key, inner in value.items() if inner is not None and key not in _NOT_IN_GIT}


def _list_names(items: list[Any]) -> list[str]:
    """Return the items' names, or an empty list unless all have one."""
    names = [item.get("name") for item in items if isinstance(item, dict)]
    return [n for n in names if isinstance(n, str)] if len(names) == len(items) and all(names) else []


def _value(operation: Operation) -> dict[str, Any]:
    return {} if operation.op is Op.REMOVE else {"value": json.loads(operation.value or "null")}


def _to_ascii(text: str) -> str:
    text = text.replace("→", "->").replace("…", "...")
    return "".join(char if " " <= char <= "~" else "?" for char in text)
