package bucket

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const dir = buckettest.URL + "/p"

func mounted(t *testing.T) disk.FS { return Mount(t.Context(), disk.NewMemFS(), dir) }

func random(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestLocations(t *testing.T) {
	for _, good := range []string{"", "backups", "/mnt/a://b", `C://x`, "./s3:/old", "s3://b", "s3://b/", "s3://my.b-1/a b/c/"} {
		if err := Check(good); err != nil {
			t.Errorf("%q: %v", good, err)
		}
	}
	for _, bad := range []string{
		"gs://b/p", "https://host/b", "file:///mnt", "S3://b", "s3:/b/p", "s3://", "s3:///p", "s3://id:hunter2@b/p", "s3://host:9000/b",
		"s3://b/p?region=x", "s3://b//p", "s3://b/../p", "s3://b/.", "s3://b//", "s3://b/p\n",
	} {
		if err := Check(bad); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func TestListingIsCompleteOrFails(t *testing.T) {
	s := buckettest.Start(t)
	want := []string{"a b+c", "d", "e", "f", "g", "log", "z"}
	for _, key := range []string{"p/", "p//odd", "p/a b+c", "p/d", "p/e", "p/f", "p/g", "p/log/1", "p/log/2", "p/z", "p2/other", "top"} {
		s.Put(key, []byte(key))
	}
	fsys := mounted(t)
	if names, err := fsys.ReadDir(dir + "/"); err != nil || !slices.Equal(names, want) {
		t.Errorf("listed %q, %v", names, err)
	}
	if data, err := disk.ReadSmallFile(fsys, dir+"/a b+c", 100); err != nil || string(data) != "p/a b+c" {
		t.Errorf("read %q, %v", data, err)
	}
	if _, err := mounted(t).Open(dir + "/missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing object: %v", err)
	}
	if _, err := mounted(t).ReadDir("s3://typo/p"); errors.Is(err, fs.ErrNotExist) || !strings.Contains(fmt.Sprint(err), "NoSuchBucket") {
		t.Errorf("a missing bucket: %v", err)
	}

	for text, secondPage := range map[string]func(http.ResponseWriter){
		"SlowDown: Reduce your rate (HTTP 503)": func(w http.ResponseWriter) {
			buckettest.Fail(w, http.StatusServiceUnavailable, "SlowDown", "Reduce your rate")
		},
		"truncated listing": func(w http.ResponseWriter) {
			_, _ = io.WriteString(w, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>")
		},
	} {
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			later := r.URL.Query().Has("continuation-token")
			if later {
				secondPage(w)
			}
			return later
		})
		fsys = mounted(t)
		_, err := fsys.ReadDir(dir)
		wantError(t, err, text)
		wantError(t, fsys.Remove(dir+"/d"), text)
		if s.Objects()["p/d"] == nil {
			t.Fatal("an object was deleted after a partial listing")
		}
	}
}

func TestMultipartUploadAndInterruptedRead(t *testing.T) {
	s := buckettest.Start(t)
	data := random(partBytes + 1000)
	var parts, reads atomic.Int32
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Has("partNumber") {
			parts.Add(1)
		}
		if r.Method != http.MethodGet || reads.Add(1) != 1 {
			return false
		}
		w.Header().Set("Content-Length", fmt.Sprint(len(data)))
		w.Header().Set("ETag", buckettest.ETag(data))
		_, _ = w.Write(data[:100])
		return true
	})
	fsys := mounted(t)
	if err := WriteFile(fsys, dir, "big", data); err != nil || parts.Load() != 2 {
		t.Fatalf("%d parts, %v", parts.Load(), err)
	}
	if got, err := disk.ReadSmallFile(fsys, dir+"/big", 1<<30); err != nil || !bytes.Equal(got, data) {
		t.Errorf("read %d bytes, %v", len(got), err)
	}

	f, err := mounted(t).Open(dir + "/big")
	if err != nil {
		t.Fatal(err)
	}
	s.Put("p/big", append([]byte{^data[0]}, data[1:]...))
	_, err = io.Copy(io.Discard, f)
	wantError(t, err, "replaced while")
}

func TestSmallObjectIsReplacedAfterTheListing(t *testing.T) {
	s, fsys := buckettest.Start(t), mounted(t)
	s.Put("p/label", []byte("one"))
	if _, err := fsys.ReadDir(dir); err != nil {
		t.Fatal(err)
	}
	s.Put("p/label", []byte("one, two"))
	if got, err := disk.ReadSmallFile(fsys, dir+"/label", 100); err != nil || string(got) != "one, two" {
		t.Errorf("read %q, %v", got, err)
	}
}

