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
# The step mutation also calls this script itself, for the mutants of cmd/internal/operands, which share one test binary.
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

# run_tests runs the tests of the actors (selection "run") or all others ("skip"). It returns 0 if they pass, and 124 after five minutes.
# Limits on CPU time and memory, which do not depend on the machine's load, end a mutant's infinite loop.
run_tests() ( # selection seconds
	cd "$MUTANT_ROOT/$MUTANT_PACKAGE" && ulimit -t "$2" -d 2097152 -c 0 || exit 125
	actors=$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(.*/\1/p' actor*_test.go 2>/dev/null | paste -sd '|')
	timeout 300 "$binary" -test.failfast "-test.$1" "^($actors)\$"
) >"$temp/out" 2>&1

# baseline checks that the unchanged package passes, and derives the CPU limits from that run.
baseline() { # directory of the Go files
	local selection user system TIMEFORMAT='%0U %0S'
	cd "$1" || exit 3
	build || abort "the tests do not compile: $(<"$temp/out")"
	for selection in skip run; do
		{ time run_tests "$selection" 300; } 2>"$temp/time" || abort "the tests fail without a mutation: $(<"$temp/out")"
		read -r user system <"$temp/time"
		echo $((5 + 4 * (user + system))) >"$MUTANT_STATE/$selection.seconds"
	done
}

# cover prints a coverage profile with every line, so that every mutant is tested; a mutant in code that no test runs then survives.
cover() {
	local file
	echo 'mode: set'
	for file in *.go; do echo "$MUTANT_PACKAGE/$file:1.1,$(($(wc -l <"$file") + 1)).1 1 1"; done
}

# fails reports whether tests fail. Tests that neither finish nor fail do not count, because the machine may only be busy.
fails() { # selection
	run_tests "$1" "$(<"$MUTANT_STATE/$1.seconds")"
	case $? in
	0 | 124) return 1 ;;
	125 | 126 | 127) abort "the tests could not start: $(<"$temp/out")" ;;
	esac
}

# killed counts a mutant as killed only if the tests fail twice, because a test's deadline can also expire on a busy machine. The tests of
# the actors run last, because they are the slowest.
killed() {
	local selection
	for selection in skip run; do
		if fails "$selection" && fails "$selection"; then return 0; fi
	done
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

# test_operand tests one mutant in the shared binary, and prints the result as gremlins does.
test_operand() { # number position
	if MUTANT=$1 killed; then echo "KILLED DROP_OPERAND at $2"; else echo "LIVED DROP_OPERAND at $2"; fi
}

temp=$(mktemp -d "$MUTANT_STATE/mutant.XXXXXX") || abort "cannot create a temporary directory"
trap 'rm -rf "$temp"' EXIT
binary=$temp/test
case $* in
'mod download') ;;
'test -cover -coverprofile '*) baseline "$MUTANT_ROOT/$MUTANT_PACKAGE" && cover >"$4" ;;
'test -timeout '*) test_mutant ;;
'build-operands '*) binary=$MUTANT_STATE/test baseline "$2" ;;
'test-operand '*) binary=$MUTANT_STATE/test test_operand "$2" "$3" ;;
*) abort "unexpected command from gremlins: go $*" ;;
esac
