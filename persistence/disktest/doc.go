// Package disktest provides helpers for tests that need a disk. They create an in-memory file system, limit its free space, flip bits
// and check errors. Only tests import this package.
package disktest
