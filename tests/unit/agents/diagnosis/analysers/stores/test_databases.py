"""Data stores that refuse, in the words of their client libraries."""

import json

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.symptoms.store_errors import ERRORS
from incident_commander._facts.redaction.lines import numbered_lines
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, log, meta, told
from tests.unit.agents.diagnosis.exporters import Load, micrometer
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

C = Cause


@pytest.mark.parametrize(
    ("kind", "port", "line", "cause", "object_"),
    [
        (
            "mysql:8.4",
            3306,
            "java.sql.SQLException: Access denied for user 'orders'@'10.244.1.22' (using password: YES)",
            C.DATABASE_CREDENTIALS_INVALID,
            "orders",
        ),
        (
            "mariadb:11",
            3306,
            "Error 1045 (28000): Access denied for user 'orders'@'%' (using password: NO)",
            C.DATABASE_CREDENTIALS_INVALID,
            "orders",
        ),
        (
            "postgres:17",
            5432,
            'psycopg.OperationalError: FATAL:  password authentication failed for user "orders"',
            C.DATABASE_CREDENTIALS_INVALID,
            "orders",
        ),
        (
            "redis:8",
            6379,
            "ReplyError: WRONGPASS invalid username-password pair or user is disabled.",
            C.DATABASE_CREDENTIALS_INVALID,
            "orders",
        ),
        (
            "mysql:8.4",
            3306,
            "com.mysql.cj.jdbc.exceptions.MySQLNonTransientConnectionException: Data source rejected establishment "
            'of connection,  message from server: "Too many connections"',
            C.DATABASE_CONNECTIONS_EXHAUSTED,
            "db",
        ),
        (
            "postgres:17",
            5432,
            "pq: sorry, too many clients already",
            C.DATABASE_CONNECTIONS_EXHAUSTED,
            "db",
        ),
        (
            "mysql:8.4",
            3306,
            "Error 1290 (HY000): The MySQL server is running with the --super-read-only option so it cannot execute "
            "this statement",
            C.DATABASE_READ_ONLY,
            "db",
        ),
        (
            "postgres:17",
            5432,
            "ERROR: cannot execute INSERT in a read-only transaction (SQLSTATE 25006)",
            C.DATABASE_READ_ONLY,
            "db",
        ),
        (
            "mysql:8.4",
            3306,
            "Cause: java.sql.SQLException: Operation not allowed when innodb_force_recovery > 0.",
            C.DATABASE_READ_ONLY,
            "db",
        ),
        (
            "mysql:8.4",
            3306,
            "java.sql.SQLException: Can't create a new thread (errno 11); if you are not out of available memory, you "
            "can consult the manual for a possible OS-dependent bug",
            C.DATABASE_CONNECTIONS_EXHAUSTED,
            "db",
        ),
        (
            "redis:8",
            6379,
            "READONLY You can't write against a read only replica.",
            C.DATABASE_READ_ONLY,
            "db",
        ),
        (
            "mysql:8.4",
            3306,
            "Lock wait timeout exceeded; try restarting transaction",
            C.DATABASE_LOCK_CONTENTION,
            "db",
        ),
        (
            "redis:8",
            6379,
            "OOM command not allowed when used memory > 'maxmemory'.",
            C.CACHE_MEMORY_EXHAUSTED,
            "db",
        ),
    ],
)
def test_the_words_of_the_store_are_the_cause(kind: str, port: int, line: str, cause: Cause, object_: str) -> None:
    made = shop(kind, port)
    made.logs = [log(made.pods["orders"], *["started"] * 20, *[line] * 4, container="orders")]
    top = made.diagnose().hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name, top.confidence >= 75) == (cause, object_, True)
    assert top.evidence[0].value == line


def test_a_json_record_says_its_reason_however_long_the_request_before_it_is() -> None:
    reason = 'password authentication failed for user "orders"'
    request = {f"x-header-{n}": "v" * 60 for n in range(60)}
    record = {"level": 50, "req": request, "err": {"message": reason, "stack": "at a\n" * 99}, "msg": "request errored"}
    (_, line), *_ = numbered_lines(json.dumps(record), 1)
    made = shop("postgres:17", 5432)
    made.logs = [log(made.pods["orders"], *["started"] * 20, *[line] * 4, container="orders")]
    top = made.diagnose().hypotheses[0]
    assert top.cause is C.DATABASE_CREDENTIALS_INVALID
    assert top.summary.endswith(f"{reason}; request errored")
    assert json.loads(top.evidence[0].value)["err"]["message"] == reason
    assert top.facts["user"] == "orders"


