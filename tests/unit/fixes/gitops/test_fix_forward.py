"""Which commits end a pause, for each repository layout."""

from types import SimpleNamespace

import pytest

from incident_commander._fixes.gitops.culprit import has_fix, retains_fault
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.fix_forward import identify_fixed_fields, list_changed_faults
from incident_commander._fixes.gitops.layers import Layer, Role
from incident_commander._fixes.gitops.source import resolve_source
from incident_commander.api.causes import Cause
from tests.unit.fixes.gitops.test_change import BASE, CHART, KUSTOMIZE, OVERLAY, REMOTE_CHART, ROLLBACK, URL, WEB, Site

POD = (
    WEB.replace("web:2", "web:«1|2»")
    + """          args: [--fast]
          env: [{name: A, valueFrom: {configMapKeyRef: {name: config, key: used}}}]
        - {name: proxy, image: 'proxy:1'}
"""
)
PLAIN = {"prod/web.yaml": POD, "prod/c.yaml": "kind: ConfigMap\nmetadata: {name: config}\ndata: {used: a, spare: b}"}
GENERATOR = "configMapGenerator: [{name: config, literals: [used=a], options: {labels: {team: red}}}]"
GENERATED = {"prod/web.yaml": POD, KUSTOMIZE: f"resources: [web.yaml]\n{GENERATOR}"}
OVERRIDE = BASE | {KUSTOMIZE: OVERLAY + "images: [{name: web, newTag: '«1|2»'}]"}
HELM = CHART | {
    "prod/templates/web.yaml": "a template",
    "prod/values.yaml": """image: {repository: web, tag: «1|2», pullPolicy: Always}
replicaCount: 3
podLabels: {env: prod}
env: {MODE: fast}
metrics: {image: {tag: v7}}
""",
}
PINNED = {"prod/Chart.yaml": "appVersion: «1|2»", "prod/values.yaml": "replicaCount: 3\nmetrics: {image: {tag: v7}}"}
PINNED_SUBCHART = {"prod/Chart.yaml": "name: shop"} | {
    path.replace("prod", "prod/charts/web"): text for path, text in PINNED.items()
}
UMBRELLA = CHART | {
    "prod/charts/web/Chart.yaml": "name: web",
    "prod/charts/web/values.yaml": "image: {tag: «1|2»}\nenv: {MODE: fast}\nreplicaCount: 3",
    "prod/charts/cache/Chart.yaml": "name: cache",
    "prod/charts/cache/values.yaml": "image: {tag: v7}",
}
DEFAULTS = "image: {tag: latest}\nenv: {MODE: fast}"
OVERRIDDEN = UMBRELLA | {"prod/values.yaml": "web: {image: {tag: «1|2»}}", "prod/charts/web/values.yaml": DEFAULTS}
ALIASED = {
    "prod/Chart.yaml": "dependencies: [{name: service, alias: web, repository: 'file://../service'}]",
    "prod/values.yaml": "web: {image: {tag: «1|2»}}",
    "service/Chart.yaml": "name: service",
    "service/values.yaml": DEFAULTS,
}
CRASH, MISSING, OOM = Cause.CRASH_AFTER_ROLLOUT, Cause.IMAGE_NOT_FOUND, Cause.MEMORY_LIMIT_TOO_LOW
ANY, STARTED = {CRASH, MISSING, OOM}, {CRASH, OOM}


