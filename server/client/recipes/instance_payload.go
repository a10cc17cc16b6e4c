package recipes

import (
	"encoding/json"
	"fmt"
	"strings"
)

// The payload classes whose metadata can take an instance out of service.
const (
	springPayload = "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance"
	dubboPayload  = "org.apache.dubbo.registry.zookeeper.ZookeeperInstance"
)

// springStatusKey is the key of an instance's status in Spring's metadata.
const springStatusKey = "instance_status"

// A javaPayload is a parsed Instance.Payload. It uses maps because Java's field names are case-sensitive.
type javaPayload struct {
	raw              json.RawMessage
	class            string
	fields, metadata map[string]json.RawMessage
}

// parsePayload accepts any payload. Parts that are missing or have another type remain empty.
func parsePayload(raw json.RawMessage) javaPayload {
	p := javaPayload{raw: raw}
	_ = json.Unmarshal(raw, &p.fields)
	_ = json.Unmarshal(p.fields["@class"], &p.class)
	_ = json.Unmarshal(p.fields["metadata"], &p.metadata)
	return p
}

// value returns an entry of the metadata, or "". Like Java, it converts numbers and booleans to text.
func (p javaPayload) value(key string) (text string) {
	if json.Unmarshal(p.metadata[key], &text) != nil {
		return string(p.metadata[key])
	}
	return text
}

// disabled reports whether the consumers of the payload's framework skip the instance.
func (p javaPayload) disabled() bool {
	switch p.class {
	case springPayload:
		status := p.value(springStatusKey)
		return strings.TrimSpace(status) != "" && !strings.EqualFold(status, "UP")
	case dubboPayload:
		return dubboFlag(p.value("disabled"), !dubboFlag(p.value("enabled"), true))
	}
	return false
}

// disable returns the payload with the mark that makes its framework skip the instance. Other payloads are returned unchanged.
func (p javaPayload) disable() json.RawMessage {
	if p.metadata == nil {
		p.metadata = map[string]json.RawMessage{}
	}
	switch {
	case p.disabled():
		return p.raw
	case p.class == springPayload:
		p.metadata[springStatusKey] = json.RawMessage(`"OUT_OF_SERVICE"`)
	case p.class == dubboPayload:
		p.metadata["disabled"] = json.RawMessage(`"true"`)
	default:
		return p.raw
	}
	p.fields["metadata"], _ = json.Marshal(p.metadata) // all values are valid JSON
	marked, _ := json.Marshal(p.fields)
	return marked
}

// springURISpec returns the template from which Spring builds the URI of an instance. Without a template, that URI is empty.
func springURISpec(i Instance) json.RawMessage {
	before, after, port := "://", ":", "port"
	if strings.Contains(i.Address, ":") && !strings.HasPrefix(i.Address, "[") {
		before, after = "://[", "]:"
	}
	if i.SSLPort != 0 { // the scheme is then https
		port = "ssl-port"
	}
	const variable, literal = `{"value":%q,"variable":true}`, `,{"value":%q,"variable":false},`
	return fmt.Appendf(nil, `{"parts":[`+variable+literal+variable+literal+variable+`]}`, "scheme", before, "address", after, port)
}