def test_a_complaint_that_ended_long_ago_is_history() -> None:
    made = shop()
    lines = ["Too many connections"] * 4 + ["200 OK"] * 400
    made.logs = [log(made.pods["orders"], *lines, container="orders")]
    found = made.diagnose()
    assert all(h.confidence < 60 for h in found.hypotheses), told(found)


def test_words_of_a_store_that_is_not_here_prove_little() -> None:
    made = shop("postgres:17", 5432)
    made.logs = [log(made.pods["orders"], *["login of bob: Authentication failed."] * 5, container="orders")]
    found = made.diagnose()
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_the_pieces_that_are_looked_for_first_cover_every_sign() -> None:
    samples = {
        "Access denied for user 'x'@'y'",
        "ERROR 1045",
        "ER_ACCESS_DENIED_ERROR",
        "SQLSTATE[28000]",
        "password authentication failed for user x",
        'role "x" does not exist',
        "no pg_hba.conf entry",
        "MongoSecurityException",
        "NOAUTH Authentication required",
        "ACCESS_REFUSED",
        "SaslAuthenticationException",
        "mssql: login error: Login failed for user 'x",
        "MongoServerError: Authentication failed",
        "has exceeded the 'max_user_connections",
        "remaining connection slots are reserved",
        "max number of clients reached",
        "connection refused because too many open connections",
        "Connection is read-only",
        "NotWritablePrimary",
        "SQLSTATE 40P01",
        "DeadlockDetected",
        "Seconds_Behind_Source",
        "canceling statement due to conflict with recovery",
        "SERVER_ERROR out of memory storing object",
        "memory resource limit alarm set",
        "connection is blocked",
        "consumer lag",
        "Local: Queue full",
        "ER_DBACCESS_DENIED_ERROR",
        "ER_NOT_SUPPORTED_AUTH_MODE",
        "Plugin 'caching_sha2_password' could not be loaded",
        "SCRAM authentication failed",
        "PLAIN login refused",
        "ERROR 1040",
        "SQLSTATE[08004]",
        "Cannot execute statement in a READ ONLY transaction",
        "pq: deadlock detected",
        "QueuePool limit of size 5 overflow 10 reached",
        "The pool is probably full",
        "pool timed out while waiting for an open connection",
        "pool error Timeout waiting for idle object",
        "Timed out fetching a new connection from the connection pool",
        "PoolExhaustedException",
        "Plugin 'mysql_native_password' is not loaded",
        "Your password has expired. To log in you must change it",
        "ER_MUST_CHANGE_PASSWORD",
        "ER_ACCOUNT_HAS_BEEN_LOCKED",
        "ER_HOST_NOT_PRIVILEGED",
        "Host '10.244.1.7' is not allowed to connect to this MySQL server",
        "fe_sendauth: no password supplied",
        'role "x" is not permitted to log in',
        "The server requested SCRAM-based authentication, but no password was provided.",
        "SASL: SCRAM-SERVER-FIRST-MESSAGE: client password must be a string",
        "ER_TOO_MANY_USER_CONNECTIONS",
        "Can't create thread to handle new connection(errno= 11)",
        "ER_CANT_CREATE_THREAD",
        "SQLSTATE: 53300",
        "ER_INNODB_FORCED_RECOVERY",
        "ER_READ_ONLY_MODE",
        "Table 'orders' is read only",
        "Server 'db:3306' found with 'read_only=1', but not found as reader",
    }
    for sample in samples:
        assert any(error.phrases.match(sample) for error in ERRORS), sample


@pytest.mark.parametrize("by", ["zoo", "orders"])
def test_of_several_stores_the_one_that_says_it_of_itself_or_is_named_is_meant(by: str) -> None:
    made = shop()
    made.pods["orders"]["spec"]["containers"][0]["env"] = []
    made.add("archive", tier("archive", "mysql:8.4", 3306), 3306)
    made.add("zoo", tier("zoo", "mysql:8.4", 3306), 3306)
    lines = ["Too many connections"] * 4
    made.logs = [log(made.pods["orders"], *lines, container="orders")]
    names = _exhausted(made)
    assert names == ["orders"], "no server is blamed while nothing shows which one the client uses"
    told_by = "[Warning] Too many connections" if by == "zoo" else "zoo:3306: Too many connections"
    made.logs.append(log(made.pods[by], *[told_by] * 4, container=by))
    assert _exhausted(made) == ["zoo"]


def _exhausted(made: Shop) -> list[str]:
    found = made.diagnose().hypotheses
    return [h.object.name for h in found if h.cause is C.DATABASE_CONNECTIONS_EXHAUSTED and h.object is not None]


