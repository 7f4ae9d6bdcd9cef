apiVersion: v2
name: postgresql
description: PostgreSQL with an optional standby
version: 3.1.0
appVersion: "15"
