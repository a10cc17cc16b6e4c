package messages

// EndReason is the reason why a session or a connection has ended. The log, the metrics and `troupe cli who` use its name.
type EndReason uint8

// The reasons. Those up to EndStage can end a session. A connection can end for all but EndExpired and EndOperator.
const (
	EndUnknown          EndReason = iota // the member that knows the reason does not report it
	EndClosed                            // the client has closed its session
	EndExpired                           // the client was silent for the session timeout
	EndOperator                          // an operator has ended the session
	EndStage                             // a custom stage has closed the session, or rejected a reply
	EndDisconnected                      // the client has closed the connection, but not its session
	EndNetwork                           // a read, a write or the TLS handshake has failed
	EndSessionEnded                      // the server has ended the connection's session
	EndMoved                             // the session continues on another connection
	EndRefused                           // the session could not be opened or resumed
	EndNotServing                        // the server has no leader, is behind the client, or is not ready for another reason
	EndStopped                           // the server is shutting down, or has stopped the connection's actor
	EndHandshakeTimeout                  // no session was established in time
	EndLoginFailed                       // the credentials were wrong
	EndLoginMissing                      // the client has sent a request without the required login
	EndLoginUnfinished                   // the client has sent a request, or disconnected, in the middle of its login
	EndUserRemoved                       // the client's stored user was removed
	EndProtocol                          // the client has sent invalid or unsupported input
	EndLimit                             // the client or the server has exceeded a limit
	EndCommand                           // the connection has carried a four-letter word or the command of an operator
	EndServerError                       // the server could not encode a reply or a watch event
	EndRebalanced                        // an operator is moving the client to another member

	// EndReasons is the number of reasons.
	EndReasons = iota
)

var endNames = [EndReasons]string{
	"unknown", "closed", "expired", "operator", "stage", "disconnected", "network", "session_ended", "moved", "refused", "not_serving",
	"stopped", "handshake_timeout", "login_failed", "login_missing", "login_unfinished", "user_removed", "protocol", "limit", "command",
	"server_error", "rebalanced",
}

// String returns the reason's name, such as "login_failed".
func (r EndReason) String() string {
	if r >= EndReasons {
		r = EndUnknown
	}
	return endNames[r]
}
