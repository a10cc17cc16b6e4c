# Reads the list of accepted advisories, and then optionally a report in which govulncheck has found something. It prints the findings
# that do not fail the step, and exits with 1 if the list is invalid or any other finding remains. The variable today is YYYY-MM-DD.
function refuse(text) { print text >"/dev/stderr"; failed = 1 }

function end_finding() {
	if (id != "" && !located) refuse("govulncheck reports " id " in an unknown format: correct .ci/lib/vuln.awk")
	id = ""
}

FILENAME == ARGV[1] {
	if (NF == 0 || $1 ~ /^#/) next
	if (NF < 3 || $1 !~ /^GO-[0-9]+-[0-9]+$/ || $2 !~ /^2[0-9][0-9][0-9]-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$/)
		refuse(FILENAME ":" FNR ": invalid entry: write GO-YYYY-NNNN YYYY-MM-DD REASON")
	else if ($1 in last_day)
		refuse(FILENAME ":" FNR ": " $1 " is listed twice")
	else {
		last_day[$1] = $2
		reason[$1] = substr($0, index($0, $2) + length($2) + 1)
	}
	next
}

/^Vulnerability #[0-9]+: / { end_finding(); id = $3; located = 0; findings++ }

/^  Standard library/ { located = 1; print id " is in the standard library: build with the newest Go release" }

/^  Module: / {
	located = 1
	if (!(id in last_day)) refuse(id " in " $2 " is not accepted")
	else if (last_day[id] < today) refuse(id " in " $2 " was accepted only until " last_day[id])
	else print id " in " $2 " is accepted until " last_day[id] ": " reason[id]
}

END {
	end_finding()
	if (ARGC > 2 && !findings) refuse("govulncheck reports a vulnerability in an unknown format: correct .ci/lib/vuln.awk")
	exit failed
}
