# shellcheck shell=bash
# Runs steps for .ci/run and reports their results. A step passes with exit code 0 and is skipped with 77. It reports through the
# files NAME.note, NAME.show, NAME.skipped, NAME.retries, NAME.forms and NAME.unrecorded in CI_TEMP, which the functions in step.sh write.
# Each lane is a subshell, which leaves the summary's row for a step in NAME.row.

lanes=() step_pid='' interrupted=0
readonly row_format='%-12s %-8s %6s %6s %7s %7s  %s\n'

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

# interrupt passes a signal on to the lanes or, in a lane, stops its step.
interrupt() {
	trap '' INT TERM HUP
	interrupted=1
	[ ${#lanes[@]} = 0 ] || kill -TERM "${lanes[@]}" 2>/dev/null
	[ -z "$step_pid" ] || stop_tree "$step_pid"
}

# show_failure prints the end of a log, preceded by the names of the failures if the log is long.
show_failure() { # log
	if [ "$(wc -l <"$1")" -gt 150 ]; then
		grep -E '^ *--- FAIL|^FAIL|^panic:|DATA RACE' "$1" | head -n 30
		echo "... the last 150 lines of $1:"
	fi
	tail -n 150 "$1"
}

# execute runs a step's script and returns its exit code, or 124 after the timeout. The script gets a process group of its own, so
# that Ctrl-C reaches the driver first, and so that the servers that a failed step leaves behind can be stopped.
execute() { # name timeout niceness
	local status=0 watcher
	set -m
	CI_STEP=$1 CI_STEP_TIMEOUT=$2 nice -n "$3" bash ".ci/steps/$1" >"$CI_TEMP/$1.log" 2>&1 &
	step_pid=$!
	set +m
	echo "$step_pid" >"$CI_TEMP/$1.pid"
	timeout "$2" tail -s 0.1 --pid="$step_pid" -f /dev/null &
	watcher=$!
	[ "$interrupted" = 0 ] || stop_tree "$step_pid" # the signal came before step_pid was set
	wait "$watcher"
	[ $? != 124 ] || { stop_tree "$step_pid"; status=124; }
	wait "$step_pid" || status=$((status ? status : $? == 124 ? 1 : $?))
	kill -TERM -- "-$step_pid" 2>/dev/null
	step_pid=''
	rm "$CI_TEMP/$1.pid"
	return "$status"
}

# sum prints the sum of the numbers in a file, which may be missing.
sum() { touch "$1" && awk '{ sum += $1 } END { print sum + 0 }' "$1"; }

# print_whole prints its standard input without letting another lane's output in between.
print_whole() { flock "$CI_TEMP/output.lock" cat; }

# repeat_result reports a step as passed if it has a record, and fails otherwise.
repeat_result() { # name record
	local text skipped note
	text=$(recall "$2") || return
	read -r skipped note <<<"$text"
	# shellcheck disable=SC2059 # the format is a constant
	printf "$row_format" "$1" passed 0 0 "$skipped" 0 "not repeated: $note" >"$CI_TEMP/$1.row"
	printf '   %-12s not repeated: %s\n' "$1" "$note" | print_whole
}

run_step() { # name lane timeout description
	local files=$CI_TEMP/$1 status result note='' niceness=0 wall user system cpu skipped record obstacle TIMEFORMAT='%0R %0U %0S'
	record=$(record_of "$1")
	! repeat_result "$1" "$record" || return 0
	forget "$record"
	[ "$2" != cpu ] || niceness=10
	printf '== %-12s %s\n' "$1" "$4" | print_whole
	# The CPU time is that of the processes that have been waited for, which leaves out daemons.
	{ time execute "$1" "$3" "$niceness" 2>/dev/null; } 2>"$files.time" # without bash's messages about terminated jobs
	status=$?
	read -r wall user system < <(tail -n 1 "$files.time")
	cpu=$((user + system))
	[ ! -f "$files.note" ] || note=$(<"$files.note")
	[ "$interrupted" = 0 ] || status=130 note=interrupted
	case $status in
	0) result=passed ;;
	77) result=skipped ;;
	124) result=failed note="timed out after $3 s" ;;
	*) result=failed ;;
	esac
	skipped=$(sum "$files.skipped")
	if [ "$result" = passed ]; then
		obstacle=$(remember "$1" "$record" "$skipped passed on $(date '+%F at %R') in $wall s${note:+; $note}")
		[ -z "$obstacle" ] || note+="${note:+; }not recorded: $obstacle"
	fi
	# shellcheck disable=SC2059 # the format is a constant
	printf "$row_format" "$1" "$result" "$wall" "$cpu" "$skipped" "$(sum "$files.retries")" "$note" >"$files.row"
	{
		[ "$result" != failed ] || { echo "-- $1 failed:" && show_failure "$files.log"; }
		printf '   %-12s %s, %d s, %d s of CPU%s\n' "$1" "$result" "$wall" "$cpu" "${note:+ ($note)}"
		[ ! -f "$files.show" ] || sed 's/^/      /' "$files.show"
	} | print_whole
}

