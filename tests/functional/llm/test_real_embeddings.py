"""Past texts go to a model that really embeds them, and people are told first of what means the same."""

import asyncio
import json
from datetime import timedelta
from pathlib import Path

from incident_commander._processes.coordinator.explanations import Explanations
from incident_commander._processes.runtime.language_models import parse_model_config
from incident_commander._reporting.llm.comparison import COMPARE, COMPARISON
from incident_commander._reporting.llm.models import Models
from incident_commander.api.incident import Phase
from tests.realmodel import serving
from tests.unit.cli.stage import NOW, Stage, incident
from tests.unit.processes.coordinator.test_accounts import Clock
from tests.unit.reporting.llm.scripted import ledger

PAGES = {
    "release": ("WebDown after a deployment", "The new version of the program crashed at once."),
    "prices": (
        "The newest revision of the price list",
        "It was sent after lunch, and the customers were told the old ones.",
    ),
    "certificate": ("Logins refused", "Nobody had renewed the certificate of the gateway."),
    "mails": ("Mails were late", "The queue had no consumers."),
    "volume": ("Orders were lost", "The volume of the database had no space left."),
}


def test_what_means_the_same_comes_before_what_only_has_the_same_words(tmp_path: Path) -> None:
    for name, (title, cause) in PAGES.items():
        text = f"# {title}\n\nDate: {NOW - timedelta(days=500):%F}\n\n## Root cause\n{cause}\n"
        (tmp_path / f"{name}.md").write_text(text)
    stage = Stage.of(incident(Phase.ESCALATED, finished_at=NOW))
    stage.run("memory", "import", str(tmp_path))

    def told() -> list[str]:
        return [one["name"] for one in json.loads(stage.run("similar", "web-crash", "-o", "json").out)["similar"]]

    assert told() == ["prices", "release"]
    with serving(embeddings=True) as address:
        asked = Explanations(stage.cluster, Clock(NOW), near(address), [COMPARISON])
        asyncio.run(asked.reconcile("shop", "web-crash"))
    assert told() == ["release", "prices"]


def near(address: str) -> Models:
    price = "inputPrice: 0, priceDate: 2026-12-22"
    found = parse_model_config(
        f"models: {{near: {{type: openai-embeddings, url: '{address}', model: small, {price}}}}}"
    )
    return Models(found.models, found.routes, ledger(found.limits))


async def test_texts_of_which_every_letter_is_a_token_are_compared_too() -> None:
    russian, japanese = "База данных не отвечает на запросы. ", "データベースが応答しません。"
    texts = ["the database does not answer", *((text * 100)[:1000] for text in (russian, japanese))]
    with serving(embeddings=True) as address:
        answered = await near(address).query(COMPARE, json.dumps(texts), critical=False)
    assert [one is not None for one in answered.response.likenesses] == [True, True]
