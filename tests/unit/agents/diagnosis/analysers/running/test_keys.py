"""ConfigMaps and Secrets that are there, without the variable or the file that a program asks for."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, crash_looping, incident, log, meta, told
from tests.unit.agents.diagnosis.shop import Shop, shop


def ends(line: str, *, data: dict[str, str] | None = None, secret: bool = False, **container: object) -> Shop:
    """``orders`` keeps ending with that line; ``data`` are the keys of ConfigMap orders-settings."""
    made = shop()
    pod = made.pods["orders"]
    pod["spec"]["containers"][0] |= container
    pod["spec"]["volumes"] = [{"name": "settings", "configMap": {"name": "orders-settings"}}]
    if secret:
        pod["spec"]["containers"][0]["envFrom"].append({"secretRef": {"name": "orders-login"}})
    pod["status"]["containerStatuses"] = [crash_looping("orders")]
    pod["status"]["conditions"][1]["status"] = "False"
    made.without_endpoints("orders")
    made.logs = [log(pod, "starting", line, container="orders")]
    if data is not None:
        made.more.append(config_map(data))
    return made


def config_map(data: dict[str, str]) -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("orders-settings"), "data": data}


FROM = [{"configMapRef": {"name": "orders-settings"}}]


class TestVariables:
    @pytest.mark.parametrize(
        "line",
        [
            "KeyError: 'STOCK_URL'",
            'start.rb:3:in `fetch\': key not found: "STOCK_URL" (KeyError)',
            "Caused by: java.lang.IllegalArgumentException: Could not resolve placeholder 'STOCK_URL' in value",
            "/entrypoint.sh: line 7: STOCK_URL: unbound variable",
            'panic: env: required environment variable "STOCK_URL" is not set',
            "required key STOCK_URL missing value",
            "thread 'main' panicked at src/main.rs:9: STOCK_URL must be set: NotPresent",
            "Error: Missing required environment variables: STOCK_URL",
            "django.core.exceptions.ImproperlyConfigured: Set the STOCK_URL environment variable",
        ],
    )
    def test_one_that_the_config_map_has_under_another_name_is_the_cause(self, line: str) -> None:
        found = ends(line, data={"STOCK_URI": "sha256:0"}, envFrom=FROM).diagnose()
        top = found.hypotheses[0]
        assert (top.cause, top.facts["configMap"], top.facts["key"]) == (
            Cause.CONFIG_MISSING,
            "orders-settings",
            "STOCK_URL",
        ), told(found)
        assert "has STOCK_URI instead" in top.summary

    def test_one_that_is_there_is_no_cause(self) -> None:
        found = ends("ValueError: STOCK_URL is required to be a URL", data={"STOCK_URL": "sha256:0"}, envFrom=FROM)
        assert all(h.cause is not Cause.CONFIG_MISSING for h in found.diagnose().hypotheses)

    def test_one_that_has_a_prefix_is_there(self) -> None:
        given = [{"prefix": "STOCK_", "configMapRef": {"name": "orders-settings"}}]
        found = ends("STOCK_URL is required", data={"URL": "sha256:0"}, envFrom=given)
        assert all(h.cause is not Cause.CONFIG_MISSING for h in found.diagnose().hypotheses)

    def test_what_a_secret_may_hold_that_nobody_read_is_less_sure(self) -> None:
        sure, less = (
            ends("KeyError: 'STOCK_URL'", data={"RATE": "sha256:0"}, secret=secret, envFrom=list(FROM)).diagnose()
            for secret in (False, True)
        )
        assert less.hypotheses[0].cause is Cause.CONFIG_MISSING
        assert less.hypotheses[0].confidence < sure.hypotheses[0].confidence

    def test_one_that_nothing_gives_is_to_be_set(self) -> None:
        top = ends("KeyError: 'STOCK_URL'").diagnose().hypotheses[0]
        assert (top.cause, top.facts["key"]) == (Cause.CONFIG_MISSING, "STOCK_URL")
        assert top.facts["remedy"].startswith("Set STOCK_URL in the pod template")


class TestFiles:
    def test_one_that_the_config_map_has_under_another_name_is_the_cause(self) -> None:
        mount = [{"name": "settings", "mountPath": "/etc/orders"}]
        said = "FileNotFoundError: [Errno 2] No such file or directory: '/etc/orders/orders.yaml'"
        top = ends(said, data={"orders.yml": "sha256:0"}, volumeMounts=mount).diagnose().hypotheses[0]
        assert (top.cause, top.facts["key"]) == (Cause.CONFIG_MISSING, "orders.yaml")

    def test_one_elsewhere_is_none_of_the_config_map(self) -> None:
        mount = [{"name": "settings", "mountPath": "/etc/orders"}]
        found = ends("open /srv/orders.yaml: no such file or directory", data={"orders.yml": "0"}, volumeMounts=mount)
        assert all(h.cause is not Cause.CONFIG_MISSING for h in found.diagnose().hypotheses)

    def test_a_sub_path_that_is_no_key_is_the_cause_even_when_nobody_says_so(self) -> None:
        mount = [{"name": "settings", "mountPath": "/srv/orders.yaml", "subPath": "orders.yaml"}]
        top = ends("invalid settings", data={"orders.yml": "sha256:0"}, volumeMounts=mount).diagnose().hypotheses[0]
        assert (top.cause, top.facts["key"]) == (Cause.CONFIG_MISSING, "orders.yaml")

    @pytest.mark.parametrize(
        ("key", "advice"), [("orders.yml", "to orders.yml"), ("logo.png", "Add the key orders.yaml")]
    )
    def test_a_sub_path_that_is_no_key_is_what_to_correct(self, key: str, advice: str) -> None:
        mount = [{"name": "settings", "mountPath": "/srv/orders.conf", "subPath": "orders.yaml"}]
        top = ends("invalid settings", data={key: "sha256:0"}, volumeMounts=mount).diagnose().hypotheses[0]
        assert "subPath" in top.summary
        assert all(words in top.facts["remedy"] for words in ("subPath", advice))


CACHE = [{"name": "cache", "mountPath": "/var/cache/nginx"}]


class TestRootFileSystem:
    @pytest.mark.parametrize(
        "line",
        [
            'nginx: [emerg] mkdir() "/var/cache/nginx/client_temp" failed (30: Read-only file system)',
            "org.springframework.boot.web.server.WebServerException: Unable to create tempDir. java.io.tmpdir is /tmp",
            "FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp', '/var/tmp', '/usr/tmp']",
        ],
    )
    def test_one_that_is_read_only_on_purpose_is_the_cause(self, line: str) -> None:
        for read_only, cause in ((True, Cause.VOLUME_PERMISSION_DENIED), (False, Cause.CRASH_LOOP)):
            found = ends(line, securityContext={"readOnlyRootFilesystem": read_only}).diagnose()
            assert found.hypotheses[0].cause is cause, told(found)

    @pytest.mark.parametrize("read_only", [True, False])
    def test_what_a_script_could_not_write_did_not_end_a_program_that_names_another_reason(
        self, read_only: bool
    ) -> None:
        made = ends("", volumeMounts=CACHE, securityContext={"readOnlyRootFilesystem": read_only})
        script = "10-listen.sh: info: can not modify /etc/nginx/conf.d/default.conf (read-only file system?)"
        bound = "nginx: [emerg] bind() to 0.0.0.0:80 failed (13: Permission denied)"
        made.logs = [log(made.pods["orders"], script, bound, container="orders")]
        top = made.diagnose().hypotheses[0]
        assert top.cause is Cause.CRASH_LOOP
        assert "NET_BIND_SERVICE" in top.facts["remedy"]


def test_what_ends_a_program_before_it_calls_anybody_is_not_blamed_on_whom_it_would_call() -> None:
    made = ends("KeyError: 'STOCK_URL'", data={"STOCK_URI": "sha256:0"}, envFrom=list(FROM))
    made.pods["db"]["spec"]["containers"][0]["securityContext"] = {"readOnlyRootFilesystem": True}
    made.restarts("db", lastState={"terminated": {"reason": "Error", "exitCode": 1}})
    made.logs.append(
        log(made.pods["db"], "mkdir: can't create directory '/run/db': Read-only file system", container="db")
    )
    asked = replace(made.evidence(), target=build_target_ref(made.deployments["orders"]))
    first = diagnose(asked, incident(), NOW).hypotheses[0]
    assert (first.cause, str(first.object)) == (Cause.CONFIG_MISSING, "Deployment/shop/orders")
    both = {h.cause for h in made.diagnose().hypotheses if h.confidence >= 50}
    assert both == {Cause.CONFIG_MISSING, Cause.VOLUME_PERMISSION_DENIED}
