package clients

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// In these tests, server 2 answers the session's last ping at heardMs, and server 1 expires it at endedMs.
const heardMs, endedMs, timeoutMs = 100_000, 112_000, 10_000

const (
	blamesSilence = "Look for a pause of the client's process"
	blamesExit    = "exited or was killed"
	blamesServer  = "so it could not answer the client"
)

func connection(reason messages.EndReason, atMs int64) Event {
	return Event{
		Kind: engine.ClientDisconnected, Member: 2, AtMs: atMs, SinceMs: heardMs, Reason: reason.String(), Text: "details", Op: "ping",
		Address: "10.0.3.7:1", Users: []string{"sasl:billing"},
	}
}

func expiry(ofServer2 ...Event) *Evidence {
	decided := Event{Kind: engine.SessionCondemned, Member: 1, AtMs: endedMs - 1, Reason: messages.EndExpired.String()}
	ended := Event{Kind: engine.SessionEnded, Member: 1, AtMs: endedMs, Reason: messages.EndUnknown.String(), Paths: []string{"/lock"}}
	return &Evidence{Reports: []Report{
		{Member: 1, Records: []Record{{Session: 7, TimeoutMs: timeoutMs, Events: []Event{decided, ended}}}},
		{Member: 2, Records: []Record{{Session: 7, Events: ofServer2}}},
	}}
}

func (v *Evidence) with(kind engine.ClientEventKind, fromMs, toMs int64) *Evidence {
	v.Reports[1].Outages = append(v.Reports[1].Outages, Event{Kind: kind, Member: 2, SinceMs: fromMs, AtMs: toMs})
	return v
}

func TestConclusions(t *testing.T) {
	open, killed := connection(messages.EndSessionEnded, endedMs+1), connection(messages.EndDisconnected, heardMs+500)
	held, moved := open, open
	held.Held = true
	moved.Member, moved.SinceMs, moved.AtMs = 1, heardMs-5000, endedMs+2
	absent, restarted, forgotten := expiry(killed), expiry(), expiry(open)
	absent.Absent = []messages.ServerID{3}
	restarted.Reports[1].StartedMs = endedMs + 5000
	forgotten.Reports[0].Records[0].Events = forgotten.Reports[0].Records[0].Events[1:]
	refusal := Event{Kind: engine.ClientRefused, Member: 2, AtMs: heardMs + 2000, Reason: messages.EndLimit.String(), Address: open.Address}
	stranger := Event{Kind: engine.ClientRefused, Member: 2, AtMs: heardMs + 2000, Reason: messages.EndRefused.String()}
	movedAway := expiry(open)
	movedAway.Absent = absent.Absent
	late := Event{Kind: engine.ClientRefused, Member: 2, AtMs: endedMs + 2000, Reason: messages.EndRefused.String()}
	lateAndLeaderless := late
	lateAndLeaderless.Reason = messages.EndNotServing.String()
	for name, c := range map[string]struct {
		evidence    *Evidence
		want, blame string
	}{
		"a silent client":              {expiry(open), "stayed open but silent, while server 2", blamesSilence},
		"one that returns too late":    {expiry(open, late), "stayed open but silent", blamesSilence},
		"and then finds no leader":     {expiry(open, lateAndLeaderless), "stayed open but silent", blamesSilence},
		"a short pause of the server":  {expiry(open).with(engine.ServerPaused, heardMs, heardMs+1500), "stayed open", blamesSilence},
		"a pause before the last ping": {expiry(open).with(engine.ServerPaused, heardMs-20_000, heardMs-1), "stayed open", blamesSilence},
		"a wrong password":             {expiry(open, stranger), "stayed open", blamesSilence},
		"a move to a lost member":      {movedAway, "Server 3 is down", ""},
		"a client that gives up": {expiry(connection(messages.EndDisconnected, heardMs)).with(engine.ServerPaused, heardMs-4000, heardMs-5),
			"no CPU for 4.0 s", blamesServer},
		"a killed client":             {expiry(killed), "closed on the client's side", blamesExit},
		"a clock that is ahead":       {expiry(connection(messages.EndDisconnected, endedMs+30_000)), "client's side", blamesExit},
		"a slow disk and silence":     {expiry(open).with(engine.ServerStalled, heardMs, endedMs), "stayed open", blamesSilence},
		"a slow disk and a reconnect": {expiry(killed, refusal).with(engine.ServerStalled, heardMs, endedMs), "for its disk", blamesServer},
		"another connection":          {expiry(connection(messages.EndMoved, heardMs), refusal), "another one requested the session", ""},
		"a later outage":              {expiry(killed).with(engine.ServerLeaderless, heardMs+2000, endedMs-1000), "client's side", blamesExit},
		"an abandoned connection":     {expiry(killed, moved), "client's side", blamesExit},
		"a refused attempt":           {expiry(killed, refusal), "to resume the session failed", ""},
		"a throttled connection":      {expiry(held), "Server 2 was not reading the connection", ""},
		"a failed login":              {expiry(connection(messages.EndLoginFailed, heardMs)), "The connection to server 2 ended: details", ""},
		"a member that is down":       {absent, "Server 3 is down", ""},
		"a restarted member":          {restarted, "Server 2 has restarted", ""},
		"a restarted leader":          {forgotten, "does not report why", ""},
		"a paused server": {expiry(connection(messages.EndDisconnected, endedMs+9000)).with(engine.ServerPaused, heardMs+1000, endedMs+9000),
			"Server 2 was paused or had no CPU for 20.0 s", blamesServer},
		"a lost quorum": {expiry(connection(messages.EndNotServing, heardMs+4000)).with(engine.ServerLeaderless, heardMs+1000, endedMs-2000),
			"Server 2 had no contact with a leader and a quorum for 9.0 s", blamesServer},
	} {
		got := strings.Join(c.evidence.Stories()[7].Conclusion, " ")
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		for _, blame := range []string{blamesSilence, blamesExit, blamesServer} {
			if strings.Contains(got, blame) != (blame == c.blame) {
				t.Errorf("%s: got %q, want only the cause %q", name, got, c.blame)
			}
		}
	}
}

