# Reads the list of inputs that a test binary has written, and prints those that Go checks before it repeats a cached result: the
# environment variables, and the files below the directory in the variable root. The variable cwd is the package's directory.
#
# Go ignores all other files. If the test has used one that is neither temporary nor part of the operating system, this program prints
# its name last, and fails. The list includes each program that the test has started or looked for.

BEGIN {
	temporary = ENVIRON["TMPDIR"] == "" ? "/tmp" : clean(ENVIRON["TMPDIR"])
	system_file = "^/(tmp|var/tmp|proc|sys|dev|etc|usr/share/zoneinfo)(/|$)|^/[^/]*$|/(sh|bash|cat|cp|echo|env|false|ps|sleep|true)$"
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

NR == 1 || $1 == "getenv" { keep($0); next }

{
	path = substr($0, length($1) + 2)
	path = clean(path ~ /^\// ? path : cwd "/" path)
	if ($1 == "chdir") cwd = path
	else if (below(path, root)) keep($1 " " path)
	else if (below(path, temporary) || path ~ system_file) next
	else if (path ~ /\/go$|\/troupe$/) build = path
	else if (!outside) outside = path
}

END {
	# testinput.Build runs the go command and declares go.sum with the other sources. The executable is in Go's build cache.
	if (!outside && !seen["open " root "/go.sum"]) outside = build
	if (!outside) exit
	print outside
	exit 1
}
