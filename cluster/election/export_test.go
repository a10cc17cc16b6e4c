package election

// Looking reports whether this server announces that it has no leader.
func (e *Election) Looking() bool { return e.outbox.looking() }
