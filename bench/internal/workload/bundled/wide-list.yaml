name: wide-list
description: 4 clients append to and list 30,000 children

tree:
  log: {children: 30000, name-length: 16, size: 0}

clients:
  workers: {count: 4}

phases:
  - name: append
    run:
      - clients: workers
        repeat: 50
        steps:
          - {op: create, tree: log, mode: sequential}
          - {op: list, tree: log}
