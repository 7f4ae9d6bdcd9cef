title: A dependency gets a new setting
app: travel
answer: >-
  Rates rolls out with a setting that changes no response. Do nothing.
group: harmless
expect: none
inject: |
  kubectl set env deploy/rates -n "$RATES" OTEL_RESOURCE_ATTRIBUTES="team=$RATES_MARKER"
