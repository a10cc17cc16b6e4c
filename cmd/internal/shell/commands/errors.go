package commands

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// ErrNotConnected is the error of a command that needs a session when there is none, or when it has expired.
var ErrNotConnected = errors.New("Not connected")

// Status is the error of a command that has said all that there is to say, and whose exit code tells the rest.
type Status int

func (s Status) Error() string { return fmt.Sprintf("exit code %d", int(s)) }

// ExitCode is that of a single command which ended with err.
func (c *Command) ExitCode(err error) int {
	var s Status
	switch {
	case err == nil:
		return 0
	case errors.As(err, &s):
		return int(s)
	case errors.As(err, new(emptyError)): // as in all other commands, so that a script cannot take it for a missing node
		return 2
	}
	if c == nil { // no such verb
		return 1
	}
	return max(1, c.Trouble)
}

// pathMessages are zkCli's words for what a server answers about a path, which follows them.
var pathMessages = map[messages.ErrCode]string{
	messages.ErrNoNode:                  "Node does not exist: ",
	messages.ErrNoChildrenForEphemerals: "Ephemerals cannot have children: ",
	messages.ErrNodeExists:              "Node already exists: ",
	messages.ErrNotEmpty:                "Node not empty: ",
	messages.ErrNotReadOnly:             "Not a read-only call: ",
	messages.ErrInvalidACL:              "Acl is not valid : ",
	messages.ErrNoAuth:                  "Insufficient permission : ",
	messages.ErrBadArguments:            "Arguments are not valid : ",
	messages.ErrBadVersion:              "version No is not valid : ",
	messages.ErrQuotaExceeded:           "Quota has exceeded : ",
}

// codeNames are zkCli's names of the codes, which it prints where it has no words of its own.
var codeNames = map[messages.ErrCode]string{
	messages.ErrSystemError:             "SystemError",
	messages.ErrRuntimeInconsistency:    "RuntimeInconsistency",
	messages.ErrMarshalling:             "MarshallingError",
	messages.ErrUnimplemented:           "Unimplemented",
	messages.ErrBadArguments:            "BadArguments",
	messages.ErrUnknownSession:          "Unknown session",
	messages.ErrNewConfigNoQuorum:       "NewConfigNoQuorum",
	messages.ErrReconfigInProgress:      "ReconfigInProgress",
	messages.ErrNoNode:                  "NoNode",
	messages.ErrNoAuth:                  "NoAuth",
	messages.ErrBadVersion:              "BadVersion",
	messages.ErrNoChildrenForEphemerals: "NoChildrenForEphemerals",
	messages.ErrNodeExists:              "NodeExists",
	messages.ErrNotEmpty:                "Directory not empty",
	messages.ErrSessionExpired:          "Session expired",
	messages.ErrInvalidACL:              "InvalidACL",
	messages.ErrAuthFailed:              "AuthFailed",
	messages.ErrSessionMoved:            "Session moved to another server, so operation is ignored",
	messages.ErrNotReadOnly:             "Not a read-only call",
	messages.ErrEphemeralOnLocalSession: "Attempt to create ephemeral node on a local session",
	messages.ErrNoWatcher:               "No such watcher",
	messages.ErrReconfigDisabled:        "Reconfig is disabled",
	messages.ErrSessionClosedNeedsAuth:  "Session closed because client failed to authenticate",
	messages.ErrQuotaExceeded:           "Quota has exceeded",
	messages.ErrThrottledOp:             "Op throttled due to high load",
}

