package config

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/cockroachdb/datadriven"
)

// disk stands for the file system: path → text.
type memoryFiles map[string]string

func (d memoryFiles) read(path string) ([]byte, error) {
	if text, ok := d[path]; ok {
		return []byte(text), nil
	}
	return nil, fmt.Errorf("open %s: %w", path, fs.ErrNotExist)
}

// load reads text as the file zoo.cfg, or starts without a file when text is "-".
func loadText(text string, files memoryFiles, env []string, flags map[string]string) (*Config, []Warning, error) {
	in := sources{path: "zoo.cfg", text: []byte(text), env: env, flags: flags, readFile: files.read}
	if text == "-" {
		in.path, in.text = "", nil
	}
	return load(in)
}

// TestConfigScenarios plays the files in testdata. Commands:
//
//	file name=<path>      the input becomes a file on the disk of the scenario
//	load [cfg=<file>] [none] [find] [env=(A=b,…)] [flag=(k=v,…)]
//	                      reads the input as zoo.cfg, prints the settings that a source gave, the warnings, the problems;
//	                      none: there is no file, find: the one that is found on the disk counts, as without an argument
func TestConfigScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		files := memoryFiles{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "file":
				var name string
				d.ScanArgs(t, "name", &name)
				files[name] = d.Input
				return ""
			case "load":
				return playLoad(t, d, files)
			}
			t.Fatalf("unknown command %q", d.Cmd)
			return ""
		})
	})
}

func playLoad(t *testing.T, d *datadriven.TestData, files memoryFiles) string {
	text := d.Input
	var env []string
	flags := map[string]string{}
	for _, arg := range d.CmdArgs {
		switch arg.Key {
		case "cfg":
			data, err := os.ReadFile(filepath.Join("testdata", arg.Vals[0]))
			if err != nil {
				t.Fatal(err)
			}
			text = string(data)
		case "none":
			text = "-"
		case "env":
			env = append(env, arg.Vals...)
		case "flag":
			for _, pair := range arg.Vals {
				k, v, _ := strings.Cut(pair, "=")
				flags[k] = v
			}
		}
	}
	// Blanks and commas can't stand inside the arguments of a command.
	for i := range env {
		env[i] = strings.NewReplacer("~", " ", "^", ",").Replace(env[i])
	}
	in := sources{path: "zoo.cfg", text: []byte(text), env: env, flags: flags, readFile: files.read}
	switch {
	case d.HasArg("find"):
		in.path = ""
		if err := in.read(); err != nil {
			return err.Error()
		}
	case text == "-":
		in.path, in.text = "", nil
	}
	c, warnings, err := load(in)
	var b strings.Builder
	if c != nil {
		for _, s := range c.Settings() {
			if s.Source != "default" {
				fmt.Fprintf(&b, "%s = %s (%s)\n", s.Key, s.Value, s.Source)
			}
		}
		fmt.Fprintf(&b, "clients at %s, ensemble %v, id %d\n", c.ClientListen(), c.Ensemble.Distributed(), c.Ensemble.MyID)
		if len(c.Ensemble.Membership.Members) > 0 {
			b.WriteString(c.Ensemble.Membership.String() + "\n")
		}
	}
	for _, w := range warnings {
		b.WriteString("warning: " + w.String() + "\n")
	}
	if err != nil {
		b.WriteString(err.Error() + "\n")
	}
	return b.String()
}

func TestDefaultsAreSafe(t *testing.T) {
	c := Default()
	if got := c.ClientListen(); got != "127.0.0.1:2181" {
		t.Errorf("without a file the server listens on %q, want loopback", got)
	}
	if c.Data.Dir == "" || c.Data.LogDir != c.Data.Dir {
		t.Errorf("data in %q, log in %q; want one named folder", c.Data.Dir, c.Data.LogDir)
	}
	if c.Purge.Interval != time.Hour || c.Purge.RetainCount != 3 {
		t.Errorf("purging every %v keeps %d, want 1h and 3", c.Purge.Interval, c.Purge.RetainCount)
	}
	if !c.Admin.Enabled || c.Admin.Address != "127.0.0.1" || c.Admin.Port != 8080 {
		t.Errorf("admin server %+v, want 127.0.0.1:8080", c.Admin)
	}
	if !c.Nodes.ExtendedTypes || !c.Log.ForceSync || c.Access.SkipACL || c.Metrics.Enabled {
		t.Error("extended types and fsync must be on, skipACL and the metrics port off")
	}
	if c.Session.Tick != 2*time.Second || c.Session.MinTimeout != 4*time.Second || c.Session.MaxTimeout != 40*time.Second {
		t.Errorf("session times %+v, want 2s, 4s, 40s", c.Session)
	}
	if c.Limits.FrameMax != 1048575 || c.Log.PreAllocSize != 64<<20 || c.Data.SnapSizeLimit != 4<<30 {
		t.Error("sizes must be bytes")
	}
	if c.Ensemble.Distributed() {
		t.Error("the default server must be standalone")
	}
}

