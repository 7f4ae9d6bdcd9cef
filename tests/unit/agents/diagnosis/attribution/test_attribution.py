"""A change is blamed for errors or latency only if the alert's own series shows that it made the service worse."""

import random
from dataclasses import replace
from datetime import timedelta
from urllib.parse import quote_plus

import pytest

from incident_agents._diagnosis.attribution.caveats import iter_caveats
from incident_agents._diagnosis.attribution.suspects import choose_suspect, list_suspects
from incident_agents._diagnosis.engine import build_case, diagnose, run_diagnosis
from incident_agents._diagnosis.finding import Finding
from incident_commander._core.ports import Version
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.metrics.symptoms.recording import decode_symptoms, encode_symptoms
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.graph.build import build_dependency_graph
from incident_commander._facts.workloads.graph.edges import REQUEST_PATHS
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.detection import SOURCE_LABELS, DetectedFailure
from incident_commander.api.incident import Alert, Incident
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World

RELEASES = {"1": {}, "harmless": {}, "failing": {"error_ratio": 0.3}, "slow": {"delay_seconds": 0.9}}


class Shop:
    """A client calls web, which calls api. Another client calls mail and search."""

    def __init__(self, monitoring=None):
        self.monitoring = monitoring or RequestMonitoring()
        self.world = world = World(1, rules=())
        world.add_namespace("shop")
        world.add_node("node-1", cpu="16")
        Traffic(world, self.monitoring)
        self.outside = {}
        self.api, self.web = self.add("api", 2), self.add("web", 3, upstreams=("api",), failing_paths=("/export",))
        self.add("mail"), self.add("search")
        self.add("client", requests_per_second={"web": 10, "mail": 2, "search": 2})
        self.wait(300)

    def add(self, name, replicas=1, **behaviour):
        def run(context):
            return Behaviour(**behaviour | RELEASES[context.tag] | self.outside.get(name, {}))

        env = {"API_URL": "http://api:8080"} if name == "web" else {}
        service = Service(self.world, "shop", name, run, tuple(RELEASES), replicas, env=env)
        service.deploy()
        return service

    def wait(self, seconds):
        self.world.clock.advance(seconds)

    def degrade(self, name, pods=None, error_ratio=0.3):
        """Make running pods fail for a reason outside the cluster. Unless ``pods`` is given, new ones fail too."""
        self.outside[name] = {} if pods else {"error_ratio": error_ratio}
        running = [c for pod, c in self.world.kubelet.running() if pod["metadata"]["name"].startswith(name)]
        for container in running[:pods]:
            container.behaviour = replace(container.behaviour, error_ratio=error_ratio)

    async def gather(self, link=None):
        self.wait(self.monitoring.for_seconds + 120)
        world = self.world
        alerts = [
            Alert.model_validate({**alert, "status": "firing", "endsAt": None} | (link or {}))
            for alert in world.alertmanager.active()
            if alert["labels"]["service"] == "web"
        ]
        assert alerts
        target = build_target_ref(world.api.get(kinds.DEPLOYMENT, "shop", "web"))
        ports = {"cluster": world.cluster(), "metrics": world.metrics(), "clock": world.clock}
        return await gather(target, namespace="shop", alerts=alerts, **ports)

    async def diagnose(self, link=None):
        evidence = await self.gather(link)
        return diagnose(evidence, None, evidence.captured_at).hypotheses


def summarise(hypothesis):
    return hypothesis.cause, hypothesis.object.name, "measuredHarm" in hypothesis.facts


def authorises_revert(hypotheses):
    return any({"measuredHarm", "servedRevision"} & h.facts.keys() for h in hypotheses)


@pytest.mark.parametrize("seed", range(6))
async def test_names_and_the_form_of_the_rule_change_no_diagnosis(seed):
    shop = Shop(RequestMonitoring.generate(random.Random(seed)))
    shop.web.roll_out(tag=("failing", "slow")[seed % 2])
    top, *_ = await shop.diagnose()
    assert (summarise(top), top.confidence) == ((Cause.HARMFUL_CHANGE, "web", True), 88)
    assert ("the error ratio rose from 0% to", "latency rose from")[seed % 2] in top.summary
    assert "rate(" not in top.summary


