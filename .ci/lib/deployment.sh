# shellcheck shell=bash
# Runs the commands of the page "Deployment" and of the runbooks, section by section, and checks their effects. It is the first process of
# new mount, network and PID namespaces, which act as the workstation; everything ends with it. Each host has network, mount and UTS
# namespaces of its own.
# ssh, scp, sudo, apt and systemctl are stand-ins. The step "packages" tests the real package.
set -euo pipefail
[ $$ = 1 ] || { echo "run this script through .ci/run deployment"; exit 1; }
. .ci/lib/docs.sh
manual=$PWD/cmd/troupe/manual
page=$manual/deployment.md
export UNIT=$PWD/cmd/troupe/deploy/troupe.service LAB=/run/lab

scp() { cp "$1" "$LAB/${2%:}"; }
python3() { "$PYTHON" "$@"; }
fail() { tail -n 15 "$LAB"/zk?/log || true; echo "FAIL: $*"; exit 1; }

# program creates an executable in PATH from standard input.
program() { { echo '#!/bin/bash -e'; cat; } >"$LAB/bin/$1" && chmod 755 "$LAB/bin/$1"; }

# await retries a command until it succeeds, for at most a minute.
await() {
	local deadline=$((SECONDS + 60))
	until "$@" >"$LAB/await.out" 2>&1; do
		[ "$SECONDS" -lt "$deadline" ] || fail "$*: $(<"$LAB/await.out")"
		sleep 0.2
	done
}

create_workstation() {
	mount -t tmpfs -o mode=755 tmpfs /run
	mkdir -p $LAB/bin $LAB/work
	cp -a /etc $LAB/etc
	rm -rf $LAB/etc/{troupe,hosts,resolv.conf}
	printf '%s\n' '127.0.0.1 localhost' '10.0.0.1 zk1' '10.0.0.2 zk2' '10.0.0.3 zk3' '10.0.0.4 zk4' '10.0.0.5 zk5' >$LAB/etc/hosts
	mount --bind $LAB/etc /etc
	ip link set lo up
	ip link add lab up type bridge
	ip address add 10.0.0.100/24 dev lab
	install -m 755 "$CI_TEMP/troupe" $LAB/bin
	export PATH=$LAB/bin:$PROMETHEUS:$PATH:/usr/sbin
	program ssh <<-'SCRIPT'
		exec nsenter --target "$(<"$LAB/$1.pid")" --net --mount --uts --wd="$LAB/$1" env -i PATH="$PATH" UNIT="$UNIT" LAB="$LAB" sh -c "${*:2}"
	SCRIPT
	program sudo <<-'SCRIPT'
		[ "$1" != -u ] || exec setpriv --reuid "$2" --regid "$2" --init-groups --no-new-privs "${@:3}"
		exec "$@"
	SCRIPT
	program apt <<-'SCRIPT'
		test -f "$3"
		getent passwd troupe || useradd --system --user-group --no-log-init troupe
		install -d /etc/troupe
		install -d -o troupe -g troupe -m 750 /var/lib/troupe
	SCRIPT
	# As under the unit, the working directory is /, and the configuration is read-only.
	program systemctl <<-'SCRIPT'
		case $1 in disable | stop | restart) kill "$(<server.pid)" && tail --pid "$(<server.pid)" --sleep-interval 0.1 -f /dev/null ;; esac
		case $1 in disable | stop) exit ;; esac
		command=$(sed -n 's|^ExecStart=/usr/local/bin/||p' "$UNIT")
		unshare --mount sh -c "mount --bind -o ro /etc/troupe /etc/troupe && cd / && exec sudo -u troupe $command" >log 2>&1 </dev/null &
		echo $! >server.pid
	SCRIPT
	program zkCli.sh <<-'SCRIPT'
		netty=$(printf ':%s' /usr/share/java/netty-*.jar)
		exec java -XX:TieredStopAtLevel=1 $CLIENT_JVMFLAGS -cp "/usr/share/java/zookeeper.jar$netty" org.apache.zookeeper.ZooKeeperMain "$@"
	SCRIPT
	cd $LAB/work
	touch troupe.deb
}

create_host() { # number
	local host=zk$1
	mkdir "$LAB/$host"
	cp -a $LAB/etc "$LAB/$host/etc"
	unshare --net --mount --uts sh -ec "mount --bind $LAB/$host/etc /etc; mount -t tmpfs -o mode=755 tmpfs /var/lib; hostname $host
		echo \$\$ >$LAB/$host.pid; exec sleep infinity" &
	await test -s "$LAB/$host.pid"
	ip link add "$host" type veth peer name eth0 netns "$(<"$LAB/$host.pid")"
	ip link set "$host" master lab up
	# shellcheck disable=SC2029 # the address is meant to expand here
	ssh "$host" "ip link set lo up && ip link set eth0 up && ip address add 10.0.0.$1/24 dev eth0"
}

