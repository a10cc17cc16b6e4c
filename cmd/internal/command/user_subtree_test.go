package command

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// applications is an ensemble from troupe init, in which the password of every added user is "secret".
type applications struct {
	*servertest.Ensemble
	t *testing.T
}

func startApplications(t *testing.T, voters int, keys ...string) applications {
	t.Helper()
	keys = append(keys, "failover.leaderTimeout=9000") // load must not change the leader
	return applications{servertest.Start(t, servertest.Options{
		Voters: voters, Profile: servertest.Production, Program: servertest.TroupeAt(servertest.Binary(t)), Keys: servertest.Keys(keys...),
	}), t}
}

func (a applications) run(args string) (string, error) { return a.runWithInput(args, "secret") }

func (a applications) runWithInput(args, input string) (string, error) {
	cmd := exec.CommandContext(servertest.Context(a.t), servertest.Binary(a.t), strings.Fields(args)...)
	cmd.Env, cmd.Stdin = a.Env(), strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (a applications) succeeds(args, text string) {
	a.t.Helper()
	if out, err := a.run(args); err != nil || !strings.Contains(out, text) {
		a.t.Fatalf("troupe %s: %v, want %q in:\n%s", args, err, text, out)
	}
}

func (a applications) fails(args, text string) {
	a.t.Helper()
	if out, err := a.run(args); err == nil || !strings.Contains(out, text) {
		a.t.Fatalf("troupe %s: %v, want an error with %q in:\n%s", args, err, text, out)
	}
}

func (a applications) storeOpenACL(path string) {
	a.t.Helper()
	cmdtest.StoreOpenACL(a.t, path, func(args ...string) { a.succeeds(strings.Join(args, " "), "") })
}

func (a applications) awaitStatus(text string) {
	a.t.Helper()
	servertest.Await(a.t, "the status has "+text, func() error {
		if out, _ := a.run("status"); !strings.Contains(out, text) {
			return errors.New(out)
		}
		return nil
	})
}

func (a applications) wantCreate(c *client.Client, path string, want error) {
	a.t.Helper()
	if _, err := c.Create(servertest.Context(a.t), path, nil, client.Persistent); !errors.Is(err, want) {
		a.t.Fatalf("create %s: %v, want %v", path, err, want)
	}
}

func digestLogins(credentials ...string) func(*client.Options) {
	return func(o *client.Options) {
		o.SASL = nil
		for _, text := range credentials {
			o.Auth = append(o.Auth, client.Auth{Scheme: messages.SchemeDigest, Auth: []byte(text)})
		}
	}
}

func TestSubtreesOfApplications(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	for range 2 {
		a.succeeds("user add red --password-stdin --subtree /red --subtree /apps/red --max-nodes 3", "/apps/red belongs to red, at most 3 nodes")
	}
	a.succeeds("user add blue --password-stdin --subtree /blue", "member-ca.pem")
	a.succeeds("user list", "/apps/red, /red")
	a.fails("user add blue --subtree /apps", "/apps/red belongs to red")
	a.fails("user add blue --subtree /zookeeper/quota", "cannot own")
	a.fails("user add blue --subtree /b --role admin", "already exists with the role none")
	a.fails("user add admin --subtree /b --password-stdin", "another password")
	a.fails("user add green --max-nodes 1", "require --subtree")
	a.fails("user remove blue --subtree /red", "not a subtree of blue")

	a.Leader().Restart()
	a.AwaitServing()
	red, blue := a.Follower().Connect(digestLogins("red:secret")), a.Connect(saslLogin("blue", "secret"))
	a.wantCreate(red, "/apps", messages.ErrNodeExists)
	a.wantCreate(red, "/red/a", nil)
	a.wantCreate(blue, "/red/a/b", messages.ErrNoAuth)
	a.wantCreate(red, "/red/a/b", nil)
	a.wantCreate(red, "/red/c", messages.ErrQuotaExceeded)
	a.awaitStatus("the subtree of /red has 3 nodes")
	a.awaitStatus("a subtree has reached its quota")
	a.succeeds("user list", "3/3 nodes in /red, 1/3 nodes in /apps/red")
	servertest.Await(t, "the metric names the owner", func() error {
		if body := a.Leader().HTTP(http.MethodGet, "/metrics", "").Body; !strings.Contains(body, `{path="",unit="nodes",user="red"} 1`) {
			return errors.New("it is missing")
		}
		return nil
	})

	a.succeeds("user remove red --subtree /red", "released /red")
	a.wantCreate(red, "/red/c", nil)
	a.wantCreate(blue, "/red/c/d", nil)
	a.succeeds("user remove red", "/apps/red stays private")
	servertest.Await(t, "the removed user is disconnected", func() error {
		if out, err := a.run("cli top"); err != nil || strings.Contains(out, "sasl:red") {
			return errors.New(out)
		}
		return nil
	})
}

func TestRestoreReportsQuotas(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a, file := startApplications(t, 1), t.TempDir()+"/backup"
	a.succeeds("user add red --password-stdin --subtree /red --max-nodes 2", "")
	a.succeeds("cli create /red/a", "")
	a.succeeds("backup save "+file, "")
	a.succeeds("cli delete /red/a", "")
	a.succeeds("cli create /red/b", "")
	for _, flags := range []string{"", " --path /red"} {
		if out, err := a.run("backup restore --dry-run " + file + flags); err != nil || strings.Contains(out, "the quota of") {
			t.Errorf("a restore%s within the same quota: %v\n%s", flags, err, out)
		}
	}
	a.succeeds("cli delete /red/b", "")
	a.succeeds("user add red --subtree /red --max-nodes 1", "")
	a.succeeds("status", "reached its quota")
	a.fails("cli create /red/b", "")
	a.fails("status", "rejected a write")
	if !strings.Contains(a.Leader().HTTP(http.MethodGet, "/metrics", "").Body, "troupe_quota_exceeded_total 1") {
		t.Error("the rejection is not counted")
	}
	a.succeeds("backup restore --dry-run "+file, "the restored /red has 2 nodes and a limit of 1")
	a.succeeds("backup restore --dry-run --path /red "+file, "exceeds the quota of /red;")
	a.fails("backup restore --yes --path /red "+file, "pass --force")
}

func TestUsersCannotChangeQuotasOrTheRulesOfStages(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3, "enforceQuota=", "sasl.rootUsers=", "stages=schema,ratelimit", "stage.ratelimit.node=/limits")
	a.succeeds("user add red --password-stdin --subtree /red --max-nodes 1", "")
	red := a.Follower().Connect(saslLogin("red", "secret"))
	a.wantCreate(red, "/red/a", messages.ErrQuotaExceeded)
	for _, path := range []string{"/json-schemas", "/limits"} {
		a.wantCreate(red, path, messages.ErrNoAuth)
		a.succeeds("cli create "+path, "")
	}
	a.wantCreate(red, "/json-schemas/mine", messages.ErrNoAuth)
	for _, path := range []string{"/json-schemas", "/limits", messages.QuotaPath + "/red/" + messages.QuotaLimitNode} {
		if err := red.Delete(servertest.Context(t), path, client.AnyVersion); !errors.Is(err, messages.ErrNoAuth) {
			t.Errorf("delete %s: %v", path, err)
		}
	}
}

