# Reads the list of inputs that a test binary has written, and prints it in a form in which Go checks all of them before it repeats a
# cached result. The variable root is the repository, and cwd the package's directory.
#
# Go ignores a file outside the repository, but it compares the size and the modification time of any path that a line "chdir" names.
# Such files, missing ones too, are therefore listed that way. Temporary files and those of the kernel are left out.
#
# A program has further inputs that no list shows. If the test has started one, other than a basic utility or the result of
# testinput.Build, this script prints its path last, and fails.

BEGIN {
	temporary = ENVIRON["TMPDIR"] == "" ? "/tmp" : clean(ENVIRON["TMPDIR"])
	ignored = "^/(proc|sys|dev)/|^/[^/]*$"
	utility = "/(sh|bash|cat|cp|echo|env|false|ps|setpriv|sleep|true)$"
}

# clean removes the elements "." and ".." from an absolute path.
function clean(path,    names, n, i, depth, kept, result) {
	if (path !~ /\/\.\.?(\/|$)|\/\/|\/$/) return path
	n = split(path, names, "/")
	for (i = 1; i <= n; i++) {
		if (names[i] == "..") depth -= (depth > 0)
		else if (names[i] != "" && names[i] != ".") kept[++depth] = names[i]
	}
	for (i = 1; i <= depth; i++) result = result "/" kept[i]
	return depth ? result : "/"
}

function below(path, dir) { return index(path "/", dir "/") == 1 }

function keep(line) { if (!seen[line]++) print line }

function executable(path) {
	if (path ~ /\.go$/) return 0 # saves a process for each of the many sources that some tests read
	if (path ~ /^\/etc\/|\.so(\.[0-9]+)*$/) return 0 # resolv.conf and shared libraries may be marked as executable
	gsub(/'/, "'\"'\"'", path)
	return system("test -f '" path "' && test -x '" path "'") == 0
}

NR == 1 || $1 == "getenv" { keep($0); next }

{
	path = substr($0, length($1) + 2)
	path = clean(path ~ /^\// ? path : cwd "/" path)
	if ($1 == "chdir") cwd = path
	else if (below(path, root)) keep($1 " " path)
	else if (below(path, temporary) || path ~ ignored) next
	else if (path ~ /-d\/troupe$/) next # in Go's build cache, which changes its modification time
	else {
		keep("chdir " path)
		if ($1 == "open" && path !~ utility) opened[path] = 1 # starting a program counts as opening it
	}
}

END {
	for (path in opened) {
		if (path ~ /\/go$/ && seen["open " root "/go.sum"]) continue # testinput.Build declares go.sum with the other sources
		if (executable(path)) {
			print path
			exit 1
		}
	}
}
