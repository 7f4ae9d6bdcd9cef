"""Real Helm and Kustomize behind the renderer's HTTP API, with repositories on loopback."""

import asyncio
import hashlib
import io
import json
import tarfile

import aiohttp
import pytest
import yaml
from aiohttp import web
from aiohttp.test_utils import TestServer

from incident_commander._adapters.renderer import confine, downloads, sandbox
from incident_commander._adapters.renderer.client import RENDER_PATH, HttpRenderer
from incident_commander._adapters.renderer.kustomizations import parse_remote, split_repository
from incident_commander._adapters.renderer.local import LocalRenderer
from incident_commander._core.ports.renderer import (
    HelmRequest,
    KustomizeRequest,
    Parameter,
    RemoteChart,
    RenderFailure,
    RenderRefusal,
)
from incident_commander._processes.gateway.renderer import MAX_PENDING_REQUESTS, build_renderer_app
from incident_commander.errors import ConfigurationError
from tests.gitea import run_gitea

CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: %s\ndata:\n  v: %s\n"
HELM, KUSTOMIZE = HelmRequest("", "web", "shop"), KustomizeRequest("")
NOT_FETCHABLE, INVALID, OVER_LIMIT, UNAVAILABLE = RenderFailure
needs_landlock = pytest.mark.skipif(not confine.has_landlock(), reason="the kernel lacks Landlock")


def build_chart(expression=".Chart.Version", *, at="", name="app", version="1.0.0", dependencies=()):
    return {
        f"{at}Chart.yaml": {"apiVersion": "v2", "name": name, "version": version, "dependencies": list(dependencies)},
        f"{at}values.yaml": {"a": "default"},
        f"{at}templates/map.yaml": CONFIG_MAP % ("{{ .Chart.Name }}", "{{ " + expression + " | toJson }}"),
    }


def encode(content):
    return (
        content
        if isinstance(content, bytes)
        else (content if isinstance(content, str) else yaml.dump(content)).encode()
    )


def pack(files, links=None):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz", compresslevel=1) as tar:
        for path, target in (links or {}).items():
            link = tarfile.TarInfo(f"top/{path}")
            link.type, link.linkname = tarfile.SYMTYPE, str(target)
            tar.addfile(link)
        for path, content in files.items():
            member = tarfile.TarInfo(f"top/{path}")
            member.size = len(encode(content))
            tar.addfile(member, io.BytesIO(encode(content)))
    return archive.getvalue()


