package dump

import (
	"encoding/hex"
	"fmt"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// snapshotText writes a snapshot for a person: a line a session, ACL and node.
type snapshotText struct{ textWriter }

func (w *snapshotText) header(info snapshot.Info, h *tree.HeaderRecord) error {
	compression := "not compressed"
	if info.Compressed {
		compression = "compressed with zstd"
	}
	fmt.Fprintf(w, "snapshot %s\n", info.Path)
	fmt.Fprintf(w, "zxid %v (%s), database %016x, %s, %s\n", h.Zxid, zxidParts(h.Zxid), info.DatabaseID,
		text.FormatSize(info.FileBytes), compression)
	fmt.Fprintf(w, "the header lists %s, %s and %s\n", text.Plural(int64(h.Nodes), "node"), text.Plural(int64(h.Sessions), "session"),
		text.Plural(int64(h.ACLs), "ACL"))
	return w.failed()
}

func (w *snapshotText) session(r *tree.SessionRecord) error {
	fmt.Fprintf(w, "session %v  timeout %s", r.ID, millis(int64(r.Timeout)))
	if w.Secrets {
		fmt.Fprintf(w, ", password %s", hex.EncodeToString(r.Password))
	}
	fmt.Fprintln(w)
	return w.failed()
}

func (w *snapshotText) acl(id uint32, use *aclUse) error {
	fmt.Fprintf(w, "ACL %d  %s  used by %s\n", id, acl(use.list), text.Plural(use.nodes, "node"))
	return w.failed()
}

func (w *snapshotText) node(n *shownNode) error {
	fmt.Fprintf(w, "%s  %s, %d %s, version %d, cversion %d, aversion %d, czxid %v, mzxid %v, pzxid %v, created %s, changed %s",
		shownPath(n.path), text.Plural(len(n.Data), "byte"), n.children, english.PluralWord(int(n.children), "child", "children"),
		n.Version, n.cversion(), n.Aversion, n.Czxid, n.Mzxid, n.Pzxid, w.time(n.Ctime), w.time(n.Mtime))
	switch {
	case n.list == nil:
		fmt.Fprintf(w, ", ACL %d, which is missing", n.ACL)
	case !isOpen(n.list):
		fmt.Fprintf(w, ", ACL %s", acl(n.list))
	}
	if o := owner(n.Owner); o != "" {
		fmt.Fprintf(w, ", %s", o)
	}
	fmt.Fprintln(w)
	w.data(n.Data, "")
	return w.failed()
}

// cversion is what clients see: the file has the number of creates, which counts no deletes.
func (n *shownNode) cversion() int32 { return 2*int32(n.Creates) - int32(n.children) }

var topTitles = map[string]string{
	"children": "most children",
	"subtree":  "most data in the subtree",
	"data":     "most data",
}

func (w *snapshotText) top(what string, list *topList) error {
	fmt.Fprintf(w, "%s:\n", topTitles[what])
	for _, e := range list.entries {
		value := text.FormatSize(e.value)
		if what == "children" {
			value = fmt.Sprint(e.value)
		}
		fmt.Fprintf(w, "%s%10s  %s\n", indent, value, shownPath(e.path))
	}
	return w.failed()
}

func (w *snapshotText) summary(t *totals) error {
	fmt.Fprintf(w, "total: %s (%s, %s, %d with TTL), %s of data, %s", text.Plural(t.nodes, "node"),
		text.Plural(t.ephemerals, "ephemeral"), text.Plural(t.containers, "container"), t.ttls, text.FormatSize(t.bytes),
		text.Plural(t.sessions, "session"))
	if !t.whole {
		fmt.Fprint(w, "; counted up to the damage")
	}
	fmt.Fprintln(w)
	return w.failed()
}
