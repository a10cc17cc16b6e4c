package command

import (
	"bufio"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command/user"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// runUser runs troupe user at a member's admin port, with the given standard input.
func runUser(t *testing.T, m *servertest.Member, login, input, args string) cmdtest.Result {
	t.Helper()
	c := user.New()
	c.SetIn(strings.NewReader(input))
	all := append(strings.Fields(args), "--admin", m.AdminAddress())
	if login != "" {
		all = append(all, "--auth", "digest:"+login)
	}
	return cmdtest.Run(t, c, all...)
}

func mustRunUser(t *testing.T, m *servertest.Member, login, input, args string) {
	t.Helper()
	if r := runUser(t, m, login, input, args); r.Err != nil {
		t.Fatalf("user %s: %v", args, r.Err)
	}
}

func basicLogin(login string) []string {
	return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(login))}
}

func wantLogin(t *testing.T, m *servertest.Member, login string, want int) {
	t.Helper()
	if r := m.HTTP(http.MethodGet, "/members", "", basicLogin(login)...); r.Status != want {
		t.Errorf("%s: status %d, want %d: %s", login, r.Status, want, r.Body)
	}
}

// changeUser runs troupe user as mustRunUser does, and repeats a harmless change while a slow member has not confirmed it.
func changeUser(t *testing.T, m *servertest.Member, login, input, args string) {
	t.Helper()
	r := runUser(t, m, login, input, args)
	if strings.HasPrefix(args, "passwd admin") {
		login = "admin:" + strings.TrimSpace(input)
	}
	for r.Err == nil && strings.Contains(r.Stderr, "has not confirmed") {
		r = runUser(t, m, login, "", "passwd admin --role admin")
	}
	if r.Err != nil {
		t.Fatalf("user %s: %v", args, r.Err)
	}
}

func saslLogin(name, password string) func(*client.Options) {
	return func(o *client.Options) { o.SASL = digestmd5.NewClient(digestmd5.Clients, name, password) }
}

