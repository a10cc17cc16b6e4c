package adminport

import (
	"bytes"
	"context"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
)

// Endpoint declares a route with the types of its request and its response. The server handles it with feature.Env.Handle, and a command
// sends it with Port.Call.
//
// Request is a struct. A field with the tag `param:"NAME"` is the pattern's wildcard of that name, or else a query parameter. Its type is
// string, []string, bool, int, messages.ServerID, messages.Zxid, time.Duration, time.Time or an encoding.TextUnmarshaler. A zero field is
// not sent, because a server of an earlier release rejects a parameter that it does not know. Use a pointer if zero differs from absent.
//
// An empty parameter is invalid unless its field is a string, or has the tag `empty:"TEXT"`. It then stands for TEXT, or is ignored if
// TEXT is empty too.
type Endpoint[Request, Response any] struct {
	Pattern    string // an http.ServeMux pattern with a method
	MaxBody    int64  // if it is set, the body is the Request as JSON, of at most so many bytes
	Strict     bool   // unknown query parameters are rejected; implied for a POST
	JSONErrors bool   // an error is sent as {"error": TEXT} instead of plain text
	Status     int    // of a successful response; 0 means 200
}

// None is the Request of an endpoint without parameters.
type None struct{}

// parameter is a tagged field of a request.
type parameter struct {
	name  string
	tag   reflect.StructTag
	value reflect.Value
}

func parametersOf[Request any](q *Request) (all []parameter) {
	v := reflect.ValueOf(q).Elem()
	for _, f := range reflect.VisibleFields(v.Type()) {
		if name := f.Tag.Get("param"); name != "" {
			all = append(all, parameter{name, f.Tag, v.FieldByIndex(f.Index)})
		}
	}
	return all
}

// Parameters returns the names of the query parameters.
func (e Endpoint[Request, Response]) Parameters() (names []string) {
	for _, p := range parametersOf(new(Request)) {
		if !strings.Contains(e.Pattern, "{"+p.name+"}") {
			names = append(names, p.name)
		}
	}
	return names
}

// Parse reads a request on the server.
func (e Endpoint[Request, Response]) Parse(r *http.Request) (q Request, err error) {
	if e.MaxBody > 0 {
		d := json.NewDecoder(http.MaxBytesReader(nil, r.Body, e.MaxBody))
		d.DisallowUnknownFields()
		if d.Decode(&q) != nil { // the decoder's error could quote a secret
			return q, errors.New("invalid request body: see `troupe help http-api`")
		}
	}
	query := r.URL.Query()
	for _, p := range parametersOf(&q) {
		texts := query[p.name]
		if wildcard := r.PathValue(p.name); wildcard != "" {
			texts = []string{wildcard}
		}
		if err := p.set(texts); err != nil {
			return q, fmt.Errorf("invalid %s %.100q: %w", p.name, texts[0], err)
		}
	}
	return q, nil
}

// set parses the values of a parameter. Only a list uses more than the first.
func (p parameter) set(texts []string) (err error) {
	if len(texts) == 0 {
		return nil
	}
	text := texts[0]
	if empty, allowed := p.tag.Lookup("empty"); allowed && text == "" {
		if empty == "" {
			return nil
		}
		text = empty
	}
	target := p.value.Addr()
	if p.value.Kind() == reflect.Pointer {
		target = reflect.New(p.value.Type().Elem())
		p.value.Set(target)
	}
	switch v := target.Interface().(type) {
	case *string:
		*v = text
	case *[]string:
		*v = texts
	case *bool:
		*v, err = strconv.ParseBool(text)
		return expect(err == nil, "true or false")
	case *int:
		*v, err = strconv.Atoi(text)
		return expect(err == nil, "an integer")
	case *messages.ServerID:
		id, err := strconv.ParseUint(text, 10, 8)
		*v = messages.ServerID(id)
		return expect(err == nil, "a server id")
	case *messages.Zxid:
		*v, err = ParseZxid(text)
	case *time.Duration:
		*v, err = notation.Duration(text)
	case *time.Time:
		ms, err := notation.UnixMilli(text, time.Local)
		*v = time.UnixMilli(ms)
		return err
	case encoding.TextUnmarshaler:
		err = v.UnmarshalText([]byte(text))
	default:
		panic(fmt.Sprintf("the parameter %s has the unsupported type %v", p.name, p.value.Type()))
	}
	return err
}

func expect(valid bool, what string) error {
	if valid {
		return nil
	}
	return errors.New("must be " + what)
}

// ParseZxid parses a hexadecimal zxid other than 0. The prefix 0x is optional.
func ParseZxid(text string) (messages.Zxid, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 64)
	return messages.Zxid(n), expect(err == nil && n != 0, "a hexadecimal zxid, for example 0x100000005")
}

// texts is the reverse of set.
func (p parameter) texts() []string {
	switch v := reflect.Indirect(p.value).Interface().(type) {
	case []string:
		return v
	case time.Time:
		return []string{strconv.FormatInt(v.UnixMilli(), 10)}
	default:
		return []string{fmt.Sprint(v)}
	}
}

// Call sends a request and returns the response. Any status other than 2xx results in an *Error.
func (p *Port) Call[Request, Response any](ctx context.Context, e Endpoint[Request, Response], q Request) (r Response, err error) {
	lines, err := p.Stream(ctx, e, q, nil)
	if err != nil {
		return r, err
	}
	defer lines.Close()
	lines.decoder = json.NewDecoder(io.LimitReader(lines.body, maxJSONSize))
	if r, err = lines.Next(); err != nil {
		_, path, _ := strings.Cut(e.Pattern, " ")
		return r, fmt.Errorf("%s%s: cannot decode the response: %w", p, path, err)
	}
	return r, nil
}

// Stream is like Call for a response of JSON lines, which the caller must close. If upload is not nil, it is the body of the request.
func (p *Port) Stream[Request, Line any](
	ctx context.Context, e Endpoint[Request, Line], q Request, upload io.Reader,
) (*Lines[Line], error) {
	method, path, _ := strings.Cut(e.Pattern, " ")
	query := url.Values{}
	for _, param := range parametersOf(&q) {
		if wildcard := "{" + param.name + "}"; strings.Contains(path, wildcard) {
			path = strings.Replace(path, wildcard, url.PathEscape(param.texts()[0]), 1)
		} else if !param.value.IsZero() {
			query[param.name] = param.texts()
		}
	}
	if e.MaxBody > 0 {
		body, err := json.Marshal(q)
		if err != nil {
			return nil, err
		}
		upload = bytes.NewReader(body)
	}
	resp, err := p.Do(ctx, method, path, query, upload) //nolint:bodyclose // see Lines.Close
	if err != nil {
		return nil, err
	}
	return &Lines[Line]{resp.Body, json.NewDecoder(resp.Body)}, nil
}

// Lines is a response of JSON lines.
type Lines[Line any] struct {
	body    io.ReadCloser
	decoder *json.Decoder
}

// Next returns the next line, or io.EOF after the last one. A Line that is a pointer is never nil unless there is an error.
func (l *Lines[Line]) Next() (line Line, err error) {
	err = l.decoder.Decode(&line)
	if v := reflect.ValueOf(line); err == nil && v.Kind() == reflect.Pointer && v.IsNil() {
		err = errors.New("the document is null")
	}
	return line, err
}

// Close discards the unread lines.
func (l *Lines[Line]) Close() { _ = l.body.Close() }
