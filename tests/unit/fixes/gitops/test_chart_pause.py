"""A HelmRelease whose chart Flux packages from git only for a new version."""

from types import SimpleNamespace

import pytest

from incident_commander._fixes.gitops.flux_sources import HELM_CHART
from incident_commander._fixes.gitops.pause import digest_settings
from incident_commander._fixes.gitops.source import HELM_RELEASE, resolve_source
from incident_commander._processes.executor.gitops.pauses import Pauses
from tests.unit.fixes.gitops.test_change import FLUX, Site


@pytest.mark.parametrize(
    ("fault", "changed", "packaged", "is_waiting"),
    [
        ("matched", "chart/values.yaml", "1.0.0", True),
        ("p:planned", "chart/values.yaml", "1.0.0", True),
        ("matched", "prod/values.yaml", "1.0.0", False),
        ("r:rendered", "chart/Chart.yaml", "1.0.0", True),
        ("r:rendered", "chart/Chart.yaml", "", True),
        ("r:rendered", "chart/Chart.yaml", "1.0.1", False),
        ("r:rendered", "chart/README.md prod/values.yaml", "1.0.0", False),
    ],
)
async def test_pause_waits_only_for_a_chart_that_carries_the_fix(fault, changed, packaged, is_waiting):
    site = Site({"chart/Chart.yaml": "version: 1.0.0", "chart/values.yaml": "tag: «1|2»"})
    site.push(dict.fromkeys(changed.split(), "fixed"))
    site.use_flux((HELM_RELEASE, {"chart": {"spec": {"chart": "chart", "sourceRef": FLUX[1]["sourceRef"]}}}), FLUX)
    release, parent, _ = site.objects
    release["status"] |= {"helmChart": "shop/web", "lastAttemptedRevision": "1.0.0"}
    parent["status"]["lastAppliedRevision"] = parent["status"]["lastAttemptedRevision"]
    site.objects.append(HELM_CHART.body(metadata=release["metadata"], status={"artifact": {"revision": packaged}}))
    hold = SimpleNamespace(revision=site.culprit, settings=digest_settings(release), fixed_fields=[fault])
    hold.workload = SimpleNamespace(namespace="shop")
    pauses = Pauses(SimpleNamespace(cluster=site, connect=lambda *_: site.forge, is_listed=lambda *_: True))
    review = await pauses._await_inputs(await resolve_source(site, site.web), hold)
    assert ("Chart.yaml" in review.problem and not review.ends) if is_waiting else review is None