async def test_a_dependencys_release_is_found_from_a_link_without_an_expression():
    shop = Shop(RequestMonitoring(error_alert="RolloutScrapeProblem"))
    shop.api.roll_out(tag="failing")
    top, *_ = await shop.diagnose({"generatorURL": "http://vmalert:8880/vmalert/alert?group_id=1&alert_id=2"})
    assert summarise(top) == (Cause.HARMFUL_CHANGE, "api", True)


@pytest.mark.parametrize(
    ("name", "effect", "is_measured"),
    [
        ("valkey", {"error_ratio": 0.3}, False),
        ("memcached", {"delay_seconds": 0.9}, False),
        ("lookup", {"delay_seconds": 0.9}, False),
        ("lookup", {"error_ratio": 1.0}, True),
    ],
)
async def test_harm_that_restarting_a_dependency_explains_is_not_measured(name, effect, is_measured):
    shop = Shop()
    dependency = shop.add(name)
    client = replace(shop.web, env={**shop.web.env, "STORE_URL": f"tcp://{name}:8080"})
    shop.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=client.build_deployment()["spec"])
    shop.wait(720)
    dependency.roll_out(tag="harmless")
    for _, container in shop.world.kubelet.running():
        if container.name == "web":
            container.behaviour = replace(container.behaviour, **effect)
    top, *_ = await shop.diagnose()
    assert summarise(top) == (Cause.HARMFUL_CHANGE, name, is_measured)
    assert ("alone could explain it" in top.summary) != is_measured


@pytest.mark.parametrize("field", ["delay_seconds", "error_ratio"])
async def test_a_slow_warm_up_is_not_measured_harm(field):
    shop = Shop()
    released_at = shop.world.clock.elapsed()

    def warm_up():
        remaining = 0.7 * 0.5 ** ((shop.world.clock.elapsed() - released_at) / 500)
        for pod, container in shop.world.kubelet.running():
            if pod["spec"]["containers"][0]["image"].endswith("harmless"):
                container.behaviour = replace(container.behaviour, **{field: remaining})

    shop.world.clock.every(5, warm_up)
    shop.web.roll_out(tag="harmless")
    top, *_ = await shop.diagnose()
    assert (summarise(top), "already recovering" in top.summary) == ((Cause.HARMFUL_CHANGE, "web", False), True)


@pytest.mark.parametrize("callee", ["web", "mail"])
async def test_a_later_release_of_an_indirect_caller_prevents_an_automatic_rollback(callee):
    shop = Shop()
    front = Service(shop.world, "shop", "front", lambda _: Behaviour(), ("1", "2"), 1, env={"URL": f"http://{callee}"})
    front.deploy()
    shop.wait(720)
    shop.api.roll_out(tag="failing")
    shop.wait(100)
    front.roll_out(tag="2")
    top, *_ = await shop.diagnose()
    assert summarise(top) == (Cause.HARMFUL_CHANGE, "api", callee != "web")


async def test_two_close_suspects_need_approval():
    shop = Shop()
    shop.api.roll_out(tag="harmless")
    shop.web.roll_out(tag="failing")
    shop.degrade("api")
    top, *_ = await shop.diagnose()
    assert (top.cause, authorises_revert([top])) == (Cause.HARMFUL_CHANGE, False)


async def test_a_contradicted_release_does_not_hide_a_plausible_one():
    shop = Shop()
    shop.api.roll_out(tag="failing")
    shop.wait(2)
    shop.web.roll_out(tag="harmless")
    shop.degrade("mail")
    top, *_ = await shop.diagnose()
    assert summarise(top) == (Cause.HARMFUL_CHANGE, "api", False)


COINCIDENCES = {
    "earlier onset": (lambda shop: (shop.degrade("web"), shop.wait(40)), None, "began before"),
    "later onset": (None, lambda shop: (shop.wait(100), shop.degrade("web")), "healthy for a while"),
    "failing dependency": (None, lambda shop: shop.degrade("api"), "api"),
    "shared cause": (None, lambda shop: [shop.degrade(name) for name in ("web", "mail", "search")], ""),
    "new client": (
        None,
        lambda shop: shop.add("crawler", requests_per_second={"web": 2}, request_path="/export"),
        "traffic rose from",
    ),
}


