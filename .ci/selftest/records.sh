# shellcheck shell=bash
# Checks when .ci/run repeats a step. Sourced by the step selftest.
# shellcheck disable=SC2016 # the stubs expand their own variables

new_repository records
stub() { printf '. .ci/lib/step.sh\n%s\n' "$2" >".ci/steps/$1"; } # step script
for step in .ci/steps/*; do stub "${step##*/}" true; done
printf '#!/usr/bin/env bash\n# the summary\n#\n# the details\ntrue\n# a later comment\n' >.ci/steps/fuzz
stub sim 'full_form || true; : "${SIM_SEEDS-}"'
echo ignored >.gitignore
git add --all
git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -q --no-verify -m test

ran='0|!not repeated' repeated='0|^[a-z]+ +passed .* not repeated: passed on|^ci: 1 passed, 0 failed'
expect "the list" '0|^fuzz .* named  the summary$|^sim |!the details' .ci/run --list
expect "the description of a step" '0|^== fuzz: the summary$|^the details$|!later comment|!sim' .ci/run --list fuzz
expect "the first run" "$ran" .ci/run sim
expect "the second run" "$repeated" .ci/run sim
expect "--fresh" "$ran" .ci/run --fresh sim
expect "CI" "$ran" env CI=true .ci/run sim
expect "a variable of the step" "$ran" env SIM_SEEDS=1 .ci/run sim
expect "a variable of Go" "$ran" env GOGC=99 .ci/run sim
expect "a variable of another step" "$repeated" env KILL_ROUNDS=1 .ci/run sim
touch ignored
expect "an ignored file" "$repeated" .ci/run sim
touch untracked
expect "an untracked file" "$ran" .ci/run sim
echo edit >>.gitignore
expect "an edit" "$ran" .ci/run sim
git checkout -q .gitignore
expect "an edit that is undone" "$repeated" .ci/run sim

mkdir "$TMPDIR/go"
printf '#!/bin/sh\necho go version other\n' >"$TMPDIR/go/go"
chmod +x "$TMPDIR/go/go"
expect "another version of Go" "$ran" env PATH="$TMPDIR/go:$PATH" .ci/run sim

rm untracked
git clone -q . "$TMPDIR/clone"
expect "a clone" "$repeated" "$TMPDIR/clone/.ci/run" sim
git update-index --assume-unchanged go.mod
expect "a file whose edits git overlooks" '0|!not repeated|not recorded: git cannot' .ci/run sim
git update-index --no-assume-unchanged go.mod
rm ignored && mkdir ignored && cp -R .ci server ignored
expect "a tree that another repository ignores" '0|!not repeated|not recorded: git cannot' ignored/.ci/run sim
rm -r ignored && touch ignored

touch gate
expect "the gate" "$ran" .ci/run
expect "all after the gate" '0|^format .*not repeated|!^sim .*not repeated|!^tidy .*not repeated' .ci/run all

# never_recorded checks that a step with this script runs twice.
never_recorded() { # description 'exit-code|pattern|...' script
	stub sim "$3"
	expect "$1" "$2" .ci/run sim
	expect "$1, again" "$2|!not repeated" .ci/run sim
}
skipping() { printf 'check_go_tests printf -- %q' "--- PASS: TestA (0s)\n=== RUN   TestB\n    b_test.go:1: $1\n--- SKIP: TestB (0s)\n"; }
never_recorded "a failed step" 1 false
never_recorded "a skipped step" 77 'skip "no network"'
never_recorded "a skipped part" '0|not recorded: skipped tests' 'count_skipped 1'
never_recorded "a missing program" '0|not recorded: skipped TestB' "$(skipping 'java is not installed')"
stub sim 'echo edit >>edited'
expect "an edit during the run" '0|not recorded: the working tree changed' .ci/run sim
rm edited
expect "that edit is undone" "$ran" .ci/run sim
stub sim "$(skipping 'slow test: pass -tags full')"
expect "a test of another step" "$ran" .ci/run sim
expect "a test of another step, again" "$repeated" .ci/run sim

stub sim '[ ! -e ignored ]'
rm ignored
expect "a flaky step passes" "$ran" .ci/run sim
touch ignored
expect "a flaky step fails" 1 .ci/run --fresh sim
expect "the failure has removed the record" 1 .ci/run sim

stub sim 'failing() { echo "=== RUN   TestA"; seq 1000; echo "--- FAIL: TestA (0s)"; false; }; check_go_tests failing'
expect "a test with long output" '1|!^500$' .ci/run sim
logs=$(sed -n '1s/^logs: //p' "${output:?}")
expect "its output is kept" '0|^500$' cat "$logs/sim.out"
