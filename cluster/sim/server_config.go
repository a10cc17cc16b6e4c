package sim

import "github.com/troupekeeper/troupe/messages"

// configFiles are the configuration files of a server that may rewrite them. They implement cluster.MembershipFiles.
type configFiles struct{ s *server }

// Propose does nothing, because no server reads the file of a proposal.
func (configFiles) Propose(messages.Membership) error { return nil }

// Withdraw does nothing.
func (configFiles) Withdraw() error { return nil }

// Activate makes the configuration list a membership.
func (f configFiles) Activate(m messages.Membership) error {
	f.s.formerConfigs = append(f.s.formerConfigs, f.s.configured)
	f.s.configured = m
	return nil
}

// restoreOriginalConfig puts back the zoo.cfg that a stopped server had before it first rewrote that file. It has an effect only if the
// server has run with writableConfig in a plan with reconfiguration.
func (s *server) restoreOriginalConfig() {
	if len(s.formerConfigs) > 0 {
		s.w.trace.say(s.name, "gets its original configuration back")
		s.configured = s.formerConfigs[0]
	}
}