// Explain is the text of an error: zkCli's where it has one.
func Explain(err error) string {
	var code messages.ErrCode
	var failed *client.Error
	var whole *explained
	switch {
	case errors.As(err, &whole):
		return err.Error()
	case errors.Is(err, connect.ErrUnchanged) && errors.As(err, &failed):
		return capital(failed.Err.Error())
	case errors.Is(err, connect.ErrUnchanged):
		return capital(err.Error())
	case errors.Is(err, errNoAdmin) && errors.Is(err, client.ErrUnfit):
		return capital(err.Error()) + remedy(err)
	case errors.Is(err, errAdminRejects):
		return err.Error() + "\nauthenticate with --auth digest:user, --sasl-user or a certificate (--tls-key-store); over a network, " +
			"use TLS to protect a digest password"
	case errors.Is(err, errNoAdmin):
		return capital(err.Error()) + "\nspecify it with --admin host:port (admin.serverPort in the configuration); by default, " +
			"an admin server is reachable only from its own machine"
	case errors.Is(err, ErrNotConnected) && errors.Is(err, client.ErrSessionExpired):
		return "Not connected: the session has expired; use connect to open a new one"
	case errors.Is(err, ErrNotConnected) && errors.Is(err, client.ErrAuthFailed):
		return "Not connected: the server requires authentication or rejected the credentials; use connect to open a new session"
	case errors.Is(err, ErrNotConnected):
		return "Not connected"
	case errors.Is(err, context.Canceled):
		return "Interrupted"
	case errors.Is(err, client.ErrConnectionLoss) && errors.As(err, &failed):
		return fmt.Sprintf("%s (%s)", capital(failed.Err.Error()), strings.TrimSpace(fmt.Sprint(failed.Op, " ", failed.Path)))
	case errors.As(err, new(*client.SASLError)):
		return err.Error()
	case errors.Is(err, client.ErrUnfit):
		return err.Error() + remedy(err)
	case errors.Is(err, client.ErrNoServer) && (byStage(err) || errors.Is(err, client.ErrHTTP)):
		return capital(err.Error())
	case errors.Is(err, client.ErrNoServer) && errors.Is(err, client.ErrClosedByServer):
		return capital(err.Error()) + "; the server may be electing a leader (-w waits until it is ready), " +
			"or may have reached its connection limit for this address (maxClientCnxns)"
	case errors.Is(err, client.ErrNoServer):
		return capital(err.Error()) + "; is a server running there? (name all members of your ensemble with --server; " +
			`if you have no ensemble, start a server with "troupe serve")`
	case !errors.As(err, &code):
		return err.Error()
	}
	path := ""
	if errors.As(err, &failed) {
		path = failed.Path
	}
	text, ok := pathMessages[code]
	if ok && path == "" && failed != nil && failed.Op == messages.OpReconfig {
		path = messages.ConfigPath // what a change of the members writes
	}
	if ok && path != "" {
		return text + path
	}
	name, ok := codeNames[code]
	if !ok {
		name = code.Error()
	}
	if path != "" {
		return "KeeperErrorCode = " + name + " for " + path
	}
	return "KeeperErrorCode = " + name
}

// remedy is what makes the shell fit a server that answers, but not to a client that is set up as this one.
func remedy(err error) string {
	switch {
	case errors.Is(err, client.ErrTLSNeeded):
		return "; connect with --tls"
	case errors.Is(err, client.ErrNoTLS):
		return "; for TLS, connect to the server's secureClientPort"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "; pass the certificate of the issuing CA with --tls-trust-store"
	case errors.As(err, new(x509.CertificateInvalidError)):
		return "; the certificate must be renewed or replaced"
	case errors.Is(err, client.ErrCertificate) && strings.Contains(err.Error(), "not for "): // an error without a type
		return "; connect to a host name that is in the certificate, or skip this check with --tls-check-host=false"
	case errors.Is(err, client.ErrClientCertificate):
		return "; use --tls-key-store to pass a client certificate from a CA that the server trusts"
	case errors.Is(err, client.ErrNoSASL):
		return "; connect without --sasl-user, --kerberos or --jaas"
	}
	return ""
}

// capital starts the client's own errors like all other messages.
func capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// explained shows an error in the words of Explain, for a longer message around it.
type explained struct{ err error }

func (e *explained) Error() string { return Explain(e.err) }
func (e *explained) Unwrap() error { return e.err }

// hinted is an error with advice that Hint returns.
type hinted struct {
	err  error
	hint string
}

func (h *hinted) Error() string { return h.err.Error() }
func (h *hinted) Unwrap() error { return h.err }