@pytest.mark.parametrize("is_proxy", [False, True])
@pytest.mark.parametrize("coincidence", COINCIDENCES)
async def test_a_harmless_release_is_not_blamed(coincidence, is_proxy):
    before, after, explanation = COINCIDENCES[coincidence]
    shop = Shop(RequestMonitoring(is_proxy=is_proxy, error_alert="HighErrorRate"))
    for event in filter(None, (before, lambda shop: shop.web.roll_out(tag="harmless"), after)):
        event(shop)
    hypotheses = await shop.diagnose()
    assert not authorises_revert(hypotheses)
    assert hypotheses[0].cause is not Cause.HARMFUL_CHANGE
    assert explanation in hypotheses[0].summary


def grow_errors(shop):
    for percent in (8, 10, 12, 16, 24, 40, 60):
        shop.wait(100 if percent == 8 else 40)
        shop.degrade("web", error_ratio=percent / 100)


def overload_dependency(shop):
    shop.outside["web"] = {"upstreams": ("api",) * 3}
    shop.degrade("api")


@pytest.mark.parametrize("harm", [grow_errors, overload_dependency])
async def test_a_release_that_may_leak_or_overload_a_dependency_is_still_offered_for_approval(harm):
    shop = Shop()
    shop.web.roll_out(tag="harmless")
    harm(shop)
    top, *_ = await shop.diagnose()
    assert (summarise(top), top.confidence >= 50) == ((Cause.HARMFUL_CHANGE, "web", False), True)


@pytest.mark.parametrize("tag", ["slow", "unpublished"])
async def test_an_unmeasured_workload_that_changed_or_failed_at_the_onset_may_be_a_hidden_dependency(tag):
    shop = Shop()
    cache = shop.add("cache")
    shop.wait(60)
    shop.web.roll_out(tag="harmless")
    cache.roll_out(tag=tag)
    shop.outside["web"] = RELEASES["failing"]
    hypotheses = await shop.diagnose()
    assert not authorises_revert(hypotheses[:1])
    assert "cache" in hypotheses[0].summary


@pytest.mark.parametrize(("env", "is_linked"), [({"MAIL_READ_TIMEOUT": "3s"}, True), ({"MAIL_HOST": "mx.io"}, False)])
async def test_a_client_setting_links_a_dependency_whose_address_is_hidden(env, is_linked):
    shop = Shop()
    shop.web.roll_out(env=env)
    shop.wait(120)
    Service(shop.world, "shop", "mail", None, tuple(RELEASES), 1).roll_out(tag="failing")
    shop.degrade("web")
    evidence = await shop.gather()
    top = diagnose(evidence, None, evidence.captured_at).hypotheses[0]
    assert (summarise(top) == (Cause.HARMFUL_CHANGE, "mail", True)) is is_linked
    assert (
        assess_relevance(evidence, evidence.target.model_copy(update={"name": "mail", "uid": None})).relevant
        is is_linked
    )


async def test_a_proxy_calls_the_services_whose_requests_it_counts():
    shop = Shop()
    shop.degrade("web")
    evidence = await shop.gather()
    counted = replace(
        evidence.symptoms[0], labels={"namespace": "shop", "pod": "search", "to": "shop-web-80@kubernetes"}
    )
    paths = build_dependency_graph(replace(evidence, symptoms=[counted])).select(REQUEST_PATHS)
    edges = [edge for edge in paths.edges if edge.is_implied]
    assert [(edge.origin, edge.address) for edge in edges] == [("Deployment/shop/search", "Service/shop/web")]


async def test_timing_alone_only_offers_the_rollback():
    shop = Shop(RequestMonitoring(error_alert="HighErrorRate"))
    shop.web.roll_out(tag="slow")
    hypotheses = await shop.diagnose({"generatorURL": "/graph?g0.expr=" + quote_plus("unscraped > 1")})
    assert (hypotheses[0].cause, authorises_revert(hypotheses)) == (Cause.HARMFUL_CHANGE, False)


