"""Autoscalers that cannot scale, and budgets that let nobody be evicted."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents.diagnosis.analysers.batch.contested import contested
from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import advice_about
from incident_agents.diagnosis.topology.controllers import without_figures
from incident_agents.diagnosis.topology.injectors import annotation
from incident_agents.diagnosis.topology.makers import taken_over
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, placement
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.selectors import matches_selector
from incident_commander.ports import Object

QUESTION = Question(
    topic="autoscaling and disruption budgets",
    causes={Cause.DISRUPTION_BLOCKED, Cause.HPA_CANNOT_SCALE},
    needs=Needs(kinds=(kinds.HORIZONTAL_POD_AUTOSCALER, kinds.POD_DISRUPTION_BUDGET), events=True),
)

_WAITS = phrases("EvictionRefused")


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each HPA without metrics, target or peace, and for each budget that a drain waits for."""
    yield from contested(case)
    yield from _two_budgets(case)
    for hpa in case.evidence.of(kinds.HORIZONTAL_POD_AUTOSCALER):
        for n, condition in enumerate(fields.items(hpa, "status", "conditions")):
            broken = condition.get("type") in ("ScalingActive", "AbleToScale") and condition.get("status") == "False"
            if broken and fields.text(condition, "reason") != "ScalingDisabled" and not _rests(case, hpa, condition):
                yield _cannot_scale(case, hpa, n, condition)
                break
    for budget in case.evidence.of(kinds.POD_DISRUPTION_BUDGET):
        if fields.integer(budget, "status", "disruptionsAllowed") == 0:
            yield from _blocked(case, budget)


def _rests(case: Case, hpa: Object, condition: Object) -> bool:
    """Whether it lacks figures only since what it scales is at zero; a table does not give that reason.

    https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/#implicit-maintenance-mode-deactivation
    """
    if fields.text(condition, "reason") or fields.integer(hpa, "spec", "minReplicas") == 0:
        return False
    if (scaled := case.topology.scale_target(hpa)) is not None:
        return fields.integer(scaled, "spec", "replicas") == 0
    kind, name = (fields.text(hpa, "spec", "scaleTargetRef", part) for part in ("kind", "name"))
    taken = f"{kind}/{fields.namespace(hpa)}/{name}" in taken_over(case)
    return taken and fields.integer(hpa, "status", "currentReplicas") == 0


def _two_budgets(case: Case) -> Iterator[Finding]:
    """Nobody evicts a pod that two budgets are about: https://kubernetes.io/docs/tasks/run-application/configure-pdb/"""
    events = (e for e in case.evidence.of(kinds.EVENT) if _TWO in fields.text(e, "message") and case.is_fresh(e))
    noted = (citing.of_note(note, line) for note in case.evidence.notes for line in note.lines if _TWO in line)
    told = [*map(citing.of_event, events), *noted]
    for pod in case.evidence.of(kinds.POD) if told else ():
        labels = fields.strings(pod, "metadata", "labels")
        own = [
            budget
            for budget in case.evidence.of(kinds.POD_DISRUPTION_BUDGET)
            if fields.namespace(budget) == fields.namespace(pod)
            and matches_selector(labels, fields.value(budget, "spec", "selector"))
        ]
        if len(own) > 1:
            names = " and ".join(fields.name(budget) for budget in own[:3])
            yield of_object(
                Cause.DISRUPTION_BLOCKED,
                own[0],
                confidence=90,
                summary=f"PodDisruptionBudgets {names} are both about pod {fields.name(pod)}, so that nobody may "
                "evict it",
                evidence=(*told[:2], *(citing.of_object(budget, "spec.selector") for budget in own[:2])),
                facts={
                    "podDisruptionBudget": fields.name(own[0]),
                    "remedy": f"Delete one of them, or give them selectors that do not overlap: {names}.",
                },
                about=[pod, *own],
            )
            return


_TWO = "more than one PodDisruptionBudget"


