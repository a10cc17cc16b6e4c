#!/usr/bin/env bash
# Runs a test binary for go test -exec, and appends its directory, wall time, user time and system time to the file TEST_TIMES.
export GOFLAGS=$TEST_GOFLAGS # for the go commands that the tests run
TIMEFORMAT="${PWD#"$TEST_ROOT"/} %R %U %S"
{ time "$@" 2>&3 3>&-; } 3>&2 2>>"$TEST_TIMES"
