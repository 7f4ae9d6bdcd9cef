"""A simulated Prometheus and Alertmanager: scraping, PromQL, alerting rules and webhooks."""
