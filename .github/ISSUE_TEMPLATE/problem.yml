name: Bug report
description: An error, a crash, or behaviour that differs from the documentation
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Is it a vulnerability? Report it privately instead: open *Security*, then *Report a vulnerability*.
  - type: textarea
    id: happened
    attributes:
      label: What happened, and what did you expect?
    validations: {required: true}
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: Commands, resources and chart values, without secrets.
    validations: {required: true}
  - type: input
    id: version
    attributes:
      label: Versions of Incident Commander and of Kubernetes
      description: Printed by `incident-commander --version` and `kubectl version`.
    validations: {required: true}
  - type: textarea
    id: doctor
    attributes:
      label: Output of `incident-commander doctor`
      description: It says what is missing in the cluster, and what to do about it.
      render: text
  - type: textarea
    id: incident
    attributes:
      label: Output of `kubectl incident show NAME -n NAMESPACE`, if an Incident is concerned
      render: text
