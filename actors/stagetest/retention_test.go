package stagetest

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// A member that has lost its role must not refer to that role's tree, or it would hold two trees whenever it loads its data again.
func TestPeerReleasesTheTreeOfAnEndedRole(t *testing.T) {
	for name, leads := range map[string]bool{"leader": true, "follower": false} {
		t.Run(name, func(t *testing.T) {
			e := NewEnsemble(t, Options{})
			s := e.Followers()[0]
			if leads {
				s = e.Leader()
			}
			shared := s.view.Load().Tree
			if pathTo(s.role, shared) == "" {
				t.Fatal("the search does not find the tree of a member that serves")
			}
			e.Partition(s)
			e.Pass(100 * time.Second)
			if path := pathTo(s.role, shared); path != "" {
				t.Errorf("the peer still refers to the tree through %s", path)
			}
		})
	}
}

// pathTo returns the fields through which root refers to the pointer target, or "" if it does not. It skips the runtime and the test kits,
// which refer to all servers.
func pathTo(root, target any) string {
	type step struct {
		value reflect.Value
		path  string
	}
	type pointer struct {
		address uintptr
		to      reflect.Type
	}
	skipped := []string{"ActorSystem", "engine.Runtime", "test."}
	seen := map[pointer]bool{}
	for queue := []step{{reflect.ValueOf(root), "peer"}}; len(queue) > 0; queue = queue[1:] {
		v, path := queue[0].value, queue[0].path
		switch v.Kind() {
		case reflect.Pointer:
			p := pointer{v.Pointer(), v.Type()}
			if p.address == reflect.ValueOf(target).Pointer() {
				return path
			}
			if !seen[p] && !slices.ContainsFunc(skipped, func(name string) bool { return strings.Contains(p.to.String(), name) }) {
				seen[p] = true
				queue = append(queue, step{v.Elem(), path})
			}
		case reflect.Interface:
			queue = append(queue, step{v.Elem(), path})
		case reflect.Struct:
			for i := range v.NumField() {
				queue = append(queue, step{v.Field(i), path + "." + v.Type().Field(i).Name})
			}
		case reflect.Slice, reflect.Array:
			for i := 0; i < v.Len() && v.Type().Elem().Kind() > reflect.Complex128; i++ { // numbers refer to nothing
				queue = append(queue, step{v.Index(i), path + "[]"})
			}
		case reflect.Map:
			for entries := v.MapRange(); entries.Next(); {
				queue = append(queue, step{entries.Value(), path + "[]"})
			}
		}
	}
	return ""
}