func TestExistingSubtreeBecomesPrivate(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1, "enforceQuota=false")
	a.succeeds("user add ann --password-stdin --role admin", "added")
	a.succeeds("user add blue --password-stdin", "added")
	ann, blue := a.Connect(saslLogin("ann", "secret")), a.Connect(saslLogin("blue", "secret"))
	for _, path := range []string{"/red", "/red/a", "/red/a/b"} {
		a.wantCreate(ann, path, nil)
	}
	a.succeeds("cli create /red/other x sasl:blue:cdrwa", "")
	a.fails("user add red --password-stdin --subtree /red", "--yes")
	a.fails("user remove red", "no stored user")
	a.succeeds("user add red --password-stdin --subtree /red --yes", "still access: 1, such as /red/other")
	a.wantCreate(blue, "/red/a/b/c", messages.ErrNoAuth)
	a.wantCreate(blue, "/red/other/c", nil)
	a.wantCreate(ann, "/red/a/b/c", nil)

	a.succeeds("cli setAcl /red/a world:anyone:cdrwa", "")
	a.wantCreate(blue, "/red/a/shared", messages.ErrNoAuth)
	a.storeOpenACL("/red/a")
	blue = a.Connect(saslLogin("blue", "secret"))
	a.succeeds("user add red --subtree /red --max-bytes 1KiB", "enforceQuota=false")
	a.wantCreate(blue, "/red/a/shared", nil)
	a.succeeds("cli listquota /red", "byteHardLimit=1024")
	a.awaitStatus("does not enforce them")
	a.awaitStatus("every client can change a subtree of red")
	a.succeeds("cli setAcl /red/a world:anyone:cdrwa", "")
	a.succeeds("user add red --subtree /red --max-nodes 2 --yes", "and its quota is 2")
	a.wantCreate(blue, "/red/a/closed", messages.ErrNoAuth)

	a.succeeds("user remove red --subtree /red", "released")
	a.succeeds("user add blue --subtree /red --yes", "belongs to blue")
	a.wantCreate(blue, "/red/a/b/mine", nil)
	a.wantCreate(a.Connect(saslLogin("red", "secret")), "/red/new", messages.ErrNoAuth)

	a.succeeds("cli setAcl /red sasl:blue:cdrwa,world:anyone:r", "")
	a.succeeds("user remove blue", "removed")
	a.succeeds("user add red --subtree /red --yes", "belongs to red")
	a.wantCreate(a.Connect(saslLogin("red", "secret")), "/red/a/b/back", nil)
}

