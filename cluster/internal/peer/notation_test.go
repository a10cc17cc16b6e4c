package peer

import (
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// This file reads and prints the values in scenarios. testdata/README.md describes the notation.

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func number(text string) uint64 { return must(strconv.ParseUint(text, 10, 64)) }

func zxidOf(text string) messages.Zxid {
	epoch, counter, ok := strings.Cut(text, ".")
	if !ok {
		return 0
	}
	return messages.MakeZxid(uint32(number(epoch)), uint32(number(counter)))
}

func memberOf(text string) messages.Member {
	id, host, moved := strings.Cut(text, "/")
	id, observer := strings.CutSuffix(id, "o")
	if !moved {
		host = "h" + id
	}
	m := messages.Member{ID: messages.ServerID(number(id))}
	m.Addresses = []messages.MemberAddress{{Host: host, QuorumPort: 28, ElectionPort: 38}}
	if observer {
		m.Role = messages.Observer
	}
	return m
}

func membershipOf(text string) messages.Membership {
	lines, version, _ := strings.Cut(text, "@")
	lines, invalid := strings.CutSuffix(lines, "!")
	m := messages.Membership{Version: zxidOf(version)}
	for line := range strings.SplitSeq(lines, ",") {
		m.Members = append(m.Members, memberOf(line))
	}
	if invalid {
		m.Groups = []messages.MemberGroup{{ID: 1, Members: []messages.ServerID{1, 1}}}
	}
	return m
}

var (
	rosterPattern = regexp.MustCompile(`^(\d+)(\??)\((.*)\)@(.*)$`)
	entryPattern  = regexp.MustCompile(`(\d+):(\d+)(\??)(/\w+)?`)
)

func rosterOf(text string) messages.Roster {
	parts := rosterPattern.FindStringSubmatch(text)
	id, version := number(parts[1]), zxidOf(parts[4])
	r := messages.Roster{Ensemble: messages.EnsembleID(id), CreatedMs: int64(id), Epoch: version.Epoch(), Confirmed: parts[2] == ""}
	for _, e := range entryPattern.FindAllStringSubmatch(parts[3], -1) {
		member := memberOf(e[1] + e[4])
		r.Entries = append(r.Entries, messages.RosterEntry{
			Server: member.ID, Address: member.Addresses[0].String(), Directory: messages.DirectoryID(number(e[2])),
			Admitted: e[2] != "0" && e[3] == "", Version: version,
		})
	}
	return r
}

var (
	endCauses  = map[string]zab.EndCause{"CutOff": zab.EndedCutOff, "DiskFull": zab.EndedDiskFull, "LeftBehind": zab.EndedLeftBehind}
	errorNames = map[string]error{
		"ok": nil, "full": disk.ErrFull, "retry": roster.ErrRetry, "unchanged": persistence.ErrNotReplaced,
		"blocked": &persistence.Doubt{Err: fs.ErrPermission, Reason: persistence.DoubtInaccessible}, "denied": fs.ErrPermission,
		"moved": &persistence.Doubt{Err: persistence.ErrLogMissing, Reason: persistence.DoubtLogElsewhere},
		"short": &persistence.Doubt{
			Err: persistence.ErrLogMissing, Accepted: 1, Current: 1, Last: zxidOf("1.5"), Reason: persistence.DoubtLogShort,
		},
		"epoch":   &persistence.Doubt{Err: disk.ErrDamaged, Reason: persistence.DoubtPromiseLost},
		"damaged": &persistence.Doubt{Err: persistence.ErrRepairable, Reason: persistence.DoubtHistoryDamaged},
		"digest":  DigestError{Zxid: messages.MakeZxid(1, 4), Path: "/a"},
	}
)

func errorOf(text string) error {
	if err, ok := errorNames[text]; ok {
		return err
	}
	return errors.New(text)
}

// assign applies arguments such as "Flag", "Field=value" and "Field.Inner=value" to the struct that target points to.
func assign(target any, args []string) {
	for _, arg := range args {
		path, text, _ := strings.Cut(arg, "=")
		v := reflect.ValueOf(target).Elem()
		for name := range strings.SplitSeq(path, ".") {
			v = v.FieldByName(name)
			if !v.IsValid() {
				panic(fmt.Sprintf("%T has no field %s", target, path))
			}
			if v.Kind() == reflect.Pointer && text != "none" { // the machine may share the old value
				changed := reflect.New(v.Type().Elem())
				if !v.IsNil() {
					changed.Elem().Set(v.Elem())
				}
				v.Set(changed)
				v = changed.Elem()
			}
		}
		if v.Kind() == reflect.String && strings.Contains(text, ",") {
			text = membershipOf(text).String()
		}
		parse(v, text)
	}
}

func parse(v reflect.Value, text string) {
	if text == "none" {
		v.SetZero()
		return
	}
	switch p := v.Addr().Interface().(type) {
	case *bool:
		*p = text != "no"
	case *time.Duration:
		*p = must(time.ParseDuration(text))
	case *error:
		*p = errorOf(text)
	case *any:
		*p = errorOf(text)
	case *zab.EndCause:
		*p = endCauses[text]
	case *messages.Zxid:
		*p = zxidOf(text)
	case *messages.Member:
		*p = memberOf(text)
	case *messages.Membership:
		*p = membershipOf(text)
	case *messages.Roster:
		*p = rosterOf(text)
	case *messages.Proposal:
		zxid, reconfig := strings.CutSuffix(text, "r")
		p.Header.Zxid = zxidOf(zxid)
		if reconfig {
			p.Header.Op = messages.OpReconfig
		}
	case *messages.FeatureEntry:
		id, features, _ := strings.Cut(text, ":")
		*p = messages.FeatureEntry{Server: messages.ServerID(number(id)), Features: messages.Features(number(features)), Version: 1}
	case *messages.SessionOwnership:
		p.Server = messages.ServerID(number(text))
	default:
		parseKind(v, text)
	}
}

func parseKind(v reflect.Value, text string) {
	switch {
	case v.CanInt():
		v.SetInt(int64(number(text)))
	case v.CanUint():
		v.SetUint(number(text))
	case v.Kind() == reflect.String:
		v.SetString(text)
	case v.Kind() == reflect.Slice:
		items := strings.Split(text, ",")
		v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
		for i, item := range items {
			parse(v.Index(i), item)
		}
	case text != "":
		panic(fmt.Sprintf("cannot parse %q as %v", text, v.Type()))
	}
}

func nameOf(value any) string { return reflect.Indirect(reflect.ValueOf(value)).Type().Name() }

// describe prints the name of a struct's type, and the fields that are not zero.
func describe(value any) string {
	return strings.Join(append([]string{nameOf(value)}, fields(reflect.ValueOf(value))...), " ")
}

// omitted lists the fields that would only be noise.
var omitted = []string{"Moves", "NowMs", "Credentials", "Rule", "Quorum", "Tree", "With", "Then", "Min", "Max", "Sum"}

// fields prints the fields that are not zero. The fields of an inner struct take the place of that struct.
func fields(v reflect.Value) (list []string) {
	v = reflect.Indirect(v)
	for i := range v.NumField() {
		f, value := v.Type().Field(i), v.Field(i)
		if !f.IsExported() || value.IsZero() || value.Kind() == reflect.Func || slices.Contains(omitted, f.Name) {
			continue
		}
		text := field(f.Name, value)
		if inner, ok := strings.CutPrefix(text, f.Name+"={"); ok && !slices.Contains([]string{"Standalone", "Recovery", "Vote"}, f.Name) {
			text = strings.TrimSuffix(inner, "}")
		}
		if text != "" {
			list = append(list, text)
		}
	}
	return list
}

// changes prints the fields that differ between two structs.
func changes(before, after any) string {
	var list []string
	was, is := reflect.ValueOf(before), reflect.ValueOf(after)
	for i := range is.NumField() {
		name := is.Type().Field(i).Name
		if !slices.Contains(omitted, name) && !reflect.DeepEqual(was.Field(i).Interface(), is.Field(i).Interface()) {
			list = append(list, field(name, is.Field(i)))
		}
	}
	return strings.Join(list, " ")
}

func field(name string, v reflect.Value) string {
	switch {
	case v.Kind() == reflect.Bool && v.Bool(), name == "Digest":
		return name
	case strings.HasSuffix(name, "Us"):
		return fmt.Sprintf("%s=%gs", strings.TrimSuffix(name, "Us"), float64(v.Int())/1e6)
	case v.Kind() == reflect.Bool:
		return name + "=no"
	case v.IsZero() && v.Kind() != reflect.Uint8 && !v.CanInt(), v.Kind() == reflect.Slice && v.Len() == 0:
		return name + "=none"
	}
	if text := format(v.Interface()); text != "" {
		return name + "=" + text
	}
	return name
}

func format(value any) string {
	switch x := value.(type) {
	case *persistence.Recovered, *tree.Shared:
		return ""
	case messages.Zxid:
		return fmt.Sprintf("%d.%d", x.Epoch(), x.Counter())
	case messages.EnsembleID, messages.DirectoryID:
		return fmt.Sprintf("%d", x)
	case messages.Member:
		text := strconv.Itoa(int(x.ID)) + marker(x.Role == messages.Observer, "o")
		for _, at := range x.Addresses {
			text += marker(at.Host != fmt.Sprint("h", x.ID) || len(x.Addresses) > 1, "/"+at.Host)
		}
		return text
	case messages.Membership:
		return format(x.Members) + marker(x.Version != 0, "@"+format(x.Version))
	case messages.Roster:
		var newest messages.Zxid
		for _, e := range x.Entries {
			newest = max(newest, e.Version)
		}
		return fmt.Sprintf("%d%s(%s)@%s", x.Ensemble, marker(!x.Confirmed, "?"), format(x.Entries), format(newest))
	case messages.RosterEntry:
		return fmt.Sprintf("%d:%d%s", x.Server, x.Directory, marker(!x.Admitted && x.Directory != 0, "?"))
	case messages.Proposal:
		return format(x.Header.Zxid)
	case messages.FeatureEntry:
		return fmt.Sprintf("%d:%d", x.Server, x.Features)
	case KeeperBlocker:
		return fmt.Sprintf("%d:%d", x.Server, x.Features)
	case messages.SessionOwnership:
		return format(x.Server)
	case quorum.Rule:
		return "(" + format(x.Voters()) + ")"
	case link.Destination:
		return strings.Join(append([]string{x.Address}, x.Also...), "|")
	case string:
		if members, err := messages.ParseMembership(x); err == nil {
			return format(members)
		}
		return marker(strings.Contains(x, " "), `"`) + shorten(x) + marker(strings.Contains(x, " "), `"`)
	case error:
		return format(x.Error())
	case fmt.Stringer:
		return x.String()
	}
	switch v := reflect.Indirect(reflect.ValueOf(value)); v.Kind() {
	case reflect.Struct:
		return "{" + strings.Join(fields(v), " ") + "}"
	case reflect.Slice:
		var items []string
		for i := range v.Len() {
			items = append(items, format(v.Index(i).Interface()))
		}
		return strings.Join(items, ",")
	}
	return fmt.Sprint(value)
}

func marker(present bool, text string) string {
	if present {
		return text
	}
	return ""
}

// shorten drops the middle of a long message, and keeps the subject at its start and the remedy at its end.
func shorten(text string) string {
	if len(text) <= 100 {
		return text
	}
	return text[:strings.LastIndex(text[:64], " ")] + " …" + text[strings.LastIndex(text[:len(text)-26], " "):]
}
