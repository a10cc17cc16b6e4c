package takeover

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"text/tabwriter"

	"github.com/troupekeeper/troupe/messages/text"
)

// headline summarizes the result of a check in one line.
func headline(l *Look) string {
	switch l.Stage {
	case Ready:
		return "ready: the Troupe servers are in sync with ZooKeeper"
	case Ended:
		return "ZooKeeper stopped at " + l.Zxid + ", and Troupe has not taken over: clients are blocked"
	case TakenOver:
		return fmt.Sprintf("taken over: server %d is the leader; ZooKeeper stopped at %s", l.Troupe.Leader(), l.Zxid)
	case Lone:
		return "takeover not possible: this ZooKeeper is standalone and cannot be followed"
	}
	return "not ready"
}

// show prints the state of both sides in human-readable form.
func show(w io.Writer, l *Look) {
	fmt.Fprintln(w, headline(l))
	if l.Stage == Lone {
		fmt.Fprintf(w, "  next: stop it, then start Troupe with its configuration and data: troupe serve zoo.cfg\n"+
			"  Clients keep their sessions and reconnect once. ZooKeeper's files are not modified; to roll back, start ZooKeeper again.\n")
		return
	}
	for _, str := range l.Obstacles {
		fmt.Fprintf(w, "  blocked: %s\n", text.Printable(str))
	}
	for _, str := range l.Notes {
		fmt.Fprintf(w, "  note: %s\n", text.Printable(str))
	}
	fmt.Fprintln(w)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if len(l.ZooKeeper) > 0 {
		fmt.Fprintln(t, "ZooKeeper\tstate\tzxid\trelease")
		for _, s := range l.ZooKeeper {
			mode := cmp.Or(s.Mode, string(s.Presence))
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", s.Client, printable(mode), printable(s.Zxid), printable(s.Version))
		}
		_ = t.Flush() // write errors are detected when the command ends, here and below
		fmt.Fprintln(w)
	}
	fmt.Fprintln(t, "Troupe\tstate\tzxid\tbehind")
	for _, m := range l.Troupe.Members {
		name := printable(m.Client)
		if m.ID != 0 {
			name = strconv.Itoa(int(m.ID)) + " " + name
		}
		switch f := m.State; {
		case f == nil:
			fmt.Fprintf(t, "%s\t%s\t-\t-\n", name, Unreachable)
		case f.Following == nil, f.TakenOver():
			fmt.Fprintf(t, "%s\t%s\t-\t-\n", name, f.State)
		default:
			fmt.Fprintf(t, "%s\t%s\t%v\t%d\n", name, f.Following.Phase, f.Following.Zxid, f.Following.Behind)
		}
	}
	_ = t.Flush()
}

// printable escapes text received from a server, and returns "-" if it is empty.
func printable(s string) string {
	if s == "" {
		return "-"
	}
	return text.Printable(s)
}

// question returns the confirmation prompt, which names the affected ZooKeeper members.
func question(members []zkMember, l *Look) string {
	if l.Stage == Ended {
		return fmt.Sprintf("\nLet the Troupe servers take over from the ZooKeeper ensemble that ran at %s?", names(members))
	}
	return fmt.Sprintf("\nPermanently shut down ZooKeeper at %s and let the %d Troupe servers take "+
		"over?", names(members), len(l.Troupe.Members))
}

// printNextSteps prints what the operator still has to do. target holds the flags that select the ensemble.
func printNextSteps(w io.Writer, members []zkMember, target string) {
	fmt.Fprintf(w, "\nNow make sure that ZooKeeper does not start again (%s), or clients may read stale data from it:\n  sudo systemctl "+
		"disable zookeeper    # and move its data directory aside\n"+
		"  next: troupe status%s\n", names(members), target)
}
