package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// streams returns the handlers of the commands whose response is not a JSON document, keyed by each command's primary name.
func (a *Server) streams() map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{"snapshot": a.snapshotCommand(), "restore": a.restoreCommand()}
}

// backupRoute sends a backup of the ensemble. If that backup cannot be taken and the request has ?allow_incomplete, it sends this
// server's own data instead. With ?verify, the response is complete only if the backup is valid.
func (a *Server) backupRoute(w http.ResponseWriter, r *http.Request) {
	allowIncomplete, err := flag(r.URL.Query(), "allow_incomplete")
	verify, verifyErr := flag(r.URL.Query(), "verify")
	if err = errors.Join(err, verifyErr); err != nil {
		failText(w, http.StatusBadRequest, err)
		return
	}
	if err := a.slots.backups.acquire(r.Context()); err != nil {
		failText(w, http.StatusServiceUnavailable, err)
		return
	}
	defer a.slots.backups.release()
	w, finish := pacedResponse(w)
	defer finish()
	stream, err := a.takeBackup(r, allowIncomplete)
	if err != nil {
		failText(w, backupStatus(err), err)
		return
	}
	defer stream.Close()
	if !verify {
		a.sendBackup(w, stream)
		return
	}
	downloadHeaders(w.Header(), stream)
	w.Header().Set("Troupe-Verified", "true")
	if err := copyVerified(w, stream, stream.Bytes, backup.FileName(stream.Info)); err != nil {
		if r.Context().Err() == nil {
			a.log.Warn().Err(err).Msg("failed to verify and send a backup; the download was aborted")
		}
		panic(http.ErrAbortHandler)
	}
}

// storedRootACL returns the ACL of / as stored on disk. The ACL authorizes a request to back up the data of a server that is not
// serving. A server in read-only mode would apply the same ACL.
func (a *Server) storedRootACL(r *http.Request) ([]messages.ACL, bool) {
	if r.URL.Path != "/backup" || a.env.Store == nil || a.env.View() != nil {
		return nil, false
	}
	if allowed, err := flag(r.URL.Query(), "allow_incomplete"); err != nil || !allowed {
		return nil, false
	}
	if a.slots.storedACL.acquire(r.Context()) != nil { // the caller is not authorized yet, and each read loads the whole tree
		return nil, false
	}
	defer a.slots.storedACL.release()
	t, err := a.env.Store.ReadTree()
	if err != nil || t.LastZxid() == 0 {
		return nil, false
	}
	root, _ := t.LookupString(messages.RootPath)
	if acl := root.ACL(); len(acl) > 0 && !a.env.Config.Access.SkipACL {
		return acl, true
	}
	return messages.WorldACL(messages.PermAll), true
}

// RestoreTarget describes the ensemble that a restore would write to.
type RestoreTarget struct {
	Ensemble string `json:"ensemble"` // its id, or "" if it has none yet
	// New is the result of restore.Service.IsNew, which is known only if the server is serving. It is nil in release 0.7 and earlier.
	New     *bool `json:"new"`
	Serving bool  `json:"serving"`
}

// ensembleRoute responds to GET /restore?ensemble.
func (a *Server) ensembleRoute(w http.ResponseWriter) {
	target := RestoreTarget{New: new(false)}
	if a.env.Store != nil && a.env.Store.EnsembleID() != 0 {
		target.Ensemble = a.env.Store.EnsembleID().String()
	}
	if a.env.Restores != nil {
		*target.New, target.Serving = a.env.Restores.IsNew()
	}
	a.writeJSON(w, http.StatusOK, target)
}

// takeBackup takes a backup without a time limit and records the caller in the audit log.
func (a *Server) takeBackup(r *http.Request, allowIncomplete bool) (*backup.Stream, error) {
	stream, err := (*backup.Stream)(nil), backup.ErrNoLeader
	if !allowIncomplete || a.env.View() != nil { // the stored ACL of / authorizes access only to the stored data
		stream, err = a.env.Backups.Take(r.Context())
	}
	switch {
	case err == nil || r.Context().Err() != nil:
	case allowIncomplete:
		a.log.Warn().Err(err).Msg("failed to take a confirmed backup; sending this server's own data, marked as possibly incomplete")
		stream, err = a.env.Backups.TakeIncomplete()
	case a.env.Board != nil && errors.Is(err, backup.ErrNoLeader):
		err = fmt.Errorf("%w. To save this server's own data, which may lack acknowledged writes: "+
			"troupe backup save --allow-incomplete (or GET /backup?allow_incomplete)", err)
	}
	about, _ := words.Find("snapshot")
	caller := access.CallerOf(r.Context())
	words.Audit(a.env, about, words.Operator{Address: caller.Address, IDs: caller.IDs}, err != nil)
	if err != nil && !errors.Is(err, context.Canceled) {
		a.log.Warn().Err(err).Msg("failed to take the requested backup")
	}
	return stream, err
}

