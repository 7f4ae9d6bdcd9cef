"""PatchObject: what it accepts, what it stores, and how the planner classifies it."""

import contextlib
import json
from types import SimpleNamespace

import jsonpatch
import pytest
import yaml

from generators import patch_policy
from incident_agents._voters.prediction.vote import new_memory_limit
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander._fixes.actions.patch.result import check_dry_run
from incident_commander._fixes.actions.patch.table import PATCHABLE_KINDS
from incident_commander._fixes.planning.delivery import unwrap_proposal
from incident_commander._fixes.planning.fix_proposals.provenance import require_volumes_kept
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander._fixes.planning.replacement.order import predict_disruption
from incident_commander._reporting.views.proposed_fix import build_whole_diff
from incident_commander.api.plan import ActionName, Op, Operation
from incident_commander.errors import Invalid, Refusal
from tests.unit.fixes.actions.patches import ALLOWED, FORBIDDEN, HPA, PASSWORD, WEB, build_body, pod, web
from tests.unit.fixes.actions.workloads import NOW, plan, workload

RELATED = {PATCHABLE_KINDS[HPA].resource: []}


def build_live(kind="Deployment"):
    return PATCHABLE_KINDS[kind].body(metadata=workload()["metadata"], **build_body(kind))


def patch(text, live=None, patch_type="strategic"):
    return plan(ActionName.PATCH_OBJECT, live or build_live(), RELATED, patch=text, type=patch_type)


def refuse(*arguments):
    with pytest.raises(Refusal) as refused:
        patch(*arguments)
    assert PASSWORD not in str(refused.value)
    return refused.value.reason


def confirm(step, live):
    return confirm_step(SimpleNamespace(issued_at=NOW, steps=[step]), step, Situation(live, RELATED), Bounds())


def test_the_admission_policy_is_generated_from_the_table():
    assert patch_policy.PATH.read_text() == patch_policy.render(), "run make generate"


@pytest.mark.parametrize(("kind", "patch_type", "text"), ALLOWED)
def test_a_step_is_confirmed_without_its_text_and_stores_no_secret(kind, patch_type, text):
    step = patch(text, build_live(kind), patch_type)
    assert confirm(step, build_live(kind)) == step
    assert PASSWORD not in step.model_dump_json()


@pytest.mark.parametrize(("kind", "text"), [*FORBIDDEN, ("Deployment", web("imgae: x")), ("Service", "status: {a: 1}")])
def test_other_fields_are_refused(kind, text):
    assert refuse(text, build_live(kind)) == "FieldNotAllowed"


def test_a_forbidden_field_is_left_to_a_user():
    with pytest.raises(Refusal, match="a user must change it"):
        patch(web("securityContext: {privileged: true}"), build_live("Deployment"))


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("spec: {replicas: 21}", "AboveBound"),
        ("spec: {replicas: 0}", "BelowHealthyFloor"),
        (web("resources: {limits: {memory: 5Gi}}"), "AboveBound"),
        (web("resources: null"), "AboveBound"),
        (web("resources: {limits: {memory: 131072Ki}}"), "NothingToChange"),
        (web("env: [{name: API_TOKEN, value: abcdef12}]"), "LooksLikeSecret"),
        ('data: {app.yml: "http:\\n  secret: plain-words\\n"}', "LooksLikeSecret"),
        (web("env: [{name: DB_PASSWORD, $patch: delete}]"), "LooksLikeSecret"),
        (web("env: [{name: A, value: '[REDACTED:value]'}]"), "InvalidPatch"),
        (web("env: [{name: A, value: {$withheld: []}}]"), "InvalidPatch"),
        (pod("containers: [{image: x}]"), "InvalidPatch"),
        ("metadata: {name: other}", "InvalidPatch"),
        ("a: &a [1]\nb: *a", "InvalidPatch"),
        ("a: 1\na: 2", "InvalidPatch"),
        ("a: .nan", "InvalidPatch"),
        (f"password: '{PASSWORD}", "InvalidPatch"),
        pytest.param("[" * 5000, "InvalidPatch", id="deep"),
        pytest.param("a: " + "x" * 40000, "InvalidPatch", id="large"),
    ],
)
def test_bad_input_is_refused(text, reason):
    assert refuse(text) == reason


