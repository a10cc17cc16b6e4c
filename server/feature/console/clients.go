package console

import (
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// ofClients adapts a handler of package clients.
func ofClients[Q any](answer func(*feature.Call, Q) (any, error)) func(*Request) (any, error) {
	return func(r *Request) (document any, err error) {
		q, err := adminport.Endpoint[Q, any]{}.Parse(r.Request)
		if err == nil {
			document, err = answer(r.Call, q)
		}
		if err != nil {
			return nil, feature.Fail(clients.StatusOf(err), err)
		}
		return document, nil
	}
}
