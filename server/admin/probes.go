package admin

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/prefer"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// probeRoutes returns the routes of the probes. Like /healthz, they are open to everyone, except for the routes that change state or
// list the hosts of all members.
func (a *Server) probeRoutes() []feature.Route {
	return []feature.Route{
		{Pattern: "GET /livez", Need: access.Nobody, Handler: a.probeHandler("livez", a.prober.Live)},
		{Pattern: "GET /readyz", Need: access.Nobody, Handler: a.probeHandler("readyz", a.prober.ReadyAndResponsive)},
		{Pattern: "GET /safe-to-stop", Need: access.Nobody, Handler: a.safeToStopRoute, Parameters: []string{"member", "wait", "verbose"}},
		{Pattern: "GET /restart", Need: access.Viewer, Handler: a.restartPlanRoute},
		{Pattern: "POST /restart", Need: access.Operator, SameOrigin: true, Handler: a.restartRoute,
			Parameters: []string{"member", "force"}},
		{Pattern: "POST /move-leader", Need: access.Operator, SameOrigin: true, Handler: a.moveLeaderRoute, Parameters: []string{"to"}},
	}
}

// probeHandler responds with 200 if all checks pass, and otherwise with 503 and the list of checks. ?verbose always includes the list.
func (a *Server) probeHandler(name string, find func() []probes.Check) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		checks := find()
		switch {
		case probes.Failed(checks):
			writeProbe(w, http.StatusServiceUnavailable, probes.Text(name, checks))
		case r.URL.Query().Has("verbose"):
			writeProbe(w, http.StatusOK, probes.Text(name, checks))
		default:
			writeProbe(w, http.StatusOK, "ok\n")
		}
	}
}

func writeProbe(w http.ResponseWriter, status int, text string) {
	feature.SetContentType(w, "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text))
}

const (
	// maxStopWait is how long a request may wait for a member to become safe to stop. It must be shorter than the port's write timeout.
	maxStopWait = 50 * time.Second
	// stopPollInterval is the time between two checks.
	stopPollInterval = 250 * time.Millisecond
)

// safeToStopRoute responds with 200 if a quorum stays in sync without this server, or without ?member=N. With ?wait=SECONDS it waits up
// to that long for the condition, which is useful in a pre-stop hook.
func (a *Server) safeToStopRoute(w http.ResponseWriter, r *http.Request) {
	id, err := a.memberOf(r.URL.Query())
	var wait time.Duration
	if text := r.URL.Query().Get("wait"); text != "" && err == nil {
		if wait, err = notation.DurationIn(text, time.Second); err != nil || wait < 0 || wait > maxStopWait {
			err = fmt.Errorf("invalid wait=%q: must be between 0 and %v seconds", text, maxStopWait.Seconds())
		}
	}
	if err != nil {
		writeProbe(w, http.StatusBadRequest, err.Error()+"\n")
		return
	}
	for begun := time.Now(); ; {
		if err = a.prober.CheckStop(id); err == nil {
			writeProbe(w, http.StatusOK, "ok\n")
			return
		}
		select {
		case <-time.After(min(stopPollInterval, wait)):
			if r.Context().Err() == nil && time.Since(begun) < wait {
				continue
			}
		case <-r.Context().Done():
		}
		writeProbe(w, http.StatusServiceUnavailable, err.Error()+"\n")
		return
	}
}

// memberOf returns the member that a request names, or this server if it names none.
func (a *Server) memberOf(query url.Values) (messages.ServerID, error) {
	self, text := a.env.Members.Self(), query.Get("member")
	if text == "" {
		return self, nil
	}
	var known []string
	for _, id := range a.env.Members.IDs() {
		one := strconv.Itoa(int(id))
		if one == text {
			return id, nil
		}
		known = append(known, one)
	}
	return 0, fmt.Errorf("unknown member=%q: the members are %s", text, strings.Join(known, ", "))
}

func (a *Server) restartPlanRoute(w http.ResponseWriter, r *http.Request) {
	plan := a.prober.Plan(r.Context())
	a.env.HoldLeader(r.Context(), plan.Leader, prefer.AfterPlan)
	a.writeJSON(w, http.StatusOK, plan)
}

// restartRoute restarts this server, or ?member=N. With ?force=true it restarts even if that interrupts writes.
func (a *Server) restartRoute(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	id, err := a.memberOf(query)
	force := false
	if err == nil {
		force, err = flag(query, "force")
	}
	if err != nil {
		failText(w, http.StatusBadRequest, err)
		return
	}
	err = a.prober.Restart(r.Context(), id, force)
	a.auditAs("restart")(r, err != nil)
	if err != nil {
		failText(w, http.StatusConflict, err)
		return
	}
	a.writeJSON(w, http.StatusAccepted, map[string]messages.ServerID{"restarting": id})
}

// moveLeaderRoute transfers leadership to ?to=N, or by default to the most up-to-date voter.
func (a *Server) moveLeaderRoute(w http.ResponseWriter, r *http.Request) {
	to, err := strconv.ParseUint("0"+r.URL.Query().Get("to"), 10, 8)
	if err != nil {
		http.Error(w, fmt.Sprintf("invalid server id to=%q", r.URL.Query().Get("to")), http.StatusBadRequest)
		return
	}
	moved, err := a.prober.MoveLeader(r.Context(), messages.ServerID(to))
	a.auditAs("move_leader")(r, err != nil)
	if err != nil {
		failText(w, http.StatusConflict, err)
		return
	}
	if r.URL.Query().Get("to") != "0" { // every release of troupe roll sends this to free the leader for its restart
		a.env.HoldLeader(r.Context(), moved.To, prefer.AfterMove)
	}
	a.writeJSON(w, http.StatusOK, moved)
}
