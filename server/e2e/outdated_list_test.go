package e2e_test

import (
	"errors"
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
		if body := m.HTTP(http.MethodGet, "/status", "").Body; strings.Contains(body, "outdated_member_list") != (without == "") {
			t.Errorf("the status without the lines %q: %s", without, body)
		}
		m.Stop()
	}
	restore(`server\.\d=.*`) // this directory has never had a standalone configuration
	m.Set("clientPort=" + m.Address()[strings.LastIndex(m.Address(), ":")+1:])
	m.Start()
	m.AwaitMode("standalone")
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
		const advice = "so it uses the stored voters (1); if those are intended, no action is needed"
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