func TestStoryJoinsTheMembersEvents(t *testing.T) {
	open := connection(messages.EndSessionEnded, endedMs+1)
	v := expiry(open, Event{Kind: engine.SessionEnded, Member: 2, AtMs: endedMs + 1, Reason: messages.EndUnknown.String()})
	v.Reports[0].Records[0].Events = append(v.Reports[0].Records[0].Events, open) // the leader's copy
	s := v.Stories()[7]
	var texts []string
	for _, e := range s.Events {
		texts = append(texts, e.Text)
	}
	want := []string{"last request (ping), on server 2", "expired, and lost"}
	client := s.Address == open.Address && slices.Equal(s.Users, open.Users)
	if !slices.Equal(texts, want) || s.Reason != "expired" || s.EndedMs != endedMs || !client {
		t.Errorf("got %q in %+v", texts, s)
	}
}

func TestAuthorIsTheConnectionOfThatTime(t *testing.T) {
	var j Journal
	for i, host := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.1"} {
		from := int64(i+1) * 1000
		j.Add(7, 0, Event{Kind: engine.ClientDisconnected, FromMs: from, AtMs: from + 900, Address: host + ":1"})
	}
	j.Add(7, 0, Event{Kind: engine.ClientDisconnected, FromMs: 4000, AtMs: 4900, Address: "10.0.0.3:1", Users: []string{"digest:bob"}})
	s := (&Evidence{Reports: []Report{j.Report([]messages.SessionID{7})}}).Stories()[7]
	for atMs, want := range map[int64]string{500: "", 1500: "10.0.0.1", 2500: "10.0.0.2", 3500: "10.0.0.1", 4500: "10.0.0.3"} {
		if got := cmp.Or(s.Author(atMs), &Event{}).Host(); got != want {
			t.Errorf("at %d: got %q, want %q", atMs, got, want)
		}
	}
	if only := expiry(connection(messages.EndClosed, 2000)).Stories()[7]; only.Author(9000) == nil {
		t.Error("the only client is not the author if the clocks differ")
	}
}