@pytest.mark.parametrize(
    "operation",
    [
        *(f"op: {op}, path: {WEB}/env/1/value, value: {v}" for op in ("test", "replace") for v in (PASSWORD, "wrong")),
        f"op: copy, from: {WEB}/env/1/value, path: {WEB}/env/0/value",
        f"op: replace, path: {WEB}/env/1/name, value: MODE",
    ],
)
def test_a_credential_cannot_be_copied_renamed_or_guessed(operation):
    assert refuse(f"[{{{operation}}}]", None, "json") == "LooksLikeSecret"


@pytest.mark.parametrize("value", [None, 1, "x", [1], [{"name": {}}], {"name": []}])
def test_a_value_of_the_wrong_type_causes_no_crash(value):
    live = workload()
    spec = ["/spec/replicas", "/spec/strategy", "/spec/template/spec/containers", "/spec/template/spec/volumes"]
    for path in ["/kind", "/metadata", "/metadata/annotations", "/spec", *spec, f"{WEB}/env", f"{WEB}/resources"]:
        operations = [{"op": "add", "path": path, "value": value}]
        for patch_type in ("json", "merge", "strategic", "manifest"):
            document = operations if patch_type == "json" else jsonpatch.apply_patch(live, operations)
            with contextlib.suppress(Refusal):
                patch(json.dumps(document), live, patch_type)


def test_an_exported_manifest_survives_status_updates_but_not_edits():
    manifest = yaml.dump(workload()).replace("web:2", "web:3")
    step = patch(manifest, workload(resourceVersion="101"), "manifest")
    assert [operation.path for operation in step.operations] == [f"{WEB}/image"]
    assert refuse(manifest, workload(resourceVersion="101", generation=4), "manifest") == "StaleManifest"


def test_a_manifest_from_a_repository_prunes_its_own_keys_and_reverts_no_edit():
    def write(**data):
        return json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}, "data": data})

    live = build_live("ConfigMap")
    live["metadata"]["annotations"] = {
        "kubectl.kubernetes.io/last-applied-configuration": write(mode="old", level="info")
    }
    step = patch(write(mode="fast", size="2"), live, "manifest")
    assert preview_patch(step, live)["data"] == {"mode": "fast", "size": "2", "password": PASSWORD}
    assert "no resourceVersion" in step.summary
    assert refuse(write(mode="old", level="debug"), live, "manifest") == "StaleManifest"


def test_a_forged_or_outdated_step_is_not_confirmed():
    step, live = patch(web("image: 'web:2'")), build_live()
    extra = Operation(op=Op.ADD, path="/spec/template/spec/hostPID", value="true")
    with pytest.raises(Refusal, match="hostPID"):
        confirm(step.model_copy(update={"operations": [*step.operations, extra]}), live)
    live["spec"]["template"]["spec"]["containers"].reverse()
    with pytest.raises(Refusal, match="a new plan is needed"):
        confirm(step, live)


@pytest.mark.parametrize(("key", "value"), [("hostPID", True), ("nodeSelector", {"disk": "ssd"})])
def test_a_webhook_may_not_add_to_the_patch(key, value):
    step, live = patch(web("image: 'web:2'")), build_live()
    result = preview_patch(step, live)
    check_dry_run(step, live, result)
    result["spec"]["template"]["spec"][key] = value
    with pytest.raises(Invalid, match=key):
        check_dry_run(step, live, result)


def test_the_gitops_form_yields_the_same_write():
    live, text = build_live(), web("env: [{name: C, value: three}]")
    live["metadata"]["annotations"] = {"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"}
    step = plan(ActionName.GITOPS_PROPOSAL, live, action="PatchObject", patch=text)
    assert unwrap_proposal(confirm(step, live), {str(step.target): Situation(live)}, None, NOW) == patch(text, live)


def test_a_patch_is_classified_by_its_effect():
    resize = patch(pod("containers: [{name: log, resources: {limits: {memory: 8Mi}}}]"))
    release = patch(web("image: 'web:0', resources: {limits: {memory: 1Gi}}"))
    scale, start = (patch("spec: {replicas: 5}", workload(spec={"replicas": count})) for count in (2, 0))
    assert list(map(is_low_risk, (resize, scale, release, start))) == [True, True, False, False]
    assert new_memory_limit(resize) == ("log", 8 * 2**20)


@pytest.mark.parametrize(("updated", "remaining"), [(3, None), (1, 0)])
def test_a_new_strategy_disrupts_an_unfinished_rollout(updated, remaining):
    live = workload(spec={"replicas": 3})
    live["status"] |= {"replicas": 3, "readyReplicas": 3, "updatedReplicas": updated}
    disruption = predict_disruption(None, patch("spec: {strategy: {type: Recreate}}", live), Situation(live), NOW)
    assert (disruption and disruption.remaining) == remaining


