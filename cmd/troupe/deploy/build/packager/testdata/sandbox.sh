#!/bin/bash
# Runs a scenario in a throwaway copy of this machine's root file system. The caller provides new mount, network and PID namespaces.
# Usage: sandbox.sh EMPTY-DIRECTORY INPUT-DIRECTORY SCENARIO [ARGUMENT...]. Exit code 77 means that the sandbox is unavailable.
set -euo pipefail
work=$1 root=$1/root
[ $$ = 1 ] || { echo "this script must be the first process of a new PID namespace"; exit 1; }

mount -t tmpfs tmpfs "$work" || exit 77
mkdir "$work/upper" "$work/work" "$root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$work/upper,workdir=$work/work" "$root" || exit 77
mount -t proc proc "$root/proc" || exit 77
for dir in dev run tmp; do mount -t tmpfs tmpfs "$root/$dir"; done
chmod 755 "$root/dev" # in a sticky directory, even root cannot redirect to a device that another user owns
for device in null zero urandom; do
	touch "$root/dev/$device"
	mount --bind "/dev/$device" "$root/dev/$device"
done
ln -s /proc/self/fd "$root/dev/fd"
mkdir "$root/tmp/input"
mount --bind -o ro "$2" "$root/tmp/input"
cp testdata/*.sh "$root/tmp"
(cd ../../../../.. && cp --parents Dockerfile LICENSE cmd/internal/command/THIRD-PARTY-NOTICES "$root/tmp")
ip link set lo up
exec chroot "$root" env -i -C /tmp PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/tmp IN_SANDBOX=1 bash "${@:3}"
