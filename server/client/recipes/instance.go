package recipes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// dynamicInstance is Curator's type for an instance with an ephemeral node.
const dynamicInstance = "DYNAMIC"

// An Instance is one process that provides a service. Its JSON form is that of Curator's ServiceInstance, which Spring Cloud Zookeeper and
// Dubbo 3 also use.
type Instance struct {
	Name    string // of the service
	ID      string // unique within the service, such as "host:port"; it is the name of the node
	Address string // host name or IP address
	Port    int    // 0 if there is none
	SSLPort int    // 0 if there is none

	// Payload is any JSON value, or nil. For Java consumers, an object needs a field "@class" with the name of their payload class.
	Payload json.RawMessage
	// URISpec is Curator's URI template in its JSON form, or nil.
	URISpec json.RawMessage

	RegisteredAt time.Time // RegisterInstance replaces the zero time with the current time
	Type         string    // Curator's service type, such as "STATIC"; "" means "DYNAMIC"

	// Disabled is set if the instance's registrant has marked it as not enabled. A Service lists such an instance, but never picks it.
	Disabled bool
	// URL is the provider's URL, with its protocol and parameters. Only NewDubboProviders sets it.
	URL *url.URL
}

// instanceJSON has the fields of Curator's ServiceInstance, in its order.
type instanceJSON struct {
	Name         string          `json:"name"`
	ID           string          `json:"id"`
	Address      string          `json:"address"`
	Port         *int            `json:"port"`
	SSLPort      *int            `json:"sslPort"`
	Payload      json.RawMessage `json:"payload"`
	RegisteredAt int64           `json:"registrationTimeUTC"`
	Type         string          `json:"serviceType"`
	URISpec      json.RawMessage `json:"uriSpec"`
	Enabled      *bool           `json:"enabled,omitempty"` // old Curator releases reject this field, so it is written only if false
}

// HostPort returns the address and Port in the form that net.Dial accepts. It uses SSLPort if there is no Port.
func (i Instance) HostPort() string {
	return net.JoinHostPort(strings.Trim(i.Address, "[]"), strconv.Itoa(cmp.Or(i.Port, i.SSLPort)))
}

// MarshalJSON returns the data of the instance's node. Pass it to Registration.Set to update a registered instance.
func (i Instance) MarshalJSON() ([]byte, error) {
	j := instanceJSON{Name: i.Name, ID: i.ID, Address: i.Address, Payload: i.Payload, URISpec: i.URISpec}
	j.Type = cmp.Or(i.Type, dynamicInstance)
	if i.Port != 0 {
		j.Port = &i.Port
	}
	if i.SSLPort != 0 {
		j.SSLPort = &i.SSLPort
	}
	if !i.RegisteredAt.IsZero() {
		j.RegisteredAt = i.RegisteredAt.UnixMilli()
	}
	if i.Disabled {
		j.Enabled = new(false)
	}
	return json.Marshal(j)
}

// UnmarshalJSON reads the data of an instance's node. It ignores unknown fields.
func (i *Instance) UnmarshalJSON(data []byte) error {
	var j instanceJSON
	if err := json.Unmarshal(data, &j); err != nil {
		return err
	}
	*i = Instance{Name: j.Name, ID: j.ID, Address: j.Address, Type: j.Type, Disabled: j.Enabled != nil && !*j.Enabled}
	if j.Port != nil {
		i.Port = *j.Port
	}
	if j.SSLPort != nil {
		i.SSLPort = *j.SSLPort
	}
	if string(j.Payload) != "null" {
		i.Payload = j.Payload
	}
	if string(j.URISpec) != "null" {
		i.URISpec = j.URISpec
	}
	if j.RegisteredAt != 0 {
		i.RegisteredAt = time.UnixMilli(j.RegisteredAt)
	}
	return nil
}

func (i Instance) validate() error {
	if err := cmp.Or(validateName("service name", i.Name), validateName("instance id", i.ID)); err != nil {
		return err
	}
	return i.validatePorts()
}

func (i Instance) validatePorts() error {
	for _, port := range []int{i.Port, i.SSLPort} {
		if port < 0 || port > math.MaxUint16 {
			return fmt.Errorf("invalid port %d: expected 1 to 65535, or 0 for none", port)
		}
	}
	return nil
}

// RegisterInstance keeps the instance registered at base/Name/ID, as Register does. Curator has no default for base; Spring Cloud and
// Dubbo use "/services". Kazoo has no service discovery, so WithKazooLayout only makes the parents persistent.
func RegisterInstance(ctx context.Context, conn *client.Conn, base string, instance Instance, opts ...Option) (*Registration, error) {
	if instance.RegisteredAt.IsZero() {
		instance.RegisteredAt = time.Now()
	}
	data, err := instance.MarshalJSON()
	if instance.Type != "" && instance.Type != dynamicInstance {
		err = fmt.Errorf("an instance of type %q outlives its session; store its JSON in a persistent node instead", instance.Type)
	}
	if err = cmp.Or(instance.validate(), err); err != nil {
		return nil, describe("register an instance under", base, err)
	}
	return Register(ctx, conn, below(base, instance.Name, instance.ID), data, opts...)
}

// below returns the path of a descendant of base, which may be the root.
func below(base string, names ...string) string {
	if base == "/" {
		base = ""
	}
	return base + "/" + strings.Join(names, "/")
}

// parseInstance reads a node of Curator's layout. The node's name is the id, whatever the data contains.
func parseInstance(name string, data []byte) (Instance, error) {
	var instance Instance
	if err := json.Unmarshal(data, &instance); err != nil {
		return Instance{}, fmt.Errorf("invalid service instance: %w", err)
	}
	if instance.Name == "" && instance.Address == "" {
		return Instance{}, errors.New("invalid service instance: it has neither a name nor an address")
	}
	instance.ID = name
	return instance, instance.validatePorts()
}

// parseDubboProvider reads the name of a provider's node, which is a URL in the encoding of Java's URLEncoder.
func parseDubboProvider(iface, name string) (Instance, error) {
	text, err := url.QueryUnescape(name)
	if err != nil {
		return Instance{}, fmt.Errorf("invalid provider URL: %w", err)
	}
	// Dubbo does not escape the values of parameters, so they are escaped here.
	text, query, _ := strings.Cut(text, "?")
	params := url.Values{}
	for param := range strings.SplitSeq(query, "&") {
		if key, value, _ := strings.Cut(param, "="); key != "" {
			params.Add(key, value)
		}
	}
	u, err := url.Parse(text)
	if err != nil {
		return Instance{}, fmt.Errorf("invalid provider URL: %w", err)
	}
	u.RawQuery = params.Encode()
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil || u.Hostname() == "" {
		return Instance{}, fmt.Errorf("invalid provider URL %q: expected PROTOCOL://HOST:PORT/INTERFACE", text)
	}
	instance := Instance{Name: iface, ID: name, Address: u.Hostname(), Port: int(port), Type: dynamicInstance, URL: u}
	instance.Disabled = params.Get("enabled") == "false" || params.Get("disabled") == "true"
	if params.Get("dynamic") == "false" {
		instance.Type = "STATIC"
	}
	if ms, err := strconv.ParseInt(params.Get("timestamp"), 10, 64); err == nil {
		instance.RegisteredAt = time.UnixMilli(ms)
	}
	return instance, nil
}
