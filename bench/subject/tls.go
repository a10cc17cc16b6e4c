//go:build unix

package subject

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/troupekeeper/troupe/bench/client"
)

// TLS holds a certificate for 127.0.0.1, with which servers use TLS on all ports. Members verify each other's certificates, and clients
// verify the server's. Clients have no certificate and do not log in. A nil *TLS means plaintext.
type TLS struct {
	// Config suits both a client and a server in this process.
	Config *tls.Config

	keyStore, trustStore string
}

// NewTLS runs `troupe init` with the given binary, so the keys are of the kind that users get. The directory must be an absolute path
// that does not exist. The caller removes it when the servers have stopped.
func NewTLS(program, dir string) (*TLS, error) {
	const host = "127.0.0.1"
	argv, _ := withoutSettings(program, "init", host, "--out", dir)
	if output, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("create certificates with %s init: %w: %s", program, err, bytes.TrimSpace(output))
	}
	t := &TLS{keyStore: filepath.Join(dir, host, "member.pem"), trustStore: filepath.Join(dir, host, "member-ca.pem")}
	own, err := tls.LoadX509KeyPair(t.keyStore, t.keyStore)
	if err != nil {
		return nil, fmt.Errorf("load the servers' certificate: %w", err)
	}
	ca, err := os.ReadFile(t.trustStore)
	if err != nil {
		return nil, fmt.Errorf("load the servers' CA: %w", err)
	}
	t.Config = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool(), ServerName: host, MinVersion: tls.VersionTLS12}
	t.Config.RootCAs.AppendCertsFromPEM(ca) // Without a valid CA, every handshake fails.
	return t, nil
}

// Access returns the settings with which clients connect.
func (t *TLS) Access() client.Access {
	if t == nil {
		return client.Access{}
	}
	return client.Access{TLS: func(string) *tls.Config { return t.Config }}
}

// settings returns the lines of a configuration whose only client port uses TLS. ZooKeeper supports that only with Netty.
func (t *TLS) settings(clientPort int) string {
	return fmt.Sprintf(`secureClientPort=%d
secureClientPortAddress=127.0.0.1
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
ssl.clientAuth=none
ssl.keyStore.location=%[2]s
ssl.trustStore.location=%[3]s
sslQuorum=true
ssl.quorum.keyStore.location=%[2]s
ssl.quorum.trustStore.location=%[3]s
`, clientPort, t.keyStore, t.trustStore)
}
