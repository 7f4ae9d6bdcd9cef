apiVersion: v2
name: haproxy
description: HAProxy in front of one Service
version: 1.2.0
appVersion: "2.6"
