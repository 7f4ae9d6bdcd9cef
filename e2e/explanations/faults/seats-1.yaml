title: A release assumes that every show has an offer
app: seats
answer: Release 1.3 of seats throws a TypeError for shows without an offer. Roll it back.
expect: approval
cause:
  object: Deployment/seats
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, CrashAfterRollout]
  keywords:
    - [seats]
    - [TypeError, undefined, revision, release, rollout]
releases:
  services:1.3: |
    RUN sed -i 's/offer?/offer/' /app/seats.js
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - {title: Steady traffic}
inject: |
  kubectl set image deploy/seats seats=docker.io/local/reference-services:1.3
