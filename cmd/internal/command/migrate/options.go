package migrate

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Default values for Options.
const (
	DefaultRate         = 1000
	DefaultPatience     = 2 * time.Minute
	defaultRecheckDelay = time.Second
)

// Options specify what is compared and how.
type Options struct {
	A, B   client.Options // connection options; a chroot becomes the root of the tree
	Path   string         // node to start at; "" means the root
	What   What           // 0 means Everything
	Ignore []string       // paths of subtrees that may differ; the component * matches any name
	Rate   int            // nodes per second on each side; 0 means unlimited. Every 16 KiB of data counts as one more node
	Limit  int64          // number of differences after which Run stops; 0 means no limit
	From   *Position      // position to resume from; nil starts at the beginning
	// Patience is how long a service may be unreachable before the walk fails. Zero means DefaultPatience.
	Patience time.Duration

	Found    func(Finding)       // called for each finding
	Progress func(Progress)      // called several times per second; may be nil
	Lost     func(string, error) // called with "A" or "B" when that side's connection is lost; may be nil

	recheckDelay time.Duration // delay before re-reading a node that differs
}

// Progress describes how far a walk has come.
type Progress struct {
	Counts
	Done float64       // estimated fraction completed, from 0 to 1
	Took time.Duration // duration of this run, excluding earlier ones
}

// Check validates the options without contacting a service.
func (o Options) Check() error {
	_, err := o.complete()
	return err
}

func (o Options) complete() (Options, error) {
	o.Path = cmp.Or(o.Path, messages.RootPath)
	o.What = cmp.Or(o.What, Everything)
	o.recheckDelay = cmp.Or(o.recheckDelay, defaultRecheckDelay)
	o.Patience = cmp.Or(o.Patience, DefaultPatience)
	if o.Found == nil {
		o.Found = func(Finding) {}
	}
	if o.Progress == nil {
		o.Progress = func(Progress) {}
	}
	if o.Lost == nil {
		o.Lost = func(string, error) {}
	}
	for _, path := range append([]string{o.Path}, o.Ignore...) {
		if !messages.ValidPath(path) {
			return o, fmt.Errorf("invalid path %q: it must start with / and must not end with /", path)
		}
	}
	if o.Rate < 0 || o.Limit < 0 {
		return o, errors.New("rate and limit must not be negative")
	}
	return o, nil
}

// exempt returns the rules for paths relative to the walk's root. The rules for each service's internal nodes apply if at least one
// side has no chroot.
func (o *Options) exempt() []exempt {
	var all []exempt
	for _, chroot := range []string{o.A.Chroot, o.B.Chroot} {
		if chroot == "" || chroot == messages.RootPath {
			all = append(all, mustDiffer...)
			break
		}
	}
	for _, path := range o.Ignore {
		all = append(all, ignorePath(path))
	}
	return all
}
