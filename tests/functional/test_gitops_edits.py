"""Repository edits and pauses, proved with real Helm and Kustomize. ``«fixed|deployed»`` marks the expected edit."""

import io
import tarfile
import textwrap
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml
from aiohttp import web
from aiohttp.test_utils import TestServer

from incident_commander._adapters.forges import HttpForges
from incident_commander._adapters.renderer.local import LocalRenderer
from incident_commander._core.ports.renderer import KustomizeRequest
from incident_commander._fixes.gitops.culprit import find_culprit, retains_fault
from incident_commander._fixes.gitops.dry_run import check_editable
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.source import HELM_RELEASE, KUSTOMIZATION, resolve_source
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.clock import VirtualClock
from tests.gitea import run_gitea
from tests.unit.fixes.actions.workloads import container, plan, replica_set, template, workload
from tests.unit.fixes.gitops import test_change
from tests.unit.fixes.gitops.test_change import (
    DEFAULTS,
    FLUX,
    KUSTOMIZE,
    OVERLAY,
    RAISE,
    REMOTE_CHART,
    ROLLBACK,
    STAGING,
    URL,
    VALUES,
    roll_back,
)
from tests.unit.fixes.gitops.test_rendered_change import RenderedSite

slow = pytest.mark.slow
WEB = "apiVersion: apps/v1\n" + test_change.WEB
BASE = test_change.BASE | {"base/web.yaml": WEB}
LIMITS = "{limits: {memory: 128Mi}}"
OVERRIDE = "resources:\n  limits:\n    memory: 256Mi\n"
METADATA = "apiVersion: v2\nname: web\nversion: 1.0.0\n"
SCHEMA = '{"properties": {"resources": {"const": {"limits": {"memory": "128Mi"}}}}}'
ENV = {"helm": {"valueFiles": ["../env.yaml"]}}
PATCH = """patches:
  - target:
      kind: Deployment
      name: web
    patch: |-
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        template:
          spec:
            containers:
              - name: web
                resources:
                  limits:
                    memory: 256Mi
"""
RANDOM = """apiVersion: v1
kind: Secret
metadata: {name: password}
data: {a: {{ randAlpha 9 | b64enc }}, b: {{ now | unixEpoch | b64enc }}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate-{{ randAlpha 9 | lower }}}
"""


def chart(values=DEFAULTS, resources="{{ toJson .Values.resources }}", image="web:2", at="prod", extra=""):
    template = WEB.replace(LIMITS, resources).replace("web:2", image) + extra
    return {f"{at}/Chart.yaml": METADATA, f"{at}/values.yaml": values, f"{at}/templates/web.yaml": template}


def pack(files):
    with tarfile.open(fileobj=(buffer := io.BytesIO()), mode="w:gz") as archive:
        for path, text in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(text)
            archive.addfile(entry, io.BytesIO(text.encode()))
    return buffer.getvalue()


@pytest.fixture
def create(renderer):
    return lambda files, **source: RenderedSite(files, renderer, **source)


def add_staging(site, **source):
    site.track(workload(namespace="staging"), "staging", {"source": {"repoURL": URL, "path": "prod", **source}})


async def test_a_shared_default_is_overridden_and_other_workloads_are_listed(create):
    files = chart() | {"env.yaml": f"# prod\ndebug: false\n«{OVERRIDE}|»\n# end\n".replace("\n", "\r\n")}
    for name in ("worker", "ledger, namespace: bank"):
        files[f"prod/templates/{name[0]}.yaml"] = files["prod/templates/web.yaml"].replace("web}", name + "}")
    site = create(files | {"prod/templates/random.yaml": RANDOM}, **ENV)
    add_staging(site)
    change = await site.check_fix(RAISE)
    worker = "Deployment/shop/worker: containers.web.resources.limits.memory 128Mi → 256Mi"
    assert (change.other_changes, change.environments) == ((worker, "1 object outside namespace shop"), ())


