package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
)

// main prints every finding of the repository around the working directory and exits 1 if there is one.
func main() {
	rule := flag.String("fingerprints", "", "print the entries of this `rule` in "+oldLinesList+" for the source tree instead of checking it")
	flag.Parse()
	if *rule != "" && newLineRules[*rule] == nil {
		exitOn(fmt.Errorf("-fingerprints: %q is not a rule for new lines; use one of %q", *rule, slices.Sorted(maps.Keys(newLineRules))))
	}
	root, err := findRoot(".")
	exitOn(err)
	tree, err := ReadTree(root)
	exitOn(err)
	if *rule != "" {
		fmt.Print(listOldLines(tree, *rule))
		return
	}
	os.Exit(report(Check(tree, DefaultPolicy())))
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "tidy:", err)
		os.Exit(2)
	}
}

// report prints the findings one a line and returns the exit code.
func report(findings []Finding) int {
	for _, f := range findings {
		fmt.Println(f)
	}
	if len(findings) > 0 {
		fmt.Fprintf(os.Stderr, "tidy: %d findings\n", len(findings))
		return 1
	}
	return 0
}
