//go:build full && unix

package replay

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// recordWith returns the recording of the clients that work connects to the proxy.
func recordWith(t *testing.T, upstream string, work func(proxy string)) string {
	var file bytes.Buffer
	proxy := must(NewProxy([]string{upstream}, &file))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	ctx, cancel := context.WithCancel(t.Context())
	var served sync.WaitGroup
	served.Go(func() { proxy.Serve(ctx, listener) })
	work(listener.Addr().String())
	cancel()
	served.Wait()
	return file.String()
}

func settings(address string) Config {
	return Config{Servers: []string{address}, Root: "/replay", Copies: 1, ReplyTimeout: time.Minute, Progress: screen.NewProgress(nil)}
}

func play(t *testing.T, cfg Config, file string) (*Report, error) {
	return Run(t.Context(), cfg, func() io.Reader { return strings.NewReader(file) })
}

// contend sends random requests for a few paths. Many of them fail, which the replay must reproduce.
func contend(ctx context.Context, c *client.Client, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	pick := func() string { return []string{"/app/a", "/app/b", "/app/a/x", "/app/b/y", "/app/queue"}[r.IntN(5)] }
	data := func() []byte { return make([]byte, r.IntN(9)) }
	version := func(path string) int32 {
		stat, _ := c.ExistsW(ctx, path)
		return stat.Version
	}
	for range 120 {
		switch path := pick(); r.IntN(11) {
		case 0, 1:
			_, _ = c.Create(ctx, path, data(), client.Mode(r.IntN(2)))
		case 2:
			_ = c.Delete(ctx, path, version(path))
		case 3:
			_, _ = c.Set(ctx, path, data(), version(path))
		case 4:
			_, _, _ = c.GetW(ctx, path)
		case 5:
			_, _ = c.Create(ctx, "/app/queue/item-", data(), client.Mode(2+r.IntN(2)))
		case 6:
			if names, _, _ := c.ChildrenW(ctx, "/app/queue"); len(names) > 0 {
				item := "/app/queue/" + slices.Min(names)
				_, _ = c.Multi(ctx, client.CheckOp(item, version(item)), client.DeleteOp(item, -1))
			}
		case 7:
			_, _ = c.Multi(ctx, client.CreateOp("/app/queue/item-", nil, client.CreateOptions{Mode: 2}),
				client.SetOp(path, data(), version(path)), client.DeleteOp(pick(), -1), client.CreateOp(pick(), nil, client.CreateOptions{}))
		case 8:
			_, _ = c.MultiRead(ctx, client.GetOp(path), client.ChildrenOp(pick()))
		case 9:
			_ = c.AddWatch(ctx, path, messages.WatchMode(r.IntN(2)))
		case 10:
			_, _ = c.SetACL(ctx, path, openACL, int32(r.IntN(3)-1))
			_, _ = c.DescendantCount(ctx, "/app")
		}
	}
	_ = c.Close()
}

func TestConcurrentSessionsReplayWithoutDifferences(t *testing.T) {
	t.Parallel()
	for _, outsider := range []bool{false, true} {
		source, ctx := servertest.Standalone(t).Address(), t.Context()
		direct := servertest.Connect(t, source)
		must(direct.Create(ctx, "/app", nil, 0))
		must(direct.Create(ctx, "/app/queue", nil, 0))
		for range 3 {
			must(direct.Set(ctx, "/app/queue", []byte("old"), -1))
			must(direct.Create(ctx, "/app/queue/item-", []byte("old"), 2))
		}
		file := recordWith(t, source, func(proxy string) {
			var clients sync.WaitGroup
			for i := range 4 {
				c := servertest.Connect(t, proxy)
				clients.Go(func() { contend(ctx, c, uint64(i)) })
			}
			if outsider {
				contend(ctx, direct, 99)
			}
			clients.Wait()
		})
		cfg := settings(source)
		cfg.Copies = 2
		r := must(play(t, cfg, file))
		s := r.Replay
		if r.Wrong > 0 || r.Answers < 900 || s.Events == 0 || s.InitialNodes < 3 || outsider && s.Adjustments == 0 {
			t.Errorf("outsider %v: %s%v", outsider, r.Text(), s.Differences)
		}
		if names := must(servertest.Connect(t, source).ChildNames(ctx, "/")); len(names) != 2 {
			t.Errorf("the root has the children %v afterwards", names)
		}
	}
}

// tamper starts a proxy that passes each frame from the server through change, which returns nil to drop it.
func tamper(t *testing.T, upstream string, change func(frame []byte) []byte) string {
	return servertest.NewFrameProxy(t, upstream, func(*servertest.ProxyConn) servertest.Hooks {
		return servertest.Hooks{Reply: func(f servertest.Frame) []byte { return change(f.Body) }}
	}).Address()
}

