"""Pull requests and pauses for the workloads of an umbrella chart."""

from types import SimpleNamespace

import pytest

from incident_commander._fixes.gitops.culprit import has_fix
from incident_commander._fixes.gitops.source import resolve_source
from incident_commander.api.causes import Cause
from incident_commander.errors import Refusal
from tests.unit.fixes.gitops.test_change import DEFAULTS, RAISE, ROLLBACK, VALUES, Site

PARENT, OVERRIDES, OWN = "prod/Chart.yaml", "prod/values.yaml", "prod/charts/web/values.yaml"
ARCHIVE = {"prod/charts/web-1.0.0.tgz": "an archive"}
TAG = "image: {tag: «1|2»}\n"


def subchart(values, directory="prod/charts/web", name="web"):
    return {PARENT: "name: shop", f"{directory}/Chart.yaml": f"name: {name}", f"{directory}/values.yaml": values}


def declare(dependencies, path=PARENT):
    return {path: f"name: shop\ndependencies: [{dependencies}]"}


def build_site(files, label=None):
    site = Site(files)
    if label:
        site.web["metadata"]["labels"] = {"helm.sh/chart": label}
    return site


async def ends_pause(files, commit, label=None):
    site = build_site(files, label)
    fixed_fields = (await site.compute(ROLLBACK)).fixed_fields
    site.push(commit)
    hold = SimpleNamespace(revision=site.culprit, fixed_fields=fixed_fields, cause=Cause.CRASH_AFTER_ROLLOUT)
    return await has_fix(site.forge, await resolve_source(site, site.web), [site.web], hold)


WEB = subchart(DEFAULTS)
OPTIONAL = declare("{name: web, condition: web.enabled}")
LINKED = subchart("env: {MODE: fast}", "web") | declare("{name: web, repository: 'file://../web'}")
OVERRIDDEN = {OVERRIDES: f"web:\n  {TAG}"}
REFUSED = {
    "archive beside the directory": (WEB | ARCHIVE, "SourceAmbiguous"),
    "disabled by a condition": (WEB | OPTIONAL | {OVERRIDES: "web: {enabled: false}"}, "SourceAmbiguous"),
    "disabled by a tag": (WEB | declare("{name: web, tags: [a]}") | {OVERRIDES: "tags: {a: false}"}, "SourceAmbiguous"),
    "global value": (WEB | {OVERRIDES: f"global:\n  {DEFAULTS}"}, "SourceAmbiguous"),
    "parent's own value": (subchart("{}") | {OVERRIDES: DEFAULTS}, "SourceAmbiguous"),
    "another chart's dependency": (
        WEB | declare("{name: web, repository: 'file://../prod/charts/web'}", "staging/Chart.yaml"),
        "SourceShared",
    ),
    "parent is a dependency": (
        WEB | declare("{name: shop, repository: 'file://../prod'}", "staging/Chart.yaml"),
        "SourceShared",
    ),
    "values files in the subchart": (WEB | {"prod/charts/web/values-dev.yaml": "{}"}, "SourceShared"),
    "aliases in requirements.yaml": (
        WEB | declare("{name: web}, {name: web, alias: api}", "prod/requirements.yaml"),
        "SourceShared",
    ),
}
EDITED = {
    "labelled by the parent": (WEB | {OVERRIDES: VALUES}, "shop-1.0.0"),
    "labelled by an optional subchart": (subchart(VALUES) | OPTIONAL, "web-1.0.0"),
    "directory with another name": (subchart(VALUES, "prod/charts/frontend"), None),
    "own file dependency": (subchart(VALUES) | declare("{name: web, repository: 'file://charts/web'}"), None),
    "parent overrides": (WEB | {OVERRIDES: f"web:\n  {VALUES}"}, None),
}
STAYS = {
    "parent's own image": (subchart(TAG) | {OVERRIDES: "image: {tag: a}"}, {OVERRIDES: "image: {tag: b}"}),
    "parent's own image, remote subchart": (
        declare("{name: web, repository: 'oci://charts.example'}") | OVERRIDDEN,
        {OVERRIDES: "web: {image: {tag: 2}}\nimage: {tag: b}"},
    ),
    "list that the parent replaces": (
        subchart("env: [{name: A, value: a}]") | {OVERRIDES: f"web:\n  {TAG}  env: [{{name: B, value: b}}]"},
        {OWN: "env: [{name: A, value: z}]"},
    ),
    "setting that the parent removes": (
        subchart("env: {MODE: fast}") | {OVERRIDES: f"web:\n  {TAG}  env: null"},
        {OWN: "env: {MODE: safe}"},
    ),
    "global that the parent overrides": (
        subchart("global: {env: {MODE: a}}")
        | {"prod/charts/web/Chart.yaml": "appVersion: «1|2»", OVERRIDES: "global: {env: {MODE: fast}}"},
        {OWN: "global: {env: {MODE: b}}"},
    ),
    "source of a stale archive": (LINKED | OVERRIDDEN | ARCHIVE, {"web/values.yaml": "env: {MODE: safe}"}),
    "source of a stale copy": (subchart("{}") | LINKED | OVERRIDDEN, {"web/values.yaml": "env: {MODE: safe}"}),
    "packing the subchart": (subchart(TAG), ARCHIVE | {OWN: None, "prod/charts/web/Chart.yaml": None}),
    "name inside a word": (
        subchart("env: {MODE: fast}", "prod/charts/eb", "eb") | {PARENT: "appVersion: «1|2»"},
        {"prod/charts/eb/values.yaml": "env: {MODE: safe}"},
    ),
}
ENDS = {
    "override of the faulty default": (subchart(TAG), {OVERRIDES: "web: {image: {tag: 3}}"}),
    "directory with another name": (
        subchart("env: {MODE: fast}", "prod/charts/frontend") | OVERRIDDEN,
        {"prod/charts/frontend/values.yaml": "env: {MODE: safe}"},
    ),
}


