"""Check the cluster's prerequisites."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from incident_commander._cli.checks import needs
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, skipped, unknown, warn
from incident_commander._cli.checks.pauses import check_pauses
from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import format_names
from incident_commander.api import kinds

_SKEW_WARN_SECONDS, _SKEW_FAIL_SECONDS = 2.0, 30.0


def check_api_server(facts: Facts) -> Iterator[Finding]:
    """Check that the caller is authenticated."""
    if isinstance(facts.user, Unread):
        yield unknown("API server", facts.user.message, "log in to the cluster and check with `kubectl auth whoami`")
    else:
        yield ok("API server", f"reachable; authenticated as {facts.user}")


def check_clock(facts: Facts) -> Iterator[Finding]:
    """Check clock skew, which affects the expiry of signatures and votes."""
    if facts.server_time is None:
        yield unknown("Clock", "the API server did not send its time", "compare `date -u` with a node's clock")
        return
    # Allow a second for timestamp truncation and latency.
    skew_seconds = max(0.0, abs((facts.now - facts.server_time).total_seconds()) - 1.0)
    advice = "synchronise this machine and the nodes with NTP: clock skew can invalidate votes"
    if skew_seconds > _SKEW_FAIL_SECONDS:
        yield fail("Clock", f"this machine and the API server are {skew_seconds:.0f} s apart", advice)
    elif skew_seconds > _SKEW_WARN_SECONDS:
        yield warn("Clock", f"this machine and the API server are {skew_seconds:.0f} s apart", advice)
    else:
        yield ok("Clock", "this machine and the API server are in sync")


def check_features(facts: Facts) -> Iterator[Finding]:
    """Check for admission policies (Kubernetes 1.30) and in-place pod resize (1.33)."""
    if not facts.offered.get("validatingadmissionpolicybindings.admissionregistration.k8s.io"):
        yield fail(
            "Kubernetes",
            "admissionregistration.k8s.io/v1 has no ValidatingAdmissionPolicies",
            "use Kubernetes 1.30 or newer: these policies restrict what agents can write",
        )
    elif not facts.offered.get("pods/resize"):
        yield warn(
            "Kubernetes",
            "Pods cannot be resized in place",
            "optional: on Kubernetes 1.33 or newer, limits can be raised without restarting Pods",
        )
    else:
        yield ok("Kubernetes", "supports admission policies and in-place Pod resize")


def check_install_permissions(facts: Facts) -> Iterator[Finding]:
    """Check the caller's permissions to install, unless the operator is already installed."""
    if facts.installed:
        return
    reviews = {permission: allowed for permission, allowed in facts.permissions.items() if not permission.user}
    unread = next((allowed for allowed in reviews.values() if isinstance(allowed, Unread)), None)
    missing = [
        f"{permission.verb} {permission.resource}" for permission, allowed in reviews.items() if allowed is False
    ]
    if unread is not None:
        yield unknown("Your permissions", unread.message, "check with: kubectl auth can-i --list")
    elif missing:
        yield fail(
            "Your permissions",
            f"missing permissions: {', '.join(missing)}",
            f"install as cluster-admin, which has all {len(needs.INSTALLING)} required permissions",
        )
    else:
        yield ok("Your permissions", "you have permission to install CRDs, roles, admission policies and workloads")


def check_setup_hook(facts: Facts) -> Iterator[Finding]:
    """Check for hook permissions left behind by an interrupted Helm run."""
    reviews = [
        (permission, facts.permissions.get(permission)) for permission in needs.setup_hook_permissions(facts.namespace)
    ]
    leftover = [f"{permission.verb} {permission.resource}" for permission, allowed in reviews if allowed is True]
    unread = next((allowed for _, allowed in reviews if isinstance(allowed, Unread)), None)
    if leftover:
        yield fail(
            "Setup hook",
            f"ServiceAccount {needs.SETUP} in {facts.namespace} can still {', '.join(leftover)}",
            "if Helm is running, wait. Otherwise remove these leftover permissions with helm upgrade, helm "
            "uninstall, or kubectl delete rolebindings,clusterrolebindings incident-commander-setup -n "
            f"{facts.namespace}",
        )
    elif unread is not None:
        yield unknown(
            "Setup hook",
            unread.message,
            "request `create` permission on subjectaccessreviews, or ClusterRole system:auth-delegator",
        )


