"""Read the forecast series from the expression in an early-warning alert's generatorURL."""

import math
import re

from incident_commander._facts.forecasting.catalogue import load_catalogue
from incident_commander._facts.promql.alert_expression import get_expression
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander.api.incident import Alert
from incident_commander.api.prediction import PredictedSeries
from incident_commander.errors import QueryRefused

_MAX_HORIZON_SECONDS = 7776000
_NUMBER = r"\d+(?:\.\d+)?(?:e\+?\d+)?"
_PRODUCT = rf"{_NUMBER}(?: ?\* ?{_NUMBER})*"
_SELECTOR = r"(?P<selector>(?P<metric>[a-zA-Z_:][\w:]*)(?:\{[^{}]*\})?)"
_TREND = re.compile(rf"predict_linear\( ?{_SELECTOR}\[\w+\], ?(?P<horizon>{_PRODUCT}) ?\)")
_UPPER_LIMIT = re.compile(rf" ?>=? ?(?:(?P<number>{_PRODUCT})|{_SELECTOR})")
_BELOW_ZERO = re.compile(r" ?<=? ?0(?:\.0+)?")
_EXPIRY = re.compile(
    r"(?:(?:avg|min|max)(?: by ?\([\w, ]*\))? ?(?=\())?"
    rf"\(?{_SELECTOR} ?- ?time\(\)\)?(?: ?/ ?(?P<unit>{_NUMBER}))? ?<=? ?\(?(?P<horizon>{_PRODUCT})\)?$"
)
_RESOURCES = {
    "container_memory_working_set_bytes": "memory",
    "kubelet_volume_stats_available_bytes": "volume",
    "kubelet_volume_stats_used_bytes": "volume",
    "kubelet_volume_stats_inodes_free": "inodes",
    "kubelet_volume_stats_inodes_used": "inodes",
    "node_filesystem_avail_bytes": "node-disk",
    "certmanager_certificate_expiration_timestamp_seconds": "certificate",
}
_SERIES_LABELS = ("pod", "container", "instance", "datname", "queue", "topic", "name", "secret_name")
"""Labels that come from the series. Rules and Prometheus add others, which would match nothing."""


def parse_early_warning(alert: Alert, namespace: str) -> PredictedSeries | None:
    """Return the series that a ``predict_linear`` or expiry alert forecasts, or None for any other alert.

    The PromQL comes from the alert's generatorURL, and is confined to the Incident's namespace.
    """
    if "predict_linear" not in alert.generator_url and "time" not in alert.generator_url:
        return None
    expression = get_expression(alert.generator_url)
    # Expanding $scope inside a string would change the expression after it was confined.
    if "$scope" in expression:
        return None
    match = _TREND.search(expression) or _EXPIRY.match(expression)
    try:
        return _build_series(match, alert, namespace) if match else None
    except QueryRefused, ValueError:
        return None


def _build_series(match: re.Match[str], alert: Alert, namespace: str) -> PredictedSeries | None:
    """Convert a matched trend or expiry expression to a series to forecast, or return None if it is unsupported.

    A known metric maps to a built-in resource. Any other needs the alert to be in ``namespace``, to which its queries
    are confined, and a trend also needs a limit.
    """
    horizon = int(min(_multiply(match["horizon"]) * float(match.groupdict().get("unit") or 1), _MAX_HORIZON_SECONDS))
    resource = next((entry for entry in load_catalogue() if entry.name == _RESOURCES.get(match["metric"])), None)
    if resource is not None and resource.labels[0] in alert.labels:
        labels = {key: alert.labels[key] for key in resource.labels if key in alert.labels and key != "namespace"}
        return PredictedSeries(resource=resource.name, labels=labels, horizon_seconds=horizon)
    if alert.labels.get("namespace") != namespace or match.start():
        return None
    scope, limit = {"namespace": namespace}, None
    if match.re is _TREND and (limit := _parse_limit(match.string[match.end() :], scope)) is None:
        return None
    labels = {key: alert.labels[key] for key in _SERIES_LABELS if key in alert.labels}
    usage = inject_label_matchers(match["selector"], scope)
    return PredictedSeries(resource=match["metric"], labels=labels, horizon_seconds=horizon, usage=usage, limit=limit)


def _parse_limit(comparison: str, scope: dict[str, str]) -> str | None:
    """Return the limit that a trend is compared with. A limit of zero means that the series falls towards it."""
    if _BELOW_ZERO.fullmatch(comparison):
        return "0"
    if (bound := _UPPER_LIMIT.fullmatch(comparison)) is None:
        return None
    if not bound["number"]:
        return inject_label_matchers(bound["selector"], scope)
    return str(limit) if (limit := _multiply(bound["number"])) else None


def _multiply(product: str) -> float:
    """Evaluate a PromQL product of numbers, such as ``4 * 3600``."""
    return math.prod(map(float, product.split("*")))
