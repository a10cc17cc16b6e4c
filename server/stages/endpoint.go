package stages

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// endpointKeys are the settings of an endpoint, apart from its timeout.
var endpointKeys = []custom.Key{
	{
		Name: "url",
		Help: "The http or https URL of the receiver. Required. It may contain user:password@ for basic authentication, so it is never " +
			"displayed. HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply. Redirects are not followed.",
	},
	{
		Name: "secret",
		Help: "Key that signs the requests: whsec_ followed by at least 24 random bytes in base64. To rotate the key, list the old and the " +
			"new one, separated by a space.",
	},
	{Name: "secretFile", PerMember: true, Help: "File that contains the value of secret. One of the two keys is required."},
	{Name: "caFile", PerMember: true, Help: "PEM file with the CAs that may sign the receiver's certificate, instead of the system's."},
}

// minSecretBytes is the shortest key that the Standard Webhooks specification allows.
const minSecretBytes = 24

// endpoint is the HTTP server to which the webhook or the admission stage posts, with the credentials from the settings and their files.
// Any goroutine may use it.
type endpoint struct {
	url    string
	keys   [][]byte
	client *http.Client
}

// loadEndpoint returns the endpoint of the stage id, which keeps up to conns connections open. It returns a *custom.SettingError if a
// setting is invalid.
func loadEndpoint(id string, s custom.Settings, conns int) (*endpoint, error) {
	u, err := url.Parse(s.Text("url"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
		return nil, &custom.SettingError{Key: "url", Problem: "stage " + id + " needs the receiver's URL, starting with http:// or https://"}
	}
	keys, err := loadSigningKeys(id, s)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if file := s.Text("caFile"); file != "" {
		pem, err := limited.ReadFile(file, limited.Keys)
		config.RootCAs = x509.NewCertPool()
		switch {
		case u.Scheme != "https":
			return nil, &custom.SettingError{Key: "caFile", Problem: "a CA has no effect unless the URL starts with https://"}
		case err != nil:
			return nil, &custom.SettingError{Key: "caFile", Problem: "failed to read the CA certificates: " + err.Error()}
		case !config.RootCAs.AppendCertsFromPEM(keystore.AsPEM(pem)):
			return nil, &custom.SettingError{Key: "caFile", Problem: file + " contains no certificate in PEM or DER format"}
		}
	}
	return &endpoint{url: s.Text("url"), keys: keys, client: &http.Client{
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, IdleConnTimeout: 30 * time.Second,
			MaxIdleConnsPerHost: conns, MaxResponseHeaderBytes: 1 << 20,
		},
		Timeout:       s.Duration("timeout"),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

func loadSigningKeys(id string, s custom.Settings) (keys [][]byte, err error) {
	name := "secret"
	str := s.Text("secret")
	if file := s.Text("secretFile"); file != "" {
		if str != "" {
			return nil, &custom.SettingError{Key: name, Problem: "set either secret or secretFile, not both"}
		}
		content, err := limited.ReadText(file, limited.Text)
		if err != nil {
			return nil, &custom.SettingError{Key: "secretFile", Problem: "failed to read the secret: " + err.Error()}
		}
		name = "secretFile"
		str = textfile.TrimSecret(content)
	}
	invalid := &custom.SettingError{Key: name, Problem: fmt.Sprintf("stage %s needs a secret that consists of whsec_ and at least %d "+
		"random bytes in base64; create one with: echo whsec_$(openssl rand -base64 32)", id, minSecretBytes)}
	for _, word := range strings.Fields(str) {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(word, "whsec_"))
		if err != nil || len(key) < minSecretBytes {
			return nil, invalid
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, invalid
	}
	return keys, nil
}