func TestFailedUploadLeavesNothing(t *testing.T) {
	s := buckettest.Start(t)
	data := random(partBytes + 1000)
	wantUploads := func(want int) {
		t.Helper()
		if _, uploads := s.Counts(); uploads != want || len(s.Objects()) != 0 {
			t.Errorf("%d unfinished uploads, want %d; %d objects", uploads, want, len(s.Objects()))
		}
	}
	wantError(t, Put(mounted(t), dir+"/short", int64(len(data))+1, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}), "instead of")
	wantUploads(0)

	var down atomic.Bool
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		down.CompareAndSwap(false, r.URL.Query().Get("partNumber") == "2")
		return down.Load() && buckettest.Fail(w, http.StatusInternalServerError, "InternalError", "outage")
	})
	wantError(t, WriteFile(mounted(t), dir, "big", data), "InternalError: outage")
	wantUploads(1)
	s.Intercept(nil)
	AbortUploads(mounted(t), dir, func(string) bool { return false })
	wantUploads(0)

	// A process that has crashed remembers nothing.
	for _, name := range []string{"own", "foreign"} {
		u := &upload{m: mounted(t).(*mount), multipart: multipart{key: key{"bucket", "p/" + name}}}
		if err := u.sendPart(); err != nil {
			t.Fatal(err)
		}
	}
	AbortUploads(mounted(t), dir, func(url string) bool { return url == dir+"/own" })
	wantUploads(1)
}

func TestHungStore(t *testing.T) {
	s := buckettest.Start(t)
	ctx, cancel := context.WithCancel(t.Context())
	s.Intercept(func(_ http.ResponseWriter, r *http.Request) bool { cancel(); return buckettest.Hang(r) })
	if _, err := Mount(ctx, disk.NewMemFS(), dir).ReadDir(dir); !errors.Is(err, context.Canceled) {
		t.Errorf("after a cancellation: %v", err)
	}

	defer func(d time.Duration) { stallTimeout = d }(stallTimeout)
	stallTimeout = 50 * time.Millisecond
	t.Setenv("AWS_MAX_ATTEMPTS", "5")
	before, _ := s.Counts()
	fsys := mounted(t)
	for range 3 {
		_, err := fsys.ReadDir(dir)
		wantError(t, err, "timed out waiting for the store")
	}
	if after, _ := s.Counts(); after > before+1 {
		t.Errorf("waited for %d requests", after-before)
	}
}

func TestErrorsHaveNoSecrets(t *testing.T) {
	s := buckettest.Start(t)
	s.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		return buckettest.Fail(w, http.StatusForbidden, "SignatureDoesNotMatch", "not\n"+os.Getenv("AWS_SECRET_ACCESS_KEY"))
	})
	_, err := mounted(t).ReadDir(dir)
	if wantError(t, err, "SignatureDoesNotMatch"); strings.ContainsAny(err.Error(), "\n") || strings.Contains(err.Error(), "secret-key") {
		t.Error(err)
	}

	config := filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(config, []byte("[default]\ncredential_process = echo hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	_, err = mounted(t).ReadDir(dir)
	wantError(t, err, "no usable AWS credentials")
	t.Setenv("AWS_CONFIG_FILE", config)
	_, err = mounted(t).ReadDir(dir)
	if wantError(t, err, "credential_process"); strings.Contains(err.Error(), "hunter2") {
		t.Error(err)
	}

	// A corrected file is used without a restart.
	s.Intercept(nil)
	if err := os.WriteFile(config, []byte("[default]\naws_access_key_id = a\naws_secret_access_key = b\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := mounted(t).ReadDir(dir); err != nil {
		t.Error(err)
	}
}

func TestSaveBackupVerifiesBothWays(t *testing.T) {
	s := buckettest.Start(t)
	memory, empty := disk.NewMemFS(), tree.New()
	_, saveErr := backup.SaveTree(memory, "/b", empty, 1, backup.Of(empty.Summary(), time.Unix(1, 0), "test", ""))
	good, readErr := disk.ReadSmallFile(memory, "/b", 1<<20)
	if err := errors.Join(saveErr, readErr); err != nil {
		t.Fatal(err)
	}
	bad := bytes.Clone(good)
	bad[len(bad)-1] ^= 1
	save := func(data []byte) error {
		_, err := SaveBackup(mounted(t), nil, dir+"/x.backup", bytes.NewReader(data), int64(len(data)), nil)
		return err
	}
	if err := save(good); err != nil {
		t.Fatal(err)
	}
	if err := save(bad); !errors.Is(err, disk.ErrDamaged) || !bytes.Equal(s.Objects()["p/x.backup"], good) {
		t.Errorf("a damaged stream replaced the backup: %v", err)
	}
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodGet && buckettest.Fail(w, http.StatusForbidden, "AccessDenied", "Access Denied")
	})
	if err := save(good); !errors.Is(err, fs.ErrPermission) || !bytes.Equal(s.Objects()["p/x.backup"], good) {
		t.Errorf("a backup that may not be read was deleted: %v", err)
	}
	s.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet {
			s.Put("p/x.backup", bad)
		}
		return false
	})
	if err := save(good); !errors.Is(err, disk.ErrDamaged) || len(s.Objects()) != 0 {
		t.Errorf("a backup that the store damaged remains: %v", err)
	}
}

