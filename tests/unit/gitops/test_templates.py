"""Which edits to a chart's templates end a pause."""

from types import SimpleNamespace

import pytest

from incident_commander.gitops.culprit import has_fix
from incident_commander.gitops.source import resolve_source
from tests.unit.gitops.test_change import CHART, ROLLBACK, Site
from tests.unit.gitops.test_fix_forward import ANY, MISSING, OOM, STARTED

PATH = "prod/templates/deployment.yaml"
TEMPLATE = """{{- if .Values.enabled }}
{{/* The web tier,
     if enabled. */}}
kind: Deployment
metadata:
  name: {{ include "shop.name" . }}
  labels: {{- include "shop.labels" . | nindent 4 }}
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: {{ .Chart.Name }}
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default "1" }}"
          args:
            - --legacy
            - --port=80
          resources:
            limits:
              memory: {{ .Values.memory }}
          env:
            {{- if .Values.debug }}
            - name: TRACE
              value: verbose
            {{- end }}
            - name: MODE
              value: fast
        - name: proxy
          image: proxy:1
{{- end }}
"""
FILES = CHART | {PATH: TEMPLATE, "prod/values.yaml": "image: {repository: web, tag: «1|2»}"}


async def list_fixed_causes(files, path, old, new):
    site = Site(files)
    fixed_fields = (await site.compute(ROLLBACK)).fixed_fields
    assert old in site.bad[path]
    site.push({path: site.bad[path].replace(old, new)})
    source = await resolve_source(site, site.web)
    holds = (SimpleNamespace(revision=site.culprit, fixed_fields=fixed_fields, cause=cause) for cause in ANY)
    return {hold.cause for hold in holds if await has_fix(site.forge, source, [site.web], hold)}


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("old", "new", "causes"),
    [
        ("fast", "safe", STARTED),
        ("env:", "env:\n            - name: QUEUE\n              value: {{ .Values.queue }}", STARTED),
        ("- --legacy", "", STARTED),
        ("{{ .Values.memory }}", "1Gi", {OOM}),
        ("containers:", "imagePullSecrets: [{name: a}]\n      containers:", {MISSING}),
        ("{{ .Values.memory }}", "128Mi", ()),
        ("fast", '{{ .Values.mode | default "fast" }}', ()),
        ("fast", "'fast'  # a comment", ()),
        ("verbose", "quiet", ()),
        (".Values.image.tag", "$.Values.image.tag", ()),
        ("replicas: 3", "replicas: 4", ()),
        ("proxy:1", "proxy:2", ()),
        ("containers:", "containers:\n        - {name: agent, image: 'agent:1'}", ()),
        ("value: fast", "value: [", ()),
    ],
)
async def test_a_template_edit_ends_a_pause_only_for_the_causes_that_it_can_fix(old, new, causes, newline):
    files = FILES | {PATH: TEMPLATE.replace("\n", newline)}
    assert await list_fixed_causes(files, PATH, old, new) == set(causes)


@pytest.mark.parametrize(
    ("old", "new", "own"),
    [
        ('name" . }}', 'name" . }}-worker', STARTED),
        ("nindent 4 }}", "nindent 4 }}\n    component: worker", STARTED),
        ("{{ .Chart.Name }}", "worker", STARTED),
        ("Deployment", "StatefulSet", STARTED),
        ("shop.name", "worker.name", ()),
        ("replicas: 3", "replicas: [", ()),
    ],
)
async def test_only_the_template_that_renders_the_workload_ends_its_pause(old, new, own):
    other = "prod/templates/worker.yaml"
    files = FILES | {other: TEMPLATE.replace(old, new)}
    assert not await list_fixed_causes(files, other, "fast", "safe")
    assert await list_fixed_causes(files, PATH, "fast", "safe") == set(own)


async def test_a_parent_charts_template_does_not_end_a_subcharts_pause():
    subchart = {path.replace("prod", "prod/charts/web"): text for path, text in FILES.items()}
    files = subchart | {"prod/Chart.yaml": "name: shop", PATH: TEMPLATE}
    assert not await list_fixed_causes(files, PATH, "fast", "safe")
    assert await list_fixed_causes(files, PATH.replace("prod", "prod/charts/web"), "fast", "safe") == STARTED
