#!/bin/sh
# The part of troupe apply that runs on a host, as root and under a lock. Its argument is an action. Its temporary directory has the
# inputs, and it prints the directory result as a tar archive. It never changes a server's data.
set -eu
umask 022
work=$(dirname "$0")
cd "$work"

config=/etc/troupe
marker=$config/.restart-pending
packaged=/usr/bin/troupe
custom=/usr/local/bin/troupe
dropin=/etc/systemd/system/troupe.service.d/troupe-apply.conf

fail() { echo "$*" >&2; exit 1; }
flag() { touch "result/$1"; }
property() { systemctl show --property "$1" --value troupe; }
main_pid() { property MainPID; }
service_command() { systemctl cat troupe 2>/dev/null | sed -n 's/^ExecStart=//p' | tail -n 1; }
service_program() { service_command | cut -d ' ' -f 1; }

# put replaces a file atomically and durably.
put() { # source destination mode owner
	temporary=$(dirname "$2")/.troupe-apply.new
	install -D -m "$3" -o "$4" -g "$(id -g "$4")" "$1" "$temporary"
	sync "$temporary"
	mv -T "$temporary" "$2"
	sync "$(dirname "$2")"
}

# put_files installs the files that the input names lists, in that order. Only the truststores are public.
put_files() { # directory owner
	while IFS= read -r name; do
		case $name in member-ca.pem | client-ca.pem) mode=644 ;; *) mode=600 ;; esac
		put "files/$name" "$1/$name" "$mode" "$2"
	done <names
}

# The user troupe exists once a package is installed.
service_user() { id -un troupe 2>/dev/null || echo root; }

# as_service runs a program as the service's user, with the environment of the running server. With TROUPE_CHECK_START=1, the
# program only checks whether a server would start, whatever its arguments.
as_service() { # value-of-TROUPE_CHECK_START program argument...
	user=$(service_user)
	# shellcheck disable=SC2016 # the inner shell expands them, after it has lost the privileges of root
	{ tr '\0' '\n' <"/proc/$(main_pid)/environ" | grep -E '^[A-Za-z_][A-Za-z0-9_]*='; } 2>/dev/null |
		timeout 60 setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups sh -c \
			'while IFS= read -r line; do export "$line"; done; export TROUPE_CHECK_START="$0"; cd /; exec "$@"' "$@"
}

# compare_software flags the inputs that differ from what is installed, and sets next to the program that the service would run.
compare_software() {
	program=$(service_program)
	next=$program
	plain=$packaged
	if [ -e package.deb ] || [ -e package.rpm ]; then
		mkdir unpacked
		plain=$work/unpacked$packaged
		if [ -e package.deb ]; then
			dpkg-deb --extract package.deb unpacked
			# shellcheck disable=SC2016 # dpkg-query expands them
			installed=$(dpkg-query --show --showformat '${db:Status-Status} ${Version}' troupe || true)
			[ "$installed" = "installed $(dpkg-deb --field package.deb Version)" ] || flag install-package
		else
			command -v rpm2archive || fail "it cannot install an RPM package"
			rpm2archive - <package.rpm >package.tgz
			tar -xf package.tgz -C unpacked
			[ "$(rpm --query troupe)" = "$(rpm --query --package package.rpm)" ] || flag install-package
		fi
		[ -f "$plain" ] || fail "the package does not contain $packaged"
		for file in $packaged /usr/lib/systemd/system/troupe.service; do cmp -s "unpacked$file" "$file" || flag install-package; done
	fi
	if [ -e binary ]; then
		next=$work/binary
		if [ "$program" != $custom ] || ! cmp -s binary $custom; then flag install-binary; fi
	elif [ -e remove-binary ] && [ -e $dropin ]; then
		next=$plain
		flag remove-binary
	elif [ -z "$program" ] || [ "$program" = $packaged ]; then
		next=$plain
	fi
	[ -n "$program" ] || [ "$plain" != $packaged ] || fail "it has no service troupe: pass --package"
}