@pytest.mark.parametrize(("name", "is_shown"), [("GREETING", True), ("PIN", False)])
def test_a_reader_of_the_object_sees_old_values_except_credentials(name, is_shown):
    live = build_live()
    live["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": name, "value": "hello 42"})
    step = patch(web(f"env: [{{name: {name}, value: bye}}]"), live)
    assert "hello" not in str(build_whole_diff(step))
    assert ("hello" in str(build_whole_diff(step, live=live))) is is_shown


def test_scaling_that_deletes_volumes_is_refused():
    live = build_live("StatefulSet")
    writes = [SimpleNamespace(before=live, step=patch("spec: {replicas: 5}", live))]
    require_volumes_kept(writes)
    live["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
    with pytest.raises(Refusal, match="delete volumes"):
        require_volumes_kept(writes)


def test_a_reader_sees_only_the_changed_line_of_a_file():
    text = "server {{\n  greeting {};\n  motto be kind;\n}}\n"
    live = build_live("ConfigMap") | {"data": {"app.conf": text.format("good day")}}
    (hunk,) = build_whole_diff(patch(json.dumps({"data": {"app.conf": text.format("bye")}}), live), live=live)
    assert hunk[1:] == [("-", '"  greeting good day;"'), ("+", '"  greeting bye;"')]


def test_a_webhook_may_stamp_the_object_and_its_adjustments_are_named():
    step, live = patch(web("resources: {limits: {memory: 300Mi}}")), build_live()
    result = preview_patch(step, live)
    result["metadata"] |= {"annotations": {"autopilot.gke.io/resource-adjustment": "{}"}, "labels": {"team": "a"}}
    result["metadata"]["labels"] |= live["metadata"].get("labels", {})
    check_dry_run(step, live, result)
    result["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["memory"] = "512Mi"
    with pytest.raises(Invalid, match=r"mutating webhook .*resources\.limits\.memory as 512Mi"):
        check_dry_run(step, live, result)
    with pytest.raises(Refusal, match=r"/metadata/annotations/autopilot\.gke\.io"):
        patch("metadata: {annotations: {autopilot.gke.io/resource-adjustment: x}}")


@pytest.mark.parametrize(("memory", "changed"), [("100Mi", 1), ("200Mi", 2)])
def test_resources_that_autopilot_adjusted_are_no_change(memory, changed):
    live = build_live()
    manifest = json.dumps({**live, "metadata": {"name": "web"}}).replace("128Mi", memory).replace("web:1", "web:2")
    sides = {"input": "100Mi", "output": "128Mi"}
    record = {side: {"containers": [{"name": "web", "limits": {"memory": size}}]} for side, size in sides.items()}
    live["metadata"]["annotations"] = {"autopilot.gke.io/resource-adjustment": json.dumps(record)}
    live["spec"]["template"]["spec"]["containers"][0]["env"][1]["name"] = "C"
    manifest = manifest.replace("DB_PASSWORD", "C")
    assert len(patch(manifest, live, "manifest").operations) == changed


def test_only_the_last_entry_of_a_repeated_variable_can_be_changed():
    live = build_live()
    live["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": "A", "value": "last"})
    replace = f"[{{op: replace, path: {WEB}/env/%d/value, value: x}}]"
    for text, patch_type in ((web("env: [{name: A, value: x}]"), "strategic"), (replace % 0, "json")):
        with pytest.raises(Refusal, match="A is defined more than once"):
            patch(text, live, patch_type)
    assert [operation.path for operation in patch(replace % 3, live, "json").operations] == [f"{WEB}/env/3/value"]


def test_a_restart_written_as_a_patch_points_to_the_action():
    with pytest.raises(Refusal, match="--restart"):
        patch("spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: now}}}}")


@pytest.mark.parametrize("memory", [512, "512m"])
def test_a_memory_limit_that_no_container_can_run_with_is_refused(memory):
    container = {"name": "web", "resources": {"limits": {"memory": memory}}}
    with pytest.raises(Refusal, match="at least 6Mi"):
        patch(json.dumps({"spec": {"template": {"spec": {"containers": [container]}}}}))


def test_a_stricter_security_context_is_refused_with_its_reason_and_an_alternative():
    with pytest.raises(Refusal, match=r"its undo would grant privileges.*propose the revert"):
        patch(web("securityContext: {allowPrivilegeEscalation: false}"))
