package request

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// localSessions are the sessions that only this server knows. Nothing of them is replicated, so they cost the ensemble
// nothing, can't own ephemeral nodes, and are lost with this process. They outlive the pipeline, so that an election costs
// these sessions only their connections.
type localSessions struct {
	sessions map[messages.SessionID]*localSession
	// upgraded are the sessions whose createSession has been sent. They are the ensemble's from then on, unless that request
	// is rejected. They stay here until they end, because final reports the end of every session, but no success of an
	// upgrade.
	upgraded map[messages.SessionID]*localSession
}

type localSession struct {
	timeout  int32 // milliseconds, as granted last
	password []byte
	resumed  int64 // when a client last tried to reattach it, in monotonic microseconds; 0 if never
}

// newLocalSessions makes an empty table.
func newLocalSessions() *localSessions {
	return &localSessions{
		sessions: map[messages.SessionID]*localSession{},
		upgraded: map[messages.SessionID]*localSession{},
	}
}

// Begin is called when a pipeline begins. A session that was being upgraded is dropped: the pipeline that would have heard
// of a rejection is gone, so the session is either the ensemble's by now or has ended.
func (l *localSessions) Begin() { clear(l.upgraded) }

// Clear forgets all local sessions.
func (l *localSessions) Clear() {
	clear(l.sessions)
	clear(l.upgraded)
}

// find returns a local session, or nil if there is none with that id. l may be nil, here and below.
func (l *localSessions) find(id messages.SessionID) *localSession {
	if l == nil || len(l.sessions) == 0 {
		return nil
	}
	return l.sessions[id]
}

func (l *localSessions) isUpgraded(id messages.SessionID) bool {
	return l != nil && l.upgraded[id] != nil
}

// forget removes a session and tells whether it was there.
func (l *localSessions) forget(id messages.SessionID) bool {
	if l == nil || (l.sessions[id] == nil && l.upgraded[id] == nil) {
		return false
	}
	delete(l.sessions, id)
	delete(l.upgraded, id)
	return true
}

func (l *localSessions) count() int {
	if l == nil {
		return 0
	}
	return len(l.sessions)
}

// list returns the local sessions by id.
func (l *localSessions) list() (list []messages.SessionInfo) {
	if l == nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(l.sessions)) {
		list = append(list, messages.SessionInfo{Session: id, Timeout: l.sessions[id].timeout})
	}
	return list
}
