name: cache-load
description: 8 clients read and watch 30,000 nodes

tree:
  cache: {children: 30000, size: 100}

clients:
  caches: {count: 8}

phases:
  - name: load
    run:
      - clients: caches
        repeat: 30000
        window: 100
        steps:
          - {op: get, tree: cache, pick: sequential, watch: true}