NEW_VALUES = {
    "any key": (chart(f"{DEFAULTS}frontend:\n  {VALUES}", "{{ toJson .Values.frontend.resources }}"), {}),
    "bytes": (chart(VALUES.replace("128Mi", "134217728")), {}),
    "unit in the template": (chart("port: 128\nmb: «256|128»", "{limits: {memory: {{ .Values.mb }}Mi}}"), {}),
    "unused values file": (chart(VALUES) | {"prod/values-dev.yaml": DEFAULTS}, {}),
    "earlier values file": (
        chart() | {"a.yaml": VALUES, "b.yaml": "a: 1"},
        {"helm": {"valueFiles": ["/a.yaml", "/b.yaml"]}},
    ),
    "optional values file": (
        chart() | {"env.yaml": f"«{OVERRIDE}|»"},
        {"helm": ENV["helm"] | {"ignoreMissingValueFiles": True}},
    ),
    "list": (
        chart("apps: [{name: web, memory: 128Mi}]", "{limits: {memory: {{ (first .Values.apps).memory }}}}")
        | {"env.yaml": "a: 1\n«apps:\n  - memory: 256Mi\n    name: web\n|»"},
        ENV,
    ),
    "preset": (
        chart(
            "resources: {}",
            "{{ with .Values.resources }}{{ toJson . }}{{ else }}{limits: {memory: 128Mi, cpu: 500m}}{{ end }}",
        )
        | {"env.yaml": f"a: 1\n«{OVERRIDE}    cpu: 500m\n|»"},
        ENV,
    ),
    "shared base": (BASE | STAGING | {KUSTOMIZE: f"{OVERLAY}«{PATCH}|»"}, {}),
    "unshared base": (BASE | {KUSTOMIZE: OVERLAY, "base/web.yaml": WEB.replace("128Mi", "«256Mi|128Mi»")}, {}),
    "existing patch": (
        BASE
        | STAGING
        | {KUSTOMIZE: OVERLAY + PATCH.replace("memory: 256Mi", f"cpu: 500m«\n{' ' * 20}memory: 256Mi|»")},
        {},
    ),
    "prefix": (
        BASE
        | STAGING
        | {
            "base/web.yaml": WEB.replace("web}", "eb}"),
            KUSTOMIZE: f"{OVERLAY}namePrefix: w\n«{PATCH.replace('web', 'eb', 2)}|»",
        },
        {},
    ),
    "helmCharts": (
        chart(at="prod/charts/web")
        | {KUSTOMIZE: f"helmCharts:\n- name: web\n  releaseName: web\n  valuesInline:\n    {VALUES}"},
        {},
    ),
}


@slow
@pytest.mark.parametrize("layout", NEW_VALUES)
async def test_a_new_value_is_written_where_it_takes_effect(create, layout):
    files, source = NEW_VALUES[layout]
    change = await create(files, **source).check_fix(RAISE)
    assert (change.is_rendered, change.other_changes, change.environments) == (True, (), ())


@slow
async def test_two_limits_share_one_new_patch(create):
    site = create(BASE | STAGING | {KUSTOMIZE: OVERLAY, "base/web.yaml": WEB.replace("128Mi", "128Mi, cpu: 0.5")})
    (edit,) = (await site.compute(plan(ActionName.SET_RESOURCES, workload(), memory="256Mi", cpu="1"))).edits
    assert edit.after.decode() == f'{OVERLAY}{PATCH}{" " * 20}cpu: "1"\n'


@slow
async def test_the_default_of_a_packed_dependency_is_overridden_under_its_alias(create):
    dependencies = "dependencies: [{name: web, alias: app, version: 1.0.0}]"
    site = create({"prod/Chart.yaml": METADATA + dependencies, "prod/values.yaml": "app:\n  a: 1\n«  ram: 256Mi\n|»"})
    site.push(
        {"prod/charts/web-1.0.0.tgz": pack(chart("ram: 128Mi", "{limits: {memory: {{ .Values.ram }}}}", at="web"))}
    )
    await site.check_fix(RAISE)


