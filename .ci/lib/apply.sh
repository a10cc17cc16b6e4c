# shellcheck shell=bash
# Runs one scenario of the step "apply". See .ci/lib/hosts.sh.
. .ci/lib/hosts.sh

apply() { troupe apply prod --yes "$@" || fail "troupe apply $*"; }
init() { troupe init "$@" --out prod >/dev/null; }
pid_of() { on "$1" systemctl show --property MainPID --value troupe; }
pids() { echo "$(pid_of zk1) $(pid_of zk2) $(pid_of zk3)"; }
hosts_with() { for host in zk1 zk2 zk3; do ! on $host grep -qF "$1" /etc/troupe/zoo.cfg || echo $host; done | xargs; } # text
expect() { [ "$2" = "$3" ] || fail "$1: got '$2', want '$3'"; }                                                        # what got want
can_write() { troupe cli create -s /written- ''; }

# expect_exit runs troupe apply, whose output is then in the file "output".
expect_exit() { # code text argument...
	local code=0
	troupe apply "${@:3}" >output 2>&1 || code=$?
	cat output
	expect "the exit code of troupe apply ${*:3}" $code "$1"
	grep -qF -- "$2" output || fail "troupe apply ${*:3} did not print: $2"
}

# log_in keeps the first truststore, like a client that learns of no revocation.
log_in() {
	# shellcheck source=/dev/null
	. prod/admin/env
	cp prod/admin/member-ca.pem client-trust.pem
	export TROUPE_TLS_TRUST_STORE=$PWD/client-trust.pem
}

deploy() {
	init zk1 zk2 zk3
	apply --package troupe.deb
	log_in
	hold_session
}

renew_host() { power_off "$1" 2>/dev/null || true; create_host "$1"; }

install_by_hand() { on "$1" sh -c 'cat >/tmp/troupe.deb && dpkg --install /tmp/troupe.deb' <"$2" >/dev/null; } # host package

# interrupt kills troupe apply before its first change of a host, then during it, then before the second, and so on. Before each round,
# it calls a function that makes the directory differ. The next run must complete the plan.
interrupt() { # function argument...
	local point code
	program ssh <<-'SCRIPT'
		[[ -n ${KILL_AT-} && $3 = -T && ${*: -1} != *inspect ]] || exec /usr/bin/ssh "$@"
		point=$(($(<"$LAB/point") + 2))
		echo $point >"$LAB/point"
		[ $point -ge "$KILL_AT" ] || exec /usr/bin/ssh "$@"
		if [ $point = "$KILL_AT" ]; then
			/usr/bin/ssh "$@" <&0 >/dev/null &
			while kill -0 $! && ! pgrep --full '^sh /tmp/.*/host.sh' >/dev/null; do :; done 2>/dev/null
			kill -KILL $! 2>/dev/null || true
		fi
		kill -KILL $PPID
	SCRIPT
	for ((point = 1; ; point++)); do
		"$1" $point
		echo 0 >$LAB/point
		code=0
		KILL_AT=$point troupe apply prod --yes "${@:2}" || code=$?
		[ $code != 0 ] || break
		expect "the exit code at point $point" $code 137
		echo "== killed at point $point of $1"
		[ -z "${held-}" ] || await can_write
		apply "${@:2}"
		troupe apply prod --dry-run "${@:2}" || fail "the hosts differ after the second run"
		[ -z "${held-}" ] || check_session
	done
	[ $point -gt 6 ] || fail "the plan of $1 has only $((point / 2)) steps"
}

empty_hosts() {
	for host in zk1 zk2 zk3; do renew_host $host; done
	rm -rf prod
	init zk1 zk2 zk3
}
next_setting() { init --set "maxClientCnxns=$((100 + $1))"; }
next_package() { build_package "$CI_TEMP/troupe" troupe.deb "$1"; }
next_certificates() {
	troupe cert renew --dir prod --days $((100 + $1)) >/dev/null
	troupe cert revoke zk1 zk2 zk3 --superseded --dir prod >/dev/null
}
next_host() {
	old=zk$((4 - $1 % 2)) new=zk$((3 + $1 % 2))
	rm -rf "prod/$new"
	renew_host $new
	install_by_hand $new troupe.deb # so that no run uploads it
	init $new --replace $old
}
next_lost_host() { next_host "$1"; power_off "$old"; }

scenario_interrupted_upgrade() { deploy; interrupt next_package --package troupe.deb; }
scenario_interrupted_loss() { deploy; interrupt next_lost_host; }
scenario_interrupted_replacement() { deploy; interrupt next_host; }
scenario_interrupted_setting() { deploy; interrupt next_setting; }
scenario_interrupted_deployment() { interrupt empty_hosts --package troupe.deb; }