@pytest.mark.parametrize(("release", "is_suspected"), [("shop", True), ("newsletter", False)])
async def test_an_undated_alert_suspects_an_upgrade_of_its_own_helm_release(release, is_suspected):
    shop = Shop(RequestMonitoring(error_alert="HighErrorRate"))
    worker = shop.add("worker")
    for name, owner in (("web", "shop"), ("worker", release)):
        metadata = shop.world.api.get(kinds.DEPLOYMENT, "shop", name)["metadata"]
        annotations = metadata.get("annotations", {}) | {"meta.helm.sh/release-name": owner}
        shop.world.edit(kinds.DEPLOYMENT, "shop", name, metadata=metadata | {"annotations": annotations})
    shop.wait(300)
    worker.roll_out(tag="harmless")
    shop.degrade("web")
    evidence = await shop.gather({"generatorURL": "/graph?g0.expr=" + quote_plus("unscraped > 1")})
    hypotheses = diagnose(replace(evidence, symptoms=(), series={}, logs=()), None, evidence.captured_at).hypotheses
    assert (hypotheses[0].facts.get("releasedWorkloads") == "Deployment/worker/1") is is_suspected
    assert not authorises_revert(hypotheses)


async def test_one_bad_replica_is_named_instead_of_the_release():
    shop = Shop()
    shop.web.roll_out(tag="harmless")
    shop.wait(30)
    shop.degrade("web", pods=1)
    top, *_ = await shop.diagnose()
    (failing,) = (pod["metadata"]["name"] for pod, c in shop.world.kubelet.running() if c.behaviour.error_ratio)
    assert (top.cause, top.facts["pod"]) == (Cause.REPLICA_DEGRADED, failing)
    assert top.facts["remedy"].endswith(f"kubectl delete pod {failing} -n shop")


@pytest.mark.parametrize(
    ("missing", "error_ratio", "needs_approval"),
    [("container_cpu_usage", 0.3, False), ("cpu_usage", 0.3, True), ("cpu_usage", 1.0, False)],
)
async def test_replacing_a_serving_replica_needs_the_cpu_usage_of_its_peers(missing, error_ratio, needs_approval):
    shop = Shop()
    shop.degrade("web", pods=1, error_ratio=error_ratio)
    evidence = await shop.gather()
    metrics = {name: result for name, result in evidence.metrics.items() if missing not in name}
    series = {name: group for name, group in evidence.series.items() if missing not in name}
    top, *_ = diagnose(replace(evidence, metrics=metrics, series=series), None, evidence.captured_at).hypotheses
    assert (top.cause, "unproven" in top.facts) == (Cause.REPLICA_DEGRADED, needs_approval)


async def test_recorded_symptoms_replay_unchanged():
    shop = Shop()
    shop.web.roll_out(tag="failing")
    symptoms = (await shop.gather()).symptoms
    assert symptoms[0].splits
    assert decode_symptoms(list(encode_symptoms(symptoms))) == list(symptoms)


@pytest.mark.parametrize(
    ("ratios", "rate", "caveat"),
    [
        ([0.5] * 4, 0.03, "fewer than"),
        ([0.6, 0.6, 0.5, 0.4, 0.3, 0.2], 10, "recovering"),
        ([0.5 * 0.97**n for n in range(8)], 10, "recovering"),
        ([0.5 * 0.97**n for n in range(8)], 0.5, ""),
        ([0.9, 0.8, 0.7, 0.6] + [0.5] * 6, 10, ""),
        ([0.3, 0.7] + [1.0] * 4, 10, ""),
        ([0.9] * 2 + [0.4] * 8, 10, ""),
        ([0.5, 0.2] * 6, 10, ""),
        ([0.1, 0.2, 0.3, 0.3], 1, ""),
    ],
)
def test_a_random_or_fading_step_has_a_caveat(ratios, rate, caveat):
    points = [(15.0 * n, value) for n, value in enumerate([0] * 20 + ratios)]
    symptom = Symptom("f", "calls", "", Quantity.ERROR_RATIO, 1, 0.05, 15, 60, points, [(at, rate) for at, _ in points])
    assert [caveat in text for text in iter_caveats(symptom, symptom.step)] == [True] * bool(caveat)


def monitor_errors_as(code):
    class ClientErrors(RequestMonitoring):
        def build_rules(self):
            return (replace(r, expression=r.expression.replace("5..", "[45]..")) for r in super().build_rules())

        def export(self, labels, counters):
            for name, own, value in super().export(labels, counters):
                is_error = own.get(self.status_label, "").startswith("5")
                yield name, {**own, self.status_label: code} if is_error else own, value

    return ClientErrors()


@pytest.mark.parametrize(("code", "is_automatic"), [("403", False), ("404", False), ("500", True)])
async def test_a_release_that_denies_requests_needs_approval(code, is_automatic):
    shop = Shop(monitor_errors_as(code))
    shop.web.roll_out(tag="failing")
    hypotheses = await shop.diagnose()
    assert (hypotheses[0].cause, authorises_revert(hypotheses)) == (Cause.HARMFUL_CHANGE, is_automatic)


