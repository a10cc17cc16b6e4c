package e2e_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// storedReleases are the names of the archives in testdata/stored, oldest first.
var storedReleases = []string{"0.1-1", "0.1-2", "0.1.0", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7"}

// storedChecks has each check with the first release that has stored its data. Each check gets its own copy of the files.
var storedChecks = []struct {
	name, since string
	check       func(storedData)
}{
	{"standalone", "0.1-1", storedData.checkStandalone},
	{"ensemble", "0.1-1", storedData.checkEnsemble},
	{"backups", "0.1-2", storedData.checkBackups},
	{"export", "0.1-2", storedData.checkExport},
	{"consumer", "0.1.0", storedData.checkConsumer},
	{"benchmark", "0.1.0", storedData.checkBenchmark},
	{"origin", "0.2", storedData.checkOrigin},
	{"init", "0.2", storedData.checkInit},
	{"codec", "0.3", storedData.checkCodec},
	{"kept", "0.3", storedData.checkKeptLog},
	{"lists", "0.5", storedData.checkMemberLists},
	{"revocations", "0.5", storedData.checkRevocationRecord},
	{"trace", "0.6", storedData.checkTrace},
}

// TestStoredData checks the promise that the data of every release opens whole in all later ones.
func TestStoredData(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	if archives := must[[]string](t)(filepath.Glob("testdata/stored/*.tar.zst")); len(archives) != len(storedReleases) {
		t.Fatalf("storedReleases does not list all of %q", archives)
	}
	for _, c := range storedChecks {
		for _, release := range storedReleases[slices.Index(storedReleases, c.since):] {
			t.Run(c.name+"/"+release, func(t *testing.T) {
				t.Parallel()
				c.check(unpackStored(t, release))
			})
		}
	}
}

// TestStoredDataInBucket is not parallel, because the store sets environment variables.
func TestStoredDataInBucket(t *testing.T) {
	slowtest.Mark(t)
	for _, release := range storedReleases[slices.Index(storedReleases, "0.2"):] {
		t.Run(release, func(t *testing.T) {
			s := unpackStored(t, release)
			store := buckettest.Start(t)
			for key, object := range s.files("bucket/objects", "*") {
				store.Put(key, []byte(object))
			}
			s.expectRestored(buckettest.URL+"/troupe", "bucket/archived.jsonl")
		})
	}
}

func storedSuperuser(o *client.Options) {
	o.Auth = []client.Auth{{Scheme: "digest", Auth: []byte("super:secret")}}
}

// config loads the release's own zoo.cfg in a directory, and overrides some of its keys.
func (s storedData) config(dir string, keys ...string) *config.Config {
	s.t.Helper()
	conf, _, err := config.Load(s.path(dir+"/zoo.cfg"), nil, servertest.Keys(keys...))
	mustSucceed(s.t, err)
	return conf
}

// memberConfig is like config, but uses the client port of a member, and no admin port.
func (s storedData) memberConfig(m *servertest.Member, dir string, keys ...string) *config.Config {
	s.t.Helper()
	ip, port, err := net.SplitHostPort(m.Address())
	mustSucceed(s.t, err)
	return s.config(dir, append(keys, "clientPortAddress="+ip, "clientPort="+port, "admin.enableServer=false")...)
}

// serve starts the standalone server in a directory.
func (s storedData) serve(dir string, stages []custom.Spec, keys ...string) *servertest.Member {
	s.t.Helper()
	change := func(m *servertest.Member, o *server.Options) { o.Config = s.memberConfig(m, dir, keys...) }
	return servertest.Start(s.t, servertest.Options{OnDisk: true, Stages: stages, Change: change}).Members[0]
}

// members returns an ensemble that has not started, with a member for each directory.
func (s storedData) members(dirs ...string) *servertest.Ensemble {
	s.t.Helper()
	network := storedNetwork{link.NewTCP(link.DefaultTCPOptions()), map[string]string{}}
	e := servertest.New(s.t, servertest.Options{Voters: len(dirs), OnDisk: true, Change: func(m *servertest.Member, o *server.Options) {
		o.Config = s.memberConfig(m, dirs[m.ID-1], "failover.leaderTimeout=25000")
		o.Network = network
	}})
	for _, m := range e.Members {
		ports := strings.Split(m.ServerLine(), ":")
		network.addresses[fmt.Sprint("127.0.0.1:288", m.ID)] = net.JoinHostPort(m.IP(), ports[1])
		network.addresses[fmt.Sprint("127.0.0.1:388", m.ID)] = m.ElectionAddress()
	}
	return e
}

// storedNetwork translates the addresses in stored memberships to free ports. All other addresses are unreachable.
type storedNetwork struct {
	tcp       link.Network
	addresses map[string]string
}

func (n storedNetwork) Listen(address string) (engine.Acceptor, error) {
	if n.addresses[address] == "" {
		return nil, fmt.Errorf("listen on %s: no member has this address", address)
	}
	return n.tcp.Listen(n.addresses[address])
}

func (n storedNetwork) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	if n.addresses[address] == "" {
		go done(nil, fmt.Errorf("dial %s: no member has this address", address))
		return
	}
	n.tcp.Dial(n.addresses[address], timeout, done)
}

