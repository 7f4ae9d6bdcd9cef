"""The console's workload, permissions and routing, and the autoscalers."""

from typing import Any

import pytest
import yaml

from charts.helm import HelmError, template
from incident_commander._processes.console.identity.settings import ConsoleSettings

Manifests = dict[str, Any]
URL = "https://incidents.example.com:8443"
OIDC = f"console.url={URL},console.oidc.issuer=https://id.example.com:5556/dex,console.oidc.clientId=console"
IMPERSONATION = f"{OIDC},console.auth=impersonation,console.impersonation.users={{ada}}"
WATCH_RULE = {"apiGroups": ["incidentcommander.io"], "resources": ["incidents"], "verbs": ["list", "watch"]}


def render(*settings: str, version: str = "1.36.0") -> Manifests:
    values = ("console.enabled=true", "runbooks.install=false", *settings)
    text = template(f"--kube-version={version}", *(f"--set={value}" for value in values))
    return {
        f"{item['kind']}/{item['metadata']['name']}": item for item in yaml.load_all(text, yaml.CSafeLoader) if item
    }


def read_env(deployment: Any) -> dict[str, str]:
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    return {variable["name"]: variable.get("value", "") for variable in container["env"]}


@pytest.fixture(scope="module")
def full() -> Manifests:
    return render(
        IMPERSONATION,
        "console.impersonation.groups={sre},console.session.keySecret.name=session,console.session.maxSeconds=2592000",
        "console.oidc.clientSecret.name=oidc,console.oidc.caSecret.name=ca,console.service.port=80",
        "console.ingress.enabled=true,console.httpRoute.enabled=true,console.httpRoute.parentRefs[0].name=public",
        "console.replicas=2,console.autoscaling.enabled=true,gateway.autoscaling.enabled=true",
        "networkPolicies.consoleFrom[0].ipBlock.cidr=10.0.0.0/8,metrics.scrapeAnnotations=true",
    )


def test_console_is_off_by_default_and_with_reused_values(rendered: list[Any]) -> None:
    assert not [item for item in rendered if "console" in item["metadata"]["name"]]
    assert "name: console" not in template("--set=console=null,gateway.autoscaling=null")


def test_token_mode_only_watches_incidents() -> None:
    manifests = render("allInOne.enabled=true,gateway.autoscaling.enabled=true")
    assert manifests["ClusterRole/incident-commander-console"]["rules"] == [WATCH_RULE]
    assert not manifests.keys() & {"Role/incident-commander-console", "HorizontalPodAutoscaler/gateway"}
    assert ConsoleSettings.from_environment(read_env(manifests["Deployment/console"])) == ConsoleSettings(auth="token")


def test_console_accepts_the_rendered_settings(full: Manifests) -> None:
    settings = ConsoleSettings.from_environment(read_env(full["Deployment/console"]))
    settings.check("0.0.0.0")
    assert (settings.impersonate_groups, settings.session_max_seconds) == (("sre",), 2592000)
    pod = full["Deployment/console"]["spec"]["template"]
    files = {f"{mount['mountPath']}/value" for mount in pod["spec"]["containers"][0]["volumeMounts"]}
    assert files > {*map(str, (settings.session_key_file, settings.oidc_ca_file, settings.oidc_client_secret_file))}
    assert "annotations" not in pod["metadata"], "the console has no metrics to scrape"
    assert read_env(full["Deployment/coordinator"])["INCIDENT_COMMANDER_CONSOLE_URL"] == URL


def test_constrained_impersonation_writes_only_incidents_and_the_breaker(full: Manifests) -> None:
    grants = {
        (verb, resource): rule.get("resourceNames")
        for kind in ("ClusterRole", "Role")
        for rule in full[f"{kind}/incident-commander-console"]["rules"]
        for verb in rule["verbs"]
        for resource in rule["resources"]
    }
    assert {grant: names for grant, names in grants.items() if not grant[0].endswith(("get", "list", "watch"))} == {
        ("create", "subjectaccessreviews"): None,
        ("create", "leases"): None,
        ("patch", "leases"): ["console"],
        ("impersonate:user-info", "users"): ["ada"],
        ("impersonate:user-info", "groups"): ["sre"],
        ("impersonate-on:user-info:create", "incidents"): None,
        ("impersonate-on:user-info:create", "fixproposals"): None,
        ("impersonate-on:user-info:patch", "fixproposals"): None,
        ("impersonate-on:user-info:create", "changequeries"): None,
        ("impersonate-on:user-info:create", "selfsubjectreviews"): None,
        ("impersonate-on:user-info:patch", "incidents"): None,
        ("impersonate-on:user-info:patch", "configmaps"): ["incident-commander-circuit-breaker"],
    }
    assert "incident-commander-changes-detection-0" in grants["impersonate-on:user-info:get", "configmaps"]


