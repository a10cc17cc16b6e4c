//go:build chart && linux

package chart

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// The types in this file hold the fields of Kubernetes objects that the tests use.

type metadata struct {
	Name, UID, DeletionTimestamp string
	Generation                   int
	Labels                       map[string]string
}

// object is a Secret, a ConfigMap or a PersistentVolumeClaim.
type object struct {
	Metadata metadata
	Data     map[string]string
}

type pod struct {
	Metadata metadata
	Spec     struct {
		Hostname, Subdomain, RestartPolicy string
		ServiceAccountName                 string
		TerminationGracePeriodSeconds      int
		SecurityContext                    securityContext
		Containers                         []container
		Volumes                            []volume
	}
}

type securityContext struct {
	RunAsUser, RunAsGroup, FSGroup int
	ReadOnlyRootFilesystem         bool
}

type container struct {
	Image string
	Args  []string
	Env   []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef     struct{ FieldPath string }
			SecretKeyRef struct{ Name, Key string }
		}
	}
	Ports []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts []struct {
		Name, MountPath string
		ReadOnly        bool
	}
	SecurityContext               securityContext
	ReadinessProbe, LivenessProbe handler
	Lifecycle                     struct{ PreStop handler }
}

type handler struct {
	HTTPGet                         struct{ Path, Port string }
	PeriodSeconds, FailureThreshold int
	user                            *url.Userinfo
}

type volume struct {
	Name                  string
	ConfigMap             struct{ Name string }
	Secret                struct{ SecretName string }
	Projected             *struct{} // the token of the service account
	PersistentVolumeClaim struct{ ClaimName string }
}

type statefulSet struct {
	Metadata metadata
	Spec     struct{ Replicas int }
	Status   struct{ ObservedGeneration, Replicas, ReadyReplicas, UpdatedReplicas int }
}

// fields is the body of a request.
type fields = map[string]any

var (
	errNotFound = errors.New("not found")
	errConflict = errors.New("conflict")
)

// call sends a request to the API server, and decodes the response into result unless that is nil.
func call(method, path string, body fields, result any) error {
	var text []byte
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			return err
		}
	}
	r, err := http.NewRequest(method, apiAddress+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+apiToken)
	r.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		r.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := apiClient.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close() //nolint:errcheck // the body is only read
	switch text, err = io.ReadAll(response.Body); {
	case response.StatusCode == http.StatusNotFound:
		return fmt.Errorf("%s %s: %w", method, path, errNotFound)
	case response.StatusCode == http.StatusConflict:
		return fmt.Errorf("%s %s: %w: %s", method, path, errConflict, text)
	case response.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s %s: %s", method, path, text)
	case err != nil || result == nil:
		return err
	}
	return json.Unmarshal(text, result)
}
