name: sessions-expire
description: 500 sessions with 100 ephemerals each expire after 4 s

tree:
  members: {size: 20}

clients:
  owners: {count: 500, session-timeout: 4s}

phases:
  - name: register
    measure: false
    run:
      - clients: owners
        steps:
          - op: multi
            ops:
              - {op: create, tree: members, mode: ephemeral, count: 100}
  - name: expire # includes the session timeout, which servers round up to their tickTime
    run:
      - clients: owners
        steps: [sync, expire]
