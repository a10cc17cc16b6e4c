//go:build darwin || freebsd

package disk

// identifier returns a function that looks up a name.
func identifier(name string) func() (id fileID, size int64, err error) {
	return func() (fileID, int64, error) { return identifyByStat(name) }
}