@pytest.mark.parametrize(("code", "is_offered"), [("404", True), ("500", False)])
async def test_a_callers_release_is_offered_only_if_its_requests_are_refused(code, is_offered):
    shop = Shop(monitor_errors_as(code))
    proxy = Service(shop.world, "shop", "proxy", lambda _: Behaviour(), ("1", "2"), 1, env={"URL": "http://web:8080"})
    proxy.deploy()
    shop.wait(900)
    proxy.roll_out(tag="2")
    shop.degrade("web")
    hypotheses = await shop.diagnose()
    offers = [h for h in hypotheses if h.confidence >= 50 and h.facts.get("releasedWorkloads") == "Deployment/proxy/1"]
    assert (bool(offers), authorises_revert(hypotheses)) == (is_offered, False)


async def test_a_change_that_trades_latency_for_errors_may_be_a_mitigation():
    shop = Shop()
    shop.web.roll_out(tag="slow")
    shop.wait(300)
    shop.web.roll_out(tag="failing")
    hypotheses = await shop.diagnose()
    assert ("mitigation" in hypotheses[0].summary, authorises_revert(hypotheses)) == (True, False)


async def test_latency_that_falls_because_requests_fail_is_no_mitigation():
    shop = Shop()
    shop.wait(300)
    released_at = shop.world.clock.now().timestamp()
    shop.outside["web"] = {"error_ratio": 1.0}
    shop.web.roll_out(tag="failing")
    evidence = await shop.gather()
    errors = evidence.symptoms[0]

    def is_automatic(failures, seconds, **overrides):
        points = [(t, 0.1 if t < released_at - 120 else 1 if t <= released_at else seconds) for t, _ in errors.points]
        latency = replace(errors, fingerprint="", quantity=Quantity.LATENCY, threshold=None, points=points, splits={})
        measured = replace(evidence, symptoms=(replace(failures, splits={}), replace(latency, **overrides)))
        return authorises_revert(diagnose(measured, None, evidence.captured_at).hypotheses)

    checks = [(at, float(not ratio)) for at, ratio in errors.points]
    probe = replace(errors, quantity=Quantity.AVAILABILITY, sign=-1, threshold=0.5, points=checks, traffic=None)
    partial = replace(errors, points=[(at, 0.7 * ratio) for at, ratio in errors.points])
    assert is_automatic(probe, 0.002)
    assert is_automatic(errors, 0.002)
    assert is_automatic(partial, 0.3)
    assert not is_automatic(partial, 0.05), "the successful requests got faster too"
    assert not is_automatic(probe, 0.002, labels={**errors.labels, "route": "/cart"}), "other requests got faster"
    assert not is_automatic(probe, 0.002, threshold=0.5), "the release was made during an outage"

    web, api = ({"namespace": "shop", "job": name} for name in ("web", "api"))
    assert not is_automatic(probe, 0.002, labels=web), "a rule's probe may cover only one route"
    detected = {**SOURCE_LABELS, "alertname": DetectedFailure.REGRESSION, "deployment": "web"}
    evidence = replace(evidence, alerts=[a.model_copy(update={"labels": a.labels | detected}) for a in evidence.alerts])
    assert is_automatic(probe, 0.002, labels=web)
    assert not is_automatic(probe, 0.002, labels=api), "the release relieved a dependency"


@pytest.mark.parametrize("is_deleted", [True, False])
async def test_a_default_deny_policy_clears_a_created_policy_but_not_a_deleted_one(is_deleted):
    shop = Shop()
    at = shop.world.clock.now()
    shop.degrade("web")
    evidence = await shop.gather()
    spec = {"podSelector": evidence.find(kinds.DEPLOYMENT, "shop", "api")["spec"]["selector"], "ingress": [{}]}
    created = Version(kinds.NETWORK_POLICY, "shop", "allow", "uid", at, "kubectl", {"spec": spec}, "1", created=True)
    deleted = [replace(created, content=None, digest="", created=False), replace(created, at=at - timedelta(days=3))]
    case = build_case(replace(evidence, versions=deleted if is_deleted else [created]), None, evidence.captured_at)
    deny = build_target_ref(kinds.NETWORK_POLICY.body(metadata={"name": "default-deny", "namespace": "shop"}))
    affected = frozenset({"Deployment/shop/web"})
    blocks = Finding(
        cause=Cause.NETWORK_POLICY_BLOCKS, object=deny, confidence=80, summary="", evidence=(), affected=affected
    )
    offer = choose_suspect(case, list_suspects(case, []))
    assert offer.change.main_edit.object.name == "allow"
    assert (choose_suspect(case, list_suspects(case, [blocks])) is not None) is is_deleted


