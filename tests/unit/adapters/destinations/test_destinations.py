"""What every product's driver does, each with the product itself on loopback."""

from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from incident_commander._adapters.destinations import DRIVERS, http
from incident_commander._core.ports import Destination, File, Notice, TakesFiles
from incident_commander.errors import ConfigurationError, NotDelivered
from tests.unit.adapters.destinations.products import PRODUCTS, webhooks
from tests.unit.adapters.destinations.products.product import HttpProduct, Product
from tests.unit.adapters.nobody import nobody
from tests.unit.adapters.test_tls import serving

NOTICE = Notice(
    event="ApprovalRequired",
    namespace="shop",
    name="web-down",
    uid="7f0c9a34-5a0e-4a56-9d2c-0a4e4a0f3b11",
    severity="Critical",
    phase="AwaitingApproval",
    outcome="",
    target="Deployment/web",
    alert="KubePodNotReady",
    cause="ImageNotFound",
    message="waiting for a person to approve",
    plan="image web:2 does not exist → roll Deployment/shop/web back from revision 2 to revision 1",
    plan_digest="sha256:4f1c",
    policy="shop",
    at=datetime(2026, 1, 5, 12, tzinfo=UTC),
    act_by=datetime(2026, 1, 5, 12, 15, tzinfo=UTC),
    evidence=("2 of 3 pods wait for their image",),
    changes=("spec.template.spec.containers[0].image: web:2 → web:1",),
    votes="6 of 6 approve",
    impact="12 minutes, 3 % of requests",
    links=(("Runbook", "https://runbooks.example/web"),),
    decisions=("Approve", "Reject", "Claim"),
)
KEY = f"{NOTICE.uid}/7"
HOSTILE = (
    "<!channel> <@U012> <https://evil.example|see> @here @ada <at>Ada</at> [see](https://evil.example) *b* `c`\r\n"
    "Bcc: evil@example.com\r\n\r\n<a href='https://evil.example'>see</a> <script>x()</script> %%% \n# big\n %%% "
    "{{DATE(2026-01-01T00:00:00Z,SHORT)}} \N{RIGHT-TO-LEFT OVERRIDE} \ud800 \0"
)
OURS = "https://runbooks.example/web"


@pytest.fixture(params=PRODUCTS, ids=lambda product: product.type)
async def product(request: pytest.FixtureRequest) -> AsyncIterator[Product]:
    made: Product = request.param()
    async with made.serving():
        yield made


def destination(product: Product, folder: Path, key: str | None = None) -> Destination:
    return product.reached(DRIVERS, folder, key)


def test_every_driver_is_tried_here() -> None:
    assert sorted(made().type for made in PRODUCTS) == sorted(DRIVERS)


async def test_a_message_arrives_with_the_verdict_first_and_what_to_type(product: Product, tmp_path: Path) -> None:
    thread = await destination(product, tmp_path).send(NOTICE, KEY)
    (text,) = product.read
    assert "ImageNotFound" in text
    assert text.lstrip("*").startswith(("Approval needed", "ApprovalRequired", "io.incidentcommander.ApprovalRequired"))
    assert "kubectl incident show web-down -n shop" in text
    assert len(thread) <= 256


async def test_a_whole_story_is_taken(product: Product, tmp_path: Path) -> None:
    thread, to = "", destination(product, tmp_path)
    for serial, event in enumerate(
        ["Opened", "ApprovalRequired", "Reminder", "Claimed", "Acting", "Undone", "Escalated", "Recommended", "Ended"]
    ):
        thread = await to.send(replace(NOTICE, event=event, at=NOTICE.at + timedelta(minutes=serial)), KEY, thread)
    nobody = dict.fromkeys(("namespace", "name", "alert", "cause", "plan", "votes", "impact"), "")
    digest = replace(NOTICE, **nobody, event="Digest", uid="digest/4f1c", target="3 Incidents", decisions=(), links=())
    await to.send(digest, "digest/4f1c", thread)
    assert len(product.read) >= 10


async def test_a_report_stands_beside_the_story_where_files_can(product: Product, tmp_path: Path) -> None:
    to = destination(product, tmp_path)
    assert isinstance(to, TakesFiles) == (product.type in ("slack-app", "email", "ses"))
    if not isinstance(to, TakesFiles):
        return
    file = File("web-down.pdf", "application/pdf", b"%PDF-1.4 \r\n.\r\n\xff" * 10_000, "Report about shop/web-down")
    thread = await to.send(NOTICE, KEY)
    assert thread, "without a place nothing is attached"
    await to.attach(file, replace(NOTICE, event="Report"), f"{NOTICE.uid}/report", thread)
    assert product.files == [("web-down.pdf", file.content)]
    product.trouble = "busy"
    with pytest.raises(NotDelivered) as problem:
        await to.attach(file, NOTICE, KEY, thread)
    assert not problem.value.final


