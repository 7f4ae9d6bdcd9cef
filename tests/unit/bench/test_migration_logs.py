"""The score of upgrade logs comes from the product's own collection and diagnosis."""

from bench.migration_logs import judge_log, main


def test_both_kinds_of_error_are_counted(tmp_path, capsys):
    for name, line, changes_schema in (
        ("logged", "Bringing the schema to level 9", True),
        ("silent", "ready", True),
        ("idle", "No pending migrations", False),
        ("vague", "Loading the schema", False),
    ):
        (tmp_path / name).mkdir()
        (tmp_path / name / "first-start.log").write_text(f"starting\n{line}\n")
        (tmp_path / name / "expected.yaml").write_text(f"changesSchema: {str(changes_schema).lower()}\n")
    assert main([str(tmp_path)]) == 1
    output = capsys.readouterr().out
    assert "count as safe: 1 of 2" in output
    assert "that ask: 1 of 2" in output
    assert "Bringing the schema to level 9" in output


async def test_a_start_up_that_exceeds_the_byte_limit_is_not_safe():
    assert "was cut" in await judge_log("loading a plugin with a long name\n" * 20_000)
