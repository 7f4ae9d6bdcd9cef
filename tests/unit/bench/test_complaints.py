"""The weights of signs are learned from cases whose right complaint is known."""

from bench.complaints import Choice, learned


def test_a_sign_that_right_complaints_have_weighs_more_than_one_that_all_have() -> None:
    told = [frozenset({"loud"}), frozenset({"loud", "specific"})]
    weights = learned([Choice("crash", told, [False, True, False], 1.0)] * 4)
    assert weights["specific"] > 0.5
    assert abs(weights["loud"]) < weights["specific"]


def test_what_healthy_cases_say_as_well_does_not_stand_out() -> None:
    calm = Choice("calm", [frozenset({"loud"})], [False, True], 3.0)
    assert learned([calm])["loud"] < 0
