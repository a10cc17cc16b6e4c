name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    name: ${{ matrix.step }}
    runs-on: ubuntu-latest
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        step: [fuzz, sim, triples, held, quadruples, chaos, kill, mutation, applications]
    env:
      CI_KEEP: 1
      CI_TIMEOUT: 13500
      FUZZ_SECONDS: 300
      SIM_SEEDS: 5000
      CHAOS_SECONDS: 600
      CHAOS_PARTITIONS: required
      KILL_ROUNDS: 200
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - uses: actions/setup-java@v5
        if: matrix.step == 'applications'
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@v6 # reads .python-version
        if: matrix.step == 'applications'
      - if: matrix.step != 'chaos' && matrix.step != 'kill'
        run: .ci/run ${{ matrix.step }}
      - name: Run chaos and kill as root, because partitions and power failures need namespaces
        if: matrix.step == 'chaos' || matrix.step == 'kill'
        run: |
          trap 'sudo chown -R "$USER" /tmp/troupe-ci.*' EXIT # for the upload
          sudo --preserve-env=CI,CI_KEEP,CI_TIMEOUT,CHAOS_SECONDS,CHAOS_PARTITIONS,KILL_ROUNDS,GOTOOLCHAIN \
            --set-home env "PATH=$PATH" .ci/run ${{ matrix.step }}
      - name: Upload the logs and the failing inputs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.step }}
          path: |
            /tmp/troupe-ci.*/*.log
            /tmp/troupe-ci.*/*.out
            /tmp/troupe-ci.*/applications/*.log
            /tmp/troupe-ci.*/applications/prod/*/server.log
            **/testdata/fuzz/
