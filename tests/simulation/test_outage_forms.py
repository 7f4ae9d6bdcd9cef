"""Outages of every form after a change, and harmless deployments that resemble them, under the preset auto."""

from functools import partial

import pytest

from incident_commander.api import kinds
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.statement import Severity
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.kubelet.pod import PodWorker
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.preset_shop import PresetShop
from tests.simulation.test_deliberate_edits import merge

MAX_OUTAGE_SECONDS, MAX_PARTIAL_SECONDS, ALERT_SECONDS = 90, 150, 300
NEVER = 1e9
PROBE_RULE = 'label_replace(label_replace(probe_success == 0, "namespace", "shop", "", ""), "service", "web", "", "")'
RETRIES = tuple(line for n in (1, 2) for line in (f"opening the index, attempt {n}/10", 'ERROR unknown mode "new"'))


def after_upgrade(**fields):
    return lambda context: fields if context.env.get("MODE") == "new" else {}


def observe(shop, *, status="503", has_counters=True, probe=None):
    """Report failures with ``status``. ``probe`` maps paths to whether they fail with the new settings."""
    world, scrape_all = shop.world, shop.world.prometheus.exporters["http"]

    def scrape():
        for metric, labels, value in scrape_all() if has_counters else ():
            yield metric, {k: status if v == "503" else v for k, v in labels.items()}, value
        running = (process for pod, process in world.kubelet.running() if is_ready(pod) and is_web(pod))
        ratios = [process.behaviour.error_ratio for process in running]
        for path, is_affected in (probe or {}).items():
            code = 0 if not ratios else int(status) if is_affected and max(ratios) else 200
            labels = {"instance": f"http://web.shop.svc{path}"}
            yield "probe_success", labels, float(code == 200)
            yield "probe_http_status_code", labels, float(code)

    world.prometheus.exporters["http"] = scrape


def is_web(pod):
    return pod["metadata"]["labels"].get("app") == "web"


async def upgrade(shop, change=None, delay=0):
    await shop.settle()
    await shop.run(delay)
    shop.changed_at = shop.world.clock.now()
    change(shop) if change else shop.upgrade_settings(MODE="new")
    return shop


async def detect(shop, seconds):
    assert await shop.run(seconds, shop.system.incidents), "no Incident was opened"


def describe(shop):
    entries = (entry for incident in shop.system.incidents() for entry in incident.status.timeline)
    return "\n".join(f"{(e.at - shop.changed_at).total_seconds():.0f} s {e.reason}: {e.message}" for e in entries)


async def assert_fixed_unattended(shop):
    await shop.run(900, lambda: shop.status.phase.terminal)
    assert (shop.status.outcome, shop.pages) == (Outcome.REMEDIATED, []), describe(shop)
    (write,) = shop.writes
    assert (write.started_at - shop.changed_at).total_seconds() < ALERT_SECONDS - 60, describe(shop)


async def assert_left_alone(shop, seconds=600):
    await shop.run(seconds)
    assert (shop.pages, shop.writes) == ([], []), describe(shop)


@pytest.mark.parametrize(
    ("status", "options", "strategy", "delay"),
    [
        pytest.param("404", {"has_counters": False, "probe": {"/": True}}, "RollingUpdate", 1, id="probe 404"),
        pytest.param("503", {"has_counters": False, "probe": {"/": True}}, "Recreate", 14, id="probe 503"),
        pytest.param("404", {"probe": {"/": True}}, "Recreate", 25, id="requests and probe 404"),
    ],
)
async def test_a_total_outage_is_critical_and_fixed_without_a_page(status, options, strategy, delay):
    shop = PresetShop(after_upgrade(error_ratio=1.0), strategy=strategy)
    observe(shop, status=status, **options)
    await detect(await upgrade(shop, delay=delay), MAX_OUTAGE_SECONDS)
    await assert_fixed_unattended(shop)
    assert shop.incident.severity is Severity.CRITICAL


async def test_one_failing_probe_among_several_opens_an_incident():
    shop = PresetShop(after_upgrade(error_ratio=1.0))
    observe(shop, status="404", has_counters=False, probe={"/": False, "/files": True, "/users": False})
    await detect(await upgrade(shop), MAX_OUTAGE_SECONDS)
    assert (await shop.decide()).harm in ("Down", "Serious"), describe(shop)


@pytest.mark.parametrize("probe", [None, {"/": False}])
async def test_client_errors_on_a_fifth_of_the_traffic_are_offered_without_a_page(probe):
    shop = PresetShop(after_upgrade(error_ratio=0.2))
    observe(shop, status="404", probe=probe)
    await detect(await upgrade(shop), MAX_PARTIAL_SECONDS)
    assert (await shop.decide()).decision is AutonomyDecision.REPORT, describe(shop)
    await assert_left_alone(shop, 4500 if probe else 400)
    assert len(shop.system.incidents()) == 1


