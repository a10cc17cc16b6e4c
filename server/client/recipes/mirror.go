package recipes

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	// maxDirtyPaths is the number of changed paths above which a mirror forgets them and reads everything again.
	maxDirtyPaths = 1 << 16
	// The backoff after a read that failed for a reason other than a lost connection or session.
	minMirrorBackoff = 100 * time.Millisecond
	maxMirrorBackoff = 10 * time.Second
)

// A mirrorSource is the Value or Cache whose copy a mirror maintains.
type mirrorSource interface {
	// read reads the changed paths, or everything if changed is nil. The mirror calls publish with its mutex held.
	read(ctx context.Context, session *client.Client, changed []string) (publish func(), err error)
	// poll returns paths that differ from the copy, which the watch may have missed; see watch.go. It runs concurrently with read.
	poll(ctx context.Context, session *client.Client) (changed []string)
}

// A mirror keeps a local copy of a node or a subtree up to date, for Value and Cache. Two goroutines record which paths have changed, from
// the watch and from polls, and a third reads them. A disconnect is therefore noticed even while a read is waiting for the connection.
type mirror struct {
	conn   *client.Conn
	path   string
	source mirrorSource
	ctx    context.Context // ends when the mirror stops
	cancel context.CancelCauseFunc
	wg     sync.WaitGroup
	work   chan struct{} // holds a token after dirty or resync has changed
	loaded chan struct{} // closed after the first complete read

	mu        sync.RWMutex // also guards the copy in the Value or Cache
	dirty     map[string]struct{}
	resync    bool // everything must be read again
	gap       bool // the connection was lost after the last read started
	connected bool
	readOnly  bool           // a read-only server has answered a read since the last sync
	session   *client.Client // of the last read that was published
	zxid      messages.Zxid  // the copy is no newer than this
	stale     bool           // use isStale
	err       error          // why the last read failed or the mirror has stopped
	changed   chan struct{}  // closed and replaced when the copy, stale or err changes
}

// start starts the goroutines and waits for the first complete read. It stops them again if it returns an error.
func (m *mirror) start(ctx context.Context, conn *client.Conn, path string, o client.WatchOptions, source mirrorSource) error {
	m.conn, m.path, m.source, m.stale = conn, path, source, true
	m.work, m.loaded, m.changed = make(chan struct{}, 1), make(chan struct{}), make(chan struct{})
	m.ctx, m.cancel = context.WithCancelCause(conn.Context())
	m.wg.Go(func() { m.watch(o) })
	m.wg.Go(m.readChanges)
	m.wg.Go(m.poll)
	var err error
	select {
	case <-m.loaded:
		return nil
	case <-m.ctx.Done():
		err = context.Cause(m.ctx)
	case <-ctx.Done():
		err = ctx.Err()
	}
	m.stop()
	return err
}

func (m *mirror) stop() {
	m.cancel(client.ErrClosed)
	m.wg.Wait()
}

// watch records the changes that the server reports.
func (m *mirror) watch(o client.WatchOptions) {
	for change, err := range m.conn.Watch(m.ctx, m.path, o) {
		m.mu.Lock()
		switch {
		case err != nil:
			m.cancel(err)
			m.connected = false
			m.setStatus(true, context.Cause(m.ctx))
		case change.Type == client.Disconnected:
			m.connected, m.gap = false, true
			m.setStatus(true, m.err)
		case change.Type == client.Resync, len(m.dirty) >= maxDirtyPaths:
			m.connected, m.resync, m.dirty = true, true, nil
		default:
			m.markDirty(change.Path)
		}
		m.mu.Unlock()
		wakeUp(m.work)
	}
}

// poll records the changes that the server does not report.
func (m *mirror) poll() {
	for {
		session, err := m.conn.Session(m.ctx)
		if err != nil || sleepFor(m.ctx, pollInterval(session)) != nil {
			return
		}
		m.mu.RLock()
		session, stale := m.session, m.isStale()
		m.mu.RUnlock()
		if stale {
			continue // everything is read again before the copy counts as current
		}
		changed := m.source.poll(m.ctx, session)
		m.mu.Lock()
		for _, path := range changed {
			m.markDirty(path)
		}
		m.mu.Unlock()
		wakeUp(m.work)
	}
}

// markDirty records a changed path. The caller must hold m.mu.
func (m *mirror) markDirty(path string) {
	if m.dirty == nil {
		m.dirty = map[string]struct{}{}
	}
	m.dirty[path] = struct{}{}
}

