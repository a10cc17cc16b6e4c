package restore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// ReplaceAll restores the whole ensemble. With Progress, each of the leader's reports is a JSON line. Otherwise they are merged into one
// document.
var ReplaceAll = adminport.Endpoint[ReplaceRequest, Report]{Pattern: "POST /restore"}

// ReplaceRequest is the request of ReplaceAll.
type ReplaceRequest struct {
	DryRun bool `param:"dry_run" empty:"true"`
	Selection
	Progress  bool  `param:"progress" empty:"true"`
	KeepUsers *bool `param:"keep_users" empty:"true"` // see Request
}

// Selection selects the state to restore. If it is empty, the body of the request is a backup.
type Selection struct {
	At     *time.Time `param:"at_ms" empty:""`
	AtZxid string     `param:"at_zxid"`
	Name   *string    `param:"name"` // of a backup in backup.dir
}

// open returns the backup that a request names, or nil if it names none.
func (s *Service) open(c *feature.Call, q Selection) (*backup.Stored, error) {
	if q.Name == nil {
		return nil, nil
	}
	if query := c.URL.Query(); query.Has("at_ms") || query.Has("at_zxid") || c.ContentLength > 0 {
		return nil, feature.Failf(http.StatusBadRequest, "name cannot be combined with at_ms, at_zxid or a request body")
	}
	return s.backups.Open(c.Context(), *q.Name)
}

// forLeader converts the request to that of callRestore.
func (q ReplaceRequest) forLeader() (Request, error) {
	r := Request{DryRun: q.DryRun, KeepUsers: q.KeepUsers}
	if q.At != nil {
		r.AtMs = q.At.UnixMilli()
		if r.AtMs <= 0 {
			return r, fmt.Errorf("invalid at_ms %d: must be a Unix time in milliseconds, or a time such as 2026-01-31T03:12:00Z", r.AtMs)
		}
	}
	if q.AtZxid != "" {
		zxid, err := strconv.ParseUint(q.AtZxid, 0, 64)
		if err != nil || zxid == 0 {
			return r, fmt.Errorf("invalid at_zxid %q: must be a zxid such as 0x100000005", q.AtZxid)
		}
		r.AtZxid = messages.Zxid(zxid)
	}
	return r, nil
}

func (s *Service) replaceAll(c *feature.Call, q ReplaceRequest) error {
	wanted, err := q.forLeader()
	if err != nil {
		return feature.Fail(http.StatusBadRequest, err)
	}
	stored, err := s.open(c, q.Selection)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	if stored != nil {
		defer stored.Close()
	}
	sum := &Report{}
	notify := sum.Add
	if q.Progress {
		notify = func(report *Report) { _ = c.Send(report) } // the restore continues without its caller
	}
	if err = s.forward(c, wanted, stored, notify); err != nil {
		sum.Fail(err)
		errcode.Of(err).SetHeader(c.Writer)
	}
	if !c.Streaming() {
		feature.WriteJSON(c.Writer, cmp.Or(sum.Status, http.StatusOK), sum)
	} else if err != nil {
		notify(sum)
	}
	return nil
}

// Command implements ZooKeeper's restore command. Existing scripts send it to every server in turn, but the restore runs only once, for
// the whole ensemble.
func (s *Service) Command(c *feature.Call) (lastZxid string, err error) {
	sum := &Report{}
	if err := s.forward(c, Request{Once: true}, nil, sum.Add); err != nil {
		return "", err
	}
	return sum.Outcome.BackupZxid, nil
}

// forward sends a stored backup or, if that is nil, the request body to the leader. It records the caller in the audit log.
func (s *Service) forward(c *feature.Call, q Request, stored *backup.Stored, notify func(*Report)) (err error) {
	c.Pace(feature.MaxTransferLag)
	var last *Report
	if stored != nil {
		q.Bytes = stored.Size
		last, err = s.Restore(c.Context(), q, stored, notify)
		err = stored.Explain(err)
	} else {
		q.Bytes = max(c.ContentLength, 0)
		body := c.Upload()
		if last, err = s.Restore(c.Context(), q, body, notify); err != nil {
			_, _ = io.Copy(io.Discard, body) // a client that is still sending would not receive the response
		}
	}
	if q.DryRun {
		return err
	}
	if err == nil && last.Outcome == nil {
		err = errors.New("the leader did not report the outcome of the restore")
	}
	c.Audit("restore", err != nil)
	if err != nil {
		s.env.Runtime.Log.Warn().Str("component", "restore").Err(err).Msg("the requested restore failed")
	}
	return err
}

// getState returns a Destination, or reports whether a restore has been applied, for a caller that has lost its connection.
var getState = adminport.Endpoint[stateRequest, any]{Pattern: "GET /restore"}

type stateRequest struct {
	Zxid     string  `param:"zxid"`     // of the restore
	Ensemble *string `param:"ensemble"` // any value requests the Destination
}

// Destination describes the ensemble that a restore would write to.
type Destination struct {
	Ensemble string `json:"ensemble"` // its id, or "" if it has none yet
	// New is the result of Service.IsNew, which is known only if the server is serving. It is nil in release 0.7 and earlier.
	New     *bool `json:"new"`
	Serving bool  `json:"serving"`
}

func (s *Service) state(c *feature.Call, q stateRequest) (any, error) {
	if q.Ensemble != nil {
		d := Destination{New: new(false)}
		if id := s.env.Store.EnsembleID(); id != 0 {
			d.Ensemble = id.String()
		}
		*d.New, d.Serving = s.IsNew()
		return d, nil
	}
	zxid, err := strconv.ParseUint(q.Zxid, 0, 64)
	if err != nil {
		return nil, feature.Failf(http.StatusBadRequest, "invalid zxid %q: must be the restore_zxid reported by the leader, such as 0x2ffff0002",
			q.Zxid)
	}
	restored, err := s.Restored(c.Context(), messages.Zxid(zxid))
	return map[string]bool{"restored": restored}, feature.Fail(http.StatusServiceUnavailable, err)
}
