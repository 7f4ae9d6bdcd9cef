"""Runs the commands in modes.md and checks their output."""

import pytest

from tests.functional.docs.blocks import MODES, blocks
from tests.functional.docs.shell import Shell

pytestmark = pytest.mark.apiserver


def test_a_fix_is_recommended_approved_undone_and_then_automatic(shell: Shell) -> None:
    found = list(blocks(MODES))
    assert len(found) > 15
    for block in found:
        print(f"--- {block}\n{block.text}{shell.run(block)}")
