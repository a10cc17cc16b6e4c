# Shared by `run` and by each suite's `suite` script: installing needs, finding ports, starting and stopping servers.
# Source it; it defines functions only.

# say_skip SUITE REASON prints the counts of a suite that could not run here, with the reason in plain words, and
# leaves the suite. Not being able to install a client is not a failure of the server.
say_skip() {
	echo "skip $1: $2"
	echo "$1: 0 passed, 0 failed, 1 skipped"
	exit 0
}

# as_root COMMAND... runs a command that changes the system's packages. It fails if that needs a password, or if INSTALL_PACKAGES is 0.
as_root() {
	[ "${INSTALL_PACKAGES-1}" != 0 ] || return 1
	if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi
}

# apt_has PACKAGE... tells whether all of the packages are installed.
apt_has() {
	local package
	for package in "$@"; do
		dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || return 1
	done
}

# need_apt PACKAGE... makes sure that Debian packages are there. It asks the network only when one is missing: first
# with the package lists that are there already, then with fresh ones. It fails when they can't be had.
need_apt() {
	apt_has "$@" && return 0
	command -v apt-get >/dev/null || return 1
	local install=(env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@")
	# Suites run at the same time, and apt-get fails while another one is running. The services that a package starts must not keep the lock.
	{
		flock 9
		{ as_root "${install[@]}" || { as_root apt-get update -q && as_root "${install[@]}"; }; } 9<&-
	} >>"$INTEROP_TMP/apt.log" 2>&1 9<"$(command -v apt-get)"
	apt_has "$@"
}

# has_jdk tells whether a JDK is installed, and exits if it is too old. Debian 12 has no package that is new enough.
has_jdk() {
	local required=25
	[[ $(javac -version 2>&1) =~ javac\ ([0-9]+) ]] || return 1
	[ "${BASH_REMATCH[1]}" -lt "$required" ] || return 0
	echo "interop: $(command -v javac) is from JDK ${BASH_REMATCH[1]}; put JDK $required or later first in PATH" >&2
	exit 1
}

# need_java makes sure that a JDK and Debian's ZooKeeper (client, shell and server) are there.
need_java() {
	has_jdk || return 1
	need_apt zookeeper || return 1
	[ -r /usr/share/java/zookeeper.jar ]
}

# need_kazoo SUITE [MODULE] sets python to a Python that has Kazoo, and the module too; without one the suite is skipped. All
# suites of a run share one environment.
need_kazoo() {
	local modules=kazoo.client${2:+,$2} venv=${INTEROP_VENV:-$INTEROP_TMP/venv}
	command -v python3 >/dev/null || need_apt python3 || say_skip "$1" "python3 is missing and could not be installed"
	python=python3
	python3 -c "import $modules" 2>/dev/null && return
	python=$venv/bin/python
	(
		flock 9
		[ -x "$python" ] || python3 -m venv "$venv" 2>/dev/null ||
			{ rm -rf "$venv" && need_apt python3-venv && python3 -m venv "$venv"; } || exit 1
		"$python" -c "import $modules" 2>/dev/null || "$venv/bin/pip" install -q 'kazoo[sasl]'
	) 9>"$venv.lock" || say_skip "$1" "the Python package kazoo could not be installed"
}

# need_venv SUITE NAME PIP-ARGUMENT... sets venv to a Python environment that is kept between runs, or skips the suite. The variable
# venv_python selects another interpreter.
need_venv() {
	local base=${venv_python:-python3}
	venv=${XDG_CACHE_HOME:-$HOME/.cache}/troupe-interop/$2-$("$base" -c 'import sys; print(sys.implementation.cache_tag)')
	mkdir -p "${venv%/*}" || say_skip "$1" "the cache directory ${venv%/*} could not be created"
	(
		flock 9
		[ ! -e "$venv/installed" ] || exit 0
		"$base" -m venv --clear "$venv" || { need_apt python3-venv && "$base" -m venv --clear "$venv"; } || exit 1
		"$venv/bin/pip" install -q "${@:3}" && touch "$venv/installed"
	) >>"$INTEROP_TMP/pip.log" 2>&1 9>"$venv.lock" || say_skip "$1" "the Python package $2 could not be installed"
}

# need_chdb SUITE [VERSION] sets venv to an environment with ClickHouse's embedded engine. Its dependencies serve only data frames, which
# the tests do not use.
need_chdb() {
	local version=${CHDB_VERSION:-${2:-26.12.0}}
	need_venv "$1" "chdb-$version" --no-deps --only-binary :all: "chdb-core==$version"
}

# need_classpath SUITE POM sets classpath to the libraries that POM names, or skips the suite. Maven uses the network only if its cache lacks
# one of them.
need_classpath() {
	local list=$INTEROP_TMP/classpath
	local resolve=(mvn -q -B -f "$2" dependency:build-classpath -Dmdep.outputFile="$list")
	command -v mvn >/dev/null || need_apt maven || say_skip "$1" "Maven is missing and could not be installed"
	{ "${resolve[@]}" -o || "${resolve[@]}"; } >>"$INTEROP_TMP/maven.log" 2>&1 || say_skip "$1" "Maven failed to download the libraries in $2"
	classpath=$(<"$list")
}

# need_prometheus prints the directory with Debian's prometheus and promtool. The package is unpacked and not installed: it would start a
# service at port 9090.
need_prometheus() {
	local root=${XDG_CACHE_HOME:-$HOME/.cache}/troupe-interop/prometheus
	[ -x "$root/usr/bin/prometheus" ] || (
		mkdir -p "$root" "$INTEROP_TMP/deb" && cd "$INTEROP_TMP/deb" || exit 1
		apt-get download prometheus || { as_root apt-get update -q && apt-get download prometheus; }
		dpkg-deb -x prometheus_*.deb "$root"
	) >>"$INTEROP_TMP/apt.log" 2>&1 || return 1
	echo "$root/usr/bin"
}

# accepts HOST:PORT tells whether somebody listens there.
accepts() { (exec 3<>"/dev/tcp/${1%:*}/${1##*:}") 2>/dev/null; }

# serves HOST:PORT tells whether a server there serves clients, as the four-letter word srvr says; it is the one word that
# every server allows. (ruok is answered before the data is loaded.)
serves() { [ -n "$(mode_of "$1")" ]; }

# mode_of HOST:PORT prints how the server there serves: standalone, leader, follower …; nothing if it does not.
mode_of() {
	(
		exec 2>/dev/null
		exec 3<>"/dev/tcp/${1%:*}/${1##*:}" || exit 1
		printf srvr >&3
		timeout 2 cat <&3
	) | sed -n 's/^Mode: //p'
}

# free_port prints a TCP port of the loopback interface on which nobody listens.
free_port() { free_ports 1; }

# free_ports COUNT prints so many of them, a line each.
free_ports() {
	local port found=""
	while [ "$(wc -w <<<"$found")" -lt "$1" ]; do
		port=$((20000 + RANDOM % 12000))
		[[ " $found " == *" $port "* ]] && continue
		accepts "127.0.0.1:$port" || found+=" $port"
	done
	tr ' ' '\n' <<<"${found# }"
}

# write_config FOLDER PORT [HTTP-PORT] writes FOLDER/zoo.cfg: the profile that the suites expect of a server. Short ticks keep
# the tests of expiry short; TTL nodes, hard quotas, all four-letter words and the super user are on.
write_config() {
	mkdir -p "$1/data"
	cat >"$1/zoo.cfg" <<-CONFIG
		tickTime=500
		dataDir=$1/data
		clientPort=$2
		clientPortAddress=127.0.0.1
		maxClientCnxns=0
		4lw.commands.whitelist=*
		extendedTypesEnabled=true
		enforceQuota=true
		znode.container.checkIntervalMs=500
		DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=
		admin.enableServer=$([ -n "${3-}" ] && echo true || echo false)
		admin.serverAddress=127.0.0.1
		admin.serverPort=${3:-8080}
	CONFIG
}

# start_troupe FOLDER BINARY starts Troupe with FOLDER/zoo.cfg and sets server_pid.
start_troupe() {
	"$2" serve "$1/zoo.cfg" >>"$1/server.log" 2>&1 </dev/null &
	server_pid=$!
}

# start_zookeeper FOLDER starts Debian's ZooKeeper, the yardstick, in the same way. The interval at which it sweeps
# containers is a system property there, not a key of zoo.cfg.
start_zookeeper() {
	java -Xmx512m -Dznode.container.checkIntervalMs=500 -cp /usr/share/java/zookeeper.jar \
		org.apache.zookeeper.server.quorum.QuorumPeerMain "$1/zoo.cfg" >>"$1/server.log" 2>&1 </dev/null &
	server_pid=$!
}

# await_server HOST:PORT PID LOG waits until the server answers; it gives up when the process ends or after a minute.
await_server() {
	local tries
	for ((tries = 0; tries < 300; tries++)); do
		serves "$1" && return 0
		kill -0 "$2" 2>/dev/null || break
		sleep 0.2
	done
	echo "interop: the server at $1 did not start serving clients; last lines of its log:" >&2
	tail -n 20 "$3" >&2
	return 1
}

# stop_server PID ends a server that we started: politely, and by force when it has not ended after ten seconds.
stop_server() {
	local tries
	kill "$1" 2>/dev/null || return 0
	for ((tries = 0; tries < 50; tries++)); do
		kill -0 "$1" 2>/dev/null || break
		sleep 0.2
	done
	kill -9 "$1" 2>/dev/null || true
	wait "$1" 2>/dev/null || true
}

# part NAME COMMAND... starts a part of a suite, which prints what a suite prints. Parts run side by side, each with a folder and a log
# of its own, and are told apart by the names of the tests.
part() {
	mkdir -p "$INTEROP_TMP/$1"
	INTEROP_TMP=$INTEROP_TMP/$1 "${@:2}" >"$INTEROP_TMP/$1.log" 2>&1 &
	parts+=("$1") part_pids+=($!)
}

# await_parts waits for them, prints what they have printed, and adds their counts to passed, failed and skipped.
await_parts() {
	local i code log counts word
	for i in "${!parts[@]}"; do
		wait "${part_pids[i]}"
		code=$?
		log=$INTEROP_TMP/${parts[i]}.log
		counts=$(grep -E "^${parts[i]}: [0-9]+ passed, [0-9]+ failed, [0-9]+ skipped\$" "$log" | tail -n 1)
		grep -v -x -F "${counts:-none}" "$log"
		if [ -z "$counts" ]; then
			echo "FAIL ${parts[i]}: exited with code $code without a summary line"
			counts="${parts[i]}: 0 passed, 1 failed, 0 skipped"
		fi
		read -r -a word <<<"$counts"
		passed=$((passed + word[1])) failed=$((failed + word[3])) skipped=$((skipped + word[5]))
	done
}

# go_tests NAME ARGUMENT... runs the Go tests of the current directory, and prints their results as the suite NAME. Subtests count as part
# of their test. A test whose output contains the text in the variable inapplicable is reported only if it fails.
go_tests() {
	local log=$INTEROP_TMP/test.log code
	go test -count=1 -timeout 300s -v . "${@:2}" >"$log" 2>&1
	code=$?
	# go test prints a test's output before its result, under a header with its name. A suite prints the result first.
	awk -v suite="$1" -v code=$code -v inapplicable="${inapplicable-}" '
		/^=== / { test = subtest = $3; sub(/\/.*/, "", test); header = (test == subtest) ? "" : "  " subtest ":\n"; next }
		/^--- (PASS|SKIP):/ && inapplicable != "" && index(output[$3], inapplicable) { next }
		/^--- PASS:/ { passed++; print "ok " $3 " " $4 $5; next }
		/^--- SKIP:/ { skipped++; printf "skip %s:\n%s", $3, output[$3]; next }
		/^--- FAIL:/ { failed++; printf "FAIL %s:\n%s", $3, output[$3]; next }
		/^ +--- / { next }
		{ output[test] = output[test] header $0 "\n"; header = "" }
		END {
			# A package that does not build, a panic or the timeout leaves a test without a result.
			if (code != 0 && !failed) { failed = 1; printf "FAIL %s: go test exited with code %d\n%s", suite, code, output[""] }
			if (match(output[test], /(^|\n)panic:/)) printf "%s", substr(output[test], RSTART)
			printf "%s: %d passed, %d failed, %d skipped\n", suite, passed, failed, skipped
		}
	' "$log"
	return $code
}
