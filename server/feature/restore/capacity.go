package restore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/server/members"
)

// Every member receives the restored tree as a snapshot, and loads it while it still holds the previous tree. A member that cannot do so
// drops out, and the ensemble may then have no quorum for either state.

// queryTimeout is how long a member may take to respond to a query.
const queryTimeout = 3 * time.Second

// capacity is a member's response to callCapacity, in bytes.
type capacity struct {
	Dir    string `json:"dir"` // its snapshot directory
	Disk   int64  `json:"disk"`
	Memory int64  `json:"memory"`
}

// serveCapacity reports this member's capacity. The argument is the size of the tree.
func (s *Service) serveCapacity(_ context.Context, r *members.Request, answer io.Writer) (err error) {
	var need int64
	if r.Read(&need) != nil || need == 0 || headroom.ForTree() < need {
		runtime.GC()
	}
	c := capacity{Dir: s.env.Store.Dir().SnapshotDir, Memory: headroom.ForTree()}
	if c.Disk, err = s.env.FS.Free(c.Dir); err != nil {
		return err
	}
	return json.NewEncoder(answer).Encode(c)
}

// askAll queries all members, including this one.
func askAll[T any](ctx context.Context, s *Service, name string, arguments any) []members.Answer[T] {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return members.AskAll[T](ctx, s.env.Members, name, arguments)
}

// checkMembers returns an error if a member other than the leader cannot hold a tree of the given size, and a warning for each member
// that has not reported its capacity. Such a member does not prevent a restore, which may be needed most when members are down.
func checkMembers(answers []members.Answer[capacity], leader messages.ServerID, bytes int64) (warnings []string, err error) {
	size := text.FormatSize
	for _, a := range answers {
		switch c := a.Value; {
		case a.ID == leader:
		case a.Err != nil:
			warnings = append(warnings, fmt.Sprintf("server %d was not checked (%s): it needs %s of disk space and %s of memory for the "+
				"restored data", a.ID, members.Problem(a.Err, queryTimeout), size(bytes+spareBytes), size(bytes)))
		case c.Disk < bytes+spareBytes:
			err = errors.Join(err, fmt.Errorf("%s on server %d has %s free, but the restore needs %s: free up disk space on that server, or "+
				"stop it", text.Printable(c.Dir), a.ID, size(c.Disk), size(bytes+spareBytes)))
		case c.Memory < bytes:
			err = errors.Join(err, fmt.Errorf("server %d has %s of memory available, but the restore needs at least %s: free up or add memory "+
				"on that server, or stop it", a.ID, size(c.Memory), size(bytes)))
		}
	}
	return warnings, problem(http.StatusInsufficientStorage, err)
}
