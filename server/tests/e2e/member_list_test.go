package e2e_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestOriginalConfigurationAfterReconfiguration(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys("reconfigEnabled=true", "skipACL=yes")})
	m := e.Members[0]
	members, _ := reconfigure(t, m.Connect(), client.Reconfig{Leaving: "3"})
	awaitMembers(t, m, members)
	e.Members[2].Stop()
	restore := func(without string) {
		original, err := os.ReadFile(m.ConfigFile() + ".bak")
		if err != nil {
			t.Fatal(err)
		}
		m.EditConfig(func(string) string { return regexp.MustCompile(without).ReplaceAllString(string(original), "") })
	}
	m.Restart() // the files are complete once it serves again
	m.AwaitServing()
	m.Stop()
	for _, without := range []string{"", `server\.3=.*`} {
		restore(without)
		m.Start()
		m.AwaitServing()
		if body := m.HTTP(http.MethodGet, "/status", "").Body; strings.Contains(body, `"code":"member_list"`) != (without == "") {
			t.Errorf("the status without the lines %q: %s", without, body)
		}
		m.Stop()
	}
	restore(`server\.\d=.*`)
	m.Set("clientPort=" + m.Address()[strings.LastIndex(m.Address(), ":")+1:])
	if err := m.TryStart(); err == nil || !strings.Contains(err.Error(), "belongs to an ensemble") {
		t.Fatalf("the standalone start: %v", err)
	}
}

func TestStandaloneConfigurationAfterGrowth(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys("reconfigEnabled=true", "skipACL=yes")})
	e.StopAll()
	for _, m := range e.Members {
		if err := os.RemoveAll(filepath.Join(m.DataDir(), "troupe")); err != nil {
			t.Fatal(err)
		}
		m.Configure(e.Members...)
	}
	m := e.Members[0]
	m.Configure(m)
	m.Start()
	createRetrying(t, m.Connect(), "/standalone")
	m.Stop()
	m.Configure(e.Members...)
	for _, m := range e.Members {
		m.Set("bootstrapExpect=3")
	}
	e.StartAll().AwaitServing()
	members, _ := reconfigure(t, m.Connect(), client.Reconfig{Leaving: "3"})
	awaitMembers(t, m, members)
	m.Restart() // the files are complete once it serves again
	m.AwaitServing()
	e.StopAll()
	m.Configure(m)
	m.Set("bootstrapExpect=1")
	if err := m.TryStart(); err == nil || !strings.Contains(err.Error(), "belongs to an ensemble") {
		t.Fatalf("the standalone start: %v", err)
	}
	if err := os.Remove(filepath.Join(m.DataDir(), "myid")); err != nil {
		t.Fatal(err)
	}
	m.Start()
	m.AwaitMode("standalone")
}

// The survivor of a recovery keeps its quorum despite its original zoo.cfg. If it also loses its membership file, it can recover again.
func TestOriginalConfigurationAfterRecovery(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, reconfig := range []string{"reconfigEnabled=true", "reconfigEnabled=false"} {
		e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys(changeable...)})
		m := e.Members[0]
		createRetrying(t, m.Connect(), "/kept")
		e.StopAll()
		if err := storeOrder(t, m).Close(); err != nil {
			t.Fatal(err)
		}
		m.Start()
		m.AwaitMode("leader")
		m.Stop()
		if err := os.Rename(m.ConfigFile()+".bak", m.ConfigFile()); err != nil {
			t.Fatal(err)
		}
		m.Set(reconfig)
		m.Start()
		m.AwaitMode("leader")
		body := m.HTTP(http.MethodGet, "/status", "").Body
		const advice = "it waits for servers 2, 3 to run with the same list"
		if reconfig == "reconfigEnabled=false" && !strings.Contains(body, advice) {
			t.Errorf("the status must report the list without advising an edit, which could make the survivor standalone: %s", body)
		}
		m.Stop()
		if err := errors.Join(os.Remove(filepath.Join(m.DataDir(), "troupe", persistence.MembershipFile)), m.TryStart()); err != nil {
			t.Fatal(err)
		}
		m.AwaitLog("membership is missing")
		recoverThrough(t, m)
		m.AwaitMode("leader")
		if _, _, err := m.Connect().Get(t.Context(), "/kept"); err != nil {
			t.Error(err)
		}
	}
}

// An edited list waits for its last voter, and then grows and shrinks the ensemble.
func TestEditedListTakesEffect(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.New(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys("standaloneEnabled=false")})
	first := e.Members[0]
	third := e.Members[2]
	awaitVoters := func(n int) {
		t.Helper()
		// A server that is still loading its files reports the listed voters, but none in sync.
		servertest.Eventually(t, "the list takes effect", func() bool {
			return strings.Contains(first.HTTP(http.MethodGet, "/status", "").Body, fmt.Sprintf(`"voters":%d,"voters_in_step":%[1]d,`, n))
		})
	}
	relist := func(list []*servertest.Member, restarted ...*servertest.Member) {
		for _, m := range restarted {
			m.Stop()
			m.Configure(list...)
			m.Start()
		}
	}
	relist(e.Members[:2], e.Members[:2]...)
	e.AwaitServing()
	createRetrying(t, first.Connect(), "/kept")
	relist(e.Members, e.Members[:2]...)
	servertest.Eventually(t, "the status names the missing voter", func() bool {
		return strings.Contains(first.HTTP(http.MethodGet, "/status", "").Body, "it waits for server 3 to run with the same list")
	})
	awaitVoters(2)
	relist(e.Members[:2], first)
	third.Start()
	servertest.Eventually(t, "the status knows the list of a server that is no member", func() bool {
		return strings.Contains(first.HTTP(http.MethodGet, "/status", "").Body, "it waits for server 1 to run with the same list")
	})
	relist(e.Members, first)
	awaitVoters(3)
	e.Members[1].Stop()
	relist([]*servertest.Member{first, third}, first, third)
	awaitVoters(2)
	if _, _, err := third.Connect().Get(t.Context(), "/kept"); err != nil {
		t.Error(err)
	}
}

func TestFoundersNameTheMissingVoter(t *testing.T) {
	t.Parallel()
	e := servertest.New(t, servertest.Options{Voters: 3})
	e.Members[0].Start()
	e.Members[1].Start()
	const advice = "start server 3; if the ensemble has had data"
	e.Members[0].AwaitLog(advice)
	servertest.Eventually(t, "the status names server 3", func() bool {
		return strings.Contains(e.Members[0].HTTP(http.MethodGet, "/status", "").Body, "found 2 of 3 servers; "+advice)
	})
	e.Members[2].Start()
	e.AwaitServing()
}
