package server_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A snapshot without a log is refused before anything is written, until the operator names its zxid. The findings are logged.
func TestServeRefusesPartialImport(t *testing.T) {
	t.Parallel()
	j, left := newJoiners(t, 1)[0], tree.New()
	node := &messages.CreateTxn{Path: "/ttl", Owner: messages.TTLOwner(1e9), ParentCreates: 2}
	var snapshot bytes.Buffer
	err := errors.Join(left.Apply(&messages.TxnHeader{Zxid: 1}, node, &tree.Result{}),
		zookeeper.WriteSnapshot(&snapshot, left, zookeeper.WriteOptions{}), disk.MkdirDurable(j.FS, j.DataDir()+"/version-2"),
		disk.WriteFileAtomic(j.FS, j.DataDir()+"/version-2/snapshot.1", snapshot.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	for _, allowed := range []string{"", "0x3"} {
		j.Set("import.allowPartialAt=" + allowed)
		for _, hosts := range [][]string{nil, {j.joinAddress()}} {
			err := j.launch(servertest.Context(t), j.options(hosts...))
			if !errors.Is(err, persistence.ErrPartialImport) || !strings.Contains(err.Error(), "import.allowPartialAt=0x1") {
				t.Fatalf("allowed at %q, join %v: %v", allowed, hosts, err)
			}
			if names, err := j.FS.ReadDir(j.DataDir()); len(names) != 1 {
				t.Fatalf("the refused start left %v, %v", names, err)
			}
		}
	}
	j.Set("import.allowPartialAt=0x1", "extendedTypesEnabled=false")
	earlier := len(j.Log()) // of the refused starts
	j.mustStart()
	for _, want := range []string{"there is no transaction log", "extendedTypesEnabled=false", "imported ZooKeeper's data"} {
		if !strings.Contains(j.Log()[earlier:], want) {
			t.Errorf("the log of the last start lacks %q", want)
		}
	}
}

func TestOnlyTheFirstStartRefusesDataAboveAQuota(t *testing.T) {
	t.Parallel()
	const quota = messages.QuotaPath + "/app"
	left := tree.New()
	for i, node := range []*messages.CreateTxn{
		{Path: "/app", Data: []byte("value"), ParentCreates: 2},
		{Path: quota, ParentCreates: 1},
		{Path: quota + "/" + messages.QuotaLimitNode, Data: []byte("byteHardLimit=4"), ParentCreates: 1},
		{Path: quota + "/" + messages.QuotaStatNode, ParentCreates: 2},
	} {
		if err := left.Apply(&messages.TxnHeader{Zxid: messages.Zxid(i + 1)}, node, &tree.Result{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, choice := range []string{"enforceQuota=true", "enforceQuota=false"} {
		j := newJoiners(t, 1)[0]
		var snapshot bytes.Buffer
		err := errors.Join(zookeeper.WriteSnapshot(&snapshot, left, zookeeper.WriteOptions{}), disk.MkdirDurable(j.FS, j.DataDir()+"/version-2"),
			disk.WriteFileAtomic(j.FS, j.DataDir()+"/version-2/snapshot.4", snapshot.Bytes()))
		if err != nil {
			t.Fatal(err)
		}
		j.Set("import.allowPartialAt=0x4")
		for range 2 {
			err := j.launch(servertest.Context(t), j.options())
			for _, want := range []string{"/app has 5 bytes", "enforceQuota=true", "enforceQuota=false"} {
				if !errors.Is(err, persistence.ErrAboveQuota) || !strings.Contains(err.Error(), want) {
					t.Fatalf("got %v, want a refusal with %q", err, want)
				}
			}
		}
		j.Set(choice)
		j.mustStart()
		j.Stop()
		j.Set("enforceQuota=")
		j.mustStart()
		if _, err := j.Connect().Set(servertest.Context(t), "/app", []byte("longer"), -1); !errors.Is(err, messages.ErrQuotaExceeded) {
			t.Errorf("after an import with %s, a write without the key: %v", choice, err)
		}
	}
}
