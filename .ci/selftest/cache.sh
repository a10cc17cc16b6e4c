# shellcheck shell=bash
# Breaks one input of each kind, and checks that Go's test cache does not hide it. Sourced by the step selftest.

cp_small() { cp -R "${checkout:?}/.ci/selftest/testdata/." .; }
new_repository cache
cp_small
touch go.sum

# age makes the new files older than the two seconds for which Go caches no result that depends on them. Each gets another time.
stamp=1500000000
age() {
	stamp=$((stamp + 1))
	find . -path ./.git -prune -o -newermt @1600000000 -exec touch -d "@$stamp" {} +
}

cached='0|\(cached\)' executed='0|^ok|!\(cached\)'
plain() { age && go test ./builds "$@"; }

# breaks checks that go test runs the test of the program after a command has broken the program, and then repairs it.
breaks() { # description command
	expect "before $1" 0 plain
	expect "before $1, again" "$cached" plain
	bash -c "$2"
	expect "$1" '1|^--- FAIL: TestProgram' plain
	rm -f cmd/troupe/new.go cmd/troupe/pages/*/new.txt
	cp_small
}

panics='func init() { panic("broken") }'
breaks "an edit of the main package" "echo '$panics' >>cmd/troupe/main.go"
breaks "an edit of a dependency" "echo '$panics' >>library/library.go"
breaks "a new file" "echo 'package main; $panics' >cmd/troupe/new.go"
breaks "a removed build constraint" "sed -i 1d library/excluded.go"
breaks "an edit of an embedded file" "echo broken >cmd/troupe/pages/deep/page.txt"
breaks "a new embedded file" "echo broken >cmd/troupe/pages/deep/new.txt"
breaks "an edit of go.mod" "echo 'godebug panicnil=1' >>go.mod"
sed -i /godebug/d go.mod

expect "before an edit of another test" 0 plain
echo '// edited' >>library/library_test.go
expect "an edit of another test" "$cached" plain
expect "an edit while the test runs" "$executed" env EDIT=../library/library.go go test ./builds
expect "after that edit" '1|^--- FAIL: TestProgram' env EDIT=../library/library.go go test ./builds
cp_small
age
for test in TestWithoutRun TestRandomSeed; do
	expect "$test" "$executed" go test ./unseen -run "$test"
	expect "$test, again" "$executed" go test ./unseen -run "$test"
done

# The steps also notice inputs that no test has declared. The edits in .ci keep the step from being recorded.
step() { # package result-of-the-run flag...
	echo >>.ci/edited
	age
	expect "the step test in $1" "$2" env TEST_PACKAGES="./$1" .ci/run "${@:3}" test
}
hit='0|1 of 1 packages cached' miss='0|0 of 1 packages cached'
step builds "$miss"
step builds "$hit"
step builds "$miss" --fresh
step builds "$hit"
echo "$panics" >>library/library.go
step builds '1|^--- FAIL: TestProgram'
cp_small

# reads checks the results of two runs of a test that reads a file.
reads() { # path result-of-the-second-run
	export READ=$1
	step library "$miss"
	step library "$2"
}
reads data.txt "$hit"
echo broken >library/data.txt
step library '1|^--- FAIL: TestFile'
cp_small
ln -s "$PWD" "$TMPDIR/link"
echo >>.ci/edited
age
expect "a checkout behind a link" 0 env TEST_PACKAGES=./library "$TMPDIR/link/.ci/run" test
echo broken >library/data.txt
age
expect "a checkout behind a link, again" '1|^--- FAIL: TestFile' env TEST_PACKAGES=./library "$TMPDIR/link/.ci/run" test
cp_small
reads "$(command -v git)" "$miss"
mkdir -p "${outside:?}"
reads "$outside/file" "$hit"
echo broken >"$outside/file"
step library '1|^--- FAIL: TestFile'
rm -r "$outside"
echo '// "pgregory.net/rapid"' >>library/library_test.go
reads data.txt "$miss"
cp_small
export EDIT=data.txt
step library "$miss"
step library '1|^--- FAIL: TestFile'