func TestAClientThatDoesNotReadIsNotBlamedOnAPause(t *testing.T) {
	for _, reason := range []messages.EndReason{messages.EndSessionEnded, messages.EndNetwork} {
		unread := connection(reason, endedMs+1)
		unread.Unread = true
		unread.Pinging = true
		v := expiry(unread)
		s := v.Stories()[7]
		got := strings.Join(s.Conclusion, " ")
		for _, e := range s.Events {
			got += e.Text
		}
		if !strings.Contains(got, "stopped reading") || strings.Contains(got, "pause") || strings.Contains(got, "network") {
			t.Errorf("%v: got %q", reason, got)
		}
	}
}

func TestADenialNamesOnlyAVisibleParent(t *testing.T) {
	for _, visible := range []bool{true, false} {
		denial := Event{Kind: engine.ClientDenied, Op: "create", Text: "it requires " + Requirement(messages.OpCreate), Paths: []string{"/s/a"}}
		s := expiry(denial).Stories()[7]
		s.Restrict(func(string) bool { return visible })
		if text := s.Events[0].Text; strings.Contains(text, "/s") != visible || (visible && !strings.Contains(text, "the parent /s,")) {
			t.Errorf("visible: %v; got %q", visible, text)
		}
	}
}

func TestSummarizeMergesOnlyRepetitions(t *testing.T) {
	var j Journal
	var ids []messages.SessionID
	for i, address := range []string{"10.0.0.1:1", "10.0.0.1:2", "10.0.0.2:3"} {
		e := connection(messages.EndLoginFailed, int64(i+1))
		e.Address = address
		j.Add(messages.SessionID(i+1), 0, e)
		e.Kind = engine.ClientRefused
		e.Text = "a certificate has expired at " + address
		e.AtMs += 10
		j.Add(RefusalID(&e), 0, e)
		ids = append(ids, messages.SessionID(i+1), RefusalID(&e))
	}
	v := Evidence{Reports: []Report{j.Report(slices.Compact(slices.Sorted(slices.Values(ids))))}}
	var repeats []int32
	for _, s := range Summarize(slices.Collect(maps.Values(v.Stories()))) {
		repeats = append(repeats, s.Repeats)
	}
	if !slices.Equal(repeats, []int32{0, 1, 0, 1}) {
		t.Errorf("got the repeats %v", repeats)
	}
}

func TestAFullSocketAloneHasTwoCauses(t *testing.T) {
	for _, reason := range []messages.EndReason{messages.EndSessionEnded, messages.EndNetwork} {
		e := connection(reason, endedMs+1)
		e.Unread = true
		s := expiry(e).Stories()[7]
		if got := strings.Join(s.Conclusion, " "); !strings.HasSuffix(got, "or the network to it had failed.") {
			t.Errorf("%v: got %q", reason, got)
		}
		if got := s.Events[len(s.Events)-1].Text; reason == messages.EndNetwork && !strings.HasSuffix(got, "(network): details") {
			t.Errorf("got the event %q", got)
		}
	}
}

func TestOnlyAClientThatWasNeverServedIsRefused(t *testing.T) {
	for op, refused := range map[messages.OpCode]bool{
		messages.OpCreateSession: true, messages.OpAuth: true, messages.OpSASL: true, messages.OpPing: true, messages.OpCloseSession: true,
		messages.OpSetData: false, messages.OpGetData: false,
	} {
		e := connection(messages.EndLoginFailed, heardMs)
		e.Op = op.String()
		v := Evidence{Reports: []Report{{Records: []Record{{Session: 7, Events: []Event{e}}}}}}
		if s := Summarize([]*SessionStory{v.Stories()[7]})[0]; s.Refused != refused {
			t.Errorf("after %v: got %+v", op, s)
		}
	}
}

func TestARefusalWithALongTextIsNoSession(t *testing.T) {
	var j Journal
	e := Event{Kind: engine.ClientRefused, Address: "10.0.0.1:1", Text: strings.Repeat("x", 2*maxTextBytes)}
	id := RefusalID(&e)
	j.Add(id, 0, e)
	v := Evidence{Reports: []Report{j.Report([]messages.SessionID{id})}}
	if s := Summarize([]*SessionStory{v.Stories()[id]})[0]; s.Session != "0x0" || !s.Refused {
		t.Errorf("got %+v", s)
	}
}
