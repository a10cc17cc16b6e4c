# Compares the verbose output of go test with the accepted failures and the selected tests. It prints each problem, and then exits with 1.
#   awk -v module=PATH -f results.awk ACCEPTED SELECTED OUTPUT

function problem(text) { print text; status = 1 }

FILENAME == ARGV[1] {
	if (/^#/ || !NF) { has_reason = (NF > 1); next }
	if (!has_reason) problem("this entry of " FILENAME " has no reason: " $0)
	accepted[$1 " " $2]
	next
}
FILENAME == ARGV[2] { selected[$0]; next }

match($0, /--- (PASS|FAIL|SKIP): [^ ]+/) {
	split(substr($0, RSTART, RLENGTH), words, " ")
	pending[words[3]] = words[2]
}
/^(ok  |FAIL)\t/ {
	directory = substr($2, length(module) + 2)
	failures = 0
	for (test in pending) {
		result[directory " " test] = pending[test]
		failures += (pending[test] == "FAIL:")
	}
	if ($1 == "FAIL" && !failures) problem("did not compile, or failed outside a test: " directory)
	split("", pending)
}

END {
	for (test in result) if (result[test] == "FAIL:" && !(test in accepted)) problem("failed: " test)
	for (test in accepted) if (result[test] != "FAIL:") problem("unused entry of " ARGV[1] ": " test)
	for (test in selected) {
		passed += (result[test] == "PASS:")
		if (result[test] == "" && ++missing <= 10) problem("has no result: " test)
	}
	if (!passed) problem("no selected test passed")
	if (!status) print passed " tests passed, " length(accepted) " accepted failures"
	exit status
}
