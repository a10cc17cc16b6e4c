package recipes

import (
	"encoding/json"
	"fmt"
	"net/url"
	"testing"
)

func TestDubboPathIsEncodedAsInJava(t *testing.T) {
	for _, c := range []struct{ group, iface, want string }{
		{"/dubbo", "a.B$C", "/dubbo/a.B%24C/providers"},
		{"", "a.B", "/dubbo/a.B/providers"},
		{"test", "ä: *~-_+%2A", "/test/%C3%A4%3A+*%7E-_%2B%252A/providers"},
		{"/", "a.B", "/a.B/providers"},
	} {
		if got, err := dubboProvidersPath(c.group, c.iface); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
	for _, iface := range []string{"", "..", "*"} {
		if _, err := dubboProvidersPath("/dubbo", iface); err == nil {
			t.Errorf("the interface %q was accepted", iface)
		}
	}
}

func TestDubboProviderURLs(t *testing.T) {
	for text, want := range map[string]string{
		"tri://2001:db8::1:80/a.B":                      "[2001:db8::1]:80",
		"tri://[fe80::1%eth0]:80/a.B":                   "[fe80::1%eth0]:80",
		"tri://ann:50%@#@h:80/100%/a.B":                 "h:80",
		"tri://h:80/a.B?enabled=TRUE&disabled=1":        "h:80",
		"tri://h:80/a.B?enabled=&default.enabled=false": "h:80",
		"tri://h:80/a.B?enabled=1":                      "disabled",
		"tri://h:80/a.B?enabled=true&disabled=True":     "disabled",
		"tri://h:80/a.B?enabled=false&disabled=false":   "disabled",
		"tri://h:80/a.B?default.enabled=false":          "disabled",
		"empty://h:80/a.B":                              "disabled",
		"tri://[::1]/a.B":                               "invalid",
		"tri://:80/a.B":                                 "invalid",
		"://h:80/a.B":                                   "invalid",
	} {
		p, err := parseDubboProvider("a.B", url.QueryEscape(text))
		got := p.HostPort()
		if err != nil {
			got = "invalid"
		} else if p.Disabled {
			got = "disabled"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestMetadataTakesAnInstanceOutOfService(t *testing.T) {
	for _, c := range []struct {
		class, metadata string
		disabled        bool
	}{
		{springPayload, `null`, false},
		{springPayload, `{"instance_status":"up"}`, false},
		{springPayload, `{"instance_status":" "}`, false},
		{springPayload, `{"instance_status":null,"INSTANCE_STATUS":"DOWN","enabled":"false"}`, false},
		{springPayload, `{"weight":1,"instance_status":"DOWN"}`, true},
		{springPayload, `{"instance_status":"UP "}`, true},
		{springPayload, `{"instance_status":0}`, true},
		{dubboPayload, `{"enabled":"false"}`, true},
		{dubboPayload, `{"enabled":"false","disabled":"false","instance_status":"DOWN"}`, false},
		{"a.Details", `{"instance_status":"DOWN"}`, false},
	} {
		data := fmt.Appendf(nil, `{"name":"a","id":"b","address":"h","port":80,"sslPort":null,"payload":{"@class":%q,"metadata":%s},`+
			`"registrationTimeUTC":1,"serviceType":"DYNAMIC","uriSpec":{"parts":[]}}`, c.class, c.metadata)
		if got, err := parseInstance("b", data); err != nil || got.Disabled != c.disabled {
			t.Errorf("%+v: Disabled is %v, %v", c, got.Disabled, err)
		}
		var instance Instance
		if err := json.Unmarshal(data, &instance); err != nil {
			t.Fatal(err)
		}
		if again, err := instance.MarshalJSON(); err != nil || string(again) != string(data) {
			t.Errorf("%s is written back as %s, %v", data, again, err)
		}
		instance.Disabled = true
		data, _ = instance.MarshalJSON()
		known := c.class != "a.Details"
		if got, err := parseInstance("b", data); err != nil || !got.Disabled || parsePayload(got.Payload).disabled() != known {
			t.Errorf("%+v is disabled as %s, %v", c, data, err)
		}
		if instance.Port = 0; (instance.validate() != nil) != known {
			t.Errorf("%+v without a port: %v", c, instance.validate())
		}
	}
}
