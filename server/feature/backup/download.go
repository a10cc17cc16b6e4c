package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// download sends a backup of the ensemble.
var download = adminport.Endpoint[downloadRequest, adminport.None]{Pattern: "GET /backup"}

type downloadRequest struct {
	AllowIncomplete bool `param:"allow_incomplete" empty:"true"` // if that backup cannot be taken, send this server's own data
	Verify          bool `param:"verify" empty:"true"`           // complete the response only if the backup is valid
}

func (s *Service) download(c *feature.Call, q downloadRequest) error {
	stream, err := s.takeFor(c, q.AllowIncomplete)
	if err != nil {
		return err
	}
	defer stream.Close()
	downloadHeaders(c.Writer.Header(), stream)
	if q.Verify {
		c.Writer.Header().Set("Troupe-Verified", "true")
		err = copyVerified(c.Writer, stream, stream.Bytes, FileName(stream.Info))
	} else {
		_, err = io.CopyBuffer(c.Writer, stream, make([]byte, 256<<10))
	}
	if err == nil {
		return nil
	}
	if c.Context().Err() == nil {
		s.env.Runtime.Log.Warn().Str("component", "backup").Err(err).Msg("failed to send a backup; the download was aborted")
	}
	panic(http.ErrAbortHandler)
}

// Snapshot implements ZooKeeper's snapshot command. Unless download is set, it only sets the headers that describe the backup.
func (s *Service) Snapshot(c *feature.Call, download bool) error {
	if download {
		return s.download(c, downloadRequest{})
	}
	stream, err := s.takeFor(c, false)
	if err != nil {
		return err
	}
	defer stream.Close()
	backupHeaders(c.Writer.Header(), stream)
	return nil
}

// takeFor takes a backup without a time limit and records the caller in the audit log.
func (s *Service) takeFor(c *feature.Call, allowIncomplete bool) (*Stream, error) {
	if err := c.Acquire(s.downloads, feature.MaxTransferLag); err != nil {
		return nil, err
	}
	log := s.env.Log("backup")
	var stream *Stream
	err := ErrNoLeader
	if !allowIncomplete || s.env.View() != nil { // the stored ACL of / authorizes access only to the stored data
		stream, err = s.Take(c.Context())
	}
	switch {
	case err == nil || c.Context().Err() != nil:
	case allowIncomplete:
		log.Warn().Err(err).Msg("failed to take a confirmed backup; sending this server's own data, marked as possibly incomplete")
		stream, err = s.TakeIncomplete()
	case s.env.Board != nil && errors.Is(err, ErrNoLeader):
		err = fmt.Errorf("%w. To save this server's own data, which may lack acknowledged writes: "+
			"troupe backup save --allow-incomplete (or GET /backup?allow_incomplete)", err)
	}
	c.Audit("snapshot", err != nil)
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Warn().Err(err).Msg("failed to take the requested backup")
	}
	if errors.Is(err, ErrNoLeader) {
		return nil, feature.Fail(http.StatusServiceUnavailable, err)
	}
	return stream, err
}

// StoredRootACL returns the ACL of / as stored on disk. The ACL authorizes a request to back up the data of a server that is not
// serving. A server in read-only mode would apply the same ACL.
func (s *Service) StoredRootACL(r *http.Request) ([]messages.ACL, bool) {
	if r.URL.Path != "/backup" || s.env.View() != nil {
		return nil, false
	}
	if q, err := download.Parse(r); err != nil || !q.AllowIncomplete {
		return nil, false
	}
	if s.storedACL.Acquire(r.Context()) != nil { // the caller is not authorized yet, and each read loads the whole tree
		return nil, false
	}
	defer s.storedACL.Release()
	t, err := s.env.Store.ReadTree()
	if err != nil || t.LastZxid() == 0 {
		return nil, false
	}
	root, _ := t.LookupString(messages.RootPath)
	if acl := root.ACL(); len(acl) > 0 && !s.env.Config.Access.SkipACL {
		return acl, true
	}
	return messages.WorldACL(messages.PermAll), true
}

// downloadHeaders describes the backup file. The client detects a truncated transfer from Content-Length.
func downloadHeaders(h http.Header, stream *Stream) {
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Length", strconv.FormatInt(stream.Bytes, 10))
	h.Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s"`, FileName(stream.Info)))
	h.Set("Troupe-Ensemble", stream.Info.Ensemble.String())
	if stream.Info.Incomplete {
		h.Set("Troupe-Possibly-Incomplete", "true")
	}
	backupHeaders(h, stream)
}

// backupHeaders sets the headers that ZooKeeper's snapshot command sends.
func backupHeaders(h http.Header, stream *Stream) {
	h["last_zxid"] = []string{stream.Info.Zxid.String()} // not canonicalized, because scripts match ZooKeeper's exact spelling
	h["snapshot_size"] = []string{strconv.FormatInt(stream.Bytes, 10)}
	h.Set("Cache-Control", "no-store, no-transform") // a proxy that compresses would drop Content-Length
	h.Set("X-Content-Type-Options", "nosniff")
}
