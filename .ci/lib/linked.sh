#!/usr/bin/env bash
# Runs a tool for go test -toolexec, and keeps the linker's output. Go's build cache omits test binaries, and each one that contains the
# server takes seconds to link. The key is the build ID, which Go derives from all inputs and flags of the link.
set -eu
export GOGC=400 GOMEMLIMIT=2GiB # by default, the compiler spends much of its time on garbage collection
: "${CI_TEST_BINARIES:=320}"
[[ ${1##*/} = link && $CI_TEST_BINARIES != 0 ]] || exec "$@"

id='' output='' previous=''
for argument; do
	[[ $argument != -buildid=* ]] || id=${argument#*=}
	[ "$previous" != -o ] || output=$argument
	previous=$argument
done
[[ $id && $output ]] || exec "$@" # Go only asks for the linker's version

dir=$CI_CACHE/linked
kept=$dir/${id//\//.}
if cp "$kept" "$output" 2>/dev/null; then exec touch -c "$kept"; fi

"$@"
mkdir -p "$dir"
free_kib=$(df -Pk "$dir" | awk 'NR == 2 { print $4 }')
if [ "$free_kib" -lt $((20 << 20)) ]; then # the build cache and the tests need the space more
	exec find "$dir" -ignore_readdir_race -type f -mmin +60 -exec rm -f {} +
fi
cp "$output" "$kept.$$"
mv "$kept.$$" "$kept"
find "$dir" -ignore_readdir_race -type f -printf '%T@ %p\n' | sort -nr | tail -n +$((CI_TEST_BINARIES + 1)) | cut -d' ' -f2- |
	xargs -d '\n' rm -f
