apiVersion: v2
name: registry
description: The CNCF Distribution registry
version: 2.2.3
appVersion: "2.8.2"
