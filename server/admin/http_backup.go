package admin

import (
	"mime"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
)

// transfer runs ZooKeeper's snapshot or restore command. Features do the work; this file adds ZooKeeper's rate limits and response format.
func (h *httpCommands) transfer(c *feature.Call, about words.Info) {
	var err error
	name := about.Names[0]
	switch {
	case about.Off(h.env.Config):
		err = feature.Failf(http.StatusServiceUnavailable, "disabled by admin.%s.enabled", name)
	case name == "snapshot":
		err = h.snapshot(c)
	default:
		err = h.restore(c)
	}
	if err != nil {
		h.writeOutcome(c.Writer, name, feature.StatusOf(err), err.Error())
	}
}

// writeOutcome sends a command response that contains only the error, if any.
func (h *httpCommands) writeOutcome(w http.ResponseWriter, name string, status int, problem string) {
	body, err := words.RejectionJSON(name, problem)
	h.write(w, name, body, err, func() { w.WriteHeader(status) })
}

func (h *httpCommands) snapshot(c *feature.Call) error {
	if err := h.limit(c, &h.snapshots, "save"); err != nil {
		h.env.Runtime.Metrics.BackupsLimited.Inc()
		return err
	}
	query := c.URL.Query()
	download := !query.Has("streaming") || strings.EqualFold(query.Get("streaming"), "true")
	if err := h.env.Snapshot(c, download); err != nil || download {
		return err
	}
	h.writeOutcome(c.Writer, "snapshot", http.StatusOK, "")
	return nil
}

func (h *httpCommands) restore(c *feature.Call) error {
	if kind, _, err := mime.ParseMediaType(c.Header.Get("Content-Type")); err != nil || kind != "application/octet-stream" {
		return feature.Failf(http.StatusUnsupportedMediaType, "the body must be a backup, sent as Content-Type: application/octet-stream")
	}
	metrics := h.env.Runtime.Metrics
	if err := h.limit(c, &h.restores, "restore"); err != nil {
		metrics.RestoresLimited.Inc()
		return err
	}
	began := time.Now()
	zxid, err := h.env.Restore(c)
	if err != nil {
		metrics.RestoreErrors.Inc()
		return err
	}
	metrics.RestoreTime.Observe(time.Since(began).Milliseconds(), 1)
	c.Writer.Header()["last_zxid"] = []string{zxid}
	feature.WriteJSON(c.Writer, http.StatusOK, struct {
		LastZxid string  `json:"last_zxid"`
		Command  string  `json:"command"`
		Error    *string `json:"error"`
	}{LastZxid: zxid, Command: "restore"})
	return nil
}

// rateLimiter allows one request per admin.rateLimiterIntervalInMS.
type rateLimiter struct {
	mu     sync.Mutex
	used   bool
	lastUs int64
}

// limit counts a request, or returns an error that recommends a subcommand of troupe backup.
func (h *httpCommands) limit(c *feature.Call, l *rateLimiter, subcommand string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	interval := h.env.Config.Admin.RateInterval
	now := h.env.Runtime.Clock.MonoUs()
	if left := interval - time.Duration(now-l.lastUs)*time.Microsecond; l.used && left > 0 {
		c.Writer.Header().Set("Retry-After", strconv.Itoa(int(left.Seconds())+1))
		return feature.Failf(http.StatusTooManyRequests, "rate limited: one request per %v is allowed (admin.rateLimiterIntervalInMS); "+
			"`troupe backup %s` has no such limit", interval, subcommand)
	}
	l.used = true
	l.lastUs = now
	return nil
}
