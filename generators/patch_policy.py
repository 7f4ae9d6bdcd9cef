"""`python -m generators.patch_policy`: translate the allow-lists for patches and reverts into admission policies."""

import textwrap
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import reduce
from pathlib import Path
from typing import Any

from incident_commander._fixes.actions.patch.table import (
    ALLOWED_FIELDS,
    POD_TEMPLATE,
    VOLUME_TYPES,
    Containers,
    ItemsWithout,
    Keys,
    Rule,
)
from incident_commander._fixes.actions.restore.table import EXECUTOR_KINDS, OWNERSHIP_PREFIXES, RULES
from incident_commander._fixes.gitops.pause import FLUX_RECONCILE
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_PAUSED_BY, ANNOTATION_RETRIED_AT

PATH = Path(__file__).resolve().parents[1] / "charts/incident-commander/templates/admission/patch-fields-only.yaml"
REVERT_PATH = PATH.with_name("executor-fields-only.yaml")
_METADATA = """metadata:
  name: %s.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}"""
_HEADER = """\
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
%(metadata)s
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
%(resources)s
  matchConditions:
    - name: is-the-executor-or-its-dry-run
      expression: >-
        request.userInfo.username in ['system:serviceaccount:{{ .Release.Namespace }}:executor',
        'system:serviceaccount:{{ .Release.Namespace }}:agent-verification']"""
_TEMPLATE = """{{- if include "incident-commander.canWrite" $ }}
# Generated from actions/_patch/table.py by `make generate`. It limits PatchObject to the allowed fields.
%(header)s
    # A rollback or revert may restore any field. Only PatchObject asks for strict validation, a request option
    # that no patch can alter.
    - name: is-a-proposed-patch
      expression: >-
        dyn(request.options).?fieldValidation.orValue('') == 'Strict'
  # These variables, and p1, p2 and so on, each hold a field's old and new value.
  variables:
    - name: objects
      expression: "[dyn(oldObject), dyn(object)]"
    - name: templates
      expression: >-
        variables.objects.map(o, o.?spec.?jobTemplate.orValue(o).?spec.?template.orValue(dyn({})))
    - name: plainVolumes
      expression: >-
        variables.templates.map(t, dyn(t).?spec.?volumes.orValue([]).filter(v,
        v.all(k, k in %(volume_keys)s)).map(v, v.name))
    # The API server records a request's fields before it calls the mutating webhooks. So a label or annotation that
    # the request's field manager does not own was not set by the patch.
    - name: requested
      expression: >-
        variables.objects[1].metadata.?managedFields.orValue([]).filter(e,
        e.manager == dyn(request.options).?fieldManager.orValue(e.manager)).map(e, dyn(e.fieldsV1))
%(admitted)s
  validations:
%(validations)s
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
%(metadata)s
spec:
  policyName: patch-fields-only.incidentcommander.io
  validationActions: [Deny]
{{- end }}
"""
_REVERT_TEMPLATE = """\
# Generated from actions/_restore/table.py by `make generate`. It limits the executor to the fields that a revert may
# restore. Every other action, and every undo, writes a part of those fields.
%(header)s
    # See own-objects-only.
    - name: is-not-its-own-record
      expression: "!(request.resource.resource == 'configmaps' && request.namespace == '{{ .Release.Namespace }}')"
  # These variables, and p1, p2 and so on, each hold a field's old and new value.
  variables:
    - name: objects
      expression: "[dyn(oldObject), dyn(object)]"
    - name: labels
      expression: variables.objects.map(o, dyn(o.metadata.?labels.orValue({})))
    - name: annotations
      expression: variables.objects.map(o, dyn(o.metadata.?annotations.orValue({})))
  validations:
%(validations)s
    # This policy also sees the changes of mutating webhooks, which commonly add labels and rewrite annotations.
    - expression: >-
        variables.labels.all(o, o.all(k, k in {{ toJson (.Values.executor.mutatedLabels | default list) }} ||
        (k in variables.labels[0] ? k in variables.labels[1] && variables.labels[0][k] == variables.labels[1][k]
        : !%(prefixes)s.exists(p, k.startsWith(p)))))
      reason: Forbidden
      message: >-
        the executor may not change an object's labels; if a mutating webhook changes one, list its key in the chart
        value executor.mutatedLabels
    - expression: >-
        request.kind.kind in %(annotated_kinds)s || variables.annotations.all(o, o.all(k,
        !%(prefixes)s.exists(p, k.startsWith(p)) ||
        k in %(own_annotations)s ||
        (k in variables.annotations[0] && k in variables.annotations[1] &&
        variables.annotations[0][k] == variables.annotations[1][k])))
      reason: Forbidden
      message: the executor may not change the annotations that say how an object is managed
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
%(metadata)s
spec:
  policyName: executor-fields-only.incidentcommander.io
  validationActions: [Deny]
"""
_ADMITTED = """\
    - name: %(field)sFromWebhooks
      expression: >-
        dyn(variables.objects[1].metadata.?%(field)s.orValue({})).filter(k,
        size(variables.objects[1].metadata.?managedFields.orValue([])) > 0 &&
        !variables.requested.exists(f, dyn(f)[?'f:metadata'][?'f:%(field)s'][?('f:' + k)].hasValue()))"""
_SERVER_PATHS = ("/status", "/metadata/generation", "/metadata/managedFields")


@dataclass(frozen=True, slots=True)
class _MetadataKeys(Keys):
    """The object's own labels or annotations, in which a mutating webhook may also set any key."""

    field: str


def _add_header(template: str) -> str:
    """Insert the lines that both policies share: what they match, and whose requests."""
    return template.replace("%(header)s", _HEADER)


