"""From a live object and a step to file edits, for each repository layout."""

import json
import re
import textwrap
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml

from incident_commander._fixes.gitops.change import compute_change, require_proven
from incident_commander._fixes.gitops.culprit import find_culprit, has_changed
from incident_commander._fixes.gitops.remote import find_remote_source
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.request import describe_request
from incident_commander._fixes.gitops.source import (
    APPLICATION,
    GIT_REPOSITORY,
    HELM_RELEASE,
    KUSTOMIZATION,
    resolve_source,
)
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Citation, Hypothesis
from incident_commander.errors import NotFound, Refusal
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.forge import SimulatedForge
from tests.unit.fixes.actions.workloads import container, plan, replica_set, template, workload

URL = "https://git.example.com/acme/deploy"
TRACKING = "argocd.argoproj.io/tracking-id"
WEB = """kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: web
          image: web:2
          resources: {limits: {memory: 128Mi}}  # measured
"""
OLD = WEB.replace("web:2", "web:1")
OTHER = "---\n" + WEB.replace("web", "api")
PATCH = WEB.replace("128Mi", "«256Mi|128Mi»")
VALUES = "resources: {limits: {memory: «256Mi|128Mi»}}\n"
DEFAULTS = "resources: {limits: {memory: 128Mi}}\n"
BASE = {"base/kustomization.yaml": "resources: [web.yaml]", "base/web.yaml": WEB}
OVERLAY, KUSTOMIZE = "resources: [../base]\n", "prod/kustomization.yaml"
STAGING = {"staging/kustomization.yaml": OVERLAY}
CHART = {"prod/Chart.yaml": "name: web"}
REMOTE_CHART = {"repoURL": "https://charts.example", "chart": "web", "targetRevision": "2.0.0"}
REMOTE_APP = {"apps/us.yaml": "kind: Application\nspec: {source: {path: prod, helm: {valueFiles: [../size.yaml]}}}"}
JSON_PATCH = """patches:
  - target: {kind: Deployment}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/memory
        value: «256Mi|128Mi»
"""


def depend_on(directory, dependencies):
    subchart = {f"{directory}/Chart.yaml": "{}", f"{directory}/values.yaml": DEFAULTS}
    return subchart | {"prod/Chart.yaml": f"dependencies: [{dependencies}]"}


class Site:
    """A cluster and a repository. In the files, ``«good|bad»`` marks what the last commit broke."""

    def __init__(self, files, **source):
        self.forge = SimulatedForge(VirtualClock(), URL)
        self.good, self.bad = (
            {path: re.sub(r"(?s)«(.*?)\|(?!-\n)(.*?)»", side, text) or None for path, text in files.items()}
            for side in (r"\1", r"\2")
        )
        self.healthy, self.culprit = self.forge.push(self.good, "Add"), self.forge.push(self.bad, "Release")
        self.web, self.objects, self.sync = workload(), [], {}
        self.push({"README": "unrelated"})
        self.application = self.track(self.web, "shop", {"source": {"repoURL": URL, "path": "prod", **source}})

    def push(self, files):
        sha = self.forge.push(files, "Later")
        self.sync |= {"revision": sha}
        return sha

    def track(self, obj, name, spec):
        obj["metadata"]["annotations"] = {TRACKING: f"{name}:"}
        status = {"sync": self.sync, "resources": [{"kind": obj["kind"], **obj["metadata"]}]}
        self.objects.append(APPLICATION.body(metadata={"namespace": "argocd", "name": name}, spec=spec, status=status))
        return self.objects[-1]

    def use_flux(self, *chain, ref=None):
        """Hand the workload to the first (kind, spec), that to the second, and so on."""
        self.objects.remove(self.application)
        child, revision = self.web, f"main@sha1:{self.sync['revision']}"
        for kind, spec in (*chain, (GIT_REPOSITORY, {"url": URL, "ref": ref or {"branch": "main"}})):
            child["metadata"]["labels"] = {f"{kind.group}/name": "web", f"{kind.group}/namespace": "shop"}
            status = {
                "lastAttemptedRevision": revision,
                "inventory": {"entries": [{"id": f"shop_web_g_{child['kind']}"}]},
            }
            self.objects.append(
                child := kind.body(metadata={"name": "web", "namespace": "shop"}, spec=spec, status=status)
            )

    async def list(self, kind):
        return [obj for obj in self.objects if obj["kind"] == kind.kind]

    async def get(self, kind, namespace, name):
        for obj in await self.list(kind):
            if (obj["metadata"]["namespace"], obj["metadata"]["name"]) == (namespace, name):
                return obj
        raise NotFound(name)

    async def compute(self, step):
        return await compute_change(self.forge, await resolve_source(self, self.web), [(step, self.web)], self.healthy)

    async def check_fix(self, step):
        change = await self.compute(step)
        assert self.bad | {edit.path: edit.after and edit.after.decode() for edit in change.edits} == self.good
        return change

    async def get_reason(self, step):
        with pytest.raises(Refusal) as refused:
            await self.compute(step)
        return refused.value.reason


