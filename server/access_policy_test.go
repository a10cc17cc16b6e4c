package server_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// The scenario file explains its commands.
func TestAccessPolicy(t *testing.T) {
	t.Parallel()
	k := newPolicyKit(t)
	roots := map[bool]string{false: k.sharedSubtree(false), true: k.sharedSubtree(true)}
	datadriven.RunTest(t, "testdata/access_policy.txt", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		var acl string
		d.MaybeScanArgs(t, "acl", &acl)
		for _, input := range strings.Fields(d.Input) {
			switch d.Cmd {
			case "create", "setACL", "setChildACL", "put":
				out.WriteString(byActor(input, func(actor string, sealed bool) string {
					return k.write(d.Cmd, actor, k.place(k.newPath(roots[sealed]), acl), input)
				}))
			case "read":
				out.WriteString(byActor(input, func(actor string, sealed bool) string { return k.read(actor, roots[sealed], input) }))
			case "adopt":
				fmt.Fprintf(&out, "%-28s %s\n", input, bySeal(func(sealed bool) string { return k.adopt(acl, input, sealed) }))
			default:
				fmt.Fprintf(&out, "%-28s %s\n", input, bySeal(func(sealed bool) string { return k.transfer(d, input, sealed) }))
			}
		}
		return out.String()
	})
}

func TestPreparedQuotaNodesAreRefused(t *testing.T) {
	k := newPolicyKit(t)
	for _, c := range []struct {
		node string
		mode client.Mode
	}{
		{"/x/zookeeper_limits", client.Persistent},
		{"/zookeeper_limits/zookeeper_limits", client.Persistent},
		{"/zookeeper_limits", client.Ephemeral},
		{"/zookeeper_limits", client.Container},
		{"/zookeeper_stats", client.Ephemeral},
	} {
		root := k.newPath("")
		node := messages.QuotaPath + root + c.node
		owner := k.clients["owner"]
		k.must(owner.CreateParents(t.Context(), node, client.CreateOptions{}))
		_, err := owner.Create(t.Context(), node, nil, c.mode)
		k.must(err)
		change := users.SubtreeChange{Change: users.Change{Action: "add", Name: "owner"}, Paths: []string{root}, MaxNodes: 5}
		if r := k.http("admin", http.MethodPost, "/users/subtrees", k.json(change)); !strings.Contains(r.Body, node+" would defeat a quota") {
			t.Errorf("%+v: %d %s", c, r.Status, r.Body)
		}
		k.must(owner.Delete(t.Context(), node, -1))
		k.change("add", "owner", change)
	}
}

func bySeal(result func(sealed bool) string) string {
	plain, sealed := result(false), result(true)
	if plain == sealed {
		return plain
	}
	return plain + " | sealed: " + sealed
}

// byActor returns a row for each actor that is not denied.
func byActor(input string, result func(actor string, sealed bool) string) (rows string) {
	for _, actor := range policyActors {
		if text := bySeal(func(sealed bool) string { return result(actor, sealed) }); text != "denied" {
			rows += fmt.Sprintf("%-20s %-12s %s\n", input, actor, text)
		}
	}
	return rows
}

func (k *policyKit) write(operation, actor, path, sent string) string {
	ctx, c, acl := k.t.Context(), k.clients[actor], parsePolicyACL(strings.ReplaceAll(sent, "self", actor))
	var err error
	switch operation {
	case "setChildACL":
		path = k.place(path+"/child", "owner:cdrwa,outsider:cdrwa")
		_, err = c.SetACL(ctx, path, acl, -1)
	case "setACL":
		_, err = c.SetACL(ctx, path, acl, -1)
	case "create":
		path += "/child"
		_, err = c.CreateWith(ctx, path, nil, client.CreateOptions{ACL: acl})
	case "put":
		path += "/child"
		_, err = c.Put(ctx, jute.PutRequest{Path: path, Mode: jute.PutNew, ACL: acl})
	}
	return k.outcome(path, err)
}

