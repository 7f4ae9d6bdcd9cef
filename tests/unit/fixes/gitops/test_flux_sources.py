"""Flux's sources are followed to git, or named in the refusal."""

import pytest

from incident_commander._fixes.gitops.flux_sources import ARTIFACT_GENERATOR, EXTERNAL_ARTIFACT, HELM_CHART
from incident_commander._fixes.gitops.source import GIT_REPOSITORY, HELM_RELEASE, KUSTOMIZATION, resolve_source
from incident_commander.errors import Refusal

OLD, NEW, NEWEST = (digit * 40 for digit in "123")
DIGEST, OTHER_DIGEST = (f"latest@sha256:{digit * 64}" for digit in "ab")
GIT = {"kind": "GitRepository", "name": "web"}
MONOREPO = {"@git/apps/base/**": "base/", "@git/apps/prod/**": "prod/"}


class Flux:
    """A cluster whose objects are called shop/web by default."""

    def __init__(self):
        self.objects = []
        self.web = {"kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"}}
        spec = {"url": "https://git.example/a/b", "ref": {"branch": "main"}}
        self.add(GIT_REPOSITORY, spec, artifact={"revision": f"main@sha1:{NEWEST}"})

    def add(self, kind, spec, child=None, name="web", **status):
        if child:
            child["metadata"]["labels"] = {f"{kind.group}/name": name, f"{kind.group}/namespace": "shop"}
            status["inventory"] = {"entries": [{"id": f"shop_web_g_{child['kind']}"}]}
        self.objects.append(kind.body(metadata={"name": name, "namespace": "shop"}, spec=spec, status=status))
        return self.objects[-1]

    def generate(self, copies, path="./prod", origin="@git", **status):
        copy = [{"from": source, "to": f"@artifact/{target}"} for source, target in copies.items()]
        sources = [GIT | {"alias": "git"}, {"alias": "oci", "kind": "OCIRepository", "name": "web"}]
        outputs = [{"name": "web", "originRevision": origin, "copy": copy}]
        self.add(ARTIFACT_GENERATOR, {"sources": sources, "artifacts": outputs})
        artifact = {"revision": DIGEST, "metadata": {"org.opencontainers.image.revision": f"main@sha1:{NEW}"}}
        self.add(EXTERNAL_ARTIFACT, {"sourceRef": GIT | {"kind": "ArtifactGenerator"}}, artifact=artifact)
        spec = {"path": path, "sourceRef": GIT | {"kind": "ExternalArtifact"}}
        self.add(KUSTOMIZATION, spec, self.web, **{"lastAttemptedRevision": DIGEST} | status)
        return self

    async def list(self, kind):
        return [obj for obj in self.objects if obj["kind"] == kind.kind]

    async def get(self, kind, namespace, name):
        return next(obj for obj in await self.list(kind) if obj["metadata"]["name"] == name)

    async def resolve(self):
        return await resolve_source(self, self.web)


@pytest.mark.parametrize(
    ("copies", "path"),
    [
        (MONOREPO, "./prod"),
        ({"@git/apps/prod/**": ""}, "./"),
        ({"@git/apps/": "x"}, "x/apps/prod"),
        ({"@git/**": ""}, "apps/prod"),
    ],
)
async def test_an_artifact_leads_to_its_directory_and_commit(copies, path):
    flux = Flux().generate(copies, path)
    flux.add(KUSTOMIZATION, {"path": "apps/staging", "sourceRef": GIT}, name="staging")
    source = await flux.resolve()
    assert (source.path, source.revision, source.fetched, source.shared_paths) == (
        "apps/prod",
        NEW,
        NEW,
        {"apps/staging"},
    )


@pytest.mark.parametrize(
    ("status", "revision"),
    [
        ({}, ""),
        ({"lastAppliedRevision": OTHER_DIGEST, "lastAppliedOriginRevision": f"main@sha1:{OLD}"}, OLD),
        ({"history": [{"metadata": {"revision": OTHER_DIGEST, "originRevision": f"main@sha1:{OLD}"}}]}, OLD),
    ],
)
async def test_a_newer_artifact_is_not_taken_as_applied(status, revision):
    assert (
        await Flux().generate(MONOREPO, lastAttemptedRevision=OTHER_DIGEST, **status).resolve()
    ).revision == revision


@pytest.mark.parametrize(
    ("copies", "options", "problem"),
    [
        (MONOREPO | {"@oci/**": "x/"}, {}, "combines several sources"),
        (MONOREPO | {"@git/env/a.yaml": "prod/a.yaml"}, {}, "rearranges"),
        (MONOREPO, {"path": "."}, "rearranges"),
        (MONOREPO, {"origin": ""}, 'set originRevision: "@git"'),
        ({"@oci/**": ""}, {}, "OCIRepository/shop/web, which is not a git repository"),
    ],
)
async def test_an_unsupported_artifact_is_named(copies, options, problem):
    with pytest.raises(Refusal, match=problem):
        await Flux().generate(copies, **options).resolve()


async def test_the_unsupported_source_of_a_parent_is_named():
    flux = Flux()
    flux.add(KUSTOMIZATION, {"sourceRef": GIT | {"kind": "Bucket"}}, flux.add(HELM_RELEASE, {}, flux.web))
    with pytest.raises(Refusal, match="Kustomization/shop/web reads Bucket/shop/web"):
        await flux.resolve()


@pytest.mark.parametrize(
    ("strategy", "packaged", "is_pinned", "fetched"),
    [("Revision", NEWEST, False, NEWEST), ("Revision", OLD, False, ""), ("ChartVersion", OLD, True, NEWEST)],
)
async def test_a_chart_in_git_is_editable_only_if_every_commit_is_packaged(strategy, packaged, is_pinned, fetched):
    flux, chart = Flux(), {"chart": "./charts/web", "sourceRef": GIT, "reconcileStrategy": strategy}
    release = flux.add(HELM_RELEASE, {"chart": {"spec": chart}}, flux.web, helmChart="shop/web")
    flux.add(
        HELM_CHART,
        chart,
        observedSourceArtifactRevision=f"main@sha1:{NEWEST}",
        artifact={"revision": f"1.0.0+{packaged[:12]}"},
    )
    flux.add(KUSTOMIZATION, {"path": "prod", "sourceRef": GIT}, release, lastAppliedRevision=f"main@sha1:{NEWEST}")
    source = await flux.resolve()
    assert (source.chart_path, source.is_pinned, source.fetched) == ("charts/web", is_pinned, fetched)
    assert ("reconcileStrategy: Revision" in source.pin) == is_pinned
