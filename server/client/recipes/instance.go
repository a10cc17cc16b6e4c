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

	// Payload is any JSON value, or nil. For Java consumers, an object needs a field "@class" with the name of their payload class. That of
	// Spring Cloud is org.springframework.cloud.zookeeper.discovery.ZookeeperInstance, with the fields "id", "name" and "metadata".
	Payload json.RawMessage
	// URISpec is Curator's URI template in its JSON form, or nil. With Spring's payload, nil means SCHEME://ADDRESS:PORT.
	URISpec json.RawMessage

	RegisteredAt time.Time // RegisterInstance replaces the zero time with the current time
	Type         string    // Curator's service type, such as "STATIC"; "" means "DYNAMIC"

	// Disabled is set if the instance's registrant has taken it out of service. A Service lists such an instance, but never picks it. Besides
	// Curator's field "enabled", a Service considers Spring's metadata instance_status and Dubbo's parameters enabled and disabled.
	//
	// Spring and Dubbo ignore Curator's field, so they skip a disabled instance only if it has their payload; MarshalJSON then marks the
	// payload too. MarshalJSON never removes such a mark.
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
	payload := parsePayload(i.Payload)
	if i.Disabled {
		j.Enabled, j.Payload = new(false), payload.disable()
	}
	if payload.class == springPayload && i.URISpec == nil {
		j.URISpec = springURISpec(i)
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
	// One such instance would make the lookup of the whole service fail in these consumers.
	if class := parsePayload(i.Payload).class; i.Port == 0 && (class == dubboPayload || class == springPayload && i.SSLPort == 0) {
		return fmt.Errorf("an instance with a payload of class %s needs a port: %w", class, client.ErrBadArguments)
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
//
// Name and ID become node names, so they must not be empty or contain a slash; put the leading parts of such a name into base. Spring
// prefers SSLPort to Port. Dubbo's consumers also need service metadata, which is not published.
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
	instance.Disabled = instance.Disabled || parsePayload(instance.Payload).disabled()
	return instance, instance.validatePorts()
}
