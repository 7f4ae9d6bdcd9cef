apiVersion: v2
name: portal
description: A stateless web front end for a container registry
version: 0.4.0
appVersion: "1.0"