# action_check tries a program and the new files in their final place. It runs in a mount namespace of its own, so the host is unchanged.
action_check() { # program
	mkdir stage
	mount -t tmpfs -o mode=755 tmpfs stage
	cp -aL $config/. stage || true # the check reports a broken link that matters
	put_files stage "$(service_user)"
	program=$1
	case $program in "$work"/*) # the service's user cannot reach that directory
		install -m 755 "$program" stage/.troupe
		program=$config/.troupe
		;;
	esac
	mount --bind stage $config
	as_service 1 "$program" version --all >result/next-version || fail "the binary does not run on this host"
	as_service '' "$program" serve --check $config/zoo.cfg >/dev/null 2>result/check && return
	flag doubtful
	# A stopped server may have variables that this check lacks.
	[ "$(main_pid)" = 0 ] || as_service 1 "$program" serve $config/zoo.cfg >/dev/null 2>&1 || flag rejected
}

# action_read returns the files that the input names or the host's record lists.
action_read() {
	{ cat names && echo .applied && cut -c 67- $config/.applied; } 2>/dev/null | while IFS= read -r name; do
		case /$name/ in */../*) continue ;; esac
		[ ! -f "$config/$name" ] || install -D "$config/$name" "result/files/$name"
	done
}

action_inspect() {
	action_read
	[ ! -e $marker ] || flag restart-pending
	[ "$(main_pid)" = 0 ] || flag running
	! systemctl is-enabled --quiet troupe || flag enabled
	while IFS= read -r path; do [ -e "$path" ] || flag lacks-data; done <data
	[ "$(property ProtectSystem)" = strict ] || [ -z "$(service_command)" ] || echo / >result/writable
	property ReadWritePaths >>result/writable
	service_command >result/command
	compare_software
	[ -z "$program" ] || as_service 1 "$program" version >result/version || true
	created=''
	[ -d $config ] || { mkdir $config && created=1; }
	status=0
	unshare --mount sh "$0" check "$next" || status=$?
	[ -z "$created" ] || rmdir $config
	return "$status"
}

install_software() {
	if [ -e package.deb ]; then
		DEBIAN_FRONTEND=noninteractive apt-get install --yes --quiet --reinstall --allow-downgrades \
			-o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout=300 "$work/package.deb"
	elif [ -e package.rpm ]; then
		rpm --upgrade --oldpackage --replacepkgs package.rpm
	fi
	if [ -e binary ]; then
		put binary $custom 755 root
		if [ "$(service_program)" != $custom ]; then
			printf '%s\n' '# Written by troupe apply --binary.' '[Service]' 'ExecStart=' \
				"ExecStart=$custom $(service_command | cut -d ' ' -f 2-)" >dropin
			put dropin $dropin 644 root
		fi
	elif [ -e remove-binary ]; then
		rm -f $dropin $custom
	fi
	systemctl daemon-reload
}

action_install() {
	mkdir -p $config
	[ ! -s expected ] || (cd $config && sha256sum --check --quiet) <expected || fail "its files have changed since the plan"
	while IFS= read -r name; do [ ! -e "$config/$name" ] || fail "its files have changed since the plan"; done <absent
	[ ! -e restart ] || put restart $marker 600 root
	install_software
	while IFS= read -r name; do rm -f "$config/$name"; done <obsolete
	put_files $config troupe
	systemctl enable troupe
	[ ! -e restart ] || [ "$(main_pid)" = 0 ] || as_service 1 "$(service_program)" serve $config/zoo.cfg
}

# run_service fails if the server exits right away, for example because a port is in use.
run_service() { # start|restart
	systemctl "$1" troupe
	pid=$(main_pid)
	sleep 1
	if [ "$pid" = 0 ] || [ "$(main_pid)" != "$pid" ]; then
		journalctl --unit troupe --lines 12 --output cat --no-pager || true
		fail "the server has exited"
	fi
}

action_start() {
	[ "$(main_pid)" != 0 ] || rm -f $marker
	run_service start
}

action_restart() { run_service restart; }
action_confirm() { rm -f $marker; }
action_stop() { systemctl disable --now troupe; }

if [ "$1" = check ]; then
	action_check "$2"
	exit
fi
# The output goes to a file, so that the action is completed even if the connection breaks.
mkdir result
exec 3>&1 4>&2 </dev/null >log 2>&1
trap '[ $? = 0 ] || tail -n 15 log >&4' EXIT
"action_$1"
{ echo 'troupe apply:' && tar -cf - -C result .; } >&3
