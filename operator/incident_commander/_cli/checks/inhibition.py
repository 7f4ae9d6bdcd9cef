"""Check whether Alertmanager's inhibit rules keep alerts that need action from the gateway."""

import re
from collections.abc import Iterator, Mapping

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, skipped, warn
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_MATCHER = re.compile(r'"?([\w.]+)"?\s*(=~|!~|!=|=)\s*(?:"((?:[^"\\]|\\.)*)"|([^,}]*))')
_TARGETS = [
    {"alertname": name, "severity": severity, "namespace": "shop"}
    | dict.fromkeys(("pod", "container", "service", "instance"), "web")
    for name, severity in (
        ("CPUThrottlingHigh", "info"),
        ("KubeQuotaFullyUsed", "info"),
        ("KubePodCrashLooping", "warning"),
        ("KubePersistentVolumeFillingUp", "critical"),
    )
]
"""Sample stock alerts of each severity."""
_SOURCES = {
    "InfoInhibitor": {"alertname": "InfoInhibitor", "severity": "none", "namespace": "shop"},
    "Watchdog": {"alertname": "Watchdog", "severity": "none"},
    **{
        f"an unrelated {severity} alert": {"alertname": "Other", "severity": severity, "namespace": "shop"}
        for severity in ("critical", "warning")
    },
}
"""Alerts that do not explain the targets, so muting a target for one of them loses an Incident."""


def check_inhibition(facts: Facts) -> Iterator[Finding]:
    """Evaluate each inhibit rule on sample alerts. Inhibition applies to every receiver, whatever the route."""
    if facts.alertmanager is None or isinstance(facts.alertmanager, Unread):
        return
    rules = fields.items(dict(facts.alertmanager), "inhibit_rules")
    findings = [
        finding for index, rule in enumerate(rules) if (finding := _check_rule(f"inhibit_rules[{index}]", rule))
    ]
    yield from findings
    if rules and not findings:
        yield ok("Inhibition", "no inhibit rule mutes the sampled workload alerts")


def _check_rule(path: str, rule: Object) -> Finding | None:
    for description, source in _SOURCES.items():
        try:
            muted = [target["alertname"] for target in _TARGETS if _inhibits(rule, source, target)]
        except re.error as error:
            return skipped("Inhibition", f"cannot evaluate {path}: {error}", "check that it mutes no workload alerts")
        if muted:
            return warn(
                "Inhibition",
                f"while {description} fires, {path} keeps alerts such as {', '.join(muted)} from the gateway",
                f'add `alertname !~ "{"|".join(muted)}"` to its target_matchers (docs/reference/installation.md)',
            )
    return None


def _inhibits(rule: Object, source: Mapping[str, str], target: Mapping[str, str]) -> bool:
    is_equal = all(source.get(label) == target.get(label) for label in fields.get_strings(rule, "equal"))
    return is_equal and _matches(rule, "source", source) and _matches(rule, "target", target)


def _matches(rule: Object, side: str, labels: Mapping[str, str]) -> bool:
    """Evaluate one side's matchers, including the deprecated ``match`` and ``match_re``."""
    matchers = [
        (name, operator, re.sub(r'\\([\\"])', r"\1", quoted) or plain.strip())
        for text in fields.get_strings(rule, f"{side}_matchers")
        for name, operator, quoted, plain in _MATCHER.findall(text)
    ]
    for key, operator in (("match", "="), ("match_re", "=~")):
        matchers += [(name, operator, value) for name, value in fields.strings(rule, f"{side}_{key}").items()]
    return all(
        bool(re.fullmatch(value if "~" in operator else re.escape(value), labels.get(name, ""))) != ("!" in operator)
        for name, operator, value in matchers
    )
