package server

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/config"
)

func TestCheckNamesTheRemedyForMissingAddresses(t *testing.T) {
	t.Parallel()
	store := certtest.New(t, "servers").Store(certtest.Named("server", "127.0.0.1"))
	const (
		wildcard = "replace it with 0.0.0.0 to listen on all interfaces (troupe init --listen-all"
		allIPs   = "set quorumListenOnAllIPs=true"
		joins    = "join=HOST join.address=HOST:2888:3888 clientPort=2181 "
		listed   = "myid=1 server.1=HOST:2888:3888 server.2=127.0.0.1:2889:3889 clientPort=2181 "
		metrics  = "metricsProvider.className=prometheus metricsProvider.httpHost=HOST "
		member   = joins + "quorumListenOnAllIPs=true "
	)
	for _, c := range []struct {
		keys, key, remedy string
	}{
		{"clientPortAddress=HOST", "clientPortAddress", wildcard},
		{"secureClientPort=2281 secureClientPortAddress=HOST ssl.keyStore.location=STORE ssl.clientAuth=none",
			"secureClientPortAddress", wildcard},
		{joins, "join.address", allIPs},
		{listed, "server.1", allIPs},
		{member, "", ""},
		{listed + "quorumListenOnAllIPs=true", "", ""},
		{"admin.serverAddress=HOST admin.serverPort=8080", "admin.serverAddress", wildcard},
		{"admin.serverAddress=HOST", "admin.serverAddress", wildcard},
		{"admin.serverAddress=HOST admin.enableServer=false", "", ""},
		{member + "admin.serverAddress=HOST admin.serverPort=8080", "admin.serverAddress", wildcard},
		{metrics + "metricsProvider.httpPort=7000", "metricsProvider.httpHost", wildcard},
		{member + metrics + "metricsProvider.httpsPort=7000 metricsProvider.ssl.keyStore.location=STORE",
			"metricsProvider.httpHost", wildcard},
	} {
		for host, missing := range map[string]bool{"192.0.2.7": c.key != "", "127.0.0.1": false} {
			keys := map[string]string{"dataDir": t.TempDir()}
			for setting := range strings.FieldsSeq(c.keys) {
				key, value, _ := strings.Cut(setting, "=")
				keys[key] = strings.NewReplacer("HOST", host, "STORE", store).Replace(value)
			}
			conf, _, err := config.Load("", nil, keys)
			if err != nil {
				t.Fatalf("%s: %v", c.keys, err)
			}
			var warnings strings.Builder
			warnOfMissingAddresses(conf, &warnings)
			text := warnings.String()
			named := strings.Contains(text, c.key+": "+host) && strings.Contains(text, c.remedy)
			if (missing && !named) || (!missing && text != "") {
				t.Errorf("%s with %s: got the warnings %q", c.keys, host, text)
			}
		}
	}
}