// TestFileDefaultsFollowZooKeeper pins what a file changes by its mere presence.
func TestFileDefaultsFollowZooKeeper(t *testing.T) {
	c, warnings, err := loadText("dataDir=/d\nclientPort=2181\n", nil, nil, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("warnings %v, error %v", warnings, err)
	}
	if got := c.ClientListen(); got != ":2181" {
		t.Errorf("listens on %q, want all interfaces", got)
	}
	if c.Session.Tick != 3*time.Second || c.Session.MaxTimeout != time.Minute {
		t.Errorf("tick %v, longest session %v; want 3s, 1m", c.Session.Tick, c.Session.MaxTimeout)
	}
	if c.Admin.Address != "127.0.0.1" || c.Purge.Interval != time.Hour || !c.Nodes.ExtendedTypes {
		t.Error("the safe defaults must stay with a file")
	}
}

func TestTranscriptProfile(t *testing.T) {
	c, warnings, err := loadText(`tickTime=500
dataDir=/d
clientPort=0
4lw.commands.whitelist=*
extendedTypesEnabled=true
znode.container.checkIntervalMs=500
enforceQuota=false
maxClientCnxns=0
zookeeper.DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=
`, nil, nil, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("warnings %v, error %v", warnings, err)
	}
	if c.Session.MinTimeout != time.Second || c.Session.MaxTimeout != 10*time.Second ||
		c.Nodes.ContainerInterval != 500*time.Millisecond || c.Nodes.EnforceQuota || c.Client.MaxPerIP != 0 ||
		!c.Admin.FourLetterAllowed("wchp") || c.Access.SuperDigest != "super:lK75jTNcA+U9vtVEw5vB51mj/w4=" ||
		c.ClientListen() != ":0" {
		t.Errorf("profile not taken over: %+v", c)
	}
	if strings.Contains(c.Text, "lK75") {
		t.Error("the text for the admin server shows the super digest")
	}
}

// TestFilesAsEditorsSaveThem: a byte order mark harms no file. Windows calls UTF-16 "Unicode"; such a zoo.cfg makes a warning, as
// ZooKeeper finds nothing in it.
func TestFilesAsEditorsSaveThem(t *testing.T) {
	for name, encode := range map[string]func(string) string{
		"UTF-8 with a mark": func(text string) string { return "\ufeff" + text },
		"UTF-16 with a mark": func(text string) string {
			b := []byte{0xff, 0xfe}
			for _, unit := range utf16.Encode([]rune(text)) {
				b = binary.LittleEndian.AppendUint16(b, unit)
			}
			return string(b)
		},
	} {
		files := memoryFiles{
			"/d/myid":             encode("2\r\n"),
			"/zoo.cfg.dynamic.1a": encode("server.1=a:1:2;3\r\nserver.2=b:1:2;4\r\nserver.3=c:1:2;5\r\n"),
			"/java.env":           encode("SERVER_JVMFLAGS=-Dzookeeper.snapCount=7\r\n"),
		}
		text := encode("dataDir=/d\r\ninitLimit=5\r\nsyncLimit=2\r\ndynamicConfigFile=/zoo.cfg.dynamic.1a\r\nmy.secret=hunter2")
		c, warnings, err := load(sources{path: "/zoo.cfg", text: []byte(text), readFile: files.read})
		if err != nil || c.Data.Dir != "/d" || c.Ensemble.MyID != 2 || c.Client.Port != 4 || c.Data.SnapCount != 7 {
			t.Errorf("%s: %+v, warnings %v, %v", name, c, warnings, err)
			continue
		}
		if !strings.HasPrefix(c.Text, "dataDir=/d\n") || strings.Contains(c.Text, "hunter2") {
			t.Errorf("%s: the text for the admin server is %q", name, c.Text)
		}
		wide := strings.HasPrefix(name, "UTF-16")
		if got := strings.Contains(fmt.Sprint(warnings), "/zoo.cfg: the file is encoded as UTF-16"); got != wide {
			t.Errorf("%s: the warnings are %v", name, warnings)
		}
		text = encode("dataDir=/d\r\nclientPort=1\r\nenforce.auth.enabled=true\r\nenforce.auth.schemes=digest\r\n")
		_, _, err = load(sources{path: "/zoo.cfg", text: []byte(text), readFile: memoryFiles{}.read})
		if refused := err != nil && strings.Contains(err.Error(), "/zoo.cfg:3: enforce.auth.enabled"); refused != wide || err != nil && !wide {
			t.Errorf("%s: a file that asks for a protection gives %v", name, err)
		}
	}
}