func TestStoredUsersInAnEnsemble(t *testing.T) {
	file := filepath.Join(t.TempDir(), "initial")
	text, err := users.Initial("admin", "first")
	if err = errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true, OnDisk: true, Keys: servertest.Keys(
		"users.initialFile="+file, "sessionRequireClientSASLAuth=true", "admin.auth=true", "superUser=admin")})
	one, two := e.Members[0], e.Members[1]
	changeUser(t, one, "admin:first", "second\n", "passwd admin --password-stdin")
	wantLogin(t, two, "admin:first", http.StatusUnauthorized)
	const admin = "admin:second"
	changeUser(t, one, admin, "öld", "add app --role viewer --password-stdin")
	changeUser(t, one, admin, "new", "passwd app --keep-old --password-stdin")
	wantLogin(t, two, "app:öld", http.StatusOK)
	app := two.Connect(saslLogin("app", "öld"))
	changeUser(t, one, admin, "", "passwd app --drop-old --force")
	wantLogin(t, two, "app:öld", http.StatusUnauthorized)
	wantLogin(t, two, "app:new", http.StatusOK)
	for _, c := range []struct{ login, args, want string }{
		{"app:new", "list", "requires the role admin"}, {admin, "remove admin", "last admin"},
		{admin, "passwd admin --role none", "is a superuser"},
		{admin, "add app --password-stdin", "already exists"}, {admin, "remove ann", "no stored user"}, {admin, "add super", "reserved"},
	} {
		if r := runUser(t, one, c.login, "x", c.args); r.Err == nil || !strings.Contains(r.Err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.args, r.Err, c.want)
		}
	}

	super, ctx := two.Connect(saslLogin("admin", "second")), t.Context()
	_, _, getErr := super.Get(ctx, messages.UsersTablePath)
	_, setErr := super.Set(ctx, messages.UsersTablePath, text, -1)
	_, aclErr := super.SetACL(ctx, messages.UsersTablePath, messages.WorldACL(messages.PermAll), -1)
	_, deleteErr := super.Multi(ctx, client.DeleteOp(messages.UsersTablePath, -1))
	for i, err := range []error{getErr, setErr, aclErr, deleteErr} {
		if !errors.Is(err, messages.ErrNoAuth) {
			t.Errorf("request %d of a superuser: %v", i, err)
		}
	}
	for _, path := range []string{messages.UsersPath, messages.UsersTablePath} {
		if _, _, err := super.Children(ctx, path); err != nil {
			t.Errorf("a superuser's recursive listing fails at %s: %v", path, err)
		}
	}
	denied := client.WalkOptions{Data: true, Denied: func(path string) { t.Errorf("a superuser's walk is incomplete at %s", path) }}
	if err := super.Walk(ctx, "/", denied, func(n *client.Walked) error {
		if n.Path == messages.UsersTablePath {
			t.Error("a walk returns the stored users")
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
	stat, err := super.Exists(ctx, messages.SystemPath) // its pzxid is the creation of the table
	r := two.HTTP(http.MethodGet, "/history/value?zxid="+stat.Pzxid.String()+"&path="+messages.UsersTablePath, "", basicLogin(admin)...)
	if err != nil || r.Status != http.StatusOK || r.Body != "" {
		t.Errorf("history of the table: %v, %+v", err, r)
	}

	if err := app.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	changeUser(t, one, admin, "", "remove app")
	servertest.Eventually(t, "the connection of a removed user to close", func() bool { return app.Sync(ctx, "/") != nil })

	e.StopAll()
	one.Start() // without a quorum
	wantLogin(t, one, admin, http.StatusOK)
	wantLogin(t, one, "admin:first", http.StatusUnauthorized)

	disk := one.Disk()
	one.Stop() // a member without a copy reads the users from its data
	if err := disk.Remove(filepath.Join(one.DataDir(), "users.json")); err != nil {
		t.Fatal(err)
	}
	one.Start()
	wantLogin(t, one, "admin:first", http.StatusUnauthorized)

	one.Stop() // an empty member cannot know that the initial password has been replaced
	for _, name := range []string{"troupe", "hasUsers"} {
		if err := disk.Rename(filepath.Join(one.DataDir(), name), filepath.Join(one.HostDir(), name)); err != nil {
			t.Fatal(err)
		}
	}
	one.Start()
	wantLogin(t, one, "admin:first", http.StatusOK)
	if r := runUser(t, one, "admin:first", "", "list"); r.Err == nil || !strings.Contains(r.Err.Error(), "requires the role admin") {
		t.Errorf("the initial password is more than a viewer's: %v", r.Err)
	}
}

// feedEndsAfter opens the change feed, and checks that the server ends the stream after revoke.
func feedEndsAfter(t *testing.T, m *servertest.Member, headers []string, revoke func()) {
	t.Helper()
	r, err := http.NewRequestWithContext(servertest.Context(t), http.MethodGet, "http://"+m.AdminAddress()+"/feed?path=/", nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	revoke()
	if _, err := io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK || r.Context().Err() != nil {
		t.Errorf("the feed: status %d, %v", response.StatusCode, err)
	}
}

func TestStoredUsersOnAnOpenServer(t *testing.T) {
	m := servertest.Standalone(t, "stages=feed")
	c, ctx := m.Connect(), t.Context()
	planted, err := users.Initial("eve", "planted")
	if err != nil {
		t.Fatal(err)
	}
	sealed := client.CreateOptions{ACL: []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}}
	if _, err := c.CreateWith(ctx, messages.UsersPath, nil, sealed); !errors.Is(err, messages.ErrInvalidACL) {
		t.Errorf("a client used the server's ACL: %v", err)
	}
	var open client.CreateOptions
	_, err = c.Multi(ctx, client.CreateOp(messages.UsersPath, nil, open), client.CreateOp(messages.UsersTablePath, planted, open))
	if err != nil {
		t.Fatal(err)
	}
	mustRunUser(t, m, "", "lost", "add admin --role admin --password-stdin")
	if r := runUser(t, m, "", "", "list"); r.Stdout != "NAME   ROLE   PASSWORDS\nadmin  admin  1\n" {
		t.Errorf("list: %q, %v", r.Stdout, r.Err)
	}
	_ = m.Connect(saslLogin("admin", "lost")).Close()

	m.Set("admin.auth=true", "sasl.users=admin", "sasl.passwords=temporary") // the manual's procedure for a lost password
	m.Restart()
	mustRunUser(t, m, "admin:temporary", "found", "passwd admin --password-stdin")
	wantLogin(t, m, "admin:found", http.StatusOK)

	mustRunUser(t, m, "admin:found", "secret", "add ann --role admin --password-stdin")
	logIn := func() []string {
		r := m.HTTP(http.MethodPost, "/console/api/login", `{"user":"ann","password":"secret"}`, "X-Troupe-Login", "page")
		cookie, attributes, _ := strings.Cut(r.Header.Get("Set-Cookie"), ";")
		if !strings.Contains(attributes, "HttpOnly; SameSite=Strict") {
			t.Fatalf("login: %+v", r)
		}
		return []string{"Cookie", cookie, "X-Troupe-Login", "page"}
	}
	want := func(when string, status int, headers []string) {
		if r := m.HTTP(http.MethodGet, "/console/api/me", "", headers...); r.Status != status {
			t.Errorf("%s: status %d, want %d", when, r.Status, status)
		}
	}
	feedEndsAfter(t, m, logIn(), func() {
		mustRunUser(t, m, "admin:found", "interim", "passwd ann --keep-old --password-stdin")
		mustRunUser(t, m, "admin:found", "", "passwd ann --drop-old")
	})
	mustRunUser(t, m, "admin:found", "secret", "passwd ann --password-stdin")
	feedEndsAfter(t, m, basicLogin("ann:secret"), func() { mustRunUser(t, m, "admin:found", "", "passwd ann --role viewer") })
	first, second := logIn(), logIn()
	want("logged in", http.StatusOK, first)
	want("a request that another origin could send", http.StatusUnauthorized, first[:2])
	m.HTTP(http.MethodPost, "/console/api/logout", "", first...)
	want("logged out", http.StatusUnauthorized, first)
	want("another login", http.StatusOK, second)
	mustRunUser(t, m, "admin:found", "other", "passwd ann --password-stdin")
	want("another password", http.StatusUnauthorized, second)
	mustRunUser(t, m, "admin:found", "secret", "passwd ann --password-stdin")
	third := logIn()
	mustRunUser(t, m, "admin:found", "", "remove ann")
	want("removed", http.StatusUnauthorized, third)
}

// startWithAdmin starts a server whose initial user is admin with the password first.
func startWithAdmin(t *testing.T, onDisk bool) *servertest.Member {
	t.Helper()
	file := filepath.Join(t.TempDir(), "initial")
	text, err := users.Initial("admin", "first")
	if err = errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	keys := servertest.Keys("users.initialFile="+file, "admin.auth=true")
	return servertest.Start(t, servertest.Options{OnDisk: onDisk, Keys: keys}).Members[0]
}

// TestOperatorConnectionLosesItsRights gives each name the admin role again, so that only the connection's own state can reject it.
func TestOperatorConnectionLosesItsRights(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := startWithAdmin(t, false)
	const request = "GET /users HTTP/1.1\r\nHost: localhost\r\n\r\n"
	status := func(conn net.Conn) int {
		r, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("the connection stays open")
			}
			return 0
		}
		defer r.Body.Close()
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			t.Error(err)
		}
		return r.StatusCode
	}
	conns := map[string]net.Conn{}
	for name, changes := range map[string][]string{
		"ann": {"remove ann", "add ann --role admin --password-stdin"}, "bob": {"passwd bob --role viewer", "passwd bob --role admin"},
	} {
		mustRunUser(t, m, "admin:first", "secret", "add "+name+" --role admin --password-stdin")
		o := client.Options{Timeout: servertest.Timeout}
		saslLogin(name, "secret")(&o)
		conn, err := client.DialOperator(t.Context(), m.Address(), o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		_, err = io.WriteString(conn, request)
		if err = errors.Join(err, conn.SetDeadline(time.Now().Add(servertest.Timeout))); err != nil || status(conn) != http.StatusOK {
			t.Fatalf("%s cannot list the users: %v", name, err)
		}
		for _, change := range changes {
			mustRunUser(t, m, "admin:first", "other", change)
		}
		if _, err := io.WriteString(conn, request); err == nil { // otherwise the server has closed the connection already
			conns[name] = conn
		}
	}
	for name, conn := range conns {
		if got := status(conn); got != 0 {
			t.Errorf("the previous connection of %s got a response with status %d", name, got)
		}
	}
}

