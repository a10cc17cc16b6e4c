# shellcheck shell=bash
# Runs TestMembershipSequences of cluster/sim.

# run_sequences runs the test, and shows the sum of each outcome.
run_sequences() { # flag...
	local out=$CI_TEMP/$CI_STEP.out
	GOGC=400 check_go_tests run_tests cluster/sim -test.run '^TestMembershipSequences$' "$@"
	expect_passes TestMembershipSequences 1 "$out"
	awk '$2 == "sequences:" { n = $3; $1 = $2 = $3 = ""; printf "%7d%s\n", n, substr($0, 3) }' "$out" | sort -rn | show
	note "$(awk '$2 == "sequences:" { n += $3 } END { print n }' "$out") sequences"
}
