package buckettest

import (
	"bytes"
	"crypto/md5" //nolint:gosec // S3 defines Content-MD5
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
)

// URL is the URL of the server's only bucket.
const URL = "s3://" + bucketName

const (
	bucketName = "bucket"
	pageKeys   = 3
)

// Server is an S3 server. It is safe for concurrent use.
type Server struct {
	mu        sync.Mutex
	objects   map[string][]byte
	uploads   map[string]*upload
	requests  int
	intercept func(http.ResponseWriter, *http.Request) bool
}

type upload struct {
	key   string
	parts map[int][]byte
}

// Start starts a server and points the AWS_* environment variables at it, so the test must not be parallel.
func Start(t *testing.T) *Server {
	s := &Server{objects: map[string][]byte{}, uploads: map[string]*upload{}}
	web := httptest.NewServer(http.HandlerFunc(s.serve))
	t.Cleanup(func() { web.CloseClientConnections(); web.Close() })
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": web.URL, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test-secret-key", "AWS_MAX_ATTEMPTS": "1",
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": none, "AWS_SHARED_CREDENTIALS_FILE": none,
	} {
		t.Setenv(name, value)
	}
	return s
}

// Intercept makes the server pass every request to f first. If f returns true, it has handled the request. f may be nil.
func (s *Server) Intercept(f func(w http.ResponseWriter, r *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = f
}

// Fail sends an S3 error response and returns true.
func Fail(w http.ResponseWriter, status int, code, message string) bool {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
	return true
}

// Hang sends no response until the client disconnects, and returns true.
func Hang(r *http.Request) bool {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	return true
}

// Put stores an object.
func (s *Server) Put(key string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[key] = data
}

// Objects returns the objects by key. The caller must not modify their contents.
func (s *Server) Objects() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.objects)
}

// Counts returns the number of requests so far, and the number of multipart uploads that are neither complete nor aborted.
func (s *Server) Counts() (requests, uploads int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests, len(s.uploads)
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.requests++
	intercept := s.intercept
	s.mu.Unlock()
	if intercept != nil && intercept(w, r) {
		return
	}
	body, err := io.ReadAll(r.Body)
	sum := md5.Sum(body) //nolint:gosec // see the import
	name, key, _ := strings.Cut(r.URL.Path[1:], "/")
	switch {
	case err != nil:
	case name != bucketName:
		Fail(w, http.StatusNotFound, "NoSuchBucket", "The specified bucket does not exist")
	case r.Header.Get("X-Amz-Sdk-Checksum-Algorithm")+r.Header.Get("X-Amz-Trailer")+r.Header.Get("X-Amz-Checksum-Crc32") != "":
		Fail(w, http.StatusNotImplemented, "NotImplemented", "A header that you provided is not implemented")
	case r.Method == http.MethodPut && r.Header.Get("Content-Md5") != base64.StdEncoding.EncodeToString(sum[:]):
		Fail(w, http.StatusBadRequest, "BadDigest", "The Content-MD5 does not match")
	default:
		s.mu.Lock()
		data, found := s.objects[key]
		read := r.Method == http.MethodGet && found
		if !read {
			s.respond(w, r, key, body)
		}
		s.mu.Unlock()
		if read {
			w.Header().Set("ETag", ETag(data))
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
		}
	}
}

// ETag returns the entity tag of an object. It is not an MD5 sum, which is too slow to compute for every object in every listing.
func ETag(data []byte) string { return fmt.Sprintf(`"%032x"`, xxhash.Sum64(data)) }

// respond handles every request except the read of an existing object.
func (s *Server) respond(w http.ResponseWriter, r *http.Request, key string, body []byte) {
	query := r.URL.Query()
	id := query.Get("uploadId")
	switch u := s.uploads[id]; {
	case id != "" && u == nil:
		Fail(w, http.StatusNotFound, "NoSuchUpload", "The upload does not exist")
	case id != "" && r.Method == http.MethodPut:
		number, _ := strconv.Atoi(query.Get("partNumber"))
		u.parts[number] = body
		w.Header().Set("ETag", ETag(body))
	case id != "" && r.Method == http.MethodPost:
		var whole []byte
		for _, number := range slices.Sorted(maps.Keys(u.parts)) {
			whole = append(whole, u.parts[number]...)
		}
		s.objects[key] = whole
		delete(s.uploads, id)
		_, _ = io.WriteString(w, "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")
	case id != "":
		delete(s.uploads, id)
	case query.Has("uploads") && r.Method == http.MethodPost:
		id = strconv.Itoa(s.requests)
		s.uploads[id] = &upload{key: key, parts: map[int][]byte{}}
		_, _ = fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>", id)
	case query.Has("uploads"):
		text := ""
		for id, u := range s.uploads {
			text += fmt.Sprintf("<Upload><Key>%s</Key><UploadId>%s</UploadId></Upload>", escape(u.key), id)
		}
		_, _ = fmt.Fprintf(w, "<ListMultipartUploadsResult>%s</ListMultipartUploadsResult>", text)
	case key == "":
		s.list(w, query.Get("prefix"), query.Get("continuation-token"))
	case r.Method == http.MethodPut:
		s.objects[key] = body
	case r.Method == http.MethodDelete:
		delete(s.objects, key)
	default:
		Fail(w, http.StatusNotFound, "NoSuchKey", "The specified key does not exist")
	}
}

// list sends a page of a listing with the delimiter "/".
func (s *Server) list(w http.ResponseWriter, prefix, after string) {
	entries := map[string]string{}
	for key, data := range s.objects {
		rest, inside := strings.CutPrefix(key, prefix)
		if dir, _, nested := strings.Cut(rest, "/"); inside && nested {
			entries[prefix+dir+"/"] = "<CommonPrefixes><Prefix>" + escape(prefix+dir) + "/</Prefix></CommonPrefixes>"
		} else if inside {
			entries[key] = fmt.Sprintf("<Contents><Key>%s</Key><Size>%d</Size><ETag>%s</ETag></Contents>", escape(key), len(data), ETag(data))
		}
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(entries)), func(name string) bool { return name <= after })
	text := ""
	if len(names) > pageKeys {
		names = names[:pageKeys]
		text = "<IsTruncated>true</IsTruncated><NextContinuationToken>" + escape(names[pageKeys-1]) + "</NextContinuationToken>"
	}
	for _, name := range names {
		text += entries[name]
	}
	_, _ = fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", text)
}

func escape(text string) string {
	var out strings.Builder
	_ = xml.EscapeText(&out, []byte(text)) // a Builder does not fail
	return out.String()
}
