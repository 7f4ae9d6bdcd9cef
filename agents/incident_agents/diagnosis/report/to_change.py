"""The object to change, where that is another than the one in which the cause shows: a Secret, a ConfigMap, a Role.

What a diagnosis advises and cites is followed to where it stands. Nothing is named unless that is one object alone.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.remedy import WORKLOAD_SECRET, Remedy
from incident_agents.diagnosis.report.next_step import NextStep
from incident_agents.diagnosis.stored_advice import parse_targets
from incident_agents.diagnosis.topology.inputs import Input, inputs
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import CitationKind, Hypothesis
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.ports import Object

_TARGET = re.compile(r"(?P<kind>\w+)[ /](?:(?P<place>[^/]+)/)?(?P<name>[^/]+)")
_NAME = 253
_FACTS = {"secret": kinds.SECRET, "configMap": kinds.CONFIG_MAP}
_OF_ADDRESSES = (Cause.DEPENDENCY_ADDRESS_WRONG, Cause.GATEWAY_MISROUTED, Cause.SERVICE_WRONG_PORT)
"""A setting that they cite is the one that is wrong."""
_OF_PROGRAMS = (Cause.CRASH_LOOP, Cause.CRASH_AFTER_ROLLOUT, Cause.BAD_COMMAND, Cause.APPLICATION_ERROR)
"""A line that they cite says what the program does not accept."""
_OF_MOUNTS = re.compile(r"permission denied|not permitted|read-only|EACCES|EROFS|is a directory", re.IGNORECASE)
"""It is how a file is mounted then, and not what it holds."""
_WORD = re.compile(r"[\w./-]*\w")
_IN_NAMESPACE = re.compile(r"(?P<kind>\w+)/(?P<place>[^/]+)/(?P<name>[^/]+)")
_LOGIN = re.compile(r"PASS(?:WORD|WD)?(?![A-Z])|PWD|DSN$|(?:DATABASE|DB)_UR[IL]$", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class ToChange:
    """``key``, and the variable or file that a container reads it as, are empty where no single one is known."""

    object: TargetRef
    key: str = ""
    read_as: str = ""

    def __str__(self) -> str:
        return f"{self.object}, key {self.key}" if self.key else str(self.object)


def to_change(case: Case, cause: Hypothesis, step: NextStep | None) -> ToChange | None:
    """None where it is the object of the cause, where that is restarted or rolled back, or where nothing tells."""
    if step is None:
        return None
    remedies = [step.remedy] if step.remedy is not None else parse_targets(step.words, cause.summary)
    if remedies is None:
        return None
    found = _one(_advised(case, cause, remedies))
    if found is None and "kubectl rollout" not in f"{step.words} {step.command}":
        meant = _secrets(case, cause) if any(remedy.target == WORKLOAD_SECRET for remedy in remedies) else ()
        found = _one(_cited(case, cause)) or _one(_said(case, cause)) or _one(meant)
    return found if found is not None and str(found.object) != str(cause.object) else None


def pointed(step: NextStep | None, found: ToChange | None) -> NextStep | None:
    """The same advice with the place that it is about, where it does not name that itself."""
    if (
        step is None
        or found is None
        or re.search(rf"{found.object.kind}[ /]\S*{re.escape(found.object.name)}", step.words)
    ):
        return step
    key = f", key {found.key}" if found.key else ""
    read = f" (read as {found.read_as})" if found.read_as not in ("", found.key) else ""
    place = f"It stands in {found.object.kind} {found.object.name}{key}{read}"
    return replace(step, words=f"{place}. {step.words}")


def _one(ties: Iterable[ToChange]) -> ToChange | None:
    found = list(ties)
    if len({str(one.object) for one in found}) != 1 or not found[0].object.name:
        return None
    return found[0] if len({one.key for one in found}) == 1 else ToChange(found[0].object)


def _advised(case: Case, cause: Hypothesis, remedies: Iterable[Remedy]) -> Iterator[ToChange]:
    """The first that the advice has changed, of those that were read or that pods refer to."""
    place = cause.object.namespace or "" if cause.object is not None else ""
    for remedy in remedies:
        if (named := _TARGET.fullmatch(remedy.target)) is None:
            continue
        referred = [
            ToChange(_ref(kind, place, named["name"]), cause.facts.get("key", ""))
            for fact, kind in _FACTS.items()
            if (kind.kind, cause.facts.get(fact)) == (named["kind"], named["name"])
        ]
        given = [
            _of(pod, one)
            for pod, _, own in _speakers(case, cause)
            for one in own
            if _is(named, one.kind.kind, one.name)
        ]
        read = (one for objects in case.evidence.objects.values() for one in objects if not remedy.creates_target)
        alike = [one for one in read if _is(named, fields.text(one, "kind"), fields.name(one))]
        near = [one for one in alike if fields.namespace(one) == (named["place"] or place)]
        if found := referred or given or [ToChange(target_of(one)) for one in near or alike]:
            yield from found
            return


def _is(named: re.Match[str], kind: str, name: str) -> bool:
    return (named["kind"], named["name"]) == (kind, name)


def _cited(case: Case, cause: Hypothesis) -> Iterator[ToChange]:
    """Where a wrong address stands: in an entry of a ConfigMap, or in a variable that is taken from one."""
    for cited in cause.evidence if cause.cause in _OF_ADDRESSES else ():
        of = _IN_NAMESPACE.fullmatch(cited.ref) if cited.kind is CitationKind.OBJECT else None
        kind = kinds.kind_named(of["kind"]) if of is not None else None
        if of is None or kind is None:
            continue
        name, key = "", ""
        if kind is kinds.CONFIG_MAP and cited.path.startswith("data."):
            name, key = of["name"], cited.path.removeprefix("data.")
        elif cited.path.endswith(".configMapRef.name"):
            name = cited.value
        elif cited.path.endswith(".valueFrom"):
            taken = citing.value_at(case.find(kind, of["place"], of["name"]) or {}, f"{cited.path}.configMapKeyRef")
            name, key = fields.text(taken, "name"), fields.text(taken, "key")
        if name:
            yield ToChange(_ref(kinds.CONFIG_MAP, of["place"], name), key)


def _said(case: Case, cause: Hypothesis) -> Iterator[ToChange]:
    """What the variables and files are made of that the program names in the first line that is cited of it."""
    for pod, line, own in _speakers(case, cause)[:1] if cause.cause in _OF_PROGRAMS else ():
        words = set(_WORD.findall(line)) if _OF_MOUNTS.search(line) is None else set()
        yield from (_of(pod, one) for one in own if any(map(one.is_called, words)))


def _secrets(case: Case, cause: Hypothesis) -> Iterator[ToChange]:
    """Those that the program is given, of a login those that can hold one; or that with which a volume is mounted.

    https://kubernetes-csi.github.io/docs/secrets-and-credentials-storage-class.html
    """
    login = cause.cause is Cause.DATABASE_CREDENTIALS_INVALID
    for pod, _, own in _speakers(case, cause):
        held = (one for one in own if one.kind is kinds.SECRET)
        yield from (_of(pod, one) for one in held if not login or not one.key or _LOGIN.search(one.read_as))
    text = " ".join((cause.summary, *(cited.value for cited in cause.evidence)))
    words = _WORD.findall(text) if cause.cause is Cause.VOLUME_MOUNT_FAILED else ()
    for volume in (one for one in case.evidence.of(kinds.PERSISTENT_VOLUME) if fields.name(one) in words):
        for field in ("nodeStageSecretRef", "nodePublishSecretRef"):
            if ref := fields.strings(volume, "spec", "csi", field):
                yield ToChange(_ref(kinds.SECRET, ref.get("namespace", ""), ref.get("name", "")))


def _speakers(case: Case, cause: Hypothesis) -> list[tuple[Object, str, list[Input]]]:
    """The lines that are cited of the cause's own pods, each with its pod and what its container is given."""
    found, own = [], case.by_ref.get(str(cause.object))
    for cited in (one for one in cause.evidence if one.kind is CitationKind.LOG):
        whose, _, name = cited.ref.removesuffix(":previous").rpartition("/")
        pod = next((pod for pod in own.pods if reference(pod) == whose), None) if own is not None else None
        container = pods.container(pod, name) if pod is not None else None
        if pod is not None and container is not None:
            found.append((pod, cited.value, inputs(case, pod, container.spec)))
    return found


def _of(pod: Object, one: Input) -> ToChange:
    return ToChange(_ref(one.kind, fields.namespace(pod), one.name), one.key, one.read_as if one.key else "")


def _ref(kind: Kind, place: str, name: str) -> TargetRef:
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=place[:_NAME], name=name[:_NAME])