@slow
@pytest.mark.parametrize(
    ("files", "source", "reason"),
    [
        (chart(resources=LIMITS), {}, "SourceAmbiguous"),
        (chart(), {"helm": {"values": DEFAULTS}}, "SourceAmbiguous"),
        (chart(DEFAULTS.replace("128", "64")), {}, "SourceAmbiguous"),
        (chart(), {}, "SourceShared"),
        (chart() | {"env.yaml": DEFAULTS, "prod/values.schema.json": SCHEMA}, ENV, "SourceAmbiguous"),
        (chart(resources='{{ fail "no" }}'), {}, "SourceInvalid"),
    ],
)
async def test_an_edit_without_effect_or_for_all_environments_is_refused(create, files, source, reason):
    site = create(files, **source)
    add_staging(site)
    assert await site.get_reason(RAISE) == reason


@slow
@pytest.mark.parametrize(
    "helm",
    [
        "parameters: [{name: resources.limits.memory, value: «256Mi|128Mi»}]",
        f"values: |\n  a: 1\n«{textwrap.indent(OVERRIDE, '  ')}|»",
        f"valuesObject:\n  a: 1\n«{textwrap.indent(OVERRIDE, '  ')}|»",
        f"releaseName: web\n«valuesObject:\n{textwrap.indent(OVERRIDE, '  ')}|»",
    ],
)
async def test_inline_values_are_edited_in_the_parent(create, helm):
    child = f"kind: Application\nmetadata: {{name: shop}}\nspec:\n source:\n  repoURL: {URL}\n  path: prod\n  helm:\n"
    helm = textwrap.indent(helm.replace("\n«", "«\n").replace("\n|»", "|»\n"), "    ")
    site = create(chart() | {"apps/shop.yaml": "status:\n  a: 1\n" + child + helm})
    site.application["spec"] = yaml.safe_load(site.bad["apps/shop.yaml"])["spec"]
    site.track(site.application, "root", {"source": {"repoURL": URL, "path": "apps"}})
    add_staging(site)
    assert not (await site.check_fix(RAISE)).other_changes


def create_release(create, files, **spec):
    spec["chart"] = {"spec": {"chart": "chart", "sourceRef": FLUX[1]["sourceRef"]}}
    release = yaml.safe_dump(HELM_RELEASE.body(metadata={"name": "web", "namespace": "shop"}, spec=spec))
    site = create(chart(at="chart") | BASE | STAGING | {"base/web.yaml": release, KUSTOMIZE: OVERLAY} | files)
    site.use_flux((HELM_RELEASE, spec), FLUX)
    return site


@slow
async def test_a_release_in_a_shared_base_gets_a_patch(create):
    (edit,) = (await create_release(create, {}, values=yaml.safe_load(DEFAULTS)).compute(RAISE)).edits
    patch = yaml.safe_load(yaml.safe_load(edit.after)["patches"][0]["patch"])
    assert (edit.path, patch["spec"]) == (KUSTOMIZE, {"values": yaml.safe_load(OVERRIDE)})


@slow
async def test_values_from_a_generated_config_map_are_edited_in_their_file(create):
    generator = "configMapGenerator: [{name: values, files: [values.yaml], options: {disableNameSuffixHash: true}}]"
    files = {KUSTOMIZE: OVERLAY + generator, "prod/values.yaml": f"a: 1\n«{OVERRIDE}|»"}
    site = create_release(
        create, files, valuesFrom=[{"kind": kind, "name": "values"} for kind in ("ConfigMap", "Secret")]
    )
    assert "Secret could not be read" in (await site.check_fix(RAISE)).warnings[0]


@slow
async def test_a_chart_that_flux_packages_by_version_is_reverted_with_its_version(create):
    files = chart("tag: «1|2»", LIMITS, "web:{{ .Values.tag }}", "chart")
    await create_release(create, files | {"chart/Chart.yaml": METADATA.replace("1.0", "1.«0|1»")}).check_fix(ROLLBACK)