func backupStatus(err error) int {
	if errors.Is(err, backup.ErrNoLeader) {
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// downloadHeaders describes the backup file. The client detects a truncated transfer from Content-Length.
func downloadHeaders(h http.Header, stream *backup.Stream) {
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Length", strconv.FormatInt(stream.Bytes, 10))
	h.Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s"`, backup.FileName(stream.Info)))
	h.Set("Troupe-Ensemble", stream.Info.Ensemble.String())
	if stream.Info.Incomplete {
		h.Set("Troupe-Possibly-Incomplete", "true")
	}
	backupHeaders(h, stream)
}

// sendBackup sends the backup file.
func (a *Server) sendBackup(w http.ResponseWriter, stream *backup.Stream) {
	downloadHeaders(w.Header(), stream)
	part := make([]byte, 256<<10)
	for {
		n, err := stream.Read(part)
		if n > 0 {
			if _, err := w.Write(part[:n]); err != nil {
				return
			}
		}
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			a.log.Warn().Err(err).Msg("backup transfer aborted")
			panic(http.ErrAbortHandler)
		}
	}
}

// backupHeaders sets the headers that ZooKeeper's snapshot command sends.
func backupHeaders(h http.Header, stream *backup.Stream) {
	h["last_zxid"] = []string{stream.Info.Zxid.String()} // not canonicalized, because scripts match ZooKeeper's exact spelling
	h["snapshot_size"] = []string{strconv.FormatInt(stream.Bytes, 10)}
	h.Set("Cache-Control", "no-store, no-transform") // a proxy that compresses would drop Content-Length
	h.Set("X-Content-Type-Options", "nosniff")
}

// snapshotCommand implements ZooKeeper's snapshot command. It sends the same file as backupRoute, but honors admin.snapshot.enabled,
// applies the command's rate limit, and reports errors in the command response format.
func (a *Server) snapshotCommand() http.HandlerFunc {
	about, _ := words.Find("snapshot")
	limit := newRateLimit(a.env, a.env.Config.Admin)
	return func(w http.ResponseWriter, r *http.Request) {
		if about.Off(a.env.Config) {
			a.writeCommand(w, about, http.StatusServiceUnavailable, "disabled by admin.snapshot.enabled")
			return
		}
		if wait := limit.take(); wait > 0 {
			a.env.Runtime.Metrics.BackupsLimited.Inc()
			w.Header().Set("Retry-After", strconv.Itoa(int(wait.Seconds())+1))
			a.writeCommand(w, about, http.StatusTooManyRequests,
				fmt.Sprintf("rate limited: one request per %v is allowed (admin.rateLimiterIntervalInMS); `troupe backup save` has no such "+
					"limit", limit.interval))
			return
		}
		if err := a.slots.backups.acquire(r.Context()); err != nil {
			a.writeCommand(w, about, http.StatusServiceUnavailable, err.Error())
			return
		}
		defer a.slots.backups.release()
		w, finish := pacedResponse(w)
		defer finish()
		stream, err := a.takeBackup(r, false)
		if err != nil {
			a.writeCommand(w, about, backupStatus(err), err.Error())
			return
		}
		defer stream.Close()
		if text := r.URL.Query().Get("streaming"); r.URL.Query().Has("streaming") && !strings.EqualFold(text, "true") {
			backupHeaders(w.Header(), stream)
			a.writeCommand(w, about, http.StatusOK, "")
			return
		}
		a.sendBackup(w, stream)
	}
}

// writeCommand writes a command response that contains only the error, if any.
func (a *Server) writeCommand(w http.ResponseWriter, about words.Info, status int, problem string) {
	body, err := words.RejectionJSON(about.Names[0], problem)
	if err != nil {
		status = http.StatusInternalServerError
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(body)
}