func TestCopiesIntoASubtreeStayPrivate(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	export, backup := filepath.Join(t.TempDir(), "export"), filepath.Join(t.TempDir(), "backup")
	for _, command := range []string{
		"cli create -p /source/a v", "cli create -p /red/old/a v", "cli export /source " + export, "backup save " + backup,
		"user add red --password-stdin --subtree /red --yes",
		"cli import " + export + " /red/imported", "cli import " + export + " /red/imported",
		"cli import -f -overwrite " + export + " /red/imported", "cli move -f /source /red/moved",
		"cli set /red/old/a w", "backup restore --yes --path /red/old " + backup,
		"cli create /red/ip v ip:127.0.0.1:cdrwa", "cli import -f -overwrite " + export + " /red/ip",
		"cli create /outside v sasl:red:cdrwa", "cli import -f -overwrite " + export + " /outside",
	} {
		a.succeeds(command, "")
	}
	for _, path := range []string{"/red/imported/a", "/red/moved/a", "/red/old/a"} {
		a.succeeds("cli getAcl "+path, "'sasl,'red")
	}
	a.succeeds("cli getAcl /outside", "'world,'anyone")
	if out, err := a.run("backup restore --dry-run --diff --path /red/old " + backup); err != nil || strings.Contains(out, "anyone") {
		t.Errorf("the preview of another restore: %v\n%s", err, out)
	}
}

func TestTeamsShareSealAndCopy(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	for range 2 {
		a.succeeds("user add blue --password-stdin", "added")
	}
	a.fails("user add blue --password-stdin --role viewer", "another password or role")
	a.succeeds("user add red --password-stdin --subtree /red", "added")
	a.fails("user add blue --share /red/a", "not the root")
	a.fails("user add blue --sealed", "require --subtree")
	a.succeeds("user add blue --subtree /blue --share /red", "/red is shared with blue")
	blue := a.Follower().Connect(saslLogin("blue", "secret"))
	a.wantCreate(blue, "/red/a", nil)
	a.storeOpenACL("/red/a")
	blue = a.Follower().Connect(saslLogin("blue", "secret"))
	a.awaitStatus("every client can change a subtree of red")
	a.succeeds("user add red --subtree /red --sealed --yes", "now private: 1")
	a.succeeds("user add red --subtree /red", "belongs to red")
	a.succeeds("user list", "/red (sealed)")
	a.succeeds("user list", "/blue, /red (shared: cdrw)")
	a.succeeds("user remove blue --share /red", "/red is no longer shared with blue")
	a.wantCreate(blue, "/red/a/b", messages.ErrNoAuth)
	a.succeeds("user add blue --share-read /red", "shared")
	a.wantCreate(blue, "/red/a/b", messages.ErrNoAuth)

	export := filepath.Join(t.TempDir(), "export")
	a.succeeds("cli export /red "+export, "")
	a.succeeds("cli delete /blue", "")
	for _, command := range []string{"copy /red /blue", "import -f -overwrite " + export + " /blue", "move -f /red/a /blue/moved"} {
		a.succeeds("cli "+command, "")
	}
	red := a.Connect(saslLogin("red", "secret"))
	for _, path := range []string{"/blue/new", "/blue/a/new", "/blue/moved/new"} {
		a.wantCreate(red, path, messages.ErrNoAuth)
		a.wantCreate(blue, path, nil)
	}
}

func (a applications) wantACL(path, want string) {
	a.t.Helper()
	out, err := a.run("cli getAcl " + path)
	if got := strings.NewReplacer("'sasl,'", "", "\n: ", ":", "\n", ",").Replace(strings.TrimSpace(out)); err != nil || got != want {
		a.t.Errorf("the ACL of %s: %s (%v), want %s", path, got, err, want)
	}
}

