"""Edits and pauses that are checked against the built objects. Plain manifests need no renderer for that."""

from types import SimpleNamespace

import pytest

from incident_commander._fixes.gitops.change import compute_change
from incident_commander._fixes.gitops.culprit import retains_fault
from incident_commander._fixes.gitops.faults import identify_faults
from incident_commander._fixes.gitops.manifests import Tools
from incident_commander._fixes.gitops.source import KUSTOMIZATION, resolve_source
from incident_commander.api.causes import Cause
from incident_commander.errors import Refusal
from tests.unit.fixes.gitops.test_change import (
    CHART,
    FLUX,
    OLD,
    OTHER,
    PATCH,
    RAISE,
    RELEASE,
    ROLLBACK,
    URL,
    WEB,
    Site,
    roll_back,
)


class RenderedSite(Site):
    def __init__(self, files, renderer=None, **source):
        super().__init__(files, **source)
        self.tools = Tools(renderer, self)

    async def compute(self, step):
        source = await resolve_source(self, self.web)
        return await compute_change(self.forge, source, [(step, self.web)], tools=self.tools)

    async def ends_pause(self, faults, files, cause=Cause.BAD_COMMAND):
        self.push(files)
        hold = SimpleNamespace(revision=self.culprit, fixed_fields=faults, cause=cause)
        source = await resolve_source(self, self.web)
        return not await retains_fault(self.forge, source, [self.web], hold, tools=self.tools)


@pytest.mark.parametrize(("files", "step"), [(RELEASE, ROLLBACK), ({"prod/web.yaml": PATCH + OTHER}, RAISE)])
async def test_plain_manifests_are_proved_before_and_after_the_patch(files, step):
    site = RenderedSite(files)
    change = await site.check_fix(step)
    assert (change.is_rendered, change.warnings, change.other_changes) == (True, (), ())
    site.web["spec"]["template"]["spec"]["containers"][0]["image"] = "web:1"
    assert await site.compute(step) == change


async def test_the_api_servers_defaults_are_no_drift():
    site = RenderedSite({"prod/web.yaml": WEB + "«|          livenessProbe: {httpGet: {port: 80}}\n»"})
    probe = {"httpGet": {"port": 80, "path": "/", "scheme": "HTTP"}, "timeoutSeconds": 1, "periodSeconds": 10}
    await site.check_fix(roll_back({}, {"livenessProbe": probe}))
    assert await site.get_reason(roll_back({}, {"livenessProbe": probe | {"periodSeconds": 1}})) == "SourceAmbiguous"


async def test_an_adjacent_line_of_the_bad_commit_stays():
    site = RenderedSite({"prod/web.yaml": WEB + "«|          args:\n          - x\n  minReadySeconds: 5\n»"})
    change = await site.compute(roll_back({}, {"args": ["x"]}))
    assert change.edits[0].after.decode() == WEB + "  minReadySeconds: 5\n"


async def test_a_restored_reference_gets_its_object_back():
    text = WEB + "          envFrom: [{configMapRef: {name: «a|b»}}]\n---\nkind: ConfigMap\nmetadata: {name: «a|b»}"
    step = roll_back(*({"envFrom": [{"configMapRef": {"name": name}}]} for name in "ab"))
    await RenderedSite({"prod/web.yaml": text}).check_fix(step)


async def test_a_second_field_that_changes_through_an_anchor_is_listed():
    text = PATCH.replace("limits: ", "limits: &size ").replace("}}", "}, requests: *size}")
    (entry,) = (await RenderedSite({"prod/web.yaml": text}).check_fix(RAISE)).other_changes
    assert entry == "Deployment/shop/web: containers.web.resources.requests.memory 128Mi → 256Mi"


async def test_a_flux_variable_is_edited_where_the_parent_declares_it():
    spec = "{path: ./prod, postBuild: {substitute: {MEMORY: «256Mi|128Mi»}}}"
    site = RenderedSite(
        {
            "prod/web.yaml": WEB.replace("128Mi", "'${MEMORY:=128Mi}'"),
            "root/web.yaml": f"kind: Kustomization\nmetadata: {{name: web}}\nspec: {spec}",
        }
    )
    site.use_flux(
        (KUSTOMIZATION, FLUX[1] | {"postBuild": {"substitute": {"MEMORY": "128Mi"}}}),
        (KUSTOMIZATION, FLUX[1] | {"path": "root"}),
    )
    child, parent = await site.list(KUSTOMIZATION)
    parent["metadata"]["name"] = child["metadata"]["labels"][f"{KUSTOMIZATION.group}/name"] = "root"
    await site.check_fix(RAISE)


