"""The campaign's checks of effects and responses, against a scripted operator."""

from types import SimpleNamespace

import pytest

from incident_commander._core.ports import Notice, PatchType
from incident_commander.api import kinds
from incident_rehearsal._campaign import run
from incident_rehearsal._campaign.manifests import FIRST_TAG
from incident_rehearsal._campaign.model import Fault, Inputs, SecondEvent, ServiceSpec, Trial
from incident_rehearsal._campaign.steps import NEXT_TAG
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.system import RehearsedSystem

WEB = ServiceSpec("shop", "web", replicas=1, traits=("recreate", "env-config"))


def deploy(tag):
    async def write(system):
        image = f"registry.example/shop/web:{tag}"
        patch = [{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": image}]
        cluster = system.world.cluster(service_account("executor"))
        await cluster.patch(kinds.DEPLOYMENT, "shop", "web", patch, patch_type=PatchType.JSON)

    return write


def enter(*phases):
    async def write(system):
        api = system.world.api
        for phase in phases:
            status = {"phase": phase, **({"finishedAt": kube_time(api.clock.now())} if phase == "Escalated" else {})}
            api.change_status(kinds.INCIDENT, next(api.store.scan(kinds.INCIDENT)), status)

    return write


async def page(system):
    (incident,) = (incident for incident in system.incidents() if incident.spec.target_ref.name == "web")
    meta, now = incident.metadata, system.world.clock.now()
    notice = Notice("Escalated", "shop", meta.name, meta.uid, "Critical", "", "", "Deployment/web", *[""] * 6, now)
    await system.destinations["pager"].send(notice, "")


async def disrupt(system):
    system.world.faults.disrupted_until_seconds = system.world.clock.elapsed() + 600


@pytest.fixture
def check(monkeypatch):
    """Return a function that lists a trial's violations. Of the operator, only the gateway and a script run."""

    async def list_violations(family, script, events=()):
        def build(*args, **kwargs):
            system, steps = RehearsedSystem(*args, **kwargs), sorted(script.items())
            for name in system.engine.components:
                system.engine.stop(name)

            async def reconcile(namespace, name):
                system.engine.reconciling = next((("shop", i.metadata.name) for i in system.incidents()), ("", ""))
                while steps and steps[0][0] <= system.world.clock.elapsed():
                    await steps.pop(0)[1](system)
                return steps[0][0] - system.world.clock.elapsed() + 0.01 if steps else None

            system.engine.add("script", lambda: SimpleNamespace(reconcile=reconcile), kinds=(kinds.REMEDIATION_POLICY,))
            return system

        monkeypatch.setattr(run, "RehearsedSystem", build)
        second_events = tuple(SecondEvent(kind, WEB.key, "", at) for kind, at in events)
        simulation = run.Simulation(
            Trial(1, (WEB,), (Fault(family, WEB.key, 150),), second_events=second_events), Inputs()
        )
        await simulation.system.engine.run(seconds=1400)
        await simulation.run_counterfactuals()
        return {violation.invariant for violation in simulation.judge().violations}

    return list_violations


DIAGNOSE = enter("Diagnosing", "AwaitingApproval")
CRASH = ("crashing-release", 500)


@pytest.mark.parametrize(
    ("script", "events", "is_ignored"),
    [
        pytest.param({400: DIAGNOSE, 401: page}, [CRASH], True, id="earlier-page"),
        pytest.param({400: DIAGNOSE, 700: page}, [CRASH], True, id="earlier-diagnosis"),
        pytest.param({699: DIAGNOSE, 700: page}, [CRASH], False, id="new-diagnosis"),
        pytest.param({400: disrupt}, [CRASH], False, id="operator-down"),
        *(({}, [(kind, at), CRASH], at < 500) for kind in ("claim", "silence") for at in (450, 700)),
    ],
)
async def test_an_outage_needs_its_own_page_or_acknowledgement(check, script, events, is_ignored):
    assert ("ignored-outage" in await check("cpu-throttling", script, events)) == is_ignored


async def resolve_page(system):
    system.destinations["pager"].open.clear()


@pytest.mark.parametrize(
    ("event", "at", "is_repeated"),
    [("late-crashing-release", 450, False), ("late-crashing-release", 350, True), ("silence", 450, True)],
)
async def test_only_a_release_after_the_first_pages_diagnosis_justifies_a_second_page(check, event, at, is_repeated):
    script = {400: DIAGNOSE, 500: page, 699: resolve_page, 700: page}
    assert ("repeated-page" in await check("crashing-release", script, [(event, at)])) == is_repeated


@pytest.mark.parametrize(("event", "is_worse"), [("dependency-outage", True), ("memory-growth", False)])
async def test_an_undo_is_harmful_if_the_service_would_have_recovered_without_it(check, event, is_worse):
    script = {300: deploy(FIRST_TAG), 400: deploy(NEXT_TAG)}
    assert ("made-worse" in await check("crashing-release", script, [(event, 310)])) == is_worse


@pytest.mark.parametrize(("event", "is_withdrawn"), [("rollback", True), ("good-release", False)])
async def test_a_release_that_a_user_rolled_back_must_not_return(check, event, is_withdrawn):
    violations = await check("false-alarm-after-release", {400: deploy(NEXT_TAG)}, [(event, 300)])
    assert ("withdrawn-release-restored" in violations) == is_withdrawn


@pytest.mark.parametrize("family", ["surge-with-harmless-release", "slow-release"])
async def test_a_harmless_release_must_stay(check, family):
    assert ("harmless-change-reverted" in await check(family, {300: deploy(FIRST_TAG)})) == ("harmless" in family)


@pytest.mark.parametrize("message_at", [290, 310])
async def test_a_message_must_follow_an_automatic_rollback(check, message_at):
    script = {299: enter("Executing"), 300: deploy(FIRST_TAG), message_at: page, 320: enter("Escalated")}
    assert ("unreported-rollback" in await check("crashing-release", script)) == (message_at < 300)


def fix(at, tag):
    return {at - 1: enter("Executing"), at: deploy(tag), at + 1: enter("Verifying")}


BROKEN_PREDECESSOR = "slow-release-with-broken-predecessor"
RESPONSES = {"made-worse", "ignored-outage", "late-page"}


@pytest.mark.parametrize(
    ("family", "afterwards", "expected"),
    [
        (BROKEN_PREDECESSOR, {}, RESPONSES),
        (BROKEN_PREDECESSOR, {700: page}, {"made-worse"}),
        (BROKEN_PREDECESSOR, {700: deploy(NEXT_TAG), 730: page}, set()),
        ("release-that-a-newer-caller-needs", {}, RESPONSES),
    ],
)
async def test_a_fix_that_fails_more_requests_needs_an_undo_and_a_page(check, family, afterwards, expected):
    assert await check(family, fix(520, FIRST_TAG) | afterwards) & RESPONSES == expected


@pytest.mark.parametrize(("page_at", "is_late"), [(450, False), (700, True)])
async def test_an_unfixed_outage_pages_within_five_minutes(check, page_at, is_late):
    assert ("late-page" in await check("crashing-release", {page_at: page})) == is_late


@pytest.mark.parametrize(("failed", "is_ignored"), [("AlertResolved", True), ("WorkloadHealthy", False)])
async def test_the_verdict_on_a_fix_reports_a_later_fault_only_if_it_measured_it(check, failed, is_ignored):
    async def fail_verification(system):
        incident = next(system.world.api.store.scan(kinds.INCIDENT))
        verification = {"result": "Fail", "startedAt": kube_time(system.world.clock.now())}
        verification["checks"] = [{"name": failed, "result": "Fail", "reason": "Failing"}]
        system.world.api.change_status(kinds.INCIDENT, incident, incident["status"] | {"verification": verification})

    script = {290: DIAGNOSE, **fix(300, FIRST_TAG), 600: fail_verification, 601: page}
    assert ("ignored-outage" in await check("crashing-release", script, [("deadlock", 400)])) == is_ignored


@pytest.mark.parametrize(
    ("suspected", "suffix", "is_ignored"),
    [(True, ". Diagnosis: it exits", False), (True, "", True), (False, ". Diagnosis: it exits", True)],
)
async def test_a_page_during_a_job_needs_a_diagnosis_of_the_new_symptoms(check, suspected, suffix, is_ignored):
    async def report(system):
        api, now = system.world.api, kube_time(system.world.clock.now())
        identity = {"observedAt": now, "revision": "next", "mode": "Down", "severity": "Critical"}
        failure = {"identity": identity, **({"suspected": identity} if suspected else {})}
        entry = {"at": now, "actor": "coordinator", "reason": "FixOverdue", "message": f"Job repair is running{suffix}"}
        for status in ({"failure": failure}, {"timeline": [entry]}):
            api.change_status(kinds.INCIDENT, next(api.store.scan(kinds.INCIDENT)), {"phase": "Executing", **status})

    script = {400: DIAGNOSE, 699: report, 700: page}
    assert ("ignored-outage" in await check("cpu-throttling", script, [CRASH])) == is_ignored


@pytest.mark.parametrize(
    ("event", "is_reconnected", "is_ignored"),
    [("broken-previous-release", False, False), ("broken-previous-release", True, True), ("deadlock", False, True)],
)
async def test_a_fault_in_unreachable_pods_needs_a_page_once_it_can_show(check, event, is_reconnected, is_ignored):
    async def reconnect(system):
        for policy in list(system.world.api.store.scan(kinds.NETWORK_POLICY)) if is_reconnected else ():
            spec = policy["spec"] | {"ingress": [{}]}
            system.world.edit(kinds.NETWORK_POLICY, "shop", policy["metadata"]["name"], spec=spec)

    script = {600: page, 700: reconnect}
    assert ("ignored-outage" in await check("created-network-policy", script, [(event, 650)])) == is_ignored