func (s storedData) checkStandalone() {
	t := s.t
	var identity string
	if s.since("0.1.0") {
		identity = s.identity("standalone/data")
	}
	m := s.serve("standalone", nil, "stages=")
	c := m.Connect(storedSuperuser)
	s.expectNodes(c, "standalone/nodes.jsonl")
	ctx := servertest.Context(t)
	if _, _, err := m.Connect().Get(ctx, "/old/private"); !errors.Is(err, messages.ErrNoAuth) {
		t.Errorf("an anonymous read of a private node returns %v", err)
	}
	for _, root := range []string{"/old", "/new", "/logged"} {
		s.expectKinds(m, root)
		// The number counts all children that have been created, including the deleted one.
		if name, err := c.Create(ctx, root+"/item-", nil, client.PersistentSequential); err != nil || name != root+"/item-0000000010" {
			t.Errorf("the next sequential node is %q, %v", name, err)
		}
	}
	m.Stop()
	if s.since("0.1.0") && s.identity("standalone/data") != identity {
		t.Errorf("the identity has changed from %s to %s", identity, s.identity("standalone/data"))
	}
}

// expectKinds checks the container and the TTL node below a root, whose stats do not show their kinds.
func (s storedData) expectKinds(m *servertest.Member, root string) {
	s.t.Helper()
	for name, kind := range map[string]string{"/container": `"kind":"container"`, "/ttl": `"kind":"ttl","ttl":1000000000000`} {
		mustContain(s.t, s.troupe("cli", "--server", m.Address(), "export", root+name), kind)
	}
}

func (s storedData) checkEnsemble() {
	t := s.t
	identities := func() (all []string) {
		for id := 1; id <= 3 && s.since("0.1.0"); id++ {
			all = append(all, s.identity(fmt.Sprintf("ensemble/%d/data", id)))
		}
		return all
	}
	before := identities()
	kept := s.files("ensemble", "kept.*")
	e := s.members("ensemble/1", "ensemble/2", "ensemble/3").StartAll()
	for _, m := range e.Members {
		s.expectMember(m)
	}
	must[string](t)(e.Connect().Create(servertest.Context(t), "/later", nil, client.Persistent))
	e.StopAll()
	if after := identities(); !slices.Equal(after, before) {
		t.Errorf("the identities have changed from %q to %q", before, after)
	}
	// A member that cannot read its files would keep them, and get the nodes from the others.
	if after := s.files("ensemble", "kept.*"); !maps.Equal(after, kept) {
		t.Errorf("the kept files have changed from %q to %q", slices.Sorted(maps.Keys(kept)), slices.Sorted(maps.Keys(after)))
	}
}

// expectMember checks that a member has the ensemble's nodes and membership.
func (s storedData) expectMember(m *servertest.Member) {
	s.t.Helper()
	c := m.Connect(storedSuperuser)
	s.expectNodes(c, "ensemble/nodes.jsonl")
	got, _, err := c.Get(servertest.Context(s.t), messages.ConfigPath)
	if want := s.read("ensemble/config"); err != nil || string(got) != want {
		s.t.Errorf("%v has the membership %q, %v; want %q", m, got, err, want)
	}
}

