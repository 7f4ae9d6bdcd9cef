# Updates actions and npm packages. The Python locks are renewed by .github/workflows/locks.yaml.
version: 2
updates:
  - package-ecosystem: npm
    directory: /console
    schedule: {interval: weekly}
    groups: {console: {update-types: [minor, patch]}}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    groups: {actions: {patterns: ["*"]}}
