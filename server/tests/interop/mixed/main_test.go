// Package mixed tests that Troupe's Go recipes share their paths with real Curator, Kazoo and go-zookeeper participants. The script suite
// provides the servers, the Java class path and the Python interpreter; without them the tests are skipped.
package mixed

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

const (
	// waitTimeout limits the wait for an event that must happen.
	waitTimeout = 2 * time.Minute
	// sessionTimeout is long, because no test depends on expiry. The server may grant less.
	sessionTimeout = 30 * time.Second
)

// All tests share these processes.
var java, python *process

func TestMain(m *testing.M) {
	if classPath := os.Getenv("INTEROP_CLASSPATH"); classPath != "" {
		var javaErr, pythonErr error
		java, javaErr = startProcess("java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath,
			"-Duser.home="+os.Getenv("INTEROP_TMP"), "peer.Main") // Dubbo writes caches to the home directory
		python, pythonErr = startProcess(os.Getenv("INTEROP_PYTHON"), "peer.py")
		if err := errors.Join(javaErr, pythonErr); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		defer java.stop()
		defer python.stop()
	}
	m.Run()
}

// A scene is one test on one server. All its participants use that server, so each sees the completed writes of the others.
type scene struct {
	*testing.T
	server   string
	path     string // of the recipe; only its parent exists at the start
	observer *client.Client
}

// onBothServers runs a subtest on the server under test and on ZooKeeper.
func onBothServers(t *testing.T, name string, test func(*scene)) {
	if java == nil {
		t.Skip("run these tests with server/tests/interop/run --suite mixed")
	}
	for label, variable := range map[string]string{"server": "INTEROP_MEMBER", "zookeeper": "INTEROP_REFERENCE"} {
		t.Run(label+"/"+name, func(t *testing.T) {
			t.Parallel()
			test(newScene(t, os.Getenv(variable)))
		})
	}
}

// A pair names two libraries that use the same layout.
type pair struct{ ours, theirs string }

var (
	withCurator = pair{goDefault, curator}
	withKazoo   = pair{goKazoo, kazoo}
)

// inBothOrders runs a test twice for each pair and server, so that each library is the first participant once.
func inBothOrders(t *testing.T, name string, test func(s *scene, first, second *participant), pairs ...pair) {
	for _, p := range pairs {
		for _, order := range [][2]string{{p.ours, p.theirs}, {p.theirs, p.ours}} {
			onBothServers(t, name+"/"+order[0]+","+order[1], func(s *scene) { test(s, s.open(order[0], "first"), s.open(order[1], "second")) })
		}
	}
}

func newScene(t *testing.T, server string) *scene {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	observer, err := client.Connect(ctx, client.Options{Servers: []string{server}, Timeout: sessionTimeout})
	if err != nil {
		t.Fatal(err)
	}
	root := "/mixed-" + rand.Text()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		_, err := observer.DeleteTree(ctx, root, client.DeleteTreeOptions{})
		if err := errors.Join(err, observer.Close()); err != nil {
			t.Errorf("clean up: %v", err)
		}
	})
	if _, err := observer.Create(ctx, root, nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	return &scene{T: t, server: server, path: root + "/recipe", observer: observer}
}

// children returns the sorted paths of a node's children. A missing node has none.
func (s *scene) children(path string) []string {
	s.Helper()
	names, _, err := s.observer.Children(s.Context(), path)
	if err != nil && !errors.Is(err, client.ErrNoNode) {
		s.Fatal(err)
	}
	for i, name := range names {
		names[i] = path + "/" + name
	}
	slices.Sort(names)
	return names
}

// awaitChildren returns the children of a node as soon as there are exactly n.
func (s *scene) awaitChildren(path string, n int) (children []string) {
	s.Helper()
	s.eventually(func() error {
		if children = s.children(path); len(children) != n {
			return fmt.Errorf("%s has the children [%s], want %d", path, strings.Join(children, " "), n)
		}
		return nil
	})
	return children
}

// eventually polls until check returns nil.
func (s *scene) eventually(check func() error) {
	s.Helper()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(waitTimeout); ; <-ticker.C {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("after %v: %v", waitTimeout, err)
		}
	}
}