async def test_a_new_pod_that_is_slow_is_not_replaced():
    shop = Shop()
    shop.outside["web"] = {"delay_seconds": 4}
    names = (pod["metadata"]["name"] for pod, _ in shop.world.kubelet.running())
    shop.world.api.delete(kinds.POD, "shop", next(name for name in names if name.startswith("web")))
    (replica,) = (h for h in await shop.diagnose() if h.cause is Cause.REPLICA_DEGRADED)
    assert (replica.confidence < 50, "warming up" in replica.summary) == (True, True)


async def test_a_release_off_the_known_path_is_named_with_its_command():
    shop = Shop()
    hidden = shop.add("tax")
    shop.wait(200)
    hidden.roll_out(tag="harmless")
    shop.degrade("web")
    (suspect,) = (h for h in await shop.diagnose() if h.cause is Cause.HARMFUL_CHANGE)
    assert (suspect.confidence < 50, authorises_revert([suspect])) == (True, False)
    assert "kubectl rollout undo Deployment/tax" in suspect.facts["remedy"]


async def test_the_alerted_services_own_fault_is_found_without_logs_when_its_workload_is_the_target():
    shop = Shop()
    shop.degrade("web")
    spec = shop.world.api.get(kinds.SERVICE, "shop", "web")["spec"]
    alerts = (await shop.gather()).alerts
    shop.world.edit(kinds.SERVICE, "shop", "web", spec=spec | {"ports": [{"port": 8080, "targetPort": 9999}]})
    evidence = await gather(
        build_target_ref(shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")),
        cluster=shop.world.cluster(),
        metrics=None,
        clock=shop.world.clock,
        namespace="shop",
    )
    incident = Incident(metadata={"name": "web", "namespace": "shop"}, spec={"severity": "Critical", "alerts": alerts})
    workup = run_diagnosis(replace(evidence, logs=()), incident, evidence.captured_at)
    assert workup.case.is_target(evidence.find(kinds.SERVICE, "shop", "web"))
    assert workup.diagnosis.hypotheses[0].cause is Cause.SERVICE_WRONG_PORT


@pytest.mark.parametrize("is_response", [False, True])
async def test_a_restart_at_the_onset_is_named_but_one_in_response_to_it_is_not(is_response):
    shop = Shop()
    shop.outside["api"] = RELEASES["failing"]  # such as a rotated Secret, which the journal does not track
    if is_response:
        shop.degrade("api")
        shop.wait(90)
    spec = shop.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"]
    restarted = {"annotations": {"kubectl.kubernetes.io/restartedAt": shop.world.clock.now().isoformat()}}
    template = spec["template"] | {"metadata": spec["template"]["metadata"] | restarted}
    shop.world.edit(kinds.DEPLOYMENT, "shop", "api", spec=spec | {"template": template})
    top, *_ = await shop.diagnose()
    assert (summarise(top) == (Cause.HARMFUL_CHANGE, "api", False)) is not is_response
    assert ("Secret" in top.summary) is not is_response


@pytest.mark.parametrize("seconds_since_gap", [15, 180])
async def test_a_gap_in_the_scrapes_does_not_hide_a_new_client(seconds_since_gap):
    shop = Shop()
    shop.web.roll_out(tag="harmless")
    shop.add("crawler", requests_per_second={"web": 2}, request_path="/export")
    shop.wait(400)
    evidence = await shop.gather()
    start, end = evidence.symptoms[0].step.first_bad_at + 30, evidence.captured_at.timestamp() - seconds_since_gap

    def drop(points):
        return [point for point in points if not start < point[0] < end]

    symptoms = [replace(s, points=drop(s.points), traffic=drop(s.traffic), splits={}) for s in evidence.symptoms]
    assert not authorises_revert(diagnose(replace(evidence, symptoms=symptoms), None, evidence.captured_at).hypotheses)


@pytest.mark.parametrize(("error_ratio", "is_automatic"), [(0.3, False), (1.0, True)])
async def test_only_a_total_failure_needs_no_request_rate_after_the_step(error_ratio, is_automatic):
    shop = Shop()
    shop.outside["web"] = {"error_ratio": error_ratio}
    shop.web.roll_out(tag="failing")
    evidence = await shop.gather()
    end = evidence.symptoms[0].step.last_normal_at
    symptoms = [replace(s, traffic=[p for p in s.traffic if p[0] < end]) for s in evidence.symptoms]
    hypotheses = diagnose(replace(evidence, symptoms=symptoms), None, evidence.captured_at).hypotheses
    assert authorises_revert(hypotheses) is is_automatic


@pytest.mark.parametrize("has_surge", [False, True])
async def test_an_autoscaler_without_metrics_explains_errors_only_under_more_load(has_surge):
    shop = Shop()
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"scaleTargetRef": target, "minReplicas": 3, "maxReplicas": 6}
    shop.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", {"metadata": {"name": "web"}, "spec": spec})
    shop.degrade("web")
    if has_surge:
        shop.add("campaign", requests_per_second={"web": 30})
    evidence = await shop.gather()
    (hpa,) = evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER)
    condition = {"type": "ScalingActive", "status": "False", "reason": "FailedGetResourceMetric", "message": "no data"}
    hpa["status"] = {"conditions": [condition]}
    hypotheses = diagnose(evidence, None, evidence.captured_at).hypotheses
    (blind,) = (hypothesis for hypothesis in hypotheses if hypothesis.cause is Cause.HPA_CANNOT_SCALE)
    assert (blind.confidence >= 50) is has_surge


