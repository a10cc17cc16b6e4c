package main

import (
	"os"

	"github.com/troupekeeper/troupe/cmd"
)

func main() { os.Exit(cmd.Main(os.Args[1:], frozen)) }
