#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" set env deployment/app APP_VERSION=3.4.0
