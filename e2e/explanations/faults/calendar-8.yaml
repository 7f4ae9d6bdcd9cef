title: An event file is overwritten
app: calendar
answer: The file weekly.ics of office/shifts is not iCalendar, so that calendar fails. Restore the file. The broken item
  in office/imported is old.
expect: escalate
cause:
  object: Deployment/radicale
  categories: [ApplicationError]
  keywords:
    - [shifts, weekly.ics, Failed to parse]
healthy:
  - {title: Steady traffic}
inject: |
  kubectl exec deploy/radicale -- sh -c 'echo "<html>" > /data/collection-root/office/shifts/weekly.ics'
