"""The environments that an edit reaches, and the files and commits that the GitOps tools really read."""

from datetime import UTC, datetime
from unittest.mock import AsyncMock

import pytest
import yaml

from incident_commander._core.ports.forge import Commit
from incident_commander._fixes.gitops.reverts import find_newest
from incident_commander._fixes.gitops.source import KUSTOMIZATION
from tests.functional.test_gitops_edits import BASE, METADATA, OVERRIDE, WEB, chart, declare_release
from tests.functional.test_gitops_edits import create as create
from tests.unit.fixes.gitops.test_change import DEFAULTS, FLUX, KUSTOMIZE, OVERLAY, RAISE, ROLLBACK, URL, VALUES

pytestmark = pytest.mark.slow
OVERRIDDEN = f"a: 1\n«{OVERRIDE}|»"
CHILD = """apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: {{ .Values.name | default "shop" }}}
spec:
  source: {repoURL: REPO, path: {{ .Values.path | default "prod" }}, helm: {valuesObject: {{ toJson .Values.web }}}}
""".replace("REPO", URL)
ROOT = {"root/Chart.yaml": METADATA, "root/templates/web.yaml": CHILD, "root/blue.yaml": "web:\n  a: 1\n"}
GREEN = {"root/green.yaml": "web: {a: 2}"}


def read_values(*files):
    return {"helm": {"valueFiles": [f"/{name}" for name in files]}}


def declare_root(**source):
    spec = {"source": {"repoURL": URL, "path": "root", **source}}
    return {"kind": "Application", "metadata": {"name": "root"}, "spec": spec}


def create_child(create, files):
    site = create(ROOT | files, helm={"valuesObject": {"a": 1}})
    site.track(site.application, "root", declare_root(**read_values("root/blue.yaml"))["spec"])
    return site


@pytest.mark.parametrize(
    ("files", "name"),
    [
        (GREEN, "shop (root/green.yaml)"),
        ({"root/green.yaml": "{name: other, web: {}}"}, "other (root/green.yaml)"),
        (GREEN | {"us.yaml": yaml.safe_dump(declare_root(**read_values("root/green.yaml")))}, "shop (us.yaml)"),
        ({"us/Chart.yaml": METADATA, "us/templates/web.yaml": CHILD}, "shop (us)"),
    ],
)
async def test_an_application_that_a_chart_renders_for_another_cluster_shares_the_child(create, files, name):
    own = {"root/blue.yaml": "web:\n  a: 1\n«  resources:\n    limits:\n      memory: 256Mi\n|»"}
    change = await create_child(create, chart() | files | own).check_fix(RAISE)
    assert (change.environments, change.warnings) == ((), ())
    change = await create_child(create, chart(image="web:«1|2»") | files).check_fix(ROLLBACK)
    assert change.environments == (f"Application/{name}",)


@pytest.mark.parametrize("values", ["path: other", "unused: 1"])
async def test_parent_values_that_do_not_deploy_the_child_share_nothing(create, values):
    change = await create_child(create, chart(image="web:«1|2»") | {"root/green.yaml": values}).check_fix(ROLLBACK)
    assert (change.environments, change.warnings) == ((), ())


async def test_a_parent_that_helm_installed_shares_the_child_only_with_a_second_values_file(create):
    site = create(ROOT | chart(VALUES), helm={"valuesObject": {"a": 1}})
    await site.check_fix(RAISE)
    site.push(GREEN)
    assert await site.get_reason(RAISE) == "SourceShared"


@pytest.mark.parametrize(
    ("own", "other"),
    [("values-prod-eu.yaml", "values-prod-us.yaml"), ("oslo.yaml", "lima.yml"), ("a/b/v.yaml", "c/d/e/w.yaml")],
)
async def test_common_values_are_shared_whatever_the_environments_are_called(create, own, other):
    files, source = {"common.yaml": DEFAULTS, own: OVERRIDDEN, other: "a: 2"}, read_values("common.yaml", own)
    change = await create(chart() | files, **source).check_fix(RAISE)
    assert (change.environments, change.warnings) == ((), ())
    files |= chart(image="web:{{ .Values.tag }}") | {"common.yaml": "tag: «1|2»", own: "a: 1"}
    change = await create(files, **source).check_fix(ROLLBACK)
    assert other in (change.warnings[0] if "/" in other else change.environments)


async def test_an_environment_may_have_several_files_of_its_own(create):
    files = {"eu/size.yaml": VALUES, "eu/app.yaml": "a: 1", "us/size.yaml": DEFAULTS, "us/app.yaml": "a: 2"}
    change = await create(chart() | files, **read_values("eu/size.yaml", "eu/app.yaml")).check_fix(RAISE)
    assert (change.environments, change.warnings) == ((), ())