async def test_text_of_others_stays_text(product: Product, tmp_path: Path) -> None:
    evil = replace(
        NOTICE,
        **dict.fromkeys(("message", "cause", "alert", "target", "votes", "impact", "wanted"), HOSTILE),
        plan=f"roll back {HOSTILE}",
        evidence=(HOSTILE,),
        changes=(HOSTILE,),
        links=(("Runbook", OURS), ("<b>Pay", "javascript:alert(1)"), ("Mail", "mailto:evil@example.com")),
    )
    await destination(product, tmp_path).send(evil, KEY)
    assert set(product.alive) <= {OURS}


async def test_however_long_it_is_the_verdict_and_the_commands_arrive(product: Product, tmp_path: Path) -> None:
    long = "\N{FIRE}" * 1024
    texts = dict.fromkeys(("message", "plan", "votes", "impact", "wanted"), long) | dict.fromkeys(
        ("alert", "target"), long[:253]
    )
    links = tuple((f"Link {number}", f"https://x.example/{'y' * 900}") for number in range(9))
    huge = replace(NOTICE, **texts, evidence=(long,) * 20, changes=(long,) * 20, links=links)
    await destination(product, tmp_path).send(huge, KEY)
    assert "ImageNotFound" in product.read[-1]
    assert "kubectl incident approve web-down -n shop" in product.read[-1]


async def test_one_that_is_busy_is_asked_again_when_it_says(product: Product, tmp_path: Path) -> None:
    product.trouble = "busy"
    with pytest.raises(NotDelivered) as problem:
        await destination(product, tmp_path).send(NOTICE, KEY)
    assert not problem.value.final
    assert problem.value.retry_after == (7 if product.says_when else 0)


async def test_one_that_is_broken_is_asked_again_and_gets_it_then(product: Product, tmp_path: Path) -> None:
    to = destination(product, tmp_path)
    product.trouble = "broken"
    with pytest.raises(NotDelivered) as problem:
        await to.send(NOTICE, KEY)
    assert not problem.value.final
    product.trouble = ""
    await to.send(NOTICE, KEY)
    assert len(product.read) == 1


async def test_one_that_never_answers_is_not_waited_for(
    product: Product, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(http, "TIMEOUT_SECONDS", 0.05)
    product.trouble = "silent"
    with pytest.raises(NotDelivered) as problem:
        await destination(product, tmp_path).send(NOTICE, KEY)
    assert not problem.value.final


async def test_one_that_is_gone_may_come_back(product: Product, tmp_path: Path) -> None:
    gone = type(product)()
    async with gone.serving():
        to = destination(gone, tmp_path)
    with pytest.raises(NotDelivered) as problem:
        await to.send(NOTICE, KEY)
    assert not problem.value.final


async def test_the_proxy_that_the_environment_names_is_used(
    product: Product, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if not isinstance(product, HttpProduct) or type(product) is webhooks.Webhook:
        return  # mail goes directly, and that webhook as it always did
    monkeypatch.delenv("NO_PROXY")
    monkeypatch.setenv("HTTP_PROXY", product.url)
    product.url = "http://127.0.0.1:1"
    await destination(product, tmp_path).send(NOTICE, KEY)
    assert len(product.read) == 1


async def test_a_wrong_key_is_final_and_the_reason_does_not_repeat_it(product: Product, tmp_path: Path) -> None:
    wrong = product.key[::-1] if product.type != "cloudevents" else "whsec_" + "A" * 32
    with pytest.raises(NotDelivered) as problem:
        await destination(product, tmp_path, wrong).send(NOTICE, KEY)
    assert problem.value.final
    assert wrong not in str(problem.value)
    assert product.read == []


async def test_a_key_that_was_rotated_is_used_for_the_next_message(product: Product, tmp_path: Path) -> None:
    to = destination(product, tmp_path)
    (tmp_path / "secret").write_text("")
    with pytest.raises(NotDelivered):
        await to.send(NOTICE, KEY)
    product.options(tmp_path, product.key)
    await to.send(NOTICE, KEY)
    assert len(product.read) == 1


async def test_whatever_is_missing_is_said_before_anything_is_sent(product: Product, tmp_path: Path) -> None:
    driver, options = DRIVERS[product.type], product.options(tmp_path, product.key)
    optional = {"url", "port", "tokenFile"} if product.type not in ("webhook", "slack") else {"tokenFile"}
    optional |= {"credentialsFile", "user", "caFile"}
    for name in options.keys() - optional | ({"tokenFile"} if product.type == "slack-app" else set()):
        with pytest.raises(ConfigurationError):
            driver.check({key: value for key, value in options.items() if key != name})
    for name in options.keys() & {"url", "urlFile"}:
        with pytest.raises(ConfigurationError):
            driver.check({**options, name: "nonsense"})
    assert product.read == []


async def test_slack_uses_a_proxy_given_without_a_scheme(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("no_proxy", "")
    with nobody() as url:
        async with serving() as (proxy, requests):
            monkeypatch.setenv("http_proxy", proxy.removeprefix("http://"))
            await DRIVERS["slack"].make({"url": f"{url}/hook"}).send(NOTICE, KEY)
    assert requests == [f"{url}/hook"]
