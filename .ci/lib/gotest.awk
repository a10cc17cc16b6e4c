# Condenses the verbose output of go test.
#   -v result=FAIL  prints the first and last lines of each failed test, and all output of a package that crashed or did not compile
#   -v result=SKIP  prints each reason for skipping once, with the first test that gave it and the number of others

function tail(text, limit,    lines, n, i, kept) {
	n = split(text, lines, "\n")
	for (i = (n > limit ? n - limit : 1); i < n; i++) kept = kept lines[i] "\n"
	return kept
}

# The first lines matter because cleanup functions print the logs of processes after the failed assertion.
function ends(text, leading, trailing,    lines, n, i, kept) {
	n = split(text, lines, "\n") - 1
	if (n <= leading + trailing) return text
	for (i = 1; i <= leading; i++) kept = kept lines[i] "\n"
	return kept "    ... " (n - leading - trailing) " lines omitted\n" tail(text, trailing)
}

/^=== (RUN|CONT|NAME) / { test = $3; next }
/^=== PAUSE /           { next }
/^ *--- (PASS|FAIL|SKIP): / {
	if (result == "FAIL" && $2 == "FAIL:") printf "%s\n%s", $0, ends(output[$3], 40, 60)
	if (result == "SKIP" && $2 == "SKIP:") {
		reason = tail(output[$3], 1)
		gsub(/^ *[^ ]+\.go:[0-9]+: *|\n/, "", reason)
		if (!count[reason]++) { reasons[++total] = reason; first[reason] = $3 }
	}
	delete output[$3]
	test = ""
	next
}
/^(ok  |FAIL|\?   )\t/ {
	if (result == "FAIL" && $1 == "FAIL") print
	split("", output)
	test = ""
	crashed = 0
	next
}
/^(panic: |fatal error: |# |WARNING: DATA RACE)/ { crashed = 1 }
crashed || test == "" { if (result == "FAIL" && $0 != "PASS") print; next }
                      { output[test] = output[test] $0 "\n" }

END {
	for (i = 1; i <= total; i++) {
		reason = reasons[i]
		printf "skipped %s%s: %s\n", first[reason], (count[reason] > 1 ? " and " count[reason] - 1 " more" : ""), reason
	}
}
