"""Dashboards in Grafana's JSON model (schema version 39: Grafana 10 and newer)."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from generators.dashboards.panel import Dashboard, Panel, Row, Target, Text, Variable

Json = dict[str, Any]
WIDTH = 24
SCHEMA_VERSION = 39
DATASOURCE: Json = {"type": "prometheus", "uid": "${datasource}"}
TAGS = ("incident-commander",)
_GAUGE_STEP = "1m"
"""The minimum step of a panel whose queries have no window that depends on the step."""


def to_json(dashboard: Dashboard) -> Json:
    """Convert a dashboard to Grafana's JSON model."""
    return {
        "uid": dashboard.uid,
        "title": dashboard.title,
        "description": dashboard.description,
        "tags": list(TAGS),
        "schemaVersion": SCHEMA_VERSION,
        "version": 1,
        "editable": True,
        "graphTooltip": 1,
        "timezone": "browser",
        "time": {"from": dashboard.since, "to": "now"},
        "refresh": "30s",
        "annotations": {"list": []},
        "links": [
            {
                "type": "dashboards",
                "title": "Incident Commander",
                "tags": list(TAGS),
                "asDropdown": False,
                "includeVars": True,
                "keepTime": True,
                "targetBlank": False,
                "icon": "external link",
                "tooltip": "",
                "url": "",
            }
        ],
        "templating": {"list": [*_common_variables(), *(_build_textbox(variable) for variable in dashboard.variables)]},
        "panels": list(_lay_out_panels(dashboard.rows)),
    }


def _common_variables() -> Iterable[Json]:
    yield {
        "name": "datasource",
        "label": "Data source",
        "description": "A Prometheus that scrapes Incident Commander.",
        "type": "datasource",
        "query": "prometheus",
        "current": {},
        "options": [],
        "regex": "",
        "multi": False,
        "includeAll": False,
        "hide": 0,
        "refresh": 1,
        "skipUrlSync": False,
    }
    for name, label, description, query in (
        (
            "namespace",
            "Namespace",
            "Namespace of the installation.",
            "label_values(incident_commander_build_info, namespace)",
        ),
        (
            "release",
            "Release",
            "The job label, which distinguishes installations.",
            'label_values(incident_commander_build_info{namespace=~"$namespace"}, job)',
        ),
    ):
        yield {
            "name": name,
            "label": label,
            "description": description,
            "type": "query",
            "datasource": DATASOURCE,
            "definition": query,
            "query": {"query": query, "refId": "StandardVariableQuery"},
            "current": {"selected": True, "text": ["All"], "value": ["$__all"]},
            "options": [],
            "regex": "",
            "sort": 1,
            "multi": True,
            "includeAll": True,
            "allValue": ".*",
            "hide": 0,
            "refresh": 2,
            "skipUrlSync": False,
        }


def _build_textbox(variable: Variable) -> Json:
    chosen = {"selected": True, "text": variable.default, "value": variable.default}
    return {
        "name": variable.name,
        "label": variable.label,
        "description": variable.description,
        "type": "textbox",
        "query": variable.default,
        "current": chosen,
        "options": [chosen],
        "hide": 0,
        "skipUrlSync": False,
    }


def _lay_out_panels(rows: Sequence[Row]) -> Iterable[Json]:
    """Lay out panels from left to right, wrapping at the grid width. Each line is as tall as its tallest panel."""
    panel_id, y = 0, 0
    for row in rows:
        panel_id += 1
        yield {
            "id": panel_id,
            "type": "row",
            "title": row.title,
            "collapsed": False,
            "gridPos": {"h": 1, "w": WIDTH, "x": 0, "y": y},
            "panels": [],
        }
        y, x, line_height = y + 1, 0, 0
        for panel in row.panels:
            if x + panel.width > WIDTH:
                x, y, line_height = 0, y + line_height, 0
            panel_id += 1
            position = {"h": panel.height, "w": panel.width, "x": x, "y": y}
            yield {"id": panel_id, "gridPos": position, **_build_panel(panel)}
            x, line_height = x + panel.width, max(line_height, panel.height)
        y += line_height


def _build_panel(panel: Panel | Text) -> Json:
    if isinstance(panel, Text):
        options = {"mode": "markdown", "content": panel.markdown}
        return {"type": "text", "title": panel.title, "description": "", "options": options, "transparent": True}
    defaults: Json = {
        "unit": panel.unit.value,
        "thresholds": {
            "mode": "absolute",
            "steps": [{"value": value, "color": color} for value, color in panel.thresholds],
        },
        "color": {"mode": "palette-classic" if panel.kind in _GRAPHS else "thresholds"},
        "custom": _build_custom_options(panel),
        "mappings": [],
    }
    if panel.decimals is not None:
        defaults["decimals"] = panel.decimals
    if panel.lowest is not None:
        defaults["min"] = panel.lowest
    return {
        "type": panel.kind,
        "title": panel.title,
        "description": panel.description,
        "datasource": DATASOURCE,
        "fieldConfig": {"defaults": defaults, "overrides": []},
        "options": {**_OPTIONS[panel.kind], **panel.options},
        "targets": [_build_target(target, index, panel) for index, target in enumerate(panel.targets)],
        "interval": panel.interval if any("_interval" in target.expr for target in panel.targets) else _GAUGE_STEP,
        "transformations": _TRANSFORMATIONS.get(panel.kind, []),
    }


def _build_target(target: Target, index: int, panel: Panel) -> Json:
    return {
        "refId": chr(ord("A") + index),
        "datasource": DATASOURCE,
        "editorMode": "code",
        "expr": re.sub(r"\s+", " ", target.expr).strip(),
        "legendFormat": target.legend or "__auto",
        "instant": target.instant,
        "range": not target.instant,
        "format": "table" if panel.kind == "table" else "time_series",
        "exemplar": False,
    }


def _build_custom_options(panel: Panel) -> Json:
    if panel.kind != "timeseries":
        return {}
    return {
        "drawStyle": "bars" if panel.stack else "line",
        "lineWidth": 1,
        "fillOpacity": 60 if panel.stack else 10,
        "showPoints": "never",
        "spanNulls": False,
        "stacking": {"group": "A", "mode": "normal" if panel.stack else "none"},
    }


_GRAPHS = ("timeseries", "barchart", "piechart", "bargauge")
_REDUCE = {"calcs": ["lastNotNull"], "fields": "", "values": False}
_OPTIONS: Mapping[str, Json] = {
    "timeseries": {
        "legend": {"displayMode": "list", "placement": "bottom", "showLegend": True, "calcs": []},
        "tooltip": {"mode": "multi", "sort": "desc"},
    },
    "stat": {
        "colorMode": "value",
        "graphMode": "none",
        "justifyMode": "auto",
        "orientation": "auto",
        "textMode": "auto",
        "reduceOptions": _REDUCE,
    },
    "bargauge": {
        "displayMode": "basic",
        "orientation": "horizontal",
        "showUnfilled": True,
        "valueMode": "color",
        "reduceOptions": _REDUCE,
    },
    "table": {"showHeader": True, "cellHeight": "sm", "footer": {"show": False, "reducer": ["sum"], "fields": ""}},
}
_TRANSFORMATIONS: Mapping[str, list[Json]] = {
    "table": [{"id": "organize", "options": {"excludeByName": {"Time": True}, "indexByName": {}, "renameByName": {}}}]
}
