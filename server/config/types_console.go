package config

import (
	"regexp"
	"slices"
	"strings"
)

// Console configures the web console on the admin port.
type Console struct {
	Enabled bool
	Write   bool   // users may change nodes and close sessions, subject to their permissions
	Name    string // display name of the ensemble; empty shows the server's listen address
	Color   string // color of the name
}

// consoleColors are the color names that Console.Color accepts in addition to #rrggbb.
var consoleColors = []string{"orange", "red", "green", "blue", "purple", "gray"}

var hexColor = regexp.MustCompile(`^#[0-9a-fA-F]{6}$`)

func (l *loader) validateConsole() {
	if c := l.cfg.Console.Color; !slices.Contains(consoleColors, c) && !hexColor.MatchString(c) {
		l.fail("console.color", "allowed: "+strings.Join(consoleColors, ", ")+", or #rrggbb")
	}
}
