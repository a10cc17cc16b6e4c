package connection

import (
	"encoding/binary"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// loggingIn returns an operator connection whose marker has been acknowledged, on a server that knows the superuser ann.
func loggingIn(t *testing.T) *Conn {
	t.Helper()
	c := testConn(t)
	c.auth, c.operatorAllowed = saslConn(t, &auth.SASL{Supers: []string{"ann"}}).auth, true
	for _, b := range []byte(jute.OperatorMarker) {
		c.Bytes([]byte{b}, 0)
	}
	if got := string(output(c)); got != jute.OperatorMarker {
		t.Fatalf("the reply to the marker is %q", got)
	}
	return c
}

func TestOperatorLogin(t *testing.T) {
	c := loggingIn(t)
	if _, out := authenticateClient(t, c, "secret"); len(out) != 0 || !auth.IsSuper(c.identities) || !c.isSessionless() {
		t.Errorf("identities %v, messages to the pipeline %v, sessionless %v", c.identities, out, c.isSessionless())
	}
	c.Bytes(append(jutetest.Frame(nil), "GET /"...), 0)
	if c.phase != phaseOperator || string(c.first) != "GET /" || c.isSessionless() {
		t.Errorf("phase %v with input %q", c.phase, c.first)
	}
}

// slowLogin makes a mechanism run its steps outside the connection, as Kerberos does.
type slowLogin struct{ sasl.Mechanism }

func (slowLogin) Slow() bool { return true }

func TestOperatorLoginWaitsForASlowStep(t *testing.T) {
	c := loggingIn(t)
	p := c.auth.SASL()
	p.Mechanism = slowLogin{p.Mechanism}
	_, out := send(c, 1, []byte{})
	c.Bytes(jutetest.Frame(nil), 0)
	if len(out) != 1 || c.phase != phaseProving || !c.isSessionless() {
		t.Fatalf("phase %v during the step, messages %v", c.phase, out)
	}
	step := out[0].Msg.(*saslStep)
	step.run()
	if out := c.resumeSASL(step, 0); len(out) != 0 || c.phase != phaseOperator || len(c.identities) != 1 {
		t.Errorf("after an incomplete exchange: phase %v, identities %v, messages %v", c.phase, c.identities, out)
	}
}

func TestOperatorLoginWithWrongPassword(t *testing.T) {
	c := loggingIn(t)
	authenticateClient(t, c, "wrong")
	c.Bytes(jutetest.Frame(nil), 0)
	if c.phase != phaseClosed || !c.authFailed {
		t.Errorf("phase %v, failure recorded: %v", c.phase, c.authFailed)
	}
}

func TestOperatorLoginRejectsOtherInput(t *testing.T) {
	for reason, input := range map[string][]byte{
		"other than SASL": requestFrame(1, messages.OpGetData),
		"the maximum is":  binary.BigEndian.AppendUint32(nil, maxLoginFrame+1),
	} {
		c := loggingIn(t)
		c.Bytes(input, 0)
		wantClosed(t, c, reason)
	}
}

func TestOperatorLoginIsThrottled(t *testing.T) {
	c := loggingIn(t)
	c.opts.Throttle.Tokens, c.admitSession = 1, func(bool) bool { return false }
	send(c, 1, []byte{})
	wantClosed(t, c, "connection_throttle_tokens")
}

func TestOperatorMarkerIsRejectedIfDisabled(t *testing.T) {
	c := testConn(t)
	c.Bytes([]byte(jute.OperatorMarker), 0)
	wantClosed(t, c, "not a ConnectRequest")
}

func TestOnlyOperatorsAreAcceptedWithoutPipeline(t *testing.T) {
	c := testConn(t)
	c.operatorAllowed, c.operatorOnly = true, true
	if out := c.Bytes(connectFrame(0, 10000, 0, false), 0); len(out) != 0 {
		t.Errorf("sent %v", out)
	}
	wantClosed(t, c, notServing)
}