async def test_client_errors_on_a_part_of_the_traffic_are_an_outage_if_the_probe_agrees():
    shop = PresetShop(after_upgrade(error_ratio=0.2))
    observe(shop, status="413", probe={"/": True})
    await detect(await upgrade(shop), MAX_OUTAGE_SECONDS)
    await shop.run(150)
    assert shop.pages or shop.writes, describe(shop)


async def test_a_reported_offer_becomes_urgent_when_the_teams_alert_fires():
    shop, probe = PresetShop(after_upgrade(error_ratio=0.2)), {"/": False}
    observe(shop, status="404", probe=probe)
    await detect(await upgrade(shop), MAX_PARTIAL_SECONDS)
    assert (await shop.decide()).decision is AutonomyDecision.REPORT
    shop.world.prometheus.add_rules([Rule("ProbeFailed", PROBE_RULE, ALERT_SECONDS, "critical")])
    probe["/"] = True
    await shop.run(ALERT_SECONDS + 120)
    assert shop.pages or shop.writes, describe(shop)


async def test_client_errors_without_a_revert_page_no_one():
    shop = PresetShop(after_upgrade(error_ratio=0.2), policy={"actions": ["RestartRollout"]})
    observe(shop, status="410")
    await detect(await upgrade(shop), MAX_PARTIAL_SECONDS)
    await assert_left_alone(shop)
    assert shop.status.phase is Phase.CLOSED, describe(shop)


@pytest.mark.parametrize("options", [{}, {"has_counters": False, "probe": {"/": True}}], ids=["proxy", "probe"])
async def test_a_warm_up_is_left_alone(options):
    shop = PresetShop(after_upgrade(error_ratio=1.0))
    observe(shop, **options)
    await upgrade(shop, delay=20)
    await shop.run(55 if options else 40)
    shop.change_running_pods(error_ratio=0.0)
    await assert_left_alone(shop)
    assert all(incident.status.phase is Phase.CLOSED for incident in shop.system.incidents()), describe(shop)


def set_pod_spec(**spec):
    return lambda shop: shop.edit_template(lambda template: template["spec"].update(spec))


def move_readiness_probe(shop):
    probe = {"httpGet": {"path": "/healthz", "port": 9999}, "periodSeconds": 5}
    shop.edit_template(lambda template: template["spec"]["containers"][0].update(readinessProbe=probe))


def add_init_container(shop):
    def edit(template):
        template["spec"]["initContainers"] = [{"name": "wait", "image": template["spec"]["containers"][0]["image"]}]

    shop.edit_template(edit)


@pytest.mark.parametrize(
    ("behave", "change"),
    [
        pytest.param(
            after_upgrade(ready_after=NEVER, start_lines=("starting", 'ERROR unknown mode "new"')), None, id="error"
        ),
        pytest.param(after_upgrade(ready_after=NEVER, start_lines=RETRIES), None, id="retries"),
        pytest.param(lambda _: {"port": 8080}, move_readiness_probe, id="readiness probe"),
        pytest.param(lambda _: {}, set_pod_spec(nodeSelector={"pool": "gpu"}), id="unschedulable"),
    ],
)
async def test_a_release_whose_pod_never_serves_is_reverted(behave, change):
    shop = PresetShop(behave, replicas=1, strategy="Recreate")
    await detect(await upgrade(shop, change), MAX_OUTAGE_SECONDS)
    await assert_fixed_unattended(shop)
    assert shop.incident.severity is Severity.CRITICAL


async def test_an_init_container_that_never_ends_gets_a_rollback_plan_before_the_alert(monkeypatch):
    def hang(worker, start=PodWorker._start_containers):
        """Stand in for an init container, which the simulated kubelet does not run."""
        if "initContainers" not in worker.pod["spec"]:
            return start(worker)
        running = {"name": "wait", "state": {"running": {"startedAt": worker.pod["metadata"]["creationTimestamp"]}}}
        waiting = {
            "name": "web",
            "ready": False,
            "restartCount": 0,
            "state": {"waiting": {"reason": "PodInitializing"}},
        }
        statuses = {"initContainerStatuses": [running], "containerStatuses": [waiting]}
        return shop.world.api.change_status(kinds.POD, worker.pod, worker.pod["status"] | statuses)

    monkeypatch.setattr(PodWorker, "_start_containers", hang)
    shop = PresetShop(lambda _: {}, replicas=1, strategy="Recreate")
    await detect(await upgrade(shop, add_init_container), MAX_OUTAGE_SECONDS)
    await assert_left_alone(shop, 120)
    await shop.run(60)
    assert shop.status.plan.steps[0].action == "RollbackRollout", describe(shop)
    assert shop.pages or shop.writes


