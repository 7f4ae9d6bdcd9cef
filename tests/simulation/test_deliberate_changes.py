"""Under the preset auto, an outage waits for approval if a veto applies, or its change is undeclared."""

import copy

import pytest

from incident_commander.api import kinds
from incident_commander.api.presets import Preset
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from incident_rehearsal._simulator.dataplane.volumes import Volumes
from tests.simulation.chart_shop import ChartShop, stamp
from tests.simulation.preset_shop import SETTINGS, PresetShop

SINGLE = {"strategy": "Recreate", "replicas": 1}


def fail_if_edited(context):
    return {"error_ratio": 1.0} if dict(context.env) != SETTINGS else {}


async def list_concerns(shop):
    autonomy = await shop.decide()
    assert autonomy, shop.status.message
    assert (autonomy.decision == "Apply") is (not autonomy.concerns), autonomy
    return sorted({concern.code for concern in autonomy.concerns})


async def assert_undeclared(shop):
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.proof, shop.writes) == ("Ask", "Undeclared", []), autonomy


def annotate(shop, kind, note):
    def change(old):
        return old | {"metadata": old["metadata"] | {"annotations": old["metadata"].get("annotations", {}) | note}}

    shop.world.api.change(kind, "shop", "web", change, manager="helm")


@pytest.mark.parametrize(
    ("kind", "note", "concerns"),
    [
        (kinds.DEPLOYMENT, "turn off the parser for CVE-2026-1234", ["AuthorsNote"]),
        (kinds.CONFIG_MAP, "INC-42: do not revert", ["AuthorsNote"]),
        (kinds.DEPLOYMENT, "build for advisory-2291", ["AuthorsNote"]),
        (kinds.DEPLOYMENT, "try the careful mode", []),
    ],
)
async def test_a_note_that_defends_the_change_asks(kind, note, concerns):
    shop = await PresetShop(fail_if_edited, **SINGLE).settle()
    shop.upgrade_settings(MODE="careful")
    annotate(shop, kind, {"kubernetes.io/change-cause": note})
    assert await list_concerns(shop) == concerns


@pytest.mark.parametrize(
    ("comment", "concerns"),
    [("# off on purpose", ["AuthorsNote"]), ("# tuning", [])],
)
async def test_a_comment_that_came_with_the_edit_is_a_note(comment, concerns):
    shop = await PresetShop(fail_if_edited, **SINGLE).settle()
    shop.upgrade_settings(ROUTES=f"{comment}\nroutes 0\n")
    assert await list_concerns(shop) == concerns


@pytest.mark.parametrize(("folder", "concerns"), [("/data/v2", ["ChangedAddress"]), ("/database/v2", [])])
async def test_a_folder_that_moved_on_a_volume_asks(folder, concerns):
    shop = PresetShop(fail_if_edited, claim="files", **SINGLE)
    Volumes(shop.world)
    shop.world.apply(kinds.STORAGE_CLASS, None, {"metadata": {"name": "disk"}, "provisioner": "disk.example"})
    spec = {"storageClassName": "disk", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    shop.world.apply(kinds.PERSISTENT_VOLUME_CLAIM, "shop", {"metadata": {"name": "files"}, "spec": spec})
    (await shop.settle()).upgrade_settings(ROOT=folder)
    assert await list_concerns(shop) == concerns


@pytest.mark.parametrize("command", [["sh", "-c", "sleep 86400"], ["web", "repair"]])
async def test_a_container_that_runs_another_program_asks(command):
    shop = PresetShop(lambda c: {"error_ratio": float("args" in c.pod["spec"]["containers"][0])}, rollback="", **SINGLE)
    await shop.settle()

    def replace_command(old):
        new = copy.deepcopy(old)
        new["spec"]["template"]["spec"]["containers"][0]["args"] = command
        return new

    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", replace_command, manager="kubectl-patch")
    await assert_undeclared(shop)


async def test_a_rollback_that_runs_a_removed_init_container_again_asks():
    shop = PresetShop(lambda c: {"error_ratio": float("args" in c.pod["spec"]["containers"][0])}, rollback="", **SINGLE)
    image = "registry.example/tools"
    shop.world.registry.publish(Image(image, frozenset("9"), lambda _: Behaviour(exit_after=1, exit=Exit(0))))

    def edit(init_containers, **container):
        def change(old):
            new = copy.deepcopy(old)
            new["spec"]["template"]["spec"]["initContainers"] = init_containers
            new["spec"]["template"]["spec"]["containers"][0].update(container)
            return new

        shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", change, manager="helm")

    edit([{"name": "restore", "image": f"{image}:9", "env": [{"name": "DUMP", "value": "nightly"}]}])
    await shop.settle()
    edit([], args=["--port=1"])
    await assert_undeclared(shop)


async def test_a_proxy_that_was_switched_to_another_instance_asks():
    shop = ChartShop(preset=Preset.AUTO, rollback="")

    def set_image(template):
        container = template["spec"]["containers"][0]
        container["image"] = container["image"].replace("green", "blue")

    shop.put_config(kinds.CONFIG_MAP, "proxy", {"BACKEND": "blue:80"})
    shop.add("blue", lambda _: {})
    shop.add("green", lambda _: {}, edit=set_image)
    shop.add("proxy", lambda c: {"error_ratio": float(c.env["BACKEND"] != "blue:80")}, config="proxy")
    shop.add_users("proxy")
    await shop.settle()
    shop.put_config(kinds.CONFIG_MAP, "proxy", {"BACKEND": "green:80"})
    shop.upgrade("proxy", stamp("checksum/config", {"BACKEND": "green:80"}))
    await assert_undeclared(shop)


def start_job(shop, seconds):
    image = "registry.example/tools"
    shop.world.registry.publish(Image(image, frozenset("9"), lambda _: Behaviour(exit_after=seconds, exit=Exit(0))))
    pod = {"restartPolicy": "Never", "containers": [{"name": "task", "image": f"{image}:9"}]}
    shop.world.apply(kinds.JOB, "shop", {"metadata": {"name": "move-files"}, "spec": {"template": {"spec": pod}}})


async def test_the_request_to_start_a_stopped_workload_names_the_running_job():
    shop = await PresetShop(lambda _: {}).settle()

    def stop(old):
        return old | {"spec": old["spec"] | {"replicas": 0}}

    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", stop, manager="kubectl-scale")
    start_job(shop, 3600)
    autonomy = await shop.decide()
    assert any(c.warns and c.message.startswith("Job move-files is still running") for c in autonomy.concerns), autonomy


@pytest.mark.parametrize(("is_with_installation", "concerns"), [(False, ["OneOffJob"]), (True, [])])
async def test_a_setting_that_follows_any_one_off_job_asks(is_with_installation, concerns):
    shop = PresetShop(fail_if_edited, **SINGLE)
    await shop.run(10 if is_with_installation else 660)
    start_job(shop, 5)
    await shop.run(660 if is_with_installation else 60)
    shop.upgrade_settings(MODE="careful")
    assert await list_concerns(shop) == concerns


async def test_a_revert_of_several_settings_asks_because_one_may_be_needed():
    shop = await PresetShop(fail_if_edited, rollback="", **SINGLE).settle()
    shop.upgrade_settings(MODE="careful", PURGE_DAYS="0")
    await assert_undeclared(shop)
