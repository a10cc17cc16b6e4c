// This repeats the godebug line of go.mod, which `go install PACKAGE@VERSION` does not apply.
//go:debug x509negativeserial=1

package main

import (
	"os"

	"github.com/troupekeeper/troupe/cmd"
)

func main() { os.Exit(cmd.Main(os.Args[1:])) }
