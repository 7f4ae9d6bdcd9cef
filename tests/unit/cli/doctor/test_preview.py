"""`doctor -n`: the planner and the guards on hypothetical outages of a simulated namespace."""

import io
import json
from unittest.mock import AsyncMock, Mock

import pytest
from rich.console import Console
from typer.testing import CliRunner

from incident_commander._adapters.kubernetes.service_proxy import ServiceResponse
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._cli.checks.examination import _interpret_namespace, examine_cluster
from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.inputs import DoctorOptions
from incident_commander._cli.checks.preview.gather import preview_namespace
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._cli.commands.doctor import app
from incident_commander._cli.doctor.preview import PreviewPrinter
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK as ROLLBACK
from incident_commander.api.names import LABEL_MANAGED
from incident_rehearsal._campaign.manifests import describe_workload
from incident_rehearsal._campaign.site import Site
from tests.unit.cli.doctor.stacks import Servers

ACTIONS = ["RollbackRollout", "SetResources", "RestartRollout", "DeletePod"]
FLUX = {"kustomize.toolkit.fluxcd.io/name": "apps"}
MOUNT = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
LEDGER = {"name": "LEDGER_URL", "value": "https://jane:hunter2@ledger.billing.svc/v1"}
CLAIM = {
    "metadata": {"name": "data"},
    "spec": {"resources": {"requests": {"storage": "1Gi"}}, "storageClassName": "ssd"},
}


def workload(name="web", kind=kinds.DEPLOYMENT, labels=None, container=None, annotations=None, **spec):
    main = {"name": "app", "image": "example.com/app:1.0", "resources": {"limits": {"memory": "256Mi"}}}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [main | (container or {})]}}
    spec = {"replicas": 3, "selector": {"matchLabels": {"app": name}}, "template": template, **spec}
    metadata = {"name": name, "namespace": "shop", "labels": labels or {}, "annotations": annotations or {}}
    return kind.body(metadata=metadata, spec=spec)


def deploy(*workloads, managed="true", rollback="safe", others=(), **policy):
    annotations = {ROLLBACK: rollback} if rollback else {}
    namespace = kinds.NAMESPACE.body(
        metadata={"name": "shop", "labels": {LABEL_MANAGED: managed}, "annotations": annotations}
    )
    objects = [
        namespace,
        kinds.STORAGE_CLASS.body(metadata={"name": "ssd"}, provisioner="example.com/ssd"),
        *others,
        *workloads,
    ]
    world = Site(0, [describe_workload(obj, objects) for obj in workloads], objects).world
    world.prometheus.exporters.clear()
    world.clock.advance(180)
    spec = {"mode": "Auto", "actions": ACTIONS, **policy}
    world.apply(kinds.REMEDIATION_POLICY, None, kinds.REMEDIATION_POLICY.body(metadata={"name": "shop"}, spec=spec))
    return world


async def preview(world, web=None, url="", **facts):
    facts = Facts(world.clock.now(), "incident-commander", "jane", **facts)
    return await preview_namespace(world.cluster(), facts, "shop", PrometheusReader(web or Servers(rules=[]), url))


def render(result):
    console = Console(file=io.StringIO(), width=160)
    PreviewPrinter(console, result, wide=False).print()
    return " ".join(console.file.getvalue().split())


def summarize(entry):
    return [" ".join([p.response, *(blocker.reason for blocker in p.blockers)]) for p in entry.outages.values()]


UNDECLARED, UNPROVEN = "approval Undeclared", "approval ApprovalRequired"


@pytest.mark.parametrize(
    ("spec", "policy", "expected"),
    [
        ({}, {}, ["auto"] * 4),
        ({}, {"rollback": None}, ["auto", UNDECLARED, "auto", "auto"]),
        ({"replicas": 4}, {"rollback": None}, [UNDECLARED] * 2 + ["auto"] * 2),
        ({"annotations": {ROLLBACK: "ask"}}, {}, ["approval OwnerAsks"] * 2 + ["auto"] * 2),
        ({}, {"rollback": "never"}, ["blocked RollbackForbidden"] * 2 + ["auto"] * 2),
        ({"container": {"env": [LEDGER]}}, {}, ["auto"] * 3 + [UNPROVEN]),
        ({"kind": kinds.DAEMON_SET}, {}, ["auto"] * 3 + [UNPROVEN]),
        ({"container": {"resources": {}}}, {"mode": "Approve"}, ["approval"] * 3),
        ({}, {"mode": "Observe", "managed": ""}, ["recommend NotOptedIn ObserveMode"] * 4),
        ({"labels": {LABEL_MANAGED: "false"}}, {}, ["blocked OptedOut"] * 4),
        ({"container": {"image": "app:latest"}}, {}, ["auto", "approval MutableImage"] * 2),
        ({"revisionHistoryLimit": 0}, {}, ["auto", "blocked NoPreviousRevision", "auto", "auto"]),
        ({"strategy": {"type": "Recreate"}}, {}, ["auto"] * 3 + ["approval BelowHealthyFloor"]),
        ({"labels": FLUX}, {}, ["auto"] * 4),
        ({"labels": FLUX}, {"gitOps": "Propose"}, ["recommend GitOpsProposal"] * 3 + ["auto"]),
        ({"labels": FLUX}, {"gitOps": "PullRequest"}, ["pull request"] * 3 + ["auto"]),
        ({}, {"actions": ACTIONS[:1]}, ["auto"] * 2 + ["blocked ActionNotAllowed"] * 2),
        (
            {},
            {"freezeWindows": [{"name": "sale", "from": "2020-01-01T00:00:00Z", "until": "2099-01-01T00:00:00Z"}]},
            ["wait FreezeWindow"] * 4,
        ),
    ],
)
async def test_response_to_each_outage(spec, policy, expected):
    (entry,) = (await preview(deploy(workload(**spec), **policy))).workloads
    assert summarize(entry) == expected, entry.outages


