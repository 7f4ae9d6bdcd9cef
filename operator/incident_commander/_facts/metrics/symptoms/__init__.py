"""The symptom behind an alert: its expression measured over time, whatever the alert and its metrics are called."""
