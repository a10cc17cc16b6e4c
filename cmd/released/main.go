package main

import (
	"bufio"
	_ "embed" // for the list of names
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

const module = "github.com/troupekeeper/troupe"

// released lists the packages that external programs use. If a package maps to a list of names, only those names are checked.
var released = map[string][]string{
	"actors": strings.Fields(actorNames), "actors/auth": nil, "actors/stagetest": nil,
	"bench": nil, "bench/cli": nil, "bench/page": nil,
	"messages": nil, "messages/jute": nil, "messages/pack": nil,
	"server": nil, "server/client": nil, "server/stages": nil,
}

//go:embed actors.txt
var actorNames string

// main reads the output of "apidiff -m -incompatible". It must run in the repository root.
func main() {
	found, err := run(os.DirFS("."), os.Stdin)
	if err != nil {
		fmt.Fprintln(os.Stderr, "released:", err)
		os.Exit(2)
	}
	for _, change := range found {
		fmt.Println(change)
	}
	if len(found) > 0 {
		os.Exit(1)
	}
}

// run returns the lines of changes that break an external program.
func run(repository fs.FS, changes io.Reader) ([]string, error) {
	known, err := readAliases(repository)
	if err != nil {
		return nil, err
	}
	var found []string
	scan := bufio.NewScanner(changes)
	scan.Buffer(nil, 1<<20)
	for scan.Scan() {
		if known.breaks(scan.Text()) {
			found = append(found, scan.Text())
		}
	}
	if err := scan.Err(); err != nil {
		return nil, fmt.Errorf("read the changes: %w", err)
	}
	return found, nil
}
