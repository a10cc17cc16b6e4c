package operate

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/troupekeeper/troupe/server/tool/cmdline"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// Call sends a request to the first member that responds. The route must never respond with the status 404, which Call takes to mean that
// the server lacks the function that what names.
func Call[Request, Response any](
	ctx context.Context, o adminport.Options, what string, e adminport.Endpoint[Request, Response], q Request,
) (r Response, err error) {
	port, err := adminport.Find(ctx, o)
	if err != nil {
		return r, err
	}
	r, err = port.Call(ctx, e, q)
	if refused, ok := errors.AsType[*adminport.Error](err); ok {
		switch refused.Status {
		case http.StatusNotFound:
			err = fmt.Errorf("%s does not support %s: check that it is a Troupe server", port, what)
		case http.StatusBadRequest:
			err = cmdline.UsageError{Err: err}
		}
	}
	return r, err
}