func TestCertificateAuthorities(t *testing.T) {
	buckettest.Start(t)
	store := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
	}))
	store.Config.ErrorLog = log.New(io.Discard, "", 0)
	store.StartTLS()
	defer store.Close()
	own := x509.NewCertPool()
	own.AddCert(store.Certificate())
	none := func() (*x509.CertPool, error) { return x509.NewCertPool(), nil }
	if roots := fallbackRoots(none); roots == nil || roots.Equal(x509.NewCertPool()) {
		t.Error("a system without CAs does not get the built-in ones")
	}
	if fallbackRoots(func() (*x509.CertPool, error) { return own, nil }) != nil {
		t.Error("the built-in CAs replace those of the system")
	}

	t.Setenv("AWS_ENDPOINT_URL_S3", store.URL)
	_, err := mounted(t).ReadDir(dir)
	wantError(t, err, "certificate")
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: store.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_CA_BUNDLE", file)
	if _, err := mounted(t).ReadDir(dir); err != nil || fallbackRoots(none) != nil {
		t.Errorf("with AWS_CA_BUNDLE: %v", err)
	}
}

func TestOnlyAListingShowsAnEmptyBucket(t *testing.T) {
	store := buckettest.Start(t)
	for response, valid := range map[string]bool{
		"": false, "OK": false, `{"status":"ok"}`: false, "<html><body>Log in</body></html>": false,
		"<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>": false, "<Error><Name>bucket</Name></Error>": false,
		"<ListBucketResult/>": true, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<ListBucketResult xmlns=\"s3\"></ListBucketResult>": true,
	} {
		store.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			_, _ = io.WriteString(w, response)
			return true
		})
		if _, err := mounted(t).ReadDir(dir); valid != (err == nil) || (!valid && !strings.Contains(err.Error(), "AWS_ENDPOINT_URL")) {
			t.Errorf("%q: %v", response, err)
		}
	}
}

func TestRoleWithoutRegion(t *testing.T) {
	s := buckettest.Start(t)
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("token"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	t.Setenv("AWS_ENDPOINT_URL_STS", os.Getenv("AWS_ENDPOINT_URL")) // the credential providers ignore AWS_ENDPOINT_URL
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", token)
	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/backups")
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPost {
			return false
		}
		_, _ = io.WriteString(w, "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"+
			"<AccessKeyId>role</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>session</SessionToken>"+
			"<Expiration>2999-01-01T00:00:00Z</Expiration>"+
			"</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")
		return true
	})
	if _, err := mounted(t).ReadDir(dir); err != nil {
		t.Error(err)
	}
}

// The leader replaces its unfinished log segment while others read it.
func TestOnlySegmentsMayGrow(t *testing.T) {
	s := buckettest.Start(t)
	data := random(4 * minBlock)
	for name, grows := range map[string]bool{"log.0000000100000001": true, "x.backup": false} {
		s.Put("p/"+name, data[:2*minBlock])
		f, err := mounted(t).Open(dir + "/" + name)
		if err != nil {
			t.Fatal(err)
		}
		s.Put("p/"+name, data)
		if got, err := io.ReadAll(f); (err == nil) != grows || grows && !bytes.Equal(got, data[:2*minBlock]) {
			t.Errorf("%s: read %d bytes, %v", name, len(got), err)
		}
	}
}