func TestInitialUsersAreStoredOnlyOnce(t *testing.T) {
	t.Parallel()
	m := startWithAdmin(t, true)
	mustRunUser(t, m, "admin:first", "second", "passwd admin --password-stdin")
	restart := func() {
		m.Restart()
		c := m.Connect()
		servertest.Eventually(t, "the tree has users", func() bool {
			_, err := c.Exists(t.Context(), messages.UsersTablePath)
			return errors.Is(err, messages.ErrNoAuth)
		})
		wantLogin(t, m, "admin:first", http.StatusUnauthorized)
		wantLogin(t, m, "admin:second", http.StatusOK)
		m.Stop()
	}
	restart()

	saved, empty := filepath.Join(m.DataDir(), "users.json"), t.TempDir()
	if info, err := os.Stat(saved); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the copy of the users: %v, %v", info, err)
	}
	if err := os.Rename(saved, filepath.Join(empty, "users.json")); err != nil {
		t.Fatal(err)
	}
	m.Set("dataDir=" + empty) // a tree without users, as after an import
	restart()
}

func TestStoredAdminCreatesTopLevelNodes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "initial")
	text, err := users.Initial("admin", "first")
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	m := servertest.Start(t, servertest.Options{Keys: servertest.Keys("users.initialFile="+file, "superUser=admin", "sasl.rootUsers=admin",
		"admin.auth=true")}).Members[0]
	changeUser(t, m, "admin:first", "secret", "add ann --role admin --password-stdin")
	changeUser(t, m, "admin:first", "secret", "add otto --role operator --password-stdin")
	ann, otto := m.Connect(saslLogin("ann", "secret")), m.Connect(saslLogin("otto", "secret"))
	options := client.CreateOptions{ACL: []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "sasl", ID: "app"}}}}
	for _, c := range []struct {
		user *client.Client
		path string
		want error
	}{{otto, "/app", messages.ErrNoAuth}, {ann, "/app", nil}, {ann, "/app/a", messages.ErrNoAuth}, {ann, "/zookeeper/a", messages.ErrNoAuth}} {
		if _, err := c.user.CreateWith(t.Context(), c.path, nil, options); !errors.Is(err, c.want) {
			t.Errorf("create %s: got %v, want %v", c.path, err, c.want)
		}
	}
}
