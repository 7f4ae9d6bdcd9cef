"""Each way in which a pull fails has its own reason, and the advice that helps against it."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    event,
    evidence,
    incident,
    meta,
    node,
    pod,
    replica_set,
    template,
    waiting,
)

HOST = "registry.example.com"
IMAGE = f"{HOST}/shop/web:2.0.0"
RESOLVE = f'failed to pull and unpack image "{IMAGE}": failed to resolve reference "{IMAGE}": '
HEAD = f'{RESOLVE}failed to do request: Head "https://{HOST}/v2/shop/web/manifests/2.0.0": '


def pulled(said: str, reason: str = "ImagePullBackOff", *, image: str = IMAGE, secrets: tuple[str, ...] = ()) -> Object:
    """The evidence of a first pod whose image does not come."""
    named = {"imagePullSecrets": [{"name": name} for name in secrets]} if secrets else {}
    web = deployment(ready=0, replicas=1, template=template("web", container("web", image), **named))
    made = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    stuck = pod(made, "abcde", waiting(reason, f'Back-off pulling image "{image}"'), phase="Pending", age=290)
    return evidence(web, made, stuck, event(stuck, "Failed", f'Failed to pull image "{image}": {said}'), node())


def first(said: str, *args: str, **more: object) -> Hypothesis:
    return diagnose(pulled(said, *args, **more), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    ("said", "cause", "reason", "advice"),
    [
        (f"{HEAD}dial tcp: lookup {HOST}: no such host", "ImageRegistryUnreachable", "DNSFailure", HOST),
        (f"{HEAD}proxyconnect tcp: connection refused", "ImageRegistryUnreachable", "ProxyFailed", "NO_PROXY"),
        (
            f"{HEAD}tls: failed to verify certificate: x509: certificate signed by unknown authority",
            "ImageRegistryUnreachable",
            "CertificateRefused",
            f"certs.d/{HOST}",
        ),
        (
            f"{HEAD}x509: certificate has expired or is not yet valid: current time 2026-03-03T12:00:00Z is after",
            "ImageRegistryUnreachable",
            "CertificateOutOfDate",
            "clock of node node-a",
        ),
        (f"{HEAD}dial tcp 203.0.113.9:443: i/o timeout", "ImageRegistryUnreachable", "Timeout", "firewall"),
        (
            "failed to copy: unexpected status code 429 Too Many Requests - toomanyrequests: pull rate limit",
            "ImageRegistryUnreachable",
            "RateLimited",
            "with credentials",
        ),
        ("pull QPS exceeded", "ImageRegistryUnreachable", "PullsPaced", "registryPullQPS"),
        (
            'failed commit on ref "layer-sha256:aa": unexpected commit digest sha256:bb, expected sha256:aa',
            "ImageRegistryUnreachable",
            "ImageDamaged",
            "Clear its cached copy",
        ),
        ("denied: Your authorization token has expired.", "ImagePullUnauthorized", "TokenExpired", "12 hours"),
        (
            f'{RESOLVE}403 Forbidden: denied: Permission "artifactregistry.repositories.downloadArtifacts" denied',
            "ImagePullUnauthorized",
            "PullRightMissing",
            "identity",
        ),
        (
            f"{RESOLVE}failed to authorize: failed to fetch anonymous token: 401 Unauthorized",
            "ImagePullUnauthorized",
            "LoginMissing",
            "imagePullSecrets of Deployment/web",
        ),
        (
            f"registry {HOST} is blocked in /etc/containers/registries.conf",
            "ImagePullUnauthorized",
            "RegistryBlocked",
            "unblock",
        ),
        (
            "no match for platform in manifest: not found",
            "ImageNotFound",
            "PlatformMissing",
            "nodeSelector kubernetes.io/arch",
        ),
        (
            'media type "application/vnd.docker.distribution.manifest.v1+prettyjws" is no longer supported since '
            "containerd v2.1, please rebuild the image",
            "ImageNotFound",
            "ImageFormatRefused",
            "Rebuild and push",
        ),
    ],
)
def test_each_way_has_its_own_reason_and_advice(said: str, cause: str, reason: str, advice: str) -> None:
    top = first(said)
    assert (top.cause, top.facts["reason"]) == (cause, reason), top.summary
    assert advice in top.facts["remedy"]


def test_a_signature_that_the_policy_of_the_node_refuses_is_no_missing_image() -> None:
    top = first("SignatureValidationFailed: Source image rejected", "SignatureValidationFailed")
    assert (top.cause, top.facts["reason"]) == (Cause.IMAGE_PULL_UNAUTHORIZED, "SignatureRefused")


def test_a_full_disk_is_the_matter_of_the_node_and_not_of_the_image() -> None:
    top = first("failed to extract layer sha256:aa: write /var/lib/containerd/x: no space left on device")
    assert (top.cause, top.object and str(top.object)) == (Cause.NODE_PRESSURE, "Node/node-a")
    assert "crictl rmi --prune" in top.facts["remedy"]


def test_a_name_with_capital_letters_is_told_as_it_should_be_written() -> None:
    top = first("", "InvalidImageName", image=f"{HOST}/Shop/web:2")
    assert top.facts["remedy"] == f"Correct the image name: {HOST}/shop/web:2."


def test_a_mirror_that_fails_is_named_and_not_the_registry_behind_it() -> None:
    status = f"unexpected status from HEAD request to http://mirror.example/v2/shop/web/manifests/2.0.0?ns={HOST}"
    top = first(f"{RESOLVE}{status}: 500 Internal Server Error")
    assert "mirror mirror.example" in top.summary
    assert HOST not in top.facts["remedy"]


def test_a_login_that_is_refused_is_corrected_in_the_secret_that_holds_it() -> None:
    top = first("unauthorized: incorrect username or password", secrets=("registry",))
    assert "in pull Secret registry" in top.facts["remedy"]


def test_a_mistyped_registry_is_told_beside_the_one_that_others_use() -> None:
    found = pulled("dial tcp: lookup registry.exmaple.com: no such host", image="registry.exmaple.com/shop/web:2")
    others = deployment("orders", replicas=1, template=template("orders", container("orders", IMAGE)))
    owner = replica_set(others, "5c7d9b6f88", replicas=1, ready=1)
    found.objects["pods"].append(pod(owner, "fghij"))
    found.objects["deployments.apps"].append(others)
    found.objects["replicasets.apps"].append(owner)
    assert f"other images come from {HOST}" in diagnose(found, incident(), NOW).hypotheses[0].summary


def test_a_pull_secret_that_is_missing_is_named_with_the_namespace_that_has_it() -> None:
    seen = pulled("failed to fetch anonymous token: 401 Unauthorized", secrets=("ghcr",))
    stuck = seen.list_objects(kinds.POD)[0]
    said = "Unable to retrieve some image pull secrets (ghcr); attempting to pull the image may not succeed."
    told = event(stuck, "FailedToRetrieveImagePullSecret", said)
    held = {"apiVersion": "v1", "kind": "Secret", "metadata": meta("ghcr", namespace="billing")}
    objects = {kinds.EVENT.resource: [*seen.list_objects(kinds.EVENT), told], kinds.SECRET.resource: [held]}
    top = diagnose(replace(seen, objects={**seen.objects, **objects}), incident(), NOW).hypotheses[0]
    assert "pull Secret ghcr does not exist in its namespace; namespace billing has one of that name" in top.summary
    assert top.facts["remedy"] == "Create pull Secret ghcr in namespace shop, as a copy of the one in billing."


def test_a_registry_without_tls_is_a_matter_of_the_runtime_and_not_of_an_address() -> None:
    top = first(f'{RESOLVE}Head "https://{HOST}/v2/": http: server gave HTTP response to HTTPS client')
    assert "in the nodes' container runtime" in top.facts["remedy"]


def listed(said: str) -> Hypothesis:
    """Of a pod as a table shows it: without its image and its node."""
    web = deployment(ready=0, replicas=1)
    made = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    stuck = pod(made, "abcde", waiting("ImagePullBackOff"), phase="Pending", age=290)
    stuck["spec"] = {"containers": [{"name": "web"}]}
    stuck["status"]["containerStatuses"][0].pop("image", None)
    failed = event(stuck, "Failed", f'Failed to pull image "{IMAGE}": {said}')
    return diagnose(evidence(web, made, stuck, failed), incident(), NOW).hypotheses[0]


def test_an_image_that_only_an_event_names_is_named_with_its_registry() -> None:
    top = listed(f"{HEAD}http: server gave HTTP response to HTTPS client")
    assert top.facts.get("image") == IMAGE
    assert top.facts["remedy"].startswith(f"Enable TLS on {HOST}")


def test_an_image_that_is_not_found_is_a_matter_of_its_name_and_tag() -> None:
    assert "name or tag" in first(f"{RESOLVE}{IMAGE}: not found").facts.get("remedy", "")


def test_a_full_disk_is_the_matter_of_a_node_whose_name_is_not_known_too() -> None:
    top = listed("failed to register layer: write /usr/bin/x: no space left on device")
    assert top.cause is Cause.NODE_PRESSURE
    assert "crictl rmi --prune" in top.facts["remedy"]
