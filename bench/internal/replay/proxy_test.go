//go:build full && unix

package replay

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func serve(t *testing.T, p *Proxy) (address string, stop func()) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	ctx, cancel := context.WithCancel(t.Context())
	var served sync.WaitGroup
	served.Go(func() { p.Serve(ctx, listener) })
	stop = func() { cancel(); served.Wait() }
	t.Cleanup(stop)
	return listener.Addr().String(), stop
}

func entries(t *testing.T, file []byte) (all []*Entry) {
	t.Helper()
	if err := Read(bytes.NewReader(file), func(e *Entry) error { all = append(all, e); return nil }); err != nil {
		t.Fatal(err)
	}
	return all
}

type raw string

func (r raw) Append(dst []byte) []byte { return append(dst, r...) }

func TestRecordingHasNoValuesOrCredentials(t *testing.T) {
	var file bytes.Buffer
	address, stop := serve(t, must(NewProxy([]string{servertest.Standalone(t).Address()}, &file)))
	ctx, secret := t.Context(), []byte("SECRET")
	options := client.Options{Servers: []string{address}, Auth: []client.Auth{{Scheme: "digest", Auth: []byte("SECRET:SECRET")}}}
	c := must(client.Connect(ctx, options))
	_, password := c.Session()
	acl := []messages.ACL{
		{Perms: 31, ID: messages.Identity{Scheme: "auth"}}, {Perms: 1, ID: messages.Identity{Scheme: "digest", ID: "u:SECRET"}},
	}
	must(c.CreateWith(ctx, "/a", secret, client.CreateOptions{ACL: acl}))
	must(c.Multi(ctx, client.CreateOp("/a/b", secret, client.CreateOptions{ACL: acl}), client.SetOp("/a", secret, 0)))
	must(c.MultiRead(ctx, client.GetOp("/a")))
	must(c.SetACL(ctx, "/a", acl, -1))
	must(c.WhoAmI(ctx))
	if data, _, err := c.Get(ctx, "/a"); err != nil || !bytes.Equal(data, secret) {
		t.Fatalf("got %q, %v", data, err)
	}
	if _, _, err := c.ACL(ctx, "/a"); err != nil {
		t.Fatal(err)
	}
	<-c.Send(messages.OpPut, &jute.PutRequest{Path: "/p", Data: secret, ACL: acl}).Done
	<-c.Send(messages.OpReconfig, &jute.ReconfigRequest{Joining: "SECRET"}).Done
	c.Abandon()
	// The server may close the connection after each of these.
	for _, op := range []messages.OpCode{messages.OpSASL, messages.OpSetData, 4711} {
		c = must(client.Connect(ctx, options))
		<-c.Send(op, raw("\x00\x00\x00\x06SECRET")).Done
		c.Abandon()
	}
	stop()
	for _, leak := range []string{"SECRET", base64.StdEncoding.EncodeToString(secret), base64.StdEncoding.EncodeToString(password)} {
		if strings.Contains(file.String(), leak) {
			t.Errorf("the recording contains %q:\n%s", leak, &file)
		}
	}
	var names []string
	for _, e := range entries(t, file.Bytes()) {
		if e.Type == Request {
			names = append(names, e.Name)
		}
	}
	got := strings.Join(names, " ")
	if !strings.Contains(got, "multi multiRead setACL whoAmI getData getACL put reconfig") || !strings.Contains(got, "op4711") {
		t.Errorf("recorded %s", got)
	}
}

func TestFailoverFourLetterWordsAndResumedSessions(t *testing.T) {
	down := must(net.Listen("tcp", "127.0.0.1:0"))
	_ = down.Close()
	var file bytes.Buffer
	address, stop := serve(t, must(NewProxy([]string{down.Addr().String(), servertest.Standalone(t).Address()}, &file)))
	if reply := must(client.FourLetterWord(t.Context(), address, "srvr")); !strings.Contains(reply, "Mode: ") {
		t.Errorf("srvr: %q", reply)
	}
	first := must(client.Connect(t.Context(), client.Options{Servers: []string{address}}))
	id, password := first.Session()
	first.Abandon()
	second := must(client.Connect(t.Context(), client.Options{Servers: []string{address}, Session: id, Password: password}))
	if err := second.Close(); err != nil {
		t.Fatal(err)
	}
	stop()
	var resumed []bool
	for _, e := range entries(t, file.Bytes()) {
		if e.Type == Connect && e.Session == sessionName(id) {
			resumed = append(resumed, e.Resumed)
		}
	}
	if len(resumed) != 2 || resumed[0] || !resumed[1] {
		t.Errorf("got:\n%s", &file)
	}
	if cut := entries(t, file.Bytes()[:file.Len()-3]); cut[len(cut)-1].Type == End {
		t.Error("an incomplete line was read")
	}
}

func TestOtherProtocolsPassUnchanged(t *testing.T) {
	echo := must(net.Listen("tcp", "127.0.0.1:0"))
	defer func() { _ = echo.Close() }()
	go func() {
		conn := must(echo.Accept())
		must(conn.Write(must(io.ReadAll(conn))))
		_ = conn.Close()
	}()
	p := must(NewProxy([]string{echo.Addr().String()}, io.Discard))
	address, _ := serve(t, p)
	conn, sent := must(net.Dial("tcp", address)), bytes.Repeat([]byte{tlsHandshake, 3, 1, 0, 7}, 50_000)
	defer func() { _ = conn.Close() }()
	must(conn.Write(sent))
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if got := must(io.ReadAll(conn)); !bytes.Equal(got, sent) || p.Status().TLS != 1 {
		t.Errorf("got %d of %d bytes, status %+v", len(got), len(sent), p.Status())
	}
}

// A troubledFile accepts the header, and calls trouble before each later write.
type troubledFile struct {
	bytes.Buffer
	trouble func() error
}

func (f *troubledFile) Write(b []byte) (int, error) {
	if f.Len() > 0 {
		if err := f.trouble(); err != nil {
			return 0, err
		}
	}
	return f.Buffer.Write(b)
}

func TestTrafficContinuesWhenTheFileStallsOrFails(t *testing.T) {
	upstream := servertest.Standalone(t).Address()
	for _, failure := range []error{nil, syscall.ENOSPC} {
		release := make(chan struct{})
		file := &troubledFile{trouble: func() error {
			if failure == nil {
				<-release
			}
			return failure
		}}
		p := must(NewProxy([]string{upstream}, file))
		p.journal.limit = 2000
		address, stop := serve(t, p)
		c := must(client.Connect(t.Context(), client.Options{Servers: []string{address}}))
		for range 100 {
			must(c.Exists(t.Context(), "/"))
		}
		c.Abandon()
		close(release)
		stop()
		if s := p.Status(); !errors.Is(s.WriteErr, failure) || failure == nil && (s.Dropped == 0 || !strings.Contains(file.String(), `"gap"`)) {
			t.Errorf("%v: status %+v, file:\n%s", failure, s, file)
		}
	}
}
