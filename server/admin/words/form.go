package words

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// alwaysAllowed is the four-letter word that works without being whitelisted, as in ZooKeeper, because zkServer.sh status uses it.
const alwaysAllowed = "srvr"

// Operator identifies the caller of a command for the audit log and for ACL checks.
type Operator struct {
	Address string // without a port
	IDs     []messages.Identity
	Role    access.Role // over HTTP, callers other than admins see only the node names that ACLs let them list
}

// Audit writes an audit log entry for a command that was run or refused. Only commands that change something or expose all data are
// logged.
func Audit(env *Environment, about Info, by Operator, failed bool) {
	if len(about.Names) > 0 && (about.Post || about.Changes || about.Guarded) {
		env.Audit.Operator(by.IDs, by.Address, about.Names[0], failed)
	}
}

// AnswerWordTo runs a four-letter word if the configuration allows it. argument holds the bytes that followed the word.
func AnswerWordTo(env *Environment, by Operator, word string, argument []byte) []byte {
	var w bytes.Buffer
	cmd, known := byWord[word]
	if !known || word != alwaysAllowed && !env.Config.Admin.FourLetterAllowed(word) {
		fmt.Fprintf(&w, "%s is not executed because it is not in the whitelist.\n", word)
		return w.Bytes()
	}
	result, err := runCommand(env, cmd, cmd.idleWord, wordArguments(word, argument))
	Audit(env, cmd.Info, by, err != nil)
	if err != nil {
		fmt.Fprintf(&w, "%v\n", err)
		return w.Bytes()
	}
	result.(texter).text(&w)
	// The commands have already escaped line breaks in client-supplied text. This also escapes terminal control characters.
	return printableLines(w.Bytes())
}

// printableLines is text.PrintableLines for a response, which can be large. It makes no copy unless there is something to escape.
func printableLines(response []byte) []byte {
	if escaped := text.PrintableLines(unsafe.String(unsafe.SliceData(response), len(response))); len(escaped) != len(response) {
		return []byte(escaped)
	}
	return response
}

// wordArguments decodes the argument of a four-letter word. Only stmk takes an argument: an 8-byte trace mask.
func wordArguments(word string, argument []byte) url.Values {
	if word != "stmk" || len(argument) < 8 {
		return nil
	}
	mask := int64(binary.BigEndian.Uint64(argument))
	return url.Values{traceMaskArgument: {strconv.FormatInt(mask, 10)}}
}

// AnswerJSON runs the HTTP command with the given name. It returns an error only if encoding the response fails. Errors of the
// command itself are reported in the response.
func AnswerJSON(env *Environment, by Operator, name string, args url.Values) ([]byte, error) {
	cmd, ok := byName[name]
	if !ok {
		return formatJSON(name, nil, "Unknown command: "+name)
	}
	name = cmd.Names[0]
	result, err := runCommand(env, cmd, cmd.idle, args)
	Audit(env, cmd.Info, by, err != nil)
	if code := errcode.Of(err); code != "" {
		return formatJSON(name, fields{{"error_code", code}}, err.Error())
	}
	if err != nil {
		return formatJSON(name, nil, err.Error())
	}
	return formatJSON(name, env.visibleTo(by, result), "")
}

// RejectionJSON returns the response for a command that was not run. The HTTP status also indicates the reason.
func RejectionJSON(name, why string) ([]byte, error) {
	if cmd, ok := byName[name]; ok {
		name = cmd.Names[0]
	}
	return formatJSON(name, nil, why)
}

// formatJSON encodes a response: the command's own fields, followed by "command" and "error", which every response has.
func formatJSON(name string, result any, problem string) ([]byte, error) {
	if result == nil {
		result = emptyResult{}
	}
	own, err := json.Marshal(result)
	if err != nil {
		return nil, err
	}
	tail := fields{{"command", name}, {"error", nil}}
	if problem != "" {
		tail[1].value = problem
	}
	common, err := json.Marshal(tail)
	if err != nil {
		return nil, err
	}
	object := common
	if len(own) > len("{}") {
		object = append(own[:len(own)-1], ',')
		object = append(object, common[1:]...)
	}
	var b bytes.Buffer
	if err := json.Indent(&b, object, "", "  "); err != nil {
		return nil, err
	}
	b.WriteByte('\n')
	return printableLines(b.Bytes()), nil // equivalent JSON that is safe to show in a terminal
}

// fields is a JSON object with dynamic keys. Unlike a map, it preserves their order.
type fields []field

type field struct {
	key   string
	value any
}

// MarshalJSON implements json.Marshaler.
func (f fields) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	b.WriteByte('{')
	for i, e := range f {
		if i > 0 {
			b.WriteByte(',')
		}
		key, err := json.Marshal(e.key)
		if err != nil {
			return nil, err
		}
		value, err := json.Marshal(e.value)
		if err != nil {
			return nil, err
		}
		b.Write(key)
		b.WriteByte(':')
		b.Write(value)
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}
