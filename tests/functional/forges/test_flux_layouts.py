"""A HelmRelease in a generated artifact, with its chart in git, is edited where Flux would deploy the change."""

import pytest
import yaml

from incident_commander._fixes.gitops.dry_run import check_editable
from incident_commander._fixes.gitops.manifests import Tools
from incident_commander._fixes.gitops.source import HELM_RELEASE, KUSTOMIZATION
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.forge import SimulatedForge
from tests.unit.fixes.gitops import test_flux_sources as sources

TEMPLATE = """apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    spec:
      containers: [{name: web, image: "web:2", resources: {limits: {memory: "%s"}}}]
"""


@pytest.mark.parametrize(("strategy", "directory"), [("Revision", "chart"), ("ChartVersion", "apps")])
async def test_a_chart_default_is_overridden_unless_flux_packages_each_commit(
    renderer, monkeypatch, strategy, directory
):
    spec = {"chart": {"spec": {"chart": "./chart", "sourceRef": sources.GIT, "reconcileStrategy": strategy}}}
    forge = SimulatedForge(VirtualClock())
    files = {
        "chart/Chart.yaml": "{apiVersion: v2, name: web, version: 1.0.0}",
        "chart/values.yaml": "size: 128Mi\n",
        "chart/templates/web.yaml": TEMPLATE % "{{ .Values.size }}",
        "apps/base/web.yaml": yaml.safe_dump(
            HELM_RELEASE.body(metadata={"name": "web", "namespace": "shop"}, spec=spec)
        ),
        "apps/base/kustomization.yaml": "resources: [web.yaml]\n",
        "apps/prod/kustomization.yaml": "resources: [../base]\n",
    }
    monkeypatch.setattr(sources, "NEW", forge.push(files, "Add"))
    monkeypatch.setattr(sources, "NEWEST", sources.NEW)
    flux, workload = sources.Flux(), yaml.safe_load(TEMPLATE % "128Mi")
    flux.web = flux.add(HELM_RELEASE, spec, workload)
    flux.generate(sources.MONOREPO).web = workload
    _, limit = await check_editable(forge, await flux.resolve(), workload, Tools(renderer, flux))
    assert ([path.split("/")[0] for path in limit.files], limit.is_rendered) == ([directory], True), limit


async def test_the_refusal_names_an_oci_source(renderer):
    forge, flux, workload = SimulatedForge(VirtualClock()), sources.Flux(), yaml.safe_load(TEMPLATE % "128Mi")
    child = flux.add(KUSTOMIZATION, {"sourceRef": {"kind": "OCIRepository", "name": "app"}}, workload)
    forge.push({"clusters/web.yaml": yaml.safe_dump(child)}, "Add")
    flux.add(KUSTOMIZATION, {"sourceRef": sources.GIT, "path": "clusters"}, child, name="root")
    flux.web = workload
    for edit in await check_editable(forge, await flux.resolve(), workload, Tools(renderer, flux)):
        assert "OCIRepository/shop/app, which is not a git repository" in edit.problem
