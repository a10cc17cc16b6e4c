package console

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/troupekeeper/troupe/server/feature"
)

// Comparison is a page's request to compare versions of a value before saving it. The server stores none of it.
type Comparison struct {
	Before string `json:"before"`
	After  string `json:"after"`
	// Theirs is the value that another client has saved since Before was read, or null if there is none.
	Theirs *string `json:"theirs"`
}

// Compared is the response to a Comparison.
type Compared struct {
	Format string `json:"format"` // the format of Before: json, yaml, xml or text
	Lines  []Line `json:"lines"`  // the diff between Before and After; null if they are equal
	Fault  *Fault `json:"fault,omitempty"`
	// Merged is the three-way merge of After and Theirs. It is null if their changes conflict or the texts have too many lines.
	Merged *string `json:"merged"`
}

// check compares texts: POST /console/api/check. Fault reports where After is no longer valid in the format of Before.
func (s *Service) check(r *Request) (any, error) {
	body := &countedBody{ReadCloser: r.Body, pending: &s.comparisons.pending}
	defer body.release()
	r.Body = body
	var q Comparison
	if err := r.read(&q, 3); err != nil {
		return nil, err
	}
	var out *Compared
	err := s.comparisons.run(r.Context(), func() { out = compare(&q) })
	return out, err
}

func compare(q *Comparison) *Compared {
	out := &Compared{Format: formatOf(q.Before), Lines: difference(q.Before, q.After)}
	if out.Lines != nil {
		out.Fault = faultOf(out.Format, q.After)
	}
	if q.Theirs != nil {
		if text, ok := merged(q.Before, q.After, *q.Theirs); ok {
			out.Merged = &text
		}
	}
	return out
}

// read decodes the request's JSON body. The size limit allows for the given number of node values.
func (r *Request) read(into any, values int64) error {
	const (
		escaped = 2       // the typical expansion of a value by JSON or base64
		others  = 1 << 20 // bytes for other fields, such as an ACL
	)
	limit := values*escaped*r.s.env.Config.Limits.FrameMax + others
	decoder := json.NewDecoder(http.MaxBytesReader(nil, r.Body, limit))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(into)
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		return feature.Fail(http.StatusRequestEntityTooLarge, errors.New("the value is larger than a node can hold: see jute.maxbuffer"))
	case errors.Is(err, errBusy):
		return errBusy
	case err != nil:
		return badRequest("invalid request body: %w", err)
	}
	return nil
}
