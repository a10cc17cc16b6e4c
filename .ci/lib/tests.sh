# shellcheck shell=bash
# Functions for the steps that run go test on many packages. A list of tests has sorted lines "DIRECTORY TEST".

module=$(go list -m)
read -ra patterns <<<"${TEST_PACKAGES:-./...}"
CI_ROOT=$(pwd -P)
export CI_ROOT STEP_GOFLAGS=$GOFLAGS
PATH=$PWD/.ci/lib:$PATH # GOFLAGS cannot hold a path with spaces

# test_cache_key prints what the results of this step depend on, and Go does not see: the scripts that select and run the tests, the
# user and the kernel. With --fresh, the step's earlier results become unreachable, and its new ones are cached.
test_cache_key() {
	local generation=$CI_CACHE/generations/$CI_STEP
	mkdir -p "${generation%/*}"
	[[ $CI_FRESH = 0 && -e $generation ]] || echo "$CI_TEMP $(date)" >"$generation"
	{ echo "$CI_STEP $EUID $STEP_GOFLAGS $(uname -srm)" && cat "$generation" .ci/lib/{selected.sh,inputs.awk,tests.sh,race.sh}; } |
		git hash-object --stdin
}
cache_key=$(test_cache_key)

# go_test runs go test without a build tag. The flag -v makes skipped tests and retries visible.
go_test() { GOFLAGS="${GOFLAGS/ -tags=full/} -v '-exec=selected.sh $cache_key' -toolexec=linked.sh" go test "$@"; }

# note_cached adds the number of packages whose results Go has repeated to the step's line in the summary.
note_cached() {
	note "$(<"$CI_TEMP/$CI_STEP.note"), $(awk '/^ok  \t/ { all++; cached += /\(cached\)/ } END { print cached + 0 " of " all + 0 }' \
		"$CI_TEMP/$CI_STEP.out") packages cached"
}

# test_files prints a line for each package that has tests: its directory, and the names of its test files.
test_files() { # tags
	go list -tags="$1" -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{join .TestGoFiles " "}} {{join .XTestGoFiles " "}}{{end}}' \
		"${patterns[@]}" | sed "s|^$module/||" | sort
}

# declared_tests lists the tests of one kind in the output of test_files: those that start with slowtest.Mark, or all.
declared_tests() { # marked|all
	awk -v kind="$1" '{
		for (i = 2; i <= NF; i++) {
			file = $1 "/" $i
			while ((getline line <file) > 0) {
				if (name && kind == "marked" && line ~ /^\tslowtest\.Mark\(/) print $1, name
				name = line ~ /^func (Test|Fuzz)[A-Za-z0-9_]*\([a-z_]+ \*testing\.[TF]\)/ ? substr(line, 6, index(line, "(") - 6) : ""
				if (name && kind == "all") print $1, name
			}
			close(file)
		}
	}' | sort -u
}

# reported_tests lists the tests of one kind in the output of check_go_tests: those that slowtest.Mark has skipped, or those that ran.
reported_tests() { # marked|ran
	awk -v kind="$1" -v module="$module/" '
		/^=== (RUN|CONT|NAME) /      { test = $3 }
		/=== RUN +[^\/ ]+$/          { test = $NF; result[test] = "ran" }
		/slow test: pass -tags full/ { result[test] = "marked" }
		/^ok  \t/ {
			for (test in result) if (result[test] == kind) print substr($2, length(module) + 1), test
			split("", result)
		}' "$CI_TEMP/$CI_STEP.out" | sort -u
}

# expect_run fails unless all tests of a list ran.
expect_run() { # file remedy
	! comm -23 "$1" <(reported_tests ran) | grep . || fail "these tests did not run: $2"
}