# run_lane runs the steps whose lane matches a pattern, one after another.
run_lane() { # steps pattern
	local name lane limit
	lanes=()
	trap interrupt TERM HUP
	while read -r name _ lane limit <&3 && [ "$interrupted" = 0 ]; do
		[[ ! $lane =~ ^($2)$ ]] || run_step "$name" "$lane" "${CI_TIMEOUT:-$limit}" "$(summary "$name")" 3<&-
	done 3<<<"$1"
}

# start_lanes starts a lane for each pattern.
start_lanes() { # steps pattern...
	local pattern
	for pattern in "${@:2}"; do
		[ "$interrupted" = 0 ] || break
		run_lane "$1" "$pattern" &
		lanes+=($!)
	done
}

# run_lanes runs lanes side by side, and returns when they and all earlier ones have finished.
run_lanes() { # steps pattern...
	local file
	start_lanes "$@"
	until wait; do :; done # a signal interrupts the wait
	lanes=()
	for file in "$CI_TEMP"/*.pid; do
		[ -e "$file" ] || continue
		stop_tree "$(<"$file")" # the step's lane has died
		rm "$file"
	done
}

# remove_files removes the files of this run. If a step has failed or was interrupted, the logs and the tests' whole output remain.
remove_files() { # rows
	chmod -R u+w "$CI_TEMP"
	if awk '$2 == "failed" { exit 1 }' <<<"$1"; then
		rm -rf "$CI_TEMP"
		return
	fi
	find "$CI_TEMP" ! -type d ! -name '*.log' ! -name '*.out' ! -name log ! -name out -delete
	find "$CI_TEMP" -mindepth 1 -type d -empty -delete
	echo "logs: $CI_TEMP; STEP.out has the whole output of a step's tests"
}

# summarize prints the results and cleans up. It fails if a step has failed or has left no result, or if no step has run.
# shellcheck disable=SC2059 # the format is a constant
summarize() { # steps
	local name rows
	rows=$(while read -r name _; do
		cat "$CI_TEMP/$name.row" 2>/dev/null || [ "$interrupted" = 1 ] || printf "$row_format" "$name" failed 0 0 0 0 'its lane has died'
	done <<<"$1")
	printf "\n$row_format%s\n" step result 'wall s' 'CPU s' skipped retries note "$rows"
	awk -v wall="$SECONDS" '{ cpu += $4; skipped += $5; retries += $6 }
		END { printf "total %d s, %d s of CPU, %d skipped tests, %d retries\n", wall, cpu, skipped, retries }' <<<"$rows"
	if [ "${CI_KEEP:-0}" = 1 ]; then echo "logs: $CI_TEMP"; else remove_files "$rows"; fi
	awk '{ n[$2]++ } END {
		printf "ci: %d passed, %d failed, %d skipped\n", n["passed"], n["failed"], n["skipped"]
		exit n["failed"] ? 1 : n["passed"] ? 0 : 77
	}' <<<"$rows"
}

# run_steps runs rows of the table in .ci/run, and exits.
run_steps() { # steps serial
	local status=0
	trap interrupt INT TERM HUP
	if [ "$2" = 1 ]; then
		run_lanes "$1" '.*'
	else
		run_lanes "$1" first
		if [ "$CI_FORM" = full ]; then
			run_lanes "$1" cpu 'wait|load' # in the order of the table
		else
			start_lanes "$1" cpu load wait
			wait "${lanes[@]:1}"
			lanes=("${lanes[@]:0:1}")
		fi
		run_lanes "$1" last
	fi
	summarize "$1" || status=$?
	[ "$interrupted" = 0 ] || status=130
	exit "$status"
}
