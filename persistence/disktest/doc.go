// Package disktest provides helpers for tests that need a disk. They create an in-memory file system, limit its free space, flip bits
// and check errors. FaultFS wraps any file system to fail selected operations, trace them, or simulate a power failure after a number of
// changes. Only tests and test kits import this package.
package disktest
