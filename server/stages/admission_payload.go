package stages

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// maxAdmissionExcess is the number of bytes by which a response may be larger than its request.
const maxAdmissionExcess = 4 << 20

// errResponseTooLarge rejects a write under either policy, because the response may have been a denial or a replacement.
var errResponseTooLarge = errors.New("the receiver's response is too large")

// admissionRequest is the body of a request to the admission server. Values are in base64, as in the webhook's events.
type admissionRequest struct {
	Operation  string              `json:"operation"`
	Path       string              `json:"path"`
	Value      []byte              `json:"value"`
	OldValue   []byte              `json:"old_value"`
	Version    *int32              `json:"version"`
	OldVersion *int32              `json:"old_version"`
	Identities []admissionIdentity `json:"identities"`
	Session    string              `json:"session"`
	Xid        int32               `json:"xid"`
	RequestKey string              `json:"request_key"`

	ACL        []admissionACL  `json:"acl,omitempty"`
	Ephemeral  bool            `json:"ephemeral,omitempty"`
	Sequential bool            `json:"sequential,omitempty"`
	Container  bool            `json:"container,omitempty"`
	TTLMs      int64           `json:"ttl_ms,omitempty"`
	Restored   bool            `json:"restored,omitempty"`
	Multi      *admissionMulti `json:"multi,omitempty"`
}

type admissionIdentity struct {
	Scheme   string `json:"scheme"`
	Name     string `json:"name"`
	Verified bool   `json:"verified"`
}

type admissionACL struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

// admissionMulti is the position of a write among the posted writes of its request.
type admissionMulti struct {
	Index int `json:"index"`
	Count int `json:"count"`
}

// newAdmissionRequest describes writes[i]. old is nil if the node does not exist.
func newAdmissionRequest(item *custom.Item, writes []admissionWrite, i int, old *oldNode) *admissionRequest {
	w := &writes[i]
	r := &admissionRequest{
		Operation: w.Op.String(), Path: w.Path, Value: w.Data, Identities: []admissionIdentity{}, Restored: w.stored,
		Session: item.Session().String(), Xid: item.Request().Xid, RequestKey: item.RequestKey(),
	}
	if w.Op == messages.OpCreate {
		r.Ephemeral, r.Sequential, r.Container, r.TTLMs = w.Ephemeral, w.Sequential, w.Container, w.TTL.Milliseconds()
	} else {
		r.Version = &w.Version
	}
	if old != nil {
		r.OldValue, r.OldVersion = old.data, &old.version
	}
	if len(writes) > 1 {
		r.Multi = &admissionMulti{i, len(writes)}
	}
	for _, p := range item.Principals() {
		r.Identities = append(r.Identities, admissionIdentity(p))
	}
	for _, entry := range w.ACL {
		id := entry.ID
		if id.Scheme == messages.SchemeDigest {
			id.ID, _, _ = strings.Cut(id.ID, ":") // the rest is the hash of a password
		}
		r.ACL = append(r.ACL, admissionACL{id.Scheme, id.ID, entry.Perms.String()})
	}
	return r
}

// admissionResponse is a valid response of the admission server.
type admissionResponse struct {
	allowed bool
	code    messages.ErrCode // of a denial
	reason  string
	value   []byte // nil keeps the value
}

func (r *admissionRequest) send(ctx context.Context, env *custom.Env, to *endpoint) (response admissionResponse, err error) {
	body, err := json.Marshal(r)
	if err != nil {
		return response, err
	}
	err = to.post(ctx, env, body, func(from io.Reader) error {
		limit := len(body) + maxAdmissionExcess
		text, err := io.ReadAll(io.LimitReader(from, int64(limit)+1))
		switch {
		case err != nil:
			return withoutURL(err)
		case len(text) > limit:
			return fmt.Errorf("%w: it has more than %d bytes", errResponseTooLarge, limit)
		}
		response, err = parseAdmissionResponse(text)
		return err
	})
	return response, err
}

// parseAdmissionResponse decodes a response. Its errors do not quote the response, which may contain values. A denial is valid whatever
// its other fields contain, so that the policy pass cannot turn it into an approval.
func parseAdmissionResponse(text []byte) (r admissionResponse, err error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(text, &fields) != nil {
		return r, errors.New("the receiver's response is not a JSON object")
	}
	switch string(fields["allowed"]) {
	case "false":
		if json.Unmarshal(fields["reason"], &r.reason) != nil || r.reason == "" {
			r.reason = deniedReason
		}
		r.code = messages.ErrBadArguments
		if string(fields["code"]) == `"NoAuth"` {
			r.code = messages.ErrNoAuth
		}
	case "true":
		if value := fields["value"]; value != nil && (value[0] == '[' || json.Unmarshal(value, &r.value) != nil) {
			return r, errors.New(`the field "value" in the receiver's response is not a string in base64`)
		}
		r.allowed = true
	default:
		return r, errors.New(`the field "allowed" in the receiver's response is missing, or is neither true nor false`)
	}
	return r, nil
}
