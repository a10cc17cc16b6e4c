# shellcheck shell=bash
# Runs the commands of the manual's section "Standby site" twice in a row, and checks that no write is lost. See .ci/lib/hosts.sh.
. .ci/lib/hosts.sh
page=$manual/disaster-recovery.md
mapfile -t commands < <(section_commands 'Standby site')
written=0

# follow_until types the next commands, up to the given one. It repeats a command for zk1 on the other hosts of the first site.
follow_until() { # last-command
	local line host
	while line=${commands[next++]}; do
		if [[ $line = 'ssh zk1 '* ]]; then
			for host in zk1 zk2 zk3; do type_command "${line/zk1/$host}"; done
		else
			type_command "$line"
		fi
		[ "$line" != "$1" ] || return 0
	done
}

# check_sites requires exactly these roles, and every write on every member. It then adds a write.
check_sites() { # voters observers
	local role host
	# shellcheck source=/dev/null
	. prod/admin/env
	await troupe status
	for role in "participant:$1" "observer:$2"; do
		[ "$(troupe cli config | sed -n "s/^server.*=\(zk.\):.*:${role%:*}.*/\1/p" | sort | xargs)" = "${role#*:}" ] || fail "want $role"
	done
	troupe cli create "/write-$((++written))" ''
	for host in $1 $2; do
		troupe cli --server "$host:2281" sync /
		[ "$(troupe cli --server "$host:2281" ls / | grep -o write- | wc -l)" = $written ] || fail "$host has lost a write"
		grep -qx bootstrapExpect=3 "prod/$host/zoo.cfg" || fail "the bootstrapExpect of $host has changed"
	done
}

create_lab 6
build_package "$CI_TEMP/troupe" troupe.deb
troupe init zk1 zk2 zk3 --out prod
troupe apply prod --package troupe.deb --yes
next=0
follow_until 'troupe status'
failover=$next
check_sites 'zk1 zk2 zk3' 'zk4 zk5 zk6'
for round in 1 2; do
	next=$failover
	for host in zk1 zk2 zk3; do
		cut_off $host
		on $host systemctl stop troupe
	done
	follow_until 'troupe status'
	check_sites 'zk4 zk5 zk6' ''
	for host in zk1 zk2 zk3; do
		reconnect $host
		[ $round = 1 ] || on $host systemctl start troupe # as after a boot, with the old data
	done
	follow_until "${commands[-1]}"
	[ $next = ${#commands[@]} ] || fail "the section has further commands"
	check_sites 'zk1 zk2 zk3' 'zk4 zk5 zk6'
done