async def test_a_shared_commit_is_reverted_where_it_was_made(create):
    site = create(BASE | STAGING | {KUSTOMIZE: OVERLAY, "base/web.yaml": WEB.replace("web:2", "web:«1|2»")})
    assert (await site.check_fix(ROLLBACK)).environments == ("staging",)
    add_staging(site, path="staging")
    assert (await site.check_fix(ROLLBACK)).environments == ("Application/argocd/staging",)


@slow
@pytest.mark.parametrize(
    ("files", "source"),
    [
        (chart(image="web:{{ .Chart.AppVersion }}") | {"prod/Chart.yaml": METADATA + "appVersion: '«1|2»'"}, {}),
        (chart(image="web:«1|2»"), {}),
        (BASE | {KUSTOMIZE: OVERLAY + "«images:\n- name: web\n  newTag: '1'\n|»"}, {}),
        (BASE | {KUSTOMIZE: OVERLAY, "prod/.argocd-source-shop.yaml": "kustomize: {images: ['web:«1|2»']}"}, {}),
        (
            BASE
            | {
                "base/web.yaml": WEB.replace("web:2", "web:1"),
                KUSTOMIZE: OVERLAY + "«|patches: [{path: p.yaml}]»",
                "prod/p.yaml": f"«|{WEB}»",
            },
            {},
        ),
        (chart("tag: 1", LIMITS, "web:{{ .Values.tag }}") | {"env.yaml": "a: 1\n«|tag: 2\n»"}, ENV),
    ],
)
async def test_a_release_is_reverted_without_a_healthy_revision(create, files, source):
    site = create(files, **source)
    change = await site.check_fix(ROLLBACK)
    assert (change.culprit.sha, change.other_changes) == (site.culprit, ())


@slow
async def test_a_tag_with_a_digest_is_reverted_around_later_commits_and_shown(create):
    old, new = (f"{n}@sha256:{(n + 'fa3') * 16}" for n in "12")
    site = create(chart(f"tag: «{old}|{new}»\nother: «1|2»\n", LIMITS, "web:{{ .Values.tag }}"))
    site.push({"prod/values.yaml": f"# release\ntag: {new}  # pinned\nadded: 1\nother: 2\n"})
    change = await site.compute(roll_back({"image": f"web:{old}"}, {"image": f"web:{new}"}))
    assert change.edits[0].after == change.edits[0].before.replace(new.encode(), old.encode())
    assert f"+tag: {old}" in change.diff
    culprit = await find_culprit(site.forge, await resolve_source(site, site.web), site.web, tools=site.tools)
    assert culprit.sha == change.culprit.sha == site.culprit


@slow
async def test_a_generator_is_reverted_and_only_its_faulty_key_ends_the_pause(create, renderer):
    site = create(
        {
            KUSTOMIZE: "resources: [web.yaml]\nconfigMapGenerator: [{name: config, envs: [app.env]}]",
            "prod/web.yaml": WEB + "          envFrom: [{configMapRef: {name: config}}]",
            "prod/app.env": "WORKERS=«4|4x»\nLOG=info\n",
        }
    )
    builds = [
        await renderer.render({path: text.encode() for path, text in files.items()}, KustomizeRequest("prod"))
        for files in (site.good, site.bad)
    ]
    names = [obj["metadata"]["name"] for build in builds for obj in build if obj["kind"] == "ConfigMap"]
    change = await site.check_fix(roll_back(*({"envFrom": [{"configMapRef": {"name": name}}]} for name in names)))
    assert set(change.other_changes) == {f"ConfigMap/shop/{names[0]}: created", f"ConfigMap/shop/{names[1]}: removed"}
    assert not await site.ends_pause(change.fixed_fields, {"prod/app.env": "WORKERS=4x\nLOG=debug\n"})
    assert await site.ends_pause(change.fixed_fields, {"prod/app.env": "WORKERS=5\nLOG=debug\n"})


