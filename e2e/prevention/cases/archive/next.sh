#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" rollout restart statefulset/postgres
