package command

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// overloadWarning matches the warnings that are true on an overloaded machine.
var overloadWarning = regexp.MustCompile(`silent|false alarm|fsync|slow|stall|was paused|timed out|timeout|no Hello received`)

// abandonedProbe matches the line that a starting member logs if the test's own probe has timed out.
var abandonedProbe = regexp.MustCompile(`.*the client closed the connection during the handshake.*\n`)

var lastStop = regexp.MustCompile(`(?s).*received a signal; stopping"}\n(.*the server has stopped.*)`)

// TestShippedLayoutsLogNoWarnings starts, rolls and stops each layout. Only its security may cause a warning.
func TestShippedLayoutsLogNoWarnings(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, c := range map[string]struct {
		voters    int
		profile   servertest.Profile
		file      string // in the directory deploy
		configure func(*servertest.Ensemble, *servertest.Member)
		long      bool
	}{
		"troupe init":            {voters: 3, profile: servertest.Production},
		"standalone":             {voters: 1, file: "zoo.cfg"},
		"server lines":           {voters: 3, file: "ensemble.cfg", long: true},
		"wildcard in own line":   {voters: 3, file: "ensemble.cfg", configure: listenOnWildcard, long: true},
		"Compose and Kubernetes": {voters: 3, configure: joinTheOthers, long: true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.long && !*longFlag {
				t.Skip("pass -long")
			}
			t.Parallel()
			e := servertest.New(t, servertest.Options{
				Voters: c.voters, Profile: c.profile, Program: servertest.Troupe(t), Keys: shippedKeys(t, c.file),
			})
			for _, m := range e.Members {
				if c.voters > 1 {
					// By default, a follower waits 1.5 s for an elected leader to start leading, which an overloaded machine can exceed.
					m.Set("connectToLearnerMasterLimit=5")
				}
				if c.configure != nil {
					c.configure(e, m)
				}
			}
			e.StartAll()
			withoutProbes := probeRemover(e)
			if c.voters == 1 {
				e.Members[0].Restart()
			} else if _, err := e.Run("roll", "--yes", "--server", e.ConnectString()); err != nil {
				t.Fatal(err)
			}
			servertest.Await(t, "the status is ok", func() error {
				_, err := e.Run("status", "--server", e.ConnectString())
				return err
			})
			for _, m := range e.Members {
				checkHealthyLog(t, m, withoutProbes.Replace(m.Log()))
			}
			e.StopAll()
			for _, m := range e.Members {
				// Until a member has received its own signal, the stop of the others is a failure.
				stop := lastStop.FindStringSubmatch(m.Log())
				if stop == nil {
					t.Fatalf("%v did not log its stop", m)
				}
				checkHealthyLog(t, m, stop[1])
			}
		})
	}
}

// probeRemover removes the abandoned probes so far from a log. Later ones come from the commands under test.
func probeRemover(e *servertest.Ensemble) *strings.Replacer {
	var pairs []string
	for _, m := range e.Members {
		for _, line := range abandonedProbe.FindAllString(m.Log(), -1) {
			pairs = append(pairs, line, "")
		}
	}
	return strings.NewReplacer(pairs...)
}

// shippedKeys returns the settings in a file, except for addresses and paths.
func shippedKeys(t *testing.T, file string) map[string]string {
	if file == "" {
		return nil
	}
	text, err := os.ReadFile("../../troupe/deploy/" + file)
	if err != nil {
		t.Fatal(err)
	}
	return servertest.Keys(strings.Fields(regexp.MustCompile(`(?m)^(#|dataDir|server\.|clientPort|admin\.server).*`).
		ReplaceAllString(string(text), ""))...)
}

func listenOnWildcard(_ *servertest.Ensemble, m *servertest.Member) {
	m.Set(strings.Replace(m.ServerLine(), m.IP(), "0.0.0.0", 1))
}

func joinTheOthers(e *servertest.Ensemble, m *servertest.Member) {
	var hosts []string
	for _, other := range e.Members {
		hosts = append(hosts, other.ElectionAddress())
	}
	m.Configure()
	m.Set("connectToLearnerMasterLimit=100") // 10 s as in the other layouts, whose ticks are longer
	m.Set("join.address=" + regexp.MustCompile(`=(.*):participant`).FindStringSubmatch(m.ServerLine())[1])
	m.Flags = []string{"--join", strings.Join(hosts, ","), "--bootstrap-expect", "3"}
}

func checkHealthyLog(t *testing.T, m *servertest.Member, log string) {
	for line := range strings.Lines(log) {
		var entry struct{ Level, Component, Message, Error string }
		if json.Unmarshal([]byte(line), &entry) != nil || entry.Level == "" {
			t.Errorf("%v logged a line without a level: %s", m, line)
		} else if entry.Level != "info" && entry.Component != "security" && !overloadWarning.MatchString(entry.Message+" "+entry.Error) {
			t.Errorf("%v logged: %s", m, line)
		}
	}
}
