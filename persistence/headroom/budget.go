package headroom

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/messages/text"
)

// ErrInsufficient reports that an operation was refused because the process has too little memory for it.
var ErrInsufficient = errors.New("not enough memory")

// Budget divides the free memory among the operations that build a second tree. It is safe for concurrent use.
type Budget struct {
	// Free returns the bytes that can still be allocated, so it accounts for the trees that have been built.
	Free func() int64

	mu      sync.Mutex
	pending int64 // bytes that claims have reserved, and may not have allocated yet
}

// Process is the budget of this process.
var Process = &Budget{Free: ForTree}

// Claim is one operation's share of a Budget. The operation must call Release when it has allocated the memory, or has failed.
type Claim struct {
	Budget *Budget

	pending int64
	unused  int64 // the part of pending that Reserve has not handed out
}

// claimStep is the number of bytes that a claim reserves in advance, because measuring the free memory reads several files.
const claimStep = 2 << 20

// Reserve returns ErrInsufficient unless that many more bytes can be allocated. The bytes of earlier calls must have been allocated. It
// collects garbage only if they do not fit otherwise, because a busy process can wait many seconds for a collection.
func (c *Claim) Reserve(bytes int64) error {
	if bytes <= c.unused {
		c.unused -= max(bytes, 0)
		return nil
	}
	c.Release()
	need := bytes + claimStep
	free, ok := c.Budget.take(need)
	if !ok {
		runtime.GC()
		free, ok = c.Budget.take(need)
	}
	if !ok {
		return fmt.Errorf("%w: at least %s more is needed, and %s is available", ErrInsufficient,
			text.FormatSize(need), text.FormatSize(free))
	}
	c.pending = need
	c.unused = claimStep
	return nil
}

// Release ends the reservation. The claim can be used again.
func (c *Claim) Release() {
	c.Budget.mu.Lock()
	defer c.Budget.mu.Unlock()
	c.Budget.pending -= c.pending
	c.pending = 0
	c.unused = 0
}

func (b *Budget) take(bytes int64) (free int64, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	free = max(b.Free()-b.pending, 0)
	if bytes > free {
		return free, false
	}
	b.pending += bytes
	return free, true
}

// ForTree returns the bytes that another tree may take in this process. A twentieth of the system's limit is left for the binary and the
// kernel. Garbage, such as a replaced tree, counts as live until it is collected.
func ForTree() int64 {
	return availableMemory(os.DirFS("/"), System()/20*19, readRuntimeMemory())
}

// runtimeMemory is the memory that this process has obtained from the system, in bytes. live includes stacks and metadata.
type runtimeMemory struct{ live, reusable int64 }

func readRuntimeMemory() runtimeMemory {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(samples)
	held := int64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
	free := int64(samples[2].Value.Uint64())
	return runtimeMemory{live: held - free, reusable: free}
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
