"""Text patches of ConfigMap files that hold credentials."""

import json

import pytest

from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import decode
from incident_commander._processes.user_requests.errors import InvalidRequest
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest
from incident_commander._processes.user_requests.fix_proposals.screening import screen_fix
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.test_patch_object import build_live, confirm, patch

SECRET = "swordfish"
FILE = f"http:\n  port: 80\n  secret: {SECRET}\n  debug: true\nlog:\n  debug: true\n"
BLOCK = f"password: |\n  {SECRET}\na: 1\nb: 2\nc: 3\n"
PEM = f"-----BEGIN PRIVATE KEY-----\n{SECRET}\n-----END PRIVATE KEY-----\na: 1"
VARIABLE = f"- name: DB_PASSWORD\n  value: {SECRET}\n"


def build_config(text):
    return {**build_live("ConfigMap"), "data": {"app.yml": text}}


def edit(text, old, new, key="app.yml"):
    return patch(json.dumps({"key": key, "old": old, "new": new}), build_config(text), "text")


def refuse(*arguments):
    with pytest.raises(Refusal) as refused:
        edit(*arguments)
    assert SECRET not in str(refused.value)
    return str(refused.value)


@pytest.mark.parametrize(
    ("text", "old", "new"),
    [
        (FILE, "port: 80", "port: 81\n  host: web"),
        (FILE.replace("\n", "\r\n"), "port: 80", "port: 81"),
        (FILE, "  port: 80\n", ""),
        (FILE, "log:\n  debug: true\n", "log: {}\n"),
        (FILE.replace("secret", "password"), "port: 80", "port: 81"),
        (PEM, "a: 1", "a: 2"),
        (f"a\nb\nsecret: {SECRET}\nc\nd", "c\nd", "a\nb"),
    ],
)
def test_only_the_given_lines_change_and_the_undo_restores_them(text, old, new):
    step, edited = edit(text, old, new), text.replace(old, new)
    assert withheld.resolve(decode(step.operations[0].value), text) == edited
    assert withheld.resolve(decode(step.undo.operations[0].value), edited) == text
    assert confirm(step, build_config(text)) == step
    assert SECRET not in step.model_dump_json()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ((FILE, "debug: true", "x"), "not 2 times"),
        (("a\na\na", "a\na", "x"), "not 2 times"),
        ((FILE, "port: 8", "x"), "copy whole lines"),
        ((FILE, " ", "x"), "old is blank"),
        ((FILE, "log:", 1), "three strings"),
        ((FILE, "log:", "x", "other"), "it has app.yml"),
        ((FILE, "log:", "x: [REDACTED:named]"), "redaction marker"),
        ((FILE, "log:", "token: abcdef12"), "credential"),
        ((BLOCK, "password: |", "greeting: |"), "credential"),
        ((VARIABLE, "- name: DB_PASSWORD", "- name: GREETING"), "reveal"),
        ((VARIABLE, "- name: DB_PASSWORD", "- name: DB_PASSWORD\n- name: GREETING"), "reveal"),
    ],
)
def test_an_ambiguous_or_revealing_edit_is_refused(arguments, message):
    assert message in refuse(*arguments)


@pytest.mark.parametrize("text", [FILE, BLOCK, PEM, VARIABLE])
@pytest.mark.parametrize("guess", ["{}", "{:.3}", "secret: {}", "value: {}", "{}\na: 1"])
def test_right_and_wrong_guesses_get_the_same_refusal(text, guess):
    assert refuse(text, guess.format(SECRET), "x") == refuse(text, guess.format("angelfish"), "x")


def test_a_guess_among_the_new_lines_does_not_affect_the_plan():
    right, wrong = (edit(BLOCK, "a: 1", f"x:\n  {guess}\na: 1").model_dump_json() for guess in (SECRET, "angelfish"))
    assert right == wrong.replace("angelfish", SECRET)


def test_a_whole_file_cannot_drop_the_credential():
    with pytest.raises(Refusal, match="type text"):
        patch(json.dumps({"data": {"app.yml": FILE.replace(f"  secret: {SECRET}\n", "")}}), build_config(FILE))


