#!/usr/bin/env bash
# Stands in for the go command while gremlins runs. Gremlins generates the mutants and this script tests them, because with plain go test:
#
# - a mutant that does not compile counts as killed;
# - a mutant in a case condition or a constant is never tested, because Go's coverage profile does not include those;
# - the timeout is a multiple of one run that may have been cached, and includes the compiler, so machine load changes the result;
# - each copy of the module compiles all of the module's packages again.
#
# Gremlins reads the exit code: 0 for a survivor, 1 for a killed mutant and 2 for one that does not compile.
#
# The step mutation also calls this script itself, for the mutants of cmd/tools/operands, which share one test binary.
# That step sets MUTANT_ROOT (the checkout), MUTANT_PACKAGE, MUTANT_STATE (a directory) and MUTANT_PATH (PATH without this script).
set -uo pipefail
PATH=$MUTANT_PATH

# Property tests get the same inputs in every run, and neither minimize a failing input nor save it for the next mutant.
export RAPID_SEED=1 RAPID_SHRINKTIME=0s RAPID_NOFAILFILE=true

# abort makes the step fail, because the mutant's result is unknown.
abort() { echo "$*" >>"$MUTANT_STATE/errors"; exit 3; }

# build compiles the package's tests in the checkout, with the Go files of the current directory in place of the package's own.
build() {
	local file pairs=()
	for file in *.go; do pairs+=("\"$MUTANT_ROOT/$MUTANT_PACKAGE/$file\": \"$PWD/$file\""); done
	(IFS=,; echo "{\"Replace\": {${pairs[*]}}}") >"$temp/overlay.json"
	go test -C "$MUTANT_ROOT" -c -o "$binary" -overlay "$temp/overlay.json" -vet=off -ldflags='-s -w' "./$MUTANT_PACKAGE" >"$temp/out" 2>&1
}

# run_tests returns 0 if the tests pass, and 124 after five minutes.
# Limits on CPU time and memory, which do not depend on the machine's load, end a mutant's infinite loop.
run_tests() ( # pattern seconds
	cd "$MUTANT_ROOT/$MUTANT_PACKAGE" && ulimit -t "$2" -d 2097152 -c 0 || exit 125
	timeout 300 "$binary" -test.failfast -test.run "^($1)\$"
) >"$temp/out" 2>&1 </dev/null

# baseline checks that each test of the unchanged package passes. It writes the file "tests", with the fastest test first. A line has the
# CPU time in milliseconds, the name, and the numbers of the mutants in a shared binary that the test reaches.
baseline() { # directory of the Go files
	local test tests user system TIMEFORMAT='%3U %3S'
	cd "$1" || exit 3
	build || abort "the tests do not compile: $(<"$temp/out")"
	tests=$("$binary" -test.list . 2>/dev/null | grep -E '^(Test|Fuzz|Example)') || abort "cannot list the tests"
	for test in $tests; do
		{ time run_tests "$test" 300; } 2>"$temp/time" || abort "the tests fail without a mutation: $(grep -v '^reached mutant\|^$' "$temp/out")"
		read -r user system <"$temp/time"
		echo "$((10#${user/[.,]/} + 10#${system/[.,]/})) $test $(sed -n 's/^reached mutant //p' "$temp/out" | tr '\n' ,)"
	done >"$temp/tests"
	sort -n "$temp/tests" >"$MUTANT_STATE/tests"
}

# batches prints a pattern and a CPU limit in seconds for each run of the test binary. It omits the tests that do not reach the mutant. Each
# batch may take four times as long as the previous one, so most mutants are killed early, and a survivor needs few processes.
batches() {
	awk -v mutant="${MUTANT-}" -v size=100 '
		function flush() { if (names) print substr(names, 2), 2 + int(4 * ms / 1000); names = ""; ms = 0; size *= 4 }
		mutant == "" || index("," $3, "," mutant ",") { if (ms + $1 > size) flush(); names = names "|" $2; ms += $1 }
		END { flush() }' "$MUTANT_STATE/tests"
}

# cover prints a coverage profile with every line, so that every mutant is tested; a mutant in code that no test runs then survives.
cover() {
	local file
	echo 'mode: set'
	for file in *.go; do echo "$MUTANT_PACKAGE/$file:1.1,$(($(wc -l <"$file") + 1)).1 1 1"; done
}

# fails reports whether tests fail. Tests that neither finish nor fail do not count, because the machine may only be busy.
fails() { # pattern seconds
	run_tests "$@"
	case $? in
	0 | 124) return 1 ;;
	125 | 126 | 127) abort "the tests could not start: $(<"$temp/out")" ;;
	esac
}

# killed counts a mutant as killed only if the tests fail twice, because a test's deadline can also expire on a busy machine.
killed() {
	local pattern seconds
	while read -r pattern seconds; do
		if fails "$pattern" "$seconds" && fails "$pattern" "$seconds"; then return 0; fi
	done < <(batches)
	return 1
}

# test_mutant tests the mutant that gremlins has written into the current directory.
test_mutant() {
	if ! build; then
		grep -q '\.go:[0-9]*:[0-9]*: ' "$temp/out" || abort "the build failed without a compiler error: $(<"$temp/out")"
		exit 2
	fi
	! killed
}

# test_shared tests one mutant in the shared binary, and prints the result as gremlins does.
test_shared() { # number mutator position
	if MUTANT=$1 killed; then echo "KILLED $2 at $3"; else echo "LIVED $2 at $3"; fi
}

temp=$(mktemp -d "$MUTANT_STATE/mutant.XXXXXX") || abort "cannot create a temporary directory"
trap 'rm -rf "$temp"' EXIT
binary=$temp/test
case $* in
'mod download') ;;
'test -cover -coverprofile '*) baseline "$MUTANT_ROOT/$MUTANT_PACKAGE" && cover >"$4" ;;
'test -timeout '*) test_mutant ;;
'build-shared '*) binary=$MUTANT_STATE/test baseline "$2" ;;
'test-shared '*) binary=$MUTANT_STATE/test test_shared "${@:2}" ;;
*) abort "unexpected command from gremlins: go $*" ;;
esac
