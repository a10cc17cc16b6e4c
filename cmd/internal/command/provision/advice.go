package provision

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
)

// local reports whether the members run on this machine, directly from their directories.
func (s *settings) local() bool {
	return !slices.ContainsFunc(s.Hosts, func(h host) bool { return !h.loopback() })
}

// shellPath returns a path as an argument of a suggested command.
func shellPath(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return text.ShellWord(path)
}

func (i *initCommand) envPath() string { return shellPath(filepath.Join(i.out, adminDir, "env")) }

// applyAdvice returns the step that gives the members the changed files in dir.
func (s *settings) applyAdvice(dir string, needsRestart bool) string {
	switch {
	case !s.local():
		return fmt.Sprintf("To change the hosts, run:\n\n  troupe apply %s\n", shellPath(dir))
	case needsRestart:
		return fmt.Sprintf("To restart the members, run:\n\n  . %s\n  troupe roll\n", shellPath(filepath.Join(dir, adminDir, "env")))
	}
	return "The members need no restart.\n"
}

// printStart prints the commands that start new hosts.
func (i *initCommand) printStart(out io.Writer, local bool, hosts []host) {
	if !local {
		fmt.Fprintf(out, "Wrote %s. To set up the hosts, with the name of your package, run:\n\n  troupe apply %s --package troupe.deb\n",
			i.out, shellPath(i.out))
		return
	}
	fmt.Fprintf(out, "Wrote %s. To start the members, run:\n\n", i.out)
	for _, h := range hosts {
		fmt.Fprintf(out, "  troupe serve %s\n", shellPath(filepath.Join(i.out, string(h), configFile)))
	}
}

// printChange prints the steps that apply a change of the hosts to the running ensemble.
func (i *initCommand) printChange(out io.Writer, s *settings, c hostChange) {
	local := s.local() || c.revokeLater
	switch {
	case len(c.added) > 0:
		i.printStart(out, local, c.added)
	case local:
		fmt.Fprintf(out, "Updated %s.\n", i.out)
	default:
		fmt.Fprintf(out, "Updated %s. %s", i.out, s.applyAdvice(i.out, c.needsRestart))
	}
	if local {
		i.printLocalSteps(out, c, s.voters())
	}
	if len(c.removed) > 0 {
		fmt.Fprint(out, "\nThen delete the directories of the old hosts:\n\n")
	}
	for _, h := range c.removed {
		fmt.Fprintf(out, "  rm -r -- %s\n", text.ShellWord(filepath.Join(i.out, string(h))))
	}
	fmt.Fprintf(out, "\nGive Prometheus the new targets in %s.\n", filepath.Join(i.out, adminDir, prometheusDir))
}

// printLocalSteps prints the steps of `troupe apply`, for members that run on this machine.
func (i *initCommand) printLocalSteps(out io.Writer, c hostChange, voters int) {
	var names []string
	if len(c.removed) > 0 {
		fmt.Fprintf(out, "\nFirst remove the old members, and stop them if they are running:\n\n  . %s\n", i.envPath())
	}
	for _, h := range c.removed {
		fmt.Fprintf(out, "  troupe leave %s\n", h.canonical())
		names = append(names, text.ShellWord(string(h)))
	}
	if c.revokeLater {
		fmt.Fprintf(out, "\nTheir certificates are still valid, because the members that run in %s need them for a quorum until then. "+
			"Afterward, run:\n\n  troupe cert revoke %s --dir %s\n", i.out, strings.Join(names, " "), text.ShellWord(i.out))
	}
	if len(c.added) > 0 {
		fmt.Fprintln(out, "\nStart one host at a time; it joins the running ensemble. Check it with troupe status.")
	}
	switch {
	case c.needsRestart && voters < 3:
		fmt.Fprintln(out, "\nThen run troupe roll --force, because a setting has changed too. With fewer than three voters, writes stop briefly.")
	case c.needsRestart:
		fmt.Fprintln(out, "\nThen run troupe roll, because a setting has changed too.")
	}
}
