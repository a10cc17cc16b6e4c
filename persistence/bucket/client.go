package bucket

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"
)

// stallTimeout is how long a connection may neither send nor receive. Tests shorten it.
var stallTimeout = 20 * time.Second

const (
	// requestTimeout ends a request to a store that is too slow to be useful. A request carries at most one part or block.
	requestTimeout = 5 * time.Minute
	// defaultRegion is what most compatible stores expect.
	defaultRegion = "us-east-1"
	// maxHeads limits the number of entries in endpoint.heads, and maxHeadBytes limits the size of each.
	maxHeads     = 32 << 10
	maxHeadBytes = 512
)

// pathStyleRefusals are the error codes with which stores demand the bucket in the host name.
var pathStyleRefusals = []string{"SecondLevelDomainForbidden", "PathStyleDomainForbidden"}

// endpoint holds what outlives an FS: the connections, the credentials and a cache. It is safe for concurrent use.
type endpoint struct {
	environment   string
	virtualHosted atomic.Bool // the store has refused a request in path style

	mu        sync.Mutex
	client    *s3.Client      // nil before the first request and after a failure
	heads     map[head][]byte // the first bytes of objects; every scan needs the header of each archived log segment
	abandoned []multipart     // uploads that could not be aborted
}

// head identifies the first bytes of one version of an object.
type head struct {
	url, etag string
	bytes     int
}

var shared struct {
	sync.Mutex
	endpoint *endpoint
}

// currentEndpoint returns the endpoint that the process's environment variables specify.
func currentEndpoint() *endpoint {
	var environment strings.Builder
	for _, pair := range os.Environ() {
		if strings.HasPrefix(pair, "AWS_") {
			environment.WriteString(pair + "\x00")
		}
	}
	shared.Lock()
	defer shared.Unlock()
	if shared.endpoint == nil || shared.endpoint.environment != environment.String() {
		shared.endpoint = &endpoint{environment: environment.String()}
	}
	return shared.endpoint
}

// connect returns the client. It contacts no server.
func (e *endpoint) connect(ctx context.Context) (*s3.Client, error) {
	e.mu.Lock()
	client := e.client
	e.mu.Unlock()
	if client != nil {
		return client, nil
	}
	client, err := newClient(ctx, e.virtualHosted.Load() || strings.EqualFold(os.Getenv("AWS_S3_ADDRESSING_STYLE"), "virtual"))
	if err != nil {
		return nil, fmt.Errorf("load the AWS configuration: %w", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.client = client
	return client, nil
}

// reset makes the next request reload the configuration files, so that corrected or rotated credentials need no restart.
func (e *endpoint) reset() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.client = nil
}

func (e *endpoint) cachedHead(h head) ([]byte, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	data, ok := e.heads[h]
	return data, ok
}

func (e *endpoint) cacheHead(h head, data []byte) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.heads == nil || len(e.heads) >= maxHeads {
		e.heads = map[head][]byte{}
	}
	e.heads[h] = data
}

func newClient(ctx context.Context, virtualHosted bool) (*s3.Client, error) {
	roots := fallbackRoots(x509.SystemCertPool)
	base := awshttp.NewBuildableClient().WithTimeout(stallTimeout). // the credential providers use it as it is
									WithTransportOptions(func(t *http.Transport) { t.TLSClientConfig.RootCAs = roots })
	cfg, err := config.LoadDefaultConfig(ctx, decodeVariables, config.WithLogger(logging.Nop{}), config.WithHTTPClient(base),
		config.WithDefaultRegion(defaultRegion)) // the providers of role credentials need it too
	if err != nil {
		return nil, err
	}
	configured, ok := cfg.HTTPClient.(*awshttp.BuildableClient) // it has the roots of AWS_CA_BUNDLE
	if !ok {
		return nil, fmt.Errorf("unexpected HTTP client %T", cfg.HTTPClient)
	}
	transport, timeout := configured.GetTransport(), stallTimeout
	transport.DisableCompression, transport.IdleConnTimeout = true, timeout/2
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &watchedConn{c, timeout}, nil
	}
	return s3.NewFromConfig(cfg, func(o *s3.Options) {
		o.HTTPClient = &http.Client{
			Transport: transport, Timeout: requestTimeout,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
		o.UsePathStyle = o.BaseEndpoint != nil && !virtualHosted
		o.HTTPSignerV4 = portableSigner{o.HTTPSignerV4}
		// Many compatible stores reject the newer checksums. Uploads carry Content-MD5 instead, which all of them accept.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	}), nil
}

// portableSigner signs only what the AWS command line signs. Google Cloud Storage and some proxies change or drop the library's additions
// before the signature is verified.
type portableSigner struct{ s3.HTTPSignerV4 }

// SignHTTP implements s3.HTTPSignerV4.
func (s portableSigner) SignHTTP(
	ctx context.Context, keys aws.Credentials, r *http.Request, hash, service, region string, at time.Time, o ...func(*v4.SignerOptions),
) error {
	for _, name := range []string{"Accept-Encoding", "Amz-Sdk-Invocation-Id", "Amz-Sdk-Request"} {
		if value := r.Header.Get(name); value != "" {
			r.Header.Del(name)
			defer r.Header.Set(name, value)
		}
	}
	query := r.URL.Query()
	query.Del("x-id")
	r.URL.RawQuery = query.Encode() // the signer makes the encoding canonical
	return s.HTTPSignerV4.SignHTTP(ctx, keys, r, hash, service, region, at, o...)
}

// watchedConn fails when no data has moved in either direction for the timeout. A write also extends the deadline of the pending read
// of the response.
type watchedConn struct {
	net.Conn
	timeout time.Duration
}

// Read implements net.Conn.
func (c *watchedConn) Read(b []byte) (int, error) {
	if err := c.SetDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

// Write implements net.Conn.
func (c *watchedConn) Write(b []byte) (int, error) {
	if err := c.SetDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// noRetryAfterTimeout is the retry policy until the store has responded, so that a hung store is reported after one timeout.
type noRetryAfterTimeout struct{ aws.Retryer }

// IsErrorRetryable implements aws.Retryer.
func (r noRetryAfterTimeout) IsErrorRetryable(err error) bool {
	return !isTimeout(err) && r.Retryer.IsErrorRetryable(err)
}

func isTimeout(err error) bool {
	var network *net.OpError
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.As(err, &network) && network.Timeout()
}
