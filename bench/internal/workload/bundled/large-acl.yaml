name: large-acl
description: 16 clients read and write 1,000 nodes that have 500 ACL entries each

tree:
  secured: {children: 1000, size: 100, acl: 500}

clients:
  users: {count: 16}

phases:
  - name: access
    run:
      - clients: users
        repeat: 2000
        window: 8
        mix:
          - {op: get, tree: secured, weight: 80}
          - {op: set, tree: secured, weight: 10}
          - {op: get-acl, tree: secured, weight: 6}
          - {op: create, tree: secured, weight: 2}
          - {op: delete, tree: secured, weight: 2}