scenario_interrupted_revocation() {
	deploy
	local before
	before=$(pids)
	interrupt next_certificates
	expect 'the processes after the renewals' "$(pids)" "$before"
}

scenario_conflicts() {
	deploy
	local before
	before=$(pids)
	TROUPE_SERVER=zk9:2281 TROUPE_SASL_PASSWORD=other expect_exit 0 'the hosts match' prod --dry-run

	on zk2 sh -c 'printf "maxCnxns=77\nssl.keyStore.password=hunter2\n" >>/etc/troupe/zoo.cfg'
	troupe status | grep -F 'needs a restart to apply the changes in zoo.cfg (maxCnxns' || fail "the status shows no pending restart"
	expect_exit 1 'a change that was made on zk2 would be undone' prod --yes
	grep -F 'maxCnxns: 77 -> (not set)' output || fail "the difference is not shown"
	refused grep hunter2 output || fail "the plan shows a password"
	apply --force
	expect 'the other processes' "$(pid_of zk1) $(pid_of zk3)" "${before%% *} ${before##* }"

	cp -a prod copy
	init --set maxClientCnxns=200
	expect_exit 1 'maxClientCnxns: (not set) -> 200' prod --dry-run
	expect 'the hosts that a dry run has changed' "$(hosts_with maxClientCnxns)" ''
	apply
	expect_exit 1 'a change from another copy of the directory would be undone' copy --yes

	on zk1 sh -c 'rm /etc/troupe/.applied && echo maxCnxns=77 >>/etc/troupe/zoo.cfg'
	expect_exit 2 'which troupe apply has not installed' prod
	troupe init zk1 zk2 zk3 --out other >/dev/null
	expect_exit 1 'zk1 has the certificate of another host or another ensemble' other --yes
	apply

	# shellcheck disable=SC2016 # nothing may expand these texts
	for name in '$(touch injected) `x`; '\''a' '--help'; do echo '$(touch /injected)' >"prod/zk1/$name"; done
	on zk1 touch /etc/troupe/own-file
	apply
	on zk1 sh -c 'test -f /etc/troupe/--help && ! test -e /injected' || fail "a file was not installed as it is"
	expect 'the mode of a key' "$(on zk1 stat -c '%U %a' /etc/troupe/member.pem)" 'troupe 600'
	rm prod/zk1/{--help,*injected*}
	apply
	expect 'the files on the host' "$(on zk1 ls /etc/troupe | grep -vxFf <(ls prod/zk1))" own-file

	cp -a prod moved
	troupe init zk4 --add --out moved >/dev/null
	refused troupe init zk1 zk2 zk3 --remove --out moved || fail "init has removed all hosts that have the data"
	troupe init zk1 zk2 zk3 --remove --out moved --force >/dev/null
	create_host zk4
	expect_exit 1 'would start an empty ensemble' moved --yes --package troupe.deb

	init --set dataDir=/var/lib/troupe/other
	expect_exit 1 'would start without its data' prod --yes
	check_session
	for host in zk1 zk2 zk3; do on $host systemctl stop troupe; done
	expect_exit 1 'would start without its data' prod --yes
	for host in zk1 zk2 zk3; do on $host mv /var/lib/troupe/{data,other}; done
	apply
	await troupe cli stat /held

	on zk1 install -d -o troupe /srv/backups
	init zk1 --set backup.dir=/srv/backups --encrypt-backups=false
	expect_exit 1 'cannot write to /srv/backups' prod --yes
	printf '[Service]\nReadWritePaths=/srv/backups\n' | on zk1 install -D /dev/stdin /etc/systemd/system/troupe.service.d/share.conf
	on zk1 systemctl daemon-reload
	apply
}

scenario_failures() {
	deploy
	local before
	before=$(pids)
	init --set ssl.keyStore.location=./absent.pem
	expect_exit 1 'the server would not start' prod --yes --force
	init --set ssl.keyStore.location=./member.pem
	expect 'the processes after a failed check' "$(pids)" "$before"

	init --set clientPort=22 # the check opens no port
	for _ in 1 2; do
		expect_exit 1 'do not match prod yet' prod --yes --wait 10s
		expect 'the number of hosts with the bad setting' "$(hosts_with clientPort=22 | wc -w)" 1
		await can_write
	done
	init --unset clientPort
	apply

	apply --binary "$CI_TEMP/first"
	build_package "$CI_TEMP/troupe" troupe.deb next
	before=$(pids)
	expect_exit 0 'continues to run /usr/local/bin/troupe' prod --yes --package troupe.deb
	expect 'the processes of a custom build after an upgrade of the package' "$(pids)" "$before"
	renew_host zk3
	expect_exit 1 'lacks these stages of zk3: frozen' prod --yes --package troupe.deb
	apply --package troupe.deb --binary "$CI_TEMP/first"
	expect_exit 1 'lacks these stages of zk1: frozen' prod --yes --binary "$CI_TEMP/troupe"
	expect_exit 1 'lacks these stages of zk1: frozen' prod --yes --remove-binary
	apply --remove-binary --force
	await troupe cli create /frozen

	cut_off zk3
	troupe cert renew zk1 --days 100 --dir prod
	expect_exit 3 'zk3 would be left out' prod --dry-run
	expect_exit 1 'zk3 would be left out' prod --yes
	expect_exit 1 'zk1 (server' prod --yes --force
	on zk1 cat /etc/troupe/member.pem | cmp - prod/zk1/member.pem
	init --set maxCnxns=77
	expect_exit 1 'would stop writes' prod --yes --force
	init zk3 --remove
	expect_exit 1 'the restart of zk1 needs --force' prod --yes
	await can_write
	apply --force
	await troupe status
}

