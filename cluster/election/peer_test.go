package election

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

func TestPairingDecides(t *testing.T) {
	lower, higher := pairing{self: 1, peer: 2}, pairing{self: 3, peer: 2}
	link, request := messages.Hello{From: 2, Incarnation: 7}, messages.Hello{From: 2, Incarnation: 7, Knock: true}
	for name, c := range map[string]struct {
		pairing pairing
		hello   messages.Hello
		state   linkState
		want    decision
	}{
		"a link from the higher id":           {lower, link, linkState{}, acceptLink},
		"a link that replaces another":        {lower, link, linkState{up: true, young: true, incarnation: 7}, acceptLink},
		"a link from a different server":      {lower, messages.Hello{From: 4}, linkState{}, rejectLink},
		"a link from a second process":        {lower, link, linkState{up: true, incarnation: 8}, rejectDuplicate},
		"a link from the lower id":            {higher, link, linkState{}, rejectLink},
		"a link from an unknown address":      {pairing{self: 3, peer: 2, unknown: true}, link, linkState{}, acceptLink},
		"a request from the higher id":        {lower, request, linkState{}, rejectLink},
		"a request from the lower id":         {higher, request, linkState{}, dialBack},
		"a request from an unreachable peer":  {higher, request, linkState{unreachable: true, dialling: true}, acceptLink},
		"a request during a dial":             {higher, request, linkState{dialling: true}, rejectKept},
		"a request that crossed a new link":   {higher, request, linkState{up: true, young: true, incarnation: 7}, rejectKept},
		"a request after a new link was lost": {higher, request, linkState{young: true, incarnation: 7}, dialBack},
		"a request despite an older link":     {higher, request, linkState{up: true, incarnation: 7}, dialBack},
	} {
		if got := c.pairing.decide(c.hello, c.state); got != c.want {
			t.Errorf("%s: decision %d, want %d", name, got, c.want)
		}
	}
}

// The texts are those that released members send and expect.
func TestAcceptedDialBackRequestsAreRecognized(t *testing.T) {
	for _, c := range []struct {
		cause link.DownCause
		text  string
		want  refusal
	}{
		{link.DownRejected, "it is dialled back at s1:3888", refusalWithDialBack},
		{link.DownRejected, "there is a link, or one is being made", refusalWithDialBack},
		{link.DownRejected, rejectLink.String(), refusalOther},
		{link.DownOther, dialBack.String(), refusalOther},
	} {
		if got := parseRefusal(link.Down{Cause: c.cause, Reason: "the other side refused the link: " + c.text}); got != c.want {
			t.Errorf("%q with cause %d: refusal %d, want %d", c.text, c.cause, got, c.want)
		}
	}
}

func TestLinkTimesOutOnlyIfNeitherSideClosedIt(t *testing.T) {
	for cause, want := range map[link.DownCause]bool{
		link.DownSilent: true, link.DownTimedOut: true, link.DownConnectionRefused: true, link.DownRejected: false, link.DownOther: false,
	} {
		if got := timedOut(cause); got != want {
			t.Errorf("cause %d: timed out %v, want %v", cause, got, want)
		}
	}
}

// A second process is certain once it has been connecting for one and a half silence limits. Each incarnation is timed separately.
func TestDuplicateBecomesCertain(t *testing.T) {
	const silence = 100
	var d duplicate
	for _, step := range []struct {
		incarnation uint64
		now         int64
		certain     bool
		tries       int
	}{
		{7, 1000, false, 1},
		{7, 1149, false, 2},
		{7, 1150, true, 3},
		{8, 1151, false, 1},
		{8, 1301, true, 2},
	} {
		if got := d.certain(step.incarnation, step.now, silence); got != step.certain || d.tries != step.tries {
			t.Errorf("%+v: certain %v after %d tries", step, got, d.tries)
		}
	}
}