@slow
async def test_a_pause_ends_by_what_the_chart_renders(create):
    site = create(chart(VALUES))
    faults = (await site.check_fix(RAISE)).fixed_fields
    assert not await site.ends_pause(faults, chart(OVERRIDE, LIMITS))
    assert await site.ends_pause(faults, chart(DEFAULTS, LIMITS.replace("128", "512")))


@slow
async def test_a_chart_that_cannot_be_fetched_gives_an_unproven_edit(create):
    site = create({"env.yaml": VALUES})
    entry = REMOTE_CHART | {"helm": {"valueFiles": ["$git/env.yaml"]}}
    site.application["spec"] = {"sources": [entry, {"repoURL": URL, "ref": "git"}]}
    change = await site.check_fix(RAISE)
    assert not change.is_rendered
    assert "unproven" in change.warnings[0]


@slow
async def test_the_dry_run_names_the_file_or_the_obstacle(create):
    site = create(chart("tag: '2'", LIMITS, "web:{{ .Values.tag }}"))
    image, limit = await check_editable(site.forge, await resolve_source(site, site.web), site.web, site.tools)
    assert (image.files, limit.files, "chart template" in limit.problem) == (("prod/values.yaml",), (), True)


def declare(create, files, sources):
    """Return a site whose Application, with these sources, is declared by a parent."""
    child = {"kind": "Application", "metadata": {"name": "shop"}, "spec": {"sources": sources}}
    site = create(files | {"apps/shop.yaml": yaml.safe_dump(child, allow_unicode=True)})
    site.application["spec"] = yaml.safe_load(site.bad["apps/shop.yaml"])["spec"]
    site.track(site.application, "root", {"source": {"repoURL": URL, "path": "apps", "targetRevision": "main"}})
    return site


@pytest.fixture
async def charts(render_tools):
    """Serve versions 1.0.0 and 2.0.0 of a chart, and yield their URL and a site factory."""
    entries = [{"name": "web", "version": f"{n}.0.0", "urls": [f"web-{n}.0.0.tgz"]} for n in "12"]
    served = {"index.yaml": yaml.safe_dump({"apiVersion": "v1", "entries": {"web": entries}}).encode()}
    for n in "12":
        files = chart("ram: 128Mi", "{limits: {memory: {{ .Values.ram }}}}", f"web:{n}", "web")
        served[f"web-{n}.0.0.tgz"] = pack(files | {"web/Chart.yaml": METADATA.replace("1", n)})

    async def respond(request):
        return web.Response(body=served[request.match_info["name"]])

    app = web.Application()
    app.router.add_get("/{name}", respond)
    async with TestServer(app) as server:
        url = str(server.make_url("/"))
        yield url, lambda files: RenderedSite(files, LocalRenderer(render_tools, sources=[url]))


@slow
@pytest.mark.parametrize(
    ("version", "values", "step"), [("«1|2».0.0", "", ROLLBACK), ("2.x", "«ram: 256Mi\n|»", RAISE)]
)
async def test_a_remote_chart_is_pinned_back_or_overridden(charts, version, values, step):
    url, create = charts
    entry = {"repoURL": url, "chart": "web", "targetRevision": version, "helm": {"valueFiles": ["$git/env.yaml"]}}
    site = declare(create, {"env.yaml": f"a: 1\n{values}"}, [entry, {"repoURL": URL, "ref": "git"}])
    change = await site.check_fix(step)
    assert change.is_rendered
    assert await site.ends_pause(change.fixed_fields, site.good)


@slow
async def test_a_dependency_is_reverted_with_its_lock_file(charts):
    url, create = charts
    dependencies = f"dependencies:\n- name: web\n  repository: {url}\n  version: «1|2».0.0\n"
    files = {"prod/Chart.yaml": METADATA + dependencies, "prod/Chart.lock": dependencies + "digest: sha256:«a|b»\n"}
    assert (await create(files).check_fix(ROLLBACK)).is_rendered


