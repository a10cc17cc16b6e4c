package config

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// ZooKeeper parses most keys leniently. It compares a boolean value with a single word such as "true", and any other text means the
// opposite. An invalid number leaves the default in place, and a number that is too small is raised to the minimum. The rules in this
// file give each value the meaning that it has in ZooKeeper, so that no value disables a security feature in Troupe unless it also does
// so in ZooKeeper.

// switchWord is the word that ZooKeeper compares a boolean value with.
type switchWord struct {
	text  string
	means bool // meaning of the word; any other text means the opposite
	exact bool // the comparison is case-sensitive
}

var (
	onlyTrue  = switchWord{text: "true", means: true}
	onlyYes   = switchWord{text: "yes", means: true, exact: true}
	onlyNo    = switchWord{text: "no", exact: true}
	onlyFalse = switchWord{text: "false", exact: true}
)

// lowRule defines the replacement for numbers below a limit, for keys where ZooKeeper accepts such numbers.
type lowRule struct {
	limit int64
	as    string // replacement value, in configuration file syntax
	quiet bool   // no warning, because the meaning is conventional, such as -1 for unlimited
}

// strictKeys are the keys for which ZooKeeper fails to start if the value is invalid. Its other keys are system properties.
var strictKeys = wordSet(`clientPort clientPortListenBacklog secureClientPort observerMasterPort tickTime maxClientCnxns minSessionTimeout
	maxSessionTimeout initLimit syncLimit connectToLearnerMasterLimit electionAlg autopurge.snapRetainCount autopurge.purgeInterval
	localSessionsEnabled localSessionsUpgradingEnabled quorumListenOnAllIPs syncEnabled standaloneEnabled reconfigEnabled sslQuorum
	portUnification sslQuorumReloadCertFiles quorum.auth.enableSasl quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl
	quorum.cnxn.threads.size jvm.pause.monitor jvm.pause.info-threshold.ms jvm.pause.warn-threshold.ms jvm.pause.sleep.time.ms
	multiAddress.enabled multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs metricsProvider.httpPort
	metricsProvider.httpsPort metricsProvider.numWorkerThreads metricsProvider.maxQueueSize metricsProvider.workerShutdownTimeoutMs
	cnxTimeout`)

func wordSet(text string) map[string]bool {
	set := map[string]bool{}
	for _, word := range strings.Fields(text) {
		set[word] = true
	}
	return set
}

// strict reports whether an invalid value for this key is an error.
func (k *keyRow) strict() bool { return k.own || strictKeys[k.name] }

// normalize rewrites a value so that it has the same meaning as in ZooKeeper. It also returns a warning if that meaning is surprising.
// If the value is invalid, and either ZooKeeper would reject it or it comes from a Troupe-specific source such as a flag, normalize
// returns it unchanged, and the set method rejects it later.
func (k *keyRow) normalize(written string, from originKind, withFile bool) (value, remark string) {
	lenient := !k.strict() && from <= originZoo
	switch k.kind {
	case kindBool:
		return k.normalizeSwitch(written, lenient, from > originZoo)
	case kindWhole:
		n, err := parseWhole(written)
		if err == nil && n <= k.max {
			return k.raised(written, n)
		}
		lenient = lenient && (written != "" || k.unit != unitPort)
	case kindFloat:
		f, err := strconv.ParseFloat(written, 64)
		lenient = lenient && (err != nil || k.most > 0 && f > k.most)
	case kindWord:
		lenient = lenient && k.anyWord && k.setWord(nil, written) != nil
	default:
		return written, ""
	}
	if !lenient {
		return written, ""
	}
	value = k.defaultText(withFile)
	return value, fmt.Sprintf("ignoring invalid value %.40q and using the default (%s), as ZooKeeper does; allowed: %s",
		written, cmp.Or(value, "none"), k.rangeText())
}

// switchWord returns the word that this boolean key is compared with. If its text is empty, the key accepts only true and false.
func (k *keyRow) switchWord() switchWord {
	switch {
	case k.word.text != "":
		return k.word
	case k.strict():
		return switchWord{}
	}
	return onlyTrue
}

// normalizeSwitch implements normalize for boolean keys. The argument ours is true if the value comes from a Troupe-specific source.
func (k *keyRow) normalizeSwitch(written string, lenient, ours bool) (value, remark string) {
	word, said := k.switchWord(), strings.ToLower(written)
	seems, known := map[string]bool{
		"true": true, "yes": true, "on": true, "1": true, "false": false, "no": false, "off": false, "0": false,
	}[said]
	if word.text == "" {
		if k.own || said != "yes" && said != "no" {
			return written, ""
		}
		return strconv.FormatBool(seems), fmt.Sprintf(
			"%q is treated as %t; ZooKeeper accepts only true or false and would not start with this value", written, seems)
	}
	if !known && !lenient {
		return written, ""
	}
	means := !word.means
	if written == word.text || !word.exact && said == word.text {
		means = word.means
	}
	switch {
	case known && ours && k.word.text == "":
		return strconv.FormatBool(seems), ""
	case known && seems && !means && k.guard:
		return "true", fmt.Sprintf("%.40q is treated as on because this is a security setting; ZooKeeper accepts only true", written)
	case !known || seems != means:
		remark = fmt.Sprintf("is %s, as in ZooKeeper: only the value %s turns it %s, not %.40q",
			onOff(means), word.text, onOff(word.means), written)
	}
	return strconv.FormatBool(means), remark
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

// raised applies the key's lowRule to n.
func (k *keyRow) raised(written string, n int64) (value, remark string) {
	switch {
	case k.low == nil || n >= k.low.limit || written == k.low.as:
		return written, ""
	case k.low.quiet:
		return k.low.as, ""
	}
	return k.low.as, fmt.Sprintf("%s is treated as %s, as in ZooKeeper", written, k.low.as)
}

// groupedByPoint matches numbers such as 2.048MB, which people in many countries read as 2048MB.
var groupedByPoint = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3} ?[a-zA-Z]*$`)
