# shellcheck shell=bash
# Selects the earlier releases that a step tests besides the last one.

declare -A release_commits=([0.5]=$RELEASE_0_5 [0.4]=$RELEASE_0_4 [0.3]=$RELEASE_0_3 [0.2]=$RELEASE_0_2 [0.1]=$RELEASE_0_1)

# select_older_releases sets the array older to the versions in OLDER_RELEASES, newest first. By default, the hash of the working tree
# selects one, the same in all steps. A step that cannot test a version gets the oldest one that it can test instead.
select_older_releases() { # oldest-version
	local versions wanted version
	mapfile -t versions < <(printf '%s\n' "${!release_commits[@]}" | sort -rV)
	read -ra wanted <<<"${OLDER_RELEASES:-${versions[$(tree_number 8) % ${#versions[@]}]}}"
	[ "${wanted[*]}" != all ] || wanted=("${versions[@]}")
	for version in "${wanted[@]}"; do
		[ -n "${release_commits[$version]-}" ] || fail "invalid OLDER_RELEASES: \"$version\" is neither \"all\" nor one of ${versions[*]}"
	done
	# shellcheck disable=SC2034 # the steps use it
	mapfile -t older < <(for version in "${wanted[@]}"; do printf '%s\n' "$version" "$1" | sort -V | tail -n 1; done | sort -rVu)
	echo "the older releases of this run: OLDER_RELEASES='${older[*]}'"
}
