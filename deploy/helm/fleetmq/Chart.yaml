apiVersion: v2
name: fleetmq
description: FleetMQ, a distributed message log
type: application
version: 0.10.0
appVersion: 0.10.0
# Node IDs come from StatefulSet start ordinals and the pod index label.
kubeVersion: '>=1.28.0-0'
