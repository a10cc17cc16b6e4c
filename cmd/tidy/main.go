package main

import (
	"flag"
	"fmt"
	"os"
)

// main prints every finding of the repository around the working directory and exits 1 if there is one.
func main() {
	list := flag.Bool("fingerprints", false, "print the content of "+oldLinesList+" for this source tree instead of checking it")
	flag.Parse()
	root, err := findRoot(".")
	exitOn(err)
	tree, err := ReadTree(root)
	exitOn(err)
	if *list {
		fmt.Print(listOldLines(tree))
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
