package fixturetest

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strconv"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Expected is the tree of a fixture, as a client read it from the ZooKeeper that wrote the fixture.
type Expected struct {
	Release  string
	Zxid     messages.Zxid
	Sessions map[messages.SessionID]int32 // timeouts in milliseconds
	Nodes    map[string]Node
}

// Node is a node as a client sees it, together with its stored owner.
type Node struct {
	Data        string // hexadecimal; length and SHA-256 if longer than 64 bytes; "null" if nil
	Stat        messages.Stat
	ACL         []messages.ACL
	Creates     int32
	StoredOwner messages.Owner
}

// Read reads NAME.json.
func Read(t testing.TB, name string) Expected {
	t.Helper()
	f, err := os.Open(Path(t, name+".json"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var in struct {
		Release, Zxid string
		Sessions      map[string]int32
		Nodes         []struct {
			Path, Czxid, Mzxid, Pzxid, EphemeralOwner, StoredOwner   string
			Data                                                     *string
			Ctime, Mtime                                             int64
			Version, Cversion, Aversion, NumChildren, StoredCversion int32
			ACL                                                      [][3]any
		}
	}
	if err := json.NewDecoder(bufio.NewReader(f)).Decode(&in); err != nil {
		t.Fatal(err)
	}
	e := Expected{Release: in.Release, Zxid: zxid(in.Zxid), Sessions: map[messages.SessionID]int32{}, Nodes: map[string]Node{}}
	for id, timeout := range in.Sessions {
		e.Sessions[messages.SessionID(zxid(id))] = timeout
	}
	for _, n := range in.Nodes {
		node := Node{Data: "null", Creates: n.StoredCversion, StoredOwner: messages.Owner(zxid(n.StoredOwner)), Stat: messages.Stat{
			Czxid: zxid(n.Czxid), Mzxid: zxid(n.Mzxid), Pzxid: zxid(n.Pzxid), Ctime: n.Ctime, Mtime: n.Mtime,
			Version: n.Version, Cversion: n.Cversion, Aversion: n.Aversion,
			EphemeralOwner: int64(zxid(n.EphemeralOwner)), NumChildren: n.NumChildren,
		}}
		if n.Data != nil {
			node.Data = *n.Data
		}
		for _, a := range n.ACL {
			node.ACL = append(node.ACL, messages.ACL{
				Perms: messages.Perm(a[0].(float64)), ID: messages.Identity{Scheme: a[1].(string), ID: a[2].(string)},
			})
		}
		e.Nodes[n.Path] = node
	}
	return e
}

func zxid(s string) messages.Zxid {
	v, err := strconv.ParseUint(s, 0, 64)
	if err != nil {
		panic(err)
	}
	return messages.Zxid(v)
}

// Tree converts a tree to an Expected.
func Tree(t *tree.Tree) Expected {
	e := Expected{Zxid: t.LastZxid(), Sessions: map[messages.SessionID]int32{}, Nodes: map[string]Node{}}
	for _, s := range t.Sessions() {
		e.Sessions[s.Session] = s.Timeout
	}
	t.Walk(func(_ []byte, n tree.Node) bool {
		st := n.Stat()
		st.DataLength = 0
		e.Nodes[n.Path()] = Node{Data: digits(n.Data()), Stat: st, ACL: n.ACL(), Creates: int32(n.Creates()), StoredOwner: n.Owner()}
		return true
	})
	return e
}

func digits(data []byte) string {
	switch {
	case data == nil:
		return "null"
	case len(data) > 64:
		return fmt.Sprintf("%d:%x", len(data), sha256.Sum256(data))
	}
	return hex.EncodeToString(data)
}

// Compare reports the differences between a tree and ZooKeeper's tree as test errors. It ignores only the mtime of /zookeeper/config,
// which each server sets from its own clock. If the ZooKeeper release has no /zookeeper/config, Compare ignores that node entirely.
func Compare(t testing.TB, got *tree.Tree, want Expected) {
	t.Helper()
	e := Tree(got)
	if e.Zxid != want.Zxid {
		t.Errorf("the last transaction is %v, expected %v", e.Zxid, want.Zxid)
	}
	if !reflect.DeepEqual(e.Sessions, want.Sessions) {
		t.Errorf("the sessions are %v, expected %v", e.Sessions, want.Sessions)
	}
	config := e.Nodes[messages.ConfigPath]
	if there, ok := want.Nodes[messages.ConfigPath]; ok {
		config.Stat.Mtime = there.Stat.Mtime
		e.Nodes[messages.ConfigPath] = config
	} else {
		delete(e.Nodes, messages.ConfigPath)
		system := e.Nodes[messages.SystemPath]
		system.Stat.NumChildren--
		system.Stat.Cversion++
		e.Nodes[messages.SystemPath] = system
	}
	wrong := 0
	for path, n := range want.Nodes {
		if there, ok := e.Nodes[path]; !ok || !reflect.DeepEqual(there, n) {
			if wrong++; wrong <= 5 {
				t.Errorf("%s is\n%+v, expected\n%+v", path, there, n)
			}
		}
		delete(e.Nodes, path)
	}
	for path, n := range e.Nodes {
		if wrong++; wrong <= 5 {
			t.Errorf("unexpected node %s: %+v", path, n)
		}
	}
	if wrong > 5 {
		t.Errorf("%d nodes differ", wrong)
	}
}
