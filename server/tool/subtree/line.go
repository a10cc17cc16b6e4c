package subtree

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
)

// An export is a text file with one JSON object per line: a header, the nodes with parents before their children, and an end line whose
// absence indicates truncation. The manual describes the format.

// format is the format identifier in the header.
const (
	formatName = "troupe-export"
	format     = formatName + "/1"
)

// headLine is the first line.
type headLine struct {
	Format string    `json:"format,omitempty"`
	Source string    `json:"source,omitempty"` // the path that was exported, without a chroot
	Zxid   string    `json:"zxid,omitempty"`   // every line reflects at least this zxid; some may be newer
	Time   timestamp `json:"time,omitempty"`
}

// nodeLine describes a node. Omitted fields get the defaults of a newly created node.
type nodeLine struct {
	Path    *string   `json:"path,omitempty"` // relative to the source; "." is the source itself
	Data    *string   `json:"data,omitempty"` // if this and dataBase64 are absent, the data is null
	Base64  *string   `json:"dataBase64,omitempty"`
	ACL     *[]string `json:"acl,omitempty"` // scheme:id:perms
	Kind    string    `json:"kind,omitempty"`
	TTL     int64     `json:"ttl,omitempty"`     // for kind ttl, in milliseconds
	Session string    `json:"session,omitempty"` // for kind ephemeral
	Creates int64     `json:"creates,omitempty"`
	Version int32     `json:"dataVersion,omitempty"`
	Aver    int32     `json:"aclVersion,omitempty"`
	Ctime   timestamp `json:"ctime,omitempty"`
	Mtime   timestamp `json:"mtime,omitempty"`
	Czxid   string    `json:"cZxid,omitempty"` // informational; not imported
}

// endLine is the last line.
type endLine struct {
	Nodes  *int64 `json:"nodes,omitempty"`  // number of node lines
	Denied int64  `json:"denied,omitempty"` // number of nodes that could not be read
}

// anyLine is the union of all line types.
type anyLine struct {
	headLine
	nodeLine
	endLine
}

// Kinds of nodes.
const (
	kindEphemeral = "ephemeral"
	kindContainer = "container"
	kindTTL       = "ttl"
)

// topPath stands for the exported node itself.
const topPath = "."

func writeLine(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

func newNodeLine(n *Node) nodeLine {
	path, acl := n.Path, make([]string, len(n.ACL))
	if path == "" {
		path = topPath
	}
	for i, a := range n.ACL {
		acl[i] = a.String()
	}
	l := nodeLine{
		Path: &path, ACL: &acl, Creates: n.Creates, Version: n.Version, Aver: n.Aversion, Ctime: timestamp(n.Ctime),
		Mtime: timestamp(n.Mtime), Czxid: n.Czxid.String(),
	}
	switch {
	case n.Data == nil:
	case utf8.Valid(n.Data):
		text := string(n.Data)
		l.Data = &text
	default:
		text := base64.StdEncoding.EncodeToString(n.Data)
		l.Base64 = &text
	}
	switch {
	case n.Owner.IsEphemeral():
		l.Kind, l.Session = kindEphemeral, n.Owner.Session().String()
	case n.Owner.IsContainer():
		l.Kind = kindContainer
	case n.Owner.TTL() > 0:
		l.Kind, l.TTL = kindTTL, n.Owner.TTL()
	}
	return l
}

// parseLine parses one line. The error identifies the field or column.
func parseLine(text []byte) (*anyLine, error) {
	var l anyLine
	if jsonv2.Unmarshal(text, &l, jsonv2.RejectUnknownMembers(true)) == nil {
		return &l, nil
	}
	return parseEditedLine(text)
}

// parseEditedLine is slower than parseLine, because it reads the text three times. It also accepts repeated fields, names in any case and
// unpaired surrogates, and explains what it refuses.
func parseEditedLine(text []byte) (*anyLine, error) {
	if !utf8.Valid(text) {
		return nil, errors.New("the line is not valid UTF-8: save the file as UTF-8, and put binary values in dataBase64")
	}
	var l anyLine
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&l); err != nil {
		return nil, explainJSON(err, len(text))
	}
	if rest := bytes.TrimLeft(text[d.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return nil, fmt.Errorf("column %d: unexpected text after the closing brace; each line must be one object, without a trailing comma",
			len(text)-len(rest)+1)
	}
	return &l, nil
}

func explainJSON(err error, length int) error {
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, &kind) && kind.Field != "":
		field, _, _ := strings.Cut(kind.Field, ".") // an index may follow
		return fmt.Errorf("%s: a JSON %s is not a valid value for this field", field, kind.Value)
	case errors.As(err, &kind):
		return fmt.Errorf("expected an object in braces, but found a JSON %s", kind.Value)
	case errors.As(err, &syntax) && strings.Contains(syntax.Error(), "looking for beginning of object key"):
		return fmt.Errorf("column %d: a comma without a following field, or an unquoted field name", syntax.Offset)
	case errors.As(err, &syntax):
		return fmt.Errorf("column %d: invalid JSON: %w", syntax.Offset, err)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("column %d: the line ends before its object is closed", length+1)
	}
	return errors.New(strings.TrimPrefix(err.Error(), "json: ")) // the message names the unknown field
}

