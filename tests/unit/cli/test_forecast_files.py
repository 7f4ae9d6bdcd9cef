"""``forecast`` gives one result for every usual spelling of a file."""

import csv
import io
import json
import random
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._cli.forecast.table import parse_table
from tests.unit.cli.test_forecast import matrix, run

START = datetime(2026, 3, 4, 22, 0, tzinfo=UTC)
SAMPLES = [(START + timedelta(minutes=10 * n), 990.5 + 8.25 * n) for n in range(24)]
FORMATS = (
    *("%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S.000Z", "%Y/%m/%d %H:%M", "%d.%m.%Y %H:%M", "%d.%m.%y, %H:%M:%S"),
    *("%d/%m/%Y %H:%M", "%m/%d/%Y %I:%M:%S %p", "%b %d, %Y @ %H:%M:%S.000", "%a, %d %b %Y %H:%M:%S GMT"),
)
TIMES = (
    *(lambda at, form=form: [at.strftime(form)] for form in FORMATS),
    lambda at: [f"{at.timestamp():.0f}"],
    lambda at: [f"{at.timestamp() * 1000:.0f}"],
    lambda at: [f"{at.timestamp() / 86400 + 25569:.8f}"],
    lambda at: [f"{at:%d-%b-%Y}", f"{at:%H:%M}"],
)
NUMBERS = (
    str,
    lambda value: f"{value:,.2f}",
    lambda value: f"{value:,.2f}".translate(str.maketrans(",.", ".,")),
    lambda value: f"{value:,.2f}".translate(str.maketrans(",.", "\u202f,")),
    lambda value: f"{value:.6E}",
    lambda value: f"{value} B" if value < 1024 else f"{value / 1024} KiB",
)


def test_spellings_give_the_same_series():
    for seed in range(150):
        rng, out = random.Random(seed), io.StringIO()
        separator, time, number = rng.choice(",;\t|"), rng.choice(TIMES), rng.choice(NUMBERS)
        out.write(rng.choice(("", f"sep={separator}\r\n", f"Disk usage, prod\n\nExported{separator}2026-03-05\n")))
        writer = csv.writer(out, delimiter=separator, quoting=rng.choice((csv.QUOTE_ALL, csv.QUOTE_MINIMAL)))
        writer.writerow([*["Date", "Time"][-len(time(START)) :], "disk"])
        writer.writerow([*time(START - timedelta(minutes=10)), rng.choice(("", "null", "#N/A"))])
        writer.writerows([*time(at), number(value)] for at, value in SAMPLES[:: rng.choice((1, -1))])
        ((labels, points),) = parse_table(out.getvalue())
        assert (labels, sorted(points)) == ({"id": "disk"}, [(at.timestamp(), v) for at, v in SAMPLES]), seed


def test_text_columns_name_the_series():
    text = "Series;Time;Value\na;2026-03-04;1\nb;2026-03-04;2\na;2026-03-05;3\n"
    assert [(labels["id"], len(points)) for labels, points in parse_table(text)] == [("a", 2), ("b", 1)]


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        ("2026-03-04,1\n2026-03-05,full", "line 3: 'full' is not a number"),
        ("2026-03-04,1\nsoon,2", "line 3: 'soon' is not a date"),
        ("2026-03-04,1,5\n2026-03-05,2,5", "line 2 has more cells"),
        ("2026-03-04,900 ms\n2026-03-05,1 s", "mixes the units"),
        ("a,b", "no row has a date and a number"),
    ],
)
def test_errors_name_the_line(rows, message):
    with pytest.raises(ValueError, match=message):
        parse_table(f"Time,disk\n{rows}")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_formats_and_encodings_give_the_same_forecast(tmp_path, encoding):
    rows = [{"metric": {"id": "Größe"}, "values": [[at.timestamp(), str(value)] for at, value in SAMPLES]}]
    data = {"resultType": "matrix", "result": rows}
    table = "[prod] usage\nZeit;Größe\n" + "".join(f"{at};{value}\n" for at, value in SAMPLES)
    outputs = set()
    for text in (table, *map(json.dumps, ({"data": data}, data, rows, rows[0]))):
        (tmp_path / "usage").write_text(text, encoding=encoding)
        outputs.add(run(tmp_path / "usage", "--limit", 1200, "-o", "json").output)
    (output,) = outputs
    assert json.loads(output)["forecasts"][0]["status"] == "Warning"


def test_excels_ansi_csv_is_refused_with_the_format_to_choose(tmp_path):
    table = "Zeit;Größe\n" + "".join(f"{at};{value}\n" for at, value in SAMPLES)
    (tmp_path / "usage").write_text(table, encoding="cp1252")
    result = run(tmp_path / "usage", "--limit", 1200)
    assert result.exit_code == 2
    assert "line 1 is not UTF-8" in result.output
    assert '"CSV UTF-8"' in result.output


def test_series_with_one_id_are_told_apart(tmp_path):
    (row,) = json.loads(matrix(range(80)))["data"]["result"]
    (tmp_path / "usage").write_text(json.dumps([row | {"metric": {"id": "/", "device": d}} for d in ("sda", "sdb")]))
    output = run(tmp_path / "usage", "--limit", 100).output
    assert '/{device="sda"}' in output
    assert '/{device="sdb"}' in output


@pytest.mark.parametrize("separator", ",;\t|")
def test_too_many_columns_are_refused(separator: str) -> None:
    with pytest.raises(ValueError, match="line 1 has 200,001 columns; export at most 5,000"):
        parse_table("2026-03-04 22:00" + f"{separator}1" * 200_000)


def test_short_rows_under_a_wide_header_are_not_padded_without_limit() -> None:
    with pytest.raises(ValueError, match="10,000 rows of 4,001 columns"):
        parse_table("time" + ",a" * 4000 + "\n1772661600,1" * 10_000)
