package members

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// audience specifies which servers may make a call.
type audience uint8

const (
	currentMembers audience = iota
	currentAndFormerMembers
	anyServer // any process that can open a link
)

// audiences lists every call that is not restricted to current members. A call for anyServer must not reveal the name or value of a node
// or the identity of a client, except to a caller for which Request.FromMember returns true.
var audiences = map[string]audience{
	confirmCall:       anyServer,               // the dial-back must not need a dial-back itself
	"join.look":       anyServer,               // a new server searches for its ensemble
	"join.enter":      anyServer,               // a new server requests admission; the handler checks the join token
	"status":          anyServer,               // a removed or replaced server reports the ensemble's health to its operator
	"status-stages":   anyServer,               // accompanies status; the handler returns nothing to a non-member
	"status-security": anyServer,               // the same
	"standing":        anyServer,               // a removed server checks whether it is safe to stop
	"recovery.state":  anyServer,               // former members and troupe recover check whether a leader exists
	"recovery.order":  currentAndFormerMembers, // survivors may disagree on the membership
	"recovery.fence":  currentAndFormerMembers,
}

const (
	// confirmCall is the dial-back. Its argument is a claim, and its response is true if the called member is making that call.
	confirmCall = "members.confirm"
	// confirmTimeout limits one dial-back.
	confirmTimeout = 3 * time.Second
)

// claim describes a call in progress. A server that receives a call cannot reuse its nonce for a different request or a different member,
// because the claim covers both.
type claim struct {
	Nonce  uint64            `json:"nonce"`
	To     messages.ServerID `json:"to"`     // 0 if the call was made to an address
	Digest [sha256.Size]byte `json:"digest"` // of the call's name and arguments
}

func claimOf(nonce uint64, to messages.ServerID, m *messages.Call) claim {
	return claim{Nonce: nonce, To: to, Digest: sha256.Sum256(slices.Concat([]byte(m.Name), []byte{0}, m.Arguments))}
}

// announce records an outgoing call until ctx is done, so that this server can confirm it. It returns the call's nonce.
func (c *Calls) announce(ctx context.Context, to messages.ServerID, m *messages.Call) uint64 {
	var random [8]byte
	_, _ = rand.Read(random[:])                                    // never fails
	own := claimOf(binary.BigEndian.Uint64(random[:])>>1|1, to, m) // see call.Dial.Nonce
	c.claims.Store(own, nil)
	context.AfterFunc(ctx, func() { c.claims.Delete(own) })
	return own.Nonce
}

// confirm handles confirmCall. It confirms each call only once.
func (c *Calls) confirm(_ context.Context, r *Request, answer io.Writer) error {
	var claimed claim
	if err := r.Read(&claimed); err != nil {
		return err
	}
	_, found := c.claims.LoadAndDelete(claimed)
	return json.NewEncoder(answer).Encode(found)
}

// FromMember reports whether the caller is a verified current member. It is meant for the handler of a call that any server may make,
// which may call it once per request.
func (r *Request) FromMember(ctx context.Context) bool {
	return r.verify == nil || r.verify(ctx) == nil
}

// admit returns an error unless the caller may make the call.
func (c *Calls) admit(ctx context.Context, caller call.Voice, m *messages.Call) error {
	allowed := audiences[m.Name]
	if allowed == anyServer {
		return nil
	}
	err := c.verify(ctx, caller.Peer(), allowed, m)
	if err == nil {
		return nil
	}
	if c.o.Refused != nil && ctx.Err() == nil {
		c.o.Refused(m.Name, caller.Remote(), err)
	}
	return fmt.Errorf("the call %s is accepted only from members: %w", m.Name, err)
}

// verify returns an error unless the caller is the member that its Hello names.
//
// An authenticated link is trusted only if the port accepts no unauthenticated links and there is no join token. Otherwise this server
// dials back, which costs a second connection per call. Source addresses are not compared, because NAT and multi-homed hosts change them,
// and all users of a machine share them. The dial-back needs no quorum or election link, so it also works for excluded members.
//
// A random nonce identifies the call. It travels in the Hello's incarnation field, because a link rejects frames with unknown fields.
// The caller confirms a nonce once, and only together with the called server's id and a digest of the request (see claim).
func (c *Calls) verify(ctx context.Context, caller messages.Hello, allowed audience, m *messages.Call) error {
	known := c.Members().Members
	if allowed == currentAndFormerMembers && c.o.Former != nil {
		known = slices.Concat(known, c.o.Former())
	}
	err := fmt.Errorf("server %d is not in the membership of server %d: send the command to a member", caller.From, c.o.Self)
	var tried []string
	for _, member := range known {
		if member.ID != caller.From {
			continue
		}
		if c.o.Authenticated {
			return nil
		}
		for _, address := range electionAddresses(member) {
			if !slices.Contains(tried, address) {
				tried = append(tried, address)
			}
		}
	}
	// All addresses are tried concurrently, because a member with several addresses may be unreachable at some of them.
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	results := make(chan error, len(tried))
	for _, address := range tried {
		go func() { results <- c.dialBack(ctx, address, caller, m) }()
	}
	for range tried {
		if err = <-results; err == nil {
			break
		}
	}
	return err
}

// hangUpGrace is how long a failed dial-back waits for the end of the call. A caller that is stopping closes its port and its call in
// either order, and a call that has ended is not reported as refused.
const hangUpGrace = 250 * time.Millisecond

// dialBack asks the member at its listed address whether it is making the call.
func (c *Calls) dialBack(ctx context.Context, address string, caller messages.Hello, m *messages.Call) error {
	arguments, err := json.Marshal(claimOf(caller.Incarnation, caller.To, m))
	if err != nil {
		return err
	}
	s, err := c.dial(ctx, link.Destination{ID: caller.From, Address: address}, &messages.Call{Name: confirmCall, Arguments: arguments}, nil)
	if err != nil {
		return err
	}
	confirmed, err := ReadJSON[bool](s, maxJSON)
	switch {
	case err != nil:
		_ = sleep.For(ctx, hangUpGrace)
		return fmt.Errorf("server %d cannot reach server %d at %s to confirm the call (%s): check that address and the firewall",
			c.o.Self, caller.From, address, Problem(err, confirmTimeout))
	case !confirmed:
		return fmt.Errorf("server %d at %s did not make this call: check whether two servers use that id, unless the call has timed out",
			caller.From, address)
	}
	return nil
}