@pytest.mark.parametrize(
    ("files", "old", "new", "causes"),
    [
        (PLAIN, "web:2", "web:1", ANY),
        (PLAIN, "web:2", "web:3", ANY),
        (PLAIN, "--fast", "--safe", STARTED),
        (PLAIN, "used: a", "used: z", STARTED),
        (PLAIN, "128Mi", "1Gi", {OOM}),
        (PLAIN, "      containers:", "      imagePullSecrets: [{name: a}]\n      containers:", {MISSING}),
        (PLAIN, "replicas: 3", "replicas: 4", ()),
        (PLAIN, "metadata: {", "metadata: {labels: {env: prod}, ", ()),
        (PLAIN, "  template:", "  template:\n    metadata: {labels: {image: new}}", ()),
        (PLAIN, "proxy:1", "proxy:2", ()),
        (PLAIN, "spare: b", "spare: z", ()),
        (GENERATED, "used=a", "used=z", STARTED),
        (GENERATED, "red", "blue", ()),
        (GENERATED, "resources: [", "images: [{name: web, newTag: '3'}]\nresources: [", ANY),
        (GENERATED, "resources: [", "images: [{name: web, newTag: '2'}]\nresources: [", ()),
        (OVERRIDE, "'2'", "'3'", ANY),
        (OVERRIDE, "web:2", "web:3", ()),
        (OVERRIDE, "images:", "replicas: [{name: web, count: 9}]\nimages:", ()),
        (HELM, "tag: 2", "tag: 3", ANY),
        (HELM, "repository: web", "repository: mirror/web", ANY),
        (HELM, "fast", "safe", STARTED),
        (HELM, "Count: 3", "Count: 4", ()),
        (HELM, "env: prod", "env: live", ()),
        (HELM, "Always", "IfNotPresent", ()),
        (HELM, "v7", "v8", ()),
        (HELM, "a template", "a label", ()),
        (UMBRELLA, "tag: 2", "tag: 3", ANY),
        (UMBRELLA, "fast", "safe", STARTED),
        (UMBRELLA, "Count: 3", "Count: 4", ()),
        (UMBRELLA, "v7", "v8", ()),
        (OVERRIDDEN, "fast", "safe", STARTED),
        (OVERRIDDEN, "latest", "stable", ()),
        (ALIASED, "fast", "safe", STARTED),
        (ALIASED, "latest", "stable", ()),
        (PINNED, "Version: 2", "Version: 3", ANY),
        (PINNED, "Count: 3", "Count: 4", ()),
        (PINNED, "v7", "v8", ()),
        (PINNED, "metrics:", "image: {tag: 3}\nmetrics:", STARTED),
        (PINNED, "metrics:", "web: {image: {tag: 3}}\nmetrics:", STARTED),
        (PINNED_SUBCHART, "v7", "v8", ()),
        (PINNED_SUBCHART, "metrics:", "image: {tag: 3}\nmetrics:", STARTED),
    ],
)
async def test_a_commit_is_a_possible_fix_only_for_the_causes_that_it_can_fix(files, old, new, causes):
    site = Site(files)
    fixed_fields = (await site.compute(ROLLBACK)).fixed_fields
    edited = {path: text.replace(old, new) for path, text in site.bad.items()}
    assert edited != site.bad
    site.push(edited)
    source = await resolve_source(site, site.web)
    for cause in ANY:
        hold = SimpleNamespace(revision=site.culprit, fixed_fields=fixed_fields, cause=cause)
        assert await has_fix(site.forge, source, [site.web], hold) == (cause in causes), cause


@pytest.mark.parametrize(("section", "ends"), [("metrics", False), ("web", True)])
async def test_after_a_faulty_version_pin_only_the_main_containers_image_is_a_possible_fix(section, ends):
    application = "kind: Application\nmetadata: {name: shop}\nspec: {source: {targetRevision: «1.0.0|2.0.0», helm: {}}}"
    site = Site({"apps/shop.yaml": application}, **REMOTE_CHART)
    site.track(site.application, "root", {"source": {"repoURL": URL, "path": "apps"}})
    fixed_fields = (await site.compute(ROLLBACK)).fixed_fields
    values = f"{{valuesObject: {{{section}: {{image: {{tag: v8}}}}}}}}"
    site.push({path: text.replace("{}", values) for path, text in site.bad.items()})
    hold = SimpleNamespace(revision=site.culprit, fixed_fields=fixed_fields, cause=CRASH)
    assert await has_fix(site.forge, await resolve_source(site, site.web), [site.web], hold) == ends


@pytest.mark.parametrize(
    ("files", "old", "new", "causes"),
    [
        (PLAIN, "web:2", "web:3", ANY),
        (PLAIN, "128Mi", "1Gi", {OOM}),
        (PLAIN, "--fast", "--verbose", ()),
        (PLAIN, "used: a", "used: z", ()),
        (PLAIN, "proxy:1", "proxy:2", ()),
        (GENERATED, "used=a", "used=z", ()),
        (OVERRIDE, "'2'", "'3'", ANY),
        (HELM, "tag: 2", "tag: 3", ANY),
        (HELM, "fast", "safe", ()),
        (UMBRELLA, "tag: 2", "tag: 3", ANY),
        (PINNED, "Version: 2", "Version: 3", ANY),
    ],
)
async def test_only_a_change_of_the_failed_values_ends_a_pause(files, old, new, causes):
    site = Site(files)
    fixed_fields = (await site.compute(ROLLBACK)).fixed_fields
    site.push({path: text.replace(old, new) for path, text in site.bad.items()})
    source = await resolve_source(site, site.web)
    for cause in ANY:
        hold = SimpleNamespace(revision=site.culprit, fixed_fields=fixed_fields, cause=cause)
        assert await retains_fault(site.forge, source, [site.web], hold) == (cause not in causes), cause


@pytest.mark.parametrize(("text", "is_fixed"), [("log debug;\nworkres 2;", False), ("log info;\nworkers 8;", True)])
def test_fault_in_a_file_remains_until_its_own_line_changes(text, is_fixed):
    config = {"kind": "ConfigMap", "metadata": {"name": "web"}}
    faulty, fixed, newer = (
        [Layer(Role.FIELDS, Node("config.yaml", (0,), config | {"data": {"web.conf": content}}))]
        for content in ("log info;\nworkres 2;", "log info;\nworkers 2;", text)
    )
    faults = identify_fixed_fields(config, faulty, fixed)
    assert (list_changed_faults(config, faulty, newer, faults) == set(faults)) is is_fixed
