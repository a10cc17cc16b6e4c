package server_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func TestWaitingServerServesProbesOverTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t, "ca")
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}, DisableKeepAlives: true}}
	for key, plain := range map[string]int{"admin.forceHttps": http.StatusBadRequest, "admin.portUnification": http.StatusServiceUnavailable} {
		list := newJoiners(t, 2, "bootstrapExpect=2", key+"=true", "ssl.quorum.trustStore.location="+ca.Trust(),
			"ssl.quorum.keyStore.location="+ca.Store(certtest.Named("server", "127.0.0.1")))
		o := list[0].options(list[1].joinAddress())
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := server.Join(ctx, o); ended <- err }()
		for _, c := range []struct {
			scheme, path string
			want         int
		}{{"https", "/livez", http.StatusOK}, {"https", "/readyz", http.StatusServiceUnavailable}, {"http", "/readyz", plain}} {
			servertest.Await(t, fmt.Sprint(key, c), func() error {
				port, err := adminport.Find(ctx, adminport.Options{Admin: c.scheme + "://" + list[0].AdminAddress(), HTTP: web})
				if err == nil {
					err = port.Get(ctx, c.path, nil, nil)
				}
				response := &adminport.Error{Status: http.StatusOK}
				if (err == nil || errors.As(err, &response)) && response.Status == c.want {
					return nil
				}
				return errors.Join(err, errors.New("unexpected response"))
			})
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("Join returned %v", err)
		}
	}
}
