package words

import (
	"bytes"
	"fmt"
	"net/url"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
)

// hashCommand gives a digest of the tree: servers that stand at the same zxid must have the same.
var hashCommand = command{run: runHash, Info: Info{
	word: "hash", Names: []string{"hash"},
	Help: "The current tree digest and the digest at every 128th transaction. Digests at the same zxid must match on all servers.",
}}

// digestVersion tells how the digest is made. It is none of ZooKeeper's numbers, because the digest is made in another
// way: it must not be compared with one of a ZooKeeper server.
const digestVersion = 1001

// hashResult has the newest digest first.
type hashResult struct {
	Digests []treeDigest `json:"digests"`
}

type treeDigest struct {
	Zxid    messages.Zxid `json:"zxid"`
	Digest  uint64        `json:"digest"`
	Version int           `json:"digestVersion"`
}

func runHash(env *Environment, _ url.Values) (commandResult, error) {
	v := env.View()
	if v == nil {
		return nil, feature.ErrNotServing
	}
	r := hashResult{}
	v.Tree.Read(func(t *tree.Tree) {
		for _, d := range t.Digests() {
			r.Digests = append(r.Digests, treeDigest{Zxid: d.Zxid, Digest: d.Digest, Version: digestVersion})
		}
	})
	return r, nil
}

// text has the newest digest alone, so that servers of one state answer the same, also after a restart.
func (r hashResult) text(w *bytes.Buffer) {
	fmt.Fprintf(w, "%v %016x\n", r.Digests[0].Zxid, r.Digests[0].Digest)
}