# follow runs the commands of a section of $page. Like a reader, it repeats a check until it succeeds, and confirms a recovery.
follow() { # heading [text replacement]
	local commands line
	mapfile -t commands < <(page_commands <(awk -v heading="$1" '/^##+ / { on = substr($0, length($1) + 2) == heading } on && !/^<!-- ci: skip/' "$page"))
	[ ${#commands[@]} -gt 0 ] || fail "the page has no commands in the section $1"
	for line in "${commands[@]}"; do
		echo "$line" >>$LAB/followed
		[ $# = 1 ] || line=${line//"$2"/$3}
		echo "\$ $line"
		case $line in
		'troupe status') await troupe status ;;
		'troupe recover --dry-run') await troupe recover --dry-run ;;
		'troupe recover') troupe recover --yes || fail "$line" ;;
		*) eval "$line" || fail "$line" ;;
		esac
	done
}

as_billing() { TROUPE_SASL_USER=billing TROUPE_SASL_PASSWORD=$1 troupe cli --server "$2:2281" "${@:3}"; } # password host command...
refused() { ! "$@"; }
clock_after() { [ "$(date +%s)" -gt "$1" ]; }
three_voters() { troupe status | grep -F '3 of 3 voters are in sync'; }
three_scraped() { curl -sS --noproxy '*' '127.0.0.1:9090/api/v1/query?query=sum(troupe_serving)' | grep -F ',"3"]'; }
serves_certificate() { # host port
	[ "$(openssl s_client -connect "$1:$2" </dev/null 2>/dev/null | openssl x509)" = "$(openssl x509 -in "prod/$1/member.pem")" ]
}

create_workstation
for number in 1 2 3 4 5; do create_host $number; done
for section in 'Create the files' 'Install a package' 'First ensemble' 'Add an application'; do follow "$section"; done
old=$(<billing.password)
for host in zk1 zk2 zk3; do
	await as_billing "$old" $host ls /billing
	ssh $host test -d /var/lib/troupe/data/troupe || fail "$host has no data in /var/lib/troupe"
done
refused as_billing "$old" zk1 create /other || fail "the root is open"
TROUPE_SASL_USER='' refused troupe cli get /zookeeper/config || fail "a client needs no login"
follow 'Connect clients'
troupe bench read --servers "$TROUPE_SERVER" --warmup 0s -n 10 -c 1 --keys 1

echo other-password | troupe user add other --subtree /other --password-stdin
as_other() { TROUPE_SASL_USER=other TROUPE_SASL_PASSWORD=other-password troupe cli "$@"; }
await as_other ls /other
await as_billing "$old" zk1 get /billing/python-0000000000
refused as_other set /billing/python-0000000000 changed || fail "the application's nodes are not private"

follow 'Monitoring and backups'
promtool check config prod/admin/prometheus/prometheus.yml
prometheus --config.file=prod/admin/prometheus/prometheus.yml --web.listen-address=127.0.0.1:9090 >$LAB/prometheus.log 2>&1 &

follow 'Rotate a password'
for host in zk1 zk2 zk3; do
	await as_billing "$(<billing.password)" $host ls /billing
	await refused as_billing "$old" $host ls /billing
done

cp prod/zk1/member.pem old.pem
follow 'Renew certificates'
refused cmp -s prod/zk1/member.pem old.pem || fail "the certificate was not renewed"
for host in zk1 zk2 zk3; do
	for port in 2281 3888 7000 8080; do await serves_certificate $host $port; done
done
await three_scraped

follow 'Change a setting'
await three_voters

for section in 'Upgrade' 'Check a configuration before a restart' 'Restart manually'; do
	page=$manual/upgrading.md follow "$section"
	await three_voters
done

point=$(($(date +%s) + 1))
await clock_after "$point"
troupe cli deleteall /billing
page=$manual/backup-and-restore.md follow 'Restore a point in time' 19:12 "'$(date -d "@$point" '+%F %T')'"
await as_billing "$(<billing.password)" zk1 get /billing/python-0000000000
await three_voters

page=$manual/disaster-recovery.md follow 'Lost disk: reset a member'
for survivors in running stopped; do
	for host in zk2 zk3; do ssh $host 'systemctl stop troupe && rm -r /var/lib/troupe/data'; done
	[ $survivors = running ] || ssh zk1 systemctl stop troupe
	page=$manual/disaster-recovery.md follow "Recover with $survivors survivors"
	for host in zk2 zk3; do ssh $host systemctl start troupe; done
	await three_voters
done

kill -KILL "$(<$LAB/zk3/server.pid)"
page=$manual/membership.md follow 'Replace a host'
await three_voters
follow 'Connect clients' zk3 zk4
as_billing "$(<billing.password)" zk4 sync /billing
nodes=$(as_billing "$(<billing.password)" zk4 --quiet ls /billing | sed 's/-.*//' | sort | xargs)
[ "$nodes" = 'java java python python' ] || fail "the new host has these nodes: $nodes"
ssh zk4 grep -qx maxClientCnxns=200 /etc/troupe/zoo.cfg || fail "the new host lacks the changed setting"

page=$manual/membership.md follow 'Add a host'
await as_billing "$(<billing.password)" zk5 ls /billing
page=$manual/membership.md follow 'Remove a host'
await three_voters
# The commands that a page leaves to this step are those that page_commands prints only without their marker.
missed=$(page_commands <(grep -hv '^<!-- ci: skip: the step deployment' "$manual"/*.md) |
	grep -vxFf <(page_commands <(cat "$manual"/*.md)) | grep -vxFf $LAB/followed) || true
[ -z "$missed" ] || fail "these commands of the manual were not run: $missed"
