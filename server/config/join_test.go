package config

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// loadJoining loads a configuration, given the files in the data directory.
func loadJoining(files map[string]string, env []string, text string) (*Config, error) {
	c, _, err := load(sources{path: "zoo.cfg", text: []byte("dataDir=/d\nclientPort=2181\n" + text), env: env,
		readFile: func(path string) ([]byte, error) {
			if file, ok := files[path]; ok {
				return []byte(file), nil
			}
			return nil, fs.ErrNotExist
		}})
	return c, err
}

// A server that has joined no longer needs the join key. It restores its membership and its role from the data directory.
func TestJoinedServerStartsAsMember(t *testing.T) {
	c, err := loadJoining(nil, nil, "join=zk1, zk2:3888\npeerType=observer")
	if err != nil || !c.Pending() || !slices.Equal(c.Join.Hosts, []string{"zk1", "zk2:3888"}) || !c.Join.Observer {
		t.Fatalf("%v: %+v", err, c)
	}
	m, err := messages.ParseMembership("server.1=zk1:2888:3888;2181\nserver.4=zk4:2888:3888:observer;2181\nversion=100000004")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"/d/myid": "4\n", "/d/joined": JoinedText(m, c.Join.Observer)}
	for _, text := range []string{"", "join=zk1"} {
		c, err := loadJoining(files, nil, text)
		if err != nil || c.Pending() || !c.Ensemble.Distributed() || !c.Ensemble.Membership.Equal(m) || c.Ensemble.MyID != 4 ||
			!c.Join.Observer || !c.Ensemble.ReconfigEnabled || c.Ensemble.InitLimit < 1 {
			t.Errorf("%q: %v: %+v", text, err, c)
		}
	}
	if c, err := loadJoining(files, nil, "initLimit=5\nsyncLimit=2\nserver.4=a:1:2\nserver.5=b:1:2"); err != nil || c.Joining() {
		t.Errorf("what a person has written doesn't count: %v", err)
	}
	if _, err := loadJoining(map[string]string{"/d/joined": "server"}, nil, ""); err == nil || !strings.Contains(err.Error(), "/d/joined") {
		t.Errorf("a damaged file: %v", err)
	}
}

func TestJoinHidesClientAddresses(t *testing.T) {
	m, err := messages.ParseMembership("server.1=zk1:2888:3888;2181\nversion=100000004")
	if err != nil {
		t.Fatal(err)
	}
	joined := map[string]string{"/d/myid": "1\n", "/d/joined": JoinedText(m, false)}
	const listed = "initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2"
	for name, c := range map[string]struct {
		files  map[string]string
		text   string
		hidden bool
		shared string // the value that members compare
	}{
		"joins":                {nil, "join=zk1", true, ""},
		"has joined":           {joined, "", true, ""},
		"joins, key is false":  {nil, "join=zk1\nhideClientAddresses=false", false, "false"},
		"joined, key is false": {joined, "hideClientAddresses=false", false, "false"},
		"listed":               {joined, listed, false, "false"},
		"listed, key is true":  {joined, listed + "\nhideClientAddresses=true", true, "true"},
	} {
		got, err := loadJoining(c.files, nil, c.text)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if shared := got.SharedSettings()["hideClientAddresses"]; got.Client.HideAddresses != c.hidden || shared != c.shared {
			t.Errorf("%s: hidden is %v, and the shared value is %q", name, got.Client.HideAddresses, shared)
		}
	}
}

func TestPodsRemoveUnreachableMembers(t *testing.T) {
	for _, pod := range []bool{false, true} {
		var env []string
		if pod {
			env = []string{"KUBERNETES_SERVICE_HOST=10.0.0.1"}
		}
		if c, err := loadJoining(nil, env, "join=troupe"); err != nil || c.Join.LeaveAtStop || (c.Join.RemoveAfter > 0) != pod {
			t.Errorf("pod %v: %v: %+v", pod, err, c.Join)
		}
	}
}

// An ensemble that has shrunk below bootstrapExpect still restarts.
func TestBootstrapExpect(t *testing.T) {
	if c, err := loadJoining(nil, []string{"TROUPE_BOOTSTRAP_EXPECT=3"}, "join=zk1"); err != nil || c.Join.BootstrapExpect != 3 {
		t.Errorf("%v: %+v", err, c)
	}
	const listed = "bootstrapExpect=3\nserver.1=a:1:2\nserver.2=b:1:2\ninitLimit=5\nsyncLimit=2\nmyid=1"
	if _, err := loadJoining(map[string]string{"/d/troupe/format": ""}, nil, listed); err != nil {
		t.Error(err)
	}
}

func TestWrongJoin(t *testing.T) {
	for text, want := range map[string]string{
		"join=zk1\nserver.1=a:1:2\nserver.2=b:1:2\ninitLimit=5\nsyncLimit=2\nmyid=1":          "already lists the members",
		"bootstrapExpect=3\nserver.1=a:1:2\nserver.2=b:1:2\ninitLimit=5\nsyncLimit=2\nmyid=1": "could start: use 2",
		"bootstrapExpect=3":               "add --join or server.N lines",
		"join=zk1\nbootstrapExpect=-1":    "bootstrapExpect",
		"join=zk1:x":                      `invalid port "x"`,
		"join=zk1\nreconfigEnabled=false": "must be true",
		"join=zk1\njoin.address=zk4:2888": "host:quorumPort:electionPort",
		"join=zk1\njoin.address=zk4:1:1":  "must differ",
	} {
		if _, err := loadJoining(nil, nil, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
	for text, want := range map[string]string{
		"": ":2888:3888", "zk4": "zk4:2888:3888", ":1:2": ":1:2", "[::1]": "[::1]:2888:3888", "[::1]:1:2": "[::1]:1:2",
	} {
		j := Join{Address: text}
		if a, err := j.OwnAddress(); err != nil || a.String() != want {
			t.Errorf("%q: %v, %v", text, a, err)
		}
	}
}
