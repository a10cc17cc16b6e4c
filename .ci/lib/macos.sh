#!/usr/bin/env bash
# Runs a command under the conditions of macOS. It changes the network and the mounts, so it must be started in new namespaces:
#
#   unshare --map-root-user --net --mount .ci/lib/macos.sh NEW-DIRECTORY COMMAND...
set -euo pipefail
dir=$1
shift
[ -z "$(ip link show up)" ] || { echo "$0 needs a new network namespace" >&2; exit 2; }
mkdir -p "$dir"/{bin,proc,private}

ip link set lo up
ip address del 127.0.0.1/8 dev lo
ip address add 127.0.0.1/32 dev lo

# Only /proc/self remains. Linux needs it for os.Executable and /dev/fd, which work on macOS. So does ps, which gets the real /proc.
mount --rbind /proc "$dir/proc"
mount -t tmpfs none /proc
ln -s "$dir/proc/self" /proc/self
cat >"$dir/bin/ps" <<END
#!/bin/sh
exec unshare --map-root-user --mount sh -c 'mount --rbind "\$0" /proc && exec "\$@"' "$dir/proc" "$(command -v ps)" "\$@"
END

# BSD's sed takes the argument after -i as a suffix, and has neither long options nor GNU's extensions.
cat >"$dir/bin/sed" <<END
#!/bin/sh
for argument; do
	case \$argument in -i | -z | --?*) echo "sed: \$argument is not portable to BSD" >&2; exit 1 ;; esac
done
exec "$(command -v sed)" --posix "\$@"
END
chmod +x "$dir"/bin/*

# The temporary directory is reached through a symbolic link, and its name ends with a slash.
ln -s private "$dir/tmp"
export PATH=$dir/bin:$PATH TMPDIR=$dir/tmp/

# A Go program raises its own limit to the hard one, which stands for kern.maxfilesperproc.
ulimit -Sn 256
[ "$(ulimit -Hn)" -le 10240 ] || ulimit -Hn 10240

exec unshare --map-user=501 --map-group=20 "$@" # an ordinary user