def roll_back(old, new):
    web = workload(spec={"template": template(container() | new)})
    sets = [replica_set(web, n, template(container() | fields)) for n, fields in enumerate((old, new), 1)]
    return plan(ActionName.ROLLBACK_ROLLOUT, web, {"replicasets.apps": sets})


ROLLBACK, RAISE = roll_back({"image": "web:1"}, {}), plan(ActionName.SET_RESOURCES, workload(), memory="256Mi")
RELEASE = {"prod/web.yaml": WEB.replace("web:2", "web:«1|2»") + OTHER}
FLUX = (KUSTOMIZATION, {"path": "./prod", "sourceRef": {"kind": "GitRepository", "name": "web"}})


@pytest.mark.parametrize(
    ("files", "source"),
    [
        ({"prod/web.yaml": PATCH + OTHER, "prod/ignored/web.yaml": WEB}, {}),
        ({"prod/a/web.yml": PATCH, "prod/old.yaml": WEB}, {"directory": {"recurse": True, "exclude": "{old.*,x}"}}),
        ({"web.yaml": PATCH}, {"path": "."}),
        (BASE | {KUSTOMIZE: OVERLAY, "base/web.yaml": PATCH}, {}),
        (BASE | STAGING | {KUSTOMIZE: OVERLAY + "patches: [{path: p.yaml}]", "prod/p.yaml": PATCH}, {}),
        (BASE | STAGING | {KUSTOMIZE: OVERLAY + JSON_PATCH}, {}),
        (BASE | {KUSTOMIZE: OVERLAY + "components: [../big]", "big/kustomization.yaml": JSON_PATCH}, {}),
        ({KUSTOMIZE: "resources: [a.yaml]\nnamePrefix: w", "prod/a.yaml": PATCH.replace("web}", "eb}")}, {}),
        (CHART | {"prod/charts/web/Chart.yaml": "name: web", "prod/charts/web/values.yaml": VALUES}, {}),
        (CHART | {"prod/values.yaml": f"{VALUES}redis:\n  {DEFAULTS}"}, {}),
        (CHART | {"prod/values.yaml": f"{DEFAULTS}web:\n  {VALUES}"}, {}),
        (CHART | {"prod/values.yaml": DEFAULTS, "env.yaml": VALUES}, {"helm": {"valueFiles": ["../env.yaml"]}}),
    ],
)
async def test_a_new_value_changes_only_the_deciding_scalar(files, source):
    assert "256Mi" in (await Site(files, **source).check_fix(RAISE)).diff