@pytest.mark.parametrize(
    ("policy", "expected"),
    [({}, "auto"), ({"rollback": None}, UNDECLARED), ({"actions": ACTIONS[:3]}, "blocked ActionNotAllowed")],
)
async def test_the_rollback_of_a_stateful_set_with_a_volume(policy, expected):
    database = workload(kind=kinds.STATEFUL_SET, container=MOUNT, volumeClaimTemplates=[CLAIM])
    (entry,) = (await preview(deploy(database, **policy))).workloads
    assert (summarize(entry)[:2], summarize(entry)[3]) == ([expected] * 2, UNPROVEN), entry.outages


async def test_each_workloads_declaration_is_listed_with_its_source_and_problems():
    annotations = {"web": {}, "db": {ROLLBACK: "never"}, "typo": {ROLLBACK: "true"}, "old": {f"{ROLLBACK}-safe": "a:1"}}
    text = render(await preview(deploy(*(workload(name, annotations=value) for name, value in annotations.items()))))
    assert "web: safe, from the Namespace" in text
    assert "db: never, from the workload" in text
    assert (
        f"typo: ask, from the workload (every rollback needs approval) → the workload's annotation {ROLLBACK}" in text
    )
    assert f"{ROLLBACK}-safe has no effect any more: remove it" in text


class SecretVersions(Servers):
    """Exports a Secret's version from the first of ``versions`` on, which are by Unix time."""

    def __init__(self, versions):
        super().__init__(rules=[])
        self.versions = versions

    async def get(self, url, access=None):
        if "kube_secret_metadata_resource_version" not in url:
            return await super().get(url, access)
        if self.versions is None:
            return ServiceResponse(503, b"", "directly")
        at = float(url.rpartition("time=")[2])
        known = [{"metric": {"secret": "db"}, "value": [at, v]} for since, v in self.versions.items() if since <= at]
        body = {"status": "success", "data": {"resultType": "vector", "result": known[-1:]}}
        return ServiceResponse(200, json.dumps(body).encode(), "directly")


@pytest.mark.parametrize(
    ("ages", "expected", "problem"),
    [
        ({9000: "1"}, "auto", ""),
        ({}, "approval UnknownSecret", "Prometheus lacks kube_secret_metadata_resource_version"),
        ({10: "1"}, "approval UnknownSecret", "does not reach back to its last rollout"),
        ({9000: "1", 10: "2"}, "approval ChangedSecret", "Secret db has changed since its last rollout"),
        (None, "auto", "if the operator cannot read Prometheus either"),
    ],
)
async def test_a_workload_that_reads_a_secret_needs_its_history(ages, expected, problem):
    secret = kinds.SECRET.body(metadata={"name": "db", "namespace": "shop"}, data={})
    world = deploy(workload(container={"envFrom": [{"secretRef": {"name": "db"}}]}), others=[secret])
    now = world.clock.now().timestamp()
    result = await preview(world, SecretVersions(ages and {now - age: version for age, version in ages.items()}))
    (entry,) = result.workloads
    assert (summarize(entry)[1], bool(entry.secrets)) == (expected, bool(problem)), entry
    assert problem in render(result)


async def test_an_emergency_stop_and_a_policy_for_one_severity():
    result = await preview(deploy(workload(), match={"severities": ["Critical"]}), breaker={"state": "Tripped"})
    responses = {entry.severities == ["Critical"]: summarize(entry)[0] for entry in result.workloads}
    assert responses == {True: "blocked BreakerTripped", False: "recommend NoPolicy BreakerTripped"}


async def test_equal_workloads_share_their_lines():
    world = deploy(*(workload(f"web{index}", replicas=1) for index in range(12)), managed="")
    console = Console(file=io.StringIO(), width=160)
    PreviewPrinter(console, await preview(world), wide=False).print()
    assert "all workloads: neither the workload nor its namespace" in console.file.getvalue()
    assert console.file.getvalue().count("\n") < 23


