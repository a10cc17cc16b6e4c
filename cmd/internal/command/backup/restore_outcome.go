package backup

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

const (
	// uploadSilence is how long a server may neither read the backup nor respond.
	uploadSilence = 30 * time.Second
	// reportSilence is how long a server that sends heartbeats may be silent. It exceeds the time in which a member notices that the leader
	// is silent.
	reportSilence = 15 * time.Second

	// outcomeTimeout is how long to wait for a leader that knows the outcome of a restore.
	outcomeTimeout = 30 * time.Second
	// undecidedTimeout replaces outcomeTimeout if a member has already waited. That member may be cut off from the others.
	undecidedTimeout = 8 * time.Second
	// sessionsTimeout replaces outcomeTimeout once the data is known to be restored.
	sessionsTimeout = 2 * time.Minute

	outcomeQueryTimeout = 3 * time.Second
	outcomeInterval     = 300 * time.Millisecond
)

var errSilent = errors.New("the server has stopped responding")

// firstSilence returns how long the server may take to respond. It is silent while it reads a backup from its backup.dir, for which it
// gets the time of several retries, plus a second for each MiB.
func (r *restoreRun) firstSilence() time.Duration {
	if r.query.Name != nil {
		return 4*uploadSilence + time.Duration(r.info.FileBytes>>20)*time.Second
	}
	return uploadSilence
}

// notStarted reports whether the error of a request proves that no restore has started.
func notStarted(err error) bool {
	return errors.As(err, new(*adminport.Error)) || errors.As(err, new(readError)) || errors.Is(err, connect.ErrUnchanged)
}

// pollOutcome determines the outcome of a restore whose server has not reported it. It queries the members in turn, because that server
// may be hung. A restore includes a leader election, so the members may be unable to respond at first.
func (r *restoreRun) pollOutcome(sum *restore.Report, cause error, timeout time.Duration) (*restore.Report, error) {
	given, err := r.flags.HTTP(r.cmd)
	if sum.Zxid == "" || err != nil {
		return nil, r.unknownOutcome(cause)
	}
	targets := outcomeTargets(given, listOf(sum.Clients), r.ensemble)
	pause := time.NewTicker(outcomeInterval)
	defer pause.Stop()
	for i, began := 0, time.Now(); time.Since(began) < timeout; i++ {
		switch restored, err := queryOutcome(targets[i%len(targets)], sum.Zxid); {
		case errors.Is(err, errcode.AwaitsSessions):
			timeout = sessionsTimeout
		case err != nil:
		case restored:
			sum.Outcome = sum.KnownOutcome()
			return sum, nil
		default:
			return nil, errors.New("nothing was restored: the restore was interrupted or its server failed, and the ensemble continues with " +
				"its previous data; try again")
		}
		<-pause.C
	}
	if timeout == sessionsTimeout {
		return nil, fmt.Errorf("the data was restored at %s, but the ensemble does not accept new sessions yet; see troupe status", sum.Zxid)
	}
	return nil, r.unknownOutcome(cause)
}

// outcomeTarget is a server that may know the outcome of a restore.
type outcomeTarget struct {
	adminport.Options
	ensemble string // the id that the server must report; "" for a server that the operator has specified
}

// outcomeTargets returns the servers to query. From this machine, a member's address may lead to another ensemble, for example if the
// command uses a tunnel. That ensemble would report that nothing was restored, so the addresses are used only with an ensemble id.
func outcomeTargets(given adminport.Options, members []string, ensemble string) []outcomeTarget {
	targets := []outcomeTarget{{Options: given}}
	if ensemble == "" {
		return targets
	}
	for _, address := range members {
		targets = append(targets, outcomeTarget{adminport.Options{Servers: address, HTTP: given.HTTP}, ensemble})
	}
	return targets
}

// ensembleAt returns the ensemble id of a server, or "" if it does not report one in time.
func ensembleAt(ctx context.Context, port *adminport.Port) string {
	ctx, stop := context.WithTimeout(ctx, outcomeQueryTimeout)
	defer stop()
	var resp struct{ Ensemble string }
	if port.Get(ctx, "/restore", url.Values{"ensemble": {""}}, &resp) != nil {
		return ""
	}
	return resp.Ensemble
}

func queryOutcome(target outcomeTarget, zxid string) (restored bool, err error) {
	ctx, stop := context.WithTimeout(context.Background(), outcomeQueryTimeout)
	defer stop()
	port, err := adminport.Find(ctx, target.Options)
	if err != nil {
		return false, err
	}
	if target.ensemble != "" && ensembleAt(ctx, port) != target.ensemble {
		return false, fmt.Errorf("%s is not a member of ensemble %s", port, target.ensemble)
	}
	var resp struct{ Restored bool }
	err = port.Get(ctx, "/restore", url.Values{"zxid": {zxid}}, &resp)
	return resp.Restored, err
}

// unknownOutcome returns an error that explains how to check whether the restore succeeded. A restore is atomic, so the ensemble has
// either the previous data or the restored data.
func (r *restoreRun) unknownOutcome(cause error) error {
	what := "--at '" + r.flags.at + "'"
	if r.file != "" {
		what = shellQuote(r.file)
	}
	if keep := r.flags.keepUsers; keep != nil && !*keep {
		what += " --keep-users=false"
	}
	if r.rebuilt {
		what += " --at " + r.info.Zxid.String()
		if r.info.Ensemble != 0 {
			what += " --from-ensemble " + r.info.Ensemble.String()
		}
	}
	return fmt.Errorf("%w. The ensemble has either its previous data or the restored data, never a mixture. To "+
		"check, run: troupe backup restore %s --dry-run; if it reports nothing to change, the restore succeeded",
		cause, what)
}

// listOf returns an optional list of a report.
func listOf(list *[]string) []string {
	if list == nil {
		return nil
	}
	return *list
}