@pytest.mark.parametrize(
    ("files", "source", "reason"),
    [
        ({"prod/a.yaml": WEB, "prod/b.yaml": WEB}, {}, "SourceAmbiguous"),
        ({"prod/a.yaml": WEB.replace("128Mi", "'${MEMORY}'")}, {}, "SourceAmbiguous"),
        ({"prod/a.yaml": WEB}, {"plugin": {}}, "SourceAmbiguous"),
        (BASE | {"base/web.yaml": WEB + OTHER, KUSTOMIZE: OVERLAY + JSON_PATCH}, {}, "SourceAmbiguous"),
        (CHART | {"prod/values.yaml": f"redis:\n  {DEFAULTS}"}, {}, "SourceAmbiguous"),
        (CHART | {"prod/values.yaml": DEFAULTS}, {"helm": {"values": DEFAULTS}}, "SourceAmbiguous"),
        ({"prod/a.yaml": WEB + "sops:\n  mac: ENC[AES256_GCM,data:x]"}, {}, "SourceEncrypted"),
        (BASE | STAGING | {KUSTOMIZE: OVERLAY}, {}, "SourceShared"),
        (CHART | {"prod/values.yaml": DEFAULTS, "prod/values-dev.yaml": "{}"}, {}, "SourceShared"),
        ({"prod/a.yaml": WEB} | {f"clusters/{c}/a.yaml": "spec: {path: ./prod}" for c in "ab"}, {}, "SourceShared"),
        (depend_on("web", "{name: web, repository: 'file://../web'}"), {}, "SourceShared"),
        (depend_on("prod/charts/app", "{name: app, alias: web}, {name: app, alias: api}"), {}, "SourceShared"),
        (CHART | REMOTE_APP | {"prod/values.yaml": DEFAULTS}, {}, "SourceShared"),
        (CHART | REMOTE_APP | {"size.yaml": DEFAULTS}, {"helm": {"valueFiles": ["/size.yaml"]}}, "SourceShared"),
        ({"prod/a.yaml": WEB}, {"targetRevision": "v1.2.3"}, "SourcePinned"),
        ({"prod/a.yaml": WEB}, {"targetRevision": "a-tag"}, "SourcePinned"),
        ({"prod/a.yaml": OTHER}, {}, "SourceUnknown"),
        ({KUSTOMIZE: "resources: [.]"}, {}, "SourceUnreadable"),
    ],
)
async def test_a_doubtful_source_is_refused(files, source, reason):
    assert await Site(files, **source).get_reason(RAISE) == reason


@pytest.mark.parametrize(
    "files",
    [
        RELEASE,
        BASE | STAGING | {KUSTOMIZE: OVERLAY + "images: [{name: web, newTag: '«1|2»'}]"},
        BASE | STAGING | {"base/web.yaml": OLD, KUSTOMIZE: OVERLAY + "«|images: [{name: web, newTag: '2'}]»"},
        BASE | {KUSTOMIZE: OVERLAY + "«images: [{name: web, newTag: '1'}]|»"},
        BASE
        | {
            "base/web.yaml": OLD,
            KUSTOMIZE: OVERLAY + "«|patches: [{path: p.yaml}]»",
            "prod/p.yaml": f"«|{WEB}»".replace("  replicas: 3\n", ""),
        },
        CHART | {"prod/values.yaml": "image: {repository: web, tag: «1|2»}"},
        {"prod/Chart.yaml": "appVersion: «1|2»"},
    ],
)
async def test_a_bad_release_is_restored_and_attributed(files):
    site = Site(files)
    assert (await site.check_fix(ROLLBACK)).culprit.sha == site.culprit


async def test_a_removed_variable_is_restored_without_showing_its_value():
    site = Site({"prod/web.yaml": WEB + "«          env:\n          - name: PIN\n            value: '4711'\n|»"})
    assert "4711" not in (await site.check_fix(roll_back({"env": [{"name": "PIN", "value": "4711"}]}, {}))).diff


async def test_a_generated_config_map_is_restored_only_if_one_commit_can_be_the_cause():
    site = Site(
        {
            KUSTOMIZE: "resources: [web.yaml]\nconfigMapGenerator: [{name: config, envs: [app.env]}]",
            "prod/web.yaml": WEB + "          envFrom: [{configMapRef: {name: config}}]",
            "prod/app.env": "WORKERS=«4|4x»",
        }
    )
    step = roll_back(*({"envFrom": [{"configMapRef": {"name": f"config-{c * 10}"}}]} for c in "bc"))
    await site.check_fix(step)
    site.push({"prod/app.env": "WORKERS=5x"})
    assert await site.get_reason(step) == "SourceAmbiguous"


