package restore

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"os"
	"runtime"
	"runtime/metrics"
	"strings"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/memory"
)

// LoadUpload builds the tree of an uploaded backup that is stored in a temporary file. A small compressed file can expand to any size,
// so LoadUpload fails as soon as the contents exceed the available memory.
func LoadUpload(fsys disk.FS, name string) (*tree.Tree, file.Info, error) {
	return loadCollecting(fsys, name, memoryForTree)
}

// loadCollecting collects garbage only if the tree does not fit otherwise, because a busy process can wait many seconds for a collection.
func loadCollecting(fsys disk.FS, name string, available func() int64) (*tree.Tree, file.Info, error) {
	t, info, err := loadWithin(fsys, name, available())
	if err != nil && statusOf(err) == http.StatusInsufficientStorage {
		runtime.GC()
		return loadWithin(fsys, name, available())
	}
	return t, info, err
}

// memoryForTree returns the bytes that another tree may take in this process. A twentieth of the system's limit is left for the runtime.
// Garbage, such as a replaced tree, counts as live until it is collected.
func memoryForTree() int64 {
	return availableMemory(os.DirFS("/"), memory.System()/20*19, readRuntimeMemory())
}

func loadWithin(fsys disk.FS, name string, bytes int64) (*tree.Tree, file.Info, error) {
	r, err := file.Open(fsys, name)
	if err != nil {
		return nil, file.Info{}, problem(http.StatusBadRequest, AboutSent(err, name))
	}
	r.Limit(bytes)
	t, info, err := r.Tree(name, nil)
	switch {
	case errors.Is(err, snapshot.ErrTooLarge):
		err = problem(http.StatusInsufficientStorage, fmt.Errorf("%w, which is the memory available to this server: free up or add memory",
			AboutSent(err, name)))
	case err != nil:
		err = problem(http.StatusBadRequest, AboutSent(err, name))
	}
	return t, info, err
}

// runtimeMemory is the memory that this process has obtained from the system, in bytes.
type runtimeMemory struct{ live, reusable int64 }

func readRuntimeMemory() runtimeMemory {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/objects:bytes"},
	}
	metrics.Read(samples)
	held, live := int64(samples[0].Value.Uint64()-samples[1].Value.Uint64()), int64(samples[2].Value.Uint64())
	return runtimeMemory{live: live, reusable: max(held-live, 0)}
}

// availableMemory estimates how many more bytes this process can use, given the machine's free memory and the system's limit, if any.
// It returns math.MaxInt64 on a system that reports neither. GOMEMLIMIT is ignored, because a process can exceed it.
func availableMemory(root fs.FS, limit int64, own runtimeMemory) int64 {
	available := int64(math.MaxInt64)
	text, _ := fs.ReadFile(root, "proc/meminfo") // exists only on Linux
	for line := range strings.Lines(string(text)) {
		var kib int64
		if _, err := fmt.Sscanf(line, "MemAvailable: %d kB", &kib); err == nil {
			available = kib<<10 + own.reusable
		}
	}
	if limit > 0 {
		available = min(available, max(limit-own.live, 0))
	}
	return available
}
