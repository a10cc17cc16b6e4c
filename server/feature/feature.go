package feature

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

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

// Route is an admin route. The admin server authorizes each request before it calls the handler.
//
// While no login is configured, anyone who can reach the admin port has the viewer role, and the owner needs no role. The owner is root or
// the server's own user on this machine.
type Route struct {
	Pattern    string      // an http.ServeMux pattern
	Need       access.Role // for a feature, at least access.Viewer
	Always     bool        // the owner needs the role too, unless the ACL of / grants it all permissions
	Data       bool        // see access.Rule.Data
	Summary    bool        // see access.Rule.Summary
	SameOrigin bool        // cross-origin requests are rejected; for a feature, implied unless the pattern's method is GET
	Parameters []string    // the allowed query parameters; nil allows none in a POST and all in other requests
	Handler    http.HandlerFunc

	RuleFor func(*http.Request) access.Rule                             // if set, it replaces Need, Always, Data and Summary
	Reject  func(http.ResponseWriter, *http.Request, *access.Rejection) // if nil, rejections are sent as plain text
}

// Finding is a problem of one server. Every member's status report shows it after the name of that server.
type Finding struct {
	Code     string `json:"code"`     // an entry in the catalog of package finding
	Degraded bool   `json:"degraded"` // false for a note, which does not change the verdict
	Text     string `json:"text"`     // one sentence without a period; it must not name a node, because no ACL is checked
	Next     string `json:"next"`     // the command to run next; if empty, FindingsOf takes it from the catalog
	// KeepsOut is a healthy member that cannot join because of this problem, or 0. The status does not blame that member.
	KeepsOut messages.ServerID `json:"keeps_out,omitempty"`
}

// Set holds the routes, metrics and findings of a server's features. The zero value is empty. A Set is safe for concurrent use.
// It has no exported methods, because other programs can reach it through command.Environment.
type Set struct {
	mu       sync.Mutex
	routes   []Route
	metrics  []prometheus.Collector
	findings []func() []Finding
	finishes []func()
	served   bool // the admin server has read the routes
}

// Start starts the features of a list in order and adds their parts to s. The returned function stops them in reverse order and may be
// called more than once. If a feature fails to start, Start stops the earlier ones and returns the error.
func Start[E any](s *Set, env E, list []func(E) (Parts, error)) (stop func(), err error) {
	var started []Parts
	stop = sync.OnceFunc(func() {
		for _, p := range slices.Backward(started) {
			if p.Stop != nil {
				p.Stop()
			}
		}
	})
	for _, start := range list {
		p, err := start(env)
		if err == nil {
			started = append(started, p)
			err = s.add(p)
		}
		if err != nil {
			stop()
			return nil, err
		}
	}
	return stop, nil
}

func (s *Set) add(p Parts) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.Finish != nil {
		s.finishes = append(s.finishes, p.Finish)
	}
	if s.served && len(p.Routes)+len(p.Metrics) > 0 {
		return errors.New("start a feature: a feature with routes or metrics must precede the admin server in the list")
	}
	for _, r := range p.Routes {
		if r.Need < access.Viewer {
			return fmt.Errorf("start a feature: the route %s requires no role: set Need", r.Pattern)
		}
		r.SameOrigin = r.SameOrigin || !strings.HasPrefix(r.Pattern, http.MethodGet+" ")
		s.routes = append(s.routes, r)
	}
	s.metrics = append(s.metrics, p.Metrics...)
	if p.Findings != nil {
		s.findings = append(s.findings, p.Findings)
	}
	return nil
}

// Finish calls Parts.Finish of the stopped features.
func Finish(s *Set) {
	s.mu.Lock()
	finishes := s.finishes
	s.mu.Unlock()
	for _, finish := range slices.Backward(finishes) {
		finish()
	}
}

// RoutesOf returns the routes of all features. After the first call, a feature with routes or metrics fails to start.
func RoutesOf(s *Set) []Route {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.served = true
	return s.routes
}

// MetricsOf returns the metrics of all features.
func MetricsOf(s *Set) []prometheus.Collector {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.metrics
}

// FindingsOf returns the current findings of all features. A feature that panics is reported as a finding.
func FindingsOf(s *Set) (all []Finding) {
	s.mu.Lock()
	sources := s.findings
	s.mu.Unlock()
	for _, find := range sources {
		all = append(all, findingsOrPanic(find)...)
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

// SetContentType sets the type of a response, and forbids clients to guess another type or to cache the response.
func SetContentType(w http.ResponseWriter, contentType string) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
}

// WriteJSON sends a route's JSON response. It logs a failure to encode the response.
func WriteJSON(log *zerolog.Logger, w http.ResponseWriter, status int, response any) {
	body, err := json.Marshal(response)
	if err != nil {
		log.Error().Err(err).Msg("failed to encode a response as JSON")
		http.Error(w, "failed to encode the response; see the server log", http.StatusInternalServerError)
		return
	}
	SetContentType(w, "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(append(body, '\n'))
}
