package config

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/notation"
)

// valueKind is the form of a value.
type valueKind int

const (
	kindText  valueKind = iota
	kindList            // words separated by commas
	kindBool            // true, false, yes, no
	kindWhole           // whole number in a unit
	kindFloat
	kindWord // one of a few words
)

// valueUnit is what a whole number counts. scale converts to what the Config holds: nanoseconds or bytes.
type valueUnit struct {
	name  string
	scale int64
}

var (
	unitPort    = valueUnit{"port", 1}
	unitTicks   = valueUnit{"ticks", 1}
	unitBytes   = valueUnit{"bytes", 1}
	unitKiB     = valueUnit{"KiB", 1024}
	unitMillis  = valueUnit{"ms", int64(time.Millisecond)}
	unitHours   = valueUnit{"hours", int64(time.Hour)}
	unitSeconds = valueUnit{"s", int64(time.Second)}
)

// noPort is the value of a port that is not configured; 0 asks the system for any free port.
const noPort = -1

// set parses value and writes it to the key's field. The error says what is allowed; the caller adds key, value and place.
func (k *keyRow) set(c *Config, value string) error {
	var target any
	if k.bind != nil {
		target = k.bind(c)
	}
	switch k.kind {
	case kindText:
		if p, ok := target.(*string); ok {
			*p = value
		}
		return nil
	case kindList:
		if p, ok := target.(*[]string); ok {
			*p = splitCommas(value)
		}
		return nil
	case kindBool:
		return k.setBool(target, value)
	case kindFloat:
		return k.setFloat(target, value)
	case kindWord:
		return k.setWord(target, value)
	default:
		return k.setWhole(target, value)
	}
}

func (k *keyRow) setBool(target any, value string) error {
	var b bool
	switch strings.ToLower(value) {
	case "true", "yes":
		b = true
	case "false", "no":
	default:
		return errors.New("not a boolean; allowed: true, false, yes, no")
	}
	if p, ok := target.(*bool); ok {
		*p = b != k.opposite
	}
	return nil
}

func (k *keyRow) setFloat(target any, value string) error {
	f, err := strconv.ParseFloat(value, 64)
	if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
		return errors.New("not a number; allowed: a decimal number such as 0.33")
	}
	if p, ok := target.(*float64); ok {
		*p = f
	}
	return nil
}

func (k *keyRow) setWord(target any, value string) error {
	for _, word := range k.words {
		if strings.EqualFold(word, value) {
			if p, ok := target.(*string); ok {
				*p = word
			}
			return nil
		}
	}
	return errors.New("unknown value; allowed: " + k.rangeText())
}

func (k *keyRow) setWhole(target any, value string) error {
	if value == "" && k.unit == unitPort {
		if p, ok := target.(*int); ok {
			*p = noPort
		}
		return nil
	}
	n, err := parseWhole(value)
	if err != nil && k.suffixed {
		return k.setDuration(target, value)
	}
	if err != nil {
		if errors.Is(err, strconv.ErrRange) {
			return errors.New("out of range; allowed: " + k.rangeText())
		}
		return errors.New("not an integer; allowed: " + k.rangeText())
	}
	if (n < k.min || n > k.max) && (n != 0 || !k.orZero) {
		return errors.New("out of range; allowed: " + k.rangeText())
	}
	// Negative values are switches ("off", "derive it"), not measures, so the unit leaves them alone.
	if n > 0 && k.unit.scale > 1 {
		n = min(n, math.MaxInt64/k.unit.scale) * k.unit.scale
	}
	switch p := target.(type) {
	case *int:
		*p = int(n)
	case *int64:
		*p = n
	case *time.Duration:
		*p = time.Duration(n)
	}
	return nil
}

