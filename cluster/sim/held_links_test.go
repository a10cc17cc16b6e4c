package sim

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages/pack"
)

// heldLink holds back one message between a learner and its leader. A link keeps the order, so the later messages in that direction wait
// too. Other links of the two servers, including later ones, are not affected.
type heldLink struct {
	learner *server
	message string // the name of its type; "Propose" includes Inform

	sender  *recorder // the link actor; nil until it has received the message
	pid     *actor.PID
	waiting []any
	over    bool
}

// releaseHeld lets a link actor send the messages that it holds.
type releaseHeld struct{ held *heldLink }

// linkHolder applies the heldLinks of a scene.
type linkHolder struct {
	*scene
	learners map[*recorder]string // by link actor: the name of the server at the learner's end
	held     []*heldLink
}

var handlerName = regexp.MustCompile(`/learner(\d+)-\d+$`)

// newLinkHolder must be called before the servers start.
func newLinkHolder(e *scene) *linkHolder {
	h := &linkHolder{scene: e, learners: map[*recorder]string{}}
	e.hooks = append(e.hooks, h.intercept)
	return h
}

// hold holds back the next message of a type. The type implies the direction.
func (h *linkHolder) hold(learner *server, message string) *heldLink {
	held := &heldLink{learner: learner, message: message}
	h.held = append(h.held, held)
	return held
}

func (l *heldLink) caught() bool { return l.sender != nil }

func (h *linkHolder) intercept(a *recorder, ctx actor.Context) bool {
	if a.kind != "link" {
		return false
	}
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if strings.Contains(ctx.Self().Id, "/learner") {
			h.learners[a] = a.s.name
		}
	case link.Adopt:
		if match := handlerName.FindStringSubmatch(m.Owner.Id); match != nil {
			h.learners[a] = fmt.Sprint("s", match[1])
		}
	case releaseHeld:
		m.held.over = true
		for _, msg := range m.held.waiting {
			a.Actor.Receive(delayedMessage{ctx, msg})
		}
		return true
	case link.Packed:
		return h.intercepts(a, ctx, "Propose")
	default:
		if _, forWire := pack.CodeOf(m); forWire {
			return h.intercepts(a, ctx, reflect.TypeOf(m).Elem().Name())
		}
	}
	return false
}

func (h *linkHolder) intercepts(a *recorder, ctx actor.Context, message string) bool {
	i := slices.IndexFunc(h.held, func(l *heldLink) bool { return !l.over && l.sender == a })
	if i < 0 {
		i = slices.IndexFunc(h.held, func(l *heldLink) bool {
			return !l.over && !l.caught() && l.message == message && l.learner.name == h.learners[a]
		})
	}
	if i < 0 {
		return false
	}
	l := h.held[i]
	if !l.caught() {
		h.trace.say(a.s.name, "holds back %s on the link of %s", message, l.learner.name)
		l.sender = a
		l.pid = ctx.Self()
		a.Actor.Receive(delayedMessage{ctx, engine.Drained{}}) // the earlier messages leave
	}
	l.waiting = append(l.waiting, ctx.Message())
	return true
}

// release ends all holds. If lost is true, each link breaks instead of sending its messages.
func (h *linkHolder) release(lost bool) {
	for _, l := range h.held {
		switch {
		case l.over:
		case !l.caught() || l.sender.l.process.dead:
			l.over = true
		case lost:
			l.sender.l.rt.System.Root.Send(l.pid, link.Close{Reason: "the test breaks the link"})
		default:
			l.sender.l.rt.System.Root.Send(l.pid, releaseHeld{l})
		}
	}
}

// breakLink resets the connection of a learner to its leader.
func (e *scene) breakLink(learner *server) {
	for _, c := range e.net.Conns() {
		if c.From == learner.name && strings.HasSuffix(c.Address, fmt.Sprint(":", quorumPort)) {
			c.Cut()
		}
	}
}
