"""What a message means stands in the verdict, and not in the advice alone."""

import pytest

from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.meanings import append_explanation
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ended, log
from tests.unit.agents.diagnosis.shop import shop


def test_the_verdict_says_what_the_last_words_of_a_program_mean() -> None:
    made = shop()
    made.restarts("orders", lastState=ended(2, "Error"))
    made.logs.append(log(made.pods["orders"], "fatal error: concurrent map writes", container="orders", previous=True))
    assert "; meaning: the application modifies a map" in made.diagnose().hypotheses[0].summary


@pytest.mark.parametrize(
    "remedy",
    [
        "Give the volume more room: it is full.",
        "The volume has been filled: enlarge it.",
        "A pod with hostUsers: false wants a newer kernel.",
        "",
    ],
    ids=["what to do", "said already", "a field", "none"],
)
def test_nothing_is_added_that_is_no_meaning_or_no_news(remedy: str) -> None:
    assert append_explanation("its volume is filled", remedy) == "its volume is filled"


def test_of_a_long_summary_the_innermost_error_at_its_end_is_kept() -> None:
    found = Finding(Cause.VOLUME_MOUNT_FAILED, None, 80, f"{'mount failed: ' * 100}access denied", ())
    assert found.shorten().summary.endswith("access denied")