// hints tell what to do, where it isn't plain.
var hints = map[messages.ErrCode]string{
	messages.ErrNotEmpty:                "use deleteall to delete a node and all its descendants",
	messages.ErrNoAuth:                  "authenticate with addauth, for example: addauth digest user:password",
	messages.ErrBadVersion:              "stat shows the node's current version; -v -1 matches any version",
	messages.ErrInvalidACL:              "an ACL is scheme:id:perms[,…], for example world:anyone:r,auth::cdrwa",
	messages.ErrNoChildrenForEphemerals: "an ephemeral node cannot have children; create the parent without -e",
	messages.ErrSessionClosedNeedsAuth:  "authenticate with --sasl-user, --jaas, --kerberos or --auth, depending on what the server requires",
	messages.ErrAuthFailed:              "the server does not support the scheme or rejected the credentials",
	messages.ErrUnimplemented:           "this server does not support the operation, or it is disabled",
	messages.ErrNewConfigNoQuorum:       "start the new servers and let them catch up, then try again",
	messages.ErrReconfigInProgress:      "another reconfiguration is in progress; try again when it is done",
	messages.ErrReconfigDisabled:        "a standalone server cannot be reconfigured, and an ensemble needs reconfigEnabled=true",
	messages.ErrNotReadOnly:             "this server has lost its quorum and serves only reads",
	messages.ErrOutOfMemory:             "the server has reached its memory limit; delete nodes, or raise the limit",
	messages.ErrQuotaExceeded:           "listquota shows the limits, setquota changes them",
}

// reconfigHints are those for a change of the ensemble, where they differ.
var reconfigHints = map[messages.ErrCode]string{
	messages.ErrNoAuth:     "only the superuser may reconfigure the ensemble, unless the ACL of /zookeeper/config allows others to",
	messages.ErrBadVersion: "config shows the current version of the configuration",
	messages.ErrBadArguments: "write a server as server.4=host:2888:3888:participant;2181; at least two voters are required, or one with " +
		"standaloneEnabled=false",
	messages.ErrMarshalling:   "a server ID must be a number",
	messages.ErrUnimplemented: "a standalone server cannot be reconfigured",
}

// Hint is what to do about an error, or "".
func Hint(err error) string {
	var code messages.ErrCode
	var failed *client.Error
	if h, ok := errors.AsType[*hinted](err); ok {
		return h.hint
	}
	if errors.Is(err, client.ErrConnectionLoss) && errors.As(err, &failed) && failed.Op.IsWrite() {
		if client.OutcomeOf(err) == client.OutcomeNotSent {
			return "the write was not sent, so it is safe to retry"
		}
		return "the write in flight may or may not have been applied; check before you retry it"
	}
	if errors.As(err, &code) && !byStage(err) {
		if text, ok := reconfigHints[code]; ok && errors.As(err, &failed) && failed.Op == messages.OpReconfig {
			return text
		}
		return hints[code]
	}
	return ""
}

// blameSize adds to the loss of a connection what most likely brought it about: servers close it when a request is too
// large, without a word.
func blameSize(err error, data []byte) error {
	if !errors.Is(err, client.ErrConnectionLoss) || errors.Is(err, client.ErrTooLarge) || len(data) < jute.DefaultFrameLimit*99/100 {
		return err
	}
	return fmt.Errorf("%w\nthe data has %d bytes; servers accept requests of at most jute.maxbuffer bytes (default %d)",
		&explained{err}, len(data), jute.DefaultFrameLimit)
}

// onValidPath returns a function that calls run only if the first argument is a valid path.
func onValidPath(run runFunc) runFunc {
	return func(ctx context.Context, env *Env, a Arguments) error {
		if err := checkPath(a.rest[0]); err != nil {
			return err
		}
		return run(ctx, env, a)
	}
}

// checkPath finds what ZooKeeper's clients find wrong with a path before they send it.
func checkPath(path string) error {
	switch {
	case path == "":
		return errors.New("Path length must be > 0")
	case path[0] != '/':
		return errors.New("Path must start with / character: " + path)
	case path != "/" && strings.HasSuffix(path, "/"):
		return errors.New("Path must not end with / character: " + path)
	case messages.ValidPath(path):
		return nil
	}
	at := 0
	for _, name := range strings.Split(path[1:], "/") {
		at++
		switch name {
		case "":
			return fmt.Errorf("Invalid path string %q caused by empty node name specified @%d", path, at)
		case ".", "..":
			return fmt.Errorf("Invalid path string %q caused by relative paths not allowed @%d", path, at+len(name)-1)
		}
		at += len(name)
	}
	return fmt.Errorf("Invalid path string %q caused by invalid character", path)
}
