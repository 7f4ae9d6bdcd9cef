# Destination names refer to notifications.destinations in the chart values. All matching policies apply. If none matches,
# every destination is notified of Incidents that need manual action.
#
# Send everything to the shop team's chat and page on-call for Critical Incidents. Escalate after five minutes without a
# response.
apiVersion: incidentcommander.io/v1alpha1
kind: NotificationPolicy
metadata:
  name: shop
spec:
  match:
    namespaces: ["shop-*"]
  notify:
    - destination: shop-chat
      events: [Opened, ApprovalRequired, Escalated, Recommended, Undone, Ended]
  digest: # more than ten messages within a minute become one
    moreThan: 10
    within: 1m
---
apiVersion: incidentcommander.io/v1alpha1
kind: NotificationPolicy
metadata:
  name: shop-on-call
spec:
  match:
    namespaces: ["shop-*"]
  notify:
    - destination: on-call
      events: [ApprovalRequired, Escalated]
      remindEvery: 30m
  quietHours: # delay non-Critical notifications until the morning
    - timezone: Europe/Vienna
      from: "22:00"
      to: "07:00"
    - timezone: Europe/Vienna
      days: [Saturday, Sunday]
      from: "00:00"
      to: "24:00"
  escalation:
    - after: 5m
      destinations: [lead]
    - after: 1h
      unless: Ended # escalate even if the Incident is claimed
      destinations: [managers]