async def test_a_path_that_two_clusters_declare_is_shared():
    text = "kind: Kustomization\nmetadata: {name: web}\nspec: {path: prod, sourceRef: {kind: GitRepository}}"
    site = RenderedSite({"prod/web.yaml": PATCH, "eu/web.yaml": text})
    site.use_flux(FLUX)
    await site.check_fix(RAISE)
    site.push({"us/web.yaml": text})
    assert await site.get_reason(RAISE) == "SourceShared"


@pytest.mark.parametrize("origin", ["edit", "plan", "name matching"])
@pytest.mark.parametrize(
    ("text", "ends"),
    [(OLD, True), (WEB.replace("web:2", "web:3"), True), (WEB.replace("3", "4"), False), (f"# a\n{WEB}", False)],
)
async def test_a_pause_ends_only_without_the_fault(origin, text, ends):
    site = RenderedSite(RELEASE)
    change = await (site if origin == "edit" else Site(RELEASE)).compute(ROLLBACK)
    faults = identify_faults([(ROLLBACK, site.web)]) if origin == "plan" else change.fixed_fields
    site.web["spec"]["template"]["spec"]["containers"][0]["image"] = "web:1"
    assert await site.ends_pause(faults, {"prod/web.yaml": text}) == ends


async def test_moving_a_faulty_argument_or_renaming_its_container_is_no_fix():
    site = RenderedSite({"prod/web.yaml": WEB + "          args: [«a|b»]"})
    faults = (await site.check_fix(roll_back({"args": ["a"]}, {"args": ["b"]}))).fixed_fields
    for text, args, ends in (
        (WEB, "v, b", False),
        (WEB.replace("- name: web", "- name: app"), "b", False),
        (WEB, "c", True),
    ):
        assert await site.ends_pause(faults, {"prod/web.yaml": f"{text}          args: [{args}]"}) == ends


async def test_the_diagnosed_setting_ends_a_pause():
    site = RenderedSite(RELEASE)
    faults, files = (await site.compute(ROLLBACK)).fixed_fields, {"prod/web.yaml": WEB.replace("128", "512")}
    assert not await site.ends_pause(faults, files)
    assert await site.ends_pause(faults, files, Cause.MEMORY_LIMIT_TOO_LOW)


async def test_without_a_renderer_a_chart_is_matched_by_name():
    site = RenderedSite(CHART | {"prod/values.yaml": "image: {tag: «1|2»}"})
    assert "unproven" in (await site.check_fix(ROLLBACK)).warnings[0]
    faults = identify_faults([(ROLLBACK, site.web)])
    assert not await site.ends_pause(faults, {"prod/values.yaml": "image: {tag: 2}\na: 1"})
    assert await site.ends_pause(faults, site.good)


async def test_the_second_mount_of_a_volume_is_a_field_of_its_own():
    site = RenderedSite(
        {"prod/web.yaml": WEB + "          volumeMounts: [{name: v, mountPath: /}, {name: v, mountPath: «a|b»}]"}
    )
    old, new = ({"volumeMounts": [{"name": "v", "mountPath": path} for path in ("/", last)]} for last in "ab")
    site.web["spec"]["template"]["spec"]["containers"][0] |= new
    await site.check_fix(roll_back(old, new))


async def test_only_an_undeployed_change_to_the_pod_template_blocks_a_rollback():
    site = RenderedSite(RELEASE)
    site.forge.push({"prod/web.yaml": WEB.replace("3", "4")}, "Scale")
    assert (await site.compute(ROLLBACK)).edits[0].after.decode() == OLD.replace("3", "4")
    site.forge.push({"prod/web.yaml": WEB.replace("128", "512")}, "Fix")
    assert await site.get_reason(ROLLBACK) == "SourceChanged"


async def test_a_pause_waits_for_the_parent_that_carries_the_fix():
    child = f"kind: Application\nmetadata: {{name: shop}}\nspec: {{source: {{repoURL: '{URL}', path: «old|prod»}}}}"
    site = RenderedSite({"old/web.yaml": OLD, "prod/web.yaml": WEB, "apps/shop.yaml": child})
    root = site.track(site.application, "root", {"source": {"repoURL": URL, "path": "apps"}})
    faults = (await site.check_fix(ROLLBACK)).fixed_fields
    root["status"]["sync"] = dict(site.sync)
    with pytest.raises(Refusal, match="has not applied"):
        await site.ends_pause(faults, site.good)
    root["status"]["sync"] = site.sync
    assert await site.ends_pause(faults, {})
