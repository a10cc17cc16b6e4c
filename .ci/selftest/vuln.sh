# shellcheck shell=bash
# Runs the step vuln on invented reports of govulncheck. Sourced by the step selftest.

new_repository vuln
mkdir stubs
printf '#!/bin/sh\n' | install /dev/stdin stubs/curl
printf '#!/bin/sh\necho 2030-06-15\n' | install /dev/stdin stubs/date
printf '#!/bin/sh\ncat report\n[ ! -s report ] || exit 3\n' | install /dev/stdin stubs/govulncheck
echo 'need_tool() { :; }; show() { cat; }' >>.ci/lib/step.sh

# scan runs the step with a list and a report. A finding is "ID|line|line...".
scan() { # list finding...
	local finding
	printf '%b' "$1" >.ci/accepted-advisories.txt
	for finding in "${@:2}"; do
		printf 'Vulnerability #1: %s\n    Title\n  More info: none\n' "${finding%%|*}"
		printf '  %s\n    Fixed in: N/A\n\n' "${finding#*|}" | sed 's/|/\n\n  /g'
	done >report
	CI_STEP=vuln CI_TEMP=$PWD/stubs PATH=$PWD/stubs:$PATH bash .ci/steps/vuln
}

first='GO-2030-0001|Module: example.com/a' second='GO-2030-0002|Module: example.com/b' standard='GO-2030-0003|Standard library'
listed='# comment\n\nGO-2030-0001 2030-06-15 every length is checked\n'
expect "no finding" 0 scan "$(cat "${checkout:?}/.ci/accepted-advisories.txt")"
expect "an empty list" '1|GO-2030-0001 in example.com/a is not accepted' scan '' "$first"
expect "the last day" '0|is accepted until 2030-06-15: every length is checked$' scan "$listed" "$first"
expect "the day after" '1|was accepted only until 2030-06-14' scan "${listed/-15/-14}" "$first"
expect "an expired entry without a finding" 0 scan "${listed/-15/-14}"
expect "another advisory" '1|GO-2030-0002 in example.com/b is not accepted' scan "$listed" "$first" "$second"
expect "a longer id" 1 scan "$listed" "${first/0001/00011}"
expect "the standard library" '0|build with the newest Go release' scan "$listed" "$standard" "$first"
expect "the standard library and a module" 1 scan "$listed" "$standard|Module: example.com/c"
expect "an unknown format" '1|unknown format' scan "$listed" "$first" 'GO-2030-0002|Package: example.com/b'
expect "an entry without a reason" '1|:1: invalid entry' scan 'GO-2030-0001 2030-06-15\n'
expect "an entry without a date" '1|:1: invalid entry' scan 'GO-2030-0001 never mind\n'
expect "an invalid date" '1|:1: invalid entry' scan 'GO-2030-0001 2030-13-01 reason\n'
expect "a repeated entry" '1|listed twice' scan "$listed$listed"
