package probes

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/prefer"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// probeHandler responds with 200 if all checks pass, and otherwise with 503 and the list of checks. ?verbose always includes the list.
func probeHandler(name string, find func() []Check) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		checks := find()
		switch {
		case Failed(checks):
			writeProbe(w, http.StatusServiceUnavailable, Text(name, checks))
		case r.URL.Query().Has("verbose"):
			writeProbe(w, http.StatusOK, Text(name, checks))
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
func (p *Prober) safeToStopRoute(w http.ResponseWriter, r *http.Request) {
	id, err := p.memberOf(r.URL.Query().Get("member"))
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
		if err = p.CheckStop(id); err == nil {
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
func (p *Prober) memberOf(text string) (messages.ServerID, error) {
	if text == "" {
		return p.env.Members.Self(), nil
	}
	var known []string
	for _, id := range p.env.Members.IDs() {
		one := strconv.Itoa(int(id))
		if one == text {
			return id, nil
		}
		known = append(known, one)
	}
	return 0, fmt.Errorf("unknown member=%q: the members are %s", text, strings.Join(known, ", "))
}

var (
	// GetPlan returns the plan of a rolling restart.
	GetPlan = adminport.Endpoint[adminport.None, *Plan]{Pattern: "GET /restart"}
	// RestartMember restarts a member.
	RestartMember = adminport.Endpoint[RestartRequest, Restarting]{Pattern: "POST /restart", Status: http.StatusAccepted}
	// TransferLeadership moves the leadership to another voter.
	TransferLeadership = adminport.Endpoint[TransferRequest, Move]{Pattern: "POST /move-leader"}
)

// RestartRequest is the request of RestartMember.
type RestartRequest struct {
	Member string `param:"member"`             // a server id; by default, the server that receives the request
	Force  bool   `param:"force" empty:"true"` // restart even if that interrupts writes
}

// Restarting is the response of RestartMember.
type Restarting struct {
	Member messages.ServerID `json:"restarting"`
}

// TransferRequest is the request of TransferLeadership.
type TransferRequest struct {
	To *messages.ServerID `param:"to" empty:""` // nil or 0 selects the most up-to-date voter
}

func (p *Prober) planRoute(c *feature.Call, _ adminport.None) (*Plan, error) {
	plan := p.Plan(c.Context())
	prefer.HoldLeader(c.Context(), p.env, plan.Leader, prefer.AfterPlan)
	return plan, nil
}

func (p *Prober) restartRoute(c *feature.Call, q RestartRequest) (Restarting, error) {
	id, err := p.memberOf(q.Member)
	if err != nil {
		return Restarting{}, feature.Fail(http.StatusBadRequest, err)
	}
	_, err = members.Ask[process](c.Context(), p.env.Members, id, restartCall, restartRequest{Force: q.Force})
	return Restarting{id}, feature.Fail(http.StatusConflict, err)
}

func (p *Prober) transferRoute(c *feature.Call, q TransferRequest) (Move, error) {
	moved, err := p.MoveLeader(c.Context(), *cmp.Or(q.To, new(messages.ServerID)))
	if err == nil && (q.To == nil || *q.To != 0) { // every release of troupe roll sends 0 to free the leader for its restart
		prefer.HoldLeader(c.Context(), p.env, moved.To, prefer.AfterMove)
	}
	return moved, feature.Fail(http.StatusConflict, err)
}

// RequestLeadership asks the leader for a transfer to this server.
func (p *Prober) RequestLeadership(ctx context.Context) error {
	_, err := p.MoveLeader(ctx, p.env.Members.Self())
	return err
}
