apiVersion: 1
providers:
  - {name: incident-commander, type: file, options: {path: /dashboards}}
