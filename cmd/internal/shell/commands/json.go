package commands

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// What the commands print as JSON: a document a line, so that scripts can read one after the other.

// PrintJSON prints a value as a line of JSON.
func PrintJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// statJSON is a Stat with zkCli's names. Numbers that a script's floating point would spoil are hexadecimal text.
type statJSON struct {
	CZxid          string `json:"cZxid"`
	CTime          int64  `json:"ctime"` // milliseconds since 1970, as mtime
	MZxid          string `json:"mZxid"`
	MTime          int64  `json:"mtime"`
	PZxid          string `json:"pZxid"`
	CVersion       int32  `json:"cversion"`
	DataVersion    int32  `json:"dataVersion"`
	ACLVersion     int32  `json:"aclVersion"`
	EphemeralOwner string `json:"ephemeralOwner"`
	DataLength     int32  `json:"dataLength"`
	NumChildren    int32  `json:"numChildren"`
}

func newStatJSON(s messages.Stat) *statJSON {
	return &statJSON{
		CZxid: s.Czxid.String(), CTime: s.Ctime, MZxid: s.Mzxid.String(), MTime: s.Mtime, PZxid: s.Pzxid.String(),
		CVersion: s.Cversion, DataVersion: s.Version, ACLVersion: s.Aversion,
		EphemeralOwner: fmt.Sprintf("0x%x", uint64(s.EphemeralOwner)), DataLength: s.DataLength, NumChildren: s.NumChildren,
	}
}

// dataJSON is a node's data: text where it is text, base64 otherwise, null for none.
type dataJSON struct {
	Path   string    `json:"path"`
	Data   *string   `json:"data"`
	Base64 string    `json:"dataBase64,omitempty"`
	Stat   *statJSON `json:"stat,omitempty"` // nil: the node is gone
}

func newDataJSON(path string, data []byte, s messages.Stat) dataJSON {
	v := value(data).document()
	return dataJSON{Path: path, Data: v.Data, Base64: v.Base64, Stat: newStatJSON(s)}
}

// childrenJSON is a list of children by name.
type childrenJSON struct {
	Path     string    `json:"path"`
	Children []string  `json:"children"`
	Stat     *statJSON `json:"stat,omitempty"`
}

// nodesJSON is a list of paths: a node and all below it.
type nodesJSON struct {
	Path  string   `json:"path"`
	Nodes []string `json:"nodes"`
}

// pathJSON is a node that was made, changed or looked at.
type pathJSON struct {
	Path string    `json:"path"`
	Stat *statJSON `json:"stat,omitempty"`
}

// changedJSON tells programs how many nodes a command has changed.
type changedJSON struct {
	Path    string `json:"path"`
	Changed int    `json:"changed"`
}

type deletedJSON struct {
	Path    string `json:"path"`
	Deleted int    `json:"deleted"`
}

type countJSON struct {
	Path  string `json:"path"`
	Count int    `json:"count"` // of the nodes below
}

type ephemeralsJSON struct {
	Path       string   `json:"path"`
	Ephemerals []string `json:"ephemerals"`
}

type identityJSON struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
}

type identitiesJSON struct {
	Identities []identityJSON `json:"identities"`
}

func newIdentitiesJSON(list []messages.Identity) identitiesJSON {
	r := identitiesJSON{Identities: []identityJSON{}}
	for _, id := range list {
		r.Identities = append(r.Identities, identityJSON{id.Scheme, id.ID})
	}
	return r
}

// permissionsJSON is one entry of an ACL; the permissions are zkCli's letters.
type permissionsJSON struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

type aclJSON struct {
	Path string            `json:"path"`
	ACL  []permissionsJSON `json:"acl"`
	Stat *statJSON         `json:"stat,omitempty"`
}

func newPermissionsJSON(list []messages.ACL) []permissionsJSON {
	r := []permissionsJSON{}
	for _, a := range list {
		r = append(r, permissionsJSON{a.ID.Scheme, a.ID.ID, a.Perms.String()})
	}
	return r
}

// limitsJSON are numbers of nodes and of bytes; -1 is no limit.
type limitsJSON struct {
	Count     int64 `json:"count"`
	Bytes     int64 `json:"bytes"`
	HardCount int64 `json:"hardCount"`
	HardBytes int64 `json:"hardBytes"`
}

type usedJSON struct {
	Count int64 `json:"count"`
	Bytes int64 `json:"bytes"`
}

type quotaJSON struct {
	Path   string     `json:"path"`
	Limits limitsJSON `json:"limits"`
	Used   *usedJSON  `json:"used,omitempty"`
}

func newLimitsJSON(path string, q quota) quotaJSON {
	return quotaJSON{Path: path, Limits: limitsJSON{q.count, q.bytes, q.hardCount, q.hardBytes}}
}

func newQuotaJSON(path string, limits, used quota) quotaJSON {
	r := newLimitsJSON(path, limits)
	r.Used = &usedJSON{used.count, used.bytes}
	return r
}

type movedJSON struct {
	From int `json:"from"`
	To   int `json:"to"`
}

// configJSON is the ensemble's configuration, in the text that ZooKeeper writes.
type configJSON struct {
	Config string    `json:"config"`
	Stat   *statJSON `json:"stat,omitempty"`
}

// eventJSON is a watch event, or a change of the session, which has no path.
type eventJSON struct {
	Event string `json:"event"`
	State string `json:"state"`
	Path  string `json:"path,omitempty"`
	Zxid  string `json:"zxid,omitempty"`
}

func newEventJSON(e client.Event) eventJSON {
	r := eventJSON{Event: client.EventName(e.Type), State: e.State.String(), Path: e.Path}
	if e.Zxid != 0 {
		r.Zxid = e.Zxid.String()
	}
	return r
}
