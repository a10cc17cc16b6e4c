//go:build linux

package procedures

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	bucketName = "backups"
	outageText = "the store is under maintenance"
)

// objectStore is a SeaweedFS process with one bucket. Troupe reaches it through a proxy that counts requests and injects outages.
type objectStore struct {
	direct *s3.Client // bypasses the proxy
	env    []string   // the variables with which Troupe reaches the proxy

	failsAtSecondPart, down atomic.Bool
	laterPages, laterParts  atomic.Int64 // the forwarded requests for pages and parts after the first
}

func startObjectStore(t *testing.T, weed string) *objectStore {
	ports := servertest.FreePorts(t, 8)
	dir := t.TempDir()
	secret := rand.Text()
	keys := []string{"AWS_ACCESS_KEY_ID=troupe", "AWS_SECRET_ACCESS_KEY=" + secret, "AWS_EC2_METADATA_DISABLED=true"}
	args := []string{
		"server", "-dir=" + dir, "-ip=127.0.0.1", "-master.peers=none", "-master.telemetry=false", "-master.volumeSizeLimitMB=64",
		"-volume.max=64", "-volume.minFreeSpace=0", "-s3", "-s3.port.iceberg=0",
		"-s3.localSocket=" + filepath.Join(dir, "s"), "-filer.localSocket=" + filepath.Join(dir, "f"),
	}
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", service, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", service, ports[2*i+1]))
		t.Cleanup(func() { _ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", service, ports[2*i+1])) }) // no flag moves these
	}
	server := cmdtest.Command(t, weed, args...).Env(keys...).Start()

	address := &url.URL{Scheme: "http", Host: fmt.Sprint("127.0.0.1:", ports[0])}
	s := &objectStore{direct: s3.New(s3.Options{
		BaseEndpoint: aws.String(address.String()), UsePathStyle: true, Region: "us-east-1", RetryMaxAttempts: 1,
		Credentials: credentials.NewStaticCredentialsProvider("troupe", secret, ""),
	})}
	err := servertest.Poll(t.Context(), "the store creates a bucket", func() error {
		_, err := s.direct.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String(bucketName)})
		return err
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, server.Stderr.String())
	}
	proxy := httptest.NewServer(s.withFaults(httputil.NewSingleHostReverseProxy(address)))
	t.Cleanup(proxy.Close)
	s.env = append(keys, "AWS_ENDPOINT_URL="+proxy.URL)
	return s
}

func (s *objectStore) withFaults(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		laterPart := query.Has("partNumber") && query.Get("partNumber") != "1"
		if laterPart && s.failsAtSecondPart.CompareAndSwap(true, false) {
			s.down.Store(true)
			panic(http.ErrAbortHandler)
		}
		switch {
		case s.down.Load():
			http.Error(w, "<Error><Code>ServiceUnavailable</Code><Message>"+outageText+"</Message></Error>", http.StatusServiceUnavailable)
			return
		case laterPart:
			s.laterParts.Add(1)
		case query.Has("continuation-token"):
			s.laterPages.Add(1)
		}
		next.ServeHTTP(w, r)
	})
}

// put creates an empty object.
func (s *objectStore) put(t *testing.T, key string) {
	t.Helper()
	servertest.Await(t, "the store accepts "+key, func() error {
		_, err := s.direct.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucketName), Key: &key})
		return err
	})
}

// get returns the contents of an object.
func (s *objectStore) get(t *testing.T, key string) []byte {
	t.Helper()
	object, err := s.direct.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(bucketName), Key: &key})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = object.Body.Close() }()
	data, err := io.ReadAll(object.Body)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// keys returns the keys with a prefix.
func (s *objectStore) keys(t *testing.T, prefix string) (keys []string) {
	t.Helper()
	pages := s3.NewListObjectsV2Paginator(s.direct, &s3.ListObjectsV2Input{Bucket: aws.String(bucketName), Prefix: &prefix})
	for pages.HasMorePages() {
		page, err := pages.NextPage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, object := range page.Contents {
			keys = append(keys, *object.Key)
		}
	}
	return keys
}