@pytest.mark.parametrize("own", [["common.yaml"], ["eu.yaml", "common.yaml"]])
async def test_an_unclear_order_of_values_files_gives_a_warning(create, own):
    files = chart("a: 0") | dict.fromkeys([*own, "us.yaml"], "a: 1") | {"common.yaml": VALUES}
    assert "us.yaml" in (await create(files, **read_values(*own)).check_fix(RAISE)).warnings[0]


@pytest.mark.parametrize(
    "text",
    [
        "path: '['",
        yaml.safe_dump(
            {
                "kind": "ApplicationSet",
                "metadata": {"name": "fleet"},
                "spec": {"generators": [{"clusters": {}}], "template": declare_root(path="prod")},
            }
        ),
    ],
)
async def test_an_environment_that_cannot_be_rendered_gives_a_warning(create, text):
    change = await create_child(create, chart(image="web:«1|2»") | {"root/green.yaml": text}).check_fix(ROLLBACK)
    assert "root/green.yaml" in change.warnings[0]


@pytest.mark.parametrize(
    ("patterns", "deciding"),
    [
        (["envs/*a.yaml"], "envs/a.yaml"),
        (["envs/[a-c].y?ml"], "envs/a.yaml"),
        (["envs/**/*.yaml"], "envs/old/a.yaml"),
        (["envs/z.yaml", "envs/*.yaml"], "envs/a.yaml"),
    ],
)
async def test_a_pattern_selects_and_orders_values_files_like_argo_cd(create, patterns, deciding):
    files = dict.fromkeys(["envs/a.yaml", "envs/z.yaml", "envs/old/a.yaml"], DEFAULTS)
    await create(chart() | files | {deciding: VALUES}, **read_values(*patterns)).check_fix(RAISE)


@pytest.mark.parametrize("version", ["1.9.3", "1.10.0", None])
async def test_flux_merges_image_overrides_from_version_1_9_4(create, version):
    overlay, base = ("9", "«1|2»") if version == "1.9.3" else ("«1|2»", "9")
    images = f"images: [{{name: app, newTag: '{overlay}'}}]"
    site = create(BASE | {KUSTOMIZE: OVERLAY + images, "base/web.yaml": WEB.replace("web:2", f"app:{base}")})
    site.use_flux((KUSTOMIZATION, FLUX[1] | {"images": [{"name": "app", "newName": "web"}]}))
    if version:
        controller = yaml.safe_load(WEB.replace("web:2", f"fluxcd/kustomize-controller:v{version}"))
        site.objects.append(controller | {"metadata": {"namespace": "flux-system", "name": "kustomize-controller"}})
    await site.check_fix(ROLLBACK)


@pytest.mark.parametrize("is_flux", [False, True])
async def test_a_missing_component_is_skipped_on_request(create, is_flux):
    settings = {"components": ["../gone"], "ignoreMissingComponents": True}
    site = create(BASE | {KUSTOMIZE: OVERLAY + "images: [{name: web, newTag: '«1|2»'}]"}, kustomize=settings)
    if is_flux:
        site.use_flux((KUSTOMIZATION, FLUX[1] | settings))
    await site.check_fix(ROLLBACK)


@pytest.mark.parametrize("is_flux", [False, True])
async def test_a_chart_is_rendered_for_the_version_of_the_cluster(create, is_flux):
    files = chart(at="chart") | {"chart/Chart.yaml": METADATA + "kubeVersion: ~1.31.0-0"}
    site = declare_release(create, files, {}) if is_flux else create(files, path="chart")
    site.get_version = AsyncMock(return_value="v1.31.4-eks-2d5f260")
    assert (await site.compute(RAISE)).is_rendered


async def test_flux_values_files_replace_the_defaults_of_the_chart(create):
    files = chart("tag: 9", image="web:{{ .Values.tag | default «1|2» }}", at="chart") | {"env.yaml": DEFAULTS}
    spec = {"chart": "chart", "sourceRef": FLUX[1]["sourceRef"], "valuesFiles": ["env.yaml"]}
    files["chart/Chart.yaml"] = METADATA.replace("1.0", "1.«0|1»")
    await declare_release(create, files, {"chart": {"spec": spec}}).check_fix(ROLLBACK)


async def test_commits_to_unread_files_do_not_hide_the_culprit(create):
    site = create_child(create, chart(image='web:{{ .Files.Get "tag" }}') | {"prod/tag": "«1|2»"})
    for index in range(31):
        site.push({"root/green.yaml": f"web: {{a: {index}}}", "prod/README.md": str(index)})
    assert (await site.check_fix(ROLLBACK)).culprit.sha == site.culprit


async def test_commits_of_different_days_are_ordered_without_requests():
    commits = [Commit(str(day), "", "", "", datetime(2026, 1, day, tzinfo=UTC), "") for day in (1, 9, 5)]
    assert await find_newest(None, commits) == commits[1]
