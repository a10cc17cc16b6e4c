# shellcheck shell=bash
# Sourced by every step, from the repository root. A command that fails ends the step as failed.
set -euo pipefail
: "${CI_STEP:?run a step through .ci/run}"
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR

# need_apt, accepts, serves, free_port and free_ports come from the interop suites.
export INTEROP_TMP=$CI_TEMP
# shellcheck source=/dev/null
. server/tests/interop/lib.sh

# Steps use the settings of the shipped binary, so each package is compiled once. With -trimpath, Go's build cache also serves other
# clones and copies of the tree. The caller's GOFLAGS are replaced, because they could select fewer tests. The tag adds the slow tests.
caller_cgo=${CGO_ENABLED-} caller_goflags=${GOFLAGS-}
export CGO_ENABLED=0 GOFLAGS='-trimpath -buildvcs=false -tags=full'

# build_as_user restores the caller's settings, for a step that checks the build itself.
build_as_user() { export CGO_ENABLED=$caller_cgo GOFLAGS=$caller_goflags; }

# Lines that have changed since this commit are linted.
export BASELINE=2339db5e17c684f9941456bcb4a85bb16103f71d
# The last release. Its members must serve one ensemble with those of this commit, and its examples must work with this code.
export RELEASE=95ea420df2ad8f6ff071455a5f8d64b51e90ef3a

# The packager is a separate Go module, which the pattern ./... does not include.
export PACKAGER=cmd/troupe/deploy/build/packager

# Go's test timeout expires before the step's, because it prints the stacks of all goroutines.
export GO_TEST_TIMEOUT=$((CI_STEP_TIMEOUT * 9 / 10))s

# With this flag, go test reuses the test binaries whose code has not changed since an earlier step or run. The tests still run.
export REUSE_BINARIES="-toolexec='$PWD/.ci/lib/linked.sh'"

# full_form reports whether the step runs in its full form. It runs in its short form only as part of the gate.
full_form() { touch "$CI_TEMP/$CI_STEP.forms" && [ "$CI_FORM" = full ]; }

