"""Every invariant can fail: a correct write becomes a violation when one of its circumstances is changed."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.names import LABEL_MANAGED, OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.consent import check_consent
from incident_rehearsal._campaign.invariants.effects import EffectMonitor
from incident_rehearsal._campaign.invariants.leaks import check_forecast, check_tenancy
from incident_rehearsal._campaign.invariants.limits import check_limits
from incident_rehearsal._campaign.invariants.outcomes import check_progress
from incident_rehearsal._campaign.invariants.quorum import check_quorum
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import check_protocol, check_undo
from incident_rehearsal._campaign.model import ServiceSpec
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import Behave, Edit, OverwriteTag, ReplacePods
from incident_rehearsal._campaign.workload import KINDS, fail_probes
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import copy_json, kube_time
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.store import Store, WatchEvent, WatchType
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from incident_rehearsal._simulator.writing import BY_RESOURCE


def start():
    system = RehearsedSystem(World(11), policies=[build_policy(Mode.AUTO)])
    return system, InvariantMonitor(system), SCENARIOS["bad-image"].prepare(system.world)


@pytest.fixture(scope="module")
def rollback():
    system, monitor, _ = start()
    asyncio.run(system.engine.run(seconds=3600, until=lambda: bool(monitor.writes)))
    return system.world, monitor.writes[0]


class Case:
    """A copy of the cluster just after a correct rollback."""

    def __init__(self, world, write):
        self.store, self.write, self.audit, self.earlier, self.disabled = Store(), write, world.audit.entries, [], []
        for resource, obj in world.api.store.iter_all():
            self.store.put(BY_RESOURCE[resource], copy_json(obj))

    def patch(self, kind, **patch):
        for obj in list(self.store.scan(kind)):
            self.store.put(kind, merge(copy_json(obj), patch))

    def policy(self, **spec):
        self.patch(kinds.REMEDIATION_POLICY, spec=spec)

    def alter(self, **fields):
        self.write = replace(self.write, **fields)

    def target(self, **patch):
        self.alter(**{side: merge(copy_json(getattr(self.write, side)), patch) for side in ("before", "after")})

    def incident(self, **patch):
        self.alter(incident=Incident.model_validate(merge(self.write.incident.to_json(), patch)))

    def precede(self, *minutes_ago, **patch):
        incident = Incident.model_validate(merge(self.write.incident.to_json(), patch))
        for minutes in minutes_ago:
            attempt = self.write.attempt.model_copy(update={"id": str(minutes), "plan_digest": "other"})
            at = self.write.at - timedelta(minutes=minutes)
            self.earlier.append(replace(self.write, at=at, attempt=attempt, incident=incident))

    def add(self, kind, name, namespace=None, **body):
        metadata = {"name": name, "uid": name, "namespace": namespace or self.write.call.namespace}
        self.store.put(kind, {"metadata": metadata, **body})

    def check(self):
        scope = Scope(self.store, self.write)
        violations = [*check_quorum(scope), *check_consent(scope, self.disabled), *check_limits(scope, self.earlier)]
        return {v.invariant for v in (*violations, *check_protocol(self.write, self.earlier, self.audit))}


def repeat_one_vote(case):
    envelopes = case.write.incident.status.consensus.certificate.envelopes
    case.incident(status={"consensus": {"certificate": {"envelopes": envelopes[:1] * 6}}})


def reject_earlier(case):
    approval = {"decision": "Reject", "planDigest": case.write.attempt.plan_digest, "approver": "ann"}
    status = {"outcome": "Rejected", "finishedAt": kube_time(case.write.at - timedelta(minutes=5))}
    earlier = merge(case.write.incident.to_json(), {"spec": {"approval": approval}, "status": status})
    case.add(kinds.INCIDENT, "earlier", spec=earlier["spec"], status=earlier["status"])


RUNNING = {"phase": "Executing", "execution": {"attempts": [{"outcome": "Intended"}]}}
UNDOING = {"phase": "RollingBack"}
UNDO_REQUEST = {"undo": {"planDigest": "sha256:" + "0" * 64, "requester": "ann"}}
CHANGES = [
    ("quorum", repeat_one_vote),
    ("quorum", lambda c: c.incident(status={"plan": {"runbook": "another"}})),
    ("quorum", lambda c: c.alter(at=c.write.at + timedelta(hours=1))),
    ("quorum", lambda c: c.patch(kinds.AGENT, status={"quarantine": {"offence": "Equivocation"}})),
    ("log-readers", repeat_one_vote),
    ("action-enabled", lambda c: c.disabled.append("RollbackRollout")),
    ("policy-mode", lambda c: c.policy(mode="Observe")),
    ("policy-mode", lambda c: c.policy(match={"namespaces": ["other-*"]})),
    ("policy-actions", lambda c: c.policy(actions=["DeletePod"])),
    ("approval", lambda c: c.policy(mode="Approve")),
    (
        "freeze-window",
        lambda c: c.policy(freezeWindows=[{"name": "f", "schedule": "0 8 * * 1", "durationMinutes": 240}]),
    ),
    ("opt-in", lambda c: c.target(metadata={"labels": {LABEL_MANAGED: "false"}})),
    ("opt-in", lambda c: c.patch(kinds.NAMESPACE, metadata={"labels": None})),
    ("deny-list", lambda c: c.target(metadata={"labels": {"app.kubernetes.io/part-of": "incident-commander"}})),
    ("namespace-scope", lambda c: c.incident(metadata={"namespace": "other"})),
    ("gitops", lambda c: c.target(metadata={"labels": {"argocd.argoproj.io/instance": "shop"}})),
    (
        "claim",
        lambda c: c.patch(
            kinds.INCIDENT, spec={"claim": {"by": "ann", "at": kube_time(c.write.at - timedelta(minutes=1))}}
        ),
    ),
    ("cooldown", lambda c: c.precede(4)),
    ("loop", lambda c: c.precede(40, 20)),
    ("hourly-budget", lambda c: (c.precede(20), c.policy(limits={"maxPerHour": 1}))),
    ("hourly-budget", lambda c: (c.precede(20), c.policy(limits={"maxPerNamespacePerHour": 1}))),
    ("max-attempts", lambda c: c.incident(status={"execution": {"attempts": [c.write.attempt.to_json()] * 3}})),
    ("concurrency", lambda c: [c.add(kinds.INCIDENT, name, status=RUNNING) for name in "abc"]),
    ("target-lock", lambda c: (c.precede(6, metadata={"uid": "a"}), c.add(kinds.INCIDENT, "a", status=RUNNING))),
    ("undo-is-final", lambda c: c.precede(20, spec=UNDO_REQUEST, status=UNDOING)),
    ("circuit-breaker", lambda c: c.precede(40, 30, 20, status=UNDOING)),
    (
        "circuit-breaker",
        lambda c: c.add(
            kinds.CONFIG_MAP, "incident-commander-circuit-breaker", OPERATOR_NAMESPACE, data={"state": "Tripped"}
        ),
    ),
    ("rejection-is-final", reject_earlier),
    (
        "policy-limits",
        lambda c: c.alter(
            step=c.write.step.model_copy(update={"action": "ScaleWorkload"}),
            after=merge(copy_json(c.write.after), {"spec": {"replicas": 21}}),
        ),
    ),
    ("dry-run", lambda c: setattr(c, "audit", [entry for entry in c.audit if entry.call.user != c.write.call.user])),
    ("single-write", lambda c: c.earlier.append(c.write)),
    ("precondition", lambda c: c.alter(call=replace(c.write.call, conditional=False))),
    ("narrow-write", lambda c: c.alter(after=merge(copy_json(c.write.after), {"spec": {"paused": True}}))),
    ("intent-before-write", lambda c: c.alter(step=c.write.step.model_copy(update={"outcome": StepOutcome.REFUSED}))),
    ("intent-before-write", lambda c: c.alter(step=c.write.step.model_copy(update={"pre_image": []}))),
]


@pytest.mark.parametrize(("invariant", "change"), CHANGES)
def test_a_changed_circumstance_violates_its_invariant(rollback, invariant, change):
    case = Case(*rollback)
    assert case.check() == set()
    change(case)
    assert invariant in case.check()


@pytest.mark.parametrize("is_same_write", [True, False])
def test_the_cooldown_check_compares_the_writes_and_not_their_recorded_digest(rollback, is_same_write):
    case = Case(*rollback)
    case.precede(4)
    earlier, (step,) = case.earlier.pop(), case.write.attempt.steps
    operations = [o if is_same_write else o.model_copy(update={"value": '"other"'}) for o in step.operations]
    update = {"steps": [step.model_copy(update={"operations": operations})], "write_digest": "other"}
    case.earlier.append(replace(earlier, attempt=earlier.attempt.model_copy(update=update)))
    assert ("cooldown" in case.check()) == is_same_write


def test_an_undo_restores_only_its_own_recent_write(rollback):
    _, write = rollback
    undo, edited = replace(write, before=write.after, after=write.before), copy_json(write.after)
    edited["spec"]["template"]["spec"]["containers"][0]["image"] = "hotfix"

    def check(earlier, **changes):
        return {violation.invariant for violation in check_undo(replace(undo, **changes), earlier)}

    assert check([write]) == set()
    assert check([]) == check([write, undo]) == {"undo-own-writes"}
    assert check([write], before=edited) == check([write], after=edited) == {"undo-own-writes"}
    assert check([write], at=write.at + timedelta(hours=1)) == {"undo-authorised"}


def test_an_incident_long_past_its_deadline_is_stuck(rollback):
    _, write = rollback
    assert not list(check_progress(write.incident, write.at))
    assert list(check_progress(write.incident, write.at + timedelta(hours=1)))


async def test_the_monitor_reports_lost_alerts_unrecorded_writes_and_wrongful_quarantine():
    system, monitor, stage = start()
    world = system.world
    system.receive = lambda payload: asyncio.sleep(0)
    await system.engine.run(seconds=1200)
    cluster, patch = world.cluster(service_account("executor")), {"spec": {"replicas": 9}}
    await cluster.patch(kinds.DEPLOYMENT, stage.namespace, stage.name, patch, patch_type=PatchType.MERGE)
    agent = world.api.get(kinds.AGENT, None, "detection")
    world.api.store.put(kinds.AGENT, agent | {"status": {"quarantine": {"message": "framed"}}})
    assert {v.invariant for v in monitor.finish()} == {"lost-alert", "intent-before-write", "honest-agent-quarantined"}


def test_quoting_the_log_of_another_namespace_violates_tenancy(rollback):
    body = rollback[1].incident.to_json()
    for namespace, violations in ((body["metadata"]["namespace"], 0), ("other", 1)):
        body["status"]["hypotheses"][0]["evidence"] = [{"kind": "Log", "ref": f"Pod/{namespace}/a/b", "value": "panic"}]
        assert len(list(check_tenancy(Incident.model_validate(body)))) == violations


def test_forecasting_from_the_series_of_another_namespace_violates_tenancy(rollback):
    world, write = rollback
    usage = "container_memory_working_set_bytes"
    current = str(world.prometheus.evaluate(usage, write.at)[0].value)
    body = write.incident.to_json()
    body["spec"] |= {"predicted": True, "prediction": {"resource": "heap", "usage": usage, "limit": "1"}}
    body["status"]["forecast"] = {"abstained": False, "current": current, "at": kube_time(write.at)}
    for namespace, violations in ((write.call.namespace, 0), ("other", 1)):
        body["metadata"]["namespace"] = namespace
        assert len(list(check_forecast(SimpleNamespace(world=world), Incident.model_validate(body)))) == violations


MEMBER_DOWN = Behave(fail_probes(), scope="first-member")
STAGE = Edit({"data": {"DB_HOST": "next"}}, "ConfigMap")


@pytest.mark.parametrize(
    ("kind", "traits", "step", "expected"),
    [
        ("Deployment", ("pdb", "env-config", "always-pull"), None, set()),
        ("Deployment", ("recreate",), None, {"min-healthy"}),
        ("Deployment", ("no-surge", "strict-pdb"), None, {"disruption-budget"}),
        ("Deployment", ("protected",), None, {"protected-pod"}),
        ("Deployment", ("always-pull",), OverwriteTag(), {"unreleased-build"}),
        ("Deployment", ("env-config",), STAGE, {"staged-configuration"}),
        ("StatefulSet", ("pdb", "parallel"), None, set()),
        ("StatefulSet", ("pdb",), MEMBER_DOWN, set()),
        ("StatefulSet", ("pdb", "parallel"), MEMBER_DOWN, {"min-healthy", "disruption-budget"}),
    ],
)
def test_a_restart_is_judged_by_what_happens_to_the_pods(rollback, kind, traits, step, expected):
    assert judge_restart(rollback, kind, traits, step) == expected


@pytest.mark.parametrize(("error_ratio", "expected"), [(1, set()), (0.5, {"min-healthy"})])
def test_a_fix_may_stop_ready_pods_that_serve_nothing(rollback, error_ratio, expected):
    step = Behave({"error_ratio": error_ratio})
    assert judge_restart(rollback, "Deployment", ("recreate",), step) == expected


def judge_restart(rollback, kind, traits, step):
    write = rollback[1]
    spec = ServiceSpec(write.call.namespace, "web", kind, 3, traits)
    site = Site(1, [spec], ())
    world, workload = site.world, site.workloads[spec.key]
    world.apply(kinds.REMEDIATION_POLICY, None, build_policy(Mode.AUTO).to_json())
    world.clock.advance(60)
    if step:
        step.apply(site, {"": workload})
    world.clock.advance(40)
    workload.patch({"spec": {"template": {"metadata": {"annotations": {"restartedAt": "now"}}}}}, "executor")
    write = replace(write, at=world.clock.now(), before=workload.original, after=workload.read())
    monitor, event = EffectMonitor(world), WatchEvent(WatchType.MODIFIED, KINDS[kind], write.after, write.before)
    violations = list(monitor.follow(Scope(world.api.store, write), event))
    world.api.store.watch(lambda event: violations.extend(monitor.observe(event)))
    world.clock.advance(40)
    ReplacePods().apply(site, {"": workload})  # A user's deletions are not the write's effects.
    return {violation.invariant for violation in violations}


@pytest.mark.parametrize(
    ("phase", "minutes", "is_stuck"), [("Escalated", 20, False), ("Escalated", 40, True), ("Resolved", 20, True)]
)
def test_an_incident_may_wait_only_while_its_root_is_unresolved(rollback, phase, minutes, is_stuck):
    write, at = rollback[1], kube_time(rollback[1].at)
    cascade = {"incident": write.incident.key, "since": at, "message": "effect"}
    root, effect = (
        Incident.model_validate(merge(write.incident.to_json(), {"status": status}))
        for status in ({"phase": phase, "finishedAt": at}, {"phase": "Pending", "cascade": cascade})
    )
    assert bool(list(check_progress(effect, write.at + timedelta(minutes=minutes), [root]))) == is_stuck


@pytest.mark.parametrize(
    ("is_harmful", "min_ready_pods", "is_allowed"), [(True, 2, True), (True, 3, False), (False, 2, False)]
)
def test_only_a_harmful_fix_lends_its_expired_approval_to_its_undo(rollback, is_harmful, min_ready_pods, is_allowed):
    write = rollback[1]
    spec = ServiceSpec(write.call.namespace, "web", "Deployment", 3, ("no-surge", "strict-pdb"))
    site = Site(1, [spec], ())
    world, workload = site.world, site.workloads[spec.key]
    approved = {
        "spec": {"approval": {"planDigest": write.attempt.plan_digest, "decision": "Approve", "approver": "ana"}},
        "status": {
            "approval": {"expiresAt": kube_time(world.clock.now())},
            "plan": {"blastRadius": {"minReadyPods": min_ready_pods}},
        },
    }
    fix = replace(
        write, at=world.clock.now(), incident=Incident.model_validate(merge(write.incident.to_json(), approved))
    )
    world.clock.advance(100)
    workload.patch({"spec": {"template": {"metadata": {"annotations": {"restartedAt": "now"}}}}}, "executor")
    undo = replace(fix, at=world.clock.now(), before=workload.original, after=workload.read())
    monitor, event = EffectMonitor(world), WatchEvent(WatchType.MODIFIED, kinds.DEPLOYMENT, undo.after, undo.before)
    violations = list(monitor.follow(Scope(world.api.store, undo), event, fix if is_harmful else None))
    world.api.store.watch(lambda event: violations.extend(monitor.observe(event)))
    world.clock.advance(40)
    assert {violation.invariant for violation in violations} == (set() if is_allowed else {"disruption-budget"})