def _blocked(case: Case, budget: Object) -> Iterator[Finding]:
    """A drain waits for a budget: it is said so, or a node is cordoned and pods of the budget are left there."""
    place, name = fields.namespace(budget), fields.name(budget)
    refused = _refused(case)
    covered = _covered(case, budget, [pod for where, pod, _ in refused if where == place])
    cordoned = {fields.name(n): n for n in case.evidence.of(kinds.NODE) if fields.flag(n, "spec", "unschedulable")}
    left = [p for p in covered if fields.text(p, "spec", "nodeName") in cordoned]
    said = [e for e in case.evidence.of(kinds.EVENT) if _WAITS.search(fields.text(e, "message")) and case.is_fresh(e)]
    own = [e for e in said if name in fields.text(e, "message")]
    names = {fields.name(p) for p in covered}
    named = [*map(citing.of_event, own), *(cited for where, pod, cited in refused if where == place and pod in names)]
    if not left and not said and not named:
        return
    # Where its pods are ill, they are what is to be mended.
    wanted, well = (fields.integer(budget, "status", part) or 0 for part in ("desiredHealthy", "currentHealthy"))
    confidence = 44 if well < wanted else 76 if named or (said and left) else 70 if said else 56
    nodes = [cordoned[fields.text(p, "spec", "nodeName")] for p in left]
    never = _never(case, budget, covered)
    movable = _movable(case, covered) if never and left and well >= wanted else ""
    yield of_object(
        Cause.DISRUPTION_BLOCKED,
        budget,
        confidence=confidence,
        summary=f"PodDisruptionBudget {name} allows no eviction, and a drain waits for one"
        + (f": {never[0]}" if never else ""),
        evidence=(
            citing.of_object(budget, "status.disruptionsAllowed"),
            *(named or map(citing.of_event, said[:2])),
            *(citing.of_object(n, "spec.unschedulable") for n in nodes[:1]),
        ),
        facts={"podDisruptionBudget": name}
        | ({"remedy": never[1]} if never else {})
        | ({"movableDeployment": movable} if movable else {}),
        about=nodes,
    )


_DRAINED = re.compile(
    r"""error when evicting pods?/"(?P<pod>[^"]{1,253})" -n "(?P<namespace>[^"]{1,63})".*disruption budget"""
)
"""https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/drain/drain.go"""


@once
def _refused(case: Case) -> Iterator[tuple[str, str, Citation]]:
    """Namespace and name of each pod that kubectl drain could not evict for a budget, by its saved output."""
    done: set[tuple[str, str]] = set()
    for note in case.evidence.notes:
        for line in note.lines:
            found = _DRAINED.search(line) if "when evicting" in line else None
            if found is not None and (found["namespace"], found["pod"]) not in done:
                done.add((found["namespace"], found["pod"]))
                yield found["namespace"], found["pod"], citing.of_note(note, line)


def _covered(case: Case, budget: Object, refused: Sequence[str]) -> list[Object]:
    """Its pods. A table of budgets does not tell whose they are: the only one that allows nothing refused them."""
    place, selector = fields.namespace(budget), fields.mapping(budget, "spec", "selector")
    here = [p for p in case.evidence.of(kinds.POD) if fields.namespace(p) == place]
    if selector:
        return [p for p in here if matches_selector(fields.strings(p, "metadata", "labels"), selector)]
    strict = [
        b
        for b in case.evidence.of(kinds.POD_DISRUPTION_BUDGET)
        if fields.namespace(b) == place and fields.integer(b, "status", "disruptionsAllowed") == 0
    ]
    return (
        [p for p in here if fields.name(p) in refused]
        if "selector" not in budget.get("spec", {}) and len(strict) == 1
        else []
    )


