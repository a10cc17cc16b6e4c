package backup

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

// warnAboutOrigin prints a warning if the backup file is possibly incomplete or is not known to come from the target ensemble.
func (r *restoreRun) warnAboutOrigin(ctx context.Context) error {
	if r.file == "" {
		return nil
	}
	if err := r.connect(ctx); err != nil {
		return err
	}
	var target struct{ Ensemble string }
	var refused *adminport.Error
	err := r.port.Get(ctx, "/restore", url.Values{"ensemble": {""}}, &target)
	if err != nil && (!errors.As(err, &refused) || refused.Status != http.StatusBadRequest) { // earlier releases respond with 400
		return err
	}
	for _, text := range originWarnings(r.info, target.Ensemble) {
		fmt.Fprintf(r.cmd.ErrOrStderr(), "warning: %s %s\n", shellQuote(r.file), text)
	}
	return nil
}

// originWarnings returns warnings about the origin of a backup. Each warning is phrased to follow the file name. target is the id of
// the target ensemble, or "" if it has none.
func originWarnings(info backup.Info, target string) (warnings []string) {
	switch id := info.Ensemble.String(); {
	case info.Ensemble == 0 && target != "":
		warnings = append(warnings, "has no ensemble id, so it may come from another ensemble; troupe backup inspect shows its members")
	case info.Ensemble != 0 && target == "":
		warnings = append(warnings, fmt.Sprintf("comes from ensemble %s, which may be another ensemble: the target ensemble reports no id", id))
	case info.Ensemble != 0 && id != target:
		warnings = append(warnings, fmt.Sprintf("is a backup of another ensemble: it comes from %s, and the target ensemble is %s", id, target))
	}
	if info.Incomplete {
		warnings = append(warnings, "is "+incompleteText)
	}
	return warnings
}

// connect picks a member on the first call and reuses it, so that the warnings and the restore apply to the same ensemble.
func (r *restoreRun) connect(ctx context.Context) (err error) {
	if r.port == nil {
		r.port, err = r.flags.Port(ctx, r.cmd)
	}
	return err
}
