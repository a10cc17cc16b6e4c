package takeover

import (
	"fmt"
	"io"
	"strconv"
	"text/tabwriter"

	"github.com/troupekeeper/troupe/messages"
)

// headline summarizes the result of a check in one line.
func headline(l *Look) string {
	switch l.Stage {
	case Ready:
		return "ready: our servers have everything that ZooKeeper has"
	case Ended:
		return "ZooKeeper has ended at " + l.Zxid + ", and nobody has taken over: clients wait"
	case TakenOver:
		return fmt.Sprintf("taken over: server %d leads, since ZooKeeper has ended at %s", l.Troupe.Leader(), l.Zxid)
	case Lone:
		return "not this way: this ZooKeeper is a single server, which nobody can follow"
	}
	return "not ready"
}

// show prints the state of both sides in human-readable form.
func show(w io.Writer, l *Look) {
	fmt.Fprintln(w, headline(l))
	if l.Stage == Lone {
		fmt.Fprintf(w, "  next: stop it, then start Troupe on its configuration and data: troupe serve zoo.cfg\n"+
			"  Clients keep their sessions, and see one reconnect. Its files stay as they are: to go back start it again.\n")
		return
	}
	for _, text := range l.Obstacles {
		fmt.Fprintf(w, "  in the way: %s\n", messages.Printable(text))
	}
	for _, text := range l.Notes {
		fmt.Fprintf(w, "  note: %s\n", messages.Printable(text))
	}
	fmt.Fprintln(w)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if len(l.ZooKeeper) > 0 {
		fmt.Fprintln(t, "ZooKeeper\tis\tzxid\trelease")
		for _, s := range l.ZooKeeper {
			mode := s.Mode
			if mode == "" {
				mode = string(s.Presence)
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", s.Client, printable(mode), printable(s.Zxid), printable(s.Version))
		}
		_ = t.Flush() // write errors are detected when the command ends, here and below
		fmt.Fprintln(w)
	}
	fmt.Fprintln(t, "Troupe\tis\tzxid\tbehind")
	for _, m := range l.Troupe.Members {
		name := printable(m.Client)
		if m.ID != 0 {
			name = strconv.Itoa(int(m.ID)) + " " + name
		}
		switch f := m.State; {
		case f == nil:
			fmt.Fprintf(t, "%s\t%s\t-\t-\n", name, Unreachable)
		case f.Following == nil:
			fmt.Fprintf(t, "%s\t%s\t-\t-\n", name, f.State)
		case f.TakenOver():
			fmt.Fprintf(t, "%s\t%s\t-\t-\n", name, f.State)
		default:
			fmt.Fprintf(t, "%s\t%s\t%v\t%d\n", name, f.Following.Phase, f.Following.Zxid, f.Following.Behind)
		}
	}
	_ = t.Flush()
}

// printable escapes text received from a server, and returns "-" if it is empty.
func printable(text string) string {
	if text == "" {
		return "-"
	}
	return messages.Printable(text)
}

// question returns the confirmation prompt, which names the affected ZooKeeper members.
func question(keepers []keeper, l *Look) string {
	if l.Stage == Ended {
		return fmt.Sprintf("\nLet our servers take over from the ZooKeeper that was at %s?", names(keepers))
	}
	return fmt.Sprintf("\nEnd the ZooKeeper at %s for good, and let our %d servers take over?", names(keepers), len(l.Troupe.Members))
}

// printNextSteps prints what the operator still has to do. target holds the flags that select the ensemble.
func farewell(w io.Writer, keepers []keeper, target string) {
	fmt.Fprintf(w, "\nNow see to it that ZooKeeper doesn't start again (%s), or clients may find old data there:\n"+
		"  sudo systemctl disable zookeeper    # and move its data folder aside\n"+
		"  next: troupe status%s\n", names(keepers), target)
}