def test_one_deadlock_among_many_requests_is_everyday_life() -> None:
    deadlock = "Deadlock found when trying to get lock; try restarting transaction"
    for times, suspected in ((1, False), (40, True)):
        made = shop()
        lines = [f"INFO request {n} served" for n in range(60)] + [deadlock] * times
        made.logs.append(log(made.pods["orders"], *lines, container="orders"))
        found = made.diagnose()
        assert any(h.cause is C.DATABASE_LOCK_CONTENTION and h.confidence >= 30 for h in found.hypotheses) is suspected


@pytest.mark.parametrize("kind", ["mssql/server:2022", "mongo:8"])
@pytest.mark.parametrize(
    "line", ["Authentication failed. Bad credentials", "Login failed for user 'bob' from 203.0.113.7"]
)
def test_what_an_application_says_of_its_own_users_is_no_refusal_of_its_store(kind: str, line: str) -> None:
    made = shop(kind, 1433 if "mssql" in kind else 27017)
    made.logs.append(log(made.pods["orders"], *[line] * 8, container="orders"))
    found = made.diagnose()
    assert all(h.confidence < 30 for h in found.hypotheses), told(found)


@pytest.mark.parametrize(
    ("kind", "line"),
    [
        ("mssql/server:2022", "Microsoft.Data.SqlClient.SqlException (0x80131904): Login failed for user 'sa'."),
        ("mssql/server:2022", "mssql: login error: Login failed for user 'sa'"),
        ("mongo:8", "pymongo.errors.OperationFailure: Authentication failed., full error: {'ok': 0.0, 'code': 18}"),
        ("mongo:8", "auth error: unable to authenticate: (AuthenticationFailed) Authentication failed."),
        ("mongo:8", "MongoServerError: Authentication failed."),
    ],
)
def test_what_the_client_of_a_store_says_is_one(kind: str, line: str) -> None:
    made = shop(kind, 1433 if "mssql" in kind else 27017)
    made.logs.append(log(made.pods["orders"], *[line] * 8, container="orders"))
    found = made.diagnose()
    assert (found.hypotheses[0].cause, found.hypotheses[0].confidence >= CONFIDENCE_THRESHOLD) == (
        C.DATABASE_CREDENTIALS_INVALID,
        True,
    ), told(found)


@pytest.mark.parametrize(
    "line", ["READONLY You can't write against a read only replica.", "ERR max number of clients reached"]
)
def test_once_among_hundreds_of_requests_that_went_on_was_a_passing_trouble(line: str) -> None:
    for times, confident in ((1, False), (30, True)):
        made = shop("redis:8", 6379)
        served = [f"INFO request {n} served" for n in range(300)]
        lines = [*served, *[line] * times, *served[:60]]
        made.logs.append(log(made.pods["orders"], *lines, container="orders"))
        found = made.diagnose()
        assert any(h.confidence >= CONFIDENCE_THRESHOLD for h in found.hypotheses) is confident, told(found)


def test_a_store_in_another_namespace_is_found_by_its_name_there() -> None:
    made = shop()
    for of_store in (made.deployments["db"], made.pods["db"], made.services["db"], made.more[0]):
        of_store["metadata"]["namespace"] = "data"
    settings = {"DB_HOST": "db.data.svc.cluster.local", "DB_PORT": "3306"}
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("orders"), "data": settings}
    made.more.append(config)
    spec = made.pods["orders"]["spec"]["containers"][0]
    spec["env"], spec["envFrom"] = [], [{"configMapRef": {"name": "orders"}}]
    lines = ["OperationalError: (1040, 'Too many connections')"] * 20
    made.logs.append(log(made.pods["orders"], *lines, container="orders"))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.namespace, top.object.name) == (
        Cause.DATABASE_CONNECTIONS_EXHAUSTED,
        "data",
        "db",
    ), told(found)


ALARM = "2026-03-03 11:58:11 [warning] <0.288.0> memory resource limit alarm set on node rabbit@localhost."


@pytest.mark.parametrize(("then", "sure"), [((), True), ((ALARM.replace("alarm set", "alarm cleared"),), False)])
def test_an_alarm_that_is_said_once_holds_until_it_is_cleared(then: tuple[str, ...], sure: bool) -> None:
    made = shop("rabbitmq:4", 5672)
    chatter = [f"[info] accepting AMQP connection {n}" for n in range(200)]
    made.logs.append(log(made.pods["db"], *chatter, ALARM, *chatter, *then, container="db"))
    found = made.diagnose()
    assert any(h.cause is C.MESSAGE_QUEUE_BACKLOG and h.confidence >= 80 for h in found.hypotheses) is sure, told(found)


