name: reconnect
description: 500 clients restore 1,000 watches each

tree:
  config: {children: 1000, size: 100}

clients:
  watchers: {count: 500}
  writer: {count: 1}

phases:
  - name: watch
    measure: false
    run:
      - clients: watchers
        repeat: 1000
        window: 100
        steps:
          - {op: exists, tree: config, pick: sequential, watch: true}
  - name: reconnect
    run:
      - clients: watchers
        steps: [reconnect]
  - name: verify # fails unless the restored watches fire
    measure: false
    run:
      - clients: writer
        repeat: 10
        steps:
          - {op: set, tree: config}
