# shellcheck shell=bash
# Creates a workstation and the hosts zk1, zk2, … for a script that on_hosts runs. That script is the first process of new namespaces,
# which act as the workstation; everything ends with it. Each host boots systemd and OpenSSH's server in further namespaces, on a throwaway
# overlay of this machine's root file system. The user ops logs in with a key, and may use sudo.
set -euo pipefail
[ $$ = 1 ] || { echo "run this script through .ci/run"; exit 1; }
. .ci/lib/docs.sh
source=$PWD
export manual=$source/cmd/troupe/manual LAB=/run/lab
page=''

fail() {
	local host
	for host in "$LAB"/zk?; do
		echo "-- ${host##*/}"
		on "${host##*/}" journalctl --unit troupe --lines 8 --output cat --no-pager || true
	done
	echo "FAIL: $*"
	exit 1
}

refused() { ! "$@"; }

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

# on runs a command as root on a host, without SSH.
on() { nsenter --target "$(<"$LAB/$1/pid")" --all env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"; } # host command...

create_workstation() {
	mount -t tmpfs -o mode=755 tmpfs /run
	mkdir -p $LAB/{bin,work,cgroup}
	mount -t cgroup2 cgroup2 $LAB/cgroup
	cgroups=$(mktemp -d $LAB/cgroup/troupe-ci.XXXXXX)
	trap remove_cgroups EXIT
	cp -a /etc $LAB/etc
	rm -rf $LAB/etc/{hosts,resolv.conf,ssh/ssh_config}
	{ echo '127.0.0.1 localhost' && for number in {1..9}; do echo "10.0.0.$number zk$number"; done; } >$LAB/etc/hosts
	mount --bind $LAB/etc /etc
	[ ! -d ~root/.ssh ] || mount -t tmpfs -o mode=700 tmpfs ~root/.ssh
	ssh-keygen -q -t ed25519 -N '' -f $LAB/user-key
	ssh-keygen -q -t ed25519 -N '' -f $LAB/host-key
	echo "* $(<$LAB/host-key.pub)" >$LAB/known_hosts
	printf '%s\n' 'User ops' "IdentityFile $LAB/user-key" "UserKnownHostsFile $LAB/known_hosts" 'BatchMode yes' \
		'KexAlgorithms curve25519-sha256' 'Ciphers aes128-gcm@openssh.com' >/etc/ssh/ssh_config
	ip link set lo up
	ip link add lab up type bridge
	ip address add 10.0.0.100/24 dev lab
	export PATH=$LAB/bin:$PATH:/usr/sbin
	cd $LAB/work
}

# remove_cgroups cleans up the only thing that would outlive the namespaces.
remove_cgroups() {
	kill -KILL -1 2>/dev/null || true
	until find "$cgroups" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.1; done
}

# prepare_root turns the overlay into a minimal host. No unit of this machine starts there, because some would change the kernel's settings.
prepare_root() { # directory host
	cd "$1"
	rm -rf etc/{troupe,hosts,resolv.conf,fstab,machine-id} etc/systemd/system/* usr/lib/systemd/system/*.wants usr/lib/systemd/system-generators \
		{lib,usr/lib}/systemd/system/troupe.service usr/{,local/}bin/troupe var/lib/{troupe,man-db/auto-update} var/log/journal
	mkdir -p etc/systemd/system/multi-user.target.wants
	cp $LAB/etc/hosts etc/hosts
	systemd-id128 new >etc/machine-id
	echo "$2" >etc/hostname
	for dir in run tmp dev var/lib/apt/lists; do mount -t tmpfs -o mode=755 tmpfs "$dir"; done
	chmod 1777 tmp
	cp -a /dev/{null,zero,full,random,urandom,tty,ptmx} dev
	mkdir dev/pts
	mount -t devpts -o newinstance devpts dev/pts
	ln -s /proc/self/fd/0 dev/stdin
	mount -t proc proc proc
	mount --bind -o ro proc/sys proc/sys
	mount -t sysfs -o ro sysfs sys
	mount -t cgroup2 cgroup2 sys/fs/cgroup
	chroot . useradd --no-log-init --password '*' --home-dir / ops
	echo 'ops ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/ops
	cp $LAB/host-key $LAB/user-key.pub etc/ssh
	printf '%s\n' 'HostKey /etc/ssh/host-key' 'AuthorizedKeysFile /etc/ssh/user-key.pub' >etc/ssh/sshd_config
	printf '%s\n' '[Unit]' 'Wants=systemd-journald.service' '[Service]' 'ExecStart=/usr/sbin/sshd -D' 'RuntimeDirectory=sshd' \
		>etc/systemd/system/lab.service
	ln -s ../lab.service etc/systemd/system/multi-user.target.wants
}

# boot is the first process of a host.
boot() { # host
	local dir=$LAB/$1
	mount -t overlay overlay -o "lowerdir=/,upperdir=$dir/upper,workdir=$dir/work" "$dir/root"
	prepare_root "$dir/root" "$1"
	mkdir .old
	pivot_root . .old
	umount --lazy /.old
	exec env -i container=lab /usr/bin/setpriv --bounding-set=-sys_module,-sys_time,-sys_boot,-sys_rawio \
		/lib/systemd/systemd --unit=multi-user.target
}

has_booted() { pgrep --parent "$2" >"$LAB/$1/pid" && on "$1" systemctl is-active lab; } # host parent

# create_host starts a host with an empty disk.
create_host() { # host
	local dir=$LAB/$1 cgroup
	rm -rf "$dir"
	mkdir -p "$dir"/{upper,work,root}
	cgroup=$(mktemp -d "$cgroups/$1.XXXXXX")
	(
		echo $BASHPID >"$cgroup/cgroup.procs"
		exec unshare --mount --net --uts --ipc --pid --cgroup --fork --kill-child bash -ec "$(declare -f boot prepare_root); boot $1"
	) >"$dir/boot.log" 2>&1 </dev/null &
	disown
	await has_booted "$1" $!
	ip link delete "$1" 2>/dev/null || true
	ip link add "$1" type veth peer name eth0 address "02:00:00:00:00:0${1#zk}" netns "$(<"$dir/pid")"
	ip link set "$1" master lab up
	on "$1" sh -c "ip link set lo up && ip link set eth0 up && ip address add 10.0.0.${1#zk}/24 dev eth0"
	await ssh "$1" true
}

# cut_off and reconnect change the link of a host. power_off also ends its processes without a word to its peers.
cut_off() { ip link set "$1" down; }
reconnect() { ip link set "$1" up && await ssh "$1" true; }
power_off() { cut_off "$1" && kill -KILL "$(<"$LAB/$1/pid")"; }

create_lab() { # number-of-hosts
	local number
	create_workstation
	install -m 755 "$CI_TEMP/troupe" $LAB/bin
	for ((number = 1; number <= $1; number++)); do create_host "zk$number"; done
}

# build_package makes a Debian package with the real scripts and unit, in a fraction of a release build's time. A suffix gives the binary
# other contents. The step "packages" uses the real packages.
build_package() { # binary output [suffix] [sources]
	local root=$LAB/package deploy=${4:-$source}/cmd/troupe/deploy
	rm -rf $root
	install -D -m 755 "$1" $root/usr/bin/troupe
	printf %s "${3-}" >>$root/usr/bin/troupe
	install -D -m 644 "$deploy/zoo.cfg" $root/etc/troupe/zoo.cfg
	sed 's|/usr/local/bin|/usr/bin|; s|^DynamicUser=yes|User=troupe|' "$deploy/troupe.service" |
		install -D -m 644 /dev/stdin $root/usr/lib/systemd/system/troupe.service
	install -D -m 755 -t $root/DEBIAN "$deploy"/build/packager/debian/p*
	echo /etc/troupe/zoo.cfg >$root/DEBIAN/conffiles
	printf '%s\n' 'Package: troupe' 'Version: 1' "Architecture: $(dpkg --print-architecture)" 'Maintainer: none' 'Description: test' \
		>$root/DEBIAN/control
	dpkg-deb -Znone --build $root "$2" >/dev/null
}

# follow runs the commands of a section of $page. Like a reader, it repeats a check until it succeeds, and confirms a prompt.
follow() { # heading [text replacement]
	local commands line
	mapfile -t commands < <(section_commands "$1")
	[ ${#commands[@]} -gt 0 ] || fail "the page has no commands in the section $1"
	for line in "${commands[@]}"; do
		echo "$line" >>$LAB/followed
		[ $# = 1 ] || line=${line//"$2"/$3}
		type_command "$line"
	done
}

section_commands() { # heading
	page_commands <(awk -v heading="$1" '/^##+ / { on = substr($0, length($1) + 2) == heading } on && !/^<!-- ci: skip/' "$page")
}

type_command() {
	echo "\$ $1"
	case $1 in
	'troupe status' | 'troupe recover --dry-run') await eval "$1" ;;
	'troupe recover' | 'troupe apply'*) eval "$1 --yes" || fail "$1" ;;
	*) eval "$1" || fail "$1" ;;
	esac
}

has_voters() { troupe status | grep -F "$1 of $1 voters are in sync"; }

# hold_session starts a client with an ephemeral node, and check_session fails unless that very node still exists.
hold_session() {
	troupe lock --timeout 30s /held -- sleep infinity >$LAB/held.log 2>&1 &
	disown
	await lock_holder
	held=$(lock_holder)
}
lock_holder() { troupe cli --quiet ls /held | grep .; }
check_session() { [ "$(lock_holder)" = "$held" ] || fail "a client has lost its session: $(<$LAB/held.log)"; }

if [ "${1-}" = probe ]; then
	create_workstation
	create_host zk1
fi
