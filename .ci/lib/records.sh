# shellcheck shell=bash
# Records the steps that have passed, so that .ci/run resumes. A record is a file with the step's row of the summary. Its name is a hash
# of the step, the working tree, Go's version, the user, the form and the step's variables.

records=$CI_CACHE/passed

# working_tree prints git's hash of the files that it does not ignore, committed or not. It changes nothing in the repository. It fails
# if the directory is not the root of a repository, or if git has been told to overlook edits.
working_tree() (
	[ -z "$(git rev-parse --show-prefix)" ] && [ "$(git ls-files -v | grep -c '^[a-zS]')" = 0 ] || exit
	scratch=$(mktemp -d "$CI_TEMP/tree.XXXXXX") && objects=$(git rev-parse --git-path objects) || exit
	trap 'rm -rf "$scratch"' EXIT
	cp -p "$(git rev-parse --git-path index)" "$scratch/index" # saves reading the unchanged files
	mkdir "$scratch/objects"
	export GIT_INDEX_FILE=$scratch/index GIT_OBJECT_DIRECTORY=$scratch/objects GIT_ALTERNATE_OBJECT_DIRECTORIES=$objects
	git add --all && git write-tree
) 2>/dev/null

# step_scripts prints a step's script, and the scripts in .ci that it names directly or indirectly.
step_scripts() { # name
	local scripts=(".ci/steps/$1") i script
	for ((i = 0; i < ${#scripts[@]}; i++)); do
		while read -r script; do
			[[ ! -f $script || " ${scripts[*]} " == *" $script "* ]] || scripts+=("$script")
		done < <(grep -oE '\.ci/(steps/[a-z]+|lib/[a-z]+\.sh)' "${scripts[i]}")
	done
	printf '%s\n' "${scripts[@]}"
}

# step_variables prints the environment variables that a step's scripts name, and those that Go, the servers and the tests read.
step_variables() { # name
	local shared='^(GO[A-Z0-9]*|CC|CHAOS_PARTITIONS|CHDB_VERSION|MAVEN_OPTS|(CGO|INTEROP|RAPID|TROUPE)_.*)$'
	local unrelated='^(CI|CI_.*|INSTALL_PACKAGES|HOME|PATH|PWD|TMPDIR|XDG_CACHE_HOME|_)$' name scripts
	mapfile -t scripts < <(step_scripts "$1")
	for name in $(compgen -e | LC_ALL=C sort); do
		[[ ! $name =~ $unrelated ]] || continue
		if [[ $name =~ $shared ]] || grep -qwF -e "$name" "${scripts[@]}"; then printf '%s=%q\n' "$name" "${!name}"; fi
	done
}

# record_of prints the path of a step's record, without the suffix for the form.
record_of() { # name
	echo "$records/$1-$({ echo "$CI_TREE $(go version) $EUID" && step_variables "$1"; } | git hash-object --stdin)"
}

# recall prints the record of a step, and fails if the step must run. A step that never calls full_form has only one form.
recall() { # record
	[ "$CI_FRESH" = 0 ] && [ -n "$CI_TREE" ] && { cat "$1.only" || cat "$1.$CI_FORM"; } 2>/dev/null
}

# forget removes the record of a step that is about to run, which would otherwise outlast a failure.
forget() { rm -f "$1.only" "$1.$CI_FORM"; }

# remember records a step that has passed, or prints why it does not.
remember() { # name record text
	local form=only
	[ ! -e "$CI_TEMP/$1.forms" ] || form=$CI_FORM
	# The steps share their binaries, so the later ones are affected even if the edit is undone.
	[ "$(working_tree)" = "$CI_TREE" ] || touch "$CI_TEMP/edited"
	if [ -z "$CI_TREE" ]; then
		echo "git cannot hash the working tree"
	elif [ -e "$CI_TEMP/edited" ]; then
		echo "the working tree changed during this run"
	elif [ -s "$CI_TEMP/$1.unrecorded" ]; then
		head -n 1 "$CI_TEMP/$1.unrecorded"
	elif ! { mkdir -p "$records" && echo "$3" >"$2.$BASHPID" && mv "$2.$BASHPID" "$2.$form"; } 2>/dev/null; then
		echo "cannot write to $records"
	fi
	find "$records" -ignore_readdir_race -type f -mtime +30 -delete 2>/dev/null
}