async def test_the_pod_that_is_scraped_first_is_not_a_degraded_replica():
    shop = Shop()
    shop.degrade("web", pods=1, error_ratio=1.0)
    evidence = await shop.gather()
    symptom, now = evidence.symptoms[0], evidence.captured_at

    def keep_last(points):
        return [*((at, 0.0) for at, _ in points[:-1]), points[-1]]

    splits = {label: {name: keep_last(p) for name, p in groups.items()} for label, groups in symptom.splits.items()}
    for measured, is_named in (
        (symptom, True),
        (replace(symptom, points=keep_last(symptom.points), splits=splits), False),
    ):
        hypotheses = diagnose(replace(evidence, symptoms=(measured,)), None, now).hypotheses
        assert measured.is_ongoing(now)
        assert any(h.cause is Cause.REPLICA_DEGRADED for h in hypotheses) is is_named


@pytest.mark.parametrize(("confidence", "is_offered"), [(55, True), (80, False)])
async def test_a_finding_that_is_too_uncertain_to_act_on_does_not_displace_a_change(confidence, is_offered):
    shop = Shop()
    shop.web.roll_out(tag="failing")
    evidence = await shop.gather()
    case = build_case(evidence, None, evidence.captured_at)
    slow = Finding(Cause.DEPENDENCY_SLOW, None, confidence, "", ())
    assert (choose_suspect(case, list_suspects(case, [slow])) is not None) is is_offered


async def test_a_finding_about_the_service_that_a_new_client_uses_is_its_effect():
    shop = Shop()
    Service(shop.world, "shop", "export", lambda _: Behaviour(), ("1",), 1, env={"URL": "http://api:8080"}).deploy()
    shop.degrade("web")
    evidence = await shop.gather()
    case = build_case(evidence, None, evidence.captured_at)
    for dependency, is_offered in (("api", True), ("vendor.example", False)):
        full = Finding(Cause.DATABASE_CONNECTIONS_EXHAUSTED, evidence.target, 84, "", (), {"dependency": dependency})
        assert (choose_suspect(case, list_suspects(case, [full])) is not None) is is_offered


async def test_the_brief_says_whose_requests_fail_and_names_the_changed_field_plainly():
    shop = Shop()
    shop.web.roll_out(tag="failing")
    top, *_ = await shop.diagnose()
    assert top.brief.symptom.startswith("requests to Deployment/shop/web fail: the error ratio rose from 0% to")
    assert ("all 3 pods" in top.brief.symptom, "all 3 pods" in top.brief.cause) == (True, False)
    assert top.brief.cause.startswith("Deployment/web was released (image ")
