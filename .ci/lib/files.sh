# shellcheck shell=bash
# Runs TestFileFaults of cluster/sim.

# run_share runs one share of the sets of a size.
run_share() { # size-share-shares
	local size share shares
	IFS=- read -r size share shares <<<"$1"
	GOMAXPROCS=1 run_tests cluster/sim -test.run '^TestFileFaults$' -sets "$size" -sets.share "$share" -sets.shares "$shares" |
		tee "$CI_TEMP/$CI_STEP.share.$1"
}

# run_shares runs shares concurrently, and shows the sum of each outcome.
run_shares() { # size-share-shares...
	local share
	check_go_tests in_parallel run_share "$@"
	for share in "$@"; do expect_passes TestFileFaults 1 "$CI_TEMP/$CI_STEP.share.$share"; done
	awk '$2 == "scenarios:" { n = $1; $1 = $2 = ""; sum[$0] += n } END { for (o in sum) printf "%7d%s\n", sum[o], o }' \
		"$CI_TEMP/$CI_STEP".share.* | sort -rn | show
	note "$(awk '$2 == "scenarios:" { n += $1 } END { print n }' "$CI_TEMP/$CI_STEP".share.*) scenarios"
}
