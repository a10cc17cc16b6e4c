package commands

import (
	"errors"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// rejectionJSON is the result of a command that failed because of a custom stage.
type rejectionJSON struct {
	Error  string `json:"error"` // the first line of the error message
	Path   string `json:"path,omitempty"`
	Stage  string `json:"stage"`
	Reason string `json:"reason"`
}

// byStage reports whether a custom stage caused err. The usual explanations of the error code, such as ACLs, do not apply in that case.
func byStage(err error) bool { return client.RejectionOf(err) != nil }

// ExplainFully is like Explain. If a custom stage caused err, it also names the stage and its reason on the second line.
func ExplainFully(err error) string {
	r := client.RejectionOf(err)
	if r == nil {
		return Explain(err)
	}
	first, rest, more := strings.Cut(explainRejected(err, r), "\n")
	if more {
		rest = "\n" + rest
	}
	return first + "\n  " + r.Error() + rest
}

// explainRejected is Explain without the rejection, which the text of some errors includes.
func explainRejected(err error, r *messages.Rejection) string {
	return strings.Replace(Explain(err), " ("+r.Error()+")", "", 1)
}

// ShowRejection prints a document with the stage and its reason if a custom stage caused err and the format is JSON or YAML.
func (env *Env) ShowRejection(err error) error {
	r := client.RejectionOf(err)
	if r == nil || env.Output != JSON && env.Output != YAML {
		return nil
	}
	document := rejectionJSON{Stage: r.Stage, Reason: r.Reason}
	document.Error, _, _ = strings.Cut(explainRejected(err, r), "\n")
	if failed := (*client.Error)(nil); errors.As(err, &failed) {
		document.Path = failed.Path
	}
	return env.Done(document)
}