// node converts a line to a Node.
func (l *nodeLine) node() (*Node, error) {
	n := &Node{
		ACL: messages.WorldACL(messages.PermAll), Version: l.Version, Aversion: l.Aver, Ctime: int64(l.Ctime),
		Mtime: int64(max(l.Mtime, l.Ctime)), Creates: l.Creates,
	}
	if *l.Path != topPath {
		n.Path = *l.Path
		if !messages.ValidPath("/"+n.Path) || n.Path == "" {
			return nil, fmt.Errorf(`path: %q is not a valid relative path: expected names separated by /, such as "a/b", `+
				`without . or ..; "." alone is the exported node`, n.Path)
		}
	}
	if n.Creates < 0 && n.Creates >= math.MinInt32/2 { // early releases exported a count of 2³⁰ or more as that count minus 2³¹
		n.Creates &= math.MaxInt32
	}
	if n.Creates < 0 || n.Ctime < 0 || n.Mtime < 0 {
		return nil, errors.New("creates, ctime and mtime must not be negative")
	}
	var err error
	if n.Data, err = l.data(); err != nil {
		return nil, err
	}
	if l.ACL != nil {
		if n.ACL, err = parseACL(*l.ACL); err != nil {
			return nil, err
		}
	}
	n.Owner, err = l.owner()
	return n, err
}

func (l *nodeLine) data() ([]byte, error) {
	switch {
	case l.Data != nil && l.Base64 != nil:
		return nil, errors.New("data and dataBase64 are both set: keep only one of them")
	case l.Data != nil:
		return []byte(*l.Data), nil
	case l.Base64 != nil:
		data, err := base64.StdEncoding.DecodeString(*l.Base64)
		if err != nil {
			return nil, fmt.Errorf("dataBase64: %w; plain text belongs in data", err)
		}
		return data, nil
	}
	return nil, nil
}

func (l *nodeLine) owner() (messages.Owner, error) {
	if l.TTL != 0 && l.Kind != kindTTL {
		return 0, fmt.Errorf("ttl: this field requires kind %q", kindTTL)
	}
	switch l.Kind {
	case "", "persistent":
		return 0, nil
	case kindContainer:
		return messages.ContainerOwner, nil
	case kindTTL:
		if l.TTL < 1 || l.TTL > messages.MaxTTL {
			return 0, fmt.Errorf("ttl: %d is out of range: 1 to %d milliseconds", l.TTL, messages.MaxTTL)
		}
		return messages.TTLOwner(l.TTL), nil
	case kindEphemeral:
		id, err := strconv.ParseUint(strings.TrimPrefix(l.Session, "0x"), 16, 64)
		if err != nil || !messages.SessionOwner(messages.SessionID(id)).IsEphemeral() {
			id = 1 // the original session id no longer matters
		}
		return messages.SessionOwner(messages.SessionID(id)), nil
	}
	return 0, fmt.Errorf("kind: %q is invalid: expected %s, %s or %s, or no kind for a persistent node",
		l.Kind, kindContainer, kindTTL, kindEphemeral)
}

func parseACL(entries []string) ([]messages.ACL, error) {
	list := make([]messages.ACL, len(entries))
	for i, text := range entries {
		first, last := strings.IndexByte(text, ':'), strings.LastIndexByte(text, ':')
		if first == last {
			return nil, fmt.Errorf(`acl: %q does not have the form "scheme:id:perms"`, text)
		}
		list[i].ID = messages.Identity{Scheme: text[:first], ID: text[first+1 : last]}
		if list[i].ID.Scheme == messages.SchemeAuth {
			return nil, fmt.Errorf("acl: %q refers to the node's creator: specify that identity explicitly, as getAcl prints it", text)
		}
		perms, invalid, ok := ParsePerms(text[last+1:])
		if !ok {
			return nil, fmt.Errorf("acl: %q: %q is not a permission: valid letters are c, d, r, w and a", text, invalid)
		}
		list[i].Perms = perms
	}
	return list, nil
}

// ParsePerms parses permission letters. Unless ok is true, invalid is the first letter that names no permission.
func ParsePerms(letters string) (perms messages.Perm, invalid rune, ok bool) {
	for _, l := range letters {
		bit := strings.IndexRune("rwcda", l) // in the order of the permission bits
		if bit < 0 {
			return 0, l, false
		}
		perms |= 1 << bit
	}
	return perms, 0, true
}

// timestamp is a time in Unix milliseconds. It is encoded in human-readable form.
type timestamp int64

const timeLayout = "2006-01-02T15:04:05.000Z"

// maxTimestamp is the end of the year 9999, the last time that timeLayout can represent.
const maxTimestamp = 253402300799999

// MarshalJSON implements json.Marshaler.
func (m timestamp) MarshalJSON() ([]byte, error) {
	if m < 0 || m > maxTimestamp {
		return strconv.AppendInt(nil, int64(m), 10), nil
	}
	return []byte(`"` + time.UnixMilli(int64(m)).UTC().Format(timeLayout) + `"`), nil
}

// UnmarshalJSON implements json.Unmarshaler. It also accepts numbers and other time zones.
func (m *timestamp) UnmarshalJSON(text []byte) error {
	var t time.Time
	if text[0] == '"' && t.UnmarshalJSON(text) == nil { // the form that Export writes needs no search for its layout
		*m = timestamp(t.UnixMilli())
		return nil
	}
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		*m = timestamp(n)
		return nil
	}
	t, err := notation.Instant(strings.Trim(string(text), `"`), time.UTC)
	if err != nil || text[0] != '"' {
		return fmt.Errorf("ctime, mtime or time: %s is not a valid time: expected a time such as %s, or milliseconds since "+
			"1970", text, timeLayout)
	}
	*m = timestamp(t.UnixMilli())
	return nil
}
