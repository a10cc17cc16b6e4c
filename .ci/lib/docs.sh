# shellcheck shell=bash
# For steps that run the commands in the documentation.

# enter_copy changes into a fresh copy of the working tree, where commands build as they do for a user. Go's build cache then depends on
# the path, so all steps and runs use the same one, and take turns.
enter_copy() {
	local copy=$CI_CACHE/copy
	build_as_user
	mkdir -p "$CI_CACHE"
	exec 7>"$copy.lock"
	flock 7
	rm -rf "$copy" && mkdir "$copy"
	source_files | tar --null -cf - -T - | tar -xf - -C "$copy"
	cd "$copy" || exit 1
}

# page_commands prints the lines of the blocks marked sh, and the lines with a prompt in the blocks marked console. It omits a block
# directly below "<!-- ci: skip ... -->".
page_commands() { # file
	awk '
		/^```/ {
			if (kind != "") kind = ""; else kind = skipped ? "skipped" : $0 " "
			skipped = 0
			next
		}
		kind == ""              { if ($0 ~ /^<!-- ci: skip/) skipped = 1; else if ($0 != "") skipped = 0; next }
		held == "" && !(kind == "```sh " || (kind == "```console " && /^\$ /)) { next }
		                        { sub(/^\$ /, ""); sub(/[ \t]+#.*$/, "") }
		/^#/ || /^[ \t]*$/      { next }
		/\\$/                   { sub(/\\$/, ""); held = held $0; next }
		                        { print held $0; held = "" }' "$1"
}
