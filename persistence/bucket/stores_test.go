package bucket

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

func TestSignatureOmitsWhatFrontEndsChange(t *testing.T) {
	buckettest.Start(t).Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		signed := r.Header.Get("Authorization")
		if strings.Contains(signed, "accept-encoding") || strings.Contains(signed, "amz-sdk-") || r.URL.Query().Has("x-id") {
			t.Errorf("%v is signed with %s", r.URL, signed)
		}
		if encoding := r.Header.Get("Accept-Encoding"); encoding != "identity" {
			t.Errorf("%v accepts the encoding %q", r.URL, encoding)
		}
		return false
	})
	disktest.Must(t, WriteFile(mounted(t), dir, "a b+c", []byte("data")))
	_, err := mounted(t).Stat(dir + "/a b+c")
	disktest.Must(t, err)
}

// hostRecorder sends every request to the test's server, and records the host that it was meant for.
type hostRecorder struct{ hosts *[]string }

// Do implements s3.HTTPClient.
func (h hostRecorder) Do(r *http.Request) (*http.Response, error) {
	*h.hosts = append(*h.hosts, r.URL.Hostname())
	r.URL.Host = "127.0.0.1:" + r.URL.Port()
	return http.DefaultTransport.RoundTrip(r)
}

func TestBucketInHostName(t *testing.T) {
	for style, want := range map[string]string{"": "store.test bucket.store.test", "virtual": "bucket.store.test"} {
		buckettest.Start(t).Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if strings.HasPrefix(r.URL.Path, "/bucket") {
				return buckettest.Fail(w, http.StatusForbidden, "SecondLevelDomainForbidden", "Use the host name")
			}
			r.URL.Path = "/bucket" + r.URL.Path
			return false
		})
		address, err := url.Parse(os.Getenv("AWS_ENDPOINT_URL"))
		disktest.Must(t, err)
		t.Setenv("AWS_ENDPOINT_URL", "http://store.test:"+address.Port())
		t.Setenv("AWS_S3_ADDRESSING_STYLE", style)
		var hosts []string
		err = mounted(t).(*mount).do("list", key{}, func(c *s3.Client, o option) error {
			_, err := c.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: new("bucket")}, o,
				func(o *s3.Options) { o.HTTPClient = hostRecorder{&hosts} })
			return err
		})
		if got := strings.Join(hosts, " "); err != nil || got != want {
			t.Errorf("style %q: requests to %s: %v", style, got, err)
		}
	}
}

func TestForbiddenMeansMissingOnlyIfTheListingAgrees(t *testing.T) {
	s := buckettest.Start(t)
	s.Put("p/secret.backup", []byte("data"))
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return !r.URL.Query().Has("list-type") && buckettest.Fail(w, http.StatusForbidden, "AccessDenied", "Access Denied")
	})
	fsys := mounted(t)
	for name, want := range map[string]error{"secret": fs.ErrNotExist, "new.backup": fs.ErrNotExist, "secret.backup": fs.ErrPermission} {
		if _, err := fsys.Open(dir + "/" + name); !errors.Is(err, want) || Failure(fsys) != nil {
			t.Errorf("%s: %v, want %v; the mount's failure is %v", name, err, want, Failure(fsys))
		}
	}
}

// hungFiles is a file system whose files open, but cannot be read until ctx is done.
type hungFiles struct {
	disk.FS
	done <-chan struct{}
}

// Open implements disk.FS.
func (h hungFiles) Open(string) (disk.File, error) { return hungFile{done: h.done}, nil }

type hungFile struct {
	disk.File
	done <-chan struct{}
}

// Read implements io.Reader.
func (f hungFile) Read([]byte) (int, error) {
	<-f.done
	return 0, context.Canceled
}

func TestHungDirectoryFailsOnlyItsOwnFiles(t *testing.T) {
	fsys := MountForReading(t.Context(), hungFiles{disktest.New(t, "/backups-data"), t.Context().Done()}, "/backups/")
	f, err := fsys.Open("/backups/a")
	disktest.Must(t, err)
	fsys.(*guard).timeout = time.Millisecond
	_, err = f.Read(make([]byte, 1))
	wantError(t, err, "read /backups/a: timed out")
	wantError(t, Failure(fsys), "timed out")
	_, err = fsys.ReadDir("/backups")
	wantError(t, err, "timed out")
	_, err = fsys.ReadDir("/backups-data")
	disktest.Must(t, err)
}