@slow
async def test_a_chart_at_a_tag_is_rendered_from_that_commit(create):
    entry = {"repoURL": URL, "path": "prod", "targetRevision": "v1.0.0", "helm": {"valueFiles": ["$git/env.yaml"]}}
    site = create(chart() | {"env.yaml": f"a: 1\n«{OVERRIDE}|»"})
    site.application["spec"] = {"sources": [entry, {"repoURL": URL, "ref": "git"}]}
    site.sync["revisions"] = [site.healthy, site.push(chart(resources=LIMITS))]
    await site.check_fix(RAISE)


@slow
async def test_a_random_field_in_the_plan_is_no_drift(create):
    site = create(chart(image="web:«1|2»", extra="          workingDir: /{{ randAlpha 9 }}\n"))
    change = await site.check_fix(roll_back({"image": "web:1", "workingDir": "/a"}, {"workingDir": "/b"}))
    assert not await site.ends_pause(change.fixed_fields, {"prod/values.yaml": DEFAULTS + "a: 1"})


@slow
async def test_the_patch_goes_into_the_innermost_overlay_of_the_environment(create):
    files = {KUSTOMIZE: "resources: [../shop, ../test]", "test/kustomization.yaml": f"{OVERLAY}namespace: test"}
    await create(BASE | files | {"shop/kustomization.yaml": f"{OVERLAY}namespace: shop\n«{PATCH}|»"}).check_fix(RAISE)