scenario_outages() {
	init zk1 zk2 zk3
	echo another-token-that-is-long-enough >prod/zk2/join-token
	expect_exit 1 'has no quorum' prod --yes --package troupe.deb --wait 10s
	cp prod/{zk1,zk2}/join-token
	power_off zk3
	create_host zk4
	init zk4 --replace zk3
	apply --package troupe.deb
	rm -r prod/zk3
	create_host zk3
	init zk3 --replace zk4
	for file in prod/*/join-token; do echo a-new-token-that-is-long-enough >"$file"; done
	apply --package troupe.deb
	log_in

	for host in zk1 zk2; do on $host systemctl stop troupe; done
	power_off zk3
	init --set maxClientCnxns=200
	expect_exit 1 'zk3: ssh: connect' prod --yes
	await can_write
	create_host zk3
	expect_exit 3 'pass --package' prod --dry-run
	apply --package troupe.deb

	for step in trust issue finish; do troupe cert rotate-ca $step --dir prod; done
	apply
	log_in

	# Behind a jump host, the workstation reaches only SSH.
	for verdict in drop reject; do
		nft "add table ip lab; add chain ip lab out { type filter hook output priority 0; }; add rule ip lab out tcp dport { 2281, 8080 } $verdict"
		init zk1 --set "keeper.availabilityZone=$verdict"
		apply
		nft delete table ip lab
	done

	nft 'add table ip lab; add chain ip lab out { type filter hook output priority 0; }; add rule ip lab out tcp dport { 2281, 8080 } reject'
	for host in zk1 zk2 zk3; do on $host sh -c 'echo AllowTcpForwarding no >>/etc/ssh/sshd_config && systemctl restart lab'; done
	init --set maxCnxns=77
	expect_exit 1 'administratively prohibited' prod --yes --wait 10s
	expect 'the hosts that were changed without contact to the ensemble' "$(hosts_with maxCnxns=77)" ''
	nft delete table ip lab

	printf '[Service]\nEnvironmentFile=/etc/default/troupe\n' | on zk1 install -D /dev/stdin /etc/systemd/system/troupe.service.d/env.conf
	on zk1 sh -c 'echo KEY=new >/etc/default/troupe && systemctl daemon-reload'
	troupe roll --yes
	on zk1 grep -qzx KEY=new "/proc/$(pid_of zk1)/environ" || fail "troupe roll has kept the old environment"
}

# The last release's init has written the directory, and its files were copied by hand.
scenario_last_release() {
	build_package "$CI_TEMP/troupe-$RELEASE" old.deb '' "$CI_TEMP/source-$RELEASE"
	"$CI_TEMP/troupe-$RELEASE" init zk1 zk2 zk3 --out prod >/dev/null
	for host in zk1 zk2 zk3; do
		install_by_hand $host old.deb
		tar -C prod/$host -cf - . | on $host sh -c 'tar -C /etc/troupe -xf - && chown -R troupe: /etc/troupe && systemctl enable --now troupe'
	done
	log_in
	await has_voters 3
	hold_session
	expect_exit 0 'the hosts match' prod --dry-run --package old.deb
	build_package "$CI_TEMP/troupe-$RELEASE" other-unit.deb
	expect_exit 1 'install the package' prod --dry-run --package other-unit.deb
	local package
	for package in troupe.deb old.deb; do
		apply --package $package
		for host in zk1 zk2 zk3; do
			on $host cat "/proc/$(pid_of $host)/exe" | cmp - <(dpkg-deb --fsys-tarfile $package | tar -xO ./usr/bin/troupe)
		done
		check_session
	done
	init --set maxClientCnxns=200
	troupe cert renew --days 100 --dir prod
	apply
	init zk4 --replace zk3
	create_host zk4
	apply --package old.deb
	check_session
}

create_lab 3
build_package "$CI_TEMP/troupe" troupe.deb
echo "== scenario $1"
"scenario_$1"
