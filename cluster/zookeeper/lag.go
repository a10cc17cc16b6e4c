package zookeeper

// Behind returns how many transactions this server lags behind the leader's last proposal, as of the leader's last ping.
func (s *Status) Behind() int {
	switch {
	case s.Proposed <= s.Zxid:
		return 0
	case s.Proposed.Epoch() == s.Zxid.Epoch():
		return int(s.Proposed - s.Zxid)
	}
	return int(s.Proposed.Counter()) // plus an unknown number from earlier epochs
}