@slow
async def test_an_override_never_copies_a_value_that_only_the_cluster_has(create):
    files = chart("{}", "{limits: {memory: {{ (first .Values.apps).memory }}}}", at="chart")
    site = create_release(create, files, valuesFrom=[{"kind": "ConfigMap", "name": "values"}])
    data = {"values.yaml": "apps: [{memory: 128Mi, password: hunter2}]"}
    site.objects.append({"kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "values"}, "data": data})
    assert await site.get_reason(RAISE) == "SourceAmbiguous"
    site.push({"chart/values.yaml": "example: {password: hunter2, memory: 128Mi}"})
    assert await site.compute(RAISE)


@slow
@pytest.mark.parametrize("pattern", ["values-{}.yaml", "envs/{}/values.yaml"])
async def test_common_values_are_shared_with_an_environment_that_only_a_file_reveals(create, pattern):
    own, other = map(pattern.format, ("prod", "staging"))
    files = chart() | {"common.yaml": DEFAULTS, own: f"a: 1\n«{OVERRIDE}|»", other: "a: 2"}
    helm = {"valueFiles": ["/common.yaml", f"/{own}"]}
    assert not (await create(files, helm=helm).check_fix(RAISE)).environments
    files |= chart(image="web:{{ .Values.tag }}") | {"common.yaml": "tag: «1|2»", own: "a: 1"}
    assert (await create(files, helm=helm).check_fix(ROLLBACK)).environments == (other,)


@slow
async def test_a_rollback_does_not_revert_a_secret_for_the_sake_of_its_checksum(create):
    checksum = "  template:\n    metadata: {annotations: {checksum: '{{ len .Values.db }}'}}\n"
    files = chart("tag: «1|2»\ndb: «swordfish|tuna»\n", LIMITS, "web:{{ .Values.tag }}")
    files["prod/templates/web.yaml"] = files["prod/templates/web.yaml"].replace("  template:\n", checksum)
    files["prod/templates/db.yaml"] = RANDOM.partition("data: {a")[0] + "stringData: {db: {{ .Values.db }}}"
    old, new = (template(container() | {"image": f"web:{tag}"}) for tag in (1, 2))
    old["metadata"]["annotations"], new["metadata"]["annotations"] = {"checksum": "9"}, {"checksum": "4"}
    live = workload(spec={"template": new})
    sets = [replica_set(live, 1, old), replica_set(live, 2, new)]
    site, step = create(files), plan(ActionName.ROLLBACK_ROLLOUT, live, {"replicasets.apps": sets})
    change = await site.compute(step)
    assert change.edits[0].after == b"tag: 1\ndb: tuna\n"
    assert await site.ends_pause(change.fixed_fields, {"prod/values.yaml": change.edits[0].after})


@slow
async def test_a_revert_of_only_a_secret_warns_and_hides_its_values(create, renderer):
    site = create(
        {
            KUSTOMIZE: "resources: [web.yaml]\nsecretGenerator: [{name: db, files: [db.yaml]}]",
            "prod/web.yaml": WEB + "          envFrom: [{secretRef: {name: db}}]",
            "prod/db.yaml": "db: «swordfish|tuna»\n",
        }
    )
    builds = [
        await renderer.render({path: text.encode() for path, text in files.items()}, KustomizeRequest("prod"))
        for files in (site.good, site.bad)
    ]
    names = [obj["metadata"]["name"] for build in builds for obj in build if obj["kind"] == "Secret"]
    change = await site.check_fix(roll_back(*({"envFrom": [{"secretRef": {"name": name}}]} for name in names)))
    assert ("swordfish" in change.diff, "tuna" in change.diff, "prod/db.yaml" in change.diff) == (False, False, True)
    assert "rotated" in change.warnings[0]


@slow
@pytest.mark.parametrize(
    "files",
    [
        {KUSTOMIZE: "secretGenerator: [{name: db, literals: [DB=swordfish, broken]}]"},
        {KUSTOMIZE: "patches: [{patch: '{kind: Secret, stringData: {db: swordfish}}'}]"},
        chart("db: swordfish", "{{ range .Values.db }}{{ end }}"),
    ],
)
async def test_a_failed_build_does_not_quote_a_secret(create, files):
    with pytest.raises(Refusal) as refused:
        await create(files).compute(RAISE)
    assert "swordfish" not in str(refused.value)


@slow
async def test_a_limit_joins_the_patch_that_configures_the_container(create):
    header, container = WEB.partition("  template:")[0], WEB.partition("          image:")[0]
    patches = {
        "prod/replicas.yaml": header,
        "prod/version.yaml": f"{container}          image: web:2\n",
        "prod/web.yaml": f"{container}          args: [a, b]\n«{textwrap.indent(OVERRIDE, ' ' * 10)}|»",
        KUSTOMIZE: OVERLAY + "patches: [{path: replicas.yaml}, {path: version.yaml}, {path: web.yaml}]",
    }
    await create(BASE | STAGING | patches).check_fix(RAISE)


SECRET_REFS = [{"kind": "Secret", "name": "values"}]
LOOKUP = '{{ $_ := (lookup "v1" "Secret" "shop" "db").data.password }}'
TAGGED = WEB.replace("web:2", "{{ .Values.image.repository }}:{{ .Values.image.tag }}")
IMAGE = {"repository": "web", "tag": "«1|2»"}


def declare_release(create, files, spec, **kustomization):
    """Return a site with a HelmRelease that no other environment shares."""
    spec = {"chart": {"spec": {"chart": "chart", "sourceRef": FLUX[1]["sourceRef"]}}} | spec
    release = HELM_RELEASE.body(metadata={"name": "web", "namespace": "shop"}, spec=spec)
    site = create(files | {"prod/web.yaml": yaml.safe_dump(release, allow_unicode=True)})
    live = yaml.safe_load(site.bad["prod/web.yaml"])["spec"]
    site.use_flux((HELM_RELEASE, live), (KUSTOMIZATION, FLUX[1] | kustomization))
    return site


@slow
@pytest.mark.parametrize(
    ("template", "origin"),
    [
        (TAGGED + '{{ $_ := required "no password" .Values.password }}', "valuesFrom"),
        ("{{ if .Values.enabled }}\n" + TAGGED + "{{ end }}", "valuesFrom"),
        (TAGGED.replace("image.repository", 'name | default "other"'), "valuesFrom"),
        (TAGGED + "{{ $_ := mustFromJson .Values.settings }}", "substituteFrom"),
        (TAGGED + LOOKUP, "lookup"),
    ],
    ids=["required", "condition", "image name", "variable", "lookup"],
)
async def test_a_chart_that_needs_cluster_values_gives_an_unproven_edit(create, template, origin):
    files, refs = chart(at="chart") | {"chart/templates/web.yaml": template}, {origin: SECRET_REFS}
    spec = {"values": {"image": IMAGE, "settings": "${SETTINGS}"}, "valuesFrom": refs.get("valuesFrom", [])}
    site = declare_release(create, files, spec, postBuild={"substituteFrom": refs.get("substituteFrom", [])})
    change = await site.check_fix(ROLLBACK)
    assert (change.is_rendered, change.culprit.sha) == (False, site.culprit)
    assert all(word in change.warnings[0] for word in ("unproven", "Secret"))
    source = await resolve_source(site, site.web)
    hold = SimpleNamespace(revision=site.culprit, fixed_fields=change.fixed_fields, cause=Cause.BAD_COMMAND)
    for commit, is_faulty in (({"README": "new"}, True), (site.good, False)):
        source = replace(source, fetched=site.push(commit))
        assert await retains_fault(site.forge, source, [site.web], hold, tools=site.tools) == is_faulty


@slow
async def test_cluster_values_excuse_neither_drift_nor_a_broken_branch(create):
    files = chart(at="chart") | {"chart/templates/web.yaml": TAGGED}
    site = declare_release(create, files, {"values": {"image": IMAGE}, "valuesFrom": SECRET_REFS})
    assert await site.get_reason(roll_back({"image": "web:1"}, {"image": "web:3"})) == "SourceAmbiguous"
    site.push({"chart/templates/new.yaml": "{{ broken"})
    assert await site.get_reason(ROLLBACK) == "SourceInvalid"


@slow
@pytest.mark.parametrize(("version", "ram", "step"), [("«1|2».0.0", "128Mi", ROLLBACK), ("2.x", "«256|128»Mi", RAISE)])
async def test_a_release_from_a_helm_repository_is_rendered(charts, version, ram, step):
    url, create = charts
    template = {"chart": "web", "version": version, "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
    site = declare_release(create, {}, {"chart": {"spec": template}, "values": {"ram": ram}})
    metadata = {"namespace": "shop", "name": "charts"}
    site.objects.append({"kind": "HelmRepository", "metadata": metadata, "spec": {"url": url}})
    change = await site.check_fix(step)
    assert (change.is_rendered, change.warnings, change.other_changes) == (True, (), ())


@slow
async def test_a_revert_across_merge_commits_retains_the_other_branches(tmp_path):
    text, site = WEB + test_change.OTHER, RenderedSite(test_change.RELEASE)
    changes = [("replicas: 3", "replicas: 4"), ("web:2", "web:3"), ("api:2", "api:3")]
    with run_gitea(tmp_path) as gitea:
        team, commits = await gitea.create_repository("deploy"), []
        await team.push({"prod/web.yaml": text}, "Add")
        for index, (old, new) in enumerate(changes):
            await team.call("POST", "branches", {"new_branch_name": (branch := f"change-{index}")})
            commits.append(await team.push({"prod/web.yaml": text.replace(old, new, 1)}, new, branch))
            await team.call("POST", "pulls", {"head": branch, "base": "main", "title": new})
        (tmp_path / "secret").mkdir()
        (tmp_path / "secret/token").write_text(gitea.operator_token)
        repository = Repository(url=team.url, provider="Gitea", namespaces=["shop"], credentials="secret")
        forges = HttpForges([repository], tmp_path, VirtualClock())
        try:
            site.forge = forges.connect("shop", team.url)
            for number in (1, 2, 3):
                await team.merge(number, "merge")
                commits.append(await site.forge.get_head("main"))
            site.sync["revision"] = commits[-1]
            change = await site.compute(roll_back({}, {"image": "web:3"}))
        finally:
            await forges.close()
    assert [edit.after.decode() for edit in change.edits] == [text.replace(*changes[0], 1).replace(*changes[2])]
    assert (change.culprit.sha, change.other_changes) == (commits[4], ())
