# shellcheck shell=bash
# Every package that imports sync or sync/atomic, or has a go statement, is tested with the race detector. Its own tests run, unless one
# of the lists below, which keep the step short, specifies otherwise. The variable part selects the packages: "server" or "tools".
. .ci/lib/tests.sh

command -v "$(go env CC)" >/dev/null || skip "the race detector needs a C compiler"
export CGO_ENABLED=1

# The tests of the first package on a line run the code of the other packages, whose own tests are missing, slow or single-threaded.
indirect='server/tests/e2e actors actors/actortest actors/connection actors/request actors/stage cluster messages server/config server/internal/loopback
server/tests/e2e persistence persistence/disk persistence/disktest persistence/tree persistence/txnlog persistence/zookeeper
server/tests/e2e persistence/internal/logend persistence/internal/quarantine persistence/internal/smallfile
server/tests/e2e actors/internal/failover server/internal/access server/admin/words server/feature/probes server/feature/restore
server/tests/e2e actors/actortest/testinput server/servertest
server server/feature/backup server/feature persistence/backup/lineage server/feature/join server/members
server/tests/client server/client/clienttest
server/tests/recipes server/client/recipes
actors/tests actors/stagetest
actors/security/tlsconfig actors/security/tlsconfig/certtest
persistence/bucket persistence/bucket/buckettest
cluster/link cluster/link/linktest
bench/load bench/internal/benchtest
cmd/internal/command/lock cmd/internal/cmdtest
cmd/internal/command cmd/internal/command/recovery actors/security/users server/feature/users server/feature/monitor'
# Of the package at the start of a line, only the named tests run.
samples='server TestAllBeginOneEnsemble TestAnyMemberGivesBackups TestBackupsAreSavedOnTime
server/tests/transcript TestReadOnly
cluster/sim TestOperator
cmd/internal/command TestSecurityRecipe TestStoredUsersInAnEnsemble TestStoredUsersOnAnOpenServer'
# The longest tests run only without the race detector.
slow='TestPanicsInAnEnsemble|TestPowerCutsWhileMembersChange|TestThePeerPanics|TestRebuildablePanics|TestMajorityLost|TestGrow'
slow+='|TestCompareAnEnsemble|TestChartsOutliveAMember'
slow+='|TestNewEnsembleBeginsWithABackup|TestMemberAwayDuringARestore|TestRestoreChecksEveryMember|TestRestoreEndsIfTheLeaderHangs'
slow+='|TestConsumerBacklogOutlivesPurging|TestConsumerIsNotifiedOfARestore|TestSnapshotRepairsTheGapOfARestore'
slow+='|TestReasonsReachEveryMember|TestRejectionsAreLoggedAtALimitedRate|TestEnsembleWithMixedEncodings'

# in_part reports whether the tests of a package belong to this step.
in_part() { # directory
	case $1 in
	cmd/internal/command) [ "${part:?}" = server ] ;; # its sample runs the server's stored users and certificates
	bench | bench/* | cluster/sim | cmd | cmd/*) [ "$part" = tools ] ;;
	*) [ "$part" = server ] ;;
	esac
}

declare -A tested_by=() selected=()
while read -r tester others; do
	linked=$(go list -race -deps -test "./$tester")
	for package in $others; do
		grep -qE "^$module/$package( |$)" <<<"$linked" || fail "the tests of $tester do not link $package: correct the list in .ci/lib/race.sh"
		tested_by[$package]=$tester
	done
done <<<"$indirect"

go list -race -f '{{.ImportPath}}|{{join .Imports " "}}|{{join .GoFiles " "}}|{{or .TestGoFiles .XTestGoFiles}}' "${patterns[@]}" \
	>"$CI_TEMP/$CI_STEP.list"
concurrent=0
while IFS='|' read -r package imports names tests; do
	[ "$package" != "$module" ] || continue # the root has only documentation
	package=${package#"$module"/}
	read -ra files <<<"$names"
	[ ${#files[@]} -gt 0 ] || continue
	[[ " $imports " =~ \ sync(/atomic)?\  ]] || grep -qE '(^\s*|[{;] )go [[:alpha:]_(]' "${files[@]/#/$package/}" || continue
	[ "$tests" != '[]' ] || [ -n "${tested_by[$package]-}" ] ||
		fail "$package is concurrent but has no tests: write some, or name the package whose tests run it in .ci/lib/race.sh"
	in_part "${tested_by[$package]-$package}" || continue
	selected[${tested_by[$package]-$package}]=1
	concurrent=$((concurrent + 1))
done <"$CI_TEMP/$CI_STEP.list"

export TEST_SELECTION=$CI_TEMP/$CI_STEP.selection
while read -ra words; do
	in_part "${words[0]}" || continue
	grep -q "^$module/${words[0]}|" "$CI_TEMP/$CI_STEP.list" || [ -z "${TEST_PACKAGES-}" ] || continue
	selected[${words[0]}]=1
	printf '%s\n' "${words[@]:1}" | sed "s|^|${words[0]} |"
done <<<"$samples" >"$TEST_SELECTION"
[ ${#selected[@]} -gt 0 ] || fail "TEST_PACKAGES selects no package of this step"
mapfile -t packages < <(printf './%s\n' "${!selected[@]}" | sort)

# selected.sh sends the reports to files, because a test may ignore the output and the exit code of a process that it starts.
export GORACE=atexit_sleep_ms=0
# By default, the detector unmaps the shadow memory of each large allocation, and the page faults that follow cost more than clearing it.
GORACE+=" clear_shadow_mmap_threshold=$((64 << 20))"
# No other step shares these compiled packages, and the detector's reports do not need debug information.
flags=(-race -gcflags=all=-dwarf=false)
# These packages of the standard library only compute, and instrumentation makes them several times slower.
for package in regexp crypto/internal/fips140/{edwards25519,mlkem}; do flags+=("-gcflags=$package/...=-dwarf=false -race=false"); done
# The tests spend little time in these large dependencies, which compile faster without inlining. They are still instrumented.
for package in github.com/{aws,prometheus,spf13,yuin} go.opentelemetry.io google.golang.org mvdan.cc; do
	flags+=("-gcflags=$package/...=-dwarf=false -l")
done
race_tests() {
	local status=0
	go_test -tags full "${flags[@]}" -short -vet=off -timeout "$GO_TEST_TIMEOUT" -skip "^($slow)$" "${packages[@]}" || status=1
	! find "$CI_TEMP" -maxdepth 1 -name "$CI_STEP.report.*" -exec cat {} + | grep '' || status=1
	return "$status"
}
check_go_tests race_tests
note_cached

! grep '^ok .*no tests to run' "$CI_TEMP/$CI_STEP.out" || fail "no test of these packages ran: correct the lists in .ci/lib/race.sh"
while read -r _ name; do
	grep -q "^--- PASS: $name " "$CI_TEMP/$CI_STEP.out" || fail "$name did not run: correct the samples in .ci/lib/race.sh"
done <"$TEST_SELECTION"
note "$concurrent concurrent packages in ${#packages[@]} test binaries; $(<"$CI_TEMP/$CI_STEP.note")"
