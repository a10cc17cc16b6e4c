package takeover

import (
	"context"
	"net/http"
	"time"
)

// actTimeout limits the wait for the ensemble to start serving writes. The step continues even if the caller disconnects.
const actTimeout = 30 * time.Second

// The parameters of POST /takeover.
const (
	ParameterStep = "step" // one of the steps
	ParameterZxid = "zxid" // ZooKeeper's last zxid
)

// The steps that the members perform.
const (
	StepEnded  = "ended"  // record ZooKeeper's last zxid
	StepUndo   = "undo"   // discard it, because ZooKeeper resumes
	StepFinish = "finish" // take over
)

const standaloneText = "this server is standalone: only ensemble members can follow ZooKeeper"

// Look returns the handler that reports the members' progress. The write function sends a JSON response. A nil Service represents a
// standalone server.
func (s *Service) Look(write func(w http.ResponseWriter, status int, answer any)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s == nil {
			http.Error(w, standaloneText, http.StatusConflict)
			return
		}
		report := s.Report(r.Context())
		s.addStoredQuotas(r.Context(), report)
		write(w, http.StatusOK, report)
	}
}

// Act returns the handler that performs a step. The done callback receives the outcome of StepFinish, for the audit log.
func (s *Service) Act(
	write func(w http.ResponseWriter, status int, answer any), done func(r *http.Request, failed bool),
) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s == nil {
			http.Error(w, standaloneText, http.StatusConflict)
			return
		}
		query, step := r.URL.Query(), r.URL.Query().Get(ParameterStep)
		var at Zxid
		if err := at.UnmarshalText([]byte(query.Get(ParameterZxid))); step != StepUndo && (err != nil || at == 0) {
			http.Error(w, "zxid must be ZooKeeper's last zxid, for example 0x100000005", http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), actTimeout)
		defer cancel()
		var report *Report
		var err error
		switch step {
		case StepEnded:
			report, err = s.NoteEnd(ctx, at)
		case StepUndo:
			report, err = s.NoteEnd(ctx, 0)
		case StepFinish:
			report, err = s.TakeOver(ctx, at)
			done(r, err != nil)
		default:
			http.Error(w, "step must be ended, undo or finish", http.StatusBadRequest)
			return
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		write(w, http.StatusOK, report)
	}
}
