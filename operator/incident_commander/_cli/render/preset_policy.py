"""A preset's RemediationPolicies as YAML, with the namespace label in a comment."""

from collections.abc import Sequence

import yaml

from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.presets import Preset, build_policy


def format_policies(preset: Preset, namespaces: Sequence[str]) -> str:
    """Return one policy per namespace, so that each can later move to another preset on its own.

    The output has no Namespace objects. Applying a partial one removes the labels that an earlier ``kubectl apply``
    set, and deleting or pruning it would delete the namespace.
    """
    policies = [build_policy(preset, f"{namespace}-preset", [namespace]) for namespace in namespaces]
    return _format_prerequisites(preset, namespaces) + yaml.safe_dump_all(policies, sort_keys=False)


def format_label_command(namespaces: Sequence[str]) -> str:
    """Return the command that opts the namespaces in. It fails for one that has opted out."""
    return f"kubectl label namespace {' '.join(namespaces)} {LABEL_MANAGED}=true"


def _format_prerequisites(preset: Preset, namespaces: Sequence[str]) -> str:
    if preset is Preset.OBSERVE:
        return "# Failures are detected and fixes are recommended. No label is needed.\n"
    return (
        "# No workload is changed until its namespace is labelled, in git or with this command:\n"
        f"#   {format_label_command(namespaces)}\n"
    )
