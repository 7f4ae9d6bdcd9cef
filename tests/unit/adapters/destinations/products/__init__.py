"""Products that take messages, on loopback: each as its maker documents it."""

from collections.abc import Callable

from tests.unit.adapters.destinations.products import amazon, mail, pagers, slack, webhooks
from tests.unit.adapters.destinations.products.product import Product

PRODUCTS: tuple[Callable[[], Product], ...] = (
    slack.Slack,
    webhooks.SlackWebhook,
    webhooks.Teams,
    mail.MailServer,
    pagers.PagerDuty,
    pagers.Opsgenie,
    pagers.Jira,
    pagers.Datadog,
    amazon.Sns,
    amazon.Ses,
    webhooks.CloudEvents,
    webhooks.Webhook,
)