// read lists the ways in which an actor sees the holder of a lock with the given ACL.
func (k *policyKit) read(actor, root, acl string) string {
	ctx, lock := k.t.Context(), k.place(k.newPath(root), acl)
	holder, err := k.admin.Create(ctx, lock+"/lock-", []byte("the holder"), client.EphemeralSequential)
	k.must(err)
	k.place(holder, acl)
	var seen []string
	if _, err := k.clients[actor].ChildNames(ctx, lock); !errors.Is(err, messages.ErrNoAuth) {
		k.must(err)
		seen = append(seen, "client")
	}
	session, _ := k.admin.Session()
	for _, r := range []struct{ name, route, text string }{
		{"queue", "/locks?path=" + lock, "lock-0"},
		{"label", "/console/api/locks?path=" + lock, "the holder"},
		{"locks", "/locks", lock},
		{"session", "/sessions/" + session.String(), holder},
		{"dump", "/commands/dump", holder},
	} {
		if actor != "certificate" && strings.Contains(k.http(actor, http.MethodGet, r.route, "").Body, r.text) {
			seen = append(seen, r.name)
		}
	}
	k.must(k.admin.Delete(ctx, holder, -1))
	return cmp.Or(strings.Join(seen, " "), "denied")
}

func (k *policyKit) adopt(rootACL, acl string, sealed bool) string {
	root := k.place(k.newPath(""), rootACL)
	child := k.place(root+"/child", acl)
	k.give(root, "owner", sealed)
	defer k.release(root, "owner")
	return k.outcome(root, nil) + " / " + k.outcome(child, nil)
}

// transfer saves a node with the given ACL, and writes it back with the command of d.
func (k *policyKit) transfer(d *datadriven.TestData, acl string, sealed bool) string {
	first, scope, place, actor := "owner", "node", "same", "admin"
	d.MaybeScanArgs(k.t, "by", &actor)
	d.MaybeScanArgs(k.t, "saved-under", &first)
	d.MaybeScanArgs(k.t, "scope", &scope)
	d.MaybeScanArgs(k.t, "to", &place)
	ctx, above := k.t.Context(), k.newPath("")
	root, node := above+"/app", above+"/app/node"
	k.give(root, first, false)
	k.place(node, acl)
	if d.HasArg("released") {
		k.release(root, first)
	}
	from := map[string]string{"node": node, "root": root, "above": above}[scope]
	to := map[string]string{"same": from, "sibling": root + "/sibling", "third": above + "/b/node", "second": above + "/b/node"}[place]
	writeBack := k.save(d.Cmd, from, to, k.clients[actor])
	if d.Cmd != "copy" {
		k.must(k.admin.Delete(ctx, node, -1))
	}
	if !d.HasArg("released") {
		k.release(root, first)
	}
	k.give(root, "owner", sealed)
	defer k.release(root, "owner")
	if user, ok := map[string]string{"second": "owner", "third": "third"}[place]; ok {
		k.give(above+"/b", user, sealed)
		defer k.release(above+"/b", user)
	}
	if d.HasArg("present") {
		k.place(node, acl)
	}
	var report struct {
		Users []string `json:"other_users"`
	}
	k.must(json.Unmarshal([]byte(writeBack()), &report))
	text := k.outcome(to+node[len(from):], nil)
	if len(report.Users) > 0 {
		text += " (warns of " + strings.Join(report.Users, ", ") + ")"
	}
	return text
}

// save prepares a transfer. The returned function executes it, and returns its report as JSON.
func (k *policyKit) save(command, from, to string, importer *client.Client) func() string {
	ctx, live := k.t.Context(), subtree.Place{Client: k.admin, Path: from}
	var source subtree.Source = live
	switch command {
	case "undelete":
		return func() string { return k.post("admin", "/undelete?path="+from+"&as="+to, "") }
	case "restore":
		backup := k.http("admin", http.MethodGet, "/backup", "").Body
		return func() string { return k.post("admin", "/restore/subtree?path="+from, backup) }
	case "import":
		var file bytes.Buffer
		_, err := subtree.Export(ctx, live, &file)
		k.must(err)
		source, err = subtree.OpenFile(ctx, "export", func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(file.Bytes())), nil })
		k.must(err)
	case "copy":
	default:
		k.t.Fatalf("unknown command %q", command)
	}
	return func() string {
		plan, err := subtree.Compare(ctx, source, subtree.Place{Client: importer, Path: to}, nil)
		k.must(err)
		_, err = plan.Apply(ctx, subtree.ApplyOptions{Overwrite: true})
		k.must(err)
		return k.json(plan)
	}
}
