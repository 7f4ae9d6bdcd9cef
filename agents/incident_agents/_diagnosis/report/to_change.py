"""Find the object to change, such as a Secret, ConfigMap or Role, if it is not the object that shows the failure.

Candidates come from the remedy's target and the cited evidence. An object is reported only if it is unambiguous.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.remedy import WORKLOAD_SECRET, Remedy
from incident_agents._diagnosis.report.next_step import NextStep
from incident_agents._diagnosis.stored_advice import parse_targets
from incident_agents._diagnosis.topology.inputs import Input, list_inputs
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import CitationKind, Hypothesis

_TARGET = re.compile(r"(?P<kind>\w+)[ /](?:(?P<place>[^/]+)/)?(?P<name>[^/]+)")
_MAX_NAME_LENGTH = 253
_KIND_BY_FACT = {"secret": kinds.SECRET, "configMap": kinds.CONFIG_MAP}
_ADDRESS_CAUSES = (Cause.DEPENDENCY_ADDRESS_WRONG, Cause.GATEWAY_MISROUTED, Cause.SERVICE_WRONG_PORT)
"""Causes that cite the wrong setting itself."""
_APPLICATION_CAUSES = (Cause.CRASH_LOOP, Cause.CRASH_AFTER_ROLLOUT, Cause.BAD_COMMAND, Cause.APPLICATION_ERROR)
"""Causes that cite a log line about what the application rejects."""
_MOUNT_ERROR = re.compile(r"permission denied|not permitted|read-only|EACCES|EROFS|is a directory", re.IGNORECASE)
"""Errors about how a file is mounted rather than about its content."""
_WORD = re.compile(r"[\w./-]*\w")
_CREDENTIAL_NAME = re.compile(r"PASS(?:WORD|WD)?(?![A-Z])|PWD|DSN$|(?:DATABASE|DB)_UR[IL]$", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class ToChange:
    """An object to change. ``key`` and ``read_as`` (the variable or file name) are empty unless unambiguous."""

    object: TargetRef
    key: str = ""
    read_as: str = ""

    def __str__(self) -> str:
        return f"{self.object}, key {self.key}" if self.key else str(self.object)


def to_change(case: Case, cause: Hypothesis, step: NextStep | None) -> ToChange | None:
    """Return the object to change, or None if it is unknown or is the cause's own object.

    For advice to restart or roll back, only an explicit target is considered.
    """
    if step is None:
        return None
    remedies = [step.remedy] if step.remedy is not None else parse_targets(step.text, cause.summary)
    if remedies is None:
        return None
    result = _select_unique(_resolve_target(case, cause, remedies))
    if result is None and "kubectl rollout" not in f"{step.text} {step.command}":
        secrets = _find_secrets(case, cause, step) if any(r.target == WORKLOAD_SECRET for r in remedies) else ()
        result = (
            _select_unique(_find_address_sources(case, cause))
            or _select_unique(_find_mentioned_inputs(case, cause))
            or _select_unique(secrets)
        )
    return result if result is not None and str(result.object) != str(cause.object) else None


def add_location(step: NextStep | None, to_change: ToChange | None) -> NextStep | None:
    """Prefix the advice with the object to change, unless the advice already names it."""
    location = describe_location(step, to_change)
    return replace(step, text=f"{location}. {step.text}") if step and location else step


def describe_location(step: NextStep | None, to_change: ToChange | None) -> str:
    """Name the object to change, or return an empty string if the advice does."""
    if (
        step is None
        or to_change is None
        or re.search(rf"{to_change.object.kind}[ /]\S*{re.escape(to_change.object.name)}", step.text)
    ):
        return ""
    key = f", key {to_change.key}" if to_change.key else ""
    alias = f" (read as {to_change.read_as})" if to_change.read_as not in ("", to_change.key) else ""
    return f"The setting is in {to_change.object.kind} {to_change.object.name}{key}{alias}"


def _select_unique(candidates: Iterable[ToChange]) -> ToChange | None:
    """Return the one object that all candidates name, or None. The key is included only if they agree on it too."""
    items = list(candidates)
    if len({str(item.object) for item in items}) != 1 or not items[0].object.name:
        return None
    return items[0] if len({item.key for item in items}) == 1 else ToChange(items[0].object)


def _resolve_target(case: Case, cause: Hypothesis, remedies: Iterable[Remedy]) -> Iterator[ToChange]:
    """Yield the matches for the first remedy target that exists in the evidence or is referenced by the pods."""
    namespace = cause.object.namespace or "" if cause.object is not None else ""
    for remedy in remedies:
        if (target := _TARGET.fullmatch(remedy.target)) is None:
            continue
        from_facts = [
            ToChange(_build_ref(kind, namespace, target["name"]), cause.facts.get("key", ""))
            for fact, kind in _KIND_BY_FACT.items()
            if (kind.kind, cause.facts.get(fact)) == (target["kind"], target["name"])
        ]
        from_inputs = [
            _convert_input(pod, source)
            for pod, _, sources in _list_cited_lines(case, cause)
            for source in sources
            if _matches_target(target, source.kind.kind, source.name)
        ]
        existing = (obj for objects in case.evidence.objects.values() for obj in objects if not remedy.creates_target)
        same_name = [obj for obj in existing if _matches_target(target, fields.text(obj, "kind"), fields.name(obj))]
        same_namespace = [obj for obj in same_name if fields.namespace(obj) == (target["place"] or namespace)]
        if (
            matches := from_facts
            or from_inputs
            or [ToChange(build_target_ref(obj)) for obj in same_namespace or same_name]
        ):
            yield from matches
            return


def _matches_target(target: re.Match[str], kind: str, name: str) -> bool:
    return (target["kind"], target["name"]) == (kind, name)


def _find_address_sources(case: Case, cause: Hypothesis) -> Iterator[ToChange]:
    """Yield the ConfigMap entries that hold a cited wrong address, directly or through an environment variable."""
    for citation in cause.evidence if cause.cause in _ADDRESS_CAUSES else ():
        source = citation.source
        kind = kinds.find_kind_by_name(source.kind) if citation.kind is CitationKind.OBJECT else None
        if kind is None or not source.namespace:
            continue
        name, key = "", ""
        if kind is kinds.CONFIG_MAP and citation.data_key:
            name, key = source.name, citation.data_key
        elif citation.has_field(CitedField.ENV_CONFIG_MAP):
            name = citation.value
        elif citation.has_field(CitedField.ENV_SOURCE):
            key_ref = citing.value_at(
                case.find(kind, source.namespace, source.name) or {}, f"{citation.path}.configMapKeyRef"
            )
            name, key = fields.text(key_ref, "name"), fields.text(key_ref, "key")
        if name:
            yield ToChange(_build_ref(kinds.CONFIG_MAP, source.namespace, name), key)


def _find_mentioned_inputs(case: Case, cause: Hypothesis) -> Iterator[ToChange]:
    """Yield the sources of the variables and files that the first cited log line mentions."""
    for pod, line, sources in _list_cited_lines(case, cause)[:1] if cause.cause in _APPLICATION_CAUSES else ():
        tokens = set(_WORD.findall(line)) if _MOUNT_ERROR.search(line) is None else set()
        yield from (_convert_input(pod, source) for source in sources if any(map(source.is_called, tokens)))


def _find_secrets(case: Case, cause: Hypothesis, step: NextStep) -> Iterator[ToChange]:
    """Yield the Secrets that the container reads, or that a failed CSI mount uses.

    For a failed login, only keys that can hold a password qualify.

    https://kubernetes-csi.github.io/docs/secrets-and-credentials-storage-class.html
    """
    login = cause.cause is Cause.DATABASE_CREDENTIALS_INVALID
    for pod, _, sources in _list_cited_lines(case, cause):
        secrets = (source for source in sources if source.kind is kinds.SECRET)
        yield from (
            _convert_input(pod, source)
            for source in secrets
            if not login or not source.key or _CREDENTIAL_NAME.search(source.read_as)
        )
    subject = cause.summary if step.remedy is None else cause.facts.get("volume", "")  # stored text has no fields
    text = " ".join((subject, *(citation.value for citation in cause.evidence)))
    tokens = _WORD.findall(text) if cause.cause is Cause.VOLUME_MOUNT_FAILED else ()
    for volume in (obj for obj in case.evidence.list_objects(kinds.PERSISTENT_VOLUME) if fields.name(obj) in tokens):
        for field in ("nodeStageSecretRef", "nodePublishSecretRef"):
            if ref := fields.strings(volume, "spec", "csi", field):
                yield ToChange(_build_ref(kinds.SECRET, ref.get("namespace", ""), ref.get("name", "")))


def _list_cited_lines(case: Case, cause: Hypothesis) -> list[tuple[Object, str, list[Input]]]:
    """Return the pod, text and container inputs for each log line cited from the cause's workload."""
    lines, workload = [], case.by_ref.get(str(cause.object))
    for citation in (item for item in cause.evidence if item.kind is CitationKind.LOG):
        pod_ref, name = citation.source.object_ref, citation.source.container
        pod = next((pod for pod in workload.pods if reference(pod) == pod_ref), None) if workload is not None else None
        container = pods.container(pod, name) if pod is not None else None
        if pod is not None and container is not None:
            lines.append((pod, citation.value, list_inputs(case, pod, container.spec)))
    return lines


def _convert_input(pod: Object, source: Input) -> ToChange:
    return ToChange(
        _build_ref(source.kind, fields.namespace(pod), source.name), source.key, source.read_as if source.key else ""
    )


def _build_ref(kind: Kind, namespace: str, name: str) -> TargetRef:
    return TargetRef(
        api_version=kind.api_version,
        kind=kind.kind,
        namespace=namespace[:_MAX_NAME_LENGTH],
        name=name[:_MAX_NAME_LENGTH],
    )