// setDuration sets a duration that is written with a unit.
func (k *keyRow) setDuration(target any, value string) error {
	if !k.own {
		value = strings.ToLower(value) // in ZooKeeper, M means minutes
	}
	d, err := notation.Duration(value)
	if err != nil || (!k.own && strings.Contains(value, ".")) { // ZooKeeper accepts no fraction
		return errors.New("not an integer, or a duration such as 30s or 7d; allowed: " + k.rangeText())
	}
	if k.low != nil {
		d = max(d, 0)
	}
	if n := int64(d) / k.unit.scale; d < 0 || ((n < k.min || n > k.max) && (d != 0 || !k.orZero)) {
		return errors.New("out of range; allowed: " + k.rangeText())
	}
	if p, ok := target.(*time.Duration); ok {
		*p = d
	}
	return nil
}

// parseWhole takes decimal numbers with an optional sign, and hexadecimal ones as Java's system properties do.
func parseWhole(value string) (int64, error) {
	if strings.HasPrefix(value, "0x") || strings.HasPrefix(value, "0X") {
		return strconv.ParseInt(value[2:], 16, 64)
	}
	return strconv.ParseInt(value, 10, 64)
}

// intervalUnits are the suffixes of ZooKeeper 3.10's durations, from the longest unit to the shortest.
var intervalUnits = []valueUnit{{"d", 24 * unitHours.scale}, {"h", unitHours.scale}, {"m", int64(time.Minute)}, unitSeconds, unitMillis}

// formatInterval returns d in the longest unit that divides it.
func formatInterval(d time.Duration) string {
	for _, unit := range intervalUnits {
		if int64(d)%unit.scale == 0 {
			return strconv.FormatInt(int64(d)/unit.scale, 10) + unit.name
		}
	}
	return d.String()
}

func splitCommas(value string) []string {
	var list []string
	for _, word := range strings.Split(value, ",") {
		if word = strings.TrimSpace(word); word != "" {
			list = append(list, word)
		}
	}
	return list
}

// rangeText says what is allowed, for errors and the help.
func (k *keyRow) rangeText() string {
	switch k.kind {
	case kindBool:
		if w := k.switchWord().text; w == "yes" || w == "no" {
			return "yes, no"
		}
		return "true, false"
	case kindFloat:
		return "number"
	case kindList:
		return "list"
	case kindWord:
		var words []string
		for _, w := range k.words {
			if w == "" {
				w = "(empty)"
			} else if w == k.unlisted {
				continue
			}
			words = append(words, w)
		}
		return strings.Join(words, ", ")
	case kindText:
		return "text"
	}
	text := fmt.Sprintf("%d to %d", k.min, k.max)
	switch {
	case k.orZero:
		text = "0, or " + text
	case k.min == k.max:
		text = strconv.FormatInt(k.min, 10)
	case k.max == math.MaxInt32 || k.max == math.MaxInt64:
		text = fmt.Sprintf("%d or more", k.min)
	}
	if k.unit.name == "port" {
		return "port " + text
	}
	if k.unit.name != "" {
		text += " " + k.unit.name
	}
	return text
}

// format renders the value in effect as the file would hold it.
func (k *keyRow) format(c *Config) string {
	whole := func(n int64) string {
		if n == noPort && k.unit == unitPort {
			return ""
		}
		if n > 0 && k.unit.scale > 1 {
			// A derived value may be finer than the unit of its key; only milliseconds can show up here.
			n /= k.unit.scale
		}
		return strconv.FormatInt(n, 10)
	}
	switch p := k.bind(c).(type) {
	case *string:
		return *p
	case *[]string:
		return strings.Join(*p, ",")
	case *bool:
		on := *p != k.opposite
		if w := k.switchWord().text; w != "yes" && w != "no" {
			return strconv.FormatBool(on)
		}
		return map[bool]string{true: "yes", false: "no"}[on]
	case *float64:
		return strconv.FormatFloat(*p, 'g', -1, 64)
	case *int:
		return whole(int64(*p))
	case *int64:
		return whole(*p)
	case *time.Duration:
		if k.suffixed && int64(*p)%k.unit.scale != 0 {
			return formatInterval(*p)
		}
		return whole(int64(*p))
	default:
		return ""
	}
}
