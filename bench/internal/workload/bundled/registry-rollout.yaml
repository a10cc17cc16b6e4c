name: registry-rollout
description: 20 providers join 200; 500 clients list again after each

tree:
  providers: {children: 200, name-length: 600, size: 0}

clients:
  consumers: {count: 500}
  providers: {count: 20}

phases:
  - name: subscribe
    measure: false
    run:
      - clients: consumers
        steps:
          - {op: list, tree: providers, watch: true, on-event: again}
  - name: rollout
    run:
      - clients: providers
        lockstep: true # the next provider joins when every consumer has the new list
        steps:
          - {op: create, tree: providers, mode: ephemeral}
