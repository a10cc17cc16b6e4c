package persistence

import (
	"errors"
	"fmt"
)

// ErrAboveQuota indicates that ZooKeeper's data exceeds a hard quota. ZooKeeper ignores hard quotas by default, so an application may
// depend on writes that Troupe's default would reject.
var ErrAboveQuota = errors.New("ZooKeeper's data exceeds a hard quota")

// QuotaChoices describes the two settings with which a server accepts such data.
const QuotaChoices = "set enforceQuota=true to reject the writes that grow such a subtree, or enforceQuota=false to ignore hard quotas, " +
	"as ZooKeeper does by default"

// AboveQuota returns an ErrAboveQuota with the remedy if the options refuse the data for that reason, and nil otherwise.
func (p *Import) AboveQuota(o ImportOptions) error {
	exceeded := p.Tree.ExceededQuotas()
	if !o.RefuseAboveQuota || len(exceeded) == 0 {
		return nil
	}
	others := ""
	if len(exceeded) > 1 {
		others = fmt.Sprintf(" (and %d more)", len(exceeded)-1)
	}
	return fmt.Errorf("%w: %s has %s%s. In the zoo.cfg that you pass to troupe serve or troupe import, %s",
		ErrAboveQuota, exceeded[0].Root, exceeded[0].Excess(), others, QuotaChoices)
}
