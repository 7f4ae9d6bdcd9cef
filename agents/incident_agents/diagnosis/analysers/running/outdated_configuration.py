"""A ConfigMap was changed, and the pods that read it go on with what stood there when they started.

Environments and files mounted with ``subPath`` are never updated:
https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically
"""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents.diagnosis.absence import lacks
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.symptoms.config_edits import outdated
from incident_agents.diagnosis.symptoms.suffering import felt
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Address, hosts, is_ip
from incident_commander.evidence.authors import last_edit
from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.levels import level_of
from incident_commander.evidence.logs.transcript import NOW
from incident_commander.ports import Object

_OLD_ADDRESS, _FELT = 84, 56
"""It complains of a host that its configuration does not name any more; somebody suffers, and this may be why."""


def outdated_configuration(case: Case) -> Iterator[Finding]:
    """One finding for each workload whose trouble its configuration of today would not have."""
    for workload in case.workloads:
        kind, _, name = outdated(workload).partition("/")
        source = case.find(kinds.CONFIG_MAP, workload.namespace, name) if kind == kinds.CONFIG_MAP.kind else None
        source = source or next((one for one in _read_once(case, workload) if _former_host(case, workload, one)), None)
        suffering = felt(case, workload) if source is not None else ()
        if source is None or not suffering:
            continue
        former = _former_host(case, workload, source)
        if former is None and (workload not in suffering or not workload.ready):
            continue
        yield _finding(case, workload, source, suffering, former)


def _finding(
    case: Case, workload: Workload, source: Object, suffering: tuple[Workload, ...], former: tuple[str, Log, str] | None
) -> Finding:
    name = fields.name(source)
    edit = last_edit(source)
    still = f", and still asks {former[0]}, which does not stand there any more" if former is not None else ""
    return of_workload(
        Cause.CONFIGURATION_CHANGED,
        workload,
        workload.living,
        confidence=_OLD_ADDRESS if former is not None else _FELT,
        summary=f"ConfigMap {name} was changed after the pods of {workload.ref} had read it: they run with the old "
        f"one{still}",
        evidence=(
            *([citing.of_log(former[1], former[2])] if former is not None else []),
            *([citing.of_object(source, edit.path)] if edit is not None else []),
            *(
                citing.of_object(workload.living[0], f"{container.path}.state.running.startedAt")
                for container in list(pods.containers(workload.living[0]))[:1]
            ),
        ),
        facts={
            "changedConfigMap": name,
            "configReadAtStart": "true",
            "remedy": f"Restart it, so that it reads ConfigMap {name} again: kubectl rollout restart "
            f"{workload.kind.lower()}/{workload.name} -n {workload.namespace}",
            "avoid": "taking the change back: it has not come into effect yet",
        },
        about=suffering,
    )


def _read_once(case: Case, workload: Workload) -> Iterator[Object]:
    """ConfigMaps of which nobody knows when they were changed, and whose files are never updated."""
    for pod in workload.ready[:1]:
        volumes = {
            fields.text(v, "name"): fields.text(v, "configMap", "name") for v in fields.items(pod, "spec", "volumes")
        }
        for container in fields.items(pod, "spec", "containers"):
            for mount in fields.items(container, "volumeMounts"):
                name = volumes.get(fields.text(mount, "name"), "") if fields.text(mount, "subPath") else ""
                source = case.find(kinds.CONFIG_MAP, workload.namespace, name) if name else None
                if source is not None and not fields.items(source, "metadata", "managedFields"):
                    yield source


def _former_host(case: Case, workload: Workload, source: Object) -> tuple[str, Log, str] | None:
    """A host that it complains of until now, and that its ConfigMap does not name, though it names others."""
    text = " ".join(fields.strings(source, "data").values()).lower()
    present = {address.host for line in text.split() for address in hosts(line)}
    if not present:
        return None
    for listened in case.listen_to(workload):
        for remark in reversed(listened.remarks):
            if listened.recency(remark.last) < NOW or level_of(remark.line.encode("utf-8", "replace")) < Level.WARN:
                continue
            for address in hosts(remark.line):
                if address.host not in text and (
                    _gone(case, workload, address) or any(_akin(address.host, one) for one in present)
                ):
                    return address.host, listened.log, remark.line
    return None


def _gone(case: Case, workload: Workload, address: Address) -> bool:
    """Whether it is that of a Service that does not exist, and does not stand in the pods themselves."""
    if "." in address.host or not address.port or address.host in str(fields.mapping(workload.living[0], "spec")):
        return False
    return lacks(case.evidence, kinds.SERVICE, workload.namespace, address.host)


def _akin(former: str, present: str) -> bool:
    """Names of one domain, and IPs of one network."""
    if is_ip(former):
        return is_ip(present) and former.split(".")[:2] == present.split(".")[:2]
    domain = former.split(".", 1)[-1]
    return "." in domain and present.endswith(f".{domain}")
