apiVersion: v2
name: troupe
description: A ZooKeeper-compatible coordination service
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.25.0-0"
keywords: [zookeeper, coordination]