def test_a_path_prefix_a_domain_and_a_distinguished_name_reach_the_console() -> None:
    manifests = render(
        f"{IMPERSONATION},console.url={URL}/tools/ic/,console.ingress.enabled=true,console.oidc.logout=true",
        r"console.impersonation.users={*@example.com},console.impersonation.groups[0]=CN=sre\,DC=x",
    )
    settings = ConsoleSettings.from_environment(read_env(manifests["Deployment/console"]))
    assert (settings.origin, settings.impersonate_groups, settings.oidc_logout) == (URL, ("CN=sre,DC=x",), True)
    (route,) = manifests["Ingress/console"]["spec"]["rules"][0]["http"]["paths"]
    assert route["path"] == settings.base_path == "/tools/ic"
    rules = {rule["resources"][0]: rule for rule in manifests["ClusterRole/incident-commander-console"]["rules"]}
    assert [rules[name].get("resourceNames") for name in ("users", "groups")] == [None, ["CN=sre,DC=x"]]


def test_older_clusters_must_opt_in_and_get_no_unlisted_groups() -> None:
    with pytest.raises(HelmError, match=r"needs Kubernetes 1\.35"):
        render(IMPERSONATION, version="1.34.0")
    manifests = render(IMPERSONATION, "console.impersonation.constrained=false", version="1.34.0")
    assert manifests["ClusterRole/incident-commander-console"]["rules"][2:] == [
        {"apiGroups": [""], "resources": ["users"], "resourceNames": ["ada"], "verbs": ["impersonate"]}
    ]


def test_routes_and_network_policy_match_the_service(full: Manifests) -> None:
    (port,) = full["Service/console"]["spec"]["ports"]
    (ingress,), route = full["Ingress/console"]["spec"]["rules"], full["HTTPRoute/console"]["spec"]
    assert route["hostnames"] == [ingress["host"]] == ["incidents.example.com"]
    assert ingress["http"]["paths"][0]["backend"]["service"]["port"] == {"name": port["name"]}
    assert route["rules"][0]["backendRefs"] == [{"name": "console", "port": port["port"]}]
    policy = full["NetworkPolicy/console"]["spec"]
    assert policy["ingress"][0]["from"] == [{"ipBlock": {"cidr": "10.0.0.0/8"}}]
    assert [policy[direction][0]["ports"][0]["port"] for direction in ("ingress", "egress")] == [8090, 5556]


@pytest.mark.parametrize("component", ["console", "gateway"])
def test_autoscaler_owns_the_replica_count(full: Manifests, component: str) -> None:
    assert "replicas" not in full[f"Deployment/{component}"]["spec"]
    assert full[f"HorizontalPodAutoscaler/{component}"]["spec"]["minReplicas"] == 2
    assert f"PodDisruptionBudget/{component}" in full


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ("console.auth=kubeconfig", "console.auth"),
        ("console.url=http://incidents.example.com", "console.url"),
        ("console.ingress.enabled=true", "console.url is required"),
        (f"{OIDC},console.httpRoute.enabled=true", "parentRefs is empty"),
        ("console.autoscaling.enabled=true", "keySecret.name is required"),
        ("console.oidc.clientId=console", "both issuer and clientId"),
        (f"{OIDC},console.auth=impersonation", "list console.impersonation.users"),
        ("console.impersonation.users={ada}", "does not restrict logins"),
        (f"{IMPERSONATION},console.impersonation.groups={{system:masters}}", "impersonation.groups"),
        (f"{IMPERSONATION},console.impersonation.users={{*}},console.impersonation.constrained=false", "administrator"),
        ("extraEnv.INCIDENT_COMMANDER_CONSOLE_AUTH=token", "sets this variable itself"),
        ("gateway.autoscaling.enabled=true,gateway.autoscaling.maxReplicas=1", "below gateway.replicas"),
    ],
)
def test_invalid_values_are_rejected(settings: str, message: str) -> None:
    with pytest.raises(HelmError, match=message):
        render(settings)
