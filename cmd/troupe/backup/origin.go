package backup

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

// warnAboutOrigin points out a named file that is possibly incomplete, or that is not known to come from the ensemble that it is about
// to be restored into.
func (r *restoring) warnAboutOrigin(ctx context.Context) error {
	if r.file == "" {
		return nil
	}
	in, err := backup.Open(disk.OSFS{}, r.file)
	if err != nil {
		return err
	}
	info := in.Info()
	if err := in.Close(); err != nil {
		return err
	}
	if err := r.connect(ctx); err != nil {
		return err
	}
	var target struct{ Ensemble string }
	var refused *adminport.Error
	err = r.port.Get(ctx, "/restore", url.Values{"ensemble": {""}}, &target)
	if err != nil && (!errors.As(err, &refused) || refused.Status != http.StatusBadRequest) { // 400 is from an earlier release
		return err
	}
	for _, text := range originWarnings(info, target.Ensemble) {
		fmt.Fprintf(r.cmd.ErrOrStderr(), "warning: %s %s\n", shown(r.file), text)
	}
	return nil
}

// originWarnings returns predicates for a file's name. target is the id of the ensemble, or "" if it has none.
func originWarnings(info backup.Info, target string) (warnings []string) {
	switch id := info.Ensemble.String(); {
	case info.Ensemble == 0 && target != "":
		warnings = append(warnings, "has no ensemble id, so it may be of another ensemble; troupe backup inspect shows its members")
	case info.Ensemble != 0 && target == "":
		warnings = append(warnings, fmt.Sprintf("is of ensemble %s, and may be of another ensemble: this one reports no id", id))
	case info.Ensemble != 0 && id != target:
		warnings = append(warnings, fmt.Sprintf("is a backup of another ensemble: it is of %s, and this ensemble is %s", id, target))
	}
	if info.Incomplete {
		warnings = append(warnings, "is "+incompleteText)
	}
	return warnings
}

// connect finds a member once, so that the restore goes to the ensemble that the warnings are about.
func (r *restoring) connect(ctx context.Context) (err error) {
	if r.port == nil {
		r.port, err = r.flags.Port(ctx, r.cmd)
	}
	return err
}
