package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// restoreRoute restores the backup in the request body, or the one in backup.dir that ?name specifies. ?dry_run only reports what would
// change. With ?progress, each of the leader's reports is streamed as a JSON line. Otherwise they are merged into one document.
func (a *Server) restoreRoute(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	wanted := restore.Request{}
	err := parseRestorePoint(query, &wanted)
	if err == nil {
		wanted.DryRun, err = flag(query, "dry_run")
	}
	if err == nil && query.Has("keep_users") {
		wanted.KeepUsers = new(bool)
		*wanted.KeepUsers, err = flag(query, "keep_users")
	}
	progress := false
	if err == nil {
		progress, err = flag(query, "progress")
	}
	if err != nil {
		failText(w, http.StatusBadRequest, err)
		return
	}
	stored, status, err := a.namedBackup(r)
	if err != nil {
		failText(w, status, fmt.Errorf("nothing was restored: %w", err))
		return
	}
	if stored != nil {
		defer stored.Close()
	}
	w, finish := pacedResponse(w)
	defer finish()
	if !progress {
		sum := &restore.Report{}
		err := a.restore(w, r, wanted, stored, sum.Add)
		if err != nil {
			sum.Fail(err)
			errcode.Of(err).SetHeader(w)
			a.writeJSON(w, sum.Status, sum)
			return
		}
		a.writeJSON(w, http.StatusOK, sum)
		return
	}
	control, out, started := http.NewResponseController(w), json.NewEncoder(w), false
	notify := func(report *restore.Report) {
		if !started {
			started = true
			w.Header().Set("Content-Type", "application/x-ndjson")
			w.Header().Set("Cache-Control", "no-store")
			w.WriteHeader(http.StatusOK)
		}
		if out.Encode(report) == nil {
			_ = control.Flush()
		}
	}
	if err := a.restore(w, r, wanted, stored, notify); err != nil {
		failed := &restore.Report{}
		failed.Fail(err)
		if !started {
			errcode.Of(err).SetHeader(w)
			a.writeJSON(w, failed.Status, failed)
			return
		}
		notify(failed)
	}
}

// parseRestorePoint parses ?at_ms (Unix time in milliseconds) or ?at_zxid. With either parameter, the ensemble is restored to that
// point in time instead of from a backup in the request body.
func parseRestorePoint(query url.Values, q *restore.Request) (err error) {
	if text := query.Get("at_ms"); text != "" {
		if q.AtMs, err = notation.UnixMilli(text, time.Local); err != nil || q.AtMs <= 0 {
			return fmt.Errorf("invalid at_ms %q: must be a Unix time in milliseconds, or a time such as 2026-01-31T03:12:00Z", text)
		}
	}
	if text := query.Get("at_zxid"); text != "" {
		zxid, err := strconv.ParseUint(text, 0, 64)
		if q.AtZxid = messages.Zxid(zxid); err != nil || zxid == 0 {
			return fmt.Errorf("invalid at_zxid %q: must be a zxid such as 0x100000005", text)
		}
	}
	return nil
}

// restore forwards a stored backup or, if that is nil, the request body to the restore service. It records the caller in the audit log.
func (a *Server) restore(
	w http.ResponseWriter, r *http.Request, q restore.Request, stored *storedBackup, notify func(*restore.Report),
) error {
	var last *restore.Report
	var err error
	if stored != nil {
		q.Bytes = stored.size
		last, err = a.env.Restores.Restore(r.Context(), q, stored, notify)
		err = stored.explain(err)
	} else {
		q.Bytes = max(r.ContentLength, 0)
		body := pacedUpload(w, r)
		if last, err = a.env.Restores.Restore(r.Context(), q, body, notify); err != nil {
			_, _ = io.Copy(io.Discard, body) // a client that is still sending would not receive the response
		}
	}
	if err == nil && last.Outcome == nil && !q.DryRun {
		err = errors.New("the leader did not report the outcome of the restore")
	}
	if q.DryRun {
		return err
	}
	about, _ := words.Find("restore")
	caller := access.CallerOf(r.Context())
	words.Audit(a.env, about, words.Operator{Address: caller.Address, IDs: caller.IDs}, err != nil)
	if err != nil {
		a.log.Warn().Err(err).Msg("the requested restore failed")
	}
	return err
}

// restoredRoute reports whether the restore with ?zxid has been applied. It is for clients that lost their connection during the
// restore.
func (a *Server) restoredRoute(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("ensemble") {
		a.ensembleRoute(w)
		return
	}
	text := r.URL.Query().Get("zxid")
	zxid, err := strconv.ParseUint(text, 0, 64)
	if err != nil {
		http.Error(w, fmt.Sprintf("invalid zxid %q: must be the restore_zxid reported by the leader, such as 0x2ffff0002", text),
			http.StatusBadRequest)
		return
	}
	restored, err := a.env.Restores.Restored(r.Context(), messages.Zxid(zxid))
	if err != nil {
		failText(w, http.StatusServiceUnavailable, err)
		return
	}
	a.writeJSON(w, http.StatusOK, struct {
		Restored bool `json:"restored"`
	}{restored})
}

// restoreCommand implements ZooKeeper's restore command. Existing scripts send it to every server in turn, but the restore runs only
// once, for the whole ensemble.
func (a *Server) restoreCommand() http.HandlerFunc {
	about, _ := words.Find("restore")
	limit := newRateLimit(a.env, a.env.Config.Admin)
	return func(w http.ResponseWriter, r *http.Request) {
		if about.Off(a.env.Config) {
			a.writeCommand(w, about, http.StatusServiceUnavailable, "disabled by admin.restore.enabled")
			return
		}
		if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/octet-stream" {
			a.writeCommand(w, about, http.StatusUnsupportedMediaType, "the body must be a backup, sent as Content-Type: application/octet-stream")
			return
		}
		if wait := limit.take(); wait > 0 {
			a.env.Runtime.Metrics.RestoresLimited.Inc()
			w.Header().Set("Retry-After", strconv.Itoa(int(wait.Seconds())+1))
			a.writeCommand(w, about, http.StatusTooManyRequests, fmt.Sprintf(
				"rate limited: one request per %v is allowed (admin.rateLimiterIntervalInMS); `troupe backup restore` has no such "+
					"limit", limit.interval))
			return
		}
		w, finish := pacedResponse(w)
		defer finish()
		sum, began := &restore.Report{}, time.Now()
		if err := a.restore(w, r, restore.Request{Once: true}, nil, sum.Add); err != nil {
			a.env.Runtime.Metrics.RestoreErrors.Inc()
			sum.Fail(err)
			a.writeCommand(w, about, sum.Status, sum.Error)
			return
		}
		a.env.Runtime.Metrics.RestoreTime.Observe(time.Since(began).Milliseconds(), 1)
		w.Header()["last_zxid"] = []string{sum.Outcome.BackupZxid}
		a.writeJSON(w, http.StatusOK, struct {
			LastZxid string  `json:"last_zxid"`
			Command  string  `json:"command"`
			Error    *string `json:"error"`
		}{LastZxid: sum.Outcome.BackupZxid, Command: about.Names[0]})
	}
}
