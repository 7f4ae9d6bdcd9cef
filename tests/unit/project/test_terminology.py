import pytest

from tests.terminology import find_violations


@pytest.mark.parametrize(
    ("path", "text", "count"),
    [
        ("a.md", "Rights on AWS\nThe pod was mended.", 2),
        ("a.py", 'x = "the pod is ill"  # start anew\n', 2),
        ("a.py", 'sick = case.sick or r"starting anew"\n', 0),
        ("a.md", "Run `sick` or drain-sick-node. It will recommend a fix.", 0),
        ("a.toml", 'example = "no access rights"\nremedy = "Grant the rights."', 1),
    ],
)
def test_only_our_own_prose_is_checked(path, text, count):
    assert len(find_violations(path, text)) == count
