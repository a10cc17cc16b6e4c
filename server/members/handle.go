package members

import (
	"context"
	"encoding/json"
	"io"
)

// HandleJSON registers f for the named call. A call with missing or invalid arguments fails without reaching f.
// For a call without arguments, Q is struct{}.
func HandleJSON[Q, A any](calls *Calls, name string, f func(context.Context, Q) (A, error)) {
	calls.Handle(name, func(ctx context.Context, r *Request, response io.Writer) error {
		var arguments Q
		if _, none := any(arguments).(struct{}); !none {
			if err := r.Read(&arguments); err != nil {
				return err
			}
		}
		result, err := f(ctx, arguments)
		if err != nil {
			return err
		}
		return json.NewEncoder(response).Encode(result)
	})
}