# tree_number prints a number that follows from the files of the working tree, so each change meets new seeds, and a repeated run the same.
tree_number() { # hexadecimal-digits
	local tree=${CI_TREE:-0}
	echo $((16#${tree:0:$1}))
}

# note sets the step's line in the summary.
note() { printf '%s\n' "$*" >"$CI_TEMP/$CI_STEP.note"; }

# skip ends a step that cannot check anything here.
skip() { note "$*"; exit 77; }

fail() { echo "$*" >&2; exit 1; }

# show prints its standard input with the step's result, even if the step passes.
show() { cat >>"$CI_TEMP/$CI_STEP.show"; }

# unrecorded makes the next run repeat the step, although it passes.
unrecorded() { echo "$*" >>"$CI_TEMP/$CI_STEP.unrecorded"; }

# count_skipped adds tests that lack a program or a privilege to the number of skipped tests in the summary.
count_skipped() { # number
	echo "$1" >>"$CI_TEMP/$CI_STEP.skipped"
	[ "${1:-0}" = 0 ] || unrecorded "skipped tests"
}

# report_skips shows and counts the skipped tests in the verbose output of go test.
report_skips() { # file
	awk -v result=SKIP -f .ci/lib/gotest.awk "$1" | tee "$CI_TEMP/$CI_STEP.skips" | show
	grep -c '^ *--- SKIP: ' "$1" >>"$CI_TEMP/$CI_STEP.skipped" || true
	unrecorded_unless_by_design <"$CI_TEMP/$CI_STEP.skips"
}

# unrecorded_unless_by_design reads lines "skipped TEST: REASON".
unrecorded_unless_by_design() {
	local line
	while IFS= read -r line; do
		grep -qEf <(grep -vE '^(#|$)' .ci/lib/skips.txt) <<<"${line#*: }" || unrecorded "${line%%: *}"
	done
}

# count_retries shows the lines that servertest.RetrySlower has logged in the verbose output of go test, and counts them in the summary.
count_retries() { # file
	local retry='retrying after "too slow"'
	grep -cF "$retry" "$1" >>"$CI_TEMP/$CI_STEP.retries" || return 0
	grep -F "$retry" "$1" | sed 's/^ *//' | cut -c 1-200 | show
}

# once creates a file by running a command, unless the file exists. Steps that need it at the same time wait for the first one. The
# command must create the file last.
once() { # file command...
	mkdir -p "${1%/*}"
	{
		flock 8
		[ -e "$1" ] || "${@:2}" 8>&-
	} 8>"$1.lock"
}

# online reports whether the Go module proxy responds.
online() { (cd "$CI_TEMP" && timeout 30 go list -m github.com/rs/zerolog@latest) >/dev/null 2>&1; }

has_commit() { git rev-parse -q --verify "$1^{commit}" >/dev/null; }

# need_commit skips the step in a clone that lacks a commit.
need_commit() { has_commit "$1" || skip "this clone lacks commit ${1:0:7}"; }

# need_tool links a Go program into CI_TEMP. It builds the program once for each version of Go, or skips the step if there is no network.
need_tool() { # package@version
	local package=${1%@*} dir program
	dir=$CI_CACHE/${1##*/}-$(go env GOVERSION | cut -d' ' -f1) program=${package##*/}
	if once "$dir/$program" env GOBIN="$dir" go install -ldflags='-s -w' "$1"; then
		ln -sf "$dir/$program" "$CI_TEMP/$program"
		return
	fi
	online || skip "no network to install ${1##*/}"
	fail "cannot install $1"
}

# need_conda adds programs from conda-forge to PATH, or skips the step. Later runs find them in a directory of the user's cache.
need_conda() { # directory 'program...' package...
	local dir=$CI_CACHE/$1 programs
	read -ra programs <<<"$2"
	shift 2
	PATH=$PATH:$dir/bin
	! type "${programs[@]}" >/dev/null 2>&1 || return 0
	[ "$INSTALL_PACKAGES" != 0 ] || skip "needs ${programs[*]}; --install uses micromamba for that"
	command -v micromamba >/dev/null || skip "micromamba is needed to install $*"
	micromamba create -y -q -p "$dir" --override-channels -c conda-forge "$@" || skip "cannot install $* from conda-forge"
}

# extract writes the files of a commit into a new directory.
extract() { # commit directory
	rm -rf "$2" && mkdir -p "$2" && git archive "$1" | tar -xf - -C "$2"
}

# source_files prints the files of the working tree that git does not ignore, each followed by a zero byte.
source_files() { # pathspec...
	local file
	git ls-files -z --cached --others --exclude-standard -- "$@" | while IFS= read -rd '' file; do
		[ ! -e "$file" ] || printf '%s\0' "$file"
	done
}

# build_troupe builds the static binary, CI_TEMP/troupe. All steps of a run share it.
build_troupe() {
	if [ -n "${DISTANT_MS-}" ]; then
		once "$CI_TEMP/troupe" build_distant_troupe
	else
		once "$CI_TEMP/troupe" go build -o "$CI_TEMP/troupe" ./cmd/troupe
	fi
}

# build_distant_troupe puts a script in place of the binary. .ci/distant delays the connections of its servers.
build_distant_troupe() {
	go build -o "$CI_TEMP/distant/troupe" ./cmd/troupe || return
	install /dev/stdin "$CI_TEMP/troupe" <<-SCRIPT
		#!/bin/sh
		[ "\$1" = serve ] || exec "$CI_TEMP/distant/troupe" "\$@"
		grep -q allow /proc/self/setgroups || exec "$CI_TEMP/distant/troupe" "\$@" # in a test's user namespace
		exec $(command -v setpriv) --groups $DISTANT_GROUP "$CI_TEMP/distant/troupe" "\$@"
	SCRIPT
}

# build_custom builds a binary with a stage, CI_TEMP/first.
build_custom() { once "$CI_TEMP/first" go build -ldflags='-s -w' -o "$CI_TEMP/first" ./cmd/examples/first; }

# on_hosts runs a script that uses .ci/lib/hosts.sh.
on_hosts() { unshare --mount --net --pid --cgroup --fork --kill-child --mount-proc bash "$@"; } # script argument...

# can_create_hosts reports whether on_hosts works here.
can_create_hosts() {
	[ "$(id -u)" = 0 ] && need_apt adduser iproute2 nftables openssh-client openssh-server passwd sudo systemd util-linux &&
		on_hosts .ci/lib/hosts.sh probe
}

need_hosts() { can_create_hosts || skip "hosts need root, namespaces, cgroups, overlayfs, OpenSSH, sudo and systemd"; }

# build_commit builds the binary of a commit as CI_TEMP/troupe-COMMIT, from the files in CI_TEMP/source-COMMIT. All steps share them.
build_commit() { once "$CI_TEMP/troupe-$1" extract_and_build "$1"; }

extract_and_build() { # commit
	extract "$1" "$CI_TEMP/source-$1" && go build -C "$CI_TEMP/source-$1" -ldflags='-s -w' -o "$CI_TEMP/troupe-$1" ./cmd/troupe
}

# build_tests builds the test binary of a package, and sets test_binary to its path. All steps of a run share that binary.
build_tests() { # directory
	test_binary=$CI_TEMP/tests/${1//\//_}.test
	once "$test_binary" go test -c -vet=off -ldflags='-s -w' -o "$test_binary" "./$1"
}

# run_tests runs the tests of a package verbosely, with the flags of a test binary.
run_tests() { # directory flag...
	build_tests "$1" && (cd "$1" && "$test_binary" -test.v -test.paniconexit0 -test.timeout "$GO_TEST_TIMEOUT" "${@:2}")
}

# check_go_tests runs a command that prints the verbose output of go test. It shows the failed and the skipped tests, counts the
# skipped ones and the retries, and ends the step as skipped if all tests were. The whole output is in CI_TEMP/STEP.out.
check_go_tests() { # command...
	local out=$CI_TEMP/$CI_STEP.out status=0 passed skipped
	"$@" >"$out" 2>&1 || status=1
	awk -v result=FAIL -f .ci/lib/gotest.awk "$out"
	report_skips "$out"
	passed=$(grep -c '^ *--- PASS: ' "$out") || true
	skipped=$(grep -c '^ *--- SKIP: ' "$out") || true
	count_retries "$out"
	note "$passed tests passed"
	[ "$status" = 0 ] || exit 1
	[ $((passed + skipped)) -gt 0 ] || fail "no test was selected: correct .ci/steps/$CI_STEP"
	[ "$passed" -gt 0 ] || skip "no test ran"
}

# expect_passes fails unless a test has passed the given number of times, in the output of check_go_tests or in another file.
expect_passes() { # test count [file]
	[ "$(grep -c "^--- PASS: $1 " "${3:-$CI_TEMP/$CI_STEP.out}")" = "$2" ] || fail "$1 did not pass $2 time(s): correct .ci/steps/$CI_STEP"
}

# in_parallel calls a function with each argument at the same time, and prints the outputs one after the other.
in_parallel() { # function argument...
	local status=0 argument pids=() i
	for argument in "${@:2}"; do
		"$1" "$argument" >"$CI_TEMP/$CI_STEP.part${#pids[@]}.out" 2>&1 &
		pids+=($!)
	done
	for i in "${!pids[@]}"; do
		wait "${pids[i]}" || status=1
		cat "$CI_TEMP/$CI_STEP.part$i.out"
	done
	return "$status"
}
