"""A preset's RemediationPolicies as YAML, with the namespace label and the effects in comments."""

from collections.abc import Sequence

from incident_commander._cli.render.commented_yaml import format_comment, format_yaml
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander._reporting.views.policy_effects import PolicyEffects, derive_effects, list_changes
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy, list_policy_settings
from incident_commander.api.runbook import Runbook


def format_policies(preset: Preset, namespaces: Sequence[str]) -> str:
    """Return one policy per namespace, so that each can later move to another preset on its own.

    The output has no Namespace objects. Applying a partial one removes the labels that an earlier ``kubectl apply``
    set, and deleting or pruning it would delete the namespace.
    """
    policies = [build_policy(preset, f"{namespace}-preset", [namespace]) for namespace in namespaces]
    comments = {f"spec.{setting.path}": setting.comment for setting in list_policy_settings(preset, namespaces)}
    effects = derive_effects(RemediationPolicy.model_validate(policies[0]), builtin_runbooks())
    documents = "---\n".join(format_yaml(policy, comments) for policy in policies)
    return "#\n".join([_format_prerequisites(preset, namespaces), *_format_effects(effects)]) + documents


def format_label_command(namespaces: Sequence[str]) -> str:
    """Return the command that opts the namespaces in. It fails for one that has opted out."""
    return f"kubectl label namespace {' '.join(namespaces)} {LABEL_MANAGED}=true"


def _format_prerequisites(preset: Preset, namespaces: Sequence[str]) -> str:
    source = "`doctor --preset observe`" if preset is Preset.OBSERVE else "`doctor --preset approve` or `auto`"
    text = format_comment(f"Preset {preset}. It needs the chart values from {source}.")
    if preset is Preset.OBSERVE:
        return text + format_comment("Failures are detected and fixes are recommended. No label is needed.")
    return (
        f"{text}# No workload is changed until its namespace is labelled:\n"
        f"#   {format_label_command(namespaces)}\n"
        "# If git holds the Namespace, add this to its metadata instead:\n"
        f'#   labels:\n#     {LABEL_MANAGED}: "true"\n'
    )


def _format_effects(effects: PolicyEffects) -> list[str]:
    rules = [f"{code}: {description}" for code, description in effects.approval_rules.items()]
    never = [*_group_by_actions(effects.never), f"Any change to these kinds: {', '.join(effects.denied_kinds)}"]
    automatic = _group_by_actions(effects.automatic)
    condition = (
        "if these rules show a risk or a weak cause" if effects.safe_fixes else "whenever one of these rules applies"
    )
    rules_title = f"With approval, {condition}"
    return [
        format_comment("These lists name the built-in Runbooks by action; see docs/reference/built-in-runbooks.md."),
        _format_section("Automatically, unless a rule below applies" if automatic else "Automatically", automatic),
        _format_section("With approval", _group_by_actions(effects.with_approval)),
        *([_format_section(rules_title, rules)] if rules else []),
        *([_format_section("With safeFixes", effects.safe_fixes)] if effects.safe_fixes else []),
        _format_section("Never", never),
    ]


def _group_by_actions(runbooks: Sequence[Runbook]) -> list[str]:
    names: dict[str, list[str]] = {}
    for runbook in runbooks:
        names.setdefault(" + ".join(list_changes(runbook)), []).append(runbook.metadata.name)
    return [f"{actions}: {', '.join(group)}" for actions, group in sorted(names.items())]


def _format_section(title: str, entries: Sequence[str]) -> str:
    lines = (format_comment(f"- {entry}", hanging="  ") for entry in entries or ["Nothing"])
    return format_comment(f"{title}:") + "".join(lines)
