# Compares the CPU time of each package's tests with its budget, prints the packages that have grown, and exits with 1 if one is over.
#   awk -f budget.awk BUDGETS TIMES   BUDGETS is .ci/test-budgets.txt, and TIMES has the lines that timed.sh writes
#   -v update=1                       prints a new version of BUDGETS instead
#
# The budgets are scaled by the median ratio of time to budget, so the machine's speed does not matter.

BEGIN {
	listed = 1 # seconds; a package that needs less has no line, and this is its budget
	grownFactor = 1.3; grownSeconds = 2
	overFactor = 2;    overSeconds = 5
}

NR == FNR && /^#/ { header = header $0 "\n"; next }
NR == FNR         { budget[$1] = $2; compiles[$1] = $3 == "compiles"; next }
NF == 4           { packages[++count] = $1; wall[$1] = $2; cpu[$1] = $3 + $4; total += $3 + $4 }

# speed returns the median ratio of time to budget.
function speed(    i, j, n, p, ratio, sorted) {
	for (i = 1; i <= count; i++) {
		p = packages[i]
		if (!budget[p] || compiles[p]) continue
		ratio = cpu[p] / budget[p]
		for (j = ++n; j > 1 && sorted[j - 1] > ratio; j--) sorted[j] = sorted[j - 1]
		sorted[j] = ratio
	}
	return n ? sorted[int((n + 1) / 2)] : 1
}

function printBudgets(    i, p) {
	printf "%s", header
	for (i = 1; i <= count; i++) {
		p = packages[i]
		if (cpu[p] >= listed || compiles[p]) printf "%-44s %5.1f%s\n", p, cpu[p], (compiles[p] ? "  compiles" : "")
	}
}

END {
	if (!count) { print "no package has reported its time"; exit 1 }
	if (update) { printBudgets(); exit }
	scale = speed()
	for (i = 1; i <= count; i++) {
		p = packages[i]
		allowed = (budget[p] ? budget[p] : listed) * scale
		if (cpu[p] <= allowed * grownFactor + grownSeconds) continue
		over = !compiles[p] && cpu[p] > allowed * overFactor + overSeconds
		printf "%s %s: %.1f s of CPU in %.1f s, budget %.1f s\n", p, (over ? "is over its budget" : "has grown"), cpu[p], wall[p], allowed
		if (over) status = 1
	}
	printf "the tests of %d packages used %.0f s of CPU; the typical package used %.2f times its budget\n", count, total, scale
	exit status
}
