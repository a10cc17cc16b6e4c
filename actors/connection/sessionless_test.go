package connection

import "testing"

// Above the limit, the oldest sessionless connection is evicted. A connection that has sent a request never is.
func TestOldestSessionlessConnIsEvicted(t *testing.T) {
	s := sessionlessConns{limit: 2}
	come := func() (next, oldest *sessionlessConn) {
		next = &sessionlessConn{all: &s.count}
		return next, s.add(next)
	}
	a, none := come()
	b, none2 := come()
	c, first := come()
	if none != nil || none2 != nil || first != a {
		t.Fatal("the third of two should replace the first")
	}
	a.leave()
	a.leave() // a second call has no effect
	b.leave()
	d, none := come()
	if none != nil {
		t.Fatal("there is room for two")
	}
	if _, oldest := come(); oldest != c {
		t.Fatal("the one that had asked for something stood in the way")
	}
	c.leave()
	d.leave()
	if n := s.count.Load(); n != 1 {
		t.Errorf("%d are left instead of one", n)
	}
	any := sessionlessConns{}
	for range 3 {
		if oldest := any.add(&sessionlessConn{all: &any.count}); oldest != nil {
			t.Error("somebody has to give way without a limit")
		}
	}
}