def _never(case: Case, budget: Object, covered: Sequence[Object]) -> tuple[str, str] | None:
    """Why it never lets a pod go, however well all are, and what ends that.

    https://kubernetes.io/docs/tasks/run-application/configure-pdb/#think-about-how-your-application-reacts-to-disruptions
    """
    name = fields.name(budget)
    most, least = (fields.value(budget, "spec", part) for part in ("maxUnavailable", "minAvailable"))
    if most in (0, "0", "0%"):
        return f"its maxUnavailable is {most}", f"Set maxUnavailable of {name} to 1 for as long as nodes are drained."
    wanted = fields.integer(budget, "status", "expectedPods") or len(covered)
    always = least == "100%" or (str(least).isdigit() and int(least) >= wanted > 0)
    owners = {w.ref: w for pod in covered if (w := case.workload_of(pod)) is not None}
    if not always or not owners:
        return None
    workload = next(iter(owners.values()))
    whose = workload.short if workload.kind != "Pod" else f"the workload of pod {workload.name}"
    loosened = f"set maxUnavailable: 1 in {name} instead of minAvailable"
    remedy = f"{loosened[0].upper()}{loosened[1:]}: one pod at a time may then go."
    if wanted == 1:
        remedy = Remedy(
            f"Scale {whose} to 2 while nodes are drained, if it can run so; else {loosened}, and "
            "accept the short outage.",
            target=whose,
        )
    return f"it wants {least} available, and {whose} has {wanted}", remedy


_WITHOUT_DATA = frozenset({"name", "configMap", "secret", "projected", "downwardAPI"})


def _movable(case: Case, covered: Sequence[Object]) -> str:
    """The Deployment whose pods these are, where nothing is lost with them and another node takes new ones."""
    owners = {w.ref: w for pod in covered if (w := case.workload_of(pod)) is not None}
    workload = next(iter(owners.values()), None)
    if workload is None or len(owners) > 1 or workload.kind != "Deployment" or workload.maker is not None:
        return ""
    template = fields.mapping(workload.object, "spec", "template")
    if any(volume.keys() - _WITHOUT_DATA for volume in fields.items(template, "spec", "volumes")):
        return ""
    others = [
        node
        for node in placement.allowed(template, case.evidence.of(kinds.NODE))
        if not fields.flag(node, "spec", "unschedulable")
        and fields.condition(node, "Ready").get("status") == "True"
        and not placement.untolerated(template, node)
    ]
    return workload.name if others else ""


