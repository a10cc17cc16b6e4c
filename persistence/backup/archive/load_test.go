package archive

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func allocatedBytes() int64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.TotalAlloc)
}

// Each source of a state is combined with each scope. The large subtree has 32 MiB, and 16 MiB are free.
func TestOnlyWhatFitsIsBuilt(t *testing.T) {
	m := newMember(t, disktest.New(t, backups), 1, 0xa)
	m.append(1, 1, 1, "/small", []byte("x"))
	m.append(1, 2, 2, "/large", nil)
	for i := range uint32(128) {
		m.append(1, 3+i, 3, fmt.Sprint("/large/", i), make([]byte, 256<<10))
	}
	for _, source := range []string{"log", "backup", "file", "snapshot"} {
		p := m.place()
		switch source {
		case "backup":
			m.archive(4)
		case "snapshot":
			disktest.Must(t, m.store.WriteSnapshot(m.state.Tree))
			p.Backups = ""
		}
		for top, fits := range map[string]bool{"": false, "/": false, "/large": false, "/small": true, "/large/7": true} {
			runtime.GC()
			start := heapBytes()
			p.Memory = &headroom.Budget{Free: func() int64 { return start + 16<<20 - heapBytes() }}
			before := allocatedBytes()
			var err error
			if source == "file" {
				_, _, err = p.Load(t.Context(), backups+"/1-4"+Suffix, top)
			} else {
				_, err = TreeAt(t.Context(), p, When{Zxid: p.Upto, Part: Part{Top: top}}, nil)
			}
			if (fits && err != nil) || (!fits && !errors.Is(err, headroom.ErrInsufficient)) {
				t.Errorf("%q from the %s: %v", top, source, err)
			}
			if used := allocatedBytes() - before; source != "log" && !fits && used > 8<<20 {
				t.Errorf("%q from the %s was refused only after %d bytes had been allocated", top, source, used)
			}
		}
	}
}

func heapBytes() int64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// describe lists the persistent nodes at and below top.
func describe(t *tree.Tree, top string) (lines []string) {
	if start, ok := t.LookupString(top); ok {
		for path, n := range start.Sorted {
			if !n.Owner().IsEphemeral() {
				lines = append(lines, fmt.Sprint(path, n.Data(), n.ACL(), n.Owner(), n.Counters(), n.Czxid(), n.Mzxid(), n.Stat().Mtime))
			}
		}
	}
	return lines
}

// randomWrite returns a transaction for one of a few paths, or nil. Freed slots are reused, so children can precede their parents.
func randomWrite(random *rand.Rand, t *tree.Tree) (messages.OpCode, messages.TxnBody) {
	path := ""
	for range 1 + random.IntN(3) {
		path += []string{"/a", "/ab"}[random.IntN(2)]
	}
	parent, hasParent := t.LookupString(messages.ParentPath(path))
	switch n, exists := t.LookupString(path); {
	case !hasParent || parent.Owner().IsEphemeral():
		return 0, nil
	case !exists:
		owner := []messages.Owner{0, 0, 0, messages.ContainerOwner, messages.SessionOwner(7)}[random.IntN(5)]
		return messages.OpCreate, &messages.CreateTxn{Path: path, Owner: owner, ParentCreates: parent.Creates() + 1}
	case n.NumChildren() == 0 && random.IntN(2) == 0:
		return messages.OpDelete, &messages.DeleteTxn{Path: path}
	case random.IntN(2) == 0:
		return messages.OpSetACL, &messages.SetACLTxn{Path: path, ACL: messages.WorldACL(messages.PermRead), Version: n.Aversion() + 1}
	default:
		return messages.OpSetData, &messages.SetDataTxn{Path: path, Data: []byte{byte(random.Int())}, Version: n.Version() + 1}
	}
}

func TestPartEqualsTheSubtreeOfTheWholeState(t *testing.T) {
	m := newMember(t, disktest.New(t, backups), 1, 0xa)
	random := rand.New(rand.NewPCG(1, 2))
	for counter := uint32(1); counter <= 150; {
		op, body := randomWrite(random, m.state.Tree)
		if body == nil {
			continue
		}
		h := messages.TxnHeader{Zxid: messages.MakeZxid(1, counter), Time: int64(counter), Op: op}
		counter++
		encoded, err := messages.EncodeTxn(&h, body)
		disktest.Must(t, err)
		disktest.Must(t, m.state.ApplyHistory([]messages.Proposal{{Header: h, Body: body, Encoded: encoded}}))
		disktest.Must(t, m.state.Log.Sync())
		if counter%20 == 0 {
			disktest.Must(t, m.store.WriteSnapshot(m.state.Tree))
		}
		top := []string{"/", "/a", "/a/a", "/ab/a", "/a/ab/a"}[counter%5]
		got, err := TreeAt(t.Context(), m.place(), When{Zxid: h.Zxid, Part: Part{Top: top}}, nil)
		disktest.Must(t, err)
		if want := describe(m.state.Tree, top); !slices.Equal(describe(got.Tree, top), want) || got.Tree.LastZxid() != h.Zxid {
			t.Fatalf("%s at %v:\ngot  %q\nwant %q", top, h.Zxid, describe(got.Tree, top), want)
		}
	}
}
