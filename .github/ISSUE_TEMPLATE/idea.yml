name: Feature request
description: An action, a cause, a channel, a setting, a page
labels: [enhancement]
body:
  - type: textarea
    id: need
    attributes:
      label: What do you want to do, and what stops you today?
    validations: {required: true}
  - type: textarea
    id: proposal
    attributes:
      label: How should it work?
      description: A command, a resource or a message as you would like to see it.
