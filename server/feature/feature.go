package feature

import (
	"cmp"
	"net/http"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Namespace is the prefix of the name of each of Troupe's own metrics.
const Namespace = "troupe"

// Parts are what a started feature adds to its server. Every field is optional.
type Parts struct {
	Stop    func()                 // is called once, while the actors and the data directory are available; shutdown waits for it
	Routes  []Route                // are served on the admin port and to operators on the client port
	Metrics []prometheus.Collector // are exported at /metrics and in support bundles
	// Findings returns this server's current problems for the status report. It is called concurrently and must not block.
	Findings func() []Finding
	// Finish is called once after Stop, when the server has closed its ports and its log, and before it unlocks the data directory.
	Finish func()
}

// Finding is a problem of one server. Every member's status report shows it after the name of that server.
type Finding struct {
	Code     string `json:"code"`     // an entry in catalog.yaml
	Degraded bool   `json:"degraded"` // false for a note, which does not change the verdict
	Text     string `json:"text"`     // one sentence without a period; it must not name a node, because no ACL is checked
	Next     string `json:"next"`     // the command to run next; if empty, Set.Findings takes it from the catalog
	// KeepsOut is a healthy member that cannot join because of this problem, or 0. The status does not blame that member.
	KeepsOut messages.ServerID `json:"keeps_out,omitempty"`
}

// Set holds the parts of a server's started features. The zero value is empty. A Set is safe for concurrent use.
type Set struct {
	mu     sync.Mutex
	parts  []Parts
	served bool // the admin server has read the routes
}

// Add adds a started feature. Like http.ServeMux.Handle, it panics on a mistake in the program.
func (s *Set) Add(p Parts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.served && len(p.Routes)+len(p.Metrics) > 0 {
		panic("a feature with routes or metrics must start before the admin server opens its ports")
	}
	for _, r := range p.Routes {
		if r.Need < access.Viewer && !r.Public {
			panic("the route " + r.Pattern + " requires no role: set Need")
		}
	}
	s.parts = append(s.parts, p)
}

func (s *Set) all() []Parts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.parts
}

// Stop calls Parts.Stop of all features, in the reverse order of their start.
func (s *Set) Stop() {
	for _, p := range slices.Backward(s.all()) {
		if p.Stop != nil {
			p.Stop()
		}
	}
}

// Finish calls Parts.Finish of the stopped features.
func (s *Set) Finish() {
	for _, p := range slices.Backward(s.all()) {
		if p.Finish != nil {
			p.Finish()
		}
	}
}

// Routes returns the routes of all features. After the first call, no feature can add routes or metrics.
func (s *Set) Routes() (all []Route) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.served = true
	for _, p := range s.parts {
		for _, r := range p.Routes {
			r.SameOrigin = r.SameOrigin || !strings.HasPrefix(r.Pattern, http.MethodGet+" ")
			all = append(all, r)
		}
	}
	return all
}

// Metrics returns the metrics of all features.
func (s *Set) Metrics() (all []prometheus.Collector) {
	for _, p := range s.all() {
		all = append(all, p.Metrics...)
	}
	return all
}

// Findings returns the current findings of all features. A feature that panics is reported as a finding.
func (s *Set) Findings() (all []Finding) {
	for _, p := range s.all() {
		if p.Findings != nil {
			all = append(all, findingsOrPanic(p.Findings)...)
		}
	}
	for i, f := range all {
		all[i].Next = cmp.Or(f.Next, KindOf(f.Code).Next)
	}
	return all
}

func findingsOrPanic(find func() []Finding) (findings []Finding) {
	defer func() {
		if recover() != nil { // the value is not reported, because it may name a node
			name := runtime.FuncForPC(reflect.ValueOf(find).Pointer()).Name()
			findings = []Finding{{
				Code: "feature_failed", Degraded: true, Text: "the status check " + path.Base(name) + " panicked",
			}}
		}
	}()
	return find()
}
