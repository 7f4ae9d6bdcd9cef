"""Log levels that hide a migration."""

import pytest
from incident_commander._facts.workloads.log_levels import find_quiet_log_level


def find(container=None, data=None):
    workload = {"kind": "Deployment", "spec": {"template": {"spec": {"containers": [container or {}]}}}}
    return find_quiet_log_level(workload, [{"data": data or {}}])


@pytest.mark.parametrize(
    ("container", "data", "level"),
    [
        ({"env": [{"name": "APP_LOG_LEVEL", "value": "WARN"}]}, None, "warn"),
        ({"env": [{"name": "Logging__LogLevel__Default", "value": "Warning"}]}, None, "warning"),
        ({"args": ["--log-level", "error"]}, None, "error"),
        ({"command": ["serve", "--loglevel=fatal"]}, None, "fatal"),
        (None, {"LOG_LEVEL": "warning"}, "warning"),
        (None, {"config.yml": "http: {}\nlog:\n  level: warn\n"}, "warn"),
        (None, {"config.json": '{"logging": {"level": "error"}}'}, "error"),
        (None, {"app.ini": "[log]\nLEVEL = Warn\n"}, "warn"),
        (None, {"application.properties": "logging.level.root=WARN"}, "warn"),
    ],
)
def test_a_level_above_info_is_found(container, data, level):
    assert find(container, data) == level


@pytest.mark.parametrize(
    "text",
    [
        "LOG_LEVEL=info",
        "log:\n  level: debug",
        "# log_level: warn\nlog_level: info",
        "logging.level.org.apache=WARN",
        "compression_level: none",
        "access_log off;",
    ],
)
def test_other_settings_are_not(text):
    assert find(data={"app.conf": text}) == ""
