"""The base class of views that the REST API documents."""

from pydantic import ConfigDict

from incident_commander.api.meta import Model


class View(Model):
    """A model whose attribute docstrings become field descriptions in the OpenAPI document."""

    model_config = ConfigDict(use_attribute_docstrings=True)
