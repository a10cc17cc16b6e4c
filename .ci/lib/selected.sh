#!/usr/bin/env bash
# Runs a test binary for go test -exec:
#
#   selected.sh KEY BINARY FLAG...
#
# If the file TEST_SELECTION has lines "DIRECTORY TEST" for its package, only those tests run, so one go command can select different
# tests in each package. Go repeats a cached result only for the same KEY; see test_cache_key in tests.sh.
#
# Go caches a result only if it finds the list of the test's inputs next to the binary, and with -exec it does not request that list.
# This script requests it, and passes it on only if Go can check all the inputs again.
set -eu
export CGO_ENABLED=0 GOFLAGS=$STEP_GOFLAGS # the servers that tests build are the same in all steps
export GORACE="log_path=$CI_TEMP/$CI_STEP.report ${GORACE-}" # Go must not see this path, which differs in each run
binary=$2
directory=$(pwd -P)
tests=$(awk -v dir="${directory#"$CI_ROOT"/}" '$1 == dir { printf "%s%s", n++ ? "|" : "", $2 }' "${TEST_SELECTION:-/dev/null}")
inputs=${binary%/*}/inputs

uncached() { # reason
	echo "${directory#"$CI_ROOT"/}: $1" >>"$CI_TEMP/$CI_STEP.uncached"
	exit 0
}

touch "$inputs.start"
"$binary" -test.testlogfile="$inputs.all" "${@:3}" ${tests:+"-test.run=^($tests)\$"}

[ -f "$inputs.all" ] || uncached "a test has called testinput.Uncached"
! grep -qF '"pgregory.net/rapid"' -- *_test.go || uncached "property tests draw a random seed"
! compgen -G "$CI_TEMP/$CI_STEP.report.*" >/dev/null || uncached "a process has reported a data race"
awk -v root="$CI_ROOT" -v cwd="$directory" -f "$CI_ROOT/.ci/lib/inputs.awk" "$inputs.all" >"$inputs.checked" ||
	uncached "a test has started $(tail -n 1 "$inputs.checked")"
# Go examines the files only now, and would attribute the pass to a file that was edited while the test ran.
mapfile -t files < <(awk '$1 ~ /^(open|stat|chdir)$/ { print substr($0, length($1) + 2) }' "$inputs.checked")
changed=$(find "$inputs.start" "${files[@]}" -maxdepth 0 -cnewer "$inputs.start" 2>/dev/null) || true # some files do not exist
[ -z "$changed" ] || uncached "${changed%%$'\n'*} has changed during the test"
mv "$inputs.checked" "${binary%/*}/testlog.txt"
