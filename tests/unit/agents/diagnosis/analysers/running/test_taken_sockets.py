"""An address that is in use is a port, whose number no clock tells, or a file that an earlier container left."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import crash_looping, log
from tests.unit.agents.diagnosis.shop import shop


def ending(words):
    made = shop()
    made.restarts("web")
    web = made.pods["web"]
    web["status"]["containerStatuses"] = [crash_looping()]
    web["spec"]["volumes"] = [{"name": "run", "emptyDir": {}}]
    web["spec"]["containers"][0]["volumeMounts"] = [{"name": "run", "mountPath": "/run/web"}]
    made.logs = [log(web, f"2026-03-03T11:59:27Z ERROR {words}", previous=True)]
    return made.diagnose().hypotheses[0]


def test_a_time_is_no_port():
    top = ending("bind: address already in use")
    assert (top.cause, top.facts.get("port")) == (Cause.PORT_CONFLICT, None)


def test_a_socket_in_a_scratch_folder_goes_with_the_pod():
    top = ending("listen unix /run/web/api.sock: bind: address already in use")
    assert top.cause is Cause.CRASH_LOOP
    assert "starts with an empty /run/web" in top.facts["remedy"]
