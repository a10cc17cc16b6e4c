# shellcheck shell=bash
# Runs steps for .ci/run and reports their results. A step passes with exit code 0 and is skipped with 77. It reports through the
# files NAME.note, NAME.show and NAME.skipped in CI_TEMP, which the functions in step.sh write.

passed=0 failed=0 skipped=0 skipped_tests=0 table='' step_pid='' interrupted=0

# process_tree prints a process and its descendants, parents first, so that a script is stopped before its command fails.
process_tree() { # pid
	local child
	echo "$1"
	for child in $(ps -o pid= --ppid "$1"); do process_tree "$child"; done
}

# stop_tree terminates a process and its descendants, and kills those that remain after ten seconds. A signal to the process group
# would miss some: timeout, for example, moves its command into a new group.
stop_tree() { # pid
	local pids pid attempts=0
	mapfile -t pids < <(process_tree "$1")
	kill -TERM "${pids[@]}" 2>/dev/null
	for pid in "${pids[@]}"; do
		while kill -0 "$pid" 2>/dev/null && [ $((attempts++)) -lt 100 ]; do sleep 0.1; done
		kill -KILL "$pid" 2>/dev/null
	done
}

interrupt() {
	trap '' INT TERM HUP
	interrupted=1
	[ -z "$step_pid" ] || stop_tree "$step_pid"
}

# show_failure prints the end of a log, preceded by the names of the failures if the log is long.
show_failure() { # log
	if [ "$(wc -l <"$1")" -gt 150 ]; then
		grep -E '^ *--- FAIL|^FAIL|^panic:|DATA RACE' "$1" | head -n 30
		echo "... the last 150 lines (CI_KEEP=1 keeps all):"
	fi
	tail -n 150 "$1"
}

# execute runs a step's script and returns its exit code, or 124 after the timeout. The script gets a process group of its own, so
# that Ctrl-C reaches the driver first, and so that the servers that a failed step leaves behind can be stopped.
execute() { # name timeout
	local status=0
	set -m
	CI_STEP=$1 CI_STEP_TIMEOUT=$2 bash ".ci/steps/$1" >"$CI_TEMP/$1.log" 2>&1 &
	step_pid=$!
	set +m
	timeout "$2" tail -s 0.1 --pid="$step_pid" -f /dev/null &
	wait $!
	[ $? != 124 ] || { stop_tree "$step_pid"; status=124; }
	wait "$step_pid" || status=$((status ? status : $?))
	kill -TERM -- "-$step_pid" 2>/dev/null
	step_pid=''
	return "$status"
}

run_step() { # name timeout description
	local files=$CI_TEMP/$1 start=$SECONDS status result note='' tests=0
	[ "$interrupted" = 0 ] || return
	printf '== %-12s %s\n' "$1" "$3"
	rm -f "$files".{note,show,skipped}
	execute "$1" "$2" 2>/dev/null # without bash's messages about terminated jobs
	status=$?
	[ ! -f "$files.note" ] || note=$(<"$files.note")
	[ ! -f "$files.skipped" ] || tests=$(awk '{ sum += $1 } END { print sum + 0 }' "$files.skipped")
	[ "$interrupted" = 0 ] || status=130 note=interrupted
	case $status in
	0) result=passed passed=$((passed + 1)) ;;
	77) result=skipped skipped=$((skipped + 1)) ;;
	124) result=failed failed=$((failed + 1)) note="timed out after $2 s" ;;
	*) result=failed failed=$((failed + 1)) ;;
	esac
	skipped_tests=$((skipped_tests + tests))
	[ "$result" != failed ] || show_failure "$files.log"
	printf '   %-12s %s, %d s%s\n' "$1" "$result" $((SECONDS - start)) "${note:+ ($note)}"
	[ ! -f "$files.show" ] || sed 's/^/      /' "$files.show"
	table+=$(printf '%-12s %-8s %7d %13d  %s' "$1" "$result" $((SECONDS - start)) "$tests" "$note")$'\n'
}

# summarize prints the results, removes the logs and exits.
summarize() {
	printf '\n%-12s %-8s %7s %13s  %s\n%s' step result seconds 'skipped tests' note "$table"
	printf 'total %d s, %d skipped tests\n' "$SECONDS" "$skipped_tests"
	if [ "${CI_KEEP:-0}" = 1 ]; then echo "logs: $CI_TEMP"; else chmod -R u+w "$CI_TEMP" && rm -rf "$CI_TEMP"; fi
	printf 'ci: %d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
	[ "$interrupted" = 0 ] || exit 130
	exit $((failed > 0))
}