@pytest.mark.parametrize(("old", "new"), [("api:2", "api:3"), ("replicas: 3", "replicas: 9")])
@pytest.mark.parametrize("is_later", [False, True])
async def test_other_changes_to_the_file_survive(old, new, is_later):
    site = Site({path: text.replace(old, old if is_later else f"«{old}|{new}»", 1) for path, text in RELEASE.items()})
    site.push({"prod/web.yaml": (WEB + OTHER).replace(old, new, 1)})
    change = await site.compute(ROLLBACK)
    assert (change.edits[0].after.decode(), change.culprit.sha) == ((OLD + OTHER).replace(old, new, 1), site.culprit)


TAG, VALUES_FILE = "image: {tag: '«1|2»'}\n", "prod/values.yaml"
SCALED = WEB.replace("web:2", "web:«1|2»").replace("replicas: 3", "replicas: «3|12»")


@pytest.mark.parametrize(
    "files",
    [
        CHART | {VALUES_FILE: TAG, "prod/templates/pvc.yaml": "«|kind: PersistentVolumeClaim»"},
        CHART | {VALUES_FILE: TAG, "prod/templates/ingress.yaml": "«a|b»"},
        {"prod/Chart.yaml": "dependencies: [{name: db, version: «8|9».0.0}]", VALUES_FILE: TAG},
        BASE | {KUSTOMIZE: OVERLAY + "images: [{name: web, newTag: '«1|2»'}]\nreplicas: [{name: web, count: «3|12»}]"},
        BASE | {KUSTOMIZE: OVERLAY + "patches:\n- patch: |\n" + textwrap.indent(SCALED, "    ")},
        {"prod/web.yaml": RELEASE["prod/web.yaml"].replace("name: web}", "name: web«|, annotations: {a: b}»}")},
    ],
)
async def test_a_rollback_keeps_the_rest_of_the_bad_commit(files):
    site = Site(files)
    (edit,) = (await site.compute(ROLLBACK)).edits
    assert [(chr(a), chr(b)) for a, b in zip(edit.before, edit.after, strict=True) if a != b] == [("2", "1")]


@pytest.mark.parametrize(
    "values",
    [
        "global: {tag: «1|2»}\ndb: {size: «10Gi|50Gi»}",
        "global: {tag: 1}\ningress: {enabled: «true|false»}",
        TAG + "replicaCount: «2|12»",
    ],
)
async def test_helm_values_that_the_plan_does_not_explain_are_never_restored(values):
    step = roll_back(*({"image": f"web:{n}", "env": [{"name": "VERSION", "value": n}]} for n in "12"))
    assert await Site(CHART | {VALUES_FILE: values}).get_reason(step) == "SourceAmbiguous"


async def test_a_version_pin_is_restored_with_a_warning_unless_the_object_has_drifted():
    site = Site({"prod/Chart.yaml": "dependencies: [{name: web, version: «8|9».0.0}]"})
    assert "other objects" in (await site.check_fix(ROLLBACK)).warnings[0]
    owned = {"f:spec": {"f:template": {"f:spec": {"f:containers": {}}}}}
    site.web["metadata"]["managedFields"] = [{"manager": "kubectl-set", "fieldsV1": owned}]
    assert await site.get_reason(ROLLBACK) == "SourceAmbiguous"


async def test_a_helm_key_that_names_another_workload_is_not_edited():
    site = Site(CHART | {VALUES_FILE: f"web:\n  {DEFAULTS}admin:\n  {DEFAULTS}"})
    site.web["metadata"]["name"] = "admin-web"
    site.application["status"]["resources"].append({"kind": "Deployment", **site.web["metadata"]})
    assert await site.get_reason(RAISE) == "SourceAmbiguous"


async def test_only_a_change_to_the_object_itself_is_a_culprit_or_a_fix():
    site = Site(RELEASE)
    digest = (await site.compute(ROLLBACK)).digest
    site.push({"README": "more"})
    assert (await site.compute(ROLLBACK)).digest == digest
    unrelated = site.push({"prod/web.yaml": f"# comment\n{WEB}"})
    assert (await site.compute(ROLLBACK)).digest != digest
    fix = site.forge.push({"prod/web.yaml": WEB.replace("web:2", "web:3")}, "Not synced yet")
    arguments = (site.forge, await resolve_source(site, site.web), site.web)
    assert (await find_culprit(*arguments)).sha == site.culprit
    assert await find_culprit(*arguments, site.culprit) is None
    assert [await has_changed(*arguments, site.culprit, sha) for sha in (unrelated, fix)] == [False, True]
    assert await site.get_reason(ROLLBACK) == "SourceChanged"