def check_resources(facts: Facts) -> Iterator[Finding]:
    """Check that the CRDs are either all installed or all absent."""
    crds = {name: served for name, served in facts.offered.items() if name.endswith("incidentcommander.io")}
    missing = sorted(name for name, served in crds.items() if not served)
    if not facts.served:
        yield skipped("Resources", "not installed yet", "install: see docs/install.md; then run this again")
    elif missing:
        yield fail("Resources", f"not served: {', '.join(missing)}", "kubectl apply --server-side -f crds/")
    else:
        yield from _check_crd_versions(facts)


def _check_crd_versions(facts: Facts) -> Iterator[Finding]:
    crds = facts.list_objects(kinds.CUSTOM_RESOURCE_DEFINITION)
    if isinstance(crds, Unread):
        yield unknown("Resources", crds.message, "request `list` permission on customresourcedefinitions")
        return
    absent = _missing_fields(crds, facts.packaged_schemas)
    if absent:
        yield fail(
            "Resources",
            f"the CRDs are from another version and lack {format_names(absent, 4)}",
            "update the CRDs, which preserves existing Incidents: kubectl apply --server-side -f crds/",
        )
    else:
        yield ok("Resources", "all CRDs are served and match this version")


def check_installation(facts: Facts) -> Iterator[Finding]:
    """Detect CRDs without the chart, or a wrong operator namespace."""
    if facts.served and not facts.installed:
        yield warn(
            "Installation",
            f"the CRDs are installed but the chart is not: no Deployment in namespace {facts.namespace}, no "
            "admission policy",
            f"install the operator: helm install incident-commander charts/incident-commander "
            f"-n {facts.namespace} (docs/install.md), then run this again",
        )
    elif facts.installed and not facts.list_objects(kinds.DEPLOYMENT) and not facts.list_objects(kinds.LEASE):
        yield fail(
            "Installation",
            f"the admission policies are installed, but the operator has never run in namespace {facts.namespace}",
            "pass the operator's namespace with -n NAMESPACE (see `helm list -A`), or start its processes. "
            "To preview outages, -n must name a namespace with workloads",
        )


CHECKS = (
    check_api_server,
    check_clock,
    check_features,
    check_install_permissions,
    check_setup_hook,
    check_resources,
    check_installation,
    check_pauses,
)


def _missing_fields(installed: Sequence[Object], packaged: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Return the field paths, such as ``incidents.spec.undo``, that the installed CRDs lack.

    ``packaged`` maps CRD names to this version's schemas.
    """
    installed_paths = {(crd.get("metadata") or {}).get("name"): set(_list_crd_paths(crd)) for crd in installed}
    return [
        f"{name.partition('.')[0]}{path}"
        for name, schema in packaged.items()
        for path in _walk_schema(schema, "")
        if path not in installed_paths.get(name, set())
    ]


def _list_crd_paths(crd: Object) -> Iterator[str]:
    for version in (crd.get("spec") or {}).get("versions") or []:
        yield from _walk_schema((version.get("schema") or {}).get("openAPIV3Schema") or {}, "")


def _walk_schema(schema: Mapping[str, Any], path: str) -> Iterator[str]:
    for name, field_schema in (schema.get("properties") or {}).items():
        field_path = f"{path}.{name}"
        yield field_path
        if isinstance(field_schema, dict):
            yield from _walk_schema(field_schema, field_path)
    items = schema.get("items")
    if isinstance(items, dict):
        yield from _walk_schema(items, f"{path}[]")
