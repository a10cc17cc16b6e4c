package recovery

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
)

// orderTimeout is how long the server with the newest data may take to execute the order.
const orderTimeout = 30 * time.Second

// lossParameter is the query parameter with which both handlers accept a Report.Loss.
const lossParameter = "accept_loss"

const standaloneText = "this server is standalone: there is no majority to lose"

// Look returns the handler that reports what remains of the ensemble. The handler sends its JSON response with the write function. A
// nil Service represents a standalone server.
func (s *Service) Look(write func(w http.ResponseWriter, status int, answer any)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s == nil {
			http.Error(w, standaloneText, http.StatusConflict)
			return
		}
		write(w, http.StatusOK, s.report(r.Context(), r.URL.Query().Get(lossParameter)))
	}
}

// Act returns the handler that performs the recovery. The query parameter "agreed" must be the fingerprint of the report from Look. The
// done function is called with the outcome, for the audit log.
func (s *Service) Act(
	write func(w http.ResponseWriter, status int, answer any), done func(r *http.Request, failed bool),
) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s == nil {
			http.Error(w, standaloneText, http.StatusConflict)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), orderTimeout)
		defer cancel()
		report, err := s.run(ctx, recoverystep.Request{Agreed: r.URL.Query().Get("agreed"), AcceptedLoss: r.URL.Query().Get(lossParameter)})
		done(r, err != nil)
		switch {
		case errors.Is(err, ErrChanged), errors.Is(err, ErrImpossible):
			http.Error(w, err.Error(), http.StatusConflict)
		case err != nil:
			http.Error(w, err.Error(), http.StatusBadGateway)
		default:
			write(w, http.StatusOK, report)
		}
	}
}
