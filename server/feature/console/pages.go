package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

// files holds the console's static files. All pages share one HTML document, whose script selects the page by URL.
//
//go:embed web
var files embed.FS

// policy is the Content Security Policy: pages may load resources only from this server, and may not be embedded in a frame.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

// page serves the HTML document. Its links are relative, because a proxy may have stripped a prefix from the path.
func page(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path != "/":
		serve(w, r, "index.html", bytes.ReplaceAll(index(), []byte(`"/console/`), []byte(`"../console/`)))
	case r.URL.RawQuery == "add-slash":
		serve(w, r, "slash.js", []byte(addSlash))
	default:
		text := bytes.ReplaceAll(index(), []byte(`"/console/`), []byte(`"console/`))
		serve(w, r, "index.html", bytes.Replace(text, []byte("</title>"), []byte(`</title><script async src="?add-slash"></script>`), 1))
	}
}

// addSlash moves the first page from /prefix to /prefix/. Until then, the only relative URL that stays below the prefix is a bare query.
const addSlash = `if (!location.pathname.endsWith("/")) location.replace(location.origin + location.pathname + "/" + location.search);`

// file serves a static file. The URL contains a content hash, so browsers can cache the file permanently. Revalidating the many files
// would be slow over a high-latency link.
func file(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("file")
	if of, rest, ok := strings.Cut(name, "/"); ok && strings.HasPrefix(of, editionMark) {
		name = rest
		if of == edition() { // a different hash comes from a member of another release behind the same proxy
			w.Header().Set("Cache-Control", "private, max-age=31536000, immutable")
		}
	}
	text, err := files.ReadFile("web/" + name)
	if err != nil || types[path.Ext(name)] == "" || strings.HasSuffix(name, ".d.ts") {
		w.Header().Del("Cache-Control")
		http.NotFound(w, r)
		return
	}
	serve(w, r, name, text)
}

// editionMark starts the path element that holds the content hash.
const editionMark = "@"

// edition returns a hash of all static files.
var edition = sync.OnceValue(func() string {
	all := sha256.New()
	each(func(name string) {
		text, _ := files.ReadFile(name)
		fmt.Fprintf(all, "%s %d %s", name, len(text), text)
	})
	return editionMark + hex.EncodeToString(all.Sum(nil)[:8])
})

func each(f func(name string)) {
	err := fs.WalkDir(files, "web", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			f(name)
		}
		return err
	})
	if err != nil {
		panic(err) // the files are embedded
	}
}

// index returns the HTML document. It preloads all modules, so that the browser fetches them concurrently instead of discovering them
// import by import.
var index = sync.OnceValue(func() []byte {
	text, err := files.ReadFile("web/index.html")
	if err != nil {
		panic(err) // the file is embedded
	}
	var modules strings.Builder
	each(func(name string) {
		if path.Ext(name) == ".js" {
			fmt.Fprintf(&modules, "<link rel=\"modulepreload\" href=\"/console/%s\">\n", name)
		}
	})
	text = bytes.Replace(text, []byte("</head>"), []byte(modules.String()+"</head>"), 1)
	return bytes.ReplaceAll(text, []byte("/console/web/"), []byte("/console/web/"+edition()+"/"))
})

// types maps file extensions to content types, because the system's MIME table may differ.
var types = map[string]string{
	".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml",
	".png": "image/png",
}

func serve(w http.ResponseWriter, r *http.Request, name string, text []byte) {
	h := w.Header()
	h.Set("Content-Type", types[path.Ext(name)])
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	if h.Get("Cache-Control") == "" {
		h.Set("Cache-Control", "no-cache") // the next release serves different content under the same names
	}
	h.Set("ETag", fmt.Sprintf("\"%x\"", sha256.Sum256(text)))
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(text))
}
