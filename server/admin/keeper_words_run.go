package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// keeperFlagNames lists the feature flags in the order of their numbers.
var keeperFlagNames = []string{
	"filtered_list", "multi_read", "check_not_exists", "create_if_not_exists", "remove_recursive", "multi_watches", "check_stat",
	"persistent_watches", "create_with_stats", "try_remove", "list_with_stat_and_data", "get_children_recursive", "create_ttl",
	"create_container", "max_request_size", "list_with_options",
}

// apiVersion returns the value of /keeper/api_version, or 0, which stands for plain ZooKeeper, while that node does not exist.
func apiVersion(_ context.Context, a *Server) (string, error) {
	if a.env.Keeper.Ready() {
		return "2", nil
	}
	return "0", nil
}

func featureFlags(_ context.Context, a *Server) (string, error) {
	var text strings.Builder
	flags := a.env.KeeperFlags()
	for n, name := range keeperFlagNames {
		fmt.Fprintf(&text, "%s\t%d\n", name, flags[n/8]>>(7-n%8)&1)
	}
	return text.String(), nil
}

// logInfo reports zxids as log indexes and epochs as terms. The end of the log is its last committed transaction, because the proposals
// after it are known only to the pipeline. If the leader does not reply, the lines about the leader are omitted.
func logInfo(ctx context.Context, a *Server) (string, error) {
	segments, err := txnlog.ListSegments(a.env.FS, a.env.Store.Dir().LogDir)
	if err != nil {
		return "", fmt.Errorf("list the transaction log: %w", err)
	}
	var first messages.Zxid
	if len(segments) > 0 {
		first = messages.Zxid(segments[0].First)
	}
	snapshot, _ := a.env.Store.NewestSnapshot()
	last := a.env.Tree().Zxid
	text := fmt.Sprintf("first_log_idx\t%d\nfirst_log_term\t%d\nlast_log_idx\t%d\nlast_log_term\t%d\nlast_committed_log_idx\t%[3]d\n",
		uint64(first), first.Epoch(), uint64(last), last.Epoch())
	if leader, err := a.env.LeaderZxid(ctx); err == nil {
		leader = max(leader, last) // with followerCommit, this server can know of a commit first
		text += fmt.Sprintf("leader_committed_log_idx\t%d\ntarget_committed_log_idx\t%[1]d\n", uint64(leader))
	}
	return text + fmt.Sprintf("last_snapshot_idx\t%d\n", uint64(snapshot)), nil
}

// profileEvents reports those of Keeper's counters that Troupe has too.
func profileEvents(_ context.Context, a *Server) (string, error) {
	m := a.env.Runtime.Metrics
	return fmt.Sprintf("KeeperPacketsReceived\t%d\tPackets received from clients\nKeeperPacketsSent\t%d\tPackets sent to clients\n"+
		"KeeperSnapshotCreations\t%d\tSnapshots written\nKeeperSnapshotCreationsFailed\t%d\tSnapshots that could not be written\n",
		m.PacketsReceived.Load(), m.PacketsSent.Load(), m.Snapshots.Load(), m.SnapshotErrors.Load()), nil
}

// createSnapshot returns the zxid of the new snapshot. If writing the snapshot takes too long, it continues in the background, and the
// result is the lowest zxid that the snapshot can have.
func createSnapshot(ctx context.Context, a *Server) (string, error) {
	view := a.env.View()
	switch {
	case !a.env.Config.Admin.SnapshotEnabled:
		return "", errors.New("snapshots on request are disabled (admin.snapshot.enabled=false)")
	case view == nil:
		return "", errors.New("the server has stopped serving requests")
	case view.Snapshotter == nil:
		return "", errors.New("a read-only server does not write snapshots")
	}
	type outcome struct {
		zxid messages.Zxid
		err  error
	}
	result, done := outcome{zxid: view.Tree.LastZxid()}, make(chan outcome, 1)
	a.env.Runtime.System.Root.Send(view.Snapshotter, final.TakeSnapshot{Done: func(taken *final.TakenSnapshot, err error) {
		if err != nil {
			done <- outcome{err: err}
			return
		}
		done <- outcome{taken.Summary.Zxid, taken.File.Close()}
	}})
	select {
	case result = <-done:
	case <-ctx.Done():
	}
	return strconv.FormatUint(uint64(result.zxid), 10), result.err
}

// requestLeadership returns when this server is the leader.
func requestLeadership(ctx context.Context, a *Server) (text string, err error) {
	s, member := a.env.Ensemble()
	if member && s.State != messages.Leading {
		err = a.env.RequestLeadership(ctx)
	}
	if err == nil {
		a.env.HoldLeader(ctx, s.ID)
	}
	return "Sent leadership request to leader.", err
}

// yieldLeadership returns when this server is not the leader.
func yieldLeadership(ctx context.Context, a *Server) (text string, err error) {
	if s, member := a.env.Ensemble(); !member {
		err = errors.New("this server is standalone: there is no other server to transfer leadership to")
	} else if s.State == messages.Leading {
		err = a.env.MoveLeader(ctx, 0)
		if err == nil {
			s, _ = a.env.Ensemble()
			a.env.HoldLeader(ctx, cmp.Or(s.OtherLeader, s.Leader))
		}
	}
	return "Sent yield leadership request to leader.", err
}

func releaseMemory(context.Context, *Server) (string, error) {
	debug.FreeOSMemory()
	return "ok", nil
}
