//go:build full

package recipes_test

import (
	"testing"

	"github.com/troupekeeper/troupe/server/client/recipes"
)

func TestSharedHoldersOfMutexTakeTurnsWithExclusiveOnes(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		c := f.dial()
		m := recipes.NewMutex(c.Conn, lockPath, opts...)
		one, two := f.hold(m.RLock), f.hold(m.TryRLock)
		// Other libraries depend on the end of the name, and servers on the reader's marker.
		f.wantName(one, lockPath, `(_c_[-0-9a-f]{36}-__READ__-lock-|[0-9a-f]{32}__rlock____lock__)\d{10}`)
		writer := f.enqueue(lockPath, m.Lock)
		late := f.enqueue(lockPath, m.RLock)
		f.release(two)
		f.blocked(c, writer.result)
		f.release(one)
		h := writer.granted()
		f.blocked(c, late.result)
		f.refused(m.TryRLock, recipes.ErrLocked)
		f.release(h)
		late.granted()
		f.refused(m.TryLock, recipes.ErrLocked)
	})
}
