name: multi
description: 16 waiting writers, 400 multis each of 5 creates and 5 deletes (ClickHouse)

tree:
  parts: {size: 100}

clients:
  writers: {count: 16}

phases:
  - name: fill # the nodes that each writer's first multi deletes
    measure: false
    run:
      - clients: writers
        steps:
          - {op: create, tree: parts, count: 5}
  - name: commit
    run:
      - clients: writers
        repeat: 400
        steps:
          - op: multi
            ops:
              - {op: create, tree: parts, count: 5}
              - {op: delete, tree: parts, count: 5}
