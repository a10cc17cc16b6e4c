# shellcheck shell=bash
# Runs the commands of the page "Deployment" and of the runbooks, section by section, and checks their effects. See .ci/lib/hosts.sh.
. .ci/lib/hosts.sh
page=$manual/deployment.md
PATH=$PROMETHEUS:$PATH
python3() { "$PYTHON" "$@"; }

as_billing() { TROUPE_SASL_USER=billing TROUPE_SASL_PASSWORD=$1 troupe cli --server "$2:2281" "${@:3}"; } # password host command...
clock_after() { [ "$(date +%s)" -gt "$1" ]; }
three_scraped() { curl -sS --noproxy '*' '127.0.0.1:9090/api/v1/query?query=sum(troupe_serving)' | grep -F ',"3"]'; }
serves_certificate() { # host port
	[ "$(openssl s_client -connect "$1:$2" </dev/null 2>/dev/null | openssl x509)" = "$(openssl x509 -in "prod/$1/member.pem")" ]
}

create_lab 5
build_package "$CI_TEMP/troupe" troupe.deb
cp "$CI_TEMP/first" mystage
program zkCli.sh <<-'SCRIPT'
	netty=$(printf ':%s' /usr/share/java/netty-*.jar)
	exec java -XX:TieredStopAtLevel=1 $CLIENT_JVMFLAGS -cp "/usr/share/java/zookeeper.jar$netty" org.apache.zookeeper.ZooKeeperMain "$@"
SCRIPT
for section in 'Create the files' 'Install a package' 'First ensemble' 'Add an application'; do follow "$section"; done
old=$(<billing.password)
for host in zk1 zk2 zk3; do
	await as_billing "$old" $host ls /billing
	ssh $host sudo test -d /var/lib/troupe/data/troupe || fail "$host has no data in /var/lib/troupe"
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
prometheus --config.file=prod/admin/prometheus/prometheus.yml --web.listen-address=127.0.0.1:9090 >"$LAB"/prometheus.log 2>&1 &

follow 'Rotate a password'
for host in zk1 zk2 zk3; do
	await as_billing "$(<billing.password)" $host ls /billing
	await refused as_billing "$old" $host ls /billing
done

cp prod/zk1/member.pem old.pem
hold_session
follow 'Renew certificates'
refused cmp -s prod/zk1/member.pem old.pem || fail "the certificate was not renewed"
for host in zk1 zk2 zk3; do
	for port in 2281 3888 7000 8080; do await serves_certificate $host $port; done
done
await three_scraped

follow 'Change a setting'
await has_voters 3

page=$manual/custom-builds.md follow 'Deploy to an ensemble'
refused troupe cli create /frozen || fail "the stage does not run"
troupe apply prod --remove-binary --force --yes

build_package "$CI_TEMP/troupe" troupe.deb next
for section in 'Upgrade' 'Check a configuration before a restart' 'Restart manually'; do
	page=$manual/upgrading.md follow "$section"
	await has_voters 3
done

check_session

point=$(($(date +%s) + 1))
await clock_after "$point"
troupe cli deleteall /billing
page=$manual/backup-and-restore.md follow 'Restore a point in time' 19:12 "'$(date -d "@$point" '+%F %T')'"
await as_billing "$(<billing.password)" zk1 get /billing/python-0000000000
await has_voters 3

page=$manual/disaster-recovery.md follow 'Lost disk: reset a member'
for survivors in running stopped; do
	for host in zk2 zk3; do ssh $host 'sudo systemctl stop troupe && sudo rm -r /var/lib/troupe/data'; done
	[ $survivors = running ] || ssh zk1 sudo systemctl stop troupe
	page=$manual/disaster-recovery.md follow "Recover with $survivors survivors"
	for host in zk2 zk3; do ssh $host sudo systemctl start troupe; done
	await has_voters 3
done

power_off zk3
page=$manual/membership.md follow 'Replace a host'
await has_voters 3
follow 'Connect clients' zk3 zk4
as_billing "$(<billing.password)" zk4 sync /billing
nodes=$(as_billing "$(<billing.password)" zk4 --quiet ls /billing | sed 's/-.*//' | sort | xargs)
[ "$nodes" = 'java java python python' ] || fail "the new host has these nodes: $nodes"
ssh zk4 sudo grep -qx maxClientCnxns=200 /etc/troupe/zoo.cfg || fail "the new host lacks the changed setting"

page=$manual/membership.md follow 'Add a host'
await as_billing "$(<billing.password)" zk5 ls /billing
page=$manual/membership.md follow 'Remove a host'
await has_voters 3
# The commands that a page leaves to this step are those that page_commands prints only without their marker.
missed=$(page_commands <(grep -hv '^<!-- ci: skip: the step deployment' "$manual"/*.md) |
	grep -vxFf <(page_commands <(cat "$manual"/*.md)) | grep -vxFf "$LAB"/followed) || true
[ -z "$missed" ] || fail "these commands of the manual were not run: $missed"
