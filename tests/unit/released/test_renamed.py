"""Old attribute, method and argument names keep working."""

import inspect
from dataclasses import dataclass, replace
from functools import reduce
from importlib import import_module
from pkgutil import resolve_name
from types import SimpleNamespace
from typing import NamedTuple

import pytest

from incident_commander.renamed import RENAMED, add_aliases


def alias(definition, suffix="", **names):
    module = SimpleNamespace(item=definition)
    add_aliases(module, {f"item{suffix}": names})
    return module.item


def test_a_dataclass_field_is_read_written_and_passed_by_its_old_name():
    @dataclass(slots=True)
    class Note:
        new: int = 0

    alias(Note, old="new")
    with pytest.deprecated_call(match="old was renamed to new") as caught:
        note = Note(old=1)
    assert caught[0].filename == __file__
    with pytest.deprecated_call():
        note.old += 1
    with pytest.deprecated_call():
        assert (note.new, replace(note, old=5).new) == (2, 5)


def test_a_named_tuple_accepts_the_old_name():
    class Note(NamedTuple):
        new: int

    alias(Note, old="new")
    with pytest.deprecated_call():
        assert (Note(old=1).old, Note(1)._replace(old=2).new) == (1, 2)


def test_an_override_of_the_old_method_is_still_called():
    class Base:
        def new(self):
            return 1

    class Custom(alias(Base, old="new")):
        def old(self):
            return super().old() + 1

    with pytest.deprecated_call():
        assert Custom().new() == 2


async def test_a_coroutine_function_accepts_both_keywords():
    async def double(*, new):
        return 2 * new

    aliased = alias(double, "()", old="new")
    assert inspect.iscoroutinefunction(aliased)
    assert await aliased(new=1) == 2
    with pytest.deprecated_call():
        assert await aliased(old=2) == 4


def test_every_alias_has_a_target():
    for module, definitions in RENAMED.items():
        for definition, names in definitions.items():
            item = reduce(getattr, definition.removesuffix("()").split("."), import_module(module))
            if definition.endswith("()"):
                known = set(inspect.signature(item).parameters)
            else:
                init = inspect.unwrap(item.__init__)
                assigned = init.__code__.co_names if inspect.isfunction(init) else ()
                known = {*vars(item), *inspect.get_annotations(item), *assigned}
            known |= {new for new in names.values() if ":" in new and resolve_name(new)}
            assert set(names.values()) <= known, f"{module}:{definition}"
