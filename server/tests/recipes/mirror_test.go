//go:build full

package recipes_test

import (
	"context"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
)

// mirrorFixture is a server with one client for a Value or Cache, and one that writes.
type mirrorFixture struct {
	t      *testing.T
	ctx    context.Context
	reader *clienttest.Client
	writer *client.Client
}

func newMirrorFixture(t *testing.T, o client.Options) *mirrorFixture {
	t.Helper()
	t.Parallel()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	t.Cleanup(cancel)
	ensemble := clienttest.Start(t, 1)
	o.Timeout = time.Minute
	f := &mirrorFixture{t: t, ctx: ctx, reader: ensemble.Dial(t, o)}
	var err error
	f.writer, err = ensemble.Dial(t, client.Options{Timeout: time.Minute}).Conn.Session(ctx)
	f.check(err)
	return f
}

func (f *mirrorFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// write applies the operations in one transaction.
func (f *mirrorFixture) write(ops ...client.Op) {
	f.t.Helper()
	_, err := f.writer.Multi(f.ctx, ops...)
	f.check(err)
}

// disconnect breaks the reader's connection, and prevents a new one until Heal is called. The session survives.
func (f *mirrorFixture) disconnect() {
	f.t.Helper()
	session, err := f.reader.Conn.Session(f.ctx)
	f.check(err)
	f.reader.Partition()
	session.DropConnection()
}

func opCreate(path, data string) client.Op {
	return client.CreateOp(path, []byte(data), client.CreateOptions{})
}

func opSet(path, data string) client.Op { return client.SetOp(path, []byte(data), client.AnyVersion) }

func opDelete(path string) client.Op { return client.DeleteOp(path, client.AnyVersion) }
