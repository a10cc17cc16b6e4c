name: recursive-watch
description: 500 subscribers with a recursive watch receive 1,000 changes

tree:
  services: {children: [10, 100], size: 100}

clients:
  subscribers: {count: 500}
  writers: {count: 4}

phases:
  - name: subscribe
    measure: false
    run:
      - clients: subscribers
        steps:
          - {op: add-watch, tree: services, mode: recursive}
  - name: publish
    run:
      - clients: writers
        repeat: 250
        steps:
          - {op: set, tree: services}
