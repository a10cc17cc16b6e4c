name: sessions-end
description: 500 sessions with 100 ephemerals each close

tree:
  members: {size: 20}

clients:
  owners: {count: 500}

phases:
  - name: register
    measure: false
    run:
      - clients: owners
        steps:
          - op: multi
            ops:
              - {op: create, tree: members, mode: ephemeral, count: 100}
  - name: close # lasts until the ephemeral nodes are gone from every server
    run:
      - clients: owners
        steps: [close]
