package cluster

import (
	"errors"
	"reflect"
	"testing"

	"github.com/troupekeeper/troupe/cluster/internal/peer"
)

// fill gives each field below v a value that is not zero, and that differs from the others as far as its type allows.
func fill(v reflect.Value, next *int) {
	*next++
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), next)
		}
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), next)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), next)
	case v.Type() == reflect.TypeFor[error]():
		v.Set(reflect.ValueOf(errors.New("an error")))
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(string(rune('a' + *next)))
	case v.CanInt():
		v.SetInt(int64(*next))
	default:
		v.SetUint(uint64(*next))
	}
}

// sameValue compares values whose types have the same shape.
func sameValue(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Pointer:
		return !a.IsNil() && !b.IsNil() && sameValue(a.Elem(), b.Elem())
	case reflect.Slice:
		return a.Len() == 1 && b.Len() == 1 && sameValue(a.Index(0), b.Index(0))
	case reflect.Struct:
		for i := range a.NumField() {
			if !sameValue(a.Field(i), b.FieldByName(a.Type().Field(i).Name)) {
				return false
			}
		}
		return true
	}
	return b.IsValid() && a.Equal(b.Convert(a.Type()))
}

func TestPeerStatusCarriesEveryField(t *testing.T) {
	var source struct {
		peer.Status
		ID    uint8
		Alone bool
	}
	fill(reflect.ValueOf(&source.Status).Elem(), new(int))
	source.ID, source.Alone = 255, true
	public := reflect.ValueOf(peerStatus(255, true, source.Status))
	for i := range public.NumField() {
		name := public.Type().Field(i).Name
		if want := reflect.ValueOf(source).FieldByName(name); !want.IsValid() || !sameValue(public.Field(i), want) {
			t.Errorf("%s is %v, want %v", name, public.Field(i), want)
		}
	}
}

func TestExclusionKindsAreThoseOfThePeer(t *testing.T) {
	for public, internal := range map[ExclusionKind]peer.ExclusionKind{
		ExcludedNewDirectory: peer.ExcludedNewDirectory, ExcludedReplaced: peer.ExcludedReplaced,
		ExcludedOlderEnsemble: peer.ExcludedOlderEnsemble, ExcludedDigest: peer.ExcludedDigest,
		ExcludedStandaloneData: peer.ExcludedStandaloneData,
	} {
		if string(public) != string(internal) {
			t.Errorf("the peer reports %q as %q", public, internal)
		}
	}
}