@pytest.mark.parametrize(
    ("namespace", "labels", "expected"),
    [
        ("shop", {}, ("incident-commander", "shop")),
        ("shop", {"app.kubernetes.io/name": "incident-commander"}, ("shop", None)),
        ("new", {}, ("new", None)),
    ],
)
async def test_the_namespace_option_still_names_the_operator(namespace, labels, expected):
    options = await _interpret_namespace(deploy(workload(labels=labels)).cluster(), DoctorOptions(namespace))
    assert (options.namespace, options.workload_namespace) == expected


async def test_discovered_servers_never_receive_the_callers_credentials(monkeypatch):
    world, web = deploy(workload()), Servers()
    world.apply(
        kinds.SERVICE, "shop", kinds.SERVICE.body(metadata={"name": "prometheus"}, spec={"ports": [{"port": 9090}]})
    )
    facts = Facts(world.clock.now(), "incident-commander", "jane")
    monkeypatch.setattr(
        "incident_commander._cli.checks.examination.gather_cluster_facts", AsyncMock(return_value=facts)
    )
    options = DoctorOptions("shop", access=PrometheusAccess(headers={"X-Key": "secret"}))
    result = await examine_cluster(world.cluster(), web, world.clock.now, options)
    assert (result.facts.prometheus, result.preview.warnings) == ("http://prometheus.shop.svc:9090", [])
    assert not any(web.credentials)


@pytest.mark.parametrize("container", [{}, {"resources": {}}])
async def test_the_legend_explains_a_dash_only_if_the_table_has_one(container):
    console = Console(file=io.StringIO(), width=160)
    PreviewPrinter(console, await preview(deploy(workload(container=container))), wide=False).print()
    assert ("-: not evaluated" in console.file.getvalue()) == bool(container)


@pytest.mark.parametrize(
    ("installed", "flag", "expected"),
    [(False, None, "http://env:9090"), (False, "http://flag:9090", "http://flag:9090"), (True, None, None)],
)
async def test_the_callers_variable_applies_only_before_installation(monkeypatch, installed, flag, expected):
    world = deploy(workload())
    facts = Facts(world.clock.now(), "incident-commander", "jane")
    monkeypatch.setattr(Facts, "installed", property(lambda _: installed))
    monkeypatch.setattr(
        "incident_commander._cli.checks.examination.gather_cluster_facts", AsyncMock(return_value=facts)
    )
    monkeypatch.setenv("INCIDENT_COMMANDER_PROMETHEUS_URL", "http://env:9090")
    monkeypatch.setattr("incident_commander._cli.commands.doctor.run_doctor", run := Mock(return_value=0))
    CliRunner().invoke(app, ["--prometheus-url", flag] if flag else [], catch_exceptions=False)
    result = await examine_cluster(world.cluster(), Servers(), world.clock.now, run.call_args.args[0])
    assert result.facts.prometheus == expected


@pytest.mark.parametrize("installed", [False, True])
def test_a_preset_is_written_only_before_installation(monkeypatch, tmp_path, installed):
    world, values = deploy(workload()), tmp_path / "values.yaml"
    facts = Facts(world.clock.now(), "incident-commander", "jane")
    monkeypatch.setattr(Facts, "installed", property(lambda _: installed))
    monkeypatch.setattr(
        "incident_commander._cli.checks.examination.gather_cluster_facts", AsyncMock(return_value=facts)
    )
    monkeypatch.setattr(
        "incident_commander._cli.doctor.report._examine",
        lambda _kubeconfig, _context, options, now: examine_cluster(world.cluster(), Servers(), now, options),
    )
    writing = [] if installed else ["--write-values", str(values)]
    output = CliRunner().invoke(app, ["--preset", "observe", *writing], catch_exceptions=False).output
    assert ("already installed" in output, "policy --preset observe" in output) == (installed, not installed)
    assert installed or "preset: observe\n" in values.read_text()


async def test_each_dependency_is_shown_with_its_sources():
    world = deploy(workload(container={"env": [LEDGER]}), workload("db"))
    spec = {"targets": ["Deployment/web"], "dependencies": [{"kind": "Deployment", "name": "db"}]}
    world.apply(kinds.SERVICE_PROFILE, "shop", {"metadata": {"name": "web"}, "spec": spec})
    call = {"namespace": "shop", "deployment": "web", "dst_namespace": "shop", "dst_deployment": "db"}
    console = Console(file=io.StringIO(), width=160)
    PreviewPrinter(console, await preview(world, Servers(rules=[], dst_deployment=[call])), wide=False).print()
    line = "web: calls Deployment/db (metrics, profile); calls Service/billing/ledger (settings, not inspected)"
    assert line in console.file.getvalue()
