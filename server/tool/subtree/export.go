package subtree

import (
	"bufio"
	"context"
	"io"
	"time"
)

// Exported summarizes an export.
type Exported struct {
	Path       string `json:"path"`
	Nodes      int64  `json:"nodes"`
	Bytes      int64  `json:"bytes"`      // total data size
	Ephemerals int64  `json:"ephemerals"` // included in Nodes; an import skips them
	Denied     int64  `json:"denied"`     // nodes that the user may not read; they and their descendants are omitted
	// Masked counts nodes whose ACL was returned without password hashes, because the user lacks the admin permission on them.
	Masked int64 `json:"masked"`
}

// Export writes a subtree as JSON lines that a File can read. If a node changes during the export, the file has the state that the node
// had when it was read.
func Export(ctx context.Context, p Place, w io.Writer) (Exported, error) {
	r := Exported{Path: p.Path}
	if _, err := p.Client.Exists(ctx, p.Path); err != nil { // also updates the client's last zxid
		return r, err
	}
	out := bufio.NewWriterSize(w, 1<<20)
	head := headLine{
		Format: format, Source: p.Client.ServerPath(p.Path), Zxid: p.Client.LastZxid().String(), Time: timestamp(time.Now().UnixMilli()),
	}
	if err := writeLine(out, head); err != nil {
		return r, err
	}
	denied := p.Denied
	p.Denied = func(path string) {
		r.Denied++
		if denied != nil {
			denied(path)
		}
	}
	err := p.Nodes(ctx, func(n *Node) error {
		r.Nodes++
		r.Bytes += int64(len(n.Data))
		if n.Owner.IsEphemeral() {
			r.Ephemerals++
		}
		if IsMasked(n.ACL) {
			r.Masked++
		}
		return writeLine(out, newNodeLine(n))
	})
	if err != nil {
		return r, err
	}
	if err := writeLine(out, endLine{Nodes: &r.Nodes, Denied: r.Denied}); err != nil {
		return r, err
	}
	return r, out.Flush()
}
