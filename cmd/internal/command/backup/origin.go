package backup

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/server/feature/restore"
)

// checkOrigin requires --force if the backup file is possibly incomplete, or is not known to come from the target ensemble. An empty
// ensemble accepts the backups of others, because that is how a lost ensemble is rebuilt. A full restore through a member of 0.7
// requires --force too.
func (r *restoreRun) checkOrigin(ctx context.Context) error {
	if err := r.connect(ctx); err != nil {
		return err
	}
	var target restore.Destination
	err := r.port.Get(ctx, "/restore", url.Values{"ensemble": {""}}, &target)
	if err != nil {
		return err
	}
	var risks []string
	if r.file != "" {
		risks = originRisks(shellQuote(r.file), r.info, target)
	}
	if target.New == nil && r.flags.path == "" {
		risks = append(risks, r.port.String()+" runs release 0.7 or earlier, which does not keep the quotas, the private subtrees or the ACL "+
			"of /, and needs --keep-users=false for a rebuild: use an upgraded member")
		r.flags.keepUsers = cmp.Or(r.flags.keepUsers, new(true)) // its default would revive old passwords
	}
	return r.requireForce(risks)
}

// originRisks returns the reasons not to restore the backup with the given name.
func originRisks(name string, info backup.Info, target restore.Destination) (risks []string) {
	foreign := ""
	switch id := info.Ensemble.String(); {
	case target.New != nil && *target.New:
	case info.Ensemble == 0:
		foreign = "has no ensemble id, so it may come from another ensemble (troupe backup inspect shows its members)"
	case target.Ensemble == "":
		foreign = fmt.Sprintf("comes from ensemble %s, and the target ensemble reports no id", id)
	case id != target.Ensemble:
		foreign = fmt.Sprintf("is a backup of another ensemble: it comes from %s, and the target ensemble is %s", id, target.Ensemble)
	}
	if foreign != "" && !target.Serving {
		foreign += "; this may be a rebuild, but the server cannot tell, because it is not serving or runs release 0.7"
	}
	if foreign != "" {
		risks = append(risks, name+" "+foreign)
	}
	if info.Incomplete {
		risks = append(risks, name+" is "+incompleteText)
	}
	return risks
}

func (r *restoreRun) requireForce(risks []string) error {
	return operate.RequireForce(r.cmd, risks, r.flags.force || r.flags.dryRun)
}

// connect picks a member on the first call and reuses it, so that the checks and the restore apply to the same ensemble.
func (r *restoreRun) connect(ctx context.Context) (err error) {
	if r.port == nil {
		r.port, err = r.flags.Port(ctx, r.cmd)
	}
	return err
}