// checkMemberLists restores the zoo.cfg from before the fourth member was removed. Two members serve only if they ignore that list.
func (s storedData) checkMemberLists() {
	for _, dir := range []string{"ensemble/1", "ensemble/2"} {
		mustContain(s.t, s.read(dir+"/zoo.cfg.bak"), "server.4=")
		mustSucceed(s.t, os.Rename(s.path(dir+"/zoo.cfg.bak"), s.path(dir+"/zoo.cfg")))
	}
	s.expectMember(s.members("ensemble/1", "ensemble/2").StartAll().Leader())
}

// checkOrigin returns a member to its ensemble after it has committed a write as a standalone server.
func (s storedData) checkOrigin() {
	mustSucceed(s.t, os.RemoveAll(s.path("ensemble/3/data")))
	mustSucceed(s.t, os.Rename(s.path("former/data"), s.path("ensemble/3/data")))
	e := s.members("ensemble/1", "ensemble/2", "ensemble/3")
	e.Members[0].Start()
	e.Members[1].Start()
	s.expectMember(e.Leader())
	e.Members[2].Start()
	e.Members[2].AwaitLog("committed as a standalone server")
	e.StopAll()
	mustSucceed(s.t, os.Rename(s.path("ensemble/3/data"), s.path("former/data")))
	s.expectNodes(s.serve("former", nil).Connect(storedSuperuser), "former/nodes.jsonl")
}

func (s storedData) checkBackups() {
	s.expectRestored(s.path("standalone/saved.backup"), "standalone/saved.jsonl")
	s.expectRestored(s.path("standalone/backups"), "standalone/archived.jsonl")
	if s.since("0.7") {
		s.expectRestored(s.path("init/127.0.0.1/backups"), "init/archived.jsonl", "backup.keyFile="+s.path("init/admin/backup.key"))
	} else if s.since("0.2") {
		s.expectRestored(s.path("init/127.0.0.1/backups"), "init/archived.jsonl")
	}
}

// expectRestored starts a new server from a backup, or from an archived log up to the creation of /archived, and checks its nodes.
func (s storedData) expectRestored(source, listing string, keys ...string) {
	s.t.Helper()
	e := servertest.Start(s.t, servertest.Options{
		OnDisk: true, Keys: servertest.Keys(append(keys, superDigest, "extendedTypesEnabled=true")...),
		Change: func(_ *servertest.Member, o *server.Options) {
			o.Restore = source
			o.RestoreAt = archive.When{Zxid: s.recorded(listing)["/archived"].stat.Czxid}
		},
	})
	withoutCounters := func(nodes map[string]storedNode) map[string]storedNode { // a restore raises them
		for name, n := range nodes {
			n.stat = messages.Stat{Ctime: n.stat.Ctime, Mtime: n.stat.Mtime, EphemeralOwner: n.stat.EphemeralOwner}
			nodes[name] = n
		}
		return nodes
	}
	s.compare(listing, withoutCounters(s.served(e.Connect(storedSuperuser))), withoutCounters(s.recorded(listing)))
	e.StopAll()
}

func (s storedData) checkExport() {
	m := servertest.Standalone(s.t, superDigest, "extendedTypesEnabled=true")
	s.troupe("cli", "--server", m.Address(), "--auth", "digest:super:secret", "import", "standalone/export.jsonl", "/new")
	imported := func(nodes map[string]storedNode) map[string]storedNode {
		maps.DeleteFunc(nodes, func(name string, _ storedNode) bool { return !strings.HasPrefix(name, "/new") })
		for name, n := range nodes {
			n.stat.Czxid = 0
			n.stat.Mzxid = 0
			n.stat.Pzxid = 0
			nodes[name] = n
		}
		return nodes
	}
	s.compare("the export", imported(s.served(m.Connect(storedSuperuser))), imported(s.recorded("standalone/saved.jsonl")))
	s.expectKinds(m, "/new")
}

