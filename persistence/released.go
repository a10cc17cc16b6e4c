package persistence

import "github.com/troupekeeper/troupe/persistence/disk"

// Aliases that external programs use with server.Options and server.Embed.
type (
	// FS is a file system.
	//
	// Deprecated: use disk.FS.
	FS = disk.FS
	// OSFS is the operating system's file system.
	//
	// Deprecated: use disk.OSFS.
	OSFS = disk.OSFS
	// MemFS is an in-memory file system.
	//
	// Deprecated: use disk.MemFS.
	MemFS = disk.MemFS
)

// NewMemFS returns an empty in-memory file system.
//
// Deprecated: use disk.NewMemFS.
func NewMemFS() *MemFS { return disk.NewMemFS() }