async def test_an_edit_in_the_cluster_reverts_no_commit():
    assert await Site({"prod/web.yaml": OLD.replace("128", "«64|128»")}).get_reason(ROLLBACK) == "SourceAmbiguous"


async def test_a_copied_annotation_leads_nowhere_and_a_second_application_shares_the_path():
    site = Site(RELEASE)
    site.track(
        workload(namespace="bank"), "bank", {"source": {"repoURL": URL, "path": "prod/", "targetRevision": "main"}}
    )
    assert await site.get_reason(ROLLBACK) == "SourceShared"
    site.web["metadata"]["annotations"][TRACKING] = "bank:apps/Deployment:shop/web"
    assert await site.get_reason(ROLLBACK) == "SourceUnknown"


async def test_values_belong_to_the_source_with_the_ref():
    site = Site({"env/prod.yaml": VALUES})
    chart = REMOTE_CHART | {"helm": {"valueFiles": ["$git/env/prod.yaml"]}}
    site.application["spec"] = {"sources": [chart, {"repoURL": URL, "ref": "git"}]}
    site.sync["revisions"] = ["2.0.0", site.sync.pop("revision")]
    assert (await resolve_source(site, site.web)).revision == site.sync["revisions"][1]
    await site.check_fix(RAISE)


async def test_the_hydrator_leads_to_the_dry_source():
    site = Site(RELEASE)
    site.application["spec"] = {"sourceHydrator": {"drySource": site.application["spec"]["source"]}}
    site.application["status"]["sourceHydrator"] = {
        "lastSuccessfulOperation": {"drySHA": site.culprit, "hydratedSHA": "a" * 40}
    }
    site.sync["revision"] = "a" * 40
    await site.check_fix(ROLLBACK)


@pytest.mark.parametrize(
    ("settings", "step"),
    [({"targetRevision": "«1|2».0.0"}, ROLLBACK), ({"helm": {"valuesObject": yaml.safe_load(VALUES)}}, RAISE)],
)
async def test_inline_values_and_version_pins_belong_to_the_parent(settings, step):
    child = APPLICATION.body(metadata={"name": "shop"}, spec={"source": REMOTE_CHART | settings})
    site = Site({"apps/shop.json": json.dumps(child, ensure_ascii=False)}, **REMOTE_CHART)
    assert await site.get_reason(step) == "SourcePinned"
    site.track(site.application, "root", {"source": {"repoURL": URL, "path": "apps"}})
    await site.check_fix(step)


async def test_a_helm_release_is_edited_through_its_kustomization():
    site = Site(
        {"prod/web/release.yaml": f"kind: HelmRelease\nmetadata: {{name: web}}\nspec:\n  values:\n    {VALUES}"}
    )
    site.use_flux((HELM_RELEASE, {}), FLUX)
    await site.check_fix(RAISE)


async def test_a_flux_tag_takes_precedence_over_the_branch():
    site = Site(RELEASE)
    site.use_flux(FLUX, ref={"branch": "main", "tag": "v1"})
    assert await site.get_reason(ROLLBACK) == "SourcePinned"


async def test_image_automation_is_warned_about():
    flux = Site({"prod/web.yaml": WEB.replace("web:2", 'web:«1|2» # {"$imagepolicy": "flux-system:web"}')})
    flux.use_flux(FLUX)
    argo = Site(BASE | {KUSTOMIZE: OVERLAY, "prod/.argocd-source-shop.yaml": "kustomize: {images: ['web:«1|2»']}"})
    warnings = [(await site.check_fix(ROLLBACK)).warnings for site in (flux, argo, Site(RELEASE))]
    assert [[text.split()[0] for text in texts] for texts in warnings] == [["Flux"], ["Argo"], []]


