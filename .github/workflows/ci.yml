name: CI

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call: # release.yml runs these checks for a tag
    inputs:
      required-steps:
        description: The steps, separated by spaces, that fail the workflow if they are skipped. Other skipped steps cause a warning.
        type: string
        required: true

env:
  REQUIRED_STEPS: ${{ inputs.required-steps }}

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: List the steps of .ci/run all
        id: list
        shell: bash # sets pipefail
        run: |
          steps=$(.ci/run --list | awk '$3 != "named" { print $1 }' | jq -Rnc '[inputs]')
          for step in $REQUIRED_STEPS; do
            [[ $steps == *"\"$step\""* ]] || { echo "::error::the required step $step is not part of .ci/run all"; exit 1; }
          done
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  step:
    name: ${{ matrix.step }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-latest
    timeout-minutes: 100
    env:
      CI_TEST_BINARIES: 0 # they would exceed the size limit of the caches
      # These steps compile or download much that no other step needs. The others use the cache of the step test.
      CACHE: >-
        ${{ contains(fromJSON('["bucket", "build", "chart", "interop", "lint", "packages", "race", "racetools", "readme", "slow"]'),
        matrix.step) && matrix.step || 'test' }}
    container:
      image: golang:1.27-bookworm # the steps install Debian's packages
      options: --init --cap-add NET_ADMIN --cap-add SYS_ADMIN --security-opt apparmor=unconfined # namespaces for the steps chaos and chart
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # lint, upgrade and other steps compare with earlier commits
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: dtolnay/rust-toolchain@stable # for Rust's client libraries
        if: matrix.step == 'interop'
      - uses: mamba-org/setup-micromamba@v3 # these steps install programs from conda-forge
        if: contains(fromJSON('["bucket", "chart", "encoded", "interop"]'), matrix.step)
        with:
          init-shell: none
      - name: Install Python and GCC for the clients, because Debian's are too old
        if: matrix.step == 'encoded' || matrix.step == 'interop'
        run: |
          micromamba create -y -p /opt/clients -c conda-forge "python=$(cat .python-version)" gcc_impl_linux-64=16
          ln -s /opt/clients/bin/python3 /usr/local/bin/python3
          cat >/usr/local/bin/gcc <<'SCRIPT'
          #!/bin/sh
          lib=/usr/lib/x86_64-linux-gnu # the clients use Debian's headers and libraries
          exec /opt/clients/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ -isystem /usr/include/x86_64-linux-gnu \
            -B$lib -L$lib -Wl,-rpath-link,$lib "$@"
          SCRIPT
          chmod +x /usr/local/bin/gcc
      # A cache cannot be changed, so each run on main saves one under a new key, and the next run restores the newest.
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: |
            /go/pkg/mod
            ~/.cache
            ~/.m2
          key: ci-${{ env.CACHE }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ci-${{ env.CACHE }}-
      - name: Run the step
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          status=0
          .ci/run "$STEP" || status=$?
          [ "$status" = 77 ] || exit "$status"
          case " $REQUIRED_STEPS " in
          *" $STEP "*) echo "::error::the step $STEP is required, but cannot run on this machine"; exit 1 ;;
          *) echo "::warning::the step $STEP cannot run on this machine" ;;
          esac
        env:
          CI_KEEP: 1
          STEP: ${{ matrix.step }}
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() && github.ref == 'refs/heads/main' && env.CACHE == matrix.step }}
        with:
          path: |
            /go/pkg/mod
            ~/.cache
            ~/.m2
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - name: Upload the logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.step }}
          path: |
            /tmp/troupe-ci.*/*.log
            /tmp/troupe-ci.*/*.out

  # .ci/run needs Linux, so this job runs the tests directly.
  darwin:
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - run: go test -tags full -timeout 30m ./...

  # One result for rules that protect a branch.
  ci:
    needs: [step, darwin]
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - run: test "$RESULTS" = "success success"
        env:
          RESULTS: ${{ needs.step.result }} ${{ needs.darwin.result }}

  # The step packages skips this test, because its container cannot create cgroups.
  runc:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - name: Run the image with a read-only root and a memory limit
        shell: bash # sets pipefail
        run: |
          sudo apt-get update -q
          sudo apt-get install -y -q skopeo umoci
          go run ./cmd/troupe/deploy/build -platforms linux/amd64
          go test -C cmd/troupe/deploy/build/packager -exec sudo -v -run '^TestImageRunsInRunc$' . -dist "$PWD/dist" | tee runc.out
          grep -q '^--- PASS: TestImageRunsInRunc' runc.out

  # The step test skips these tests, because its container has neither loop devices nor gVisor.
  kernels:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - name: Test full file systems and gVisor
        shell: bash # sets pipefail
        run: |
          sudo apt-get update -q
          sudo apt-get install -y -q btrfs-progs xfsprogs runsc
          go test -exec sudo -v -run '^Test(ReservedSpaceIsWritableOnAFullDisk|AlarmUnderGVisor)$' ./persistence/disk ./actors/engine | tee kernels.out
          test "$(grep -cE -- '--- PASS: .*(/ext4|/xfs|/btrfs|GVisor) ' kernels.out)" = 4
