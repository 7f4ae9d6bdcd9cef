name: A diagnosis was wrong
description: The cause was wrong or missing, or the fix was unsuitable
labels: [diagnosis]
body:
  - type: textarea
    id: cause
    attributes:
      label: What was the real cause, and how do you know?
    validations: {required: true}
  - type: textarea
    id: report
    attributes:
      label: Output of `incident-commander diagnose`, or of `kubectl incident show NAME -n NAMESPACE`
      render: text
    validations: {required: true}
  - type: textarea
    id: bundle
    attributes:
      label: A bundle, if you may share one
      description: >-
        `incident-commander bundle -n NAMESPACE -o DIRECTORY` writes one. Known kinds of secrets are redacted, but read it before
        you attach it: attachments are public.
