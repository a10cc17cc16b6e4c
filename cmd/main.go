package cmd

import (
	"embed"
	"io/fs"
	"runtime/debug"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd/internal/command"
)

// manual holds the pages that `troupe help TOPIC` prints, and their screenshots, which the console shows.
//
//go:embed troupe/manual/*.md troupe/manual/*.png
var manual embed.FS

// alerts holds the Prometheus alerting rules that `troupe init` writes.
//
//go:embed troupe/deploy/monitoring/alerts.yaml
var alerts string

// Main runs a troupe command line, given without the program's name, and returns the exit code: 0 for success, 1 for a failure, and 2 for
// invalid arguments or configuration. The program has all of troupe's subcommands and flags, its shell completion and its manual.
//
// The stages run in every server that the program starts, even if the stages key does not list them. To add a stage that runs only where
// that key lists it, call [custom.Register] before Main instead.
//
// A custom build starts a server if it has no arguments, whereas troupe itself prints its help.
func Main(args []string, stages ...custom.Spec) int {
	pages, err := fs.Sub(manual, "troupe/manual")
	if err != nil {
		panic(err) // the directory is embedded
	}
	return command.Program{Manual: pages, Alerts: alerts, Stages: stages, Custom: len(stages) > 0 || inAnotherModule()}.Run(args)
}

// inAnotherModule reports whether the program's main package is outside Troupe's module.
func inAnotherModule() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && info.Main.Path != "" && info.Main.Path != "github.com/troupekeeper/troupe"
}