@pytest.mark.parametrize(("files", "reason"), REFUSED.values(), ids=REFUSED)
async def test_a_shared_or_possibly_unused_value_is_not_edited(files, reason):
    assert await Site(files).get_reason(RAISE) == reason


@pytest.mark.parametrize(("files", "label"), EDITED.values(), ids=EDITED)
async def test_the_edit_goes_to_the_chart_that_renders_the_workload(files, label):
    await build_site(files, label).check_fix(RAISE)


@pytest.mark.parametrize(("files", "commit"), STAYS.values(), ids=STAYS)
async def test_a_commit_that_does_not_reach_the_workload_keeps_the_pause(files, commit):
    assert not await ends_pause(files, commit)


@pytest.mark.parametrize(("files", "commit"), ENDS.values(), ids=ENDS)
async def test_a_fix_forward_ends_the_pause(files, commit):
    assert await ends_pause(files, commit)


async def test_a_subchart_named_like_the_release_does_not_hide_the_workloads_own():
    site = Site(subchart(VALUES) | subchart(DEFAULTS, "prod/charts/store", "store"))
    site.web["metadata"]["name"] = site.application["status"]["resources"][0]["name"] = "store-web"
    await site.check_fix(RAISE)


async def test_inline_values_of_the_parent_do_not_configure_a_subchart():
    site = Site(subchart("{}"), helm={"values": DEFAULTS})
    with pytest.raises(Refusal, match="no single value"):
        await site.compute(RAISE)


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ("archive beside the directory", "subchart web is present more than once"),
        ("disabled by a condition", "subchart web has a condition or tags"),
        ("disabled by a tag", "subchart web has a condition or tags"),
        ("global value", "a global value also holds"),
    ],
)
async def test_a_refusal_explains_why_the_subcharts_value_is_not_edited(case, message):
    with pytest.raises(Refusal, match=message):
        await Site(REFUSED[case][0]).compute(RAISE)
