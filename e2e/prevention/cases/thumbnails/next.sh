#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" set env deployment/app APP_VERSION=1.9.0
