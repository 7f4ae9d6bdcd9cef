# Outage costs for the storefront, used in reports and notifications. All fields are optional; estimates that depend on a
# missing field are omitted.
apiVersion: incidentcommander.io/v1alpha1
kind: ServiceProfile
metadata:
  name: shop
  namespace: default
spec:
  targets: [Deployment/web-*]
  tier: "1"
  team: checkout
  users: 1200 # concurrent users
  cost:
    perMinute: "85"
    currency: EUR
    basis: turnover of last year by opening hours
  objective:
    percent: "99.9"
    windowDays: 30
    maxLatencyMilliseconds: 800
  byHand: # manual recovery baseline, used to estimate savings until enough Incidents are recorded
    minutes: "45"
    basis: 112 incidents in our pager, January to June 2025
