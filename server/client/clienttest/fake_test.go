package clienttest_test

import (
	"fmt"
	"slices"
	"testing"
)

// fakeTest stands in for a test in examples, and in tests that expect the kit to fail or skip.
type fakeTest struct {
	testing.TB
	cleanups []func()
}

// aborted is the panic value with which a fakeTest fails or skips.
type aborted string

func newFakeTest() *fakeTest { return &fakeTest{} }

func (*fakeTest) Helper()                  {}
func (f *fakeTest) Cleanup(cleanup func()) { f.cleanups = append(f.cleanups, cleanup) }
func (*fakeTest) Logf(format string, args ...any) {
	panic(aborted("log: " + fmt.Sprintf(format, args...)))
}
func (*fakeTest) Skipf(format string, args ...any) {
	panic(aborted("skip: " + fmt.Sprintf(format, args...)))
}
func (*fakeTest) Fatalf(format string, args ...any) {
	panic(aborted("fail: " + fmt.Sprintf(format, args...)))
}
func (f *fakeTest) Errorf(format string, args ...any) { f.Fatalf(format, args...) }

func (f *fakeTest) finish() {
	for _, cleanup := range slices.Backward(f.cleanups) {
		cleanup()
	}
}

// runFake runs body as a test of its own. It returns the message with which body failed or skipped, or "".
func runFake(body func(t testing.TB)) (message aborted) {
	t := newFakeTest()
	defer t.finish()
	defer func() {
		if r := recover(); r != nil {
			message = r.(aborted)
		}
	}()
	body(t)
	return ""
}