def test_a_store_that_takes_no_writes_is_no_wrong_address_of_who_calls_others_as_well() -> None:
    """web calls orders, which calls the store: neither is a follower of the other."""
    made = shop()
    for name in ("orders", "web"):
        made.pods[name]["spec"]["containers"][0]["env"] += [{"name": "DB_HOST", "value": "db"}]
        refused = "ERROR 1290: The MySQL server is running with the --read-only option so it cannot execute this"
        made.logs.append(log(made.pods[name], *[refused] * 20, container=name))
    made.add("pdf", tier("pdf", "registry.example.com/pdf:1", 8080, ORDERS="http://orders:8080"), 8080)
    made.pods["orders"]["spec"]["containers"][0]["env"] += [{"name": "PDF_URL", "value": "http://pdf:8080"}]
    found = made.diagnose()
    top = found.hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name) == (C.DATABASE_READ_ONLY, "db"), told(found)


@pytest.mark.parametrize(("latency", "sure"), [((20.0, 900.0), True), ((20.0, 20.0), False)])
def test_everyday_locks_are_the_cause_where_callers_are_slower_since(latency: tuple[float, float], sure: bool) -> None:
    made = shop("postgres:17", 5432)
    waits = [f"LOG:  process {n} still waiting for ShareLock on transaction {n} after 1000.5 ms" for n in range(5)]
    made.logs.append(log(made.pods["db"], *[f"LOG:  checkpoint {n}" for n in range(95)], *waits, container="db"))
    found = made.diagnose(series=micrometer("orders", Load(made.pods["orders"]["metadata"]["name"], latency)))
    causes = [h.cause for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD]
    assert causes == [C.DATABASE_LOCK_CONTENTION] * sure, told(found)


def test_a_pool_leads_to_the_database_that_its_owner_names_and_to_no_other() -> None:
    made = shop("mariadb:11.4")
    made.add("billing-db", tier("billing-db", "postgres:17", 5432), 5432)
    timeout = "ERROR could not obtain a connection from the pool within 5.000 seconds; all pooled connections in use"
    made.logs.append(log(made.pods["orders"], *[timeout] * 6, container="orders"))
    found = [h for h in made.diagnose().hypotheses if h.cause is C.DATABASE_CONNECTIONS_EXHAUSTED]
    assert {h.facts["dependency"] for h in found} == {"db"}


@pytest.mark.parametrize(("minutes", "named"), [(10, True), (600, False)])
def test_who_came_last_is_named_where_a_database_has_no_connection_left(minutes: float, named: bool) -> None:
    made = shop("postgres:17", 5432)
    made.add("audit", tier("audit", "registry.example.com/audit:1", 8081, DB_HOST="db", DB_PORT="5432"), 8081)
    for one in (made.deployments["audit"], made.pods["audit"]):
        one["metadata"]["creationTimestamp"] = ago(minutes=minutes)
    made.logs = [log(made.pods["orders"], *["pq: sorry, too many clients already"] * 5, container="orders")]
    found = made.diagnose()
    top = found.hypotheses[0]
    assert top.cause is Cause.DATABASE_CONNECTIONS_EXHAUSTED, told(found)
    assert ("newest client: Deployment/shop/audit" in top.summary) is named, told(found)


def test_a_store_that_waits_for_space_is_why_its_callers_wait() -> None:
    made = shop("mariadb:11.4")
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("db-data"), "spec": {}}
    made.more.append({**claim, "status": {"phase": "Bound"}})
    made.pods["db"]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "db-data"}}]
    full = "Disk is full writing './binlog.000004' (Errcode: 28 \"No space left on device\")"
    waits = f"2026-03-03 11:58:40 13 [Warning] mariadbd: {full}. Waiting for someone to free space..."
    later = [f"2026-03-03 11:59:{n}0 4{n} [Warning] Aborted connection 4{n} to db: 'unconnected'" for n in range(6)]
    made.logs.append(log(made.pods["db"], "2026-03-03 11:50:00 0 [Note] ready", waits, *later, container="db"))
    slow = "ERROR orders: query timed out after 3000ms: db:3306 PROTOCOL_SEQUENCE_TIMEOUT"
    made.logs.append(log(made.pods["orders"], *[slow] * 8, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.VOLUME_FULL, "PersistentVolumeClaim/shop/db-data")


@pytest.mark.parametrize(("seconds_ago", "is_reported"), [([125], False), ([30], True), ([125, 30], True)])
def test_a_rejected_login_before_the_pod_became_ready_is_ignored(seconds_ago, is_reported):
    made = shop()
    pod = made.pods["orders"]
    for condition in pod["status"]["conditions"]:
        condition["lastTransitionTime"] = ago(seconds=120)
    lines = [f'{ago(seconds=seconds)} [19] FATAL:  role "app" does not exist' for seconds in seconds_ago]
    made.logs = [log(pod, *lines, container="orders")]
    diagnosis = made.diagnose()
    assert any(h.cause is C.DATABASE_CREDENTIALS_INVALID for h in diagnosis.hypotheses) is is_reported, told(diagnosis)
