"""`python -m generators.manifests`: write deploy/, the chart's identities and admission policies as plain YAML.

The chart is the source: RBAC and admission policies are edited in charts/incident-commander/templates/, never here.
deploy/ is for those who install without Helm, and for tests that need no Helm; a test fails when the two differ.
"""

import re
import sys
from pathlib import Path

from charts.helm import ROOT, HelmError, template
from incident_commander.api.disabled_actions import DISABLED_ACTIONS

DEPLOY = ROOT / "deploy"
FOLDERS = ("admission", "rbac")
ALL_ACTIONS = "all-actions.yaml"
_SOURCE = re.compile(r"^---\n# Source: incident-commander/templates/(.+)\n", re.MULTILINE)
# Labels that apply only to Helm releases.
_HELM_LABELS = re.compile(
    r"^ *(helm\.sh/chart|app\.kubernetes\.io/(name|instance|version|managed-by)): .*\n", re.MULTILINE
)
_GENERATED = "# Made by `make manifests` of charts/incident-commander/templates/{}: edit that one.\n"
_ALL_ACTIONS_HEAD = "# Made by `make manifests`. Apply it last to permit the actions that the presets leave out.\n"
_KUSTOMIZATION = """\
# Made by `make manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
"""


def wanted() -> dict[str, str]:
    """Render the expected files, keyed by path relative to deploy/. Raises HelmError."""
    files = _render()
    manifests = {name: _GENERATED.format(name) + "---\n".join(texts) for name, texts in sorted(files.items())}
    resources = "".join(f"  - {name}\n" for name in manifests)
    widened = _render(*(f"--set=actions.{action}=true" for action in DISABLED_ACTIONS))
    changed = [text for name, texts in sorted(widened.items()) for text in texts if text not in files.get(name, ())]
    return {
        **manifests,
        "kustomization.yaml": _KUSTOMIZATION + resources,
        ALL_ACTIONS: _ALL_ACTIONS_HEAD + "---\n".join(changed),
    }


def _render(*arguments: str) -> dict[str, list[str]]:
    """Return the documents of each template in ``FOLDERS``."""
    files: dict[str, list[str]] = {}
    parts = _SOURCE.split(template(*arguments))
    for name, text in zip(parts[1::2], parts[2::2], strict=True):
        if name.split("/")[0] in FOLDERS:
            files.setdefault(name, []).append(_HELM_LABELS.sub("", text).strip() + "\n")
    return files


def stored() -> dict[str, str]:
    """Read the generated files that are currently in deploy/."""
    files = [DEPLOY / "kustomization.yaml", DEPLOY / ALL_ACTIONS]
    files += (file for folder in FOLDERS for file in (DEPLOY / folder).rglob("*.yaml"))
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
