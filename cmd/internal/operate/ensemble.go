package operate

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// Ensemble sends a series of requests through any member that responds. After an error, it looks for a member again.
type Ensemble struct {
	Flags   *Flags
	Command *cobra.Command
	Sticky  bool // keep using a member that has responded with an error

	// Options select the ensemble. If nil, the first call takes them from Flags.
	Options *adminport.Options

	port *adminport.Port // the member that responded last; nil if none
}

// Call runs a request against a member's admin port.
func (e *Ensemble) Call(ctx context.Context, request func(p *adminport.Port) error) error {
	if e.Options == nil { // prompt for a password only once
		o, err := e.Flags.HTTP(e.Command)
		if err != nil {
			return err
		}
		e.Options = &o
	}
	if e.port == nil {
		p, err := adminport.Find(ctx, *e.Options)
		if err != nil {
			return err
		}
		e.port = p
	}
	err := request(e.port)
	if err != nil && (!e.Sticky || !errors.As(err, new(*adminport.Error))) {
		e.port = nil
	}
	return err
}

// Send is Call for a single request.
func (e *Ensemble) Send[Request, Response any](
	ctx context.Context, to adminport.Endpoint[Request, Response], q Request,
) (r Response, err error) {
	err = e.Call(ctx, func(p *adminport.Port) (err error) {
		r, err = p.Call(ctx, to, q)
		return err
	})
	return r, err
}