// readChanges reads the recorded changes until the mirror stops.
func (m *mirror) readChanges() {
	var synced *client.Client // the session of the last successful read; nil after a failure
	backoff := minMirrorBackoff
	for m.ctx.Err() == nil {
		changed, ok := m.takeChanges()
		if !ok {
			select {
			case <-m.work:
			case <-m.ctx.Done():
			}
			continue
		}
		session, err := m.conn.Session(m.ctx)
		if err == nil {
			if session != synced {
				changed = nil
			}
			err = m.refresh(session, changed)
		}
		if err == nil {
			synced, backoff = session, minMirrorBackoff
			continue
		}
		synced = nil
		if m.ctx.Err() != nil || errors.Is(err, client.ErrSessionExpired) || session != nil && session.Err() != nil {
			continue // the watch reports Resync on the next session
		}
		m.fail(err)
		select {
		case <-time.After(backoff):
		case <-m.ctx.Done():
		}
		backoff = min(2*backoff, maxMirrorBackoff)
	}
}

// takeChanges returns the paths to read, or nil for all of them. It returns false if there is nothing to read now.
func (m *mirror) takeChanges() (changed []string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.connected || !m.resync && len(m.dirty) == 0 {
		return nil, false
	}
	if !m.resync {
		changed = slices.Collect(maps.Keys(m.dirty))
	}
	m.resync, m.gap, m.dirty = false, false, nil
	return changed, true
}

// refresh reads the changed paths, or everything if changed is nil, and publishes the result.
func (m *mirror) refresh(session *client.Client, changed []string) error {
	readOnly := m.readOnly
	if changed == nil {
		// The server may lag behind the previous one, and the copy must not go back in time. A read-only server cannot catch up.
		err := session.Sync(m.ctx, m.path)
		if readOnly = errors.Is(err, client.ErrNotReadOnly); err != nil && !readOnly {
			return err
		}
	}
	behind := session.LastZxid() < m.zxid // decided now, because the session can move to a server with a quorum during the read
	publish, err := m.source.read(m.ctx, session, changed)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.ctx.Err(); err != nil {
		return err
	}
	m.readOnly = readOnly || session.State() == client.StateConnectedReadOnly
	if !m.readOnly || !behind {
		publish()
		m.session, m.zxid = session, session.LastZxid()
	}
	m.setStatus(m.gap || m.readOnly, nil)
	if !m.gap && !m.isLoaded() {
		close(m.loaded)
	}
	return nil
}

// isStale reports whether the copy may be outdated. It checks the session's clock, because after a pause of the process the caller can run
// before the watch reports the disconnect. The caller must hold m.mu.
func (m *mirror) isStale() bool { return m.stale || m.session.Err() != nil }

func (m *mirror) isLoaded() bool {
	select {
	case <-m.loaded:
		return true
	default:
		return false
	}
}

// fail handles an error that a new connection would not resolve. Before the first complete read, it stops the mirror.
func (m *mirror) fail(err error) {
	if !m.isLoaded() {
		m.cancel(err)
		return
	}
	m.conn.Logger().Warn("failed to read watched nodes; keeping the previous data and retrying", "path", m.path, "error", err)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() == nil {
		m.resync = true
		m.setStatus(true, err)
	}
}

// setStatus sets stale and err, and wakes the consumers. The caller must hold m.mu.
func (m *mirror) setStatus(stale bool, err error) {
	m.stale, m.err = stale, err
	close(m.changed)
	m.changed = make(chan struct{})
}

// wait blocks until changed is closed. It returns an error if ctx ends or the mirror stops first.
func (m *mirror) wait(ctx context.Context, changed <-chan struct{}) error {
	select {
	case <-changed:
	case <-ctx.Done():
	case <-m.ctx.Done():
	}
	return m.ended(ctx)
}

// ended returns the error that ends a consumer's iterator, or nil.
func (m *mirror) ended(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return context.Cause(m.ctx)
}

// sameRevision reports whether two stats describe the same write to the same node. Versions cannot show this: they start at 0 again when a
// node is recreated, and they overflow.
func sameRevision(a, b client.Stat) bool { return a.Czxid == b.Czxid && a.Mzxid == b.Mzxid }

// pollNode returns the Stat of the node at path, and reports whether the node has been changed, deleted or made unreadable since a read
// returned known. The zero Stat stands for a missing node. After other errors it reports no difference, and the next poll tries again.
func pollNode(ctx context.Context, s *client.Client, path string, known client.Stat) (_ client.Stat, differs bool) {
	stat, err := s.Exists(ctx, path)
	if err == nil && stat.Aversion != known.Aversion { // before ZooKeeper 3.9, Exists may not check the ACL
		_, stat, err = s.Get(ctx, path)
	}
	return stat, errors.Is(err, client.ErrNoAuth) || ignoreNoNode(err) == nil && !sameRevision(stat, known)
}
