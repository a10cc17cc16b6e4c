package bucket

import (
	"crypto/x509"
	"os"
	"sync"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// fallbackRoots returns the public CAs that are built into the binary if the system has none. Otherwise it returns nil, which selects
// the system's CAs or those of AWS_CA_BUNDLE. The CAs apply only to this package's connections.
func fallbackRoots(system func() (*x509.CertPool, error)) *x509.CertPool {
	if os.Getenv("AWS_CA_BUNDLE") != "" {
		return nil
	}
	if pool, err := system(); err == nil && !pool.Equal(x509.NewCertPool()) {
		return nil
	}
	return builtInRoots().Clone() // the library adds the ca_bundle of a profile to the pool
}

var builtInRoots = sync.OnceValue(func() *x509.CertPool {
	pool := x509.NewCertPool()
	for root := range bundle.Roots() {
		if cert, err := x509.ParseCertificate(root.Certificate); err == nil {
			pool.AddCertWithConstraint(cert, root.Constraint)
		}
	}
	return pool
})
