"""`python -m generators.manifests`: write deploy/, the chart's identities and admission policies as plain YAML.

The chart is the source: RBAC and admission policies are edited in charts/incident-commander/templates/, never here.
deploy/ is for those who install without Helm, and for tests that need no Helm; a test fails when the two differ.
"""

import re
import sys
from pathlib import Path

from charts.helm import ROOT, HelmError, template

DEPLOY = ROOT / "deploy"
FOLDERS = ("admission", "rbac")
_SOURCE = re.compile(r"^---\n# Source: incident-commander/templates/(.+)\n", re.MULTILINE)
# Labels that apply only to Helm releases.
_HELM_LABELS = re.compile(
    r"^ *(helm\.sh/chart|app\.kubernetes\.io/(name|instance|version|managed-by)): .*\n", re.MULTILINE
)
_GENERATED = "# Made by `make manifests` of charts/incident-commander/templates/{}: edit that one.\n"
_KUSTOMIZATION = """\
# Made by `make manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
"""


def wanted() -> dict[str, str]:
    """Render the expected files, keyed by path relative to deploy/. Raises HelmError."""
    files: dict[str, list[str]] = {}
    parts = _SOURCE.split(template())
    for name, text in zip(parts[1::2], parts[2::2], strict=True):
        if name.split("/")[0] in FOLDERS:
            files.setdefault(name, []).append(_HELM_LABELS.sub("", text).strip() + "\n")
    manifests = {name: _GENERATED.format(name) + "---\n".join(texts) for name, texts in sorted(files.items())}
    resources = "".join(f"  - {name}\n" for name in manifests)
    return {**manifests, "kustomization.yaml": _KUSTOMIZATION + resources}


def stored() -> dict[str, str]:
    """Read the generated files that are currently in deploy/."""
    files = [DEPLOY / "kustomization.yaml", *(f for folder in FOLDERS for f in (DEPLOY / folder).rglob("*.yaml"))]
    return {str(file.relative_to(DEPLOY)): file.read_text() for file in files if file.exists()}


def write() -> None:
    """Regenerate deploy/ from the chart and print the files that changed."""
    expected, current = wanted(), stored()
    for name in current.keys() - expected.keys():
        (DEPLOY / name).unlink()
        print(f"deploy/{name}: removed")
    for name, text in expected.items():
        if current.get(name) != text:
            path: Path = DEPLOY / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            print(f"deploy/{name}: written")


if __name__ == "__main__":
    try:
        write()
    except HelmError as error:
        sys.exit(f"manifests: {error}")