func TestAServerThatAnswersDifferentlyIsCaught(t *testing.T) {
	t.Parallel()
	address, ctx := servertest.Standalone(t).Address(), t.Context()
	file := recordWith(t, address, func(proxy string) {
		c := servertest.Connect(t, proxy)
		must(c.Create(ctx, "/parent", nil, 0))
		must(c.Create(ctx, "/parent/child", make([]byte, 777), 0))
		_, _, _ = c.GetW(ctx, "/parent/child")
		must(c.ChildNames(ctx, "/parent"))
		_, _ = c.Set(ctx, "/parent/child", nil, 5)
		if err := c.Delete(ctx, "/parent/child", 0); err != nil {
			t.Fatal(err)
		}
	})
	replace := func(from, to string) func([]byte) []byte {
		return func(frame []byte) []byte { return bytes.Replace(frame, []byte(from), []byte(to), 1) }
	}
	for want, change := range map[string]func([]byte) []byte{
		"setData /parent/child: expected error -103": replace("\xff\xff\xff\x99", "\xff\xff\xff\x9b"),
		`including the unexpected "other"`:           replace("\x05child", "\x05other"),
		"watch /parent/child: expected the event": func(frame []byte) []byte {
			if int32(binary.BigEndian.Uint32(frame)) == messages.XidWatchEvent {
				return nil
			}
			return frame
		},
		"getData /parent/child: expected the data": func(frame []byte) []byte {
			if len(frame) > 777 {
				frame[500]++
			}
			return frame
		},
		"getData /parent/child: expected {Version:0": func(frame []byte) []byte {
			if len(frame) > 777 {
				frame[len(frame)-wire.StatBytes+35]++
			}
			return frame
		},
	} {
		r := must(play(t, settings(tamper(t, address, change)), file))
		if r.Wrong != 1 || !strings.Contains(r.Messages[0].Text, want) {
			t.Errorf("got %v, want %s", r.Messages, want)
		}
	}
}

const header = `{"format":"troupe-recording","version":1}` + "\n"

// script builds a recording in which each request is answered before the next one. A line has a session and further JSON fields.
func script(lines ...string) string {
	file := header
	for i, line := range lines {
		session, fields, _ := strings.Cut(line, " ")
		if !strings.HasPrefix(fields, `"type"`) {
			fields = fmt.Sprintf(`"type":"request","zxid":%d,%s`, i+1, fields)
		}
		file += fmt.Sprintf(`{"session":%q,"at_us":%d,"answered_us":%d,%s}`+"\n", session, 10*i+1, 10*i+2, fields)
	}
	return file
}

func TestExpiryContainersAndRefusedRequests(t *testing.T) {
	address := servertest.Standalone(t).Address()
	cfg := settings(address)
	cfg.Keep, cfg.Speed = true, 1
	r := must(play(t, cfg, script(
		`a "type":"connect","timeout_ms":30000`,
		`a "op":"createContainer","path":"/locks","mode":4,"created":"/locks"`,
		`a "op":"create","path":"/locks/l-","mode":3,"created":"/locks/l-0000000041"`,
		`b "op":"exists","path":"/locks/l-0000000041","watch":true,"stat":{"ephemeral":true}`,
		`a "type":"disconnect"`,
		`b "op":"getChildren","path":"/locks"`,
		`b "op":"exists","path":"/locks","code":-101`,
		`b "op":"setData","path":"/old","version":17,"size":3,"stat":{"version":18,"size":3}`,
		`b "op":"getData","path":"/private","code":-102`,
		`b "op":"delete","path":"/../zookeeper"`,
		`b "op":"reconfig"`,
	)))
	if s := r.Replay; r.Wrong > 0 || r.Answers != 6 || s.Expired != 1 || s.Adjustments != 1 || s.Events != 1 || len(s.Skipped) != 3 {
		t.Errorf("%s%v", r.Text(), s.Differences)
	}
	if _, err := play(t, settings(address), script(`a "op":"sync","path":"/"`)); !errors.Is(err, messages.ErrNodeExists) {
		t.Errorf("an existing root gives %v", err)
	}
	if stat := must(servertest.Connect(t, address).Exists(t.Context(), "/replay/old")); stat.Version != 1 || stat.DataLength != 3 {
		t.Errorf("got %+v", stat)
	}
}

// The delete and the close overlap in the recording, and the delete also waits for earlier requests of its session.
func TestClosingDoesNotPreemptTheDeletionOfAnEphemeralNode(t *testing.T) {
	lines := []string{`a "op":"create","path":"/e","mode":1,"created":"/e"`}
	for range 50 {
		lines = append(lines, `b "op":"sync","path":"/"`)
	}
	file := script(append(lines, `b "op":"delete","path":"/e","version":-1`)...) +
		`{"type":"request","session":"a","at_us":5,"answered_us":9000,"zxid":900,"op":"closeSession"}` + "\n"
	if r := must(play(t, settings(servertest.Standalone(t).Address()), file)); r.Wrong > 0 || r.Answers != 53 {
		t.Errorf("%s%v", r.Text(), r.Replay.Differences)
	}
}

func TestInvalidRecordingsFailBeforeConnecting(t *testing.T) {
	for file, want := range map[string]string{
		"{}\n":                               "not a recording",
		strings.Replace(header, "1", "2", 1): "format version 2",
		header:                               "no requests",
		header + "damaged\n":                 "line 2",
		script(`a "op":"create","size":-1`):  "data size",
	} {
		if _, err := play(t, Config{Progress: screen.NewProgress(nil)}, file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %s", file, err, want)
		}
	}
}
