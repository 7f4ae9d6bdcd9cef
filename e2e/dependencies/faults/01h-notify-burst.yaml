title: A nightly batch of messages
app: notify
answer: >-
  400 messages arrive within 20 seconds, and the dispatcher clears them in about a minute. Do nothing.
group: harmless
expect: none
values: {QUEUE: reminders, DIGEST_QUEUE: reminders.daily, RATE_LIMIT: 480}
inject: |
  traffic 22
  sleep 20
  traffic 2
