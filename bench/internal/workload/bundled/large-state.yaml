name: large-state
description: 200 kB changes 30 times; 100 watchers read it again (Solr)

tree:
  state: {size: 200kB}

clients:
  watchers: {count: 100}
  overseer: {count: 1}

phases:
  - name: subscribe
    measure: false
    run:
      - clients: watchers
        steps:
          - {op: get, tree: state, watch: true, on-event: again}
  - name: change
    run:
      - clients: overseer
        repeat: 30
        lockstep: true # the next change follows when every watcher has read this one
        steps:
          - {op: set, tree: state}