def _translate(rule: Rule, pair: str, depth: int = 1) -> str:
    """Return the CEL expression that is true if the two values in ``pair`` differ only as the rule allows."""
    old, new, key, child = f"{pair}[0]", f"{pair}[1]", f"k{depth}", f"p{depth}"
    if isinstance(rule, Mapping | Keys):
        allowed = f"k.matches('^({rule.pattern})$')" if isinstance(rule, Keys) else f"k in {sorted(rule)}"
        if isinstance(rule, _MetadataKeys):
            allowed = f"{allowed} || " * bool(rule.pattern) + f"k in variables.{rule.field}FromWebhooks"
        terms = [f"{pair}.all(o, o.all(k, {allowed} || (k in {old} && k in {new} && {old}[k] == {new}[k])))"]
        members = rule if isinstance(rule, Mapping) else {}
        for nested in {id(r): r for r in members.values() if r is not None and r is not POD_TEMPLATE}.values():
            names = [name for name in members if members[name] is nested]
            empty = "{}" if isinstance(nested, Mapping | Keys) else "[]"
            terms.append(
                f"{names}.all({key}, [{pair}.map(o, {key} in o ? dyn(o[{key}]) : dyn({empty}))].all({child},"
                f" {child}[0] == {child}[1] || {_translate(nested, child, depth + 1)}))"
            )
        return " && ".join(terms)
    if isinstance(rule, Containers):
        return (
            f"{old}.map(c, c.name) == {new}.map(c, c.name) && {old}.all({key}, [{pair}.map(o, dyn(o.filter(c,"
            f" c.name == {key}.name)[0]))].all({child}, {_translate(rule.rule, child, depth + 1)}))"
        )
    if isinstance(rule, ItemsWithout):
        return " == ".join(f"{side}.filter(i, i.?{'.?'.join(rule.path)}.hasValue())" for side in (old, new))
    return " == ".join(
        f"{pair}[{side}].filter(i, !(i.name in variables.plainVolumes[{side}]) || 'mountPropagation' in i)"
        for side in (0, 1)
    )


def _allow_server_fields(rule: Any) -> Rule:
    patterns = ["deprecated[.]daemonset[.]template[.]generation"]
    patterns += [rule["metadata"]["annotations"].pattern] if "metadata" in rule else []
    maps = {"annotations": _MetadataKeys("|".join(patterns), "annotations"), "labels": _MetadataKeys("", "labels")}
    return {**rule, "metadata": {**maps, "generation": None, "managedFields": None}}


def _format_validation(expression: str, message: str) -> str:
    lines = textwrap.wrap(expression, 120, break_long_words=False, break_on_hyphens=False)
    return "\n        ".join(["    - expression: >-", *lines]) + f"\n      reason: Forbidden\n      message: {message}"


def render() -> str:
    """Return the chart's template."""
    expressions = {
        kind.kind: f"request.kind.kind != '{kind.kind}' || "
        + _translate(_allow_server_fields(rule), "variables.objects")
        for kind, rule in ALLOWED_FIELDS.items()
    } | {"pod template": _translate(POD_TEMPLATE, "variables.templates")}
    return _add_header(_TEMPLATE) % {
        "metadata": _METADATA % PATH.stem,
        "resources": _format_resources(ALLOWED_FIELDS),
        "admitted": "\n".join(_ADMITTED % {"field": field} for field in ("annotations", "labels")),
        "volume_keys": ["name", *VOLUME_TYPES],
        "validations": "\n".join(
            _format_validation(expression, f"a proposed patch may change only the allowed fields of the {subject}")
            for subject, expression in expressions.items()
        ),
    }


def build_revert_rule(paths: Iterable[str]) -> Rule:
    """Return the rule for a kind's restorable paths. Labels and annotations have validations of their own."""
    rule: dict[str, Any] = {}
    for path in (*paths, *_SERVER_PATHS, "/metadata/labels", "/metadata/annotations"):
        *parents, leaf = path.split("/")[1:]
        reduce(lambda branch, key: branch.setdefault(key, {}), parents, rule)[leaf] = None
    return rule


def render_revert_policy() -> str:
    """Return the chart's template that limits the executor to the fields that a revert may restore."""
    names = sorted(EXECUTOR_KINDS)
    groups = {RULES[name].paths: [n for n in names if RULES[n].paths == RULES[name].paths] for name in names}
    validations = (
        _format_validation(
            f"!(request.kind.kind in {group}) || {_translate(build_revert_rule(paths), 'variables.objects')}",
            f"the executor may change only {', '.join(path[1:].replace('/', '.') for path in paths)} of this object",
        )
        for paths, group in groups.items()
    )
    return _add_header(_REVERT_TEMPLATE) % {
        "metadata": _METADATA % REVERT_PATH.stem,
        "resources": _format_resources(filter(None, map(kinds.find_kind_by_name, names))),
        "validations": "\n".join(validations),
        "prefixes": list(OWNERSHIP_PREFIXES),
        "annotated_kinds": [name for name in names if "/metadata/annotations" in RULES[name].paths],
        "own_annotations": [ANNOTATION_PAUSED_BY, ANNOTATION_RETRIED_AT, FLUX_RECONCILE],
    }


def _format_resources(matched: Iterable[kinds.Kind]) -> str:
    return "\n".join(
        f'      - {{apiGroups: ["{k.group}"], apiVersions: [{k.version}], operations: [UPDATE],'
        f" resources: [{k.plural}]}}"
        for k in matched
    )


if __name__ == "__main__":
    PATH.write_text(render())
    REVERT_PATH.write_text(render_revert_policy())