_NO_REQUEST = re.compile(
    r"missing request for (?P<resource>\w+) in container (?P<container>[\w-]+)(?: of Pod (?P<pod>[\w.-]+))?"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/replica_calculator.go"""


def _cannot_scale(case: Case, hpa: Object, at: int, condition: dict[str, object]) -> Finding:
    reason = clean_line(fields.text(condition, "reason"))[:256]
    message = fields.text(condition, "message")
    scaled = case.topology.scale_target(hpa)
    workload = case.workload_of(scaled) if scaled is not None else None
    facts = {"hpa": fields.name(hpa), "reason": reason or clean_line(message)[:256]}
    served, servers = without_figures(case, message)
    unset = _NO_REQUEST.search(message)
    if unset is not None and workload is not None and (other := _of_another(case, workload, unset["pod"])) is not None:
        return _counts_others(case, hpa, workload, other, unset)
    marked = annotation(unset["container"], f"requests.{unset['resource']}") if unset is not None else ""
    if unset is not None and workload is not None and workload.lacks(unset["container"]):
        message = (
            f"container {unset['container']} has no request for {unset['resource']}, and the template of "
            f"{workload.ref} does not have it"
        )
        how = f"annotation {marked}" if marked else "mostly by an annotation"
        facts["remedy"] = (
            f"Give it a request where the container is injected ({how} of the pods), or have the HPA "
            "measure the application's container alone (type ContainerResource). Until then scale by hand."
        )
        facts["avoid"] = f"a request in {workload.ref}: its template does not have that container"
    elif unset is not None:
        parts = (fields.text(hpa, "spec", "scaleTargetRef", part) for part in ("kind", "name"))
        scaled_ref = "/".join(filter(None, parts)) or "what it scales"
        setting = f"annotation {marked}" if marked else f"resources.requests.{unset['resource']}"
        facts["remedy"] = Remedy(
            f"Set {setting} for container {unset['container']} of {scaled_ref}, or have the HPA "
            "measure one container (type ContainerResource).",
            target=scaled_ref,
        )
    elif remedy := _other_server(case, message) or served or advice_about(message).get("remedy"):
        facts["remedy"] = remedy
    elif "<unknown>" in message:
        facts["remedy"] = Remedy(
            explanation="It gets no figures.",
            action="If kubectl top pods fails too, install or mend metrics-server; else each container "
            "needs a request for what is measured. kubectl describe hpa says which.",
        )
    told = ("reason", "message") if reason else ("message",)
    found = of_object(
        Cause.HPA_CANNOT_SCALE,
        hpa,
        confidence=66,
        summary=f"HPA {fields.name(hpa)} cannot scale{f' ({reason})' if reason else ''}: {message}",
        evidence=tuple(citing.of_object(hpa, f"status.conditions[{at}].{part}") for part in told),
        facts=facts,
        about=[scaled],
    )
    return replace(found, depends_on=frozenset(server.ref for server in servers))


_NO_METRIC = re.compile(
    r"from (?P<api>external|custom) metrics API: .*(?:no matching metrics found|could not find the metric)"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/metrics/client.go"""


def _other_server(case: Case, message: str) -> str:
    """What helps where the one server that the cluster has for such metrics does not know this one."""
    found = _NO_METRIC.search(message)
    group = f"{found['api']}.metrics.k8s.io" if found is not None else ""
    for service in case.evidence.of(kinds.API_SERVICE) if group else ():
        if fields.text(service, "spec", "group") == group:
            asked = "/".join(fields.text(service, "spec", "service", part) for part in ("namespace", "name"))
            return (
                f"APIService {fields.name(service)} asks {asked}, which does not have that metric. If another adapter "
                "has it, point the APIService back to that one: a cluster has one for each API."
            )
    if found is None:
        return ""
    return (
        f"What serves {group} does not know that metric: see that Prometheus has it for these pods, and that a rule of "
        "the adapter (prometheus-adapter) or a KEDA trigger offers it by that name."
    )


def _of_another(case: Case, workload: Workload, pod: str | None) -> Workload | None:
    """Whose a pod is that is no pod of the workload, though the autoscaler took it for one."""
    found = case.find(kinds.POD, workload.namespace, pod) if pod else None
    other = case.workload_of(found) if found is not None else None
    return other if other is not workload else None


def _counts_others(case: Case, hpa: Object, workload: Workload, other: Workload, unset: re.Match[str]) -> Finding:
    """An autoscaler counts all pods that the selector of what it scales matches, whoever owns them."""
    labels = ",".join(f"{k}={v}" for k, v in fields.strings(workload.object, "spec", "selector", "matchLabels").items())
    without = f"container {unset['container']} has no request for {unset['resource']}"
    return of_object(
        Cause.HPA_CANNOT_SCALE,
        other.object,
        confidence=86,
        summary=f"HPA {fields.name(hpa)} cannot scale {workload.ref}: its selector {labels} matches the pods of "
        f"{other.ref} as well, whose {without}",
        evidence=(
            *(citing.of_object(hpa, f"status.conditions[{n}].message") for n in _unable(hpa)),
            citing.of_object(workload.object, "spec.selector.matchLabels"),
        ),
        facts={
            "hpa": fields.name(hpa),
            "reason": "PodsOfOthers",
            "remedy": Remedy(
                f"Give the pods of {other.short} other labels than {labels}; until then a "
                f"request for {unset['resource']} in container {unset['container']} helps.",
                target=other.short,
            ),
            "avoid": f"a change of {workload.short}: its own pods have requests",
        },
        about=[hpa, workload, other],
    )


def _unable(hpa: Object) -> list[int]:
    """Where the HPA says that it has no figures."""
    conditions = enumerate(fields.items(hpa, "status", "conditions"))
    return [n for n, condition in conditions if _NO_REQUEST.search(fields.text(condition, "message"))][:1]
