apiVersion: v2
name: althing
description: One organization's node in a peer-to-peer federated learning network
type: application
version: 0.6.0-dev.0
appVersion: 0.6.0-dev.0
kubeVersion: ">=1.27.0-0"
