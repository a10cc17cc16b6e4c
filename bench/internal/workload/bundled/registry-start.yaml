name: registry-start
description: 2,000 clients list and watch 1,000 names of 600 bytes (Dubbo)

tree:
  providers: {children: 1000, name-length: 600, size: 0}

clients:
  consumers: {count: 2000}

phases:
  - name: start
    run:
      - clients: consumers
        steps:
          - {op: list, tree: providers, watch: true}