func TestFilesWithNULBytesAreRejected(t *testing.T) {
	for _, name := range []string{"/zoo.cfg", "/zoo.cfg.dynamic.1a", "/java.env"} {
		files := memoryFiles{
			"/zoo.cfg":            "dataDir=/d\ninitLimit=5\nsyncLimit=2\ndynamicConfigFile=/zoo.cfg.dynamic.1a\n",
			"/d/myid":             "2\n",
			"/zoo.cfg.dynamic.1a": "server.1=a:1:2;3\nserver.2=b:1:2;4\nserver.3=c:1:2;5\n",
			"/java.env":           "SERVER_JVMFLAGS=-Dzookeeper.snapCount=7\n",
		}
		files[name] = strings.ReplaceAll(files[name], "", "\x00")[1:] // UTF-16 without a byte order mark
		_, _, err := load(sources{path: "/zoo.cfg", text: []byte(files["/zoo.cfg"]), readFile: files.read})
		if got := fmt.Sprint(err); !strings.Contains(got, name) || !strings.Contains(got, "contains NUL bytes") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLoadConfigReadsDisk(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	write("myid", "2\n")
	dynamic := write("zoo.cfg.dynamic.1a", "server.1=a:1:2;3\nserver.2=b:1:2;4\nserver.3=c:1:2;5\n")
	main := write("zoo.cfg", "initLimit=5\nsyncLimit=2\ndataDir="+dir+"\ndynamicConfigFile="+dynamic+"\n")
	c, warnings, err := Load(main, nil, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("warnings %v, error %v", warnings, err)
	}
	if c.Ensemble.Membership.Version != 0x1a || c.Ensemble.MyID != 2 || c.Client.Port != 4 || !c.Ensemble.Distributed() {
		t.Errorf("got %+v at port %d", c.Ensemble, c.Client.Port)
	}
	if _, _, err := Load(filepath.Join(dir, "absent.cfg"), nil, nil); err == nil ||
		!strings.Contains(err.Error(), "absent.cfg does not exist") {
		t.Errorf("a missing file gives %v", err)
	}
	big := write("big.cfg", strings.Repeat("#\n", fileMax))
	if _, _, err := Load(big, nil, nil); err == nil || !strings.Contains(err.Error(), "file too large") {
		t.Errorf("a huge file gives %v", err)
	}
}

// TestAutocreateByVariable: to ZooKeeper's start script every value of the variable means yes.
func TestAutocreateByVariable(t *testing.T) {
	for value, want := range map[string]bool{"1": false, "true": false, "0": false, "": true} {
		c, warnings, err := loadText("dataDir=/d\nclientPort=2181\n", nil, []string{"ZOO_DATADIR_AUTOCREATE_DISABLE=" + value}, nil)
		if err != nil || len(warnings) > 0 || c.Data.DirAutocreate != want || !c.Data.Autocreate {
			t.Errorf("%q: %v, %v, %+v", value, warnings, err, c.Data)
		}
	}
}

func TestFollowerCommitIsOnUnlessTurnedOff(t *testing.T) {
	const three = "myid=1\ninitLimit=10\nsyncLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n"
	for _, members := range []string{"", three, three + "server.4=d:2888:3888\nserver.5=e:2888:3888\n"} {
		for line, want := range map[string]bool{"": true, "followerCommit=true": true, "followerCommit=false": false} {
			c, warnings, err := loadText("dataDir=/data\nclientPort=2181\n"+members+line, nil, nil, nil)
			if err != nil || c.Ensemble.FollowerCommit != want || strings.Contains(fmt.Sprint(warnings), "followerCommit") {
				t.Errorf("%q: got %v, %v", members+line, warnings, err)
			}
		}
	}
}

func TestLeaderPrefer(t *testing.T) {
	const standalone = "dataDir=/data\nclientPort=2181\nleader.prefer="
	c, warnings, err := loadText(standalone+"1, zk-2.example.,[fd00::1],fd00::2,10.0.0.1", nil, nil, nil)
	if err != nil || len(c.Ensemble.LeaderPrefer) != 5 || len(warnings) != 1 || !strings.Contains(warnings[0].Text, "standalone") {
		t.Errorf("valid entries on a standalone server: %v, %v", warnings, err)
	}
	for _, value := range []string{"0", "256", "-1", "1 2", "1;2", "zk1:2888", "[fd00::1]:2888", "zk*", "."} {
		if _, _, err := loadText(standalone+value, nil, nil, nil); err == nil || !strings.Contains(err.Error(), "invalid entry") {
			t.Errorf("%s: got %v", value, err)
		}
	}
}
