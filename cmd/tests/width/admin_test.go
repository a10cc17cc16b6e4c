//go:build full && unix

package width

import (
	"encoding/json"
	"net/http"
	"os"
)

var routeRows = []row{
	{"http/metrics", sessions, watching, get("/metrics"), matches(`ephemerals_count $n\b`)},
	{"http/status", sessions, watching, get("/status"), matches("standalone")},
	{"http/sessions", sessions, watching, get("/sessions?limit=$n"), repeats("0x")},
	{"http/watchers", sessions, watching, get("/watchers?path=/t"), matches(`\b$n\b`)},
	{"http/history", requests, tree, get("/history?path=/t&all=true&limit=$n"), namesAll},
	{"http/backup", nodes, tree, get("/backup"), isBackup},
	{"http/connections", sessions, watching, get("/commands/connections"), repeats("session_id")},
	{"http/dump", sessions, watching, get("/commands/dump"), namesAll},
	{"http/watches", sessions, watching, get("/commands/watches"), namesAll},
	{"http/watches_by_path", sessions, watching, get("/commands/watches_by_path"), namesAll},
}

var consoleRows = []row{
	{"console/children", nodes, flat, get("/console/api/children?path=/t"), matches(`"total":$n\b`)},
	{"console/find", nodes, tree, get("/console/api/find?path=/t&value=absent"), matches(`"seen":$all\b`)},
	{"console/below", nodes, tree, get("/console/api/node/below?path=/t"), matches(`\b$all\b`)},
	{"console/acl", nodes, tree, post("/console/api/node/acl", readOnlyBelow), matches(`"nodes":$all\b`)},
	{"console/delete", nodes, tree, post("/console/api/node/delete", `{"path":"/t","below":true}`), deleted},
	{"console/check", nodes, empty, checkEdit, matches(`item-[a-z]+-0\b`)},
}

const readOnlyBelow = `{"path":"/t","below":true,"aversion":0,"acl":[{"scheme":"world","id":"anyone","perms":"ra"}]}`

var wordRows = []row{
	{"word/cons", sessions, watching, word("cons"), repeats("sid=")},
	{"word/stat", sessions, watching, word("stat"), repeats("recved=")},
	{"word/dump", sessions, watching, word("dump"), namesAll},
	{"word/wchc", sessions, watching, word("wchc"), namesAll},
	{"word/wchp", sessions, watching, word("wchp"), namesAll},
	{"word/wchs", sessions, watching, word("wchs"), matches(`$n connections watching $all paths`)},
	{"word/mntr", sessions, watching, word("mntr"), matches(`zk_ephemerals_count\s$n\b`)},
}

func (f *fixture) request(method, path, body string) string {
	r := f.server.HTTP(method, f.expand(path), body, "Content-Type", "application/json", "X-Troupe-Write", "on")
	if r.Status != http.StatusOK {
		f.Fatalf("%s %s: status %d: %s", method, path, r.Status, r.Body)
	}
	return r.Body
}

func get(path string) func(*fixture) string {
	return func(f *fixture) string { return f.request(http.MethodGet, path, "") }
}

func post(path, body string) func(*fixture) string {
	return func(f *fixture) string { return f.request(http.MethodPost, path, body) }
}

func word(word string) func(*fixture) string {
	return func(f *fixture) string { return f.server.Word(word) }
}

func checkEdit(f *fixture) string {
	body, err := json.Marshal(map[string]string{"before": f.document(0), "after": f.document(1)})
	f.ok(err)
	return f.request(http.MethodPost, "/console/api/check", string(body))
}

func isBackup(f *fixture, body string) bool {
	f.ok(os.WriteFile(f.file("backup"), []byte(body), 0o600))
	return hasAllNodes(f, inspectBackup(f))
}