@pytest.mark.parametrize(
    ("seconds", "lines"),
    [
        pytest.param(20, (), id="Recreate gap"),
        pytest.param(150, ("loading",), id="silent"),
        pytest.param(400, ("Running database migrations",), id="migration"),
    ],
)
async def test_a_slow_start_is_left_alone(seconds, lines):
    shop = PresetShop(after_upgrade(ready_after=seconds, start_lines=lines), replicas=1, strategy="Recreate")
    observe(shop, has_counters=False, probe={"/": False})
    await assert_left_alone(await upgrade(shop), seconds + 400)
    assert all(incident.status.phase is Phase.CLOSED for incident in shop.system.incidents()), describe(shop)


async def test_a_workload_that_always_starts_slowly_opens_no_incident():
    shop = PresetShop(lambda _: {"ready_after": 100}, replicas=1, strategy="Recreate")
    observe(shop, has_counters=False)
    await (await upgrade(shop)).run(300)
    assert not shop.system.incidents()


@pytest.mark.parametrize("status", ["503", "429"])
async def test_a_later_error_that_names_the_edited_setting_leads_to_its_revert(status):
    shop = PresetShop(lambda _: {})
    observe(shop, status=status)
    await upgrade(shop, lambda shop: shop.upgrade_settings(QUEUE_DEPTH="5"))
    await shop.run(180)
    shop.change_running_pods(error_ratio=0.4)
    for _ in range(MAX_PARTIAL_SECONDS // 5):
        for pod, process in shop.world.kubelet.running():
            if is_web(pod):
                process.write_log("ERROR request dropped: QUEUE_DEPTH is exceeded")
        await shop.run(5)
    assert shop.system.incidents()
    await shop.decide()
    assert "QUEUE_DEPTH" in shop.status.hypotheses[0].summary, describe(shop)
    assert kinds.CONFIG_MAP.kind in [step.target.kind for step in shop.status.plan.steps], describe(shop)


def install_pooler(shop, release):
    """Add a workload without metrics that web is not known to call. web belongs to the Helm release ``shop``."""
    shop.world.set_config("shop", "pooler", {"POOL_MODE": "session"})
    Service(shop.world, "shop", "pooler", lambda _: Behaviour(), ("1",), 1, config="pooler").deploy()
    for name, owner in (("web", "shop"), ("pooler", release)):
        marks = {
            "labels": {"app.kubernetes.io/managed-by": "Helm"},
            "annotations": {"meta.helm.sh/release-name": owner},
        }
        for kind in (kinds.DEPLOYMENT, kinds.CONFIG_MAP):
            shop.world.api.change(kind, "shop", name, partial(merge, patch={"metadata": marks}), manager="helm")


def reconfigure_pooler(shop):
    checksum = {"spec": {"template": {"metadata": {"annotations": {"checksum/config": "2"}}}}}
    for kind, patch in ((kinds.CONFIG_MAP, {"data": {"POOL_MODE": "statement"}}), (kinds.DEPLOYMENT, checksum)):
        shop.world.api.change(kind, "shop", "pooler", partial(merge, patch=patch), manager="helm")


@pytest.mark.parametrize(
    ("release", "options", "error_ratio", "is_reported"),
    [
        pytest.param("shop", {}, 1.0, True, id="sibling"),
        pytest.param("other", {"has_counters": False, "probe": {"/": True}}, 1.0, True, id="probed neighbour"),
        pytest.param("other", {}, 1.0, False, id="other release"),
        pytest.param("shop", {}, 0.0, False, id="harmless"),
    ],
)
async def test_a_change_is_judged_by_services_not_known_to_call_it(release, options, error_ratio, is_reported):
    shop = PresetShop(lambda _: {})
    observe(shop, **options)
    install_pooler(shop, release)
    await (await upgrade(shop, reconfigure_pooler)).run(5)
    shop.change_running_pods(error_ratio=error_ratio)
    await shop.run(MAX_OUTAGE_SECONDS - 5)
    assert bool(shop.system.incidents()) is is_reported
    await shop.run(60)
    assert [incident.spec.target_ref.name for incident in shop.system.incidents()] == ["web"] * is_reported
    if release == "shop" and is_reported:
        assert {step.target.name for step in shop.status.plan.steps} == {"pooler"}, describe(shop)


async def test_a_slow_start_is_left_alone_if_a_rolling_update_stops_every_pod():
    shop = PresetShop(after_upgrade(ready_after=260, start_lines=("Running database migrations",)), replicas=1)
    strategy = {"spec": {"strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}}
    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", partial(merge, patch=strategy), manager="helm")
    observe(shop, has_counters=False, probe={"/": False})
    await assert_left_alone(await upgrade(shop), 500)
