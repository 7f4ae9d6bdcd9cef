"""Which edits to a chart's templates end a pause."""

import re
import textwrap
from types import SimpleNamespace

import pytest

from incident_commander._fixes.gitops.culprit import has_fix
from incident_commander._fixes.gitops.source import resolve_source
from tests.unit.fixes.gitops.test_change import CHART, ROLLBACK, Site
from tests.unit.fixes.gitops.test_fix_forward import ANY, MISSING, OOM, STARTED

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
async def test_a_template_edit_is_a_possible_fix_only_for_the_causes_that_it_can_fix(old, new, causes, newline):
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


VALUES, OTHER = "prod/values.yaml", "prod/templates/other.yaml"
POD = """kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  template:
    spec:
      containers:
        - name: {{ .Chart.Name }}
"""
MODE = "- {name: MODE, value: fast}\n"
EDIT = "          args: [⟦fast¦safe⟧]\n"


def build_template(container, volumes=""):
    return f"{POD}{textwrap.indent(container, ' ' * 10)}\n      volumes: [{volumes}]\n"


async def ends_pause(files, containers=("web",)):
    """Judge the commit that ``⟦old¦new⟧`` marks, while the live workload is rolled back."""
    files = FILES | files | {VALUES: f"{FILES[VALUES]}\n{files.get(VALUES, '')}"}
    old, new = (
        {path: re.sub(r"(?s)⟦(.*?)¦(.*?)⟧", side, text) for path, text in files.items()} for side in (r"\1", r"\2")
    )
    site = Site(old)
    hold = SimpleNamespace(revision=site.culprit, fixed_fields=(await site.compute(ROLLBACK)).fixed_fields, cause=OOM)
    site.web["spec"]["template"]["spec"]["containers"] = [{"name": name, "image": "web:1"} for name in containers]
    site.push(Site(new).bad)
    return await has_fix(site.forge, await resolve_source(site, site.web), [site.web], hold)


@pytest.mark.parametrize(
    ("container", "files"),
    [
        ("resources: {limits: {memory: ⟦1Gi¦1024Mi⟧, cpu: ⟦0.5¦500m⟧}}", {}),
        ("envFrom: [{secretRef: {name: db⟦¦, optional: false⟧}}]", {}),
        ("env: [{name: IP, valueFrom: {fieldRef: {⟦apiVersion: v1, ¦⟧fieldPath: status.podIP}}}]", {}),
        ("image: web:⟦{{ .Values.image.tag }}¦2⟧", {}),
        ("args: [⟦{{ .Values.mode }}¦fast⟧]", {VALUES: "mode: fast"}),
        ("args:\n⟦¦{{ if .Values.config.a }}⟧\n- -a\n⟦¦{{ end }}⟧", {VALUES: "⟦¦config: {a: true}⟧"}),
        ("image: web:{{ .Values.image.⟦tag¦version⟧ }}", {VALUES: "⟦¦image: {repository: web, version: 2}⟧"}),
        ("args: [⟦--port=80¦--port, '80'⟧]", {}),
        ("command: [app⟦, serve]¦]\nargs: [serve]⟧", {}),
        ("args:\n- |\n  ⟦¦# Starts the server.\n  ⟧serve", {}),
        ("env:\n⟦{{ if .Values.a }}¦⟧\n" + MODE + "⟦{{ end }}¦⟧", {}),
        ("env:\n⟦¦{{ if .Values.a }}⟧\n" + MODE + "⟦{{ if .Values.a }}¦⟧\n- name: B\n{{ end }}", {}),
        ("env:\n⟦" + MODE + "¦{{ toYaml .Values.env }}⟧", {VALUES: f"⟦¦env:\n{MODE}⟧"}),
        ("env:\n⟦{{ toYaml .Values.env }}¦" + MODE + "⟧", {VALUES: f"⟦env:\n{MODE}¦⟧"}),
        (f"⟦env:\n{MODE}¦envFrom: [configMapRef: {{name: settings}}]⟧", {OTHER: "data: {⟦¦MODE: fast⟧}"}),
    ],
)
async def test_a_refactoring_keeps_the_pause(container, files):
    assert not await ends_pause({PATH: build_template(container), **files})


@pytest.mark.parametrize(
    ("container", "files"),
    [
        ("args:\n- serve\n⟦¦# ⟧- --legacy", {}),
        ("args: [⟦db¦db.prod⟧]", {}),
        ("env: [{name: CACHE, value: '⟦true¦false⟧'}]", {VALUES: "debug: false"}),
        ("env: [{name: ⟦DB¦DB_HOST⟧, value: db}]", {}),
        ("image: web:⟦{{ .Values.image.tag }}¦3⟧", {}),
        ("⟦¦env: {{ toJson .Values.env }}⟧", {VALUES: f"⟦¦env:\n{MODE}⟧"}),
    ],
)
async def test_a_fix_that_resembles_a_refactoring_ends_the_pause(container, files):
    assert await ends_pause({PATH: build_template(container), **files})


@pytest.mark.parametrize(
    ("mounted", "volume", "ends"),
    [
        ("tls", "{name: tls, secret: {secretName: ⟦old¦new⟧}}", True),
        ("tls", "{name: proxy, secret: {secretName: ⟦old¦new⟧}}", False),
        ("⟦tls¦certs⟧", "{name: ⟦tls¦certs⟧, secret: {secretName: old}}", False),
    ],
)
async def test_a_volume_ends_the_pause_only_if_the_container_gets_other_files(mounted, volume, ends):
    template = build_template(f"volumeMounts: [{{name: {mounted}, mountPath: /etc/tls}}]", volume)
    assert await ends_pause({PATH: template}) is ends


@pytest.mark.parametrize(
    "files",
    [
        {PATH: '{{ include "library.deployment" . }}', OTHER: POD + EDIT},
        {PATH: "{{ if .Values.a }}\n" + POD + "{{ else }}\n" + POD + EDIT + "{{ end }}"},
        {PATH: POD.replace("containers:", "containers:⟦¦\n        - {name: {{ .Values.agent }}, args: [run]}⟧")},
        {PATH: POD.replace("{{ .Release.Name }}", "web⟦¦\n  labels: {team: a}⟧"), OTHER: POD + EDIT},
    ],
)
async def test_an_edit_that_may_concern_another_workload_or_container_keeps_the_pause(files):
    assert not await ends_pause(files)


@pytest.mark.parametrize(("containers", "ends"), [(("proxy", "web"), False), (("web", "proxy"), True)])
async def test_a_sidecar_that_comes_first_keeps_the_pause(containers, ends):
    assert await ends_pause({PATH: POD + EDIT}, containers) is ends