async def test_untrusted_text_in_a_request_is_redacted_and_inert():
    text = "` @team <img>\n/merge\nfixes #12 [skip ci] password=hunter2"
    evidence = [Citation(kind="Log", ref=text, value=text)]
    hypothesis = Hypothesis(cause=Cause.BAD_COMMAND, confidence=90, summary=text, evidence=evidence)
    fix = SimpleNamespace(
        cause=hypothesis.cause, object=ROLLBACK.target, steps=[ROLLBACK], digest="sha256:0", fix_proposal=None
    )
    incident = SimpleNamespace(key="shop/web-1", status=SimpleNamespace(plan=fix, hypotheses=[hypothesis]))
    _, body = describe_request(incident, await Site(RELEASE).compute(ROLLBACK), "https://console.example/a")
    assert (body.count("@team"), "(https://console.example/a)" in body) == (3, True)
    assert not re.search(r"hunter2|#12|\[skip", body)
    assert not re.search("@|<|/merge", re.sub(r"```[^`]+```|`[^`\n]+`", "", body))


async def test_a_proposed_fix_needs_a_proven_edit_and_its_reason_is_inert():
    proposed = SimpleNamespace(author="@bot", reason="` @team <img>\n/merge")
    step = plan(
        ActionName.PATCH_OBJECT,
        workload(),
        patch="spec: {template: {spec: {containers: [{name: web, image: 'web:3'}]}}}",
    )
    fix = SimpleNamespace(
        cause=Cause.UNKNOWN,
        object=step.target,
        steps=[step],
        digest="sha256:0",
        fix_proposal=proposed,
        is_proposed_fix=True,
    )
    incident = SimpleNamespace(key="shop/web-1", status=SimpleNamespace(plan=fix, hypotheses=[]))
    change = await Site({"prod/web.yaml": WEB}).compute(step)
    _, body = describe_request(incident, change)
    assert ("@team" in body, "web:3" in body) == (True, True)
    assert not re.search("@|<|/merge", re.sub(r"```[^`]+```|`[^`\n]+`", "", body))
    require_proven(fix, replace(change, is_rendered=True))
    with pytest.raises(Refusal, match="rendering"):
        require_proven(fix, change)


async def test_a_request_names_the_setting_that_its_diff_changes():
    fix = SimpleNamespace(
        cause=Cause.BAD_COMMAND, object=RAISE.target, steps=[RAISE], digest="sha256:0", fix_proposal=None
    )
    incident = SimpleNamespace(key="shop/web-1", status=SimpleNamespace(plan=fix, hypotheses=[]))
    _, body = describe_request(incident, await Site({"prod/web.yaml": PATCH}).compute(RAISE))
    assert re.search("memory.*256Mi", body.partition("```diff")[0])


async def test_an_application_in_another_cluster_is_mapped_for_its_namespace_only():
    site = Site(RELEASE)
    forges = SimpleNamespace(connect=lambda *_: site.forge)
    entry = {"url": URL, "provider": "Gitea", "credentials": "git", "applications": [{"name": "shop", "path": "prod"}]}
    assert await find_remote_source(forges, [Repository(namespaces=["bank"], **entry)], site.web) is None
    source = await find_remote_source(forges, [Repository(namespaces=["shop"], **entry)], site.web)
    assert await compute_change(site.forge, source, [(ROLLBACK, site.web)]) == await site.check_fix(ROLLBACK)


async def test_another_workload_of_the_chart_is_neither_reverted_nor_taken_for_a_fix():
    site = Site(CHART | {"prod/values.yaml": "build: «1|2»\nworker: {build: «1|2»}"})
    await site.check_fix(ROLLBACK)
    site.application["status"]["resources"].append({"kind": "Deployment", "name": "web-worker"})
    assert await site.get_reason(ROLLBACK) == "SourceAmbiguous"
    later = site.push({"prod/values.yaml": "build: 2\nworker: {build: 3}", "prod/templates/worker-hpa.yaml": "new"})
    assert not await has_changed(site.forge, await resolve_source(site, site.web), site.web, site.culprit, later)