// checkConsumer expects the webhook to resume after /hooked, which the release's receiver has accepted.
func (s storedData) checkConsumer() {
	bodies := make(chan string, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the test fails for an incomplete body
		select {
		case bodies <- string(body):
		default:
		}
	}))
	s.t.Cleanup(receiver.Close)
	writeFile(s.t, s.path("webhook.key"), "whsec_"+strings.Repeat("A", 44))
	s.serve("standalone", nil, "stage.webhook.url="+receiver.URL, "stage.webhook.secretFile="+s.path("webhook.key"))
	body := servertest.Receive(s.t, "the webhook posts the pending event", bodies)
	if !strings.Contains(body, `"/hooked/pending"`) || strings.Contains(body, `"/hooked"`) {
		s.t.Errorf("the first request is %s, want only the creation of /hooked/pending", body)
	}
}

// checkCodec reads a value that cmd/examples/encrypt has stored.
func (s storedData) checkCodec() {
	m := s.serve("codec", nil)
	if data, _, err := m.Connect().Get(servertest.Context(s.t), "/secret"); err == nil {
		s.t.Errorf("a server without the recorded codec returns %q", data)
	}
	m.Stop()
	codec := custom.Codec{ID: "encrypt", Path: "/secret", New: func(*custom.Env) (encode, decode custom.Transform, err error) {
		block, err := aes.NewCipher(append(make([]byte, 31), 7))
		if err != nil {
			return nil, nil, err
		}
		aead, err := cipher.NewGCMWithRandomNonce(block)
		const marker = "\x00aes-gcm:"
		encode = func(_ string, plain []byte) ([]byte, error) { return aead.Seal([]byte(marker), nil, plain, nil), nil }
		decode = func(_ string, stored []byte) ([]byte, error) {
			return aead.Open(nil, nil, bytes.TrimPrefix(stored, []byte(marker)), nil)
		}
		return encode, decode, err
	}}
	codec.Keys = []custom.Key{{Name: "secret", Help: "The key in the stored zoo.cfg, which New repeats."}}
	s.expectNodes(s.serve("codec", []custom.Spec{codec.Spec()}).Connect(storedSuperuser), "codec/nodes.jsonl")
}

func (s storedData) checkKeptLog() {
	var dump string
	for name := range s.files("ensemble", "kept.*.truncated.log.*") {
		dump += s.troupe("log", "dump", "ensemble/"+name)
	}
	mustContain(s.t, dump, "/uncommitted")
}

func (s storedData) checkBenchmark() {
	var saved []struct {
		PerSecond float64 `json:"per_second"`
		Latency   []struct {
			P50 float64 `json:"p50_us"`
		}
	}
	mustSucceed(s.t, json.Unmarshal([]byte(s.read("bench.json")), &saved))
	var diff struct {
		Changes []struct {
			Metric string
			A      struct{ Value float64 }
		}
	}
	mustSucceed(s.t, json.Unmarshal([]byte(s.troupe("bench", "diff", "bench.json", "bench.json", "--json", "-")), &diff))
	got := map[string]float64{}
	for _, c := range diff.Changes {
		got[c.Metric] = c.A.Value
	}
	for metric, want := range map[string]float64{"throughput": saved[0].PerSecond, "set p50": saved[0].Latency[0].P50} {
		if want == 0 || got[metric] != want {
			s.t.Errorf("%s is %v, want %v", metric, got[metric], want)
		}
	}
}

func (s storedData) checkTrace() {
	var first struct {
		Operation, Path, Result, Session string
		Steps                            []struct{ Actor string }
	}
	mustSucceed(s.t, json.NewDecoder(strings.NewReader(s.troupe("trace", "--from", "trace.msgpack", "--json"))).Decode(&first))
	if first.Operation != "getData" || first.Path != "/new/multi" || first.Result != "ok" || first.Session == "" || len(first.Steps) == 0 {
		s.t.Fatalf("the first request is %+v", first)
	}
	mustContain(s.t, s.read("trace.txt"), "session "+first.Session, "  "+first.Steps[0].Actor+"  ")
}