func TestCopiesReplaceOnlyTheOwner(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	shared, public := filepath.Join(t.TempDir(), "shared"), filepath.Join(t.TempDir(), "public")
	for _, command := range []string{
		"user add red --password-stdin --subtree /red", "user add blue --password-stdin --subtree /blue --sealed",
		"cli create /red/a v sasl:bob:cdrwa,sasl:red:cdrwa", "cli copy -f /red/a /blue/a", "cli move -f /red/a /red/moved",
		"cli create /red/b v sasl:bob:r,sasl:red:cdrwa,sasl:blue:cdrwa", "cli export /red/b " + shared, "cli import -f " + shared + " /blue/b",
		"cli create /red/c v sasl:red:cdrwa,world:anyone:r", "cli create /red/c/d v sasl:red:cdrwa,world:anyone:r", "cli export /red/c " + public,
	} {
		a.succeeds(command, "")
	}
	a.wantACL("/blue/a", "bob:cdrwa,blue:cdrwa")
	a.wantACL("/red/moved", "bob:cdrwa,red:cdrwa")
	a.wantACL("/blue/b", "bob:r,blue:cdrwa")
	for _, flags := range []string{"", "", "-f -overwrite "} {
		a.succeeds("cli import "+flags+public+" /blue/c", "")
	}
	a.wantACL("/blue/c/d", "blue:r,blue:cdrwa")
}

func TestRepeatedSetupOfASubtree(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	const add = "user add red --password-stdin --subtree /red --sealed"
	for _, command := range []string{add, "cli create /red/fenced v digest:red:hash:cdrwa", "cli create /red/open"} {
		a.succeeds(command, "")
	}
	a.storeOpenACL("/red/open")
	a.succeeds(add, "")
	a.wantACL("/red/open", "red:cdrwa")
	a.wantACL("/red/fenced", "'digest,'red:hash:cdrwa")
	a.succeeds(add+" --yes", "")
	a.wantACL("/red/fenced", "'digest,'red:hash:cdrwa,red:cdrwa")

	a.succeeds("user add blue --password-stdin --share /red", "shared")
	a.succeeds("user remove red", "removed")
	a.succeeds("user add green --password-stdin --subtree /red --yes", "belongs to green")
	a.wantCreate(a.Connect(saslLogin("blue", "secret")), "/red/a", messages.ErrNoAuth)
}

func TestRefusedDigestLogins(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	a.succeeds("user add red --password-stdin --subtree /red", "added")
	m := a.Members[0]
	for advice, credentials := range map[string][]string{
		"presented no login": nil, "not a stored user": {"rde:secret"}, "wrong password": {"red:guess", "red:secret"},
	} {
		if err := readAs(servertest.Context(t), a, credentials); err == nil {
			t.Errorf("the credentials %v are accepted", credentials)
		}
		m.AwaitLog(advice)
	}
	if err := readAs(servertest.Context(t), a, []string{"legacy:other", "red:secret"}); err != nil {
		t.Errorf("a login after an ordinary digest: %v", err)
	}
	a.awaitStatus("without a valid login")
}

func readAs(ctx context.Context, a applications, credentials []string) error {
	o := client.Options{Servers: a.Addresses()}
	a.ConfigureClient(&o)
	digestLogins(credentials...)(&o)
	c, err := client.Connect(ctx, o)
	if err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	defer c.Close()
	_, _, err = c.Get(ctx, "/red")
	return err
}

func TestDryRunKeepsASubtree(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	mustRunUser(t, m, "", "secret", "add red --role admin --password-stdin --subtree /red")
	const release = `{"action":"remove","name":"red","paths":["/red"]}`
	for value, want := range map[string]string{"true": `"report"`, "1": `"report"`, "yes": "true or false", "": "true or false"} {
		if r := m.HTTP(http.MethodPost, "/users/subtrees?dry_run="+value, release, basicLogin("red:secret")...); !strings.Contains(r.Body, want) {
			t.Errorf("dry_run=%s: %s, want %s", value, r.Body, want)
		}
	}
	if r := m.HTTP(http.MethodGet, "/users", "", basicLogin("red:secret")...); !strings.Contains(r.Body, `"/red"`) {
		t.Errorf("the subtree was released: %s", r.Body)
	}
}

func TestDigestWithoutTLSIsNoLogin(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	mustRunUser(t, m, "", "secret", "add red --role admin --password-stdin --subtree /red")
	if _, _, err := m.Connect(digestLogins("red:secret")).Get(servertest.Context(t), "/red"); !errors.Is(err, messages.ErrNoAuth) {
		t.Errorf("a read with a password that was sent without TLS: %v", err)
	}
	if r := m.HTTP(http.MethodGet, "/sessions?group=tls", "", basicLogin("red:secret")...); !strings.Contains(r.Body, "no TLS: 127.") {
		t.Errorf("the clients by TLS: %s", r.Body)
	}
}
