# shellcheck shell=bash
# For steps that start servers.

# await_port waits until a local port accepts connections. It fails if the process exits first.
await_port() { # port pid seconds
	local deadline=$((SECONDS + $3))
	until accepts "127.0.0.1:$1"; do
		kill -0 "$2" 2>/dev/null || { echo "the server exited before port $1 was open"; return 1; }
		[ "$SECONDS" -lt "$deadline" ] || { echo "port $1 was not open after $3 s"; return 1; }
		sleep 0.1
	done
}

# await_serving waits until the server at a local port serves clients.
await_serving() { # port
	local deadline=$((SECONDS + 60))
	until serves "127.0.0.1:$1"; do
		[ "$SECONDS" -lt "$deadline" ] || { echo "the server at port $1 did not serve after 60 s"; return 1; }
		sleep 0.1
	done
}

# stop_servers sends SIGTERM to background processes of this script, one at a time. It fails unless all exit with 0.
stop_servers() { # pid...
	local pid target status=0
	for pid in "$@"; do
		target=$pid
		# "go run" does not forward the signal to the program.
		[[ $(ps -o args= "$pid") != go\ run* ]] || target=$(ps -o pid= --ppid "$pid" | awk 'NR == 1 { print $1 }')
		kill -TERM "${target:-$pid}" 2>/dev/null || true
		wait "$pid" || { echo "a server exited with $? after SIGTERM, want 0"; status=1; }
	done
	return "$status"
}
