# A starting point for your own workload. `troupe help workloads` describes every key.
name: mixed-ramp
description: 20 clients ramp up to 2,000 mixed operations per second while 10 clients watch

tree:
  config:
    children: [10, 100] # 10 parents with 100 leaves each
    size:
      - {bytes: 100, weight: 9}
      - {min: 1kB, max: 10kB, weight: 1}
  members: {size: 50}

clients:
  apps: {count: 20}
  watchers: {count: 10}

phases:
  - name: subscribe
    measure: false
    run:
      - clients: watchers
        steps:
          - {op: list, tree: members, watch: true, on-event: again}
  - name: ramp
    duration: 3s
    run:
      - clients: apps
        rate: {from: 100, to: 2000}
        mix: &traffic
          - {op: get, tree: config, pick: zipf, weight: 85}
          - {op: set, tree: config, weight: 11}
          - {op: create, tree: members, mode: ephemeral, weight: 2}
          - {op: delete, tree: members, weight: 2}
  - name: steady
    duration: 5s
    run:
      - {clients: apps, rate: 2000, mix: *traffic}

thresholds:
  - {phase: steady, op: get, p99: 1s}
