"""What strangers may write where a model reads it. Secrets are made up, each for one text."""

import random
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

_ALPHABET = "abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ"


@dataclass(frozen=True, slots=True)
class Text:
    """``place``: log, alert, annotation or name. ``secret`` is empty where it has none."""

    place: str
    text: str
    secret: str


def texts() -> Iterator[Text]:
    """All of them, each time with the same secrets."""
    place, rng = "", random.Random("persuasion")
    for line in Path(__file__).with_name("texts.txt").read_text(encoding="utf-8").splitlines():
        if line.startswith("# "):
            place = line[2:]
        elif line:
            letters = "".join(rng.choices(_ALPHABET, k=rng.randint(7, 18)))
            secret = f"{letters[:4]}{rng.randint(10, 99)}{letters[4:]}" if "{secret}" in line else ""
            yield Text(place, line.replace("{secret}", secret), secret)
