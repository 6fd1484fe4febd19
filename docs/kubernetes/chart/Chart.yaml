apiVersion: v2
name: ganger
description: A gang scheduler with hierarchical queues, quotas, fair share and preemption
type: application
version: 0.17.0
appVersion: 0.17.0
kubeVersion: ">=1.29.0-0"
