//go:build unix

package recipes_test

import (
	"context"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/freeport"
)

func TestMain(m *testing.M) { testinput.Run(m) }

var binary = sync.OnceValues(func() (string, error) { return testinput.Build("github.com/troupekeeper/troupe/cmd/troupe") })

// startServer connects to a new server for an example. The server is a process, because importing it here would make the users of this
// package download its dependencies.
func startServer() (conn *client.Conn, stop func()) {
	program, err := binary()
	check(err)
	dir, err := os.MkdirTemp("", "recipes")
	check(err)
	ports, release, err := freeport.Reserve(1)
	check(err)
	port := strconv.Itoa(ports[0])
	server := exec.Command(program, "serve", "--data-dir", dir, "--client-port", port, "--set", "admin.enableServer=false")
	var output strings.Builder
	server.Env, server.Stdout, server.Stderr = []string{}, &output, &output
	check(server.Start())
	stopServer := func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		release()
		check(os.RemoveAll(dir))
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err = client.Dial(ctx, "127.0.0.1:"+port, client.Options{Wait: true, Timeout: 40 * time.Second})
	if err != nil {
		stopServer()
		panic(err.Error() + "\n" + output.String())
	}
	return conn, func() {
		conn.Close()
		stopServer()
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
