package mixed

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func (s *scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) dial() *client.Conn {
	s.Helper()
	conn, err := client.Dial(s.Context(), s.server, client.Options{Timeout: sessionTimeout})
	s.must(err)
	s.Cleanup(func() { _ = conn.Close() })
	return conn
}

// register registers instances of the service billing from Go.
func (s *scene) register(instances ...recipes.Instance) {
	s.Helper()
	conn := s.dial()
	for _, instance := range instances {
		instance.Name, instance.ID = "billing", instance.Address
		_, err := recipes.RegisterInstance(s.Context(), conn, s.path, instance)
		s.must(err)
	}
}

// expectPicks checks the sorted addresses that a service picks, and closes it.
func (s *scene) expectPicks(service *recipes.Service, want string) {
	s.Helper()
	defer service.Close()
	list := service.List()
	var picks []string
	for range list.Instances {
		instance, err := service.Pick()
		s.must(err)
		picks = append(picks, fmt.Sprintf("%s:%d", instance.Address, instance.Port))
	}
	slices.Sort(picks)
	if got := strings.Join(slices.Compact(picks), " "); got != want || len(list.Invalid) > 0 {
		s.Fatalf("Go picks %q, want %q; invalid instances: %v", got, want, list.Invalid)
	}
}

func TestGoSkipsTheSameInstancesAsSpring(t *testing.T) {
	t.Parallel()
	onBothServers(t, "spring", func(s *scene) {
		spring := s.open(curator, "spring")
		for _, hostAndStatus := range []string{"a", "b UP", "c up", "d +", "e OUT_OF_SERVICE", "f DOWN", "g UP+"} {
			spring.do("spring", "register", s.path, "billing", hostAndStatus)
		}
		spring.expect("a:80=http://a:80 b:80=http://b:80 c:80=http://c:80 d:80=http://d:80", "spring", "usable", s.path, "billing")
		service, err := recipes.NewService(s.Context(), s.dial(), s.path, "billing")
		s.must(err)
		s.expectPicks(service, "a:80 b:80 c:80 d:80")
	})
}

func TestSpringUsesTheInstancesOfGo(t *testing.T) {
	t.Parallel()
	payload := []byte(`{"@class":"org.springframework.cloud.zookeeper.discovery.ZookeeperInstance"}`)
	onBothServers(t, "spring", func(s *scene) {
		s.register(
			recipes.Instance{Address: "::1", Port: 80, Payload: payload},
			recipes.Instance{Address: "bare", Port: 80},
			recipes.Instance{Address: "drained", Port: 80, Payload: payload, Disabled: true},
			recipes.Instance{Address: "plain", Port: 80, Payload: payload},
			recipes.Instance{Address: "tls", SSLPort: 443, Payload: payload},
		)
		const want = "::1:80=http://[::1]:80 bare:80= plain:80=http://plain:80 tls:443=https://tls:443"
		s.open(curator, "spring").expect(want, "spring", "usable", s.path, "billing")
	})
}

func TestGoUsesTheSameProvidersAsDubbo(t *testing.T) {
	t.Parallel()
	const iface, want = "a.GrüßerGrpc$I*~+", "127.0.0.1:1 127.0.0.1:2 127.0.0.1:3 ::1%1:6 ::1:4 ::1:5"
	providers := strings.Join([]string{
		"dubbo://127.0.0.1:1/a?note=50%", "dubbo://127.0.0.1:2/a?enabled=TRUE&disabled=yes", "dubbo://ann:5%@127.0.0.1:3/100%/a",
		"dubbo://::1:4/a", "dubbo://[::1]:5/a", "dubbo://::1%1:6/a",
		"dubbo://127.0.0.1:7/a?enabled=no", "dubbo://127.0.0.1:8/a?enabled=true&disabled=True",
		"dubbo://127.0.0.1:9/a?enabled=false&disabled=false", "dubbo://127.0.0.1:10/a?default.enabled=false", "empty://127.0.0.1:11/a",
	}, " ")
	onBothServers(t, "dubbo", func(s *scene) {
		group := s.path[1:]
		s.open(curator, "dubbo").expect(want, "dubbo", "providers", group, iface, providers)
		service, err := recipes.NewDubboProviders(s.Context(), s.dial(), group, iface)
		s.must(err)
		s.expectPicks(service, want)
	})
}

func TestGoAndDubboShareAnApplication(t *testing.T) {
	t.Parallel()
	payload := []byte(`{"@class":"org.apache.dubbo.registry.zookeeper.ZookeeperInstance"}`)
	onBothServers(t, "dubbo", func(s *scene) {
		dubbo := s.open(curator, "dubbo")
		dubbo.do("dubbo", "register", s.path, "billing", "java")
		s.register(
			recipes.Instance{Address: "drained", Port: 80, Payload: payload, Disabled: true},
			recipes.Instance{Address: "go", Port: 80, Payload: payload},
		)
		dubbo.expect("drained:80=true go:80=false java:80=false", "dubbo", "instances", s.path, "billing")
		service, err := recipes.NewService(s.Context(), s.dial(), s.path, "billing")
		s.must(err)
		s.expectPicks(service, "go:80 java:80")
	})
}