class Site:
    """A web server and registry. Only /listed and /v2/listed are allowed sources."""

    def __init__(self):
        self.pages, self.redirects, self.requests, self.url = {}, {}, [], ""

    async def handle(self, request):
        self.requests.append(request.path)
        if request.path.startswith("/v2/") and request.headers.get("Authorization") != "Bearer anonymous":
            return web.Response(status=401, headers={"WWW-Authenticate": f'Bearer realm="{self.url}/token",scope="x"'})
        if request.path in self.redirects:
            return web.Response(status=302, headers={"Location": self.redirects[request.path]})
        return web.Response(
            body=encode(self.pages.get(request.path, "")), status=200 if request.path in self.pages else 404
        )

    def publish(self, archives):
        entries = [{"dependencies": [{"version": "9.0.0"}], "urls": [f"{v}.tgz"], "version": v} for v in archives]
        self.pages["/listed/index.yaml"] = {
            "entries": {"app": entries, "other": [{"version": "1.99.0", "urls": ["x"]}]}
        }
        self.pages["/token"] = '{"token": "anonymous"}'
        self.pages["/v2/listed/app/tags/list"] = json.dumps({"tags": [*archives, "latest"]})
        for version, archive in archives.items():
            digest = f"sha256:{hashlib.sha256(archive).hexdigest()}"
            layer = {"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "digest": digest}
            self.pages[f"/listed/{version}.tgz"] = archive
            self.pages[f"/v2/listed/app/manifests/{version}"] = json.dumps({"layers": [layer]})
            self.redirects[f"/v2/listed/app/blobs/{digest}"] = f"/listed/{version}.tgz"

    def request_chart(self, version="1.2.0", scheme="http"):
        return HelmRequest(RemoteChart(f"{self.url.replace('http', scheme)}/listed", "app", version), "web", "shop")


@pytest.fixture
async def site():
    site, app = Site(), web.Application()
    site.publish({v: pack(build_chart(version=v)) for v in ("1.2.0", "1.10.0", "1.11.0-rc.1", "2.0.0")})
    app.router.add_get("/{path:.*}", site.handle)
    async with TestServer(app) as server:
        site.url = f"http://127.0.0.1:{server.port}"
        yield site
    assert all(path.startswith(("/listed/", "/v2/listed/", "/token")) for path in site.requests)


@pytest.fixture
async def client(render_tools, site):
    local = LocalRenderer(render_tools, [f"{site.url}/listed", f"{site.url}/v2/listed"])
    async with TestServer(build_renderer_app(local)) as server:
        yield HttpRenderer(str(server.make_url("")))


async def render(client, files, request):
    objects = await client.render({path: encode(content) for path, content in files.items()}, request)
    return {item["metadata"]["name"]: item["data"]["v"] for item in objects}


async def expect_refusal(client, files, request, failure, match=None):
    with pytest.raises(RenderRefusal, match=match) as caught:
        await render(client, files, request)
    assert caught.value.failure is failure, caught.value
    return str(caught.value)


async def test_helm_options_and_precedence(client):
    facts = (
        'list .Release.Name .Release.Namespace .Capabilities.KubeVersion.Minor (.Capabilities.APIVersions.Has "x/v1")'
    )
    files = build_chart(f"{facts} .Values", at="c/") | {"env/a,b.yaml": dict.fromkeys("bcd", "file")}
    parameters = Parameter("d", "p,q"), Parameter("e", "1"), Parameter("f", "1", True), Parameter("g", "{p,q}")
    layers = {"namePrefix": "1-"}, {"namePrefix": "2-"}
    request = HelmRequest(
        "c",
        "web",
        "shop",
        ("c/../env/a,b.yaml",),
        ("{c: inline, d: inline}",),
        parameters,
        "v1.29.3-eks-1",
        ("x/v1",),
        layers,
    )
    values = {"a": "default", "b": "file", "c": "inline", "d": "p,q", "e": 1, "f": "1", "g": ["p", "q"]}
    assert await render(client, files, request) == {"2-1-app": ["web", "shop", "29", True, values]}


@pytest.mark.parametrize("scheme", ["http", "oci"])
@pytest.mark.parametrize(("wanted", "expected"), [("1.2.0", "1.2.0"), ("1.x", "1.10.0"), ("", "2.0.0")])
async def test_remote_chart_is_fetched_once(client, site, scheme, wanted, expected):
    for _ in range(2):
        assert await render(client, {}, site.request_chart(wanted, scheme)) == {"app": expected}
        site.pages.clear()


async def test_missing_or_corrupt_chart(client, site):
    site.pages["/listed/1.2.0.tgz"] = "<html>"
    for version, scheme, message in [
        ("7.x", "http", "no chart"),
        ("1.2.0", "http", "tar.gz"),
        ("1.2.0", "oci", "digest"),
    ]:
        await expect_refusal(client, {}, site.request_chart(version, scheme), NOT_FETCHABLE, message)


async def test_nested_locked_and_vendored_dependencies(client, site):
    remote = {"name": "app", "version": "^1.0.0", "repository": f"{site.url}/listed"}
    files = build_chart(
        at="top/", name="top", dependencies=[{"name": "lib", "version": "*", "repository": "file://../lib"}]
    )
    files |= build_chart(at="lib/", name="lib", dependencies=[remote, remote | {"alias": "twin"}])
    request = HelmRequest("top", "web", "shop")
    assert await render(client, files, request) == {"top": "1.0.0", "lib": "1.0.0", "app": "1.10.0", "twin": "1.10.0"}
    files["lib/Chart.lock"] = {"dependencies": [remote | {"version": "1.2.0"}]}
    assert (await render(client, files, request))["app"] == "1.2.0"
    files["lib/Chart.lock"] = {"dependencies": [remote | {"version": "2.0.0"}]}
    await expect_refusal(client, files, request, INVALID, "^lib/Chart.lock")
    files["lib/charts/app-1.5.0.tgz"] = pack(build_chart(version="1.5.0"))
    assert (await render(client, files, request))["app"] == "1.5.0"


@needs_landlock
async def test_kustomize_components_charts_and_remote_references(client, site):
    site.publish(
        {
            "1.2.0": pack(
                build_chart("print .Values.a .Capabilities.KubeVersion.Minor")
                | {"values.schema.json": json.dumps({"$ref": f"{site.url}/private"})}
            )
        }
    )
    site.pages["/listed/plain.yaml"] = CONFIG_MAP % ("plain", "a")
    site.pages["/listed/repo/-/archive/v1/repo.tar.gz"] = pack(
        {"base/kustomization.yaml": {"resources": [f"{site.url}/listed/plain.yaml"]}}
    )
    files = {
        "prod/kustomization.yaml": {
            "resources": [f"{site.url}/listed/repo//base?ref=v1", "../shared.yaml"],
            "components": ["../prefix"],
            "helmCharts": [
                {"name": "app", "repo": f"{site.url}/listed", "version": "1.2.0", "valuesInline": {"a": "k"}}
            ],
        },
        "prefix/kustomization.yaml": {"kind": "Component", "namePrefix": "p-"},
        "shared.yaml": CONFIG_MAP % ("shared", "b"),
    }
    assert await render(client, files, KustomizeRequest("prod", "1.29.0")) == {
        "p-plain": "a",
        "p-shared": "b",
        "p-app": "k29",
    }


async def test_base_and_chart_from_real_gitea(render_tools, tmp_path):
    with run_gitea(tmp_path) as gitea:
        repository = await gitea.create_repository("bases")
        sha = await repository.push(
            {"b/kustomization.yaml": "resources: [m.yaml]", "b/m.yaml": CONFIG_MAP % ("m", "a")}, "add"
        )
        renderer = LocalRenderer(render_tools, [gitea.url])
        for suffix in ("//b?ref=main", f".git/b?ref={sha}", "/b"):
            assert await render(
                renderer, {"kustomization.yaml": {"resources": [repository.url + suffix]}}, KUSTOMIZE
            ) == {"m": "a"}
        archive, registry = tmp_path / "app.tgz", gitea.url.replace("http", "oci") + "/acme"
        archive.write_bytes(pack(build_chart(version="1.0.0+b")))
        login = "--plain-http", "--username=acme", f"--password={gitea.token}"
        push = await asyncio.create_subprocess_exec(
            render_tools / "helm", "push", archive, registry, *login, env={"HOME": str(tmp_path)}
        )
        assert await push.wait() == 0
        index, headers = f"{gitea.url}/api/packages/acme/helm", {"Authorization": f"token {gitea.token}"}
        async with aiohttp.request(
            "POST", f"{index}/api/charts", data=archive.read_bytes(), headers=headers
        ) as response:
            assert response.ok
        for url in (registry, index):
            assert await render(renderer, {}, HelmRequest(RemoteChart(url, "app", "1.x"), "web", "shop")) == {
                "app": "1.0.0+b"
            }


@pytest.mark.parametrize(
    "reference",
    [
        "github.com/a/b/c/d",
        "git@github.com:a/b.git/c/d",
        "ssh://git@github.com:22/a/b//c/d",
        "git::https://github.com/a/b.git//c/d",
    ],
)
def test_remote_base_spellings(reference):
    assert list(map(str, split_repository(parse_remote(f"{reference}?ref=x/1")))) == [
        "https://github.com/a/b",
        "x/1",
        "c/d",
    ]


@pytest.mark.parametrize(
    "path", ["/private", "/listed-not", "/listed/../private", "/listed/%2e%2e/private", "/listed/..%2fprivate"]
)
async def test_unlisted_source_is_never_requested(client, site, path):
    url = site.url + path
    site.publish({"1.2.0": pack(build_chart(dependencies=[{"name": "x", "repository": url}])), "2.0.0": b""})
    site.redirects["/listed/2.0.0.tgz"] = url
    site.pages["/listed/index.yaml"]["entries"]["app"].append({"version": "3.0.0", "urls": [url]})
    site.pages["/listed/repo/archive/v1.tar.gz"] = pack({"kustomization.yaml": {"resources": [f"{url}/a.yaml"]}})
    for version in ("1.2.0", "2.0.0", "3.0.0"):
        await expect_refusal(client, {}, site.request_chart(version), NOT_FETCHABLE, "gitOps.renderer.sources")
    files = {"kustomization.yaml": {"resources": [f"{site.url}/listed/repo?ref=v1"]}}
    await expect_refusal(client, files, KUSTOMIZE, NOT_FETCHABLE, "gitOps.renderer.sources")


def build_generator(path):
    """Return a kustomization with a reference that only Kustomize itself sees."""
    generator = {
        "apiVersion": "builtin",
        "kind": "ConfigMapGenerator",
        "metadata": {"name": "m"},
        "files": [f"v={path}"],
    }
    return {"kustomization.yaml": {"generators": ["g.yaml"]}, "g.yaml": generator, "inside": "text"}


@needs_landlock
async def test_kernel_denies_network_and_outside_files(client, site, tmp_path):
    (tmp_path / "outside").write_text("private")
    assert list((await render(client, build_generator("inside"), KUSTOMIZE)).values()) == ["text"]
    await expect_refusal(client, build_generator(tmp_path / "outside"), KUSTOMIZE, INVALID, "permission denied")
    await expect_refusal(client, build_generator(f"{site.url}/listed/index.yaml"), KUSTOMIZE, NOT_FETCHABLE)
    assert not site.requests


async def test_kustomize_restricts_reads_without_landlock(render_tools, tmp_path, monkeypatch):
    monkeypatch.setattr(confine, "has_landlock", lambda: False)
    renderer = LocalRenderer(render_tools)
    (tmp_path / "outside").write_text("private")
    assert await render(renderer, build_generator("inside"), KUSTOMIZE)
    await expect_refusal(renderer, build_generator(tmp_path / "outside"), KUSTOMIZE, INVALID, "is not in or below")
    await expect_refusal(
        renderer, {"kustomization.yaml": {"helmCharts": [{"name": "a"}]}}, KUSTOMIZE, INVALID, "Landlock"
    )


async def test_outside_paths_are_refused(client, site, tmp_path):
    for version, path in (("1.0.0", "../outside"), ("2.0.0", str(tmp_path / "outside"))):
        site.publish({version: pack(build_chart() | {path: ""})})
        for files, request in [
            ({path: ""}, HELM),
            ({}, site.request_chart(version)),
            ({}, HelmRequest(path, "web", "shop")),
            ({}, KustomizeRequest(path)),
            (build_chart(), HelmRequest("", "web", "shop", (path,))),
            (build_chart(dependencies=[{"name": "x", "repository": f"file://{path}"}]), HELM),
            ({"kustomization.yaml": {"patches": [{"path": path}]}}, KUSTOMIZE),
            ({"kustomization.yaml": {"secretGenerator": [{"files": [f"k={path}"]}]}}, KUSTOMIZE),
        ]:
            await expect_refusal(client, files, request, INVALID, "outside the repository")


async def test_links_and_schema_references_are_not_followed(client, site, tmp_path):
    (tmp_path / "outside").write_text("private")
    files = build_chart('.Files.Get "link"') | {"values.schema.json": json.dumps({"$ref": f"{site.url}/private"})}
    site.publish({"1.2.0": pack(files, {"link": tmp_path / "outside"})})
    assert await render(client, {}, site.request_chart()) == {"app": ""}


@needs_landlock
async def test_values_schema_is_enforced_unless_it_is_outside(client, tmp_path):
    schema = tmp_path / "schema.json"
    schema.write_text('{"required": ["absent"]}')
    files = build_chart() | {"values.schema.json": schema.read_text()}
    await expect_refusal(client, files, HELM, INVALID, "absent")
    assert await render(client, files, HelmRequest("", "web", "shop", skip_schema_validation=True))
    assert await render(client, files | {"values.schema.json": json.dumps({"$ref": schema.as_uri()})}, HELM)


async def test_plugins_flags_and_environment_are_unavailable(client, monkeypatch):
    function = {"name": "f", "annotations": {"config.kubernetes.io/function": "exec: {path: ./inside}"}}
    files = build_generator("") | {"g.yaml": {"apiVersion": "x/v1", "kind": "F", "metadata": function}}
    await expect_refusal(client, files, KUSTOMIZE, INVALID, "plugins disabled")
    await expect_refusal(client, build_chart(), HelmRequest("", "--help", "shop"), INVALID, "release name")
    monkeypatch.setenv("HELM_NAMESPACE", "inherited")
    assert await render(client, build_chart(".Release.Namespace"), HelmRequest("", "web", "")) == {"app": "default"}


@pytest.mark.parametrize(
    ("files", "message"),
    [
        (build_chart('repeat 700000000 "x" | len'), "memory"),
        (build_chart('repeat 17000000 "x"'), "output"),
        (build_chart(dependencies=[{"name": "app", "repository": "file://."}]), "cycle"),
        (dict.fromkeys(map(str, range(17)), bytes(1 << 20)), "16 MiB"),
    ],
)
async def test_limits(client, files, message):
    await expect_refusal(client, files, HELM, OVER_LIMIT, message)


async def test_download_limits(client, site, monkeypatch):
    site.publish({"1.2.0": pack({"zeros": bytes(65 << 20)})})
    await expect_refusal(client, {}, site.request_chart(), OVER_LIMIT, "archive")
    monkeypatch.setattr(downloads, "MAX_DOWNLOAD_BYTES", 10)
    await expect_refusal(client, {}, site.request_chart("2.0.0"), OVER_LIMIT, "index.yaml")


async def test_slow_template_is_stopped_and_its_files_are_removed(client, monkeypatch, tmp_path):
    monkeypatch.setattr(sandbox, "MAX_TOOL_SECONDS", 1)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    files = build_chart() | {"templates/loop.yaml": "{{ range until 9999 }}" * 3 + "{{ end }}" * 3}
    await expect_refusal(client, files, HELM, OVER_LIMIT, "1 s")
    assert not list(tmp_path.iterdir())


async def test_error_is_redacted(client):
    files = build_chart('fail "cannot use postgres://app:hunter2pass@db/shop"')
    assert "hunter2pass" not in await expect_refusal(client, files, HELM, INVALID, "templates/map.yaml")


async def test_busy_stopped_or_incomplete_renderer_is_unavailable(tmp_path):
    barrier = asyncio.Barrier(MAX_PENDING_REQUESTS + 1)

    class Blocked:
        async def render(self, files, request):
            await barrier.wait()
            await barrier.wait()
            return []

    async with TestServer(build_renderer_app(Blocked())) as server:
        url = str(server.make_url(""))
        async with aiohttp.request("POST", server.make_url(RENDER_PATH), data="{}") as response:
            assert response.status == 400
        pending = asyncio.gather(*(HttpRenderer(url).render({}, HELM) for _ in range(MAX_PENDING_REQUESTS)))
        await barrier.wait()
        await expect_refusal(HttpRenderer(url), {}, HELM, UNAVAILABLE, "503")
        await barrier.wait()
        await pending
    await expect_refusal(HttpRenderer(url), {}, HELM, UNAVAILABLE)
    await expect_refusal(LocalRenderer(tmp_path), build_chart(), HELM, UNAVAILABLE)


@pytest.mark.parametrize(
    "source", ["charts.example", "https://", "https://*.example", "https://a:b@c.example", "http://a:b"]
)
def test_invalid_source(source):
    with pytest.raises(ConfigurationError):
        downloads.Downloads([source])
