# shellcheck shell=bash
# Deploys the real Debian package and the real RPM package with troupe apply, each on one host. See .ci/lib/hosts.sh.
. .ci/lib/hosts.sh

create_lab 2
# On Debian, the RPM database lacks the package's dependencies.
on zk2 install /dev/stdin /usr/local/bin/rpm <<-'SCRIPT'
	#!/bin/sh
	[ "$1" != --upgrade ] || set -- "$@" --nodeps
	exec /usr/bin/rpm "$@"
SCRIPT
number=0
for package in "$@"; do
	host=zk$((++number))
	troupe init $host --out $host
	troupe apply $host --package "$package" --yes || fail "troupe apply with $package"
	troupe apply $host --package "$package" --dry-run || fail "$package counts as not installed"
	before=$(on $host systemctl show --property MainPID --value troupe)
	# shellcheck source=/dev/null
	(. $host/admin/env && troupe cli create /node && troupe roll --yes && troupe cli stat /node) || fail "the server from $package"
	[ "$(on $host systemctl show --property MainPID --value troupe)" != "$before" ] || fail "systemd has not seen the restart"
done
