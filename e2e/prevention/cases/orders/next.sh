#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" rollout restart deployment/app