async def test_the_client_infers_the_type_and_stores_no_credential():
    async def screen(key):
        steps = [{"target": "cm/web", "patch": {"key": key, "old": SECRET, "new": "angelfish"}}]
        return await screen_fix(None, "shop", FixRequest(steps=steps, reason="test").to_spec("bot"))

    assert (await screen("menu")).steps[0].patch_type == "text"
    with pytest.raises(InvalidRequest, match="credential"):
        await screen("password")


def edit_several(text, *edits):
    live = {**build_live("ConfigMap"), "data": {"app.yml": text, "limits": "rate: 5\n"}}
    return patch(json.dumps([dict(zip(("key", "old", "new"), e, strict=True)) for e in edits]), live, "text"), live


def test_several_edits_around_a_credential_are_one_step_with_one_undo():
    edits = [("app.yml", "port: 80", "port: 81"), ("app.yml", "log:", "logs:"), ("limits", "rate: 5", "rate: 6")]
    step, live = edit_several(FILE, *edits)
    edited = {"app.yml": FILE.replace("80", "81").replace("log:", "logs:"), "limits": "rate: 6\n"}
    for operations, source, result in (
        (step.operations, live["data"], edited),
        (step.undo.operations, edited, live["data"]),
    ):
        assert {o.path.removeprefix("/data/"): withheld.resolve(decode(o.value), source) for o in operations} == result
    assert confirm(step, live) == step
    assert SECRET not in step.model_dump_json()


def test_lines_that_move_across_a_credential_do_not_put_it_into_the_plan():
    block = "a: 1\nb: 2\nc: 3"
    text = f"x: 0\n{block}\npassword: |\n  {SECRET}\ny: 0\n"

    def plan(guess):
        step, _ = edit_several(text, ("app.yml", block, f"z:\n  {guess}"), ("app.yml", "y: 0", f"{block}\ny: 0"))
        return step.model_dump_json()

    assert SECRET not in plan("angelfish")
    assert plan(SECRET) == plan("angelfish").replace("angelfish", SECRET)


@pytest.mark.parametrize(
    ("edits", "message"),
    [
        ([], "1 to 16 edits"),
        ([("app.yml", "log:", "log:")] * 17, "1 to 16 edits"),
        ([("app.yml", "port: 80", "port: 81"), ("app.yml", "port: 80", "port: 82")], "edit 2: .* not 0 times"),
        ([("app.yml", "port: 80", "port: 81"), ("app.yml", "log:", "token: abcdef12")], "credential"),
    ],
)
def test_one_bad_edit_refuses_them_all(edits, message):
    with pytest.raises(Refusal, match=message):
        edit_several(FILE, *edits)


async def test_the_client_infers_the_type_of_a_list_and_screens_each_edit():
    async def screen(key):
        edits = [{"key": "a", "old": "b", "new": "c"}, {"key": key, "old": SECRET, "new": "angelfish"}]
        request = FixRequest(steps=[{"target": "cm/web", "patch": edits}], reason="test")
        return await screen_fix(None, "shop", request.to_spec("bot"))

    assert (await screen("menu")).steps[0].patch_type == "text"
    with pytest.raises(InvalidRequest, match="credential"):
        await screen("password")


@pytest.mark.parametrize(("old_ending", "new_ending"), [("\n", "\n"), ("\r\n", "\n"), ("\r\n", "\r\n")])
def test_edits_take_the_line_endings_of_a_crlf_file(old_ending, new_ending):
    edits = [("port: 80\n", "port: 81\n  host: web\n"), ("log:\n  debug: true", "log:\n  debug: false")]
    step, live = edit_several(
        FILE.replace("\n", "\r\n"),
        *(("app.yml", old.replace("\n", old_ending), new.replace("\n", new_ending)) for old, new in edits),
    )
    (operation,) = step.operations
    expected = FILE.replace(*edits[0]).replace(*edits[1]).replace("\n", "\r\n")
    assert withheld.resolve(decode(operation.value), live["data"]) == expected


def test_a_mode_that_ends_in_a_protocol_is_no_credential():
    assert edit("net:\n  tls:\n    mode: requireTLS\n", "    mode: requireTLS", "    mode: disabled").operations
